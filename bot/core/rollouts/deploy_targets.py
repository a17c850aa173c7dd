"""Choose the workload or the containers that a change applies to, and ask if that is ambiguous."""

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TypeAlias

from bot.core.errors import Ambiguous, Choice, NotFound, Refused
from bot.core.image import Image
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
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
        """The path of its image, for `get_path`."""
        return f"spec.template.spec.{self.list_name}[name={self.container.name}].image"

    @property
    def list_name(self) -> str:
        return "initContainers" if self.container.init else "containers"


@dataclass(frozen=True, slots=True)
class DeployTargets:
    """The containers that take a new version, at most one a workload, and the workloads that run something else."""

    selected: tuple[DeployTarget, ...]
    skipped: tuple[Workload, ...]


def choose_workload(app: App, candidates: Sequence[Workload], line: Callable[[str], str]) -> Workload:
    """The one workload that is meant. Raises Ambiguous, with `line` for each label, where there are several."""
    if len(candidates) == 1:
        return candidates[0]
    raise Ambiguous(
        f"`{app.name}` is {join_names([workload.label for workload in candidates])}.",
        hint="Which one do you mean?",
        choices=[Choice(workload.label, line(workload.label)) for workload in candidates],
    )


def choose_scalable_workload(app: App, line: Callable[[str], str]) -> Workload:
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
    return choose_workload(app, candidates, line)


def choose_deploy_targets(app: App, container_name: str, line: LineFor, version: str = "") -> DeployTargets:
    """The containers whose image a deploy of this app changes.

    In each workload it is the container `container_name`, where one was named (init containers too); else the one named
    like the app, else like the workload, else the only one. All that run the same repository change together; where
    they run several, a `version` that is a full image decides, else the workload named like the app. Raises NotFound
    and Ambiguous.
    """
    targets = [
        DeployTarget(workload, container)
        for workload in app.workloads
        if (
            container := workload.find_container(container_name)
            if container_name
            else find_default_container(workload, app.name)
        )
        is not None
    ]
    if not targets:
        raise (
            _report_missing_container(app, container_name, line)
            if container_name
            else _ask_which_container(app, app.workloads, line)
        )
    repository = _choose_repository(app, targets, container_name, line, version)
    selected = [target for target in targets if parse_repository(target.container) == repository]
    if not container_name:
        unsure = [workload for workload in app.workloads if workload not in [target.workload for target in targets]]
        selected += [target for workload in unsure for target in _match_repository(app, workload, repository, line)]
    selected_workloads = [target.workload for target in selected]
    return DeployTargets(
        tuple(selected), tuple(workload for workload in app.workloads if workload not in selected_workloads)
    )


def find_default_container(workload: Workload, app: str) -> Container | None:
    """Return the default container for a deploy: kubectl's default, else the one named like the app, else the only one.

    An app's own files may come from an init container that is named like it, beside a general runtime.
    """
    regular = [container for container in workload.containers if not container.init]
    for candidates in (regular, workload.containers):
        for name in (workload.default_container, app, workload.name):
            if by_name := next((container for container in candidates if container.name == name), None):
                return by_name
    return regular[0] if len(regular) == 1 else None


def _choose_repository(
    app: App, targets: Sequence[DeployTarget], container_name: str, line: LineFor, version: str
) -> str:
    repositories = {parse_repository(target.container): target for target in targets}
    if len(repositories) == 1:
        return next(iter(repositories))
    if (typed_repository := _parse_typed_repository(version, targets)) in repositories:
        return typed_repository
    by_name = {parse_repository(target.container) for target in targets if target.workload.name == app.name}
    if len(by_name) == 1:
        return by_name.pop()
    shared = next((name for name, count in Counter(map(_get_target_repository, targets)).items() if count > 1), "")
    together = f" To change all that run `{shared}`, give the version as `{shared}:<tag>`." if shared else ""
    raise Ambiguous(
        f"`{app.name}` runs several images: {join_names(list(repositories))}.",
        hint=f"Which workload takes the new version?{together}",
        choices=[Choice(target.workload.label, line(target.workload.label, container_name)) for target in targets],
    )


def _get_target_repository(target: DeployTarget) -> str:
    return parse_repository(target.container)


def _parse_typed_repository(version: str, targets: Sequence[DeployTarget]) -> str:
    """The repository of a full image; "" for a tag or a digest, which mean another image in each container."""
    try:
        repositories = {Image.resolve(version, target.container.image).repository for target in targets}
    except ValueError:
        return ""
    return repositories.pop() if len(repositories) == 1 else ""


def _match_repository(app: App, workload: Workload, repository: str, line: LineFor) -> list[DeployTarget]:
    """Of a workload without an obvious container: the one with this repository, or none."""
    matching = [
        DeployTarget(workload, container)
        for container in workload.containers
        if not container.init and parse_repository(container) == repository
    ]
    if len(matching) > 1:
        raise _ask_which_container(app, [workload], line)
    return matching


def _ask_which_container(app: App, workloads: Sequence[Workload], line: LineFor) -> Ambiguous:
    names = dict.fromkeys(c.name for workload in workloads for c in workload.containers if not c.init)
    subject = workloads[0].label if len(workloads) == 1 else app.name
    return Ambiguous(
        f"`{subject}` has several containers: {join_names(list(names))}.",
        hint="Which one takes the new version?",
        choices=[Choice(name, line(subject, name)) for name in names],
    )


def _report_missing_container(app: App, container_name: str, line: LineFor) -> NotFound:
    names = list(dict.fromkeys(c.name for workload in app.workloads for c in workload.containers))
    near = find_nearest(container_name, names)
    return NotFound(
        f"`{app.name}` has no container `{container_name}`.",
        hint=format_did_you_mean(near) or f"It has {join_names(names)}.",
        choices=[Choice(name, line(app.name, name)) for name in near or names],
    )


def parse_repository(container: Container) -> str:
    """The repository of a container's image, without tag and digest."""
    try:
        return Image.parse(container.image).repository
    except ValueError:  # an image that only its runtime can read still equals itself
        return container.image
