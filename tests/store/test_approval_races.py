"""Many who decide at once, in several processes on one database: one decision each, and it is carried out once."""

import asyncio
import os
import random
from collections import Counter
from collections.abc import Sequence

import pytest
from rigs.bots.approval_rig import APPROVERS, ApprovalRig, FakeObject, make_approval_policy
from rigs.databases.stores import SqlStores
from rigs.fakes.clock import FakeClock

from bot.core.ledger import ActionState, AuditQuery

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
ACTIONS = 300 if SOAK else 24
CLICKS = 32
PROCESSES = 4
DRIFTS = 1_000 if SOAK else 60


class ApprovalRace:
    """One action, seen by several processes."""

    def __init__(self, sql: SqlStores, number: int, quorum: int = 1) -> None:
        self.thing = FakeObject()
        self.rooms = [
            ApprovalRig(
                self.thing,
                make_approval_policy(quorum=quorum),
                ledger=sql.of(f"process-{process}").ledger,
                clock=FakeClock(),
                name=f"{number}-{process}-",
            )
            for process in range(PROCESSES)
        ]
        self.action = ""

    async def request_change(self) -> None:
        self.action = await self.rooms[0].request_change()

    async def click_at_once(self, lines: Sequence[tuple[str, str]]) -> None:
        """Everybody at once, each in some process."""
        await asyncio.gather(
            *(
                self.rooms[at % PROCESSES].says(f"{verb} {self.action} --reason why", by=who)
                for at, (verb, who) in enumerate(lines)
            )
        )

    async def read_state(self) -> ActionState:
        return (await self.rooms[0].ledger.get_action(self.action)).state


@pytest.mark.parametrize("quorum", [1, 2])
async def test_only_one_of_many_concurrent_clicks_decides(sql: SqlStores, quorum: int) -> None:
    seeded = random.Random(quorum)  # noqa: S311 - a test that can be repeated
    cases = [ApprovalRace(sql, number, quorum) for number in range(ACTIONS)]
    became: Counter[ActionState] = Counter()
    for case in cases:
        await case.request_change()
        words = [(seeded.choice(["approve"] * 6 + ["deny"]), seeded.choice(APPROVERS)) for _ in range(CLICKS - 1)]
        await case.click_at_once(
            [*words, ("cancel", "alice")] if seeded.random() < 0.3 else [*words, ("approve", "bob")]
        )
        state = await case.read_state()
        became[state] += 1
        votes = (await case.rooms[0].ledger.get_action(case.action)).votes
        assert state is not ActionState.DONE or len({vote.actor.id for vote in votes}) == quorum == len(votes)
        assert len(case.thing.writes) == (1 if state is ActionState.DONE else 0)
        assert not any(room.bugs for room in case.rooms)

    decided = [
        line
        for line in await cases[0].rooms[0].ledger.list_records(AuditQuery(limit=1_000_000))
        if line.kind in ("STARTED", "DENIED", "CANCELLED")
    ]
    ends = [line for line in decided if line.kind != "DENIED" or line.detail.startswith("denied by")]
    assert set(became) <= {ActionState.DONE, ActionState.DENIED, ActionState.CANCELLED}
    assert sum(became.values()) == ACTIONS == len({line.action for line in ends}) == len(ends)
    assert became[ActionState.DONE] > 0
    assert became[ActionState.DENIED] > 0


async def test_late_approver_sees_the_decision(sql: SqlStores) -> None:
    for number, (verb, by, final_word) in enumerate((("cancel", "alice", "Cancelled"), ("deny", "bob", "Denied"))):
        case = ApprovalRace(sql, number)
        await case.request_change()

        answers = await asyncio.gather(*(room.says(f"{verb} {case.action} --reason why", by=by) for room in case.rooms))

        headline_counts = Counter(answer.reply.headline for answer in answers)
        already = f"{final_word.lower()} already ({final_word.lower()} by @{by}: why)"
        assert headline_counts == {
            f"{final_word}: Change myapp to v2. Nothing was changed.": 1,
            f"Change myapp to v2: this is {already}.": PROCESSES - 1,
        }


async def test_denial_is_not_lost_to_a_concurrent_vote(sql: SqlStores) -> None:
    for number in range(ACTIONS):
        case = ApprovalRace(sql, number, quorum=2)
        await case.request_change()

        await case.click_at_once([("approve", APPROVERS[0]), ("deny", APPROVERS[1])])

        assert await case.read_state() is ActionState.DENIED


async def test_action_never_runs_if_its_object_drifts_before_or_during_the_decision(sql: SqlStores) -> None:
    """A third of the drifts happen before the click, the others in the middle of it."""
    seeded = random.Random(7)  # noqa: S311 - a test that can be repeated
    for number in range(DRIFTS):
        case = ApprovalRace(sql, number)
        await case.request_change()
        after = 0 if number % 3 == 0 else seeded.randrange(1, 40)

        async def drifts(turns: int = after, thing: FakeObject = case.thing) -> None:
            for _ in range(turns):
                await asyncio.sleep(0)
            if not thing.writes:
                thing.changes(image="myapp:v9")

        if after == 0:
            await drifts()
        await asyncio.gather(case.click_at_once([("approve", "bob")]), *([drifts()] if after else []))
        wrote_onto_drift = case.thing.writes and case.thing.image == "myapp:v2" and case.thing.version > 2
        assert not wrote_onto_drift
        assert await case.read_state() in (ActionState.STALE, ActionState.DONE)
        assert (await case.read_state() is ActionState.DONE) == bool(case.thing.writes)
        if after == 0:
            assert await case.read_state() is ActionState.STALE


async def test_unrelated_change_does_not_invalidate_an_approval(sql: SqlStores) -> None:
    seeded = random.Random(8)  # noqa: S311 - a test that can be repeated
    for number in range(DRIFTS):
        case = ApprovalRace(sql, number)
        await case.request_change()
        concurrent_change: dict[str, int | str] = seeded.choice([{"replicas": 7}, {"ready": 0}, {"note": "argocd"}])

        async def wobbles(fields: dict[str, int | str] = concurrent_change, thing: FakeObject = case.thing) -> None:
            for _ in range(8):
                await asyncio.sleep(0)
                thing.changes(**fields)

        await asyncio.gather(case.click_at_once([("approve", "bob")]), wobbles())
        assert await case.read_state() is ActionState.DONE
        assert len(case.thing.writes) == 1
