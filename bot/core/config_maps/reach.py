"""Whether a key of a ConfigMap or Secret reaches the processes of a workload, and what is in its way; pure."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from bot.core.config_maps.environment import KnownKeys, Source, Trace, find_providers, trace_key
from bot.core.config_maps.uses import VARIABLES, ConfigUse, config_uses, list_containers
from bot.core.json_values import text
from bot.core.workload import Workload


@dataclass(frozen=True, slots=True)
class Reach:
    """How one key gets into one workload that names its source.

    `declared` are all ways in which it reads the source, and `uses` those that bring the key to a process. `traces` are
    by container. `fallbacks` are the sources that set the same variables once the key is removed.
    """

    workload: Workload
    source: Source
    key: str
    declared: tuple[ConfigUse, ...]
    uses: tuple[ConfigUse, ...]
    traces: tuple[tuple[str, Trace], ...]
    fallbacks: tuple[Source, ...]

    @property
    def overridden(self) -> bool:
        return any(trace.overridden_by for _, trace in self.traces)

    @property
    def unread(self) -> tuple[Source, ...]:
        """The sources that may override it; none if it also arrives as a file."""
        if any(use.how != VARIABLES for use in self.uses):
            return ()
        return tuple(dict.fromkeys(source for _, trace in self.traces for source in trace.unread))


def find_reaches(
    workloads: Sequence[Workload], keys: Sequence[tuple[Source, str]], known: KnownKeys
) -> tuple[Reach, ...]:
    """Return the way of each key into each workload that names its source. `known` is the state after the change."""
    return tuple(
        reach for workload in workloads for source, key in keys for reach in _reach(workload, source, key, known)
    )


def _reach(workload: Workload, source: Source, key: str, known: KnownKeys) -> Iterator[Reach]:
    declared = tuple(use for use in config_uses(workload, source.kind) if use.config_map == source.name)
    if not declared:
        return
    containers = {text(container, "name"): container for container in list_containers(workload)}
    traces = {name: trace_key(container, source, key, known) for name, container in containers.items()}
    uses = tuple(
        use for use in declared if use.reads(key) and (use.how != VARIABLES or traces[use.container].variables)
    )
    removed = source in known and key not in known[source]
    providers = [
        find_providers(containers[name], variable, known)[0]
        for name, trace in traces.items()
        for variable in (trace.variables if removed else ())
    ]
    fallbacks = tuple(dict.fromkeys(filter(None, providers)))
    yield Reach(workload, source, key, declared, uses, tuple(traces.items()), fallbacks)
