"""Which workloads make up an app."""

from collections.abc import Iterable, Sequence

from bot.core.args import AppRef
from bot.core.plan import Place
from bot.core.workload import App, Workload

APP_LABELS = ("app.kubernetes.io/part-of", "app.kubernetes.io/name", "app")
"""The labels that name an app, the widest first."""


def group_into_apps(place: Place, workloads: Iterable[Workload]) -> tuple[App, ...]:
    """Group workloads into apps by the first label of `APP_LABELS` that they carry, else their own name."""
    grouped: dict[str, list[Workload]] = {}
    for workload in workloads:
        grouped.setdefault(get_app_name(workload), []).append(workload)
    return tuple(App(name, place, tuple(members)) for name, members in sorted(grouped.items()))


def get_app_name(workload: Workload) -> str:
    """The app that a workload belongs to."""
    return next((workload.labels[label] for label in APP_LABELS if workload.labels.get(label)), workload.name)


def list_app_aliases(workload: Workload) -> tuple[str, ...]:
    """Return all names by which rules and locks can name a workload's app."""
    return (*(workload.labels[label] for label in APP_LABELS if workload.labels.get(label)), workload.name)


def match_workloads(ref: AppRef, workloads: Sequence[Workload]) -> tuple[Workload, ...]:
    """Return the workloads that a reference means.

    By kind and name; else the app as `group_into_apps` groups it, so that every command means the same workloads; else
    by one of the narrower app labels, else by name.
    """
    if ref.kind is not None or ref.other_kind:
        return tuple(workload for workload in workloads if workload.kind is ref.kind and workload.name == ref.name)
    if app_workloads := tuple(workload for workload in workloads if get_app_name(workload) == ref.name):
        return app_workloads
    for label in APP_LABELS:
        if labelled := tuple(workload for workload in workloads if workload.labels.get(label) == ref.name):
            return labelled
    return tuple(workload for workload in workloads if workload.name == ref.name)
