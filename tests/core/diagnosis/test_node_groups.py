"""Whether a node comes for a pod that waits for one, as the cluster autoscaler says it."""

from datetime import timedelta

import pytest
from rigs.clusters.apiserver import eventually
from rigs.fakes.rollouts import BEGAN, make_event, make_pod, make_revision, make_workload

from bot.core.diagnosis.node_groups import describe_node_groups
from bot.core.diagnosis.stuck_rollout import diagnose_rollout
from bot.runtime.wiring import SystemClock

YAML = """\
autoscalerStatus: Running
clusterWide:
  health: {status: Healthy}
nodeGroups:
- name: workers-a
  health:
    cloudProviderTarget: 5
    minSize: 1
    maxSize: 5
  scaleUp:
    status: NoActivity
- name: workers-b
  health:
    cloudProviderTarget: 2
    minSize: 1
    maxSize: 10
  scaleUp:
    status: Backoff
"""
OLDER = """\
Cluster-autoscaler status at 2026-11-23:
Cluster-wide:
  Health:      Healthy (ready=5)

NodeGroups:
  Name:        workers-a
  Health:      Healthy (ready=5 cloudProviderTarget=5 (minSize=1, maxSize=5))
  ScaleUp:     NoActivity (ready=5 cloudProviderTarget=5)

  Name:        workers-b
  Health:      Healthy (ready=2 cloudProviderTarget=2 (minSize=1, maxSize=10))
  ScaleUp:     Backoff (ready=2 cloudProviderTarget=2)
"""


def describe_cause(*events) -> str:
    waits = make_pod("myapp-2-a", unschedulable="0/3 nodes are available: 3 Insufficient cpu.", phase="Pending")
    now = BEGAN + timedelta(seconds=70)
    cause = diagnose_rollout(make_workload(), make_revision(2, "myapp:v2"), (waits,), events, now=now, since=BEGAN)
    assert cause is not None
    return cause.fault.explanation


def test_node_that_is_not_added_is_reported_with_the_reason() -> None:
    why = "pod didn't trigger scale-up: 1 max node group size reached, 2 Insufficient cpu"

    sentence = describe_cause(make_event("myapp-2-a", "NotTriggerScaleUp", why))

    assert "the cluster autoscaler adds none (1 node group at the maximum size, 2 Insufficient cpu)" in sentence


def test_newest_autoscaler_event_counts() -> None:
    stays = make_event("myapp-2-a", "NotTriggerScaleUp", "pod didn't trigger scale-up: ")
    grows = make_event("myapp-2-a", "TriggeredScaleUp", "pod triggered scale-up: [{workers-a 3->4 (max: 5)}]")

    assert "the cluster autoscaler adds one" in describe_cause(stays, grows)
    assert "the cluster autoscaler adds none:" in describe_cause(grows, stays)
    assert "autoscaler" not in describe_cause()


@pytest.mark.parametrize("status", [YAML, OLDER], ids=["yaml", "older text"])
def test_the_published_status_tells_which_groups_may_grow(status: str) -> None:
    expected_text = (
        "Node groups: `workers-a` 5 of 5 nodes (full), `workers-b` 2 of 10 nodes (its last attempt to grow failed)."
    )

    assert describe_node_groups(status) == expected_text


@pytest.mark.parametrize("status", ["", "name:", "- name: a\n  maxSize: x", "\0"])
def test_a_status_that_cannot_be_read_says_nothing(status: str) -> None:
    assert describe_node_groups(status) == ""


async def test_why_names_the_groups_where_a_pod_waits_for_a_node(demo, monkeypatch) -> None:
    bot, world = demo
    manifest = {"metadata": {"name": "cluster-autoscaler-status", "namespace": "kube-system"}, "data": {"status": YAML}}
    world.clusters["dev"].store.create("configmaps", manifest)
    await bot.says("resources mailer cpu=900000m", settle=False)  # the follow gives a node a minute to appear
    await eventually(lambda: "Unschedulable" in str(world.clusters["dev"].store.list("pods")))
    later = SystemClock().now() + timedelta(minutes=2)
    monkeypatch.setattr(SystemClock, "now", lambda _: later)

    assert "Node groups: `workers-a` 5 of 5 nodes (full)" in (await bot.says("why mailer")).text
