"""`config copy`: what still reads the original, how a copy is taken back, and where the original is found."""

import pytest
from rigs.clusters.config_maps import create_config_map, create_consumer, read_data

from bot.demo import admission

READS = {"envFrom": [{"configMapRef": {"name": "modes"}}]}
POD = {"restartPolicy": "Never", "containers": [{"name": "other", "image": "web:v1", **READS}]}
JOB = {"template": {"spec": POD}}
OTHERS = {
    "cronjob": ("cronjobs.batch", {"schedule": "0 2 * * *", "suspend": True, "jobTemplate": {"spec": JOB}}),
    "job": ("jobs.batch", {**JOB, "suspend": True}),
    "pod": ("pods", {**POD, "restartPolicy": "Always"}),
}


@pytest.mark.parametrize("moved", [False, True])
@pytest.mark.parametrize("kind", OTHERS)
async def test_config_copy_names_what_still_reads_the_original(demo, kind, moved) -> None:
    bot, world = demo
    resource, spec = OTHERS[kind]
    create_config_map(world, "modes", {"MODE": "quiet"})
    body = {"metadata": {"name": "other", "namespace": "shop"}, "spec": spec}
    admission.create(world.clusters["dev"].store, resource, body)
    if moved:
        create_consumer(world, "web", READS)

    copied = await bot.says("config copy modes modes-2 MODE=loud")

    done = "deploy/web reads modes-2" if moved else "modes-2 was created"
    assert f"{done}; {kind}/other still reads modes" in copied.text
    assert "Nothing reads" not in copied.all_text


@pytest.mark.parametrize("name", ["myapp", "myapp-config-2"])
async def test_config_undo_of_a_copy_offers_the_way_back(demo, name) -> None:
    bot, world = demo
    copied = await bot.says("config copy myapp-config myapp-config-2 feature.beta-api=true")

    asked = await bot.says(f"config undo {name}")
    await bot.clicks("Undo deploy/myapp")

    assert "still read" not in copied.all_text
    assert "read the original again" in asked.text
    assert "secret" not in asked.text
    assert "myapp-config-2" not in str(world.clusters["dev"].store.get("deployments.apps", "shop", "myapp")["spec"])


async def test_config_undo_of_a_copy_that_moved_nothing_says_so(demo) -> None:
    bot, world = demo
    create_config_map(world, "modes", {"MODE": "quiet"})
    await bot.says("config copy modes modes-2")

    assert "no workload was changed, so there is nothing to undo" in (await bot.says("config undo modes-2")).text


async def test_config_map_that_nothing_reads_here_is_not_looked_up_elsewhere(demo) -> None:
    bot, world = demo
    await bot.says("config copy myapp-config myapp-config-2")
    prod = read_data(world, cluster="prod")

    await bot.says("config set myapp-config feature.beta-api=true")

    assert "feature.beta-api=true" in read_data(world)["feature-flags.properties"]
    assert read_data(world, cluster="prod") == prod
    assert "`true`" in (await bot.says("config get myapp-config feature.beta-api")).text
