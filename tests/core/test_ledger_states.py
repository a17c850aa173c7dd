"""An action's state transitions lead to one ending, and the in-process ledger enforces them."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace

import pytest
from rigs.fakes.process_ledger import ProcessLedger
from rigs.fakes.store_values import action, record

from bot.core.errors import Stale, Unavailable
from bot.core.ledger import INITIAL_STATES, ActionRecord, ActionState, AuditRecord, can_transition
from bot.core.outbox import Message


def test_every_state_is_reached_and_has_a_way_to_an_ending() -> None:
    def after(states: frozenset[ActionState]) -> frozenset[ActionState]:
        further = states | {to for here in states for to in ActionState if can_transition(here, to)}
        return states if further == states else after(further)

    assert after(INITIAL_STATES) == set(ActionState)
    for state in ActionState:
        assert any(end.is_final for end in after(frozenset({state})))


def test_final_state_has_no_transition_and_no_owner() -> None:
    final_states = [state for state in ActionState if state.is_final]

    assert len(final_states) == 8
    assert not any(can_transition(end, to) for end in final_states for to in ActionState)
    assert not any(end.is_running for end in final_states)


def test_waiting_action_starts_or_ends_without_a_write_and_only_a_started_one_completes() -> None:
    states_after_write = {ActionState.FOLLOWING, ActionState.DONE, ActionState.FAILED, ActionState.UNKNOWN}

    assert {state for state in ActionState if state.is_undecided} == {ActionState.WAITING, ActionState.PENDING}
    for waiting in (ActionState.WAITING, ActionState.PENDING):
        assert not any(can_transition(waiting, to) for to in states_after_write)
    assert {here for here in ActionState if can_transition(here, ActionState.DONE)} == {
        ActionState.EXECUTING,
        ActionState.FOLLOWING,
    }


async def test_only_one_concurrent_transition_in_a_process_succeeds() -> None:
    ledger = ProcessLedger()
    waiting = await ledger.add_action(action(state=ActionState.WAITING))

    results = await asyncio.gather(
        *(ledger.advance_action(waiting, ActionState.EXECUTING, record()) for _ in range(32)), return_exceptions=True
    )

    assert sum(isinstance(result, ActionRecord) for result in results) == 1
    assert sum(isinstance(result, Stale) for result in results) == 31
    assert len(await ledger.list_records()) == 1


async def test_transition_from_an_outdated_state_fails() -> None:
    ledger = ProcessLedger()
    executing = await ledger.add_action(action())
    await ledger.advance_action(executing, ActionState.FOLLOWING)

    with pytest.raises(Stale, match="already following"):  # though an edge leads from there to DONE, too
        await ledger.advance_action(executing, ActionState.DONE, record("DONE"))

    assert await ledger.get_action("a1") == replace(executing, state=ActionState.FOLLOWING)


class FullDiskLedger(ProcessLedger):
    """Its records cannot be written."""

    async def append_record(self, record: AuditRecord, request: str = "", messages: Sequence[Message] = ()) -> None:
        raise Unavailable("The disk is full.")


async def test_without_its_record_an_action_neither_begins_nor_moves() -> None:
    ledger = FullDiskLedger()
    waiting = await ledger.add_action(action(state=ActionState.WAITING))

    with pytest.raises(Unavailable):
        await ledger.advance_action(waiting, ActionState.EXECUTING, record())
    with pytest.raises(Unavailable):
        await ledger.add_action(action("a2"), record())

    assert (await ledger.get_action("a1")).state is ActionState.WAITING
