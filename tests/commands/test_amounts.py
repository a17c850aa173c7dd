"""An amount whose unit is almost surely a mistake changes nothing, and a button has the likely one."""

import json

import pytest
from rigs.bots.chat import get_labels


def read_objects(world) -> str:
    store = world.clusters["dev"].store
    names = (("deployments.apps", "mailer"), ("horizontalpodautoscalers.autoscaling", "myapp"))
    specs = [store.get(kind, "shop", name)["spec"] for kind, name in (*names, ("persistentvolumeclaims", "myapp-data"))]
    return json.dumps(specs)


@pytest.mark.parametrize(
    ("line", "said", "meant"),
    [
        ("resources mailer memory=/640", "`640` of memory is 640 bytes", "640Mi"),
        ("resources mailer cpu=10m/2 memory=32Mi/640m", "is 0.64 bytes", "640Mi"),
        ("resources mailer memory=/3", "is 3 bytes", "3Gi"),
        ("resources mailer memory=/3GB", "a unit that Kubernetes does not know", "3Gi"),
        ("resources mailer cpu=/750", "is 750 cores", "750m"),
        ("resources mailer cpu=/750Mi", "has a unit of memory", "750m"),
        ("resources mailer ephemeral-storage=700m", "is 0.7 bytes", "700Mi"),
        ("autoscale myapp --memory 640m", "is 0.64 bytes", "640Mi"),
        ("autoscale myapp --memory 640", "means 640% of the request", "640Mi"),
        ("autoscale myapp --cpu 750", "means 750% of the request", "750m"),
        ("expand myapp-data 70", "is 70 bytes", "70Gi"),
    ],
)
async def test_amount_with_a_doubtful_unit_is_asked_about(demo, line: str, said: str, meant: str) -> None:
    bot, world = demo
    before = read_objects(world)

    asked = await bot.says(line)
    assert said in asked.text
    assert read_objects(world) == before

    answer = await bot.clicks(f"Use {meant}")
    if "Confirm" in get_labels(answer.reply.buttons()):
        await bot.clicks("Confirm")
    assert f'"{meant}"' in read_objects(world)


@pytest.mark.parametrize(
    ("line", "written"),
    [
        ("resources mailer cpu=/3, memory=/700M.", '"700M"'),
        ("resources mailer cpu=10m cpu=/3", '"3"'),
        ("autoscale myapp --cpu 150", ": 150"),
        ("autoscale myapp --memory 300%", ": 300"),
    ],
)
async def test_amount_that_is_plausible_is_written_at_once(demo, line: str, written: str) -> None:
    bot, world = demo

    await bot.says(line)

    assert written in read_objects(world)
