"""`why`: who changed an app last, what and by which way, and why it is broken where it is."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Annotated, ClassVar, Final

from bot.core.alerts.explanation import explain_incident
from bot.core.alerts.permissions import check_all_readable
from bot.core.args import ANY_OWNER, AppArgs, AppRef, Arg
from bot.core.command import Context, get, query
from bot.core.command_words import TROUBLE_CUES, Keywords
from bot.core.config.maps.config_map import build_config_map_ref
from bot.core.config.maps.uses import list_config_map_names
from bot.core.diagnosis.node_groups import build_status_ref, describe_node_groups
from bot.core.diagnosis.rollout_snapshot import RolloutSnapshot, inspect_rollout
from bot.core.health.explanation import describe_problem, explain_owners, list_problems
from bot.core.health.problem import Problem, Severity
from bot.core.health.reading import SNAPSHOT_RIGHTS, read_snapshot
from bot.core.json_values import get_text
from bot.core.ledger import ActionRecord, AuditQuery
from bot.core.listing import pluralize
from bot.core.masking import redact, redact_line
from bot.core.objects.diff import parse_diffs
from bot.core.objects.edit_summary import explain_edit
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.managed_fields import CONTROLLERS, OWN_FIELD_MANAGER, FieldsEdit, list_edits
from bot.core.objects.past_deletions import Deletion, list_deletions
from bot.core.objects.related_changes import list_related_changes
from bot.core.reply import Button, Buttons, Note, Part, Reply, Style, Table, Tone
from bot.core.rights import FIND, PODS, REVISIONS
from bot.core.rollouts import change_warnings
from bot.core.rollouts.app_state import WorkloadHealth, assess_workload
from bot.core.rollouts.status import compute_rollout_status
from bot.core.text.durations import format_age, format_ago
from bot.core.undo.recent_changes import write_change_undo_line
from bot.core.unread import collect_unread
from bot.core.workload import Workload

_MAX_CHANGES: Final = 8
_EXTERNAL_CHANGE_NOTE: Final = Note(
    "For changes made outside Steersman, only the tool is known. The cluster's audit log names the person."
)


class WhyArgs(AppArgs):
    """Show who last changed an app and how, and why it is broken; or explain an alert."""

    names_incident: ClassVar[bool] = True
    names_owner: ClassVar[bool] = True

    app: Annotated[AppRef, ANY_OWNER, Arg(help="app, kind/name of any workload, or the id of an alert", metavar="app")]


@dataclass(frozen=True, slots=True)
class _BotChange:
    """A change that went through the bot, with all workloads of the app that it changed or concerned."""

    workloads: tuple[Workload, ...]
    action: ActionRecord

    @property
    def labels(self) -> str:
        return ", ".join(workload.label for workload in self.workloads)

    @property
    def seconds(self) -> float:
        return self.action.ran_at.timestamp()


@dataclass(frozen=True, slots=True)
class _ExternalChange:
    """Fields that another writer owns, or that the bot wrote in an action missing from its ledger."""

    workload: Workload
    edit: FieldsEdit
    description: str

    @property
    def labels(self) -> str:
        return self.workload.label

    @property
    def seconds(self) -> float:
        return self.edit.at.timestamp() if self.edit.at else 0.0


@query(
    "why",
    needs=(*FIND, *REVISIONS, *PODS, get("configmaps")),
    optional=SNAPSHOT_RIGHTS,
    examples=("why myapp", "why deploy/cart-web in shop", "why 3fa91c"),
    group="Troubleshoot",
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
        return explain_incident(ctx.incident, await ctx.alerts.list_settings(), ctx.channel, ctx.now)
    if ctx.owners:
        snapshot = await read_snapshot(ctx.reader, ctx.namespace)
        return replace(explain_owners(snapshot, ctx.owners, ctx.now, ctx.at()), place=str(ctx.place))
    workloads = ctx.app.workloads
    reads = PermittedReads()
    deletions = await list_deletions(ctx.ledger, ctx.place, ctx.now)
    per_workload, snapshots = await asyncio.gather(
        asyncio.gather(*(_list_changes(ctx, workload, deletions) for workload in workloads)),
        asyncio.gather(*(reads.get(_examine_if_unhealthy(ctx, workload, reads), None) for workload in workloads)),
    )
    changes = sorted(
        _merge_by_action([change for workload_changes in per_workload for change in workload_changes]),
        key=lambda candidate: candidate.seconds,
        reverse=True,
    )
    last = next((change for change in changes if not _is_by_autoscaler(change)), None)
    examined = [snapshot for snapshot in snapshots if snapshot is not None]
    unhealthy = sorted(
        (
            rollout_snapshot
            for rollout_snapshot in examined
            if _is_stuck(rollout_snapshot) or not assess_workload(rollout_snapshot.workload).is_ok
        ),
        key=_is_stuck,
        reverse=True,
    )
    has_cause = any(snapshot.cause for snapshot in unhealthy)
    problems = () if has_cause else await reads.get(_find_other_problems(ctx, examined), ())
    explained = {problem.subject.label for problem in problems}
    diff = await _read_diffs(ctx, last.action) if isinstance(last, _BotChange) else ()
    parts = (
        *(
            _describe_cause(snapshot, unhealthy[:index])
            for index, snapshot in enumerate(unhealthy)
            if snapshot.workload.label not in explained
        ),
        *map(describe_problem, problems),
        *await _describe_node_groups(ctx, unhealthy),
        *reads.notes,
        *diff,
        *_build_change_table(ctx, changes),
        *((_EXTERNAL_CHANGE_NOTE,) if any(isinstance(change, _ExternalChange) for change in changes) else ()),
        *(note for workload in workloads for note in change_warnings.warn_if_managed(workload)),
        _build_buttons(ctx, args, last, unhealthy=bool(unhealthy)),
    )
    trouble = _describe_first_problem(unhealthy, problems)
    headline = " ".join(filter(None, (trouble, _describe_last_change(ctx, args, last))))
    return Reply(headline, Tone.BAD if unhealthy else Tone.WARN if problems else Tone.PLAIN, parts, str(ctx.place))


async def _find_other_problems(ctx: Context, examined: Sequence[RolloutSnapshot]) -> Sequence[Problem]:
    """Return what the health rules find. What has only just begun is no problem of a rollout that is under way."""
    rolling = {item.workload.label for item in examined if assess_workload(item.workload).is_ok}
    with collect_unread():  # the app's own workloads were read, and other kinds do not matter
        snapshot = await read_snapshot(ctx.reader, ctx.namespace)
    problems = list_problems(snapshot, ctx.subject_labels, ctx.now)
    return [
        problem
        for problem in problems
        if problem.severity > Severity.INFO and (problem.is_due(ctx.now) or problem.subject.label not in rolling)
    ]


async def _list_changes(
    ctx: Context, workload: Workload, deletions: Sequence[Deletion]
) -> Sequence[_BotChange | _ExternalChange]:
    """The last changes of a workload and of what it uses, as far as the ledger and the object itself remember."""
    actions = await ctx.ledger.list_changes(workload.ref, _MAX_CHANGES + 1)
    others = [
        fields_edit
        for fields_edit in list_edits(workload.manifest)
        if fields_edit.is_intentional and not (actions and fields_edit.manager == OWN_FIELD_MANAGER)
    ]
    nearby = [deletion.action for deletion in deletions if deletion.concerns_workload(workload)]
    nearby += await list_related_changes(ctx.ledger, workload.place, {workload.name}, ctx.now)
    for name in list_config_map_names(workload):
        nearby += await ctx.ledger.list_changes(build_config_map_ref(ctx.place, name), _MAX_CHANGES)
    bot_actions = {action.id: action for action in (*actions, *nearby)}.values()
    explain = partial(explain_edit, ctx.reader, workload.ref.namespace, str(workload.ref))
    external_changes = [_ExternalChange(workload, edit, await explain(edit)) for edit in others]
    return (*(_BotChange((workload,), action) for action in bot_actions), *external_changes)


def _merge_by_action(changes: Sequence[_BotChange | _ExternalChange]) -> Sequence[_BotChange | _ExternalChange]:
    """Return one entry for each action of the bot, however many workloads it changed."""
    by_action: dict[str, _BotChange] = {}
    for change in changes:
        if isinstance(change, _BotChange):
            before = by_action[change.action.id].workloads if change.action.id in by_action else ()
            by_action[change.action.id] = _BotChange((*before, *change.workloads), change.action)
    return (*by_action.values(), *(change for change in changes if isinstance(change, _ExternalChange)))


async def _examine_if_unhealthy(ctx: Context, workload: Workload, reads: PermittedReads) -> RolloutSnapshot | None:
    """Take a snapshot of an unhealthy workload: pods show a fault long before the progress deadline passes."""
    return (
        await inspect_rollout(ctx.reader, workload, ctx.now, reads)
        if assess_workload(workload) >= WorkloadHealth.PAUSED
        else None
    )


async def _describe_node_groups(ctx: Context, unhealthy: Sequence[RolloutSnapshot]) -> tuple[Part, ...]:
    """Whether there may be more nodes, where a pod waits for one and the cluster autoscaler's status may be read."""
    if not any(snapshot.cause and snapshot.cause.fault.reason == "Unschedulable" for snapshot in unhealthy):
        return ()
    published = await PermittedReads().get(ctx.reader.objects.get(build_status_ref(ctx.reader.cluster)), {})
    sizes = describe_node_groups(get_text(published, "data.status"))
    return (Note(sizes),) if sizes else ()


