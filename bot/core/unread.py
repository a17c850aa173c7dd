"""What the cluster's RBAC left out of reads over several namespaces, collected so that the answer can name it."""

from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Final

_MAX_NAMES: Final = 5
_NAMED_FIRST: Final = ("deployments", "pods")


@dataclass(slots=True)
class RefusedReads:
    """The refused namespaces of each cluster and resource. "" stands for namespaces whose names are unknown."""

    refused: dict[tuple[str, str], set[str]] = field(default_factory=dict)

    @property
    def namespaces(self) -> frozenset[str]:
        return frozenset(namespace for namespaces in self.refused.values() for namespace in namespaces)

    def describe(self) -> str:
        """Return a sentence for each set of refused namespaces; "" where everything was read."""
        resources_by_scope: dict[tuple[str, tuple[str, ...]], list[str]] = {}
        for (cluster, resource), namespaces in self.refused.items():
            resources_by_scope.setdefault((cluster, tuple(sorted(namespaces - {""}))), []).append(resource)
        return " ".join(_describe_refusal(*scope, resources) for scope, resources in sorted(resources_by_scope.items()))


_collected: Final[ContextVar[RefusedReads | None]] = ContextVar("unread", default=None)


@contextmanager
def collect_unread() -> Iterator[RefusedReads]:
    """Collect what the reads in this block, and in its tasks, leave out. An enclosing block is not told of it."""
    unread = RefusedReads()
    token = _collected.set(unread)
    try:
        yield unread
    finally:
        _collected.reset(token)


def report_unread(cluster: str, resource: str, namespaces: Collection[str] = ("",)) -> None:
    """Tell the collecting block, if any, that a read went on without these namespaces, or without a whole resource."""
    if namespaces and (unread := _collected.get()) is not None:
        unread.refused.setdefault((cluster, resource), set()).update(namespaces)


def _describe_refusal(cluster: str, namespaces: Collection[str], resources: Iterable[str]) -> str:
    resource_names = _join_names(sorted(resources, key=lambda resource: (resource not in _NAMED_FIRST, resource)))
    location = f" in the namespace{'s' if len(namespaces) > 1 else ''} {_join_names(namespaces)}" if namespaces else ""
    return f"{cluster} refuses to list {resource_names}{location}."


def _join_names(names: Iterable[str]) -> str:
    words = list(names)
    if len(words) > _MAX_NAMES + 1:
        words[_MAX_NAMES:] = [f"{len(words) - _MAX_NAMES} more"]
    return " and ".join(filter(None, (", ".join(words[:-1]), words[-1])))
