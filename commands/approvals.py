"""`approvals`: what waits for this person's approval, what of theirs waits for others', and what is to be reviewed."""

from collections.abc import Sequence
from typing import Annotated, Final

from bot.core.args import Arg, Args, Opt
from bot.core.command import Context, query
from bot.core.command_words import Keywords
from bot.core.digests.subscriptions import to_policy_place
from bot.core.errors import NotFound, UsageError
from bot.core.ledger import ActionRecord, AuditQuery
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.reply import Button, Buttons, Note, Part, Reply, Table, Text, Tone, fields
from bot.core.text.durations import format_ago, format_rounded_duration

_MAX_READ: Final = 1000
_MAX_ROWS: Final = 20
_MAX_BUTTONS: Final = 10


class ApprovalsArgs(Args):
    """What waits for you to approve, and what of yours waits for others."""

    id: Annotated[str, Arg(help="one action by its id or its app, with its change and its buttons", metavar="id")] = ""
    review: Annotated[bool, Opt(help="changes made with break-glass, to review", excludes=("id", "full"))] = False
    full: Annotated[bool, Opt(help="the change of one action, with the API server's defaults")] = False


@query(
    "approvals",
    examples=("approvals", "approvals 7k2m4q", "approvals --review"),
    open_to_all=True,
    group="Teamwork",
    synonyms=(
        "do i need to approve",
        "show request",
        "show approval",
        "approve",
        "deny",
        "pending approvals",
        "waiting approvals",
        "what waits for me",
        "requests",
        "pending",
    ),
    keywords=(
        Keywords("{id}", ("request approval show detail",), rank=540),
        Keywords("--review", ("unreviewed", ("glass emergency", "review unreviewed")), rank=780),
        Keywords("", ("approval approve approver wait request review", ("sign", "off")), rank=800),
    ),
)
async def approvals(ctx: Context, args: ApprovalsArgs) -> Reply:
    if args.full:
        if not args.id:
            raise UsageError("`--full` shows one action.", hint="Write `approvals <id> --full`.")
        return await _show_full_change(ctx, args.id)
    if args.review:
        return await _list_pending_reviews(ctx)
    waiting = await ctx.ledger.list_pending(_MAX_READ)
    to_approve = [action for action in waiting if ctx.permissions.may_approve(action)]
    own_requests = [action for action in waiting if action.actor.id == ctx.actor.id]
    if args.id:
        to_approve, own_requests = (
            [action_record for action_record in group if args.id in (action_record.id, *action_record.names)]
            for group in (to_approve, own_requests)
        )
        if len(to_approve) + len(own_requests) < 2:
            return _show_approval_card(ctx, args.id, (*to_approve, *own_requests))
    truncation_notes = _note_truncation(waiting)
    if len(to_approve) == 1 and not own_requests:
        return ctx.permissions.card(to_approve[0]).plus(*truncation_notes)
    if not to_approve and not own_requests:
        return Reply(
            "Nothing waits for your approval, and none of your requests waits for one.", Tone.GOOD, truncation_notes
        )
    parts: list[Part] = []
    if to_approve:
        parts += [Text("Waiting for you:"), _build_table(ctx, to_approve), _build_buttons(to_approve)]
    if own_requests:
        parts += [Text("Your requests:"), _build_table(ctx, own_requests), _build_buttons(own_requests)]
    return Reply(_build_headline(len(to_approve), len(own_requests)), Tone.WAIT, (*parts, *truncation_notes))


def _note_truncation(actions: Sequence[ActionRecord]) -> tuple[Note, ...]:
    note = Note(f"{NOT_EVERYTHING} Only the oldest {_MAX_READ:,} requests were read.", Tone.WARN)
    return (note,) if len(actions) >= _MAX_READ else ()


