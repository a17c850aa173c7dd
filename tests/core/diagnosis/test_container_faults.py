"""Why a container does not run is said in words, with its pod, the field that did it, and what to do next."""

from datetime import timedelta

import pytest
from rigs.fakes.rollouts import (
    BEGAN,
    CRASHED,
    IMAGE_PATH,
    make_container,
    make_event,
    make_pod,
    make_revision,
    make_workload,
)

from bot.core.diagnosis.stuck_rollout import Cause, diagnose_rollout
from bot.core.plan import FieldChange
from bot.core.pod import Event, Pod, Terminated
from bot.core.workload import Workload

BAD = "myapp:v-bad"
NEW = make_revision(2, BAD)
NOW = BEGAN + timedelta(seconds=20)
CHANGED = (FieldChange(IMAGE_PATH, "myapp:v2", BAD),)
NOT_FOUND = (
    'Failed to pull image "myapp:v-bad": rpc error: code = NotFound desc = failed to pull and unpack image '
    '"docker.io/library/myapp:v-bad": failed to resolve reference "docker.io/library/myapp:v-bad": '
    "docker.io/library/myapp:v-bad: not found"
)


def diagnose_pods(
    *pods: Pod, events: tuple[Event, ...] = (), changes: tuple[FieldChange, ...] = CHANGED, of: Workload | None = None
) -> Cause:
    cause = diagnose_rollout(of or make_workload(BAD), NEW, pods, events, now=NOW, since=BEGAN, changes=changes)
    assert cause is not None
    return cause


def make_waiting_pod(reason: str, message: str = "", image: str = BAD) -> Pod:
    return make_pod("myapp-2-a", make_container(image, waiting=(reason, message)))


def test_a_missing_image_is_certain_and_names_the_changed_field() -> None:
    diagnosis = diagnose_pods(
        make_waiting_pod("ImagePullBackOff", 'Back-off pulling image "myapp:v-bad"'),
        events=(make_event("myapp-2-a", "Failed", NOT_FOUND), make_event("myapp-2-a", "Failed", "Error: ErrImagePull")),
    )

    assert diagnosis.certain
    assert diagnosis.fault.title == "image cannot be pulled"
    assert diagnosis.fault.explanation == "The registry has no image `myapp:v-bad`."
    assert diagnosis.fault.evidence == "docker.io/library/myapp:v-bad: not found"
    assert diagnosis.blame == "the image changed from `myapp:v2` to `myapp:v-bad`"
    assert (diagnosis.fault.pod, diagnosis.fault.container, diagnosis.fault.log) == ("myapp-2-a", "web", None)


def test_a_newer_kubelet_tells_the_answer_in_the_waiting_state_itself() -> None:
    diagnosis = diagnose_pods(
        make_waiting_pod("ImagePullBackOff", f'Back-off pulling image "{BAD}": ErrImagePull: {NOT_FOUND}')
    )

    assert diagnosis.fault.explanation == "The registry has no image `myapp:v-bad`."


def test_the_first_failed_pull_is_enough_where_the_registry_is_clear() -> None:
    assert diagnose_pods(make_waiting_pod("ErrImagePull", NOT_FOUND)).certain


@pytest.mark.parametrize(
    ("answer", "sentence"),
    [
        ("dial tcp: lookup reg.io: no such host", "The registry of `myapp:v-bad` does not answer properly."),
        ("net/http: TLS handshake timeout", "The registry of `myapp:v-bad` does not answer properly."),
        (
            "toomanyrequests: You have reached your pull rate limit",
            "The registry limits how often `myapp:v-bad` may be pulled.",
        ),
    ],
)
def test_a_registry_that_hiccups_once_is_a_hint_and_twice_is_certain(answer: str, sentence: str) -> None:
    once, twice = (diagnose_pods(make_waiting_pod(reason, answer)) for reason in ("ErrImagePull", "ImagePullBackOff"))

    assert (once.certain, twice.certain) == (False, True)
    assert once.fault.explanation == twice.fault.explanation == sentence


@pytest.mark.parametrize(
    ("reason", "message", "sentence"),
    [
        ("ErrImagePull", "manifest unknown", "The registry has no image `myapp:v-bad`."),
        (
            "ErrImagePull",
            "pull access denied, repository does not exist or may require authorization",
            "The registry refuses `myapp:v-bad`: it does not exist there, or the pull secret is missing or wrong.",
        ),
        (
            "ErrImagePull",
            "no match for platform in manifest: not found",
            "`myapp:v-bad` is not built for this node's platform.",
        ),
        ("InvalidImageName", "couldn't parse image name", "`myapp:v-bad` is not a valid image name."),
        ("ErrImageNeverPull", "", "`myapp:v-bad` is not on the node, and its pull policy is Never."),
        ("ErrImagePull", "something new", "The image `myapp:v-bad` cannot be pulled."),
        ("SignatureValidationFailed", "", "The image `myapp:v-bad` cannot be pulled."),
    ],
)
def test_registry_answer_is_explained(reason: str, message: str, sentence: str) -> None:
    diagnosis = diagnose_pods(make_waiting_pod(reason, message))

    assert diagnosis.certain
    assert diagnosis.fault.explanation == sentence


