"""`approvals`: what waits for this person's approval, what of theirs waits for others', and what is to be reviewed."""

from collections.abc import Sequence
from typing import Annotated, Final

from bot.core.args import Arg, Args, Opt
from bot.core.command import Context, query
from bot.core.command_words import Keywords
from bot.core.errors import NotFound, UsageError
from bot.core.health.digest.subscribed import whole
from bot.core.ledger import ActionRecord, Span
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.reply import Button, Buttons, Note, Part, Reply, Table, Text, Tone, fields
from bot.core.text.durations import ago, span

_MOST: Final = 1000
_SHOWN: Final = 20
_BUTTONS: Final = 10


class ApprovalsArgs(Args):
    """What waits for you to approve, and what of yours waits for others."""

    id: Annotated[str, Arg(help="one action by its id or its app, with its change and its buttons", metavar="id")] = ""
    review: Annotated[bool, Opt(help="changes made with break-glass, to review", excludes=("id", "full"))] = False
    full: Annotated[bool, Opt(help="the change of one action, with the API server's defaults")] = False


@query(
    "approvals",
    examples=("approvals", "approvals 7k2m4q", "approvals --review"),
    open_to_all=True,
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
        return await _to_review(ctx)
    waiting = await ctx.ledger.pending(_MOST)
    to_give = [action for action in waiting if ctx.permissions.may_approve(action)]
    to_get = [action for action in waiting if action.actor.id == ctx.actor.id]
    if args.id:
        to_give, to_get = ([one for one in some if args.id in (one.id, *one.names)] for some in (to_give, to_get))
        if len(to_give) + len(to_get) < 2:
            return _one(ctx, args.id, (*to_give, *to_get))
    cut = _note_cut(waiting)
    if len(to_give) == 1 and not to_get:
        return ctx.permissions.card(to_give[0]).plus(*cut)
    if not to_give and not to_get:
        return Reply("Nothing waits for your approval, and none of your requests waits for one.", Tone.GOOD, cut)
    parts: list[Part] = []
    if to_give:
        parts += [Text("Waiting for you:"), _table(ctx, to_give), _buttons(to_give)]
    if to_get:
        parts += [Text("Your requests:"), _table(ctx, to_get), _buttons(to_get)]
    return Reply(_headline(len(to_give), len(to_get)), Tone.WAIT, (*parts, *cut))


def _note_cut(actions: Sequence[ActionRecord]) -> tuple[Note, ...]:
    note = Note(f"{NOT_EVERYTHING} Only the oldest {_MOST:,} requests were read.", Tone.WARN)
    return (note,) if len(actions) >= _MOST else ()


async def _show_full_change(ctx: Context, action_id: str) -> Reply:
    try:
        action = await ctx.ledger.action(action_id)
    except NotFound:
        action = None
    if action is None or not _may_read(ctx, action):
        raise NotFound(f"There is no action `{action_id}` that you may see.", hint="`audit` lists those that you may.")
    diffs = ctx.permissions.list_diffs(action, await ctx.ledger.records(Span(action=action.id)))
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
    places = {whole(action.place), *(whole(target.place) for target in action.targets)}
    audits = audit is not None and all(ctx.permissions.ruling(audit, place).allowed for place in places)
    return audits or ctx.permissions.may_approve(action)


async def _to_review(ctx: Context) -> Reply:
    unreviewed = await ctx.ledger.unreviewed(_MOST)
    due = [action for action in unreviewed if ctx.permissions.may_review(action)]
    if not due:
        return Reply("Nothing waits for your review.", Tone.GOOD, _note_cut(unreviewed))
    parts: list[Part] = []
    for action in due[:_SHOWN]:
        facts = fields(
            (
                ("By", f"@{action.actor.name}, {ago(action.created, ctx.now)}"),
                ("What", f"{action.summary} in {action.place}"),
                ("Why", action.break_glass),
                ("Ended", f"{action.state.value}: {action.result}" if action.state.final else "not yet"),
            )
        )
        ended = (Buttons((Button(f"Reviewed {action.id}", f"review {action.id}"),)),) if action.state.final else ()
        parts += [facts, *ended]
    left = (Text(f"{len(due) - _SHOWN} more."),) if len(due) > _SHOWN else ()
    times = "once" if len(due) == 1 else f"{len(due)} times"
    return Reply(f"Break-glass was used {times}; a review is due.", Tone.WARN, (*parts, *left, *_note_cut(unreviewed)))


def _one(ctx: Context, action_id: str, actions: Sequence[ActionRecord]) -> Reply:
    if not actions:
        raise NotFound(f"No action `{action_id}` waits for you or is yours.", hint="`approvals` lists those that do.")
    return ctx.permissions.card(actions[0])


def _table(ctx: Context, actions: Sequence[ActionRecord]) -> Table:
    rows = tuple(
        (
            action.id,
            action.summary,
            str(action.place),
            f"@{action.actor.name}",
            action.approvers,
            span(action.expires - ctx.now) if action.expires else "",
        )
        for action in actions[:_SHOWN]
    )
    return Table(("Id", "What", "Where", "Asked by", "Waits for", "Still"), rows, total=len(actions))


def _buttons(actions: Sequence[ActionRecord]) -> Buttons:
    return Buttons(tuple(Button(f"Show {action.id}", f"approvals {action.id}") for action in actions[:_BUTTONS]))


def _headline(to_give: int, to_get: int) -> str:
    given = f"{to_give} {'waits' if to_give == 1 else 'wait'} for you" if to_give else "Nothing waits for you"
    gotten = f"{to_get} of yours {'waits' if to_get == 1 else 'wait'} for others" if to_get else ""
    return f"{given}{', ' if gotten else ''}{gotten}."
