"""The headline of a change to workloads without pods, where nothing runs or rolls out; pure."""

from collections.abc import Iterable

from bot.core.workload import Workload


def describe_success(done: str, saved: str, workloads: Iterable[Workload]) -> str:
    """Return `done`, which speaks of running pods, only as far as there are any. `saved` is true without them."""
    changed = {workload.ref: workload for workload in workloads}.values()
    idle = [
        f"{workload.label} {'selects no node' if workload.kind.per_node else 'is scaled to 0'}"
        for workload in changed
        if not workload.replicas
    ]
    if not idle:
        return done
    reasons = ", ".join(idle)
    return f"{saved}, but no pod runs: {reasons}" if len(idle) == len(changed) else f"{done}; {reasons}"