def test_an_image_whose_name_sounds_like_an_answer_is_not_taken_for_one() -> None:
    diagnosis = diagnose_pods(make_waiting_pod("ErrImagePull", 'failed to pull "not found": boom', image="not found"))

    assert diagnosis.fault.explanation == "The image `not found` cannot be pulled."


@pytest.mark.parametrize(
    ("message", "title"),
    [
        ('configmap "myapp-config" not found', "configuration is missing"),
        ('secret "myapp-secrets" not found', "configuration is missing"),
        ("couldn't find key DB_URL in Secret shop/myapp-secrets", "configuration is missing"),
        ("container has runAsNonRoot and image will run as root", "configuration is wrong"),
    ],
)
def test_missing_configuration_is_certain(message: str, title: str) -> None:
    path = "spec.template.spec.containers[name=web].envFrom"
    diagnosis = diagnose_pods(
        make_waiting_pod("CreateContainerConfigError", message), changes=(FieldChange(path, None, []),)
    )

    assert diagnosis.certain
    assert diagnosis.fault.title == title
    assert diagnosis.fault.explanation == f"Container `web` cannot start: {message}."
    assert diagnosis.blame == "where the variables come from was added"


def test_a_container_that_cannot_be_started_is_certain_at_its_first_try() -> None:
    message = (
        'failed to create shim: OCI runtime create failed: exec: "serve": executable file not found in $PATH: unknown'
    )
    by_state = diagnose_pods(make_waiting_pod("RunContainerError", message))
    by_end = diagnose_pods(
        make_pod("myapp-2-a", make_container(BAD, terminated=Terminated("StartError", 128, message, NOW)))
    )

    assert by_state.certain
    assert by_end.certain
    assert by_end.fault.explanation == (
        'Container `web` cannot be started: "serve": executable file not found in $PATH.'
    )


def test_the_first_crash_is_a_hint_and_the_second_is_certain() -> None:
    first = diagnose_pods(make_pod("myapp-2-a", make_container(BAD, terminated=CRASHED)))
    second = diagnose_pods(make_pod("myapp-2-a", make_container(BAD, restarts=1, terminated=CRASHED)))

    assert (first.certain, second.certain) == (False, True)
    assert second.fault.explanation == "Container `web` crashed 2 times; its last exit code is 1."


def test_a_crash_loop_reads_the_log_of_the_run_before() -> None:
    looping = make_container(BAD, restarts=2, waiting=("CrashLoopBackOff", "back-off 20s"), last=CRASHED)
    diagnosis = diagnose_pods(make_pod("myapp-2-a", looping))

    assert diagnosis.certain
    assert diagnosis.fault.reason == "CrashLoopBackOff"
    assert diagnosis.fault.log is not None
    assert (diagnosis.fault.log.pod, diagnosis.fault.log.container, diagnosis.fault.log.previous) == (
        "myapp-2-a",
        "web",
        True,
    )
    assert diagnosis.blame == "the image changed from `myapp:v2` to `myapp:v-bad`"


def test_the_log_of_a_run_that_has_just_ended_is_still_the_current_one() -> None:
    diagnosis = diagnose_pods(make_pod("myapp-2-a", make_container(BAD, restarts=1, terminated=CRASHED)))

    assert diagnosis.fault.log is not None
    assert not diagnosis.fault.log.previous


def test_crashes_of_long_ago_do_not_explain_a_container_that_runs() -> None:
    old = Terminated("Error", 1, "", NOW - timedelta(days=2))
    running = make_pod("myapp-2-a", make_container(BAD, restarts=7, last=old))

    assert diagnose_rollout(make_workload(BAD), NEW, [running], (), now=NOW, since=BEGAN) is None


def test_out_of_memory_names_the_limit_and_needs_the_kubelets_reason() -> None:
    killed = Terminated("OOMKilled", 137, "", NOW)
    diagnosis = diagnose_pods(
        make_pod("myapp-2-a", make_container(BAD, restarts=2, waiting=("CrashLoopBackOff", ""), last=killed))
    )
    otherwise = diagnose_pods(
        make_pod("myapp-2-a", make_container(BAD, restarts=2, last=Terminated("Error", 137, "", NOW)))
    )

    assert diagnosis.fault.explanation == (
        "Container `web` was killed 3 times for using more than its memory limit of 128Mi (OOMKilled)."
    )
    assert "memory" not in otherwise.fault.explanation
    assert "137: it was killed (SIGKILL)" in otherwise.fault.explanation


