"""Workloads of every kind are counted; runs that have ended are not."""

from rigs.samples.owned_pods import CRASHING, NOW, make_object, make_pod, make_snapshot, make_waiting, make_workload

from bot.core.health.assess import assess_cluster
from bot.core.health.counting import count_workloads
from bot.core.health.snapshots.cluster import ClusterIndex


def test_workloads_of_every_kind_are_counted_once() -> None:
    run = {"restartPolicy": "Never"}
    snapshot = make_snapshot(
        make_workload("Deployment", "web", 1, 1),
        make_pod("web-1", "Deployment/web"),
        make_pod("db-1", "Cluster/db"),
        make_pod("db-2", "Cluster/db", CRASHING),
        make_object("CronJob", "yearly", spec={"schedule": "0 0 1 1 *"}),
        make_pod("build", "TaskRun/build", spec=run),
        make_pod("test", "TaskRun/test", make_waiting("ImagePullBackOff"), spec=run),
        make_pod("done", "TaskRun/done", spec=run, phase="Failed"),
        make_object("ReplicaSet", "old-5d9", "Rollout/old", spec={"replicas": 0}),
    )

    counts = count_workloads(ClusterIndex(snapshot, NOW), assess_cluster(snapshot, NOW).problems, lambda _: True)

    assert counts == (5, 3)
