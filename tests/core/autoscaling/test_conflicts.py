"""What works against an autoscaler is named before it is made."""

from rigs.fakes.planning import make_workload

from bot.core.autoscaling.conflicts import find_conflicts
from bot.core.autoscaling.options import UsageTarget

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def describe_conflicts(of, *metrics) -> str:
    spec = {"minReplicas": 3, "maxReplicas": 10, "metrics": list(metrics)}
    return "\n".join(note.text for note in find_conflicts(of, spec, (), "/k8s"))


def test_a_manifest_with_a_fixed_number_of_replicas_sets_it_again() -> None:
    fixed = make_workload(annotations={LAST_APPLIED: '{"spec":{"replicas":3}}'})
    free = make_workload(annotations={LAST_APPLIED: '{"spec":{}}'})

    assert "sets a fixed number of replicas, and kubectl apply sets it again" in describe_conflicts(fixed)
    assert describe_conflicts(free) == ""
    assert describe_conflicts(make_workload(annotations={LAST_APPLIED: "{"})) == ""


def test_a_share_of_a_request_needs_a_request_and_an_amount_does_not() -> None:
    assert "`myapp` of deploy/myapp requests no cpu" in describe_conflicts(
        make_workload(), UsageTarget(share=80).to_metric("cpu")
    )
    assert describe_conflicts(make_workload(), UsageTarget(amount="500m").to_metric("cpu")) == ""


def test_replicas_outside_the_bounds_are_moved_into_them() -> None:
    assert "has 1 now: the autoscaler sets 3 soon" in describe_conflicts(make_workload(replicas=1))
    assert "has 12 now: the autoscaler sets 10 soon" in describe_conflicts(make_workload(replicas=12))
