"""What keeps a container from running: its image, its configuration, its start, its crashes. Pure.

The reasons are the kubelet's own words (kubernetes, pkg/kubelet/images and pkg/kubelet/kuberuntime).
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from bot.core.diagnosis.faults import (
    MISSING_OBJECT,
    Fault,
    describe_container_kind,
    label_container,
    select_pod_events,
    trim_message,
)
from bot.core.json_values import Json, get_path
from bot.core.pod import (
    CRASH_LOOP_BACK_OFF,
    STARTING_REASONS,
    ContainerState,
    Event,
    LogRequest,
    Pod,
    Terminated,
    Waiting,
)

_PULL: Final = frozenset(
    {
        "ErrImagePull",
        "ImagePullBackOff",
        "InvalidImageName",
        "ErrImageNeverPull",
        "ImageInspectError",
        "RegistryUnavailable",
        "SignatureValidationFailed",
    }
)
_CONFIG: Final = "CreateContainerConfigError"
NEVER_STARTED: Final = frozenset({"StartError", "ContainerCannotRun"})
# The kubelet did not see these runs end: their exit code, 137, is made up.
_STATUS_UNKNOWN: Final = "ContainerStatusUnknown"
_RESTARTED: Final = "RestartingAllContainers"


@dataclass(frozen=True, slots=True)
class _PullError:
    """A registry error, recognised by whole words of its text.

    `transient` means that a retry may help, `own_image` that the registry answers well and the image is wrong.
    """

    marks: tuple[str, ...]
    message: str
    hint: str
    transient: bool = False
    own_image: bool = False


# Names, addresses and digests may hold any word or number: `tls-proxy`, `sha256:…401…`, `10.0.0.1:429`.
_NAMES: Final = re.compile(r"\S*[/@]\S*|\S+[.-]\w\S*|\w+:\w\S*")
# The first match counts.
_PULL_ERRORS: Final = (
    _PullError(
        ("toomanyrequests", "rate limit", "429"),
        "The registry limits how often `{image}` may be pulled.",
        "Wait, or pull with credentials or through a mirror.",
        transient=True,
    ),
    _PullError(
        ("no match for platform", "no matching manifest"),
        "`{image}` is not built for this node's platform.",
        "Build it for the nodes' architecture, or undo.",
        own_image=True,
    ),
    _PullError(
        ("unauthorized", "authentication required", "access denied", "denied", "403 forbidden", "401"),
        "The registry refuses `{image}`: it does not exist there, or the pull secret is missing or wrong.",
        "Check the name and the imagePullSecrets, or undo.",
    ),
    _PullError(
        (
            "no such host",
            "timeout",
            "deadline exceeded",
            "connection refused",
            "unreachable",
            "tls",
            "x509",
            "eof",
            "503",
        ),
        "The registry of `{image}` does not answer properly.",
        "Check that the nodes reach the registry; the kubelet keeps trying.",
        transient=True,
    ),
    _PullError(
        ("not found", "manifest unknown", "notfound", "name unknown", "404"),
        "The registry has no image `{image}`.",
        "Check the tag, push the image, or undo.",
        own_image=True,
    ),
)
_UNKNOWN_PULL_ERROR: Final = _PullError(
    (), "The image `{image}` cannot be pulled.", "Check the image and the registry, or undo."
)
# What the kubelet decides by itself, without asking a registry.
_LOCAL_PULL_ERRORS: Final = {
    "InvalidImageName": _PullError((), "`{image}` is not a valid image name.", "Correct the name, or undo."),
    "ErrImageNeverPull": _PullError(
        (),
        "`{image}` is not on the node, and its pull policy is Never.",
        "Load it onto the nodes, or change the pull policy.",
    ),
}
# What a shell and the kernel mean by an exit code; anything else is the program's own.
_EXIT_CODES: Final = {
    0: "it ended by itself, as if its work were done",
    126: "its command cannot be executed",
    127: "its command was not found",
    134: "it aborted",
    137: "it was killed (SIGKILL)",
    139: "it crashed in memory (SIGSEGV)",
    143: "it was asked to stop (SIGTERM)",
}
_RECENT: Final = timedelta(minutes=10)
_EVENT_LAG: Final = timedelta(minutes=10)  # the kubelet throttles the events of a pod that has many
_LAST_LINES: Final = 8


def find_container_faults(manifest: Json, pod: Pod, events: tuple[Event, ...], now: datetime) -> Iterator[Fault]:
    """The faults of a pod's containers, init containers first as they run first.

    Of a pod that failed as a whole, because it was evicted for example, the containers tell nothing more.
    `manifest` is that of the pod's workload, for its memory limits; empty where there is none.
    """
    if pod.phase == "Failed" and pod.reason:
        return
    for container in sorted(pod.containers, key=lambda container_state: not container_state.init):
        if container.ready:
            continue
        waiting = container.waiting
        if waiting is not None and waiting.reason not in (*STARTING_REASONS, CRASH_LOOP_BACK_OFF):
            if waiting.reason in _PULL:
                yield _diagnose_pull(pod, container, waiting, events)
            elif waiting.reason == _CONFIG:
                yield _diagnose_config(pod, container, waiting)
            else:  # an error of the start, in whatever words: CreateContainerError, PreStartHookError …
                yield _diagnose_start(pod, container, waiting.reason, waiting.message)
        elif terminated := container.terminated or container.last_termination:
            if (container.init and terminated.exit_code == 0) or terminated.reason == _RESTARTED:
                continue
            if terminated.reason in NEVER_STARTED:
                yield _diagnose_start(pod, container, terminated.reason, terminated.message)
            elif (crash := _diagnose_crash(manifest, pod, container, terminated, events, now)) is not None:
                yield crash


def _diagnose_pull(pod: Pod, container: ContainerState, waiting: Waiting, events: tuple[Event, ...]) -> Fault:
    # The image of a volume fails under the same reasons as the container's own: the message tells which one is meant.
    volumes = [image for image in container.volumes if _mentions_image(waiting.message, image)]
    image = volumes[0] if volumes and not _mentions_image(waiting.message, container.image) else container.image
    # ImagePullBackOff says that the kubelet waits, often no more; then the registry's answer is in the event before.
    pull_messages = [
        event.message
        for event in select_pod_events(pod, events, "Failed")
        if event.message.startswith("Failed to pull image") and f'"{image}"' in event.message
    ]
    message = pull_messages[-1] if waiting.reason == "ImagePullBackOff" and pull_messages else waiting.message
    answer = _NAMES.sub(" ", message.replace(f'"{image}"', "").lower())
    words = f" {' '.join(re.findall('[a-z0-9]+', answer))} "
    recognized = next(
        (pull_error for pull_error in _PULL_ERRORS if any(f" {mark} " in words for mark in pull_error.marks)),
        _UNKNOWN_PULL_ERROR,
    )
    pull_error = _LOCAL_PULL_ERRORS.get(waiting.reason, recognized)
    return Fault(
        reason=waiting.reason,
        title="image cannot be pulled" if image == container.image else "image of a volume cannot be pulled",
        explanation=pull_error.message.format(image=image),
        hint=pull_error.hint,
        # A registry that hiccups once is asked again within seconds; from the second failure on the kubelet backs off.
        certain=not (pull_error.transient and waiting.reason == "ErrImagePull"),
        fields=("image" if image == container.image else "volumes", "imagePullSecrets", "imagePullPolicy"),
        pod=pod.name,
        container=container.name,
        evidence=_extract_registry_error(message),
        own_image=pull_error.own_image,
    )


def _mentions_image(message: str, image: str) -> bool:
    """Whether a message names an image, also with a registry before it: `docker.io/library/web:v1` is `web:v1`."""
    return re.search(rf"(?:^|[\s\"/]){re.escape(image)}(?::latest)?(?=$|[\s\",]|:\s)", message) is not None


def _extract_registry_error(message: str) -> str:
    """The end of the chain of wrapped errors: what the registry itself said."""
    text = " ".join(message.split())
    _, described, rest = text.rpartition(" desc = ")
    links = (rest if described else text).split(": ")
    # The last link alone ("not found") says too little; the one before it names what was asked for.
    return trim_message(": ".join(links[-2:]) if len(links) > 2 else ": ".join(links))


def _diagnose_config(pod: Pod, container: ContainerState, waiting: Waiting) -> Fault:
    missing = MISSING_OBJECT.search(waiting.message) is not None
    return Fault(
        reason=waiting.reason,
        title="configuration is missing" if missing else "configuration is wrong",
        explanation=f"{label_container(container)} cannot start: "
        f"{trim_message(waiting.message) or 'its configuration is not usable'}.",
        hint=(
            "Create what is missing (or take the reference away), or undo."
            if missing
            else "Correct the container's settings, or undo."
        ),
        certain=True,
        fields=("envFrom", "env", "volumes", "securityContext", "image"),
        pod=pod.name,
        container=container.name,
        evidence=trim_message(waiting.message),
    )


def _diagnose_start(pod: Pod, container: ContainerState, reason: str, message: str) -> Fault:
    return Fault(
        reason=reason,
        title="container cannot be started",
        explanation=f"{label_container(container)} cannot be started: "
        f"{trim_message(_extract_root_cause(message)) or reason}.",
        hint="Check its command, its mounts and its image, or undo.",
        certain=True,
        fields=("command", "args", "volumeMounts", "securityContext", "image", "workingDir", "lifecycle"),
        pod=pod.name,
        container=container.name,
        evidence=trim_message(message),
    )


def _diagnose_crash(
    manifest: Json,
    pod: Pod,
    container: ContainerState,
    terminated: Terminated,
    events: tuple[Event, ...],
    now: datetime,
) -> Fault | None:
    backing_off = container.waiting is not None and container.waiting.reason == CRASH_LOOP_BACK_OFF
    down = backing_off or container.terminated is not None
    if not down and terminated.finished is not None and now - terminated.finished > _RECENT:
        return None  # it crashed long ago and runs since: something else keeps it from being ready
    crashes = container.restarts + (1 if down else 0)
    times = "once" if crashes <= 1 else f"{crashes} times"
    name = label_container(container)
    probe = find_killing_probe(pod, container, events)
    if terminated.reason == _STATUS_UNKNOWN:
        title = "container was lost"
        sentence = f"{name} ended {times} unseen by its node, so its exit code is not known ({_STATUS_UNKNOWN})."
        hint = "Look at the node: it or its kubelet may have restarted."
        fields: tuple[str, ...] = ()
    elif terminated.reason == "OOMKilled":
        list_name = "initContainers" if container.init else "containers"
        path = f"spec.template.spec.{list_name}[name={container.name}].resources.limits.memory"
        limit = container.memory_limit or get_path(manifest, path)
        title = "out of memory"
        if limit:
            sentence = f"{name} was killed {times} for using more than its memory limit of {limit} (OOMKilled)."
            hint = "Raise the memory limit, make it need less, or undo."
        else:
            sentence = f"{name} was killed {times} for lack of memory (OOMKilled). It has no memory limit of its own."
            hint = "Request the memory that it needs, make it need less, or undo."
        fields = ("resources", "image", "env", "args", "command")
    elif probe:
        title = f"{probe.lower()} probe kills the container"
        sentence = f"{name} was restarted {times}: its {probe.lower()} probe fails."
        hint = "Check the probe's path, port and timing against the logs, or undo."
        fields = (f"{probe.lower()}Probe", "ports", "image", "env", "args", "command")
    else:
        meaning = _EXIT_CODES.get(terminated.exit_code, "")
        detail = (
            f": {meaning}" if meaning else f" ({terminated.reason})" if terminated.reason not in ("", "Error") else ""
        )
        title = (
            f"{describe_container_kind(container).lower()} "
            f"{'fails' if container.init and not container.sidecar else 'crashes'}"
        )
        sentence = f"{name} crashed {times}; its last exit code is {terminated.exit_code}{detail}."
        if terminated.exit_code == 0 and container.restarts:
            title = f"{describe_container_kind(container).lower()} exits with 0 and restarts"
            sentence = f"{name} ended {times}; its last exit code is 0{detail}."
        hint = "Its last lines say why. Fix it, or undo."
        fields = ("image", "command", "args", "env", "envFrom", "volumeMounts", "volumes", "resources")
    return Fault(
        reason=terminated.reason if terminated.reason == "OOMKilled" or not backing_off else CRASH_LOOP_BACK_OFF,
        title=title,
        explanation=sentence,
        hint=hint,
        certain=backing_off or crashes >= 2,
        fields=fields,
        pod=pod.name,
        container=container.name,
        evidence=trim_message(terminated.message),
        # Before the next start the ended run's log is the current one to the kubelet; afterwards it is the previous.
        log=None
        if terminated.reason == _STATUS_UNKNOWN
        else LogRequest(pod.name, container.name, previous=container.terminated is None, tail=_LAST_LINES),
    )


def find_killing_probe(pod: Pod, container: ContainerState, events: tuple[Event, ...]) -> str:
    """Return the probe for which the kubelet ended a container's last run: "Startup", "Liveness", or "" for none."""
    ended = container.terminated or container.last_termination
    recent = tuple(
        event for event in events if not (ended and ended.started and event.last < ended.started - _EVENT_LAG)
    )
    return next((probe for probe in ("Startup", "Liveness") if _was_killed_by_probe(pod, container, recent, probe)), "")


def _was_killed_by_probe(pod: Pod, container: ContainerState, events: tuple[Event, ...], probe: str) -> bool:
    return any(
        event.message.startswith(f"{probe} probe") and f"{{{container.name}}}" in event.field
        for event in select_pod_events(pod, events, "Unhealthy")
    ) and any(
        f"{probe.lower()} probe" in event.message and "will be restarted" in event.message
        for event in select_pod_events(pod, events, "Killing")
    )


def _extract_root_cause(message: str) -> str:
    """Return the end of a runtime's chain of wrapped errors, which has the real cause."""
    links = message.removesuffix(": unknown").split(": ")
    return ": ".join(links[-2:])
