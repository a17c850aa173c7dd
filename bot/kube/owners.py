"""Find the owner of a workload from its decoded metadata."""

import msgspec

from bot.core.objects.owners import find_owner
from bot.core.workload import Owner, WorkloadKind
from bot.kube.meta import ManagedMeta


def find_workload_owner(kind: WorkloadKind, meta: ManagedMeta) -> Owner | None:
    """Return what manages a workload, None for nothing."""
    return find_owner(kind.api_version, kind.kind, msgspec.to_builtins(meta))