def test_a_changed_memory_limit_is_blamed_before_the_image() -> None:
    limit = FieldChange("spec.template.spec.containers[name=web].resources.limits.memory", "512Mi", "128Mi")
    killed = Terminated("OOMKilled", 137, "", NOW)
    looping = make_pod("myapp-2-a", make_container(BAD, restarts=1, waiting=("CrashLoopBackOff", ""), last=killed))

    assert diagnose_pods(looping, changes=(*CHANGED, limit)).blame == (
        "the resources (`limits.memory`) changed from `512Mi` to `128Mi`, and "
        "the image changed from `myapp:v2` to `myapp:v-bad`"
    )


def test_a_liveness_probe_that_kills_is_named_rather_than_the_exit_code() -> None:
    diagnosis = diagnose_pods(
        make_pod("myapp-2-a", make_container(BAD, restarts=2, last=Terminated("Error", 137, "", NOW))),
        events=(
            make_event("myapp-2-a", "Unhealthy", "Liveness probe failed: HTTP probe failed with statuscode: 500"),
            make_event("myapp-2-a", "Killing", "Container web failed liveness probe, will be restarted"),
        ),
    )

    assert diagnosis.certain
    assert diagnosis.fault.title == "liveness probe kills the container"


def test_failing_init_container_is_reported_before_the_waiting_container() -> None:
    diagnosis = diagnose_pods(
        make_pod(
            "myapp-2-a",
            make_container(BAD, waiting=("PodInitializing", "")),
            make_container("migrate:v1", name="migrate", init=True, restarts=1, terminated=CRASHED),
        )
    )

    assert diagnosis.fault.title == "init container fails"
    assert diagnosis.fault.explanation == "Init container `migrate` crashed 2 times; its last exit code is 1."
    assert diagnosis.blame == ""  # the image of another container explains nothing here


def test_an_init_container_that_has_done_its_work_is_no_fault() -> None:
    done = Terminated("Completed", 0, "", NOW)
    states = [
        make_container(BAD, waiting=("PodInitializing", "")),
        make_container("m", name="migrate", init=True, terminated=done),
    ]

    assert diagnose_rollout(make_workload(BAD), NEW, [make_pod("myapp-2-a", *states)], (), now=NOW, since=BEGAN) is None


def test_a_restart_that_fails_points_outside_the_object() -> None:
    path = 'spec.template.metadata.annotations."kubectl.kubernetes.io/restartedAt"'
    diagnosis = diagnose_pods(make_waiting_pod("ErrImagePull", NOT_FOUND), changes=(FieldChange(path, None, "2026"),))

    assert diagnosis.blame == "nothing but a restart, so look outside it: the registry, the configuration, the nodes"


def test_a_changed_variable_is_named_without_its_value() -> None:
    path = "spec.template.spec.containers[name=web].env[name=DB_PASSWORD].value"
    diagnosis = diagnose_pods(
        make_pod("myapp-2-a", make_container(BAD, restarts=1, terminated=CRASHED)),
        changes=(FieldChange(path, "hunter2", "hunter3"),),
    )

    assert diagnosis.blame == "the variable `DB_PASSWORD` changed"


def test_a_certain_fault_goes_before_a_hint_and_equal_ones_are_counted() -> None:
    diagnosis = diagnose_pods(
        make_pod("myapp-2-a", make_container(BAD, terminated=CRASHED)),
        make_pod("myapp-2-b", make_container(BAD, waiting=("ErrImagePull", NOT_FOUND))),
        make_pod("myapp-2-c", make_container(BAD, waiting=("ImagePullBackOff", NOT_FOUND))),
    )

    assert (diagnosis.fault.pod, diagnosis.similar_pods) == ("myapp-2-b", 1)


def test_pods_that_leave_and_containers_that_are_ready_explain_nothing() -> None:
    leaving = make_pod("myapp-2-a", make_container(BAD, waiting=("ErrImagePull", NOT_FOUND)), deleting=True)
    healthy_pod = make_pod("myapp-2-b", make_container(BAD, ready=True, restarts=4, last=CRASHED), ready=True)

    assert (
        diagnose_rollout(make_workload(BAD, replicas=1), NEW, [leaving, healthy_pod], (), now=NOW, since=BEGAN) is None
    )


def test_a_long_text_of_the_cluster_is_cut() -> None:
    diagnosis = diagnose_pods(make_waiting_pod("CreateContainerConfigError", "x" * 5000))

    assert len(diagnosis.fault.explanation) < 400
    assert diagnosis.fault.evidence.endswith("…")


