"""`why`: who changed an app last, what and by which way, and why it is broken where it is."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Annotated, ClassVar, Final

from bot.core.args import AppArgs, AppRef, Arg
from bot.core.command import Context, get, query
from bot.core.command_words import TROUBLE_CUES, Keywords
from bot.core.config_maps.config_map import config_map_ref
from bot.core.config_maps.uses import config_maps_of
from bot.core.health.alerting.explanation import explanation
from bot.core.health.alerting.readable import check_all_readable
from bot.core.json_values import text
from bot.core.ledger import ActionRecord, Span
from bot.core.listing import counted
from bot.core.masking import hidden, redact_line
from bot.core.objects.diff import parse_diffs
from bot.core.objects.edit_summary import explain_edit
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.managed_fields import CONTROLLERS, OURSELVES, FieldsEdit, edits
from bot.core.objects.past_deletions import Deletion, list_deletions
from bot.core.objects.related_changes import list_related_changes
from bot.core.reply import Button, Buttons, Note, Part, Reply, Style, Table, Tone
from bot.core.rights import FIND, PODS, REVISIONS
from bot.core.rollouts import change_warnings
from bot.core.rollouts.app_state import Health, health
from bot.core.rollouts.node_groups import node_groups, status_ref
from bot.core.rollouts.recent_changes import undo_line
from bot.core.rollouts.snapshot import RolloutSnapshot, examine
from bot.core.rollouts.status import status
from bot.core.text.durations import age, ago
from bot.core.workload import Workload

_MOST_TOLD: Final = 8
_NO_PERSON: Final = Note(
    "For changes made outside Steersman, only the tool is known. The cluster's audit log names the person."
)


class WhyArgs(AppArgs):
    """Show who last changed an app and how, and why it is broken; or explain an alert."""

    names_incident: ClassVar[bool] = True

    app: Annotated[AppRef, Arg(help="app, deploy/…, sts/…, ds/…, or the id of an alert", metavar="app")]


@dataclass(frozen=True, slots=True)
class _Ours:
    """A change that went through the bot, with all workloads of the app that it changed or concerned."""

    workloads: tuple[Workload, ...]
    action: ActionRecord

    @property
    def labels(self) -> str:
        return ", ".join(workload.label for workload in self.workloads)

    @property
    def seconds(self) -> float:
        return self.action.ran.timestamp()


@dataclass(frozen=True, slots=True)
class _Theirs:
    """Fields that another writer owns, or that the bot wrote in an action missing from its ledger."""

    workload: Workload
    edit: FieldsEdit
    what: str

    @property
    def labels(self) -> str:
        return self.workload.label

    @property
    def seconds(self) -> float:
        return self.edit.at.timestamp() if self.edit.at else 0.0


@query(
    "why",
    needs=(*FIND, *REVISIONS, *PODS, get("configmaps")),
    examples=("why myapp", "why deploy/cart-web in shop", "why 3fa91c"),
    group="Explain",
    synonyms=(
        "what is wrong",
        "whats wrong",
        "what's wrong",
        "wrong with",
        "why is",
        "why does",
        "why did",
        "why are",
        "what happened",
        "what's up with",
        "whats up with",
        "diagnose",
        "debug",
        "troubleshoot",
        "investigate",
        "root cause",
        "explain",
        "who changed",
        "who deployed",
        "who broke",
        "who touched",
        "who restarted",
        "who scaled",
        "whats going on",
        "what's going on",
    ),
    keywords=(
        Keywords("{id}", ("why what explain alert",), rank=550),
        Keywords(
            "{app}", (("who when", "change deploy approve touch restart scale update release ship push"),), rank=890
        ),
        Keywords("{app}", TROUBLE_CUES, rank=1180),
    ),
)
async def why(ctx: Context, args: WhyArgs) -> Reply:
    if ctx.incident is not None:
        await check_all_readable(ctx, ctx.place)
        return explanation(ctx.incident, await ctx.alerts.settings(), ctx.channel, ctx.now)
    workloads = ctx.app.workloads
    reads = PermittedReads()
    deletions = await list_deletions(ctx.ledger, ctx.place, ctx.now)
    stories, sights = await asyncio.gather(
        asyncio.gather(*(_story(ctx, workload, deletions) for workload in workloads)),
        asyncio.gather(*(reads.get(_look(ctx, workload, reads), None) for workload in workloads)),
    )
    told_of = sorted(_merged([one for story in stories for one in story]), key=lambda one: one.seconds, reverse=True)
    last = next((one for one in told_of if not _by_autoscaler(one)), None)
    seen = [sight for sight in sights if sight is not None]
    troubled = sorted((one for one in seen if _stuck(one) or not health(one.workload).fine), key=_stuck, reverse=True)
    diff = await _diff(ctx, last.action) if isinstance(last, _Ours) else ()
    parts = (
        *(_cause(sight, troubled[:at]) for at, sight in enumerate(troubled)),
        *await _node_groups(ctx, troubled),
        *reads.notes,
        *diff,
        *_table(ctx, told_of),
        *((_NO_PERSON,) if any(isinstance(one, _Theirs) for one in told_of) else ()),
        *(note for workload in workloads for note in change_warnings.owned(workload)),
        _buttons(ctx, args, last, troubled=bool(troubled)),
    )
    headline = " ".join(filter(None, (_trouble(troubled), _last(ctx, args, last))))
    return Reply(headline, Tone.BAD if troubled else Tone.PLAIN, parts, str(ctx.place))


async def _story(ctx: Context, workload: Workload, deletions: Sequence[Deletion]) -> Sequence[_Ours | _Theirs]:
    """The last changes of a workload and of what it uses, as far as the ledger and the object itself remember."""
    actions = await ctx.ledger.changes(workload.ref, _MOST_TOLD + 1)
    others = [one for one in edits(workload.manifest) if one.wanted and not (actions and one.manager == OURSELVES)]
    nearby = [deletion.action for deletion in deletions if deletion.concerns(workload)]
    nearby += await list_related_changes(ctx.ledger, workload.place, {workload.name}, ctx.now)
    for name in config_maps_of(workload):
        nearby += await ctx.ledger.changes(config_map_ref(ctx.place, name), _MOST_TOLD)
    ours = {action.id: action for action in (*actions, *nearby)}.values()
    explain = partial(explain_edit, ctx.reader, workload.ref.namespace, str(workload.ref))
    theirs = [_Theirs(workload, edit, await explain(edit)) for edit in others]
    return (*(_Ours((workload,), action) for action in ours), *theirs)


def _merged(told_of: Sequence[_Ours | _Theirs]) -> Sequence[_Ours | _Theirs]:
    """Return one entry for each action of the bot, however many workloads it changed."""
    ours: dict[str, _Ours] = {}
    for one in told_of:
        if isinstance(one, _Ours):
            before = ours[one.action.id].workloads if one.action.id in ours else ()
            ours[one.action.id] = _Ours((*before, *one.workloads), one.action)
    return (*ours.values(), *(one for one in told_of if isinstance(one, _Theirs)))


async def _look(ctx: Context, workload: Workload, reads: PermittedReads) -> RolloutSnapshot | None:
    """Take a snapshot of an unhealthy workload: pods show a fault long before the progress deadline passes."""
    return await examine(ctx.reader, workload, ctx.now, reads) if health(workload) >= Health.PAUSED else None


async def _node_groups(ctx: Context, troubled: Sequence[RolloutSnapshot]) -> tuple[Part, ...]:
    """Whether there may be more nodes, where a pod waits for one and the cluster autoscaler's status may be read."""
    if not any(sight.cause and sight.cause.fault.reason == "Unschedulable" for sight in troubled):
        return ()
    published = await PermittedReads().get(ctx.reader.objects.get(status_ref(ctx.reader.cluster)), {})
    sizes = node_groups(text(published, "data.status"))
    return (Note(sizes),) if sizes else ()


