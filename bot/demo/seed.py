"""The demo's past: which app was released when, played through the real controllers before the demo starts.

The objects are in ``seeds/*.yaml``, each app at ``${version}``. Nothing's status is made up: the clock is turned back,
the releases happen one after the other, and what the controllers leave behind is what the visitor finds.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cache
from importlib import resources
from string import Template

import yaml

from bot.demo import admission
from bot.demo.controllers.control_plane import ControlPlane
from bot.demo.controllers.delays import Delays
from bot.demo.kinds import KINDS, ServedKind
from bot.demo.objects import Json, deep_copy, format_time, get_annotations, get_name, get_namespace
from bot.demo.ownership import FieldManager
from bot.demo.seed_nodes import build_node
from bot.demo.seed_people import CLUSTERS
from bot.demo.store import ObjectStore

KUBECTL = "kubectl-client-side-apply"
_WORKERS: Mapping[str, int] = {"dev": 2, "prod": 3}
_AGE = timedelta(days=96)  # of the clusters


@dataclass(frozen=True, slots=True)
class SeedRelease:
    """One version of an app and how many days ago it came."""

    version: str
    days: int


@dataclass(frozen=True, slots=True)
class SeedApp:
    """One file of ``seeds`` and its releases, oldest first; ``manager`` is who applies it."""

    file: str
    releases: tuple[SeedRelease, ...]
    manager: str = KUBECTL
    clusters: tuple[str, ...] = CLUSTERS


APPS = (
    SeedApp(
        "storefront",
        (SeedRelease("2.7.0", 61), SeedRelease("2.8.0", 33), SeedRelease("2.8.1", 17)),
        "argocd-controller",
    ),
    SeedApp("cart", (SeedRelease("1.3.2", 47), SeedRelease("1.4.0", 12))),
    SeedApp("search", (SeedRelease("0.9.4", 40), SeedRelease("0.9.5", 26))),
    SeedApp("mailer", (SeedRelease("3.0.1", 75),)),
    SeedApp("recommender", (SeedRelease("0.1.0", 9),), clusters=("dev",)),
    SeedApp("payments", (SeedRelease("2.0.3", 58), SeedRelease("2.1.0", 37), SeedRelease("2.1.1", 15))),
    SeedApp("db", (SeedRelease("16.4", 88), SeedRelease("16.6", 20))),
    SeedApp("agent", (SeedRelease("3.1.0", 88), SeedRelease("3.2.0", 24))),
    SeedApp("grafana", (SeedRelease("11.3.0", 52), SeedRelease("11.4.0", 29)), "helm"),
    SeedApp("myapp", (SeedRelease("v1", 3),)),
)


def replay_releases(
    store: ObjectStore,
    plane: ControlPlane,
    cluster: str,
    delays: Delays,
    set_time: Callable[[datetime], None],
    *,
    apps: bool = True,
) -> None:
    """Replay a cluster's past up to the present; ``set_time`` sets the clock that the store reads.

    Afterwards the clock stands where it stood before. Without ``apps`` only the cluster itself has a past.
    """
    now = store.now
    set_time(now - _AGE)
    for number in range(1, _WORKERS[cluster] + 1):
        store.create("nodes", build_node(cluster, number, store.now))
    for part in ("base", f"rights-{cluster}"):
        _apply_file(store, part, "", KUBECTL)
    if apps:
        _apply_file(store, "recommendations", "", KUBECTL)
    rollout_time = timedelta(seconds=20 * (delays.pull + delays.ready))  # for three pods, one after the other
    releases = sorted(_iter_releases(cluster, now), key=lambda step: step[0]) if apps else []
    for when, app, version in releases:
        set_time(when)
        _apply_file(store, app.file, version, app.manager)
        plane.loop.fast_forward(when + rollout_time, set_time)
    # Replay the last minute, so that all periodic state is up to date.
    set_time(now - rollout_time)
    plane.loop.fast_forward(now, set_time)


def _iter_releases(cluster: str, now: datetime) -> Iterator[tuple[datetime, SeedApp, str]]:
    """Yield the releases. Each has the same age whenever the demo starts, so it answers alike on every day."""
    for position, app in enumerate(APPS):
        if cluster in app.clusters:
            for release in app.releases:
                age = timedelta(days=release.days, minutes=3 + 5 * position)
                yield now.replace(microsecond=0) - age, app, release.version


def _apply_file(store: ObjectStore, file: str, version: str, manager: str) -> None:
    """Create the objects of a file, or update those that have changed, as ``manager`` would by kubectl."""
    for kind, template in _iter_documents(file, version):
        existing = store.find(kind.resource, get_namespace(template), get_name(template))
        field_manager = FieldManager(manager, "Update", kind.api_version, time=format_time(store.now))
        if existing is None:
            admission.create(store, kind.resource, template, manager=field_manager)
        else:
            annotations = {**get_annotations(template), **get_annotations(existing)}
            meta = {
                **existing["metadata"],
                **template["metadata"],
                **({"annotations": annotations} if annotations else {}),
            }
            admission.update(store, kind.resource, {**template, "metadata": meta}, manager=field_manager)


def _iter_documents(file: str, version: str) -> Iterator[tuple[ServedKind, Json]]:
    for kind, document in _read_seed_file(file, version):
        yield kind, deep_copy(document)


@cache
def _read_seed_file(file: str, version: str) -> tuple[tuple[ServedKind, Json], ...]:
    """Both clusters have nearly the same past: each file is read once a version."""
    text = Template((resources.files("bot.demo") / "seeds" / f"{file}.yaml").read_text())
    kinds = {(kind.api_version, kind.kind): kind for kind in KINDS}
    documents = yaml.load_all(text.safe_substitute(version=version), Loader=yaml.CSafeLoader)
    return tuple((kinds[document["apiVersion"], document["kind"]], document) for document in documents)
