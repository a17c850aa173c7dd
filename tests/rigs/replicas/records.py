"""What replicas leave behind, compared: inbox, ledger, audit, outbox, posts, and the cluster's own audit log.

`find_unfinished` yields what is still to come, `find_inconsistencies` what must never be.
"""

import asyncio
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Final

from rigs.replicas.fleet import Fleet, Post
from sqlalchemy import select

from bot.core.codec import loads
from bot.core.errors import StoreUnavailable
from bot.core.ledger import ActionRecord, ActionState, AuditEntry
from bot.core.outbox import Message
from bot.core.reply import Progress, Tone
from bot.demo.server import EmbeddedCluster
from bot.runtime.wiring import SystemClock
from bot.store.audit import AuditChain
from bot.store.engine import open_store
from bot.store.tables import actions, inbox, outbox

ENDS_WITHIN: Final = 60.0
"""Seconds from the restart until all that was begun has its ending."""

_FINAL_EVENTS: Final = frozenset(state.value.upper() for state in ActionState if state.is_final)
_NEVER_WRITTEN: Final = frozenset(
    {ActionState.REFUSED, ActionState.DENIED, ActionState.CANCELLED, ActionState.EXPIRED, ActionState.STALE}
)
_RETRY_KIND: Final = "NOT NOW"  # the cluster did not answer for the approver: any number of times
_READ_COMMANDS: Final = ("status", "approvals")  # their answers may speak of what is still to come
_WRITES: Final = frozenset({"create", "update", "patch", "delete"})


@dataclass(frozen=True, slots=True)
class Records:
    """The database at one moment. `messages` is the newest text of each message, its version, and whether it waits."""

    inbox: dict[str, str]
    actions: tuple[ActionRecord, ...]
    entries: tuple[AuditEntry, ...]
    messages: dict[str, tuple[Message, int, bool]]


async def read_records(database: str) -> Records:
    """Raises StoreUnavailable."""
    store_context = open_store(
        database, owner="reader", lease=timedelta(seconds=1), outbox=True, clock=SystemClock(), readonly=True
    )
    async with store_context as store:
        assert isinstance(store.audit, AuditChain)
        async with store.audit.database.read() as connection:
            received = (await connection.execute(select(inbox.c.id, inbox.c.state))).all()
            begun = (await connection.execute(select(actions.c.content).order_by(actions.c.seq))).scalars().all()
            messages = (await connection.execute(select(outbox))).all()
        entries: list[AuditEntry] = []
        while more := await store.audit.list_entries(len(entries)):
            entries.extend(more)
    return Records(
        {row.id: row.state for row in received},
        tuple(loads(ActionRecord, content) for content in begun),
        tuple(entries),
        {row.key: (loads(Message, row.content), row.version, row.position is not None) for row in messages},
    )


async def wait_until_quiet(fleet: Fleet, within: float = ENDS_WITHIN, *, undecided: bool = False) -> Records:
    """`wait_until_settled`, when everything that is still to be asked has been, too."""

    def list_unacknowledged() -> list[str]:
        return [f"{fleet.unacknowledged} requests that nobody acknowledged"] if fleet.unacknowledged else []

    try:
        return await wait_until_settled(fleet.config.database, within, undecided=undecided, before=list_unacknowledged)
    except AssertionError as left:
        raise AssertionError(f"{left}\n{fleet.logs[-3000:]}") from None


async def wait_until_settled(
    database: str,
    within: float = ENDS_WITHIN,
    *,
    undecided: bool = False,
    before: Callable[[], Sequence[str]] = tuple,
) -> Records:
    """Wait until all that was asked is answered, ended and posted; fails with what is not.

    What nobody has decided on yet may wait on where it is asked for. `before` each look it is asked for what else is
    left: what is acknowledged during the look may not be seen by it.
    """
    loop = asyncio.get_running_loop()
    until = loop.time() + within
    while True:
        began = loop.time()
        left = list(before())
        try:
            records = await read_records(database)
            left += find_unfinished(records, undecided=undecided)
            if not left:
                return records
        except StoreUnavailable as error:
            left = [error.message]
        assert loop.time() < until, "\n".join([f"not ended after {within} s:", *left])
        # Who looks all the time takes the machine from those it waits for.
        await asyncio.sleep(max(0.1, 3 * (loop.time() - began)))


def find_unfinished(records: Records, *, undecided: bool = False) -> Iterator[str]:
    under_way = [
        action for action in records.actions if not (action.state.is_final or (undecided and action.state.is_undecided))
    ]
    yield from (f"request {key} is {state}" for key, state in records.inbox.items() if state != "done")
    yield from (f"{action_record.id} ({action_record.line}) is {action_record.state}" for action_record in under_way)
    yield from (f"message {key} is not posted" for key, (_, _, waits) in records.messages.items() if waits)


def find_inconsistencies(fleet: Fleet, records: Records) -> list[str]:
    """Whatever was lost, doubled, or told otherwise than it is."""
    return [
        *_find_lost(fleet, records),
        *check_endings(records),
        *check_writes(fleet.cluster, fleet.apps, records),
        *_check_messages(records, {post["key"]: post for post in fleet.posts}),
        *(line for line in fleet.logs.splitlines() if _is_a_bug(line)),
    ]


def _is_a_bug(line: str) -> bool:
    """Whether a line of the log tells of a bug. That a database is away, which a test has killed, is no bug."""
    away = "] does not work " in line or "] error ignored terminating <psycopg.AsyncPipeline [BAD]" in line
    return "Traceback" in line or ("error" in line and not away)