async def _diff(ctx: Context, action: ActionRecord) -> tuple[Part, ...]:
    """What an action changed, as it was shown before."""
    records = await ctx.ledger.records(Span(action=action.id))
    lines = [line for record in records if record.kind == "STARTED" for line in record.diff]
    return tuple(diff for diff in parse_diffs(lines) if diff.lines)


def _stuck(sight: RolloutSnapshot) -> bool:
    """Whether it cannot go on by itself, for a cause that is known."""
    return sight.cause is not None and sight.cause.certain


def _trouble(sights: Sequence[RolloutSnapshot]) -> str:
    if not sights:
        return ""
    sight = sights[0]
    title = f": {sight.cause.fault.title}" if sight.cause else ""
    how = "stuck" if _stuck(sight) else health(sight.workload).word
    return f"{sight.workload.label} is {how}{title}."


def _last(ctx: Context, args: WhyArgs, last: _Ours | _Theirs | None) -> str:
    match last:
        case _Ours(workloads, action):
            what = workloads[0].label if len(workloads) == 1 else counted(len(workloads), "workload")
            what = what if _changed_workload(last) else str(args.app)
            when = ago(action.ran, ctx.now)
            by = action.approved_by
            return f"@{action.actor.name} changed {what} last, {when}: {action.summary}{by and f', {by}'}."
        case _Theirs(workload, edit):
            when = f", {ago(edit.at, ctx.now)}" if edit.at else ""
            return f"{edit.who} changed {workload.label} last{when}, not through me."
        case None:
            return f"I cannot tell who changed {args.app}: neither the audit log nor the object itself has a record."


