"""Tell people where a setting does not reach the running process, and why."""

from collections.abc import Iterator, Sequence

from bot.core.apps import list_app_aliases
from bot.core.command import Context
from bot.core.config.changes.lookup import read_config_maps
from bot.core.config.changes.restarts import join_plain_names
from bot.core.config.maps.environment import ConfigSource, KeyTrace, KnownKeys, list_sources, read_key_reference
from bot.core.config.maps.key_delivery import KeyDelivery
from bot.core.errors import Forbidden
from bot.core.json_values import Json, get_items, get_text
from bot.core.masking import redact_value
from bot.core.reply import Note, Tone
from bot.core.text.suggest import join_names
from bot.core.text.tokenizer import quote, shorten


async def read_known_keys(ctx: Context, containers: Sequence[Json], known_keys: KnownKeys) -> KnownKeys:
    """Add the keys of the other ConfigMaps that these containers take variables from.

    Secrets are not read, and a ConfigMap that the person may not read stays unknown.
    """
    sources = [source for container in containers for source, _ in list_sources(container)]
    references = [read_key_reference(variable) for container in containers for variable in get_items(container, "env")]
    sources += [source for source, _, optional in filter(None, references) if optional]
    keys = dict(known_keys)
    for source in dict.fromkeys(sources):
        if source.kind == "configMap" and source not in keys:
            try:
                keys[source] = [
                    key for config_map in await read_config_maps(ctx, [source.name]) for key in config_map.data
                ]
            except Forbidden:
                continue
    return keys


def explain_deliveries(ctx: Context, deliveries: Sequence[KeyDelivery]) -> tuple[Note, ...]:
    """Return a note for each thing that keeps a key from a process, or gives it another name."""
    notes = [note for delivery in deliveries for note in _explain_variables(ctx, delivery)]
    notes += [_explain_left_out(delivery) for delivery in _find_misses(ctx, deliveries) if not delivery.overridden]
    return tuple(dict.fromkeys(notes))


def describe_misses(ctx: Context, deliveries: Sequence[KeyDelivery]) -> list[str]:
    """Return a clause of a headline for each key that does not reach a workload."""
    labels: dict[str, list[str]] = {}
    for delivery in _find_misses(ctx, deliveries):
        labels.setdefault(delivery.key, []).append(delivery.workload.label)
    return [f"{key} has no effect on {join_plain_names(missed)}" for key, missed in labels.items()]


def _find_misses(ctx: Context, deliveries: Sequence[KeyDelivery]) -> Iterator[KeyDelivery]:
    """Yield the keys that do not arrive. Another app that takes only its own keys of a shared source is left out."""
    arriving = {(delivery.source, delivery.key) for delivery in deliveries if delivery.uses}
    for delivery in deliveries:
        targeted = ctx.target is not None and ctx.target.name in list_app_aliases(delivery.workload)
        expected = delivery.overridden or targeted or (delivery.source, delivery.key) not in arriving
        if expected and not delivery.uses:
            yield delivery


def _explain_left_out(delivery: KeyDelivery) -> Note:
    read_keys = [use.keys if use.mounted is None else use.mounted for use in delivery.declared]
    if any(delivery.key in use.covered for use in delivery.declared):
        reason = "another mount covers that file"
    elif keys := list(dict.fromkeys(key for keys in read_keys for key in keys)):
        reason = f"it reads only {join_names(keys)} of {delivery.source.name}"
    else:
        reason = f"no container mounts a file of {delivery.source.name}"
    return Note(f"{delivery.workload.label} does not get `{delivery.key}`: {reason}.", Tone.WARN)


def _explain_variables(ctx: Context, delivery: KeyDelivery) -> Iterator[Note]:
    label = delivery.workload.label
    for container, trace in delivery.traces:
        reader = f"Container {container} of {label}" if len(delivery.traces) > 1 else label
        if trace.overridden_by:
            yield Note(f"{reader} {_explain_override(ctx, delivery, container, trace)}", Tone.WARN)
        if trace.variables and delivery.key not in trace.variables:
            yield Note(f"{reader} reads `{delivery.key}` into {join_names(trace.variables)}.")
    for source in delivery.unread:
        yield Note(f"{label} also reads {source}, which wins if it sets the same variable. I did not read its keys.")
    for source in delivery.fallbacks:
        yield Note(f"{label} gets `{delivery.key}` from {source} instead.", Tone.WARN)


def _explain_override(ctx: Context, delivery: KeyDelivery, container: str, trace: KeyTrace) -> str:
    winner = trace.overridden_by
    if isinstance(winner, ConfigSource):
        return f"gets `{delivery.key}` from {winner}, which comes later in `envFrom` and overrides {delivery.source}."
    name = get_text(winner, "name")
    value = "" if get_text(winner, "value") == "" else f"={shorten(redact_value(name, get_text(winner, 'value')))}"
    sets = f"sets `{name}{value}` in its own `env`, which overrides {delivery.source}."
    if any(use.container == container and delivery.key in use.keys for use in delivery.declared):
        return sets  # `env unset` would also remove the entry that names the key
    chosen = f" -c {container}" if len(delivery.traces) > 1 else ""
    return f"{sets} To remove it: `{ctx.prefix} env unset {delivery.workload.label} {quote(name)}{chosen} {ctx.at()}`."
