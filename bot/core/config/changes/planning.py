"""Change ConfigMaps and restart the workloads that need it, as one plan; and plan its undo."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Final

from bot.core.command import Context
from bot.core.config.changes.delivery_notes import describe_misses, explain_deliveries, read_known_keys
from bot.core.config.changes.lookup import read_config_maps
from bot.core.config.changes.restarts import (
    build_restart_write,
    describe_readers,
    join_plain_names,
    list_readers,
    restarts_immediately,
    select_for_restart,
    warn_of_deletion,
    warn_of_removed_keys,
)
from bot.core.config.files.changes import ChangedSince
from bot.core.config.maps import undo_data
from bot.core.config.maps.config_map import ConfigMap, Setting
from bot.core.config.maps.environment import ConfigSource
from bot.core.config.maps.key_delivery import KeyDelivery, find_deliveries
from bot.core.config.maps.uses import list_config_map_names, list_containers
from bot.core.errors import Refused
from bot.core.ledger import ActionRecord
from bot.core.masking import redact
from bot.core.plan import (
    THIS_ACTION,
    ClusterWrite,
    FollowTarget,
    ObjectChange,
    PatchType,
    Plan,
    Risk,
    Verb,
    expect_unchanged,
)
from bot.core.reply import Note, Tone
from bot.core.rollouts import change_warnings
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


async def plan_config_change(
    ctx: Context, texts: Sequence[NewText], summary: str, effect: str, *, restart: bool
) -> Plan:
    """Return the plan that writes these texts, and with `restart` lets the workloads that need it start new pods.

    `effect` ends the sentence that says what was done: "with LOG_LEVEL=debug". Raises Refused for a ConfigMap that is
    immutable.
    """
    config_maps = {text.config_map.name: text.config_map for text in texts}
    if immutable := [name for name, config_map in config_maps.items() if config_map.immutable]:
        raise Refused(
            f"{join_plain_names(immutable)} is immutable: Kubernetes does not allow changes to it.",
            hint="Nothing was changed.",
        )
    workloads = await ctx.reader.workloads.list(ctx.place.namespace)
    deliveries = await trace_texts(ctx, workloads, texts)
    restarted = select_for_restart(list_readers(deliveries)) if restart else []
    rolling = list(filter(restarts_immediately, restarted))
    changed = join_plain_names(list(config_maps))
    deletion_notes = {
        name: notes
        for name, config_map in config_maps.items()
        if (notes := warn_of_deletion(config_map.ref, config_map.manifest))
    }
    headline = _describe_ending(ctx, deliveries, rolling, changed, effect)
    secret = await asyncio.to_thread(_has_secret, texts)
    missed = warn_of_removed_keys(
        list_readers(deliveries, declared=True), [text.key for text in texts if text.text is None]
    )
    plan = Plan(
        summary=summary,
        steps=tuple(_build_write(config_map, texts) for config_map in config_maps.values()),
        risk=Risk.CHANGE,
        notes=tuple(note for notes in deletion_notes.values() for note in notes),
        done="; ".join([headline, *(f"{name} is being deleted" for name in deletion_notes)]),
        undo="" if secret else THIS_ACTION,
        previous_values=() if secret else await asyncio.to_thread(_build_undo_changes, texts),
    )
    plan = add_restarts(ctx, plan, deliveries, restarted, list(config_maps), missed)
    warnings = (note for workload in rolling for note in change_warnings.warn_of_held_rollout(workload, ctx.prefix))
    return replace(plan, notes=(*plan.notes, *warnings, *((NO_UNDO,) if secret else ())))


def add_restarts(
    ctx: Context,
    plan: Plan,
    deliveries: Sequence[KeyDelivery],
    restarted: Sequence[Workload],
    names: Sequence[str],
    missing_key_warnings: Sequence[Note],
) -> Plan:
    """Add restarts to a plan that changes ConfigMaps or a Secret, and say when each reader gets the change.

    `names` stand for what changes if no workload reads it. Removing a key that pods need makes the plan dangerous.
    """
    readers = list_readers(deliveries)
    reader_notes = describe_readers(ctx, readers, restarted, names) if readers or not deliveries else ()
    return replace(
        plan,
        steps=(*plan.steps, *(build_restart_write(ctx, workload) for workload in restarted)),
        risk=Risk.DANGER if missing_key_warnings else plan.risk,
        follow=tuple(FollowTarget(workload.ref) for workload in restarted if restarts_immediately(workload)),
        notes=(*plan.notes, *missing_key_warnings, *explain_deliveries(ctx, deliveries), *reader_notes),
    )


async def plan_config_undo(ctx: Context, change: ActionRecord) -> Plan:
    """Plan the undo of a change of ConfigMaps. Raises Refused where it was changed again since."""
    refs = [value.ref for value in change.previous_values]
    config_maps = {
        config_map.name: config_map for config_map in await read_config_maps(ctx, [ref.name for ref in refs])
    }
    if gone := [ref.name for ref in refs if ref.name not in config_maps or ref.place != ctx.place]:
        raise Refused(f"{join_plain_names(gone)} is no longer there.", hint="Nothing was changed.")
    try:
        texts = [
            NewText(config_maps[value.ref.name], key, text)
            for value in change.previous_values
            for key, text in undo_data.restore_texts(value.fields, config_maps[value.ref.name].data)
        ]
    except ChangedSince as conflict:
        raise Refused(
            f"{conflict.message} It was {_quote_lines(conflict.expected)}, and is {_quote_lines(conflict.actual)} now.",
            hint="Nothing was changed.",
        ) from None
    change_summary = f"{change.summary[:1].lower()}{change.summary[1:]}"
    return await plan_config_change(
        ctx,
        texts,
        f"Undo @{change.actor.name}'s change: {change_summary}",
        f"with the settings from before @{change.actor.name}'s change",
        restart=any(ref.kind != "ConfigMap" for ref in change.targets),
    )


async def trace_texts(ctx: Context, workloads: Sequence[Workload], texts: Sequence[NewText]) -> tuple[KeyDelivery, ...]:
    """Return how each text gets into each of the workloads that name its ConfigMap."""
    known_keys = {ConfigSource("configMap", text.config_map.name): set(text.config_map.data) for text in texts}
    keys = [(ConfigSource("configMap", text.config_map.name), text.key) for text in texts]
    for (source, key), text in zip(keys, texts, strict=True):
        known_keys[source] = known_keys[source] - {key} if text.text is None else known_keys[source] | {key}
    names = {source.name for source in known_keys}
    readers = [workload for workload in workloads if names.intersection(list_config_map_names(workload))]
    containers = [container for workload in readers for container in list_containers(workload)]
    return find_deliveries(readers, keys, await read_known_keys(ctx, containers, known_keys))


async def explain_settings(ctx: Context, settings: Sequence[Setting]) -> tuple[Note, ...]:
    """Say where present settings do not reach the processes of the app that a command names."""
    keys = [(setting.config_map, setting.file or setting.key) for setting in settings]
    texts = [NewText(config_map, key, config_map.data.get(key)) for config_map, key in keys]
    return explain_deliveries(ctx, await trace_texts(ctx, ctx.target.workloads if ctx.target else (), texts))


def _describe_ending(
    ctx: Context, deliveries: Sequence[KeyDelivery], restarted: Sequence[Workload], changed: str, effect: str
) -> str:
    """Return the headline of success. It says "restarted with" only if the restarted processes get all of it."""
    misses = describe_misses(ctx, deliveries)
    names = join_plain_names([workload.name for workload in restarted]) if restarted else ""
    arrivals = [delivery for delivery in deliveries if delivery.workload in restarted]
    keys = {(delivery.source, delivery.key) for delivery in deliveries}
    complete = len(arrivals) == len(keys) * len(restarted)
    if (
        restarted
        and complete
        and all(delivery.uses and not delivery.overridden and not delivery.fallbacks for delivery in arrivals)
    ):
        unread = dict.fromkeys(str(source) for delivery in arrivals for source in delivery.unread)
        unless = f", unless {' or '.join(unread)} sets it too" if unread else ""
        return "; ".join([f"{names} restarted {effect}{unless}", *misses])
    return "; ".join([f"{changed} saved {effect}", *misses, *([f"{names} restarted"] if restarted else [])])


def _build_write(config_map: ConfigMap, texts: Sequence[NewText]) -> ClusterWrite:
    new = {text.key: text.text for text in texts if text.config_map.name == config_map.name}
    expects = expect_unchanged(
        config_map.uid, config_map.manifest, *(undo_data.build_data_path(key) for key in new), "immutable"
    )
    return ClusterWrite(config_map.ref, Verb.PATCH, {"data": new}, PatchType.MERGE, expects)


def _build_undo_changes(texts: Sequence[NewText]) -> tuple[ObjectChange, ...]:
    refs = dict.fromkeys(text.config_map.ref for text in texts)
    return tuple(
        ObjectChange(
            ref,
            tuple(
                field
                for text in texts
                if text.config_map.ref == ref
                for field in undo_data.build_undo_fields(text.key, text.before, text.text)
            ),
        )
        for ref in refs
    )


def _has_secret(texts: Sequence[NewText]) -> bool:
    return any(undo_data.would_store_secret(text.key, text.before, text.text) for text in texts)


def _quote_lines(lines: Sequence[str]) -> str:
    return f"`{redact(' '.join(lines))}`" if lines else "not there"
