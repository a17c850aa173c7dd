"""Whether a key of a ConfigMap or Secret reaches the processes of a workload, and what is in its way; pure."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from bot.core.config.maps.environment import ConfigSource, KeyTrace, KnownKeys, find_providers, trace_key
from bot.core.config.maps.uses import VARIABLES, ConfigUse, list_config_uses, list_containers
from bot.core.json_values import get_text
from bot.core.workload import Workload


@dataclass(frozen=True, slots=True)
class KeyDelivery:
    """How one key gets into one workload that names its source.

    `declared` are all ways in which it reads the source, and `uses` those that bring the key to a process. `traces` are
    by container. `fallbacks` are the sources that set the same variables once the key is removed.
    """

    workload: Workload
    source: ConfigSource
    key: str
    declared: tuple[ConfigUse, ...]
    uses: tuple[ConfigUse, ...]
    traces: tuple[tuple[str, KeyTrace], ...]
    fallbacks: tuple[ConfigSource, ...]

    @property
    def overridden(self) -> bool:
        return any(trace.overridden_by for _, trace in self.traces)

    @property
    def unread(self) -> tuple[ConfigSource, ...]:
        """The sources that may override it; none if it also arrives as a file."""
        if any(use.method != VARIABLES for use in self.uses):
            return ()
        return tuple(dict.fromkeys(source for _, trace in self.traces for source in trace.unread))


def find_deliveries(
    workloads: Sequence[Workload], keys: Sequence[tuple[ConfigSource, str]], known_keys: KnownKeys
) -> tuple[KeyDelivery, ...]:
    """Return the way of each key into each workload that names its source.

    `known_keys` is the state after the change.
    """
    return tuple(
        delivery
        for workload in workloads
        for source, key in keys
        for delivery in _trace_delivery(workload, source, key, known_keys)
    )


def _trace_delivery(workload: Workload, source: ConfigSource, key: str, known_keys: KnownKeys) -> Iterator[KeyDelivery]:
    declared = tuple(use for use in list_config_uses(workload, source.kind) if use.config_map == source.name)
    if not declared:
        return
    containers = {get_text(container, "name"): container for container in list_containers(workload)}
    traces = {name: trace_key(container, source, key, known_keys) for name, container in containers.items()}
    uses = tuple(
        use for use in declared if use.reads_key(key) and (use.method != VARIABLES or traces[use.container].variables)
    )
    removed = source in known_keys and key not in known_keys[source]
    providers = [
        find_providers(containers[name], variable, known_keys)[0]
        for name, trace in traces.items()
        for variable in (trace.variables if removed else ())
    ]
    fallbacks = tuple(dict.fromkeys(filter(None, providers)))
    yield KeyDelivery(workload, source, key, declared, uses, tuple(traces.items()), fallbacks)
