"""`config undo`: take back the newest change of an app's ConfigMaps, or exactly one."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from typing import Annotated, Final

from bot.core.args import ChangeArgs, Opt
from bot.core.command import Context, action, get, list_, patch
from bot.core.command_words import CONFIG_WORDS, Keywords
from bot.core.config_maps.config_map import ConfigMap
from bot.core.errors import Choice, Refused
from bot.core.json_values import time
from bot.core.ledger import ActionRecord
from bot.core.lock_messages import at
from bot.core.manifests.undo import plan_undo
from bot.core.objects.managed_fields import CONTROLLERS, OURSELVES, FieldsEdit, edits
from bot.core.plan import Plan, Risk, TakenBack
from bot.core.reply import Button, Buttons, Reply, Tone
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts.change_warnings import label_object
from bot.core.rollouts.config_change import take_back
from bot.core.rollouts.config_lookup import ConfigArgs, config_maps_meant
from bot.core.rollouts.recent_changes import effective, is_undo
from bot.core.text.durations import ago
from bot.core.text.suggest import listed

_STORING: Final = frozenset({"apply", "config edit", "config set", "config undo", "config unset"})
"""The commands that store what a ConfigMap held, unless that looks like a secret."""


class ConfigUndoArgs(ChangeArgs, ConfigArgs):
    """Take back the newest change of an app's ConfigMaps."""

    change: Annotated[str, Opt(help="take back exactly this action, by its id", metavar="id")] = ""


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
        return await _back(ctx, await ctx.ledger.action(args.change))
    found = await config_maps_meant(ctx, args.app, lambda name: f"config undo {name} {ctx.at()}")
    histories = await asyncio.gather(*(ctx.ledger.changes(one.ref) for one in found))
    actions = {action.id: action for history in histories for action in history if action.wrote}
    changes = effective(tuple(actions.values()))
    newest = changes[0] if changes else None
    theirs = _newest_by_others(found)
    if theirs and theirs.at and (newest is None or theirs.at >= newest.ran.replace(microsecond=0)):
        raise Refused(
            f"{theirs.who} changed {listed([one.name for one in found])} {ago(theirs.at, ctx.now)}. "
            "What it was before is not known.",
            hint="Nothing was changed.",
            choices=[_choice(ctx, args, newest)] if newest and newest.former else (),
        )
    if newest is None:
        raise Refused(
            f"I have not changed {listed([one.name for one in found])}, so there is nothing to undo.",
            hint=f"`{ctx.prefix} changes` lists what other tools changed.",
        )
    if is_undo(newest, tuple(actions.values())):
        back = Button("Bring it back", f"config undo {args.app} --change {newest.id} {ctx.at()}")
        earlier = next((one for one in changes[1:] if one.former and not one.takes_back), None)
        further = (Button(f"Undo: {earlier.summary}", _choice(ctx, args, earlier).line),) if earlier else ()
        when = ago(newest.ran, ctx.now)
        return Reply(f"Already undone by @{newest.actor.name} {when}.", Tone.WAIT, (Buttons((*further, back)),))
    return await _back(ctx, newest)


async def _back(ctx: Context, change: ActionRecord) -> Plan:
    if change.command == "config copy":
        raise _offer_copy_undo(change)
    if not change.former and not {change.command, change.makes} & _STORING:
        raise Refused(f"{change.summary}: `config undo` cannot take this back.", hint="Nothing was changed.")
    if not change.former or {one.ref.kind for one in change.former} != {"ConfigMap"}:
        raise Refused(
            f"{change.summary}: what was there before is not stored.", hint="Nothing was changed. It may hold a secret."
        )
    if "apply" in (change.command, change.makes):  # it stored more than keys
        return await plan_undo(ctx, change)
    return replace(await take_back(ctx, change), takes_back=TakenBack(change.id, change.makes or change.command))


def _offer_copy_undo(change: ActionRecord) -> Refused:
    """Return the answer for a copy. It changed pod templates, so `undo` takes it back, with its checks and rights."""
    labels = [label_object(ref) for ref in change.targets if ref.kind != "ConfigMap"]
    if not labels:
        return Refused(f"{change.summary}: no workload was changed, so there is nothing to undo.")
    return Refused(
        f"{change.summary}: this changed which ConfigMap is read, so `undo` takes it back.",
        hint=f"Nothing was changed. An undo lets {listed(labels)} read the original again; the copy stays.",
        choices=[Choice(f"Undo {label}", f"undo {label} --change {change.id}{at(change.place)}") for label in labels],
    )


def _choice(ctx: Context, args: ConfigUndoArgs, change: ActionRecord) -> Choice:
    return Choice(f"Undo: {change.summary}", f"config undo {args.app} --change {change.id} {ctx.at()}")


def _newest_by_others(found: Sequence[ConfigMap]) -> FieldsEdit | None:
    """Return the newest change by another tool, not counting the ConfigMap's creation."""
    theirs = [
        edit
        for one in found
        for edit in edits(one.manifest)
        if edit.at
        and edit.at != time(one.manifest, "metadata.creationTimestamp")
        and edit.manager != OURSELVES
        and edit.manager not in CONTROLLERS
    ]
    return max(theirs, key=lambda edit: edit.at.timestamp() if edit.at else 0.0, default=None)
