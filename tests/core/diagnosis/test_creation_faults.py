"""Pods that the API server refuses to create: the reason is told, once, and without the names of pods never made."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.fakes.rollouts import BEGAN, IMAGE_PATH, make_event, make_pod, make_revision, make_workload

from bot.core.diagnosis.stuck_rollout import Cause, diagnose_rollout
from bot.core.plan import FieldChange
from bot.core.pod import Event, Pod
from bot.core.workload import Condition, Workload, WorkloadKind

NEW = make_revision(2, "myapp:v2")
QUOTA = (
    'pods "myapp-2-x" is forbidden: exceeded quota: compute, requested: requests.cpu=500m, '
    "used: requests.cpu=2, limited: requests.cpu=2"
)


def diagnose_workload(
    of: Workload, *pods: Pod, events: tuple[Event, ...] = (), changes: tuple[FieldChange, ...] = ()
) -> Cause | None:
    return diagnose_rollout(of, NEW, pods, events, now=BEGAN + timedelta(seconds=20), since=BEGAN, changes=changes)


def make_refused_workload(message: str) -> Workload:
    return make_workload(conditions=[Condition("ReplicaFailure", "True", "FailedCreate", message)])


def test_a_full_quota_is_certain_and_blames_the_number_of_replicas() -> None:
    diagnosis = diagnose_workload(make_refused_workload(QUOTA), changes=(FieldChange("spec.replicas", 3, 10),))

    assert diagnosis is not None
    assert diagnosis.certain
    assert diagnosis.fault.title == "quota is full"
    assert diagnosis.fault.explanation == (
        "The namespace's quota allows no more pods: exceeded quota: compute, requested: requests.cpu=500m, "
        "used: requests.cpu=2, limited: requests.cpu=2."
    )
    assert diagnosis.blame == "the number of replicas changed from `3` to `10`"


@pytest.mark.parametrize(
    ("message", "title"),
    [
        ('pods "myapp-2-x" is forbidden: violates PodSecurity "restricted:latest"', "pods are refused by Pod Security"),
        ('admission webhook "p.io" denied the request: no', "pods are refused by an admission webhook"),
        ('admission webhook "quota.io" denied the request: quota exceeded', "pods are refused by an admission webhook"),
        (
            "pods \"myapp-2-x\" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' denied request: no",
            "pods are refused by an admission policy",
        ),
        (
            'Internal error occurred: failed calling webhook "p.io": context deadline exceeded; admission webhook',
            "an admission webhook does not answer",
        ),
        (
            'pods "myapp-2-x" is forbidden: error looking up service account shop/x: serviceaccount "x" not found',
            "service account is missing",
        ),
        (
            'pods "myapp-2-x" is forbidden: maximum memory usage per Container is 1Gi, but limit is 2Gi',
            "pods break the namespace's limits",
        ),
        ('pods "myapp-2-x" is forbidden: because', "pods cannot be created"),
    ],
)
def test_every_refusal_has_a_message(message: str, title: str) -> None:
    diagnosis = diagnose_workload(make_refused_workload(message))

    assert diagnosis is not None
    assert (diagnosis.certain, diagnosis.fault.title) == (True, title)


def test_a_condition_about_an_older_revisions_pods_is_not_ours() -> None:
    assert diagnose_workload(make_refused_workload(QUOTA.replace("myapp-2", "myapp-1"))) is None


def test_refusal_is_not_reported_if_all_pods_exist() -> None:
    pods = [make_pod(f"myapp-2-{name}", ready=True) for name in "abc"]

    assert diagnose_workload(make_refused_workload(QUOTA), *pods) is None


def test_the_kinds_without_the_condition_tell_it_by_events() -> None:
    sts = make_workload(kind=WorkloadKind.STATEFUL_SET)
    failed = make_event("myapp", "FailedCreate", QUOTA, kind="StatefulSet", at=3)
    made = make_event("myapp", "SuccessfulCreate", "create Pod myapp-0", kind="StatefulSet", at=4)
    before = make_event("myapp", "FailedCreate", QUOTA, kind="StatefulSet", at=-60)

    diagnosis = diagnose_workload(sts, events=(failed,))
    assert diagnosis is not None
    assert diagnosis.fault.title == "quota is full"
    assert diagnose_workload(sts, events=(failed, made)) is None
    assert diagnose_workload(sts, events=(before,)) is None


def test_cause_stays_the_same_until_its_text_changes() -> None:
    diagnosis = diagnose_workload(make_refused_workload(QUOTA))

    assert diagnosis is not None
    assert diagnosis.is_same_as(replace(diagnosis, output="lines", similar_pods=3))
    assert not diagnosis.is_same_as(None)
    assert not diagnosis.is_same_as(diagnose_workload(make_refused_workload('pods "myapp-2-x" is forbidden: because')))


def test_an_image_change_is_not_blamed_for_a_quota() -> None:
    diagnosis = diagnose_workload(
        make_refused_workload(QUOTA), changes=(FieldChange(IMAGE_PATH, "myapp:v1", "myapp:v2"),)
    )

    assert diagnosis is not None
    assert diagnosis.blame == ""


@pytest.mark.parametrize(
    ("reason", "title", "certain"),
    [
        (
            "failed quota: compute: must specify limits.cpu for: web; limits.memory for: web",
            "resources are not set",
            True,
        ),
        ("insufficient quota to consume: requests.nvidia.com/gpu", "no quota covers the pods", True),
        ("status unknown for quota: compute, resources: limits.cpu", "quota is not counted yet", False),
    ],
)
def test_a_quota_is_not_always_full(reason: str, title: str, certain: bool) -> None:
    diagnosis = diagnose_workload(make_refused_workload(f'pods "myapp-2-x" is forbidden: {reason}'))

    assert diagnosis is not None
    assert (diagnosis.fault.title, diagnosis.certain) == (title, certain)
    assert diagnosis.fault.explanation.endswith(f": {reason}.")


def test_a_name_with_the_word_quota_says_nothing_about_a_quota() -> None:
    message = 'pods "myapp-2-quota" is forbidden: violates PodSecurity "restricted:latest": privileged'
    diagnosis = diagnose_workload(make_refused_workload(message))

    assert diagnosis is not None
    assert diagnosis.fault.title == "pods are refused by Pod Security"


def test_each_attempt_has_a_new_name_and_is_the_same_cause() -> None:
    first, second = (
        diagnose_workload(make_refused_workload(QUOTA.replace("myapp-2-x", name)))
        for name in ("myapp-2-x7k2p", "myapp-2-9bqzt")
    )

    assert first is not None
    assert first == second


def test_a_quota_on_storage_stops_the_claims_of_a_stateful_set() -> None:
    """Its controller tells it in a sentence of its own before the API server's."""
    event_message = (
        "create Claim data-db-0 for Pod db-0 in StatefulSet db failed error: persistentvolumeclaims "
        '"data-db-0" is forbidden: exceeded quota: storage, requested: requests.storage=5Gi'
    )
    failed = make_event("myapp", "FailedCreate", event_message, kind="StatefulSet", at=3)
    diagnosis = diagnose_workload(make_workload(kind=WorkloadKind.STATEFUL_SET), events=(failed,))

    assert diagnosis is not None
    assert diagnosis.fault.explanation == (
        "The namespace's quota allows no more volume claims: exceeded quota: storage, requested: requests.storage=5Gi."
    )


def test_a_long_name_is_cut_in_the_names_of_pods() -> None:
    name = f"{'a-long-name-' * 6}5d8f7c6b9"
    message = QUOTA.replace("myapp-2-x", f"{name[:58]}x7k2p")

    assert (
        diagnose_rollout(make_refused_workload(message), replace(NEW, name=name), (), (), now=BEGAN, since=BEGAN)
        is not None
    )


def test_two_workloads_that_fail_on_one_quota_have_one_cause() -> None:
    first, second = (
        diagnose_workload(make_refused_workload(QUOTA.replace("500m", amount))) for amount in ("500m", "50m")
    )
    other = diagnose_workload(make_refused_workload(QUOTA.replace("compute", "storage")))

    assert first is not None
    assert second is not None
    assert other is not None
    assert first.fault.has_same_cause(second.fault)
    assert not first.fault.has_same_cause(other.fault)


def test_a_restart_is_no_reason_for_a_full_quota() -> None:
    path = 'spec.template.metadata.annotations."kubectl.kubernetes.io/restartedAt"'
    diagnosis = diagnose_workload(make_refused_workload(QUOTA), changes=(FieldChange(path, None, "2026"),))

    assert diagnosis is not None
    assert diagnosis.blame == ""
