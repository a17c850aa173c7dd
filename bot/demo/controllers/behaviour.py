"""What a container does, by a word in its image's tag: the one table that scripts pods.

It drives the embedded cluster's kubelets and the scripted ones of a real control plane alike.
"""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class ContainerExit:
    """How a run of a container ends by itself."""

    code: int
    reason: str


@dataclass(frozen=True, slots=True)
class Behaviour:
    word: str
    description: str
    pullable: bool = True
    configured: bool = True
    termination: ContainerExit | None = None
    slow: bool = False
    passes_probe: bool = True
    cpu_factor: float = 1.0  # processor time, compared with others


BEHAVIOURS = (
    Behaviour("bad", "cannot be pulled: ErrImagePull, then ImagePullBackOff", pullable=False),
    Behaviour("noconfig", "names a ConfigMap that is not there: CreateContainerConfigError", configured=False),
    Behaviour("noready", "runs, but its readiness probe fails", passes_probe=False),
    Behaviour("crash", "fails with an error: CrashLoopBackOff", termination=ContainerExit(1, "Error")),
    Behaviour("oom", "takes more memory than it may: OOMKilled", termination=ContainerExit(137, "OOMKilled")),
    Behaviour("slow", "takes long to become ready", slow=True),
    Behaviour("busy", "uses twice as much processor time as others: an autoscaler adds pods", cpu_factor=2.0),
    Behaviour("idle", "uses a tenth of it: an autoscaler removes pods", cpu_factor=0.1),
)
"""The first whose word is in the tag counts; a tag with none of them runs and becomes ready."""

_DEFAULT = Behaviour("", "runs and becomes ready")


def parse_tag(image: str) -> str:
    """Return an image's tag (``latest`` when it has none, "" when it is pinned by digest)."""
    if "@" in image:
        return ""
    name, colon, tag = image.rpartition(":")
    return tag if colon and "/" not in tag and name else "latest"


def find_behaviour(image: str) -> Behaviour:
    tag = parse_tag(image)
    return next((behaviour for behaviour in BEHAVIOURS if behaviour.word in tag), _DEFAULT)


def qualify_image(image: str) -> str:
    """Return the name a container runtime reports: with registry, repository and tag spelled out."""
    repository = image if "@" in image or image.endswith(f":{parse_tag(image)}") else f"{image}:latest"
    first, slash, _ = repository.partition("/")
    if slash and ("." in first or ":" in first or first == "localhost"):
        return repository
    return f"docker.io/{repository}" if slash else f"docker.io/library/{repository}"
