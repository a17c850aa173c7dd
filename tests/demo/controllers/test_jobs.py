"""Jobs: how many pods they run, when they end, and what they say of themselves."""

import pytest
from rigs.clusters.virtual_cluster import NAMESPACE, VirtualCluster, make_container

from bot.demo.objects import Json, get_annotations, get_labels, get_name
from bot.demo.status import Invalid

JOBS = "jobs.batch"


@pytest.fixture
def lab() -> VirtualCluster:
    return VirtualCluster()


def create_job(lab: VirtualCluster, image: str = "report:v1", /, policy: str = "Never", **spec: object) -> None:
    template = {"spec": {"containers": [make_container(image)], "restartPolicy": policy}}
    lab.create(JOBS, {"metadata": {"name": "report"}, "spec": {"template": template, **spec}})


def read_conditions(lab: VirtualCluster) -> dict[str, str]:
    """Return the reason of each condition that holds."""
    job_conditions = lab.status(JOBS, "report").get("conditions") or ()
    return {condition["type"]: condition["reason"] for condition in job_conditions if condition["status"] == "True"}


def list_pod_phases(lab: VirtualCluster) -> list[str]:
    return sorted(pod["status"]["phase"] for pod in lab.pods())


def test_a_job_runs_one_pod_to_its_end(lab: VirtualCluster) -> None:
    create_job(lab)
    lab.wait(3)
    running = lab.status(JOBS, "report")
    lab.wait(30)

    status = lab.status(JOBS, "report")
    assert (running["active"], running["ready"]) == (1, 1)
    assert (status["succeeded"], status["ready"], status["terminating"]) == (1, 0, 0)
    assert "active" not in status
    assert status["completionTime"] > status["startTime"]
    assert read_conditions(lab) == dict.fromkeys(("SuccessCriteriaMet", "Complete"), "CompletionsReached")
    assert list_pod_phases(lab) == ["Succeeded"]
    assert lab.pod()["metadata"].get("finalizers") is None
    assert lab.pod()["status"]["containerStatuses"][0]["state"]["terminated"]["reason"] == "Completed"
    assert lab.reasons("report") == {"SuccessfulCreate", "Completed"}


def test_job_pods_carry_unique_labels(lab: VirtualCluster) -> None:
    create_job(lab)
    lab.wait()

    made = lab.get(JOBS, "report")
    labels = get_labels(lab.pod())
    assert labels["batch.kubernetes.io/job-name"] == labels["job-name"] == "report"
    assert made["spec"]["selector"] == {"matchLabels": {"batch.kubernetes.io/controller-uid": made["metadata"]["uid"]}}
    assert labels["batch.kubernetes.io/controller-uid"] == made["metadata"]["uid"]


def test_job_runs_parallel_pods_until_its_completions_are_reached(lab: VirtualCluster) -> None:
    create_job(lab, completions=5, parallelism=2)
    most = 0
    for _ in range(60):
        lab.wait(1)
        most = max(most, list_pod_phases(lab).count("Running"))

    assert most == 2
    assert list_pod_phases(lab) == ["Succeeded"] * 5
    assert lab.status(JOBS, "report")["succeeded"] == 5


def test_a_work_queue_ends_with_its_pods_once_one_has_succeeded(lab: VirtualCluster) -> None:
    create_job(lab, parallelism=3)
    lab.wait(60)

    assert list_pod_phases(lab) == ["Succeeded"] * 3
    assert "Complete" in read_conditions(lab)


def test_each_index_is_done_once_and_knows_its_number(lab: VirtualCluster) -> None:
    create_job(lab, completions=4, parallelism=2, completionMode="Indexed")
    lab.wait(2)
    first = {get_annotations(pod)["batch.kubernetes.io/job-completion-index"]: pod for pod in lab.pods()}
    lab.wait(60)

    assert set(first) == {"0", "1"}
    assert get_name(first["1"]).startswith("report-1-")
    assert first["1"]["spec"]["hostname"] == "report-1"
    assert "JOB_COMPLETION_INDEX" in {entry["name"] for entry in first["1"]["spec"]["containers"][0]["env"]}
    assert lab.status(JOBS, "report")["completedIndexes"] == "0-3"


def test_a_job_gives_up_after_its_last_retry_and_waits_longer_each_time(lab: VirtualCluster) -> None:
    create_job(lab, "report:crash", backoffLimit=2)
    lab.wait(4)
    early = len(lab.pods())
    lab.wait(120)

    assert early == 1
    assert list_pod_phases(lab) == ["Failed"] * 3
    assert lab.status(JOBS, "report")["failed"] == 3
    assert read_conditions(lab) == dict.fromkeys(("FailureTarget", "Failed"), "BackoffLimitExceeded")
    assert ("BackoffLimitExceeded", "Job has reached the specified backoff limit") in lab.events("report")


def test_restarts_in_place_count_as_retries_too(lab: VirtualCluster) -> None:
    create_job(lab, "report:crash", "OnFailure", backoffLimit=2)
    lab.wait(120)

    assert read_conditions(lab)["Failed"] == "BackoffLimitExceeded"
    assert lab.pods() == []  # the pod that still restarted was stopped


def test_deadline_ends_running_pods(lab: VirtualCluster) -> None:
    create_job(lab, "report:v1-slow", activeDeadlineSeconds=10)
    lab.wait(60)

    assert read_conditions(lab)["Failed"] == "DeadlineExceeded"
    assert lab.pods() == []


def test_suspended_job_stops_and_restarts_when_resumed(lab: VirtualCluster) -> None:
    create_job(lab)
    lab.wait(3)
    lab.change(JOBS, "report", suspend=True)
    lab.wait()
    suspended, pods = lab.status(JOBS, "report"), lab.pods()

    lab.change(JOBS, "report", suspend=False)
    lab.wait()

    assert pods == []
    assert "startTime" not in suspended
    assert "failed" not in suspended
    assert [entry["type"] for entry in suspended["conditions"]] == ["Suspended"]
    assert "Complete" in read_conditions(lab)
    assert lab.reasons("report") >= {"Suspended", "Resumed"}


def test_a_job_with_a_time_to_live_goes_with_its_pods(lab: VirtualCluster) -> None:
    create_job(lab, ttlSecondsAfterFinished=20)
    lab.wait(15)
    assert "Complete" in read_conditions(lab)

    lab.wait(30)

    assert lab.store.find(JOBS, NAMESPACE, "report") is None
    assert lab.pods() == []


def test_a_pod_of_a_deleted_job_can_go(lab: VirtualCluster) -> None:
    create_job(lab)
    lab.wait(3)
    lab.delete(JOBS, "report")
    lab.delete("pods", get_name(lab.pod()))
    lab.wait()

    assert lab.pods() == []


@pytest.mark.parametrize(
    ("change", "said"),
    [
        ({"policy": "Always"}, 'spec.template.spec.restartPolicy: Required value: valid values: "OnFailure", "Never"'),
        ({"completionMode": "Indexed", "parallelism": 1}, "spec.completions: Required value: when completion mode is"),
        ({"backoffLimit": -1}, "spec.backoffLimit: Invalid value: -1: must be greater than or equal to 0"),
    ],
)
def test_invalid_job_is_refused(lab: VirtualCluster, change: Json, said: str) -> None:
    with pytest.raises(Invalid) as refused:
        create_job(lab, **change)

    assert said in refused.value.message


def test_the_template_of_a_job_is_fixed_once_it_runs(lab: VirtualCluster) -> None:
    create_job(lab)

    with pytest.raises(Invalid, match="field is immutable"):
        lab.image(JOBS, "report", "report:v2")
