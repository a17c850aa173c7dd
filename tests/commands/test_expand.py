"""`expand`: a volume grows, is followed to its end, and never shrinks."""

import pytest
from rigs.clusters.apiserver import eventually

from bot.demo.controllers.volume_growth import VolumeGrowthController

CLAIMS = "persistentvolumeclaims"


def read_claim(world, name: str = "myapp-data", namespace: str = "shop"):
    return world.clusters["dev"].store.get(CLAIMS, namespace, name)


@pytest.fixture
def stopped_driver(world, monkeypatch):
    """Stop the demo's storage driver; the test writes the claim's status in its place."""
    monkeypatch.setattr(VolumeGrowthController, "reconcile", lambda *_: None)

    def report(stage: str, condition: str, **more) -> None:
        conditions = [{"type": condition, "status": "True", "message": "no room"}]
        status = {
            **read_claim(world)["status"],
            "conditions": conditions,
            "allocatedResourceStatuses": {"storage": stage},
        }
        world.clusters["dev"].store.update(CLAIMS, {**read_claim(world), "status": status | more}, subresource="status")

    return report


async def test_a_volume_grows_while_its_pods_run_and_is_followed_to_its_size(demo) -> None:
    bot, world = demo

    answer = await bot.says("expand myapp-data 20Gi")

    assert "The storage class gp2 lets volumes grow. The pods that use the volume keep running." in answer.all_text
    assert answer.text.startswith("[good] dev/shop myapp-data has 20Gi")
    assert read_claim(world)["status"]["capacity"] == {"storage": "20Gi"}


async def test_expand_without_a_pod_says_what_is_missing(demo) -> None:
    bot, _ = demo
    await bot.says("scale myapp 0")
    await bot.clicks("Confirm")

    answer = await bot.says("expand myapp-data 20Gi")

    assert "No pod uses the volume now" in answer.all_text
    assert "its file system grows when a pod starts with it" in answer.text


@pytest.mark.parametrize(
    ("line", "says"),
    [
        ("expand myapp-data 5Gi", "myapp-data has 10Gi, and a volume cannot shrink to 5Gi"),
        ("expand myapp-data 20", "Did you mean `20Gi`?"),
        ("expand myapp-data 10Gi", "already asks for 10Gi"),
        ("expand myapp-data large", "`large` is not a valid size."),
        ("expand myapp 20Gi", "There is no persistentvolumeclaim `myapp`"),
    ],
)
async def test_impossible_expansion_is_refused_with_the_reason(demo, line: str, says: str) -> None:
    bot, world = demo

    assert says in (await bot.says(line)).text
    assert read_claim(world)["spec"]["resources"]["requests"] == {"storage": "10Gi"}


async def test_a_storage_class_that_does_not_allow_it_is_named(demo) -> None:
    bot, world = demo
    store, classes = world.clusters["dev"].store, "storageclasses.storage.k8s.io"
    store.update(classes, {**store.get(classes, "", "gp2"), "allowVolumeExpansion": False})

    assert "The storage class gp2 does not let volumes grow." in (await bot.says("expand myapp-data 20Gi")).text


@pytest.mark.parametrize(
    ("condition", "stage", "tone", "says"),
    [
        (
            "ControllerResizeError",
            "ControllerResizeInProgress",
            "warn",
            "still has 10Gi: no room. Kubernetes tries again",
        ),
        ("NodeResizeError", "NodeResizeInProgress", "warn", "still has 10Gi: no room. Kubernetes tries again"),
        ("ControllerResizeError", "ControllerResizeInfeasible", "bad", "stays at 10Gi: no room"),
        ("NodeResizeError", "NodeResizeInfeasible", "bad", "stays at 10Gi: no room"),
    ],
)
async def test_an_error_of_the_driver_is_final_only_if_the_size_is_infeasible(
    demo, stopped_driver, condition, stage, tone, says
) -> None:
    bot, _ = demo
    answer = await bot.says("expand myapp-data 20Gi", settle=False)

    stopped_driver(stage, condition)
    await eventually(lambda: says in answer.text)

    assert answer.text.startswith(f"[{tone}]")
    assert "already asks for 20Gi, but it still has 10Gi" in (await bot.says("expand myapp-data 20Gi")).text


async def test_an_expansion_that_succeeds_after_an_error_ends_well(demo, stopped_driver) -> None:
    bot, _ = demo
    answer = await bot.says("expand myapp-data 20Gi", settle=False)
    stopped_driver("NodeResizeInProgress", "NodeResizeError")
    await eventually(lambda: "tries again" in answer.text)

    stopped_driver("", "", capacity={"storage": "20Gi"})

    await eventually(lambda: answer.text.startswith("[good] dev/shop myapp-data has 20Gi"))


async def test_the_refusal_of_an_earlier_size_does_not_fail_a_smaller_one(demo, stopped_driver) -> None:
    bot, _ = demo
    stopped_driver("ControllerResizeInfeasible", "ControllerResizeError", allocatedResources={"storage": "90Ti"})

    answer = await bot.says("expand myapp-data 20Gi", settle=False)

    await eventually(lambda: "grows from 10Gi to 20Gi" in answer.text)
    assert "no room" not in answer.all_text