async def _read_diffs(ctx: Context, action: ActionRecord) -> tuple[Part, ...]:
    """What an action changed, as it was shown before."""
    records = await ctx.ledger.list_records(AuditQuery(action=action.id))
    lines = [line for record in records if record.kind == "STARTED" for line in record.diff]
    return tuple(diff for diff in parse_diffs(lines) if diff.lines)


def _is_stuck(snapshot: RolloutSnapshot) -> bool:
    """Whether it cannot go on by itself, for a cause that is known."""
    return snapshot.cause is not None and snapshot.cause.certain


def _describe_first_problem(snapshots: Sequence[RolloutSnapshot], problems: Sequence[Problem]) -> str:
    if not snapshots:
        return f"{problems[0].subject.label}: {problems[0].title}." if problems else ""
    snapshot = snapshots[0]
    titles = (f": {problem.title}" for problem in problems if problem.subject.label == snapshot.workload.label)
    title = f": {snapshot.cause.fault.title}" if snapshot.cause else next(titles, "")
    state = "stuck" if _is_stuck(snapshot) else assess_workload(snapshot.workload).label
    return f"{snapshot.workload.label} is {state}{title}."


def _describe_last_change(ctx: Context, args: WhyArgs, last: _BotChange | _ExternalChange | None) -> str:
    match last:
        case _BotChange(workloads, action):
            subject = workloads[0].label if len(workloads) == 1 else pluralize(len(workloads), "workload")
            subject = subject if _is_workload_change(last) else str(args.app)
            when = format_ago(action.ran_at, ctx.now)
            by = action.approved_by
            return f"@{action.actor.name} changed {subject} last, {when}: {action.summary}{by and f', {by}'}."
        case _ExternalChange(workload, edit):
            when = f", {format_ago(edit.at, ctx.now)}" if edit.at else ""
            return f"{edit.tool_name} changed {workload.label} last{when}, not through me."
        case None:
            return f"I cannot tell who changed {args.app}: neither the audit log nor the object itself has a record."