@pytest.mark.parametrize("reason", ["PreStartHookError", "PreCreateHookError", "a reason that nobody has heard of"])
def test_every_reason_for_a_failed_container_start_is_reported(reason: str) -> None:
    """The kubelet writes any error of a start as the reason, in whatever words."""
    diagnosis = diagnose_pods(make_waiting_pod(reason, "the device plugin gave no answer"))

    assert diagnosis.certain
    assert diagnosis.fault.explanation == "Container `web` cannot be started: the device plugin gave no answer."


@pytest.mark.parametrize("reason", ["", "ContainerCreating", "PodInitializing", "RestartingAllContainers"])
def test_a_container_that_is_on_its_way_has_no_fault(reason: str) -> None:
    assert diagnose_rollout(make_workload(BAD), NEW, [make_waiting_pod(reason)], (), now=NOW, since=BEGAN) is None


def test_made_up_exit_code_of_a_lost_container_is_not_shown() -> None:
    """A kubelet that was away writes 137 for a run whose end it did not see."""
    unknown_termination = Terminated("ContainerStatusUnknown", 137, "The container could not be located", None)
    diagnosis = diagnose_pods(make_pod("myapp-2-a", make_container(BAD, restarts=1, last=unknown_termination)))

    assert diagnosis.fault.title == "container was lost"
    assert "137" not in diagnosis.fault.explanation
    assert (diagnosis.fault.log, diagnosis.blame) == (None, "")


def test_containers_that_are_restarted_together_have_not_crashed() -> None:
    together = Terminated("RestartingAllContainers", 137, "", None)
    running = make_pod("myapp-2-a", make_container(BAD, restarts=1, last=together))

    assert diagnose_rollout(make_workload(BAD), NEW, [running], (), now=NOW, since=BEGAN) is None


DATA = "example/data:v9"
DATA_MISSING = NOT_FOUND.replace("docker.io/library/myapp:v-bad", f"docker.io/{DATA}").replace(BAD, DATA)


@pytest.mark.parametrize(
    ("reason", "message"),
    [
        ("ErrImagePull", DATA_MISSING.partition(": ")[2]),
        ("ImagePullBackOff", f'Back-off pulling image "{DATA}"'),
        ("ImagePullBackOff", f'Back-off pulling image "{DATA}": ErrImagePull: {DATA_MISSING}'),
    ],
)
def test_the_image_of_a_volume_is_named_and_not_the_containers_own(reason: str, message: str) -> None:
    """The kubelet reports both under the same reasons."""
    own = FieldChange(IMAGE_PATH, "myapp:v1", "myapp:v2")
    volume = FieldChange("spec.template.spec.volumes[name=data].image.reference", "example/data:v8", DATA)
    diagnosis = diagnose_pods(
        make_pod(
            "myapp-2-a", make_container("myapp:v2", waiting=(reason, message), volumes=("example/other:v1", DATA))
        ),
        events=(make_event("myapp-2-a", "Failed", DATA_MISSING),),
        changes=(own, volume),
    )

    assert diagnosis.fault.title == "image of a volume cannot be pulled"
    assert diagnosis.fault.explanation == f"The registry has no image `{DATA}`."
    assert diagnosis.blame == "a volume (`data.image.reference`) changed from `example/data:v8` to `example/data:v9`"


def test_a_container_with_image_volumes_may_lack_its_own_image() -> None:
    volume = FieldChange("spec.template.spec.volumes[name=data].image.reference", "example/data:v8", DATA)
    mounting = make_pod(
        "myapp-2-a", make_container(BAD, waiting=("ErrImagePull", NOT_FOUND), volumes=(DATA, "myapp:v-bad-2"))
    )
    diagnosis = diagnose_pods(mounting, changes=(volume, *CHANGED))

    assert diagnosis.fault.title == "image cannot be pulled"
    assert diagnosis.blame == "the image changed from `myapp:v2` to `myapp:v-bad`"


def test_a_sidecar_that_crashes_is_called_one_and_a_healthy_one_is_no_fault() -> None:
    healthy = make_container("proxy:1", name="proxy", sidecar=True, started=True, ready=True)
    broken = make_container(
        "log:1", name="log", sidecar=True, restarts=2, waiting=("CrashLoopBackOff", ""), last=CRASHED
    )
    diagnosis = diagnose_pods(
        make_pod("myapp-2-a", make_container(BAD, waiting=("PodInitializing", "")), healthy, broken)
    )

    assert diagnosis.fault.title == "sidecar crashes"
    assert diagnosis.fault.explanation == "Sidecar `log` crashed 3 times; its last exit code is 1."
