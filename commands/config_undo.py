"""`config undo`: take back the newest change of an app's ConfigMaps, or exactly one."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from typing import Annotated, Final

from bot.core.args import ChangeArgs, Opt
from bot.core.command import Context, action, get, list_, patch
from bot.core.command_words import CONFIG_WORDS, Keywords
from bot.core.config.changes.lookup import ConfigArgs, resolve_config_maps
from bot.core.config.changes.planning import plan_config_undo
from bot.core.config.maps.config_map import ConfigMap
from bot.core.errors import Choice, Refused
from bot.core.json_values import get_time
from bot.core.ledger import ActionRecord
from bot.core.lock_messages import format_lock_place
from bot.core.manifests.undo import plan_undo
from bot.core.objects.managed_fields import CONTROLLERS, OWN_FIELD_MANAGER, FieldsEdit, list_edits
from bot.core.plan import Plan, Risk, UndoInfo
from bot.core.reply import Button, Buttons, Reply, Tone
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts.change_warnings import label_object
from bot.core.text.durations import format_ago
from bot.core.text.suggest import join_names
from bot.core.undo.recent_changes import drop_undone_actions, is_undo

_UNDOABLE_COMMANDS: Final = frozenset({"apply", "config edit", "config set", "config undo", "config unset"})
"""The commands that store what a ConfigMap held, unless that looks like a secret."""


class ConfigUndoArgs(ChangeArgs, ConfigArgs):
    """Take back the newest change of an app's ConfigMaps."""

    change: Annotated[str, Opt(help="take back exactly this action, by its id", metavar="id", in_form=False)] = ""


@action(
    "config undo",
    risk=Risk.CHANGE,
    needs=(
        *CHANGE_PODS,
        get("configmaps"),
        list_("configmaps"),
        patch("configmaps"),
    ),
    examples=("config undo myapp", "config undo myapp-config on prod"),
    group="Settings",
    keywords=(
        Keywords(
            "{app}",
            (
                (CONFIG_WORDS, "undo revert rollback restore back"),
                (CONFIG_WORDS, "undo revert rollback restore back", "change roll"),
            ),
            rank=30,
        ),
    ),
)
async def config_undo(ctx: Context, args: ConfigUndoArgs) -> Plan | Reply:
    """Plan the undo. A change that was already undone is restored only through an explicit button."""
    if args.change:
        return await _plan_config_undo(ctx, await ctx.ledger.get_action(args.change))
    config_maps = await resolve_config_maps(ctx, args.app, lambda name: f"config undo {name} {ctx.at()}")
    histories = await asyncio.gather(*(ctx.ledger.list_changes(config_map.ref) for config_map in config_maps))
    actions = {action.id: action for history in histories for action in history if action.wrote}
    changes = drop_undone_actions(tuple(actions.values()))
    newest = changes[0] if changes else None
    external_edit = _find_newest_external_edit(config_maps)
    if (
        external_edit
        and external_edit.at
        and (newest is None or external_edit.at >= newest.ran_at.replace(microsecond=0))
    ):
        raise Refused(
            f"{external_edit.tool_name} changed {join_names([config_map.name for config_map in config_maps])} "
            f"{format_ago(external_edit.at, ctx.now)}. "
            "What it was before is not known.",
            hint="Nothing was changed.",
            choices=[_build_undo_choice(ctx, args, newest)] if newest and newest.previous_values else (),
        )
    if newest is None:
        raise Refused(
            f"I have not changed {join_names([config_map.name for config_map in config_maps])}, "
            "so there is nothing to undo.",
            hint=f"`{ctx.prefix} changes` lists what other tools changed.",
        )
    if is_undo(newest, tuple(actions.values())):
        redo_button = Button("Bring it back", f"config undo {args.app} --change {newest.id} {ctx.at()}")
        earlier = next((change for change in changes[1:] if change.previous_values and not change.undoes), None)
        earlier_buttons = (
            (Button(f"Undo: {earlier.summary}", _build_undo_choice(ctx, args, earlier).line),) if earlier else ()
        )
        when = format_ago(newest.ran_at, ctx.now)
        return Reply(
            f"Already undone by @{newest.actor.name} {when}.", Tone.WAIT, (Buttons((*earlier_buttons, redo_button)),)
        )
    return await _plan_config_undo(ctx, newest)


async def _plan_config_undo(ctx: Context, change: ActionRecord) -> Plan:
    if change.command == "config copy":
        raise _offer_copy_undo(change)
    if not change.previous_values and not {change.command, change.equivalent_command} & _UNDOABLE_COMMANDS:
        raise Refused(f"{change.summary}: `config undo` cannot take this back.", hint="Nothing was changed.")
    if not change.previous_values or {value.ref.kind for value in change.previous_values} != {"ConfigMap"}:
        raise Refused(
            f"{change.summary}: what was there before is not stored.", hint="Nothing was changed. It may hold a secret."
        )
    if "apply" in (change.command, change.equivalent_command):  # it stored more than keys
        return await plan_undo(ctx, change)
    return replace(
        await plan_config_undo(ctx, change), undoes=UndoInfo(change.id, change.equivalent_command or change.command)
    )


def _offer_copy_undo(change: ActionRecord) -> Refused:
    """Return the answer for a copy. It changed pod templates, so `undo` takes it back, with its checks and rights."""
    labels = [label_object(ref) for ref in change.targets if ref.kind != "ConfigMap"]
    if not labels:
        return Refused(f"{change.summary}: no workload was changed, so there is nothing to undo.")
    return Refused(
        f"{change.summary}: this changed which ConfigMap is read, so `undo` takes it back.",
        hint=f"Nothing was changed. An undo lets {join_names(labels)} read the original again; the copy stays.",
        choices=[
            Choice(f"Undo {label}", f"undo {label} --change {change.id}{format_lock_place(change.place)}")
            for label in labels
        ],
    )


def _build_undo_choice(ctx: Context, args: ConfigUndoArgs, change: ActionRecord) -> Choice:
    return Choice(f"Undo: {change.summary}", f"config undo {args.app} --change {change.id} {ctx.at()}")


def _find_newest_external_edit(config_maps: Sequence[ConfigMap]) -> FieldsEdit | None:
    """Return the newest change by another tool, not counting the ConfigMap's creation."""
    external_edits = [
        edit
        for config_map in config_maps
        for edit in list_edits(config_map.manifest)
        if edit.at
        and edit.at != get_time(config_map.manifest, "metadata.creationTimestamp")
        and edit.manager != OWN_FIELD_MANAGER
        and edit.manager not in CONTROLLERS
    ]
    return max(external_edits, key=lambda edit: edit.at.timestamp() if edit.at else 0.0, default=None)
