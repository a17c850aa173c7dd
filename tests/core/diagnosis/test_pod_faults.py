"""Explain why pods are not scheduled, started or ready, and wait where the cause may be transient."""

from datetime import timedelta

import pytest
from rigs.fakes.rollouts import BEGAN, make_container, make_event, make_pod, make_revision, make_workload

from bot.core.diagnosis.stuck_rollout import Cause, diagnose_rollout, find_blocking_pod
from bot.core.plan import FieldChange
from bot.core.pod import Event, Pod, Terminated
from bot.core.workload import Workload, WorkloadKind

NEW = make_revision(2, "myapp:v2")
NO_CPU = (
    "0/3 nodes are available: 3 Insufficient cpu. preemption: 0/3 nodes are available: 3 No preemption victims found."
)


def diagnose_workload(
    of: Workload, *pods: Pod, events: tuple[Event, ...] = (), after: float = 20, changes: tuple[FieldChange, ...] = ()
) -> Cause | None:
    now = BEGAN + timedelta(seconds=after)
    return diagnose_rollout(of, NEW, pods, events, now=now, since=BEGAN, changes=changes)


@pytest.mark.parametrize(
    ("after", "certain", "title"), [(20, False, "waiting for a node"), (61, True, "no node takes")]
)
def test_a_pod_without_a_node_is_given_a_minute(after: float, certain: bool, title: str) -> None:
    diagnosis = diagnose_workload(
        make_workload(), make_pod("myapp-2-a", unschedulable=NO_CPU, phase="Pending"), after=after
    )

    assert diagnosis is not None
    assert diagnosis.certain is certain
    assert diagnosis.fault.title.startswith(title)
    assert diagnosis.fault.explanation == "Pod myapp-2-a waits for a node: 0/3 nodes are available: 3 Insufficient cpu."


def test_a_node_that_the_autoscaler_adds_is_waited_for_longer() -> None:
    growing = (make_event("myapp-2-a", "TriggeredScaleUp", "pod triggered scale-up"),)
    lonely = make_pod("myapp-2-a", unschedulable=NO_CPU, phase="Pending")

    soon, late = (diagnose_workload(make_workload(), lonely, events=growing, after=after) for after in (120, 301))

    assert soon is not None
    assert late is not None
    assert (soon.certain, late.certain) == (False, True)
    assert "the cluster autoscaler adds one" in soon.fault.explanation


def test_a_pod_that_waits_for_its_claim_says_so() -> None:
    diagnosis = diagnose_workload(
        make_workload(), make_pod("myapp-2-a", unschedulable="pod has unbound immediate PersistentVolumeClaims.")
    )

    assert diagnosis is not None
    assert diagnosis.fault.title == "waiting for a volume"


MISSING = 'MountVolume.SetUp failed for volume "config" : configmap "myapp-config" not found'
SLOW = 'Multi-Attach error for volume "data" Volume is already used by pod(s) myapp-1-a'


@pytest.mark.parametrize(
    ("reason", "message", "after", "certain"),
    [
        ("FailedMount", MISSING, 5, False),
        ("FailedMount", MISSING, 15, True),
        ("FailedAttachVolume", SLOW, 60, False),
        ("FailedAttachVolume", SLOW, 130, True),
    ],
)
def test_a_volume_is_waited_for_as_long_as_it_may_come(reason: str, message: str, after: float, certain: bool) -> None:
    creating = make_pod("myapp-2-a", make_container(waiting=("ContainerCreating", "")), phase="Pending")
    events = (make_event("myapp-2-a", reason, message, at=after - 1, first=1),)

    diagnosis = diagnose_workload(make_workload(), creating, events=events, after=after)

    assert diagnosis is not None
    assert (diagnosis.fault.title, diagnosis.certain) == ("volume cannot be mounted", certain)
    assert message in diagnosis.fault.explanation


@pytest.mark.parametrize(
    ("reason", "title"),
    [
        ("FailedCreatePodSandBox", "pod sandbox cannot be made"),
        ("NetworkNotReady", "network of the node is not ready"),
        ("FailedPrepareDynamicResources", "devices cannot be prepared"),
    ],
)
def test_non_volume_fault_is_not_called_a_volume_fault(reason: str, title: str) -> None:
    creating = make_pod("myapp-2-a", make_container(waiting=("ContainerCreating", "")), phase="Pending")

    diagnosis = diagnose_workload(
        make_workload(), creating, events=(make_event("myapp-2-a", reason, "no addresses left"),)
    )

    assert diagnosis is not None
    assert diagnosis.fault.title == title


