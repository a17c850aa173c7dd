"""Samples of a cluster, what they add up to, and when a difference between two days is told."""

from datetime import timedelta
from fractions import Fraction

from rigs.clusters.health import HOUR, MINUTE, Objects, build_snapshot, copy_objects, create_app
from rigs.clusters.virtual_cluster import DEPLOYMENTS, NAMESPACE, VirtualCluster
from rigs.samples.digests import make_healthy_cluster, make_samples

from bot.core.digests.hourly_sample import add_sample, find_replaced_healthy_revisions
from bot.core.digests.report import DAY
from bot.core.digests.trends import Trends, compute_trends
from bot.core.samples import Counts, SampledHour

EVERY = 5 * MINUTE


def take_sample(lab: VirtualCluster, before: SampledHour | None = None, objects: Objects | None = None) -> SampledHour:
    made = add_sample(before, build_snapshot(objects or copy_objects(lab.store)), lab.now)
    assert made is not None
    return made


def set_restarts(objects: Objects, name: str, times: int, reason: str = "Error") -> Objects:
    """Let the first container of an app have restarted so often by now."""
    pod = next(pod for pod in objects["pods"] if pod["metadata"]["name"].startswith(f"{name}-"))
    ended = {"terminated": {"reason": reason, "exitCode": 137}}
    pod["status"]["containerStatuses"][0] |= {"restartCount": times, "lastState": ended}
    return objects


# -- one sample --------------------------------------------------------------------------------------------------------


def test_a_calm_cluster_is_a_few_numbers() -> None:
    hour = take_sample(make_healthy_cluster("api", "web"))

    assert hour.samples == 1
    assert hour.namespaces == {NAMESPACE: Counts(desired=6, ready=6)}
    assert not hour.workloads
    assert not hour.problems


def test_restarts_count_from_the_sample_before() -> None:
    lab = make_healthy_cluster("api", "web")
    first = take_sample(lab, objects=set_restarts(copy_objects(lab.store), "api", 7))
    second = take_sample(lab, first, set_restarts(copy_objects(lab.store), "api", 9, "OOMKilled"))

    assert not first.workloads  # nobody knows when those seven were
    assert second.workloads == {f"{NAMESPACE}/deploy/api": Counts(desired=3, ready=3, restarts=2, oom_kills=1)}


def test_a_new_pod_begins_at_zero() -> None:
    lab = make_healthy_cluster("api")
    first = take_sample(lab)
    create_app(lab, "web", "web:v1")
    lab.wait(60)

    second = take_sample(lab, first, set_restarts(copy_objects(lab.store), "web", 4))

    assert second.workloads[f"{NAMESPACE}/deploy/web"].restarts == 4


def test_samples_of_one_hour_are_one_row_and_the_next_hour_starts_a_new_one() -> None:
    lab = make_healthy_cluster("api")
    create_app(lab, "web", "web:v-bad")
    lab.wait(1200)
    first = take_sample(lab)
    lab.wait(EVERY.total_seconds())
    second = take_sample(lab, first)
    lab.wait(3600)
    third = take_sample(lab, second)

    assert (second.samples, third.samples) == (2, 1)
    assert second.namespaces == {NAMESPACE: Counts(desired=12, ready=6)}
    (broken,) = {problem.label for problem in second.problems}
    assert broken == "deploy/web"
    assert [problem.samples for problem in second.problems] == [2] * len(second.problems)


def test_a_cluster_whose_pods_may_not_be_read_gives_no_sample() -> None:
    lab = make_healthy_cluster("api")
    cluster_snapshot = build_snapshot(copy_objects(lab.store))
    object.__setattr__(cluster_snapshot, "pods", None)

    assert add_sample(None, cluster_snapshot, lab.now) is None


def test_revision_that_ran_well_is_reported_when_it_is_replaced() -> None:
    lab = make_healthy_cluster("api")
    (old,) = {pod["metadata"]["ownerReferences"][0]["name"] for pod in lab.pods()}
    before = take_sample(lab)
    assert list(find_replaced_healthy_revisions(before, build_snapshot(copy_objects(lab.store)))) == []

    lab.image(DEPLOYMENTS, "api", "api:v-bad")
    lab.wait(60)

    uid = lab.get(DEPLOYMENTS, "api")["metadata"]["uid"]
    assert list(find_replaced_healthy_revisions(before, build_snapshot(copy_objects(lab.store)))) == [(uid, old)]
    broken = take_sample(lab, before)
    assert uid not in broken.healthy_revisions


# -- two days ----------------------------------------------------------------------------------------------------------


def compute_sample_trends(lab: VirtualCluster, days: int = 2, **today: object) -> Trends | None:
    return compute_trends(
        make_samples(lab.now, days, **today), lab.now - DAY, lab.now, lambda namespace, _: namespace == NAMESPACE
    )


def test_without_samples_there_is_nothing_to_tell() -> None:
    assert compute_trends([], VirtualCluster().now - DAY, VirtualCluster().now, lambda *_: True) is None


def test_one_day_is_not_compared_with_nothing() -> None:
    trends = compute_sample_trends(VirtualCluster(), days=1)

    assert trends is not None
    assert trends.before is None
    assert trends.now.availability == 1


def test_increase_in_restarts_is_reported_only_if_significant() -> None:
    name = f"{NAMESPACE}/deploy/api"

    few, many = (
        compute_sample_trends(VirtualCluster(), workloads={name: Counts(restarts=restarts)}) for restarts in (2, 31)
    )

    assert few is not None
    assert many is not None
    assert not few.restarts
    assert [(restart.label, restart.counts.restarts, restart.before) for restart in many.restarts] == [
        ("deploy/api", 31, 0)
    ]


def test_missing_samples_are_left_out_and_reported_as_coverage() -> None:
    lab = VirtualCluster()
    stored_hours = [hour for hour in make_samples(lab.now) if not lab.now - 13 * HOUR <= hour.hour < lab.now - HOUR]

    trends = compute_trends(stored_hours, lab.now - DAY, lab.now, lambda *_: True)

    assert trends is not None
    assert trends.now.coverage == Fraction(1, 2)
    assert trends.now.availability == 1


def test_other_namespaces_are_not_reported() -> None:
    stored_hours = make_samples(VirtualCluster().now, workloads={"payments/deploy/api": Counts(restarts=31)})

    trends = compute_trends(
        stored_hours,
        VirtualCluster().now - timedelta(days=1),
        VirtualCluster().now,
        lambda namespace, _: namespace == NAMESPACE,
    )

    assert trends is not None
    assert not trends.restarts
    assert not trends.now.workloads