def _find_lost(fleet: Fleet, records: Records) -> Iterator[str]:
    for key, request in fleet.acknowledged.items():
        if key not in records.inbox:
            yield f"{request} was acknowledged and is lost"
        if key not in records.messages:
            yield f"{request} has no answer"
    for key, (message, _, _) in records.messages.items():
        is_vote = message.reply.headline.startswith("Counted.")  # one of several votes: the last one tells more
        # A question: its buttons are the way on. What is under way has a bar beside them.
        question = message.reply.buttons() and not any(isinstance(part, Progress) for part in message.reply.parts)
        if message.reply.tone is Tone.WAIT and not (
            is_vote or question or fleet.acknowledged[key].text.startswith(_READ_COMMANDS)
        ):
            yield f"the last word on {fleet.acknowledged[key]} is {message.reply.headline!r}"


def check_endings(records: Records) -> Iterator[str]:
    """Whatever has another ending than one, or another story in the audit than its own."""
    denied = Counter(
        (entry.record.actor.id, entry.record.line)
        for entry in records.entries
        if entry.record.kind == "DENIED" and not entry.record.action
    )
    yield from (f"{line} was denied {count} times" for line, count in denied.items() if count > 1)
    kinds: defaultdict[str, list[str]] = defaultdict(list)
    for entry in records.entries:
        if entry.record.action and entry.record.kind != _RETRY_KIND:
            kinds[entry.record.action].append(entry.record.kind)
    for action in records.actions:
        audit_kinds = kinds.pop(action.id, [])
        if audit_kinds != _list_expected_kinds(action):
            yield (
                f"{action.id} ({action.line}, {action.state}) is in the audit as {audit_kinds}, "
                f"not as {_list_expected_kinds(action)}"
            )
    yield from (f"{action} is in the audit and not in the ledger" for action in kinds)


def _list_expected_kinds(action: ActionRecord) -> list[str]:
    """What the audit has to tell of an action that has ended, in its order."""
    if action.state is ActionState.REFUSED and not action.card and not action.began:
        return ["DENIED"]  # at once, and nobody was asked
    return [
        *(["ASKED"] if action.approvers else []),
        *["APPROVED"] * len(action.votes),
        *(["BREAK-GLASS"] if action.break_glass else []),
        *(["STARTED"] if action.began else []),
        action.state.value.upper(),
        *(["REVIEWED"] if action.reviewed else []),
    ]


def check_writes(cluster: EmbeddedCluster, apps: Sequence[str], records: Records) -> Iterator[str]:
    """Whatever was written twice, without a record, or otherwise than its ending says, on one cluster."""
    bot_writes = [
        audit_entry
        for audit_entry in cluster.audit
        if audit_entry.verb in _WRITES
        and "/apis/apps/" in audit_entry.uri
        and not audit_entry.dry_run
        and audit_entry.code < 300
    ]
    times = Counter(audit_entry.audit_id for audit_entry in bot_writes)
    yield from (f"{audit_id} was written {count} times" for audit_id, count in times.items() if count > 1)
    by_id = {action.id: action for action in records.actions}
    recorded = {
        audit_id: by_id[entry.record.action]
        for entry in records.entries
        for audit_id in entry.record.audit_ids
        if entry.record.place.cluster == cluster.name
    }
    yield from (f"{audit_id} was written and never begun" for audit_id in times if audit_id not in recorded)
    for audit_id, action in recorded.items():
        was_written = audit_id in times
        if was_written and action.state in _NEVER_WRITTEN:
            yield f"{action.id} ({action.line}) is {action.state}, and it was written"
        # A Scale carries no id: where another scaled to the same number, nothing was left to write.
        if (
            not was_written
            and action.state in (ActionState.DONE, ActionState.FAILED)
            and action.command not in ("scale", "lock")
        ):
            yield f"{action.id} ({action.line}) is {action.state}, and it was not written: {action.result}"
        stopped = "I stopped watching" in action.result
        if action.state is ActionState.UNKNOWN and not stopped and not _has_other_writer(action, records):
            yield f"{action.id} ({action.line}) is left open, and nobody wrote there since: {action.result}"
    for app in apps:
        generation = cluster.store.get("deployments.apps", "shop", app)["metadata"]["generation"]
        written_to = sum(f"/deployments/{app}" in audit_entry.uri for audit_entry in bot_writes)
        if generation != 1 + written_to:
            yield f"{app} is at generation {generation} after {written_to} writes"


def _has_other_writer(action: ActionRecord, records: Records) -> bool:
    return any(
        other.id != action.id
        and other.state not in _NEVER_WRITTEN
        and bool(other.began and action.began and (other.ended is None or other.ended > action.began))
        for other in records.actions
        if {replace(target, subresource="") for target in other.targets}
        & {replace(target, subresource="") for target in action.targets}
    )


def _check_messages(records: Records, last: dict[str, Post]) -> Iterator[str]:
    for key, (message, version, _) in records.messages.items():
        post = last.get(key)
        if post is None or (post["version"], post["headline"]) != (version, message.reply.headline):
            yield f"the newest of {key} is {version} {message.reply.headline!r}, and posted was {post}"
    for action in records.actions:
        ended = [action.request] if action.began and action.state is not ActionState.STALE else []
        for key in dict.fromkeys((*ended, *([action.card] if action.card else []))):
            headline = records.messages[key][0].reply.headline
            if action.result not in headline and headline not in action.result:
                yield f"{action.id} ended as {action.result!r}, and {key} says {headline!r}"