def test_trouble_with_volumes_is_over_once_the_container_runs() -> None:
    running = make_pod("myapp-2-a", make_container())

    assert (
        diagnose_workload(
            make_workload(), running, events=(make_event("myapp-2-a", "FailedMount", MISSING),), after=200
        )
        is None
    )


def test_a_failing_readiness_probe_is_a_hint_after_a_while_and_never_certain() -> None:
    message = "Readiness probe failed: HTTP probe failed with statuscode: 503"
    events = (make_event("myapp-2-a", "Unhealthy", message),)
    changes = (FieldChange("spec.template.spec.containers[name=web].readinessProbe.httpGet.path", "/ready", "/nope"),)
    unready = make_pod("myapp-2-a", make_container())

    assert diagnose_workload(make_workload(), unready, events=events, after=5) is None
    diagnosis = diagnose_workload(make_workload(), unready, events=events, after=300, changes=changes)
    assert diagnosis is not None
    assert not diagnosis.certain
    assert diagnosis.fault.explanation == (
        "Container `web` runs, but its readiness probe fails: HTTP probe failed with statuscode: 503."
    )
    assert diagnosis.blame == "the readiness probe (`httpGet.path`) changed from `/ready` to `/nope`"


def test_events_of_an_earlier_pod_of_the_same_name_are_not_its_own() -> None:
    message = "Readiness probe failed: HTTP probe failed with statuscode: 503"
    young = make_pod("myapp-0", make_container(), created=BEGAN + timedelta(seconds=60))

    assert (
        diagnose_workload(
            make_workload(kind=WorkloadKind.STATEFUL_SET),
            young,
            events=(make_event("myapp-0", "Unhealthy", message),),
            after=90,
        )
        is None
    )


def test_an_evicted_pod_and_a_long_init_container_are_hints() -> None:
    evicted = diagnose_workload(make_workload(), make_pod("myapp-2-a", phase="Failed", reason="Evicted"))
    working = make_pod(
        "myapp-2-a", make_container(waiting=("PodInitializing", "")), make_container(name="migrate", init=True)
    )
    long = diagnose_workload(make_workload(), working, after=60)

    assert evicted is not None
    assert long is not None
    assert (evicted.certain, long.certain) == (False, False)
    assert evicted.fault.title == "pod was evicted"
    assert long.fault.explanation == "Init container `migrate` of myapp-2-a has not ended yet."


def test_a_pod_that_just_starts_has_no_fault() -> None:
    starting = make_pod("myapp-2-a", make_container(waiting=("ContainerCreating", "")), phase="Pending")

    assert diagnose_workload(make_workload(), starting) is None


def test_broken_pod_of_an_older_revision_blocks_an_ordered_stateful_set() -> None:
    broken = make_pod("db-1", make_container("postgres:bad", waiting=("ImagePullBackOff", "not found")))
    healthy_pod = make_pod("db-0", ready=True)
    in_order = make_workload(kind=WorkloadKind.STATEFUL_SET)
    parallel = make_workload(kind=WorkloadKind.STATEFUL_SET, spec={"podManagementPolicy": "Parallel"})

    cause = find_blocking_pod(in_order, [healthy_pod, broken], (), now=BEGAN)

    assert cause is not None
    assert (cause.certain, cause.inherited) == (True, True)
    assert cause.fault.hint == "Run `kubectl delete pod db-1 -n shop`: it comes back with the new version."
    assert find_blocking_pod(in_order, [healthy_pod], (), now=BEGAN) is None
    assert find_blocking_pod(parallel, [broken], (), now=BEGAN) is None
    assert find_blocking_pod(make_workload(), [broken], (), now=BEGAN) is None


