"""`rollout history`: the revisions of an app's workloads, or one of them in full."""

import asyncio
from dataclasses import dataclass
from typing import Annotated

from bot.core.args import AppArgs, Opt
from bot.core.command import Context, query
from bot.core.command_words import Keywords
from bot.core.errors import NotFound
from bot.core.image import format_version
from bot.core.ledger import ActionRecord, RevisionRecord, find_last_revision_record
from bot.core.masking import redact_object
from bot.core.objects.diff import render_yaml_lines
from bot.core.objects.revisions import extract_template, find_current_revision
from bot.core.reply import Button, Buttons, Code, Part, Reply, Style, Table, Text, fields
from bot.core.rights import FIND, REVISIONS
from bot.core.rollouts.app_state import list_app_versions
from bot.core.rollouts.deploy_targets import choose_workload
from bot.core.text.durations import format_age, format_ago
from bot.core.text.tokenizer import quote
from bot.core.undo.target_revision import describe_revision_outcome
from bot.core.workload import Revision, Workload


class HistoryArgs(AppArgs):
    """The revisions of an app: version, change cause, age, and what became of each."""

    revision: Annotated[int | None, Opt("--revision", help="show this one in full", metavar="n", ge=1)] = None


@query(
    "rollout history",
    needs=(*FIND, *REVISIONS),
    examples=("rollout history myapp", "rollout history deploy/myapp --revision 2"),
    aliases=("history",),
    group="Release",
    synonyms=(
        "previous deployments",
        "previous releases",
        "past deployments",
        "deploy history",
        "deployment history",
        "revisions",
        "past versions",
        "previous versions",
        "old versions",
    ),
    keywords=(
        Keywords("{app}", ("history revision", ("earlier older previous past", "version release deploy")), rank=900),
    ),
)
async def history(ctx: Context, args: HistoryArgs) -> Reply:
    if args.revision is not None:
        return await _show_revision(ctx, args, args.revision)
    tables = await asyncio.gather(*(_build_history_table(ctx, workload) for workload in ctx.app.workloads))
    if not any(isinstance(part, Table) for parts in tables for part in parts):
        return Reply(f"{args.app}: no rollout history found.", place=str(ctx.place))
    question = f"Put {args.app} in {ctx.place} back to the version before?"
    running_versions = list_app_versions(ctx.app)
    only_from = f" --from {quote(running_versions[0])}" if len(running_versions) == 1 else ""
    undo = Buttons((Button("Undo", f"undo {args.app}{only_from} {ctx.at()}", ask=question),))
    return Reply(
        f"Revisions of {args.app}.", parts=(*(part for parts in tables for part in parts), undo), place=str(ctx.place)
    )


async def _build_history_table(ctx: Context, workload: Workload) -> tuple[Part, ...]:
    revisions, revision_history = await asyncio.gather(
        ctx.reader.workloads.list_revisions(workload), _read_history(ctx, workload)
    )
    single_workload = len(ctx.app.workloads) == 1
    if not revisions:
        return () if single_workload else (Text(f"{workload.label}: no rollout history found."),)
    current_revision = find_current_revision(workload, revisions)
    rows = tuple(
        (
            str(revision.number),
            _format_versions(revision),
            revision.change_cause or "<none>",
            format_age(revision.created, ctx.now),
            _describe_outcome(ctx, revision, revision_history, is_current=revision == current_revision),
        )
        for revision in revisions
    )
    table = Table(("Revision", "Version", "Change cause", "Age", "What became of it"), rows)
    return (table,) if single_workload else (Text(workload.label), table)


async def _show_revision(ctx: Context, args: HistoryArgs, number: int) -> Reply:
    """One revision, as `kubectl rollout history --revision` shows its pod template."""
    workload = choose_workload(
        ctx.app, ctx.app.workloads, lambda label: f"rollout history {label} --revision {number} {ctx.at()}"
    )
    revisions, revision_history = await asyncio.gather(
        ctx.reader.workloads.list_revisions(workload), _read_history(ctx, workload)
    )
    revision = next((revision for revision in revisions if revision.number == number), None)
    if revision is None:
        numbers = ", ".join(str(revision.number) for revision in revisions)
        raise NotFound(
            f"{workload.label}: unable to find the specified revision {number}.",
            hint=f"The history holds {numbers}." if numbers else "The history is empty.",
        )
    current_revision = find_current_revision(workload, revisions)
    detail_fields = fields(
        (
            ("Version", _format_versions(revision)),
            ("Change cause", revision.change_cause),
            ("Created", format_ago(revision.created, ctx.now)),
            (
                "What became of it",
                _describe_outcome(ctx, revision, revision_history, is_current=revision == current_revision),
            ),
            ("Kept as", revision.name),
        )
    )
    code = Code(
        "\n".join(render_yaml_lines(redact_object(extract_template(workload.kind, revision)))), title="Pod template"
    )
    undo_button = Button(
        f"Undo to {number}",
        f"rollout undo {workload.label} --to {number} {ctx.at()}",
        Style.DANGER,
        ask=f"Put {args.app} back to revision {number}?",
    )
    buttons = () if revision == current_revision else (Buttons((undo_button,)),)
    return Reply(f"Revision {number} of {args.app}.", parts=(detail_fields, code, *buttons), place=str(ctx.place))


def _format_versions(revision: Revision) -> str:
    """The version, with the containers' names where there are several."""
    regular = [container for container in revision.containers if not container.init]
    if len(regular) == 1:
        return format_version(regular[0].image)
    return ", ".join(f"{container.name} {format_version(container.image)}" for container in regular)


@dataclass(frozen=True, slots=True)
class _RevisionHistory:
    """What is known of a workload's revisions: what became of each, and our actions on it."""

    outcomes: tuple[RevisionRecord, ...]
    actions: tuple[ActionRecord, ...]


async def _read_history(ctx: Context, workload: Workload) -> _RevisionHistory:
    return _RevisionHistory(
        *await asyncio.gather(ctx.ledger.list_revision_records(workload.uid), ctx.ledger.list_changes(workload.ref))
    )


def _describe_outcome(ctx: Context, revision: Revision, revision_history: _RevisionHistory, *, is_current: bool) -> str:
    record = find_last_revision_record(revision_history.outcomes, revision.name)
    undos = [
        action
        for action in revision_history.actions
        if action.wrote and action.undoes and revision.name in action.undoes.left
    ]
    undone = "" if is_current or not undos else f"rolled back by @{undos[-1].actor.name}"
    return ", ".join(
        filter(
            None,
            ("current" if is_current else "", describe_revision_outcome(record, ctx.now) if record else "", undone),
        )
    )
