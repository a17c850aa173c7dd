"""Choose the workload or the containers that a change applies to, and ask if that is ambiguous."""

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TypeAlias

from bot.core.errors import Ambiguous, Choice, NotFound, Refused
from bot.core.image import Image
from bot.core.text.suggest import did_you_mean, listed, nearest
from bot.core.workload import App, Container, Workload

LineFor: TypeAlias = Callable[[str, str], str]
"""The same command line again, for another app or workload and with a container ("" for none)."""


@dataclass(frozen=True, slots=True)
class DeployTarget:
    """One container of one workload."""

    workload: Workload
    container: Container

    @property
    def path(self) -> str:
        """The path of its image, for `pick`."""
        return f"spec.template.spec.{self.list_name}[name={self.container.name}].image"

    @property
    def list_name(self) -> str:
        return "initContainers" if self.container.init else "containers"


@dataclass(frozen=True, slots=True)
class DeployTargets:
    """The containers that take a new version, at most one a workload, and the workloads that run something else."""

    selected: tuple[DeployTarget, ...]
    skipped: tuple[Workload, ...]


def only(app: App, candidates: Sequence[Workload], line: Callable[[str], str]) -> Workload:
    """The one workload that is meant. Raises Ambiguous, with `line` for each label, where there are several."""
    if len(candidates) == 1:
        return candidates[0]
    raise Ambiguous(
        f"`{app.name}` is {listed([workload.label for workload in candidates])}.",
        hint="Which one do you mean?",
        choices=[Choice(workload.label, line(workload.label)) for workload in candidates],
    )


def scalable(app: App, line: Callable[[str], str]) -> Workload:
    """The one workload whose replicas are meant; DaemonSets of an app do not count, since they have no scale.

    Raises Refused for a DaemonSet alone, and Ambiguous with `line` for each label.
    """
    candidates = [workload for workload in app.workloads if workload.kind.scalable]
    if not candidates:
        label = app.workloads[0].label
        raise Refused(
            f"{label} cannot be scaled: the server could not find the requested resource (a DaemonSet has no scale).",
            hint="It runs one pod on each node that its node selector and tolerations let in.",
        )
    return only(app, candidates, line)


def containers_for(app: App, wanted: str, line: LineFor, version: str = "") -> DeployTargets:
    """The containers whose image a deploy of this app changes.

    In each workload it is the container `wanted`, where one was named (init containers too); else the one named like
    the app, else like the workload, else the only one. All that run the same repository change together; where they
    run several, a `version` that is a full image decides, else the workload named like the app. Raises NotFound and
    Ambiguous.
    """
    found = [
        DeployTarget(workload, container)
        for workload in app.workloads
        if (container := workload.container(wanted) if wanted else obvious(workload, app.name)) is not None
    ]
    if not found:
        raise _no_container(app, wanted, line) if wanted else _which_container(app, app.workloads, line)
    repository = _repository(app, found, wanted, line, version)
    hit = [aim for aim in found if repository_of(aim.container) == repository]
    if not wanted:
        unsure = [workload for workload in app.workloads if workload not in [aim.workload for aim in found]]
        hit += [aim for workload in unsure for aim in _same_image(app, workload, repository, line)]
    taken = [aim.workload for aim in hit]
    return DeployTargets(tuple(hit), tuple(workload for workload in app.workloads if workload not in taken))


def obvious(workload: Workload, app: str) -> Container | None:
    """Return the default container for a deploy: kubectl's default, else the one named like the app, else the only one.

    An app's own files may come from an init container that is named like it, beside a general runtime.
    """
    regular = [container for container in workload.containers if not container.init]
    for candidates in (regular, workload.containers):
        for name in (workload.default_container, app, workload.name):
            if named := next((container for container in candidates if container.name == name), None):
                return named
    return regular[0] if len(regular) == 1 else None


def _repository(app: App, found: Sequence[DeployTarget], wanted: str, line: LineFor, version: str) -> str:
    repositories = {repository_of(aim.container): aim for aim in found}
    if len(repositories) == 1:
        return next(iter(repositories))
    if (said := _said_repository(version, found)) in repositories:
        return said
    named = {repository_of(aim.container) for aim in found if aim.workload.name == app.name}
    if len(named) == 1:
        return named.pop()
    shared = next((name for name, count in Counter(map(_running, found)).items() if count > 1), "")
    together = f" To change all that run `{shared}`, give the version as `{shared}:<tag>`." if shared else ""
    raise Ambiguous(
        f"`{app.name}` runs several images: {listed(list(repositories))}.",
        hint=f"Which workload takes the new version?{together}",
        choices=[Choice(aim.workload.label, line(aim.workload.label, wanted)) for aim in found],
    )


def _running(aim: DeployTarget) -> str:
    return repository_of(aim.container)


def _said_repository(version: str, found: Sequence[DeployTarget]) -> str:
    """The repository of a full image; "" for a tag or a digest, which mean another image in each container."""
    try:
        meant = {Image.resolve(version, aim.container.image).repository for aim in found}
    except ValueError:
        return ""
    return meant.pop() if len(meant) == 1 else ""


def _same_image(app: App, workload: Workload, repository: str, line: LineFor) -> list[DeployTarget]:
    """Of a workload without an obvious container: the one with this repository, or none."""
    same = [
        DeployTarget(workload, container)
        for container in workload.containers
        if not container.init and repository_of(container) == repository
    ]
    if len(same) > 1:
        raise _which_container(app, [workload], line)
    return same


def _which_container(app: App, workloads: Sequence[Workload], line: LineFor) -> Ambiguous:
    names = dict.fromkeys(c.name for workload in workloads for c in workload.containers if not c.init)
    where = workloads[0].label if len(workloads) == 1 else app.name
    return Ambiguous(
        f"`{where}` has several containers: {listed(list(names))}.",
        hint="Which one takes the new version?",
        choices=[Choice(name, line(where, name)) for name in names],
    )


def _no_container(app: App, wanted: str, line: LineFor) -> NotFound:
    names = list(dict.fromkeys(c.name for workload in app.workloads for c in workload.containers))
    near = nearest(wanted, names)
    return NotFound(
        f"`{app.name}` has no container `{wanted}`.",
        hint=did_you_mean(near) or f"It has {listed(names)}.",
        choices=[Choice(name, line(app.name, name)) for name in near or names],
    )


def repository_of(container: Container) -> str:
    """The repository of a container's image, without tag and digest."""
    try:
        return Image.parse(container.image).repository
    except ValueError:  # an image that only its runtime can read still equals itself
        return container.image
