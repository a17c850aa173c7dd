"""The ledger contract for waiting actions: votes, expiry and reviews."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.databases.stores import Stores, StoreView
from rigs.fakes.store_values import BOB, NOW, action, record

from bot.core.errors import DeadlinePassed, Stale
from bot.core.ledger import ActionRecord, ActionState, Vote


@pytest.fixture
def me(stores: Stores) -> StoreView:
    return stores.of("me")


async def add_waiting_action(
    me: StoreView, name: str, seconds: float, state: ActionState = ActionState.PENDING
) -> ActionRecord:
    """An action that waits for so long, by the clock of the database."""
    expires = await me.ledger.now() + timedelta(seconds=seconds)
    return await me.ledger.add_action(replace(action(name, state), request=f"r-{name}", expires=expires))


async def test_actions_that_wait_too_long_are_found_oldest_first(me: StoreView, stores: Stores) -> None:
    for name, seconds, state in (
        ("a1", 600, ActionState.PENDING),
        ("a2", 300, ActionState.WAITING),
        ("a3", 3_000, ActionState.PENDING),
    ):
        await add_waiting_action(me, name, seconds, state)
    await me.ledger.add_action(replace(action("a4"), expires=await me.ledger.now()))
    assert await me.ledger.list_overdue(9) == ()

    await stores.pass_time(700)

    assert [action_record.id for action_record in await me.ledger.list_overdue(9)] == ["a2", "a1"]
    assert [action_record.id for action_record in await me.ledger.list_overdue(1)] == ["a2"]
    assert [action_record.id for action_record in await me.ledger.list_pending(9)] == ["a3"]


async def test_expired_action_can_be_ended_but_not_voted_for_or_started(me: StoreView, stores: Stores) -> None:
    pending = await add_waiting_action(me, "a1", 60)
    await stores.pass_time(61)

    for to in (ActionState.PENDING, ActionState.EXECUTING):
        with pytest.raises(DeadlinePassed):
            await me.ledger.advance_action(pending, to, record())

    await me.ledger.advance_action(pending, ActionState.EXPIRED, record("EXPIRED"))


async def test_one_of_two_concurrent_votes_must_retry(stores: Stores) -> None:
    mine, others = stores.of("me"), stores.of("other")
    pending = await add_waiting_action(mine, "a1", 60)
    vote = Vote(BOB, NOW)

    voted = await mine.ledger.advance_action(replace(pending, votes=(vote,)), ActionState.PENDING, record("APPROVED"))

    with pytest.raises(Stale, match="at the same moment"):
        await others.ledger.advance_action(replace(pending, votes=(vote,)), ActionState.EXECUTING, record())
    stored_action = await others.ledger.get_action("a1")
    assert stored_action == voted
    assert stored_action.votes == (vote,)
    begun = await others.ledger.advance_action(
        stored_action, ActionState.EXECUTING, record(), before=record("APPROVED")
    )
    assert begun.state is ActionState.EXECUTING
    assert [line.kind for line in await mine.ledger.list_records()] == ["APPROVED", "APPROVED", "STARTED"]


async def test_decided_action_reports_its_state_to_later_callers(me: StoreView) -> None:
    pending = await add_waiting_action(me, "a1", 60)
    await me.ledger.advance_action(pending, ActionState.DENIED, record("DENIED"))

    with pytest.raises(Stale, match="already denied"):
        await me.ledger.advance_action(pending, ActionState.EXECUTING, record())


async def test_emergency_change_is_reviewed_once_after_it_ends(me: StoreView) -> None:
    begun = await me.ledger.add_action(
        replace(action("a1"), break_glass="fire"), record(), before=record("BREAK-GLASS")
    )
    assert [action_record.id for action_record in await me.ledger.list_unreviewed(9)] == ["a1"]
    done = await me.ledger.advance_action(begun, ActionState.DONE, record("DONE"))
    reviewed = replace(done, reviewed=Vote(BOB, NOW))

    with pytest.raises(Stale):
        await me.ledger.record_review(replace(begun, reviewed=Vote(BOB, NOW)), record("REVIEWED"))
    await me.ledger.record_review(reviewed, record("REVIEWED"))
    with pytest.raises(Stale):
        await me.ledger.record_review(reviewed, record("REVIEWED"))

    assert await me.ledger.list_unreviewed(9) == ()
    assert (await me.ledger.get_action("a1")).reviewed == Vote(BOB, NOW)
    assert [line.kind for line in await me.ledger.list_records()] == ["BREAK-GLASS", "STARTED", "DONE", "REVIEWED"]