async def _show_full_change(ctx: Context, action_id: str) -> Reply:
    try:
        action = await ctx.ledger.get_action(action_id)
    except NotFound:
        action = None
    if action is None or not _may_read(ctx, action):
        raise NotFound(f"There is no action `{action_id}` that you may see.", hint="`audit` lists those that you may.")
    diffs = ctx.permissions.list_diffs(action, await ctx.ledger.list_records(AuditQuery(action=action.id)))
    if not diffs:
        return Reply(f"{action.summary}: its diff was not kept.", Tone.WARN, place=str(action.place))
    return Reply(
        f"{action.summary}: the dry run, with the API server's defaults.", Tone.PLAIN, diffs, str(action.place)
    )


def _may_read(ctx: Context, action: ActionRecord) -> bool:
    """Tell whether the caller is the requester, an approver, or may read the audit wherever the action writes."""
    if ctx.actor.id in (action.actor.id, *(vote.actor.id for vote in action.votes)):
        return True
    audit = ctx.registry.find("audit")
    places = {to_policy_place(action.place), *(to_policy_place(target.place) for target in action.targets)}
    audits = audit is not None and all(ctx.permissions.permission_for(audit, place).allowed for place in places)
    return audits or ctx.permissions.may_approve(action)


async def _list_pending_reviews(ctx: Context) -> Reply:
    unreviewed = await ctx.ledger.list_unreviewed(_MAX_READ)
    due = [action for action in unreviewed if ctx.permissions.may_review(action)]
    if not due:
        return Reply("Nothing waits for your review.", Tone.GOOD, _note_truncation(unreviewed))
    parts: list[Part] = []
    for action in due[:_MAX_ROWS]:
        detail_fields = fields(
            (
                ("By", f"@{action.actor.name}, {format_ago(action.created, ctx.now)}"),
                ("What", f"{action.summary} in {action.place}"),
                ("Why", action.break_glass),
                ("Ended", f"{action.state.value}: {action.result}" if action.state.is_final else "not yet"),
            )
        )
        review_buttons = (
            (Buttons((Button(f"Reviewed {action.id}", f"review {action.id}"),)),) if action.state.is_final else ()
        )
        parts += [detail_fields, *review_buttons]
    more = (Text(f"{len(due) - _MAX_ROWS} more."),) if len(due) > _MAX_ROWS else ()
    times = "once" if len(due) == 1 else f"{len(due)} times"
    return Reply(
        f"Break-glass was used {times}; a review is due.", Tone.WARN, (*parts, *more, *_note_truncation(unreviewed))
    )


def _show_approval_card(ctx: Context, action_id: str, actions: Sequence[ActionRecord]) -> Reply:
    if not actions:
        raise NotFound(f"No action `{action_id}` waits for you or is yours.", hint="`approvals` lists those that do.")
    return ctx.permissions.card(actions[0])


def _build_table(ctx: Context, actions: Sequence[ActionRecord]) -> Table:
    rows = tuple(
        (
            action.id,
            action.summary,
            str(action.place),
            f"@{action.actor.name}",
            action.approvers,
            format_rounded_duration(action.expires - ctx.now) if action.expires else "",
        )
        for action in actions[:_MAX_ROWS]
    )
    return Table(("Id", "What", "Where", "Asked by", "Waits for", "Still"), rows, total=len(actions))


def _build_buttons(actions: Sequence[ActionRecord]) -> Buttons:
    return Buttons(tuple(Button(f"Show {action.id}", f"approvals {action.id}") for action in actions[:_MAX_BUTTONS]))


def _build_headline(to_approve: int, own_requests: int) -> str:
    to_approve_text = (
        f"{to_approve} {'waits' if to_approve == 1 else 'wait'} for you" if to_approve else "Nothing waits for you"
    )
    own_requests_text = (
        f"{own_requests} of yours {'waits' if own_requests == 1 else 'wait'} for others" if own_requests else ""
    )
    return f"{to_approve_text}{', ' if own_requests_text else ''}{own_requests_text}."
