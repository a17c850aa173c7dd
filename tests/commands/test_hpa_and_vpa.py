"""`hpa` and `vpa`: why there are so many replicas, and what the pods should request."""

from datetime import UTC, datetime

import pytest

from bot.core.autoscaling.reasons import explain_replicas

NOW = datetime(2026, 11, 23, 9, tzinfo=UTC)


def make_autoscaler(*conditions, cpu: int = 80):
    """An autoscaler of 3 to 10 replicas at its maximum; each condition is (type, status, reason, message)."""
    resource = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 80}}
    current = {"name": "cpu", "current": {"averageUtilization": cpu}}
    fields = ("type", "status", "reason", "message")
    return {
        "spec": {"minReplicas": 3, "maxReplicas": 10, "metrics": [{"type": "Resource", "resource": resource}]},
        "status": {
            "currentReplicas": 10,
            "currentMetrics": [{"type": "Resource", "resource": current}],
            "conditions": [
                {**dict(zip(fields, condition, strict=True)), "lastTransitionTime": "2026-11-23T08:13:00Z"}
                for condition in conditions
            ],
        },
    }


ABLE = ("AbleToScale", "True", "ReadyForNewScale", "")


@pytest.mark.parametrize(
    ("conditions", "says"),
    [
        ([], "has not looked at it yet"),
        ([ABLE], "That is what cpu (200%, target 80%) asks for."),
        (
            [ABLE, ("ScalingLimited", "True", "TooManyReplicas", "")],
            "It is at its maximum of 10 for 47 min, and cpu (200%, target 80%) asks for more.",
        ),
        ([ABLE, ("ScalingLimited", "True", "TooFewReplicas", "")], "It is at its minimum of 3 for 47 min"),
        ([ABLE, ("ScalingLimited", "True", "ScaleUpLimit", "")], "as fast as its rules allow: cpu"),
        ([("AbleToScale", "True", "ScaleDownStabilized", "")], "once it has been low for 300 s"),
        ([ABLE, ("ScalingActive", "False", "ScalingDisabled", "")], "It is scaled to 0"),
        (
            [ABLE, ("ScalingActive", "False", "FailedGetResourceMetric", "no metrics API.")],
            "The autoscaler does not work for 47 min: no metrics API.",
        ),
    ],
)
def test_strongest_limit_is_explained(conditions, says: str) -> None:
    assert says in explain_replicas(make_autoscaler(*conditions, cpu=200), 10, NOW).sentence


def test_replicas_that_were_just_set_by_hand_are_not_put_down_to_the_load() -> None:
    manifest = make_autoscaler(ABLE)
    manifest["status"]["desiredReplicas"] = 10

    assert "last asked for 10, and has not reacted" in explain_replicas(manifest, 20, NOW).sentence


async def test_hpa_tells_what_each_measure_asks_for(bot) -> None:
    answer = await bot.says("hpa myapp")

    assert "deploy/myapp has 3 replicas." in answer.text
    assert "Metric  Now  Target  Asks for" in answer.text
    assert "Set to: 3 to 10 replicas, cpu 80%, memory 80%" in answer.text


async def test_hpa_without_an_autoscaler_names_a_line_that_adds_one(bot) -> None:
    answer = await bot.says("hpa mailer")
    line = answer.text.split("Add one: `")[1].partition("`")[0]

    assert "no autoscaler changes that" in answer.text
    assert "scales by its load" in (await bot.says(line)).text


async def test_vpa_recommends_and_its_button_requests_that(bot) -> None:
    answer = await bot.says("vpa cart-web")
    [amount] = [line.split("  ")[3] for line in answer.text.splitlines() if line.startswith("cart  memory")]

    await bot.clicks("Request this for cart")

    assert f"memory  {amount}" in (await bot.says("resources deploy/cart-web")).text


async def test_without_a_vertical_autoscaler_nothing_is_recommended(bot) -> None:
    assert "No vertical autoscaler watches deploy/myapp" in (await bot.says("vpa myapp")).text
