"""`alerts ignore` and `alerts unignore`: one health rule does not count for an app or for labels, for a while."""

import math
from collections.abc import Sequence
from datetime import timedelta
from typing import Annotated, Final

from bot.core.alerts.selection_arguments import EndingArgs, RuleName, SelectionArgs, note_unmatched_labels
from bot.core.alerts.settings import IgnoredRule, build_delete_write, build_put_write, build_setting_id
from bot.core.args import Arg, ChangeArgs, Duration
from bot.core.command import Context, action
from bot.core.errors import Choice, NotFound, UsageError
from bot.core.lock_messages import format_lock_place
from bot.core.plan import EVERY_APP, Effect, Plan, Risk
from bot.core.reply import Note
from bot.core.rights import FIND
from bot.core.text.calendar import format_duration, format_time, parse_zone
from bot.core.text.tokenizer import quote

_MAX_DURATION: Final = timedelta(days=30)  # as for a silence


class IgnoreArgs(ChangeArgs, SelectionArgs):
    """Ignore one rule for a while, in alerts and digests: for an app, for labels, or in a whole place."""

    rule: Annotated[RuleName, Arg(help="which rule: the button Why of an alert names it", metavar="rule")]
    length: Annotated[Duration, Arg(help="for how long, such as 7d; 30d at most", metavar="time")]
    why: Annotated[tuple[str, ...], Arg(help="the reason, which `alerts` and digests show", metavar="why")] = ()


class UnignoreArgs(ChangeArgs, EndingArgs):
    """Let an ignored rule count again."""

    rule: Annotated[RuleName | None, Arg(help="which rule", metavar="rule")] = None


@action(
    "alerts ignore",
    risk=Risk.LOW,
    needs=FIND,
    group="Monitoring",
    examples=(
        'alerts ignore crash-loop 7d "waits for a fix of the vendor" for myapp',
        'alerts ignore job-failed 30d "experiments may fail" -l team=data',
    ),
)
async def ignore(ctx: Context, args: IgnoreArgs) -> Plan:
    """It takes the role for `silence` too, and meets its gates."""
    if args.length > _MAX_DURATION:
        hint = "Repeat the command later, or ignore it for good with the annotation `steersman.dev/ignore`."
        raise UsageError("A rule is ignored for 30d at most.", hint=hint, field="length")
    reason = ": ".join(filter(None, (" ".join(args.why), args.reason)))
    if not reason:
        hint = 'Add it in quotes after the time: `7d "waits for a fix of the vendor"`.'
        raise UsageError("Say why the rule is ignored.", hint=hint, field="reason")
    selection, until = args.selection, ctx.now + args.length
    name = build_setting_id("ignore", str(ctx.place), args.rule, selection.app, selection.selector)
    current = next((setting for setting in await _list_ignored_rules(ctx) if setting.id == name), None)
    new = IgnoredRule(name, ctx.place, ctx.actor, ctx.now, until, args.rule, selection, reason)
    replaced = (Note(f"This replaces what @{current.owner.name} set: {current.reason}"),) if current else ()
    risk = Risk.LOW if selection.app else Risk.CHANGE
    return Plan(
        summary=f"Ignore {new.description} for {format_duration(args.length)}",
        steps=(build_put_write(new, current),),
        risk=risk,
        effects=(_build_effect(ctx, new, risk),),
        also_gated_as="silence",
        notes=(*replaced, *await note_unmatched_labels(ctx, selection)),
        done=f"{new.description} is ignored until {format_time(until, parse_zone(ctx.zone or 'UTC'), ctx.now)}",
        undo=_build_ignore_line(ctx, current) if current else build_unignore_line(new),
    )


@action(
    "alerts unignore",
    risk=Risk.LOW,
    needs=FIND,
    group="Monitoring",
    examples=("alerts unignore crash-loop for myapp", "alerts unignore job-failed -l team=data"),
)
async def unignore(ctx: Context, args: UnignoreArgs) -> Plan:
    """Problems that still exist are reported at once."""
    settings = await _list_ignored_rules(ctx)
    candidates = [
        setting
        for setting in settings
        if args.id in ("", setting.id)
        and args.rule in (None, setting.rule)
        and (not args.selection or args.selection == setting.selection)
    ]
    at_place = [setting for setting in candidates if setting.place == ctx.place]
    if len(at_place) != 1:
        choices = [
            Choice(setting.description.replace("`", ""), build_unignore_line(setting))
            for setting in at_place or candidates or settings
        ]
        message = f"Several rules are ignored in {ctx.place}." if at_place else f"This is not ignored in {ctx.place}."
        raise NotFound(message, hint="Which do you mean?" if choices else "No rule is ignored.", choices=choices)
    (ended,) = at_place
    others = ended.owner.id != ctx.actor.id
    return Plan(
        summary=f"Stop ignoring {ended.description}",
        steps=(build_delete_write(ended),),
        risk=Risk.LOW,
        effects=(_build_effect(ctx, ended, Risk.LOW),),
        also_gated_as="unsilence",
        notes=(Note(f"@{ended.owner.name} ignored it: {ended.reason}"),) if others else (),
        done=f"{ended.description} counts again",
        undo=_build_ignore_line(ctx, ended),
    )


def build_unignore_line(setting: IgnoredRule) -> str:
    """Return the line that lets an ignored rule count again."""
    return f"alerts unignore --id {setting.id}{format_lock_place(setting.place)}"


def _build_ignore_line(ctx: Context, setting: IgnoredRule) -> str:
    """Return the line that ignores a rule for the time that it has left."""
    minutes = max(1, math.ceil((setting.until - ctx.now) / timedelta(minutes=1)))
    options = f"--reason {quote(setting.reason)}{setting.selection.options}{format_lock_place(setting.place)}"
    return f"alerts ignore {setting.rule} {minutes}m {options}"


def _build_effect(ctx: Context, setting: IgnoredRule, risk: Risk) -> Effect:
    """Labels may select any app, so the gates of all apps apply to them."""
    labels = (setting.selection.app, *ctx.subject_labels)
    return Effect(setting.place, tuple(label.rpartition("/")[2] or EVERY_APP for label in labels), risk)


async def _list_ignored_rules(ctx: Context) -> Sequence[IgnoredRule]:
    settings = await ctx.alerts.list_settings()
    return [
        setting
        for setting in settings
        if isinstance(setting, IgnoredRule) and setting.place.cluster == ctx.place.cluster
    ]
