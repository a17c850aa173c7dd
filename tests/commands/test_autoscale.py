"""`autoscale`: an autoscaler made and changed, taken back exactly, and what works against it."""

import pytest

from bot.demo import admission

SCALERS = "horizontalpodautoscalers.autoscaling"


def find_autoscaler_spec(world, name: str, namespace: str = "shop"):
    autoscaler = world.clusters["dev"].store.find(SCALERS, namespace, name)
    return None if autoscaler is None else autoscaler["spec"]


async def test_only_given_options_change_and_undo_restores_them(demo) -> None:
    bot, world = demo
    before = find_autoscaler_spec(world, "myapp")

    changed = await bot.says("autoscale myapp --max 12 --cpu 70 --down-after 10m --down-by 1/m --up-by 50%/30s")

    now = find_autoscaler_spec(world, "myapp")
    assert "myapp scales by its load: 3 to 12 replicas, cpu 70%, memory 80%" in changed.text
    assert now["behavior"]["scaleDown"] == {
        "stabilizationWindowSeconds": 600,
        "selectPolicy": "Max",
        "policies": [{"type": "Pods", "value": 1, "periodSeconds": 60}],
    }
    assert now["behavior"]["scaleUp"]["policies"] == [{"type": "Percent", "value": 50, "periodSeconds": 30}]
    assert "@ spec.metrics[resource.name=cpu].resource.target" in changed.all_text

    await bot.clicks("Undo")

    assert find_autoscaler_spec(world, "myapp") == before


async def test_new_autoscaler_is_deleted_by_undo_and_restored_by_the_next_undo(demo) -> None:
    bot, world = demo
    await bot.says("autoscale mailer --max 3")
    made = find_autoscaler_spec(world, "mailer")
    assert made["metrics"][0]["resource"]["target"]["averageUtilization"] == 80

    undone = await bot.says("undo mailer")
    assert "mailer has no autoscaler again" in undone.text
    assert find_autoscaler_spec(world, "mailer") is None

    await bot.clicks("Undo")
    assert find_autoscaler_spec(world, "mailer") == made


async def test_undo_refuses_an_autoscaler_that_changed_again(demo) -> None:
    bot, world = demo
    await bot.says("autoscale myapp --max 12")
    old = bot.button("Undo")
    await bot.says("autoscale myapp --max 14")

    refused = await bot.presses(old.id)

    assert "was changed again since" in refused.text
    assert find_autoscaler_spec(world, "myapp")["maxReplicas"] == 14


async def test_autoscale_appears_in_the_app_history(bot) -> None:
    await bot.says("autoscale myapp --max 12")

    assert "/k8s autoscale myapp --max 12" in (await bot.says("why myapp")).text


async def test_autoscale_in_production_passes_the_gates_of_scale(bot) -> None:
    assert "needs approval" in (await bot.says("autoscale myapp --max 12 on prod")).text


@pytest.mark.parametrize(
    ("line", "says"),
    [
        ("autoscale mailer", "a new one needs a maximum"),
        ("autoscale myapp", "myapp already has 3 to 10 replicas, cpu 80%, memory 80%"),
        ("autoscale myapp --min 3 --cpu 80%", "already has"),
        ("autoscale myapp --min 11", "The minimum of 11 is above the maximum of 10."),
        ("autoscale myapp --cpu off --memory off", "needs a metric"),
        ("autoscale myapp --cpu lots", "must be a share of the request such as 80%"),
        ("autoscale myapp --cpu 0", "must be more than 0%"),
        ("autoscale myapp --down-by 1", "must be pods in a time"),
        ("autoscale myapp --down-by 1/2h", "must have a period from 1s to 30m"),
        ("autoscale myapp --down-after 2h", "must be a time from 0s to 1h"),
        ("autoscale cart --max 4", "Which one do you mean?"),
        ("autoscale agent --max 4 in ops", "a DaemonSet has no scale"),
    ],
)
async def test_invalid_options_are_explained_and_change_nothing(demo, line: str, says: str) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    before = [scaler["spec"] for scaler in store.list(SCALERS)]

    answer = await bot.says(line)

    assert says in answer.text
    assert [scaler["spec"] for scaler in store.list(SCALERS)] == before


async def test_scaling_down_can_be_switched_off_and_a_measure_left_out(demo) -> None:
    bot, world = demo

    await bot.says("autoscale myapp --memory off --down-by never --up-after 0s")

    now = find_autoscaler_spec(world, "myapp")
    assert [metric["resource"]["name"] for metric in now["metrics"]] == ["cpu"]
    assert now["behavior"]["scaleDown"]["selectPolicy"] == "Disabled"


async def test_autoscaler_conflicts_are_named(demo) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "mailer"}
    rival = {"metadata": {"name": "mailer-vpa", "namespace": "shop"}, "spec": {"targetRef": target}}
    admission.create(store, "verticalpodautoscalers.autoscaling.k8s.io", rival)
    await bot.says("scale mailer 0")
    await bot.clicks("Confirm")

    reply_text = (await bot.says("autoscale mailer --min 2 --max 4")).all_text

    assert "is scaled to 0, where an autoscaler does nothing. Start it with `/k8s scale deploy/mailer 2`" in reply_text
    assert "The vertical autoscaler `mailer-vpa` changes the cpu requests of deploy/mailer" in reply_text


@pytest.mark.forbidden("* horizontalpodautoscalers")
async def test_missing_autoscaler_right_is_named_and_scale_still_works(demo) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    for role in store.list("clusterroles.rbac.authorization.k8s.io"):
        rules = [rule for rule in role.get("rules") or () if "horizontalpodautoscalers" not in rule["resources"]]
        store.update("clusterroles.rbac.authorization.k8s.io", {**role, "rules": rules})

    refused = await bot.says("autoscale myapp --max 12")

    assert "list horizontalpodautoscalers.autoscaling in the namespace shop" in refused.text
    assert "myapp has 4 replicas" in (await bot.says("scale myapp 4")).text