def _describe_cause(snapshot: RolloutSnapshot, before: Sequence[RolloutSnapshot]) -> Note:
    """The cause in one line, with what to do; one that was told of a workload `before` is only named."""
    if snapshot.cause is None:
        return Note(f"{snapshot.workload.label}: {compute_rollout_status(snapshot.workload).message}", Tone.WARN)
    fault = snapshot.cause.fault
    if any(
        rollout_snapshot.cause is not None and rollout_snapshot.cause.fault.has_same_cause(fault)
        for rollout_snapshot in before
    ):
        return Note(f"{snapshot.workload.label}: {fault.title}", Tone.BAD)
    blamed = f"Changed: {snapshot.cause.blame}." if snapshot.cause.blame else ""
    return Note(" ".join(filter(None, (fault.explanation, blamed, fault.hint))), Tone.BAD)


def _build_change_table(ctx: Context, changes: Sequence[_BotChange | _ExternalChange]) -> tuple[Part, ...]:
    if not changes:
        return ()
    single_workload = len(ctx.app.workloads) == 1
    rows = [
        (*_build_row(ctx, change)[:1], *(() if single_workload else (change.labels,)), *_build_row(ctx, change)[1:])
        for change in changes[:_MAX_CHANGES]
    ]
    columns = ("When", *(() if single_workload else ("Workload",)), "Who", "How", "What")
    older = (Note(f"Older changes are left out: `{ctx.prefix} audit 365d {ctx.app.name}`."),)
    return (Table(columns, tuple(rows)), *(older if len(changes) > len(rows) else ()))


def _build_row(ctx: Context, change: _BotChange | _ExternalChange) -> tuple[str, ...]:
    match change:
        case _BotChange(_, action):
            result = action.result or ("under way" if action.state.is_running else action.state.value)
            line = redact_line(action.line.rpartition(" --cluster ")[0] or action.line)
            who = ", ".join(filter(None, (f"@{action.actor.name}", action.approved_by)))
            break_glass_text = f"break-glass ({action.break_glass}): " if action.break_glass else ""
            return (
                format_age(action.ran_at, ctx.now),
                who,
                f"{ctx.prefix} {line}",
                redact(f"{break_glass_text}{result}"),
            )
        case _ExternalChange(_, edit, description):
            when = format_age(edit.at, ctx.now) if edit.at else ""
            return (when, edit.tool_name, edit.method, description)


def _is_workload_change(change: _BotChange) -> bool:
    """Tell whether an action was about a workload itself, and not only about an object that it uses."""
    targets = {replace(target, subresource="") for target in change.action.targets}
    return any(workload.ref in targets for workload in change.workloads)


def _is_by_autoscaler(change: _BotChange | _ExternalChange) -> bool:
    return isinstance(change, _ExternalChange) and change.edit.manager in CONTROLLERS


def _build_buttons(
    ctx: Context, args: WhyArgs, last: _BotChange | _ExternalChange | None, *, unhealthy: bool
) -> Buttons:
    place_options = ctx.at()
    line = write_change_undo_line(str(args.app), last.action if isinstance(last, _BotChange) else None, place_options)
    undoable = not isinstance(last, _BotChange) or _is_workload_change(last)
    undo = (Button("Undo", line, Style.PRIMARY),) if unhealthy and undoable else ()
    info_buttons = (
        Button("Status", f"status {args.app} {place_options}"),
        Button("History", f"rollout history {args.app} {place_options}"),
    )
    return Buttons((*undo, *info_buttons))