def test_pods_that_may_not_share_a_node_need_another_node_and_not_a_new_pod() -> None:
    apart = "0/2 nodes are available: 2 node(s) didn't match pod anti-affinity rules."
    lonely = make_pod("db-2", unschedulable=apart, phase="Pending")
    later = BEGAN + timedelta(seconds=61)

    cause = find_blocking_pod(make_workload(kind=WorkloadKind.STATEFUL_SET), [lonely], (), now=later)

    assert cause is not None
    assert cause.fault.hint.startswith("Add a node or run fewer pods: these pods may not share a node. Deleting")


@pytest.mark.parametrize(
    "after",
    [
        " preemption: 0/3 nodes are available: 3 No preemption victims found for incoming pod.",
        " no new claims to deallocate, preemption: 0/3 nodes are available: 3 No victims.",
        " no new claims to deallocate",
        "",
    ],
)
def test_scheduler_message_is_reduced_to_what_is_missing(after: str) -> None:
    """Its plugins add what they could not do about it, in words that differ from version to version."""
    missing = (
        "0/3 nodes are available: 1 node(s) had untolerated taint {node.kubernetes.io/not-ready: }, 2 Insufficient cpu"
    )
    diagnosis = diagnose_workload(
        make_workload(), make_pod("myapp-2-a", unschedulable=f"{missing}.{after}", phase="Pending", node="")
    )

    assert diagnosis is not None
    assert diagnosis.fault.explanation == f"Pod myapp-2-a waits for a node: {missing}."


def test_a_pod_behind_a_scheduling_gate_names_the_gate() -> None:
    held = make_pod(
        "myapp-2-a", make_container(), phase="Pending", node="", scheduling_gates=("kueue.x-k8s.io/admission",)
    )
    diagnosis = diagnose_workload(make_workload(), held, after=600)

    assert diagnosis is not None
    assert not diagnosis.certain
    assert diagnosis.fault.explanation == (
        "Pod myapp-2-a is not scheduled yet: the scheduling gate `kueue.x-k8s.io/admission` holds it back."
    )


def test_a_pod_whose_containers_are_ready_may_wait_for_a_readiness_gate() -> None:
    message = 'the status of pod readiness gate "target-health.example.com/web" is not "True", but False'
    diagnosis = diagnose_workload(
        make_workload(), make_pod("myapp-2-a", make_container(ready=True), readiness_gates=message), after=60
    )

    assert diagnosis is not None
    assert diagnosis.fault.title == "a readiness gate is not met"
    assert diagnosis.fault.explanation == f"All containers of pod myapp-2-a are ready, but the pod is not: {message}."


def test_a_native_sidecar_runs_on_and_is_not_waited_for() -> None:
    """`restartPolicy: Always` makes a sidecar of an init container."""
    serving = make_container(name="proxy", sidecar=True, started=True)
    starting = make_container(name="proxy", sidecar=True)
    waiting = make_container(waiting=("PodInitializing", ""))

    assert diagnose_workload(make_workload(), make_pod("myapp-2-a", make_container(), serving), after=600) is None
    diagnosis = diagnose_workload(make_workload(), make_pod("myapp-2-a", waiting, starting), after=600)
    assert diagnosis is not None
    assert diagnosis.fault.explanation == "Sidecar `proxy` of myapp-2-a has not started yet."


def test_failing_probe_of_a_sidecar_is_reported() -> None:
    proxy = make_container(name="proxy", sidecar=True, started=True)
    failing = make_event("myapp-2-a", "Unhealthy", "Readiness probe failed: no route", container="proxy")
    diagnosis = diagnose_workload(
        make_workload(), make_pod("myapp-2-a", make_container(ready=True), proxy), events=(failing,), after=60
    )

    assert diagnosis is not None
    assert diagnosis.fault.explanation == "Sidecar `proxy` runs, but its readiness probe fails: no route."


def test_an_evicted_pod_says_why_and_its_containers_say_nothing() -> None:
    lost_container = make_container(terminated=Terminated("ContainerStatusUnknown", 137, "", None), restarts=2)
    why = "The node was low on resource: memory."
    diagnosis = diagnose_workload(
        make_workload(), make_pod("myapp-2-a", lost_container, phase="Failed", reason="Evicted", message=why)
    )

    assert diagnosis is not None
    assert diagnosis.fault.explanation == (
        "Pod myapp-2-a ended (Evicted: The node was low on resource: memory). Its controller creates another."
    )
