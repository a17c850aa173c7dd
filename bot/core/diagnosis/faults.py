"""`Fault`: one problem with a pod or with pod creation, and helpers that format its text."""

import re
from dataclasses import dataclass
from datetime import timedelta
from typing import Final, Self

from bot.core.pod import ContainerState, Event, LogRequest, Pod

CLOCK_SKEW: Final = timedelta(seconds=5)
"""How far the clocks of the nodes, of the API server and our own may differ when their times are compared."""
MISSING_OBJECT: Final = re.compile(r'"[^"]+" not found|couldn\'t find key |references non-existent \w+ key')
"""How the kubelet says that an object, or a key of it, does not exist."""
_LONGEST: Final = 300


@dataclass(frozen=True, slots=True)
class Fault:
    """One fault. `certain`: it stops the rollout and does not heal by waiting; otherwise it is a hint.

    `title` is for a headline ("image cannot be pulled"), `explanation` explains it with pod and container, `hint` says
    what to do next, `evidence` is the cluster's own text, trimmed. `log` is the log that tells more, None where nothing
    ever ran. `fields` are the fields of the object that can bring it about, the most telling first. `shared` names what
    other workloads fail on as well (a quota), in words that may differ by an amount. `own_image`: the registry
    answers well, and the image is the wrong one.
    """

    reason: str
    title: str
    explanation: str
    hint: str
    certain: bool
    fields: tuple[str, ...]
    pod: str = ""
    container: str = ""
    evidence: str = ""
    log: LogRequest | None = None
    shared: str = ""
    own_image: bool = False

    def has_same_cause(self, other: Self) -> bool:
        """Whether one notice is enough for both."""
        return self.explanation == other.explanation or (self.shared != "" and self.shared == other.shared)


def trim_message(message: str, max_length: int = _LONGEST) -> str:
    """On one line, without repeated blanks, and cut with an ellipsis."""
    line = " ".join(message.split())
    return line if len(line) <= max_length else f"{line[: max_length - 1]}…"


def select_pod_events(pod: Pod, events: tuple[Event, ...], *reasons: str) -> tuple[Event, ...]:
    """The events of this very pod (a StatefulSet reuses names) with one of these reasons, newest last."""
    return tuple(
        event
        for event in events
        if event.kind == "Pod"
        and event.name == pod.name
        and event.reason in reasons
        and event.last >= pod.created - CLOCK_SKEW
    )


def describe_container_kind(container: ContainerState) -> str:
    """How people call it: a sidecar is an init container only to the API."""
    return "Sidecar" if container.sidecar else "Init container" if container.init else "Container"


def label_container(container: ContainerState) -> str:
    """Name a container for the start of a sentence: ``Container `web` ``."""
    return f"{describe_container_kind(container)} `{container.name}`"
