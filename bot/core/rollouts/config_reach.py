"""Tell people where a setting does not reach the running process, and why."""

from collections.abc import Iterator, Sequence

from bot.core.apps import app_names
from bot.core.command import Context
from bot.core.config_maps.environment import KnownKeys, Source, Trace, list_sources, read_key_reference
from bot.core.config_maps.reach import Reach
from bot.core.errors import Forbidden
from bot.core.json_values import Json, items, text
from bot.core.masking import hidden_value
from bot.core.reply import Note, Tone
from bot.core.rollouts.config_lookup import read_config_maps
from bot.core.rollouts.config_readers import in_words
from bot.core.text.suggest import listed
from bot.core.text.tokenizer import quote, short


async def read_known_keys(ctx: Context, containers: Sequence[Json], known: KnownKeys) -> KnownKeys:
    """Add the keys of the other ConfigMaps that these containers take variables from.

    Secrets are not read, and a ConfigMap that the person may not read stays unknown.
    """
    sources = [source for container in containers for source, _ in list_sources(container)]
    references = [read_key_reference(variable) for container in containers for variable in items(container, "env")]
    sources += [source for source, _, optional in filter(None, references) if optional]
    keys = dict(known)
    for source in dict.fromkeys(sources):
        if source.kind == "configMap" and source not in keys:
            try:
                keys[source] = [key for found in await read_config_maps(ctx, [source.name]) for key in found.data]
            except Forbidden:
                continue
    return keys


def explain_reaches(ctx: Context, reaches: Sequence[Reach]) -> tuple[Note, ...]:
    """Return a note for each thing that keeps a key from a process, or gives it another name."""
    notes = [note for reach in reaches for note in _explain_variables(ctx, reach)]
    notes += [_explain_left_out(reach) for reach in _find_misses(ctx, reaches) if not reach.overridden]
    return tuple(dict.fromkeys(notes))


def describe_misses(ctx: Context, reaches: Sequence[Reach]) -> list[str]:
    """Return a clause of a headline for each key that does not reach a workload."""
    labels: dict[str, list[str]] = {}
    for reach in _find_misses(ctx, reaches):
        labels.setdefault(reach.key, []).append(reach.workload.label)
    return [f"{key} has no effect on {in_words(missed)}" for key, missed in labels.items()]


def _find_misses(ctx: Context, reaches: Sequence[Reach]) -> Iterator[Reach]:
    """Yield the keys that do not arrive. Another app that takes only its own keys of a shared source is left out."""
    arriving = {(reach.source, reach.key) for reach in reaches if reach.uses}
    for reach in reaches:
        named = ctx.target is not None and ctx.target.name in app_names(reach.workload)
        expected = reach.overridden or named or (reach.source, reach.key) not in arriving
        if expected and not reach.uses:
            yield reach


def _explain_left_out(reach: Reach) -> Note:
    taken = [use.keys if use.mounted is None else use.mounted for use in reach.declared]
    if any(reach.key in use.covered for use in reach.declared):
        why = "another mount covers that file"
    elif keys := list(dict.fromkeys(key for keys in taken for key in keys)):
        why = f"it reads only {listed(keys)} of {reach.source.name}"
    else:
        why = f"no container mounts a file of {reach.source.name}"
    return Note(f"{reach.workload.label} does not get `{reach.key}`: {why}.", Tone.WARN)


def _explain_variables(ctx: Context, reach: Reach) -> Iterator[Note]:
    label = reach.workload.label
    for container, trace in reach.traces:
        reader = f"Container {container} of {label}" if len(reach.traces) > 1 else label
        if trace.overridden_by:
            yield Note(f"{reader} {_explain_override(ctx, reach, container, trace)}", Tone.WARN)
        if trace.variables and reach.key not in trace.variables:
            yield Note(f"{reader} reads `{reach.key}` into {listed(trace.variables)}.")
    for source in reach.unread:
        yield Note(f"{label} also reads {source}, which wins if it sets the same variable. I did not read its keys.")
    for source in reach.fallbacks:
        yield Note(f"{label} gets `{reach.key}` from {source} instead.", Tone.WARN)


def _explain_override(ctx: Context, reach: Reach, container: str, trace: Trace) -> str:
    winner = trace.overridden_by
    if isinstance(winner, Source):
        return f"gets `{reach.key}` from {winner}, which comes later in `envFrom` and overrides {reach.source}."
    name = text(winner, "name")
    value = "" if text(winner, "value") == "" else f"={short(hidden_value(name, text(winner, 'value')))}"
    sets = f"sets `{name}{value}` in its own `env`, which overrides {reach.source}."
    if any(use.container == container and reach.key in use.keys for use in reach.declared):
        return sets  # `env unset` would also remove the entry that names the key
    chosen = f" -c {container}" if len(reach.traces) > 1 else ""
    return f"{sets} To remove it: `{ctx.prefix} env unset {reach.workload.label} {quote(name)}{chosen} {ctx.at()}`."