def _cause(sight: RolloutSnapshot, before: Sequence[RolloutSnapshot]) -> Note:
    """The cause in one line, with what to do; one that was told of a workload `before` is only named."""
    if sight.cause is None:
        return Note(f"{sight.workload.label}: {status(sight.workload).message}", Tone.WARN)
    fault = sight.cause.fault
    if any(one.cause is not None and one.cause.fault.same_cause(fault) for one in before):
        return Note(f"{sight.workload.label}: {fault.title}", Tone.BAD)
    blamed = f"Changed: {sight.cause.blame}." if sight.cause.blame else ""
    return Note(" ".join(filter(None, (fault.sentence, blamed, fault.hint))), Tone.BAD)


def _table(ctx: Context, told_of: Sequence[_Ours | _Theirs]) -> tuple[Part, ...]:
    if not told_of:
        return ()
    alone = len(ctx.app.workloads) == 1
    rows = [
        (*_row(ctx, one)[:1], *(() if alone else (one.labels,)), *_row(ctx, one)[1:]) for one in told_of[:_MOST_TOLD]
    ]
    columns = ("When", *(() if alone else ("Workload",)), "Who", "How", "What")
    older = (Note(f"Older changes are left out: `{ctx.prefix} audit 365d {ctx.app.name}`."),)
    return (Table(columns, tuple(rows)), *(older if len(told_of) > len(rows) else ()))


def _row(ctx: Context, one: _Ours | _Theirs) -> tuple[str, ...]:
    match one:
        case _Ours(_, action):
            result = action.result or ("under way" if action.state.held else action.state.value)
            said = redact_line(action.line.rpartition(" --cluster ")[0] or action.line)
            who = ", ".join(filter(None, (f"@{action.actor.name}", action.approved_by)))
            glass = f"break-glass ({action.break_glass}): " if action.break_glass else ""
            return (age(action.ran, ctx.now), who, f"{ctx.prefix} {said}", hidden(f"{glass}{result}"))
        case _Theirs(_, edit, what):
            when = age(edit.at, ctx.now) if edit.at else ""
            return (when, edit.who, edit.how, what)


def _changed_workload(change: _Ours) -> bool:
    """Tell whether an action was about a workload itself, and not only about an object that it uses."""
    targets = {replace(target, subresource="") for target in change.action.targets}
    return any(workload.ref in targets for workload in change.workloads)


def _by_autoscaler(one: _Ours | _Theirs) -> bool:
    return isinstance(one, _Theirs) and one.edit.manager in CONTROLLERS


def _buttons(ctx: Context, args: WhyArgs, last: _Ours | _Theirs | None, *, troubled: bool) -> Buttons:
    at = ctx.at()
    line = undo_line(str(args.app), last.action if isinstance(last, _Ours) else None, at)
    undoable = not isinstance(last, _Ours) or _changed_workload(last)
    undo = (Button("Undo", line, Style.PRIMARY),) if troubled and undoable else ()
    seen = (Button("Status", f"status {args.app} {at}"), Button("History", f"rollout history {args.app} {at}"))
    return Buttons((*undo, *seen))
