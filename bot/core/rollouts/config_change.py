"""Change ConfigMaps and restart the workloads that need it, as one plan; and plan its undo."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Final

from bot.core.command import Context
from bot.core.config_files.changes import ChangedSince
from bot.core.config_maps import former
from bot.core.config_maps.config_map import ConfigMap, Setting
from bot.core.config_maps.environment import Source
from bot.core.config_maps.reach import Reach, find_reaches
from bot.core.config_maps.uses import config_maps_of, list_containers
from bot.core.errors import Refused
from bot.core.ledger import ActionRecord
from bot.core.masking import hidden
from bot.core.plan import (
    THIS_ACTION,
    ClusterWrite,
    Followed,
    ObjectChange,
    PatchType,
    Plan,
    Risk,
    Verb,
    same,
)
from bot.core.reply import Note, Tone
from bot.core.rollouts import change_warnings
from bot.core.rollouts.config_lookup import read_config_maps
from bot.core.rollouts.config_reach import describe_misses, explain_reaches, read_known_keys
from bot.core.rollouts.config_readers import (
    in_words,
    list_readers,
    missed_keys,
    restart_write,
    restarts_now,
    to_restart,
    used_by,
    warn_of_deletion,
)
from bot.core.workload import Workload

NO_UNDO: Final = Note("There will be no undo: what is replaced looks like a secret and is not stored.", Tone.WARN)


@dataclass(frozen=True, slots=True)
class NewText:
    """A key of a ConfigMap and the text that it is to have; None removes it."""

    config_map: ConfigMap
    key: str
    text: str | None

    @property
    def before(self) -> str | None:
        return self.config_map.data.get(self.key)


async def change_config(ctx: Context, texts: Sequence[NewText], summary: str, effect: str, *, restart: bool) -> Plan:
    """Return the plan that writes these texts, and with `restart` lets the workloads that need it start new pods.

    `effect` ends the sentence that says what was done: "with LOG_LEVEL=debug". Raises Refused for a ConfigMap that is
    immutable.
    """
    config_maps = {text.config_map.name: text.config_map for text in texts}
    if fixed := [name for name, one in config_maps.items() if one.immutable]:
        raise Refused(
            f"{in_words(fixed)} is immutable: Kubernetes does not allow changes to it.", hint="Nothing was changed."
        )
    workloads = await ctx.reader.workloads.list(ctx.place.namespace)
    reaches = await trace_texts(ctx, workloads, texts)
    restarted = to_restart(list_readers(reaches)) if restart else []
    rolling = list(filter(restarts_now, restarted))
    changed = in_words(list(config_maps))
    doomed = {
        name: notes for name, found in config_maps.items() if (notes := warn_of_deletion(found.ref, found.manifest))
    }
    ending = _describe_ending(ctx, reaches, rolling, changed, effect)
    secret = await asyncio.to_thread(_any_secret, texts)
    missed = missed_keys(list_readers(reaches, declared=True), [text.key for text in texts if text.text is None])
    plan = Plan(
        summary=summary,
        steps=tuple(_write(config_map, texts) for config_map in config_maps.values()),
        risk=Risk.CHANGE,
        notes=tuple(note for notes in doomed.values() for note in notes),
        done="; ".join([ending, *(f"{name} is being deleted" for name in doomed)]),
        undo="" if secret else THIS_ACTION,
        former=() if secret else await asyncio.to_thread(_former, texts),
    )
    plan = add_restarts(ctx, plan, reaches, restarted, list(config_maps), missed)
    warnings = (note for workload in rolling for note in change_warnings.held(workload, ctx.prefix))
    return replace(plan, notes=(*plan.notes, *warnings, *((NO_UNDO,) if secret else ())))


def add_restarts(
    ctx: Context,
    plan: Plan,
    reaches: Sequence[Reach],
    restarted: Sequence[Workload],
    names: Sequence[str],
    missing_key_warnings: Sequence[Note],
) -> Plan:
    """Add restarts to a plan that changes ConfigMaps or a Secret, and say when each reader gets the change.

    `names` stand for what changes if no workload reads it. Removing a key that pods need makes the plan dangerous.
    """
    readers = list_readers(reaches)
    reader_notes = used_by(ctx, readers, restarted, names) if readers or not reaches else ()
    return replace(
        plan,
        steps=(*plan.steps, *(restart_write(ctx, workload) for workload in restarted)),
        risk=Risk.DANGER if missing_key_warnings else plan.risk,
        follow=tuple(Followed(workload.ref) for workload in restarted if restarts_now(workload)),
        notes=(*plan.notes, *missing_key_warnings, *explain_reaches(ctx, reaches), *reader_notes),
    )


async def take_back(ctx: Context, change: ActionRecord) -> Plan:
    """Plan the undo of a change of ConfigMaps. Raises Refused where it was changed again since."""
    refs = [one.ref for one in change.former]
    config_maps = {one.name: one for one in await read_config_maps(ctx, [ref.name for ref in refs])}
    if gone := [ref.name for ref in refs if ref.name not in config_maps or ref.place != ctx.place]:
        raise Refused(f"{in_words(gone)} is no longer there.", hint="Nothing was changed.")
    try:
        texts = [
            NewText(config_maps[one.ref.name], key, text)
            for one in change.former
            for key, text in former.restored(one.fields, config_maps[one.ref.name].data)
        ]
    except ChangedSince as conflict:
        raise Refused(
            f"{conflict.message} It was {_lines(conflict.expected)}, and is {_lines(conflict.found)} now.",
            hint="Nothing was changed.",
        ) from None
    what = f"{change.summary[:1].lower()}{change.summary[1:]}"
    return await change_config(
        ctx,
        texts,
        f"Undo @{change.actor.name}'s change: {what}",
        f"with the settings from before @{change.actor.name}'s change",
        restart=any(ref.kind != "ConfigMap" for ref in change.targets),
    )


async def trace_texts(ctx: Context, workloads: Sequence[Workload], texts: Sequence[NewText]) -> tuple[Reach, ...]:
    """Return how each text gets into each of the workloads that name its ConfigMap."""
    known = {Source("configMap", text.config_map.name): set(text.config_map.data) for text in texts}
    keys = [(Source("configMap", text.config_map.name), text.key) for text in texts]
    for (source, key), text in zip(keys, texts, strict=True):
        known[source] = known[source] - {key} if text.text is None else known[source] | {key}
    names = {source.name for source in known}
    readers = [workload for workload in workloads if names.intersection(config_maps_of(workload))]
    containers = [container for workload in readers for container in list_containers(workload)]
    return find_reaches(readers, keys, await read_known_keys(ctx, containers, known))


async def explain_settings(ctx: Context, settings: Sequence[Setting]) -> tuple[Note, ...]:
    """Say where present settings do not reach the processes of the app that a command names."""
    keys = [(setting.config_map, setting.file or setting.key) for setting in settings]
    texts = [NewText(config_map, key, config_map.data.get(key)) for config_map, key in keys]
    return explain_reaches(ctx, await trace_texts(ctx, ctx.target.workloads if ctx.target else (), texts))


def _describe_ending(
    ctx: Context, reaches: Sequence[Reach], restarted: Sequence[Workload], changed: str, effect: str
) -> str:
    """Return the headline of success. It says "restarted with" only if the restarted processes get all of it."""
    misses = describe_misses(ctx, reaches)
    names = in_words([workload.name for workload in restarted]) if restarted else ""
    arrivals = [reach for reach in reaches if reach.workload in restarted]
    keys = {(reach.source, reach.key) for reach in reaches}
    whole = len(arrivals) == len(keys) * len(restarted)
    if restarted and whole and all(reach.uses and not reach.overridden and not reach.fallbacks for reach in arrivals):
        unread = dict.fromkeys(str(source) for reach in arrivals for source in reach.unread)
        unless = f", unless {' or '.join(unread)} sets it too" if unread else ""
        return "; ".join([f"{names} restarted {effect}{unless}", *misses])
    return "; ".join([f"{changed} saved {effect}", *misses, *([f"{names} restarted"] if restarted else [])])


def _write(config_map: ConfigMap, texts: Sequence[NewText]) -> ClusterWrite:
    new = {text.key: text.text for text in texts if text.config_map.name == config_map.name}
    expects = same(config_map.uid, config_map.manifest, *(former.data_path(key) for key in new), "immutable")
    return ClusterWrite(config_map.ref, Verb.PATCH, {"data": new}, PatchType.MERGE, expects)


def _former(texts: Sequence[NewText]) -> tuple[ObjectChange, ...]:
    refs = dict.fromkeys(text.config_map.ref for text in texts)
    return tuple(
        ObjectChange(
            ref,
            tuple(
                field
                for text in texts
                if text.config_map.ref == ref
                for field in former.former(text.key, text.before, text.text)
            ),
        )
        for ref in refs
    )


def _any_secret(texts: Sequence[NewText]) -> bool:
    return any(former.holds_secret(text.key, text.before, text.text) for text in texts)


def _lines(lines: Sequence[str]) -> str:
    return f"`{hidden(' '.join(lines))}`" if lines else "not there"
