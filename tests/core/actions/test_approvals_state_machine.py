"""The approval state machine, explored exhaustively: the rules hold for every order of actions.

The whole pipeline runs on a fake cluster. A state is the action in the ledger plus the state of the cluster.
"""

import asyncio
import os
from collections.abc import Callable
from dataclasses import dataclass
from datetime import timedelta

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule
from rigs.bots.approval_rig import ApprovalRig, FakeObject, make_approval_policy, without_approver
from rigs.fakes.clock import SimulatedClock
from rigs.fakes.ledger import MemoryLedger, SharedMemory

from bot.core.ledger import ActionRecord, ActionState
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ApprovalRule

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
"""100,000 steps instead of 2,000."""

WITHIN = timedelta(minutes=10)
PEOPLE = ("alice", "alice-2", "bob", "dave", "carol")


def make_quorum_policy(quorum: int) -> Policy:
    """alice is among the approvers, under whatever account: it must not help her."""
    return make_approval_policy(approval_rule=ApprovalRule(("alice", "bob", "dave"), quorum=quorum, within=WITHIN))


@dataclass
class PendingActionModel:
    """One action that waits, and all that may happen to it. Steps are told apart by their names."""

    quorum: int

    def __post_init__(self) -> None:
        self.thing = FakeObject()
        self.memory = SharedMemory()
        self.policy = make_quorum_policy(self.quorum)
        ledger = MemoryLedger(self.memory)
        self.council = ApprovalRig(self.thing, self.policy, ledger=ledger, clock=SimulatedClock())
        self.action = ""
        self.drifted = False
        self.left = False  # bob left the group

    async def begin_action(self) -> None:
        self.action = await self.council.request_change()

    async def take_step(self, step: str) -> None:
        verb, _, who = step.partition(" ")
        match verb:
            case "approve" | "cancel":
                await self.council.says(f"{verb} {self.action}", by=who)
            case "deny":
                await self.council.says(f"deny {self.action} --reason no", by=who)
            case "drift":
                self.drifted = True
                self.thing.changes(image="myapp:v9")
            case "beside":
                self.thing.changes(replicas=self.thing.replicas + 1)
            case "leave":
                self.left = True
                self.council.set_policy(without_approver(self.policy, "bob"))
            case "late":
                self.memory.now += WITHIN.total_seconds()
            case "sweep":
                await self.council.run_maintenance()
        await self.check()

    async def record(self) -> ActionRecord:
        return await self.council.ledger.get_action(self.action)

    async def state(self) -> tuple[object, ...]:
        """Two rooms in one state have one future."""
        record = await self.record()
        votes = tuple(sorted(vote.actor.id for vote in record.votes))
        late = self.memory.now >= WITHIN.total_seconds()
        return record.state, votes, self.drifted, self.left, late, len(self.thing.writes)

    async def check(self) -> None:
        """What must hold in every state."""
        record = await self.record()
        records = await self.council.ledger.list_records()
        assert not self.council.bugs
        assert len(self.thing.writes) <= 1
        votes = {vote.actor.id for vote in record.votes}
        assert votes <= {"bob", "dave"}
        if self.thing.writes:
            assert len(votes) >= self.quorum
            assert [line.kind for line in records].count("STARTED") == 1
            assert record.state is ActionState.DONE
        final_records = [
            line for line in records if line.kind in {state.value.upper() for state in ActionState if state.is_final}
        ]
        assert sum(line.kind != "DENIED" or line.detail.startswith("denied") for line in final_records) <= 1


STEPS = (
    *(f"approve {who}" for who in PEOPLE),
    "deny bob",
    "deny carol",
    "cancel alice",
    "cancel bob",
    "drift",
    "beside",
    "leave",
    "late",
    "sweep",
)


@pytest.mark.parametrize("quorum", [1, 2])
async def test_approval_rules_are_kept_by_every_step_from_every_state(quorum: int) -> None:
    """Breadth first over all distinct states: each is reached by its shortest way, and every step is taken from it."""
    visited_states: set[tuple[object, ...]] = set()
    ends: set[ActionState] = set()
    waiting: list[tuple[str, ...]] = [()]
    while waiting:
        step_sequence = waiting.pop(0)
        room = None
        for step in STEPS:
            if room is None:
                room = PendingActionModel(quorum)
                await room.begin_action()
                for taken in step_sequence:
                    await room.take_step(taken)
            before = await room.state()
            await room.take_step(step)
            after = await room.state()
            ends.add((await room.record()).state)
            _check_transition(before, after)
            if after != before or step == "beside":  # otherwise the room serves the next step too
                room = None
            if after not in visited_states:
                visited_states.add(after)
                waiting.append((*step_sequence, step))
    assert {
        ActionState.PENDING,
        ActionState.DONE,
        ActionState.DENIED,
        ActionState.CANCELLED,
        ActionState.EXPIRED,
        ActionState.STALE,
    } <= ends
    assert len(visited_states) > 40


def _check_transition(before: tuple[object, ...], after: tuple[object, ...]) -> None:
    """What one step may not do: leave an ending, or begin after expiry, a drift, or the loss of a vote."""
    state, _, drifted, _, late, writes = before
    assert isinstance(state, ActionState)
    if state.is_final:
        assert after[0] is state
        assert after[5] == writes
    if after[5] != writes:
        assert not late
        assert not drifted


class ApprovalStateMachine(RuleBasedStateMachine):
    """Steps at random, on one action after the other."""

    @initialize(quorum=st.integers(1, 2))
    def begin_action(self, quorum: int) -> None:
        self.loop = asyncio.new_event_loop()
        self.room = PendingActionModel(quorum)
        self.run(self.room.begin_action)

    @rule(step=st.sampled_from(STEPS))
    def take_step(self, step: str) -> None:
        before = self.loop.run_until_complete(self.room.state())
        self.run(lambda: self.room.take_step(step))
        _check_transition(before, self.loop.run_until_complete(self.room.state()))

    @rule(steps=st.lists(st.sampled_from([step for step in STEPS if step.partition(" ")[2]]), min_size=2, max_size=6))
    def take_steps_at_once(self, steps: list[str]) -> None:
        async def together() -> None:
            await asyncio.gather(*(self.room.take_step(step) for step in steps))

        self.run(together)

    @invariant()
    def check_approval_invariants(self) -> None:
        self.run(self.room.check)

    def run(self, operation: Callable[[], object]) -> None:
        self.loop.run_until_complete(operation())

    def teardown(self) -> None:
        self.loop.close()


TestAnyOrder = ApprovalStateMachine.TestCase
TestAnyOrder.settings = settings(
    max_examples=2_000 if SOAK else 40, stateful_step_count=50, deadline=None, derandomize=not SOAK
)
