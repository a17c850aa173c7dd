"""What every ledger does, on every store: an action's life, its record and what is said of it, all or nothing."""

import asyncio
from dataclasses import replace

import pytest
from rigs.databases.stores import MORE_THAN_A_LEASE, MOST_OF_A_LEASE, Stores, StoreView
from rigs.fakes.store_values import ALICE, MYAPP, NOW, action, message, record, request, to_scale_ref

from bot.core.errors import NotFound, Stale, SteersmanError, Superseded
from bot.core.ledger import (
    INITIAL_STATES,
    ActionRecord,
    ActionState,
    RevisionOutcome,
    RevisionRecord,
    can_transition,
    find_last_revision_record,
)
from bot.core.reply import Button, Style


@pytest.fixture
def me(stores: Stores) -> StoreView:
    return stores.of("me")


@pytest.fixture
def you(stores: Stores) -> StoreView:
    return stores.of("you")


async def test_an_action_is_read_back_whole(me: StoreView) -> None:
    begun = replace(
        action("a1", ActionState.EXECUTING, MYAPP), resume_state='{"big": true}', summary="Größe \0 und \ud800 halb"
    )

    assert await me.ledger.add_action(begun) == begun
    assert await me.ledger.get_action("a1") == begun


async def test_state_change_is_stored_with_its_record_and_its_message(me: StoreView) -> None:
    begun = await me.ledger.add_action(action(), record("STARTED"), [message("Deploying.")])

    moved = await me.ledger.advance_action(
        replace(begun, result="rolled out"), ActionState.DONE, record("DONE"), [message("Done.")]
    )

    assert moved == replace(begun, state=ActionState.DONE, result="rolled out") == await me.ledger.get_action("a1")
    assert [line.kind for line in await me.ledger.list_records()] == ["STARTED", "DONE"]
    assert [(out.message, out.version) for out in await me.outbox.claim_due(9)] == [(message("Done."), 2)]


async def test_action_cannot_begin_in_an_intermediate_state(me: StoreView) -> None:
    for state in set(ActionState) - INITIAL_STATES:
        with pytest.raises(ValueError, match="no action begins"):
            await me.ledger.add_action(action(state=state))


async def test_only_one_concurrent_state_change_succeeds(stores: Stores) -> None:
    waiting = await stores.of("p0").ledger.add_action(action(state=ActionState.WAITING))

    results = await asyncio.gather(
        *(
            stores.of(f"p{n % 4}").ledger.advance_action(waiting, ActionState.EXECUTING, record(), [message(f"by {n}")])
            for n in range(32)
        ),
        return_exceptions=True,
    )

    assert sum(isinstance(result, ActionRecord) for result in results) == 1
    assert sum(isinstance(result, Stale) for result in results) == 31
    assert len(await stores.of("p0").ledger.list_records()) == 1
    [out] = await stores.of("p0").outbox.claim_due(9)
    assert out.version == 1


async def test_state_change_from_a_stale_state_is_refused(me: StoreView) -> None:
    executing = await me.ledger.add_action(action())
    await me.ledger.advance_action(executing, ActionState.FOLLOWING)

    with pytest.raises(Stale, match="already following"):  # though an edge leads from there to DONE, too
        await me.ledger.advance_action(executing, ActionState.DONE, record("DONE"), [message()])

    assert await me.ledger.list_records() == ()
    assert await me.outbox.claim_due(9) == ()


async def test_an_action_moves_along_its_edges_only(me: StoreView) -> None:
    for state in ActionState:
        brought = await create_action_in_state(me, state)
        for to in ActionState:
            if not can_transition(state, to):
                with pytest.raises(Stale):
                    await me.ledger.advance_action(brought, to)
        assert await me.ledger.get_action(brought.id) == brought


async def create_action_in_state(me: StoreView, state: ActionState) -> ActionRecord:
    """An action in this state."""
    if state in INITIAL_STATES:
        return await me.ledger.add_action(action(state, state))
    before = next(beginning for beginning in INITIAL_STATES if can_transition(beginning, state))
    return await me.ledger.advance_action(await me.ledger.add_action(action(state, before)), state)


async def test_unknown_action_is_not_found(me: StoreView) -> None:
    with pytest.raises(NotFound, match="There is no action `zz`"):
        await me.ledger.get_action("zz")
    with pytest.raises(NotFound, match="There is no action `zz`"):
        await me.ledger.advance_action(action("zz"), ActionState.DONE)


async def test_worker_with_an_expired_lease_is_taken_over_and_refused_further_steps(
    stores: Stores, me: StoreView, you: StoreView
) -> None:
    mine = await me.ledger.add_action(action(request="r1"), record(), [message("Deploying.")])
    assert await you.ledger.claim_orphans(9) == ()

    await stores.pass_time(MORE_THAN_A_LEASE)
    [theirs] = await you.ledger.claim_orphans(9)

    assert theirs == replace(mine, epoch=1) == await me.ledger.get_action("a1")
    with pytest.raises(Superseded):
        await me.ledger.confirm_lease(mine)
    with pytest.raises(Superseded):
        await me.ledger.advance_action(mine, ActionState.DONE, record("DONE"), [message("Mine.")])
    with pytest.raises(Superseded):
        await me.outbox.post(message("Mine."))
    await you.ledger.confirm_lease(theirs)
    await you.outbox.post(message("Yours."))
    await you.ledger.advance_action(theirs, ActionState.DONE, record("DONE"), [message("Yours: done.")])
    with pytest.raises(Superseded):  # the last word stays the last
        await me.outbox.post(message("Still mine."))
    assert [line.kind for line in await me.ledger.list_records()] == ["STARTED", "DONE"]
    assert [out.message for out in await me.outbox.claim_due(9)] == [message("Yours: done.")]


async def test_a_lease_that_is_renewed_or_held_does_not_run_out(stores: Stores, me: StoreView, you: StoreView) -> None:
    renewed, held, left = [await me.ledger.add_action(action(name)) for name in ("a1", "a2", "a3")]

    await stores.pass_time(MOST_OF_A_LEASE)
    await me.ledger.renew_leases(["a1", "nobody's"])
    await me.ledger.confirm_lease(held)
    await you.ledger.renew_leases(["a3"])  # not theirs to renew
    await stores.pass_time(MOST_OF_A_LEASE)

    assert await you.ledger.claim_orphans(9) == (replace(left, epoch=1),)
    await me.ledger.confirm_lease(renewed)


async def test_expired_lease_stays_with_its_holder_until_taken(stores: Stores, me: StoreView, you: StoreView) -> None:
    mine = await me.ledger.add_action(action())
    await stores.pass_time(MORE_THAN_A_LEASE)

    await me.ledger.confirm_lease(mine)

    assert await you.ledger.claim_orphans(9) == ()
    await me.ledger.advance_action(mine, ActionState.DONE)


async def test_released_action_is_claimed_at_once(me: StoreView, you: StoreView) -> None:
    mine = await me.ledger.add_action(action())

    assert await me.ledger.release_lease(mine)

    assert await you.ledger.claim_orphans(9) == (replace(mine, epoch=1),)
    assert await me.ledger.release_lease(mine)  # too late, and no harm to whoever has it now
    assert await me.ledger.claim_orphans(9) == ()


async def test_waiting_and_ended_actions_are_not_orphans(stores: Stores, me: StoreView, you: StoreView) -> None:
    await me.ledger.add_action(action("a1", ActionState.WAITING))
    await me.ledger.add_action(action("a2", ActionState.REFUSED))
    await me.ledger.advance_action(await me.ledger.add_action(action("a3")), ActionState.DONE)
    await stores.pass_time(MORE_THAN_A_LEASE)

    assert await you.ledger.claim_orphans(9) == ()
    for gone in ("a1", "a2", "a3"):
        with pytest.raises(Superseded):
            await me.ledger.confirm_lease(await me.ledger.get_action(gone))


async def test_an_orphan_has_one_new_holder_however_many_look(stores: Stores, me: StoreView) -> None:
    for number in range(20):
        await me.ledger.add_action(action(f"a{number}"))
    await stores.pass_time(MORE_THAN_A_LEASE)

    taken = await asyncio.gather(*(stores.of(f"p{n}").ledger.claim_orphans(3) for n in range(16)))

    ids = [action_record.id for some in taken for action_record in some]
    assert len(ids) == len(set(ids)) <= 20
    assert all(len(some) <= 3 for some in taken)
    rest = await me.ledger.claim_orphans(20)
    assert len(ids) + len(rest) == 20


async def test_beginning_answers_the_request_once(stores: Stores, me: StoreView, you: StoreView) -> None:
    await me.inbox.accept([request("r1")])
    await me.inbox.claim(9)

    await me.ledger.add_action(action("a1", request="r1"))
    await stores.pass_time(MORE_THAN_A_LEASE)

    assert await you.inbox.claim(9) == ()
    with pytest.raises(Superseded):
        await me.ledger.add_action(action("a2", request="r1"), record(), [message()])
    with pytest.raises(NotFound):
        await me.ledger.get_action("a2")
    assert await me.ledger.list_records() == ()


async def test_a_request_that_another_has_taken_over_begins_nothing(
    stores: Stores, me: StoreView, you: StoreView
) -> None:
    await me.inbox.accept([request("r1")])
    await me.inbox.claim(9)
    await stores.pass_time(MORE_THAN_A_LEASE)
    await you.inbox.claim(9)

    with pytest.raises(Superseded):
        await me.ledger.add_action(action("a1", ActionState.EXECUTING, MYAPP, request="r1"), record(), [message()])
    with pytest.raises(Superseded):
        await me.outbox.post(message("Mine."))

    assert await me.ledger.list_changes(MYAPP) == ()
    await you.ledger.add_action(action("a1", request="r1"), record(), [message("Yours.")])
    assert [out.message for out in await you.outbox.claim_due(9)] == [message("Yours.")]


async def test_the_click_that_confirms_an_action_is_answered_by_it(
    stores: Stores, me: StoreView, you: StoreView
) -> None:
    await me.inbox.accept([request("r1"), request("click")])
    await me.inbox.claim(1)
    waiting = await me.ledger.add_action(action("a1", ActionState.WAITING, request="r1"))
    await you.inbox.claim(1)

    with pytest.raises(Superseded):  # it is the other's click
        await me.ledger.advance_action(replace(waiting, request="click"), ActionState.EXECUTING)
    executing = await you.ledger.advance_action(replace(waiting, request="click"), ActionState.EXECUTING)

    await you.ledger.advance_action(executing, ActionState.DONE)
    await stores.pass_time(MORE_THAN_A_LEASE)
    assert await me.inbox.claim(9) == ()


async def test_a_record_of_no_action_answers_its_request_and_says_so(
    stores: Stores, me: StoreView, you: StoreView
) -> None:
    await me.inbox.accept([request("r1"), request("r2")])
    await me.inbox.claim(9)

    await me.ledger.append_record(record("DENIED"), "r1", [message("You may not.")])
    await stores.pass_time(MORE_THAN_A_LEASE)
    assert [request.id for request in await you.inbox.claim(9)] == ["r2"]
    with pytest.raises(Superseded):
        await me.ledger.append_record(record("DENIED"), "r2", [message("Nor this.", "r2")])

    assert [line.kind for line in await me.ledger.list_records()] == ["DENIED"]
    assert [out.message for out in await me.outbox.claim_due(9)] == [message("You may not.")]


async def test_the_changes_of_an_object_are_those_that_wrote_to_it_its_scale_included(me: StoreView) -> None:
    await me.ledger.add_action(action("a1", ActionState.EXECUTING, MYAPP))
    await me.ledger.add_action(action("a2", ActionState.EXECUTING, to_scale_ref(MYAPP), MYAPP))
    await me.ledger.add_action(action("a3", ActionState.EXECUTING, replace(MYAPP, name="other")))
    await me.ledger.add_action(action("a4", ActionState.EXECUTING, replace(MYAPP, cluster="prod"), to_scale_ref(MYAPP)))

    assert [action_record.id for action_record in await me.ledger.list_changes(MYAPP)] == ["a1", "a2", "a4"]
    assert [action_record.id for action_record in await me.ledger.list_changes(to_scale_ref(MYAPP))] == [
        "a1",
        "a2",
        "a4",
    ]
    assert await me.ledger.list_changes(replace(MYAPP, namespace="elsewhere")) == ()


async def test_rollout_outcomes_are_listed_per_workload_newest_last(me: StoreView) -> None:
    expected_records = [
        RevisionRecord("u1", "rs-1", revision_outcome, NOW, ALICE, "a1")
        for revision_outcome in (RevisionOutcome.HEALTHY_BEFORE, RevisionOutcome.ROLLED_OUT)
    ]
    for revision_record in (*expected_records, RevisionRecord("u2", "rs-1", RevisionOutcome.FAILED, NOW)):
        await me.ledger.record_revision(revision_record)

    revision_records = await me.ledger.list_revision_records("u1")

    assert revision_records == tuple(expected_records)
    assert find_last_revision_record(revision_records, "rs-1") == expected_records[-1]
    assert find_last_revision_record(revision_records, "rs-9") is None
    assert await me.ledger.list_revision_records("u9") == ()


async def test_the_same_button_of_a_message_keeps_its_id_and_others_get_theirs(me: StoreView, you: StoreView) -> None:
    first, other_line, twice = await me.ledger.store_buttons(
        (Button("Undo", "undo myapp"), Button("Undo", "undo search"), Button("Undo", "undo myapp")), "r1"
    )
    (again,) = await you.ledger.store_buttons((Button("Undo", "undo myapp", Style.DANGER),), "r1")
    (of_another,) = await me.ledger.store_buttons((Button("Undo", "undo myapp"),), "r2")

    assert first == twice
    assert first.id == again.id
    assert await me.ledger.get_button(first.id) == again
    assert len({first.id, of_another.id, other_line.id}) == 3


async def test_unknown_button_is_not_found(me: StoreView) -> None:
    with pytest.raises(NotFound, match="no longer known"):
        await me.ledger.get_button("r9.1")


async def test_an_action_whose_step_is_refused_is_as_it_was(me: StoreView) -> None:
    begun = await me.ledger.add_action(action(state=ActionState.WAITING))

    with pytest.raises(SteersmanError):
        await me.ledger.advance_action(begun, ActionState.DONE, record("DONE"), [message()])

    assert await me.ledger.get_action("a1") == begun
    assert await me.ledger.list_records() == ()
    assert await me.outbox.claim_due(9) == ()


async def test_stale_worker_does_not_overwrite_anothers_card(stores: Stores, me: StoreView, you: StoreView) -> None:
    await me.inbox.accept([request("r1")])
    await me.inbox.claim(1)
    await stores.pass_time(MORE_THAN_A_LEASE)
    await you.inbox.claim(1)
    await you.ledger.add_action(action("a1", ActionState.WAITING, request="r1"), None, [message("Confirm?")])

    with pytest.raises(Superseded):
        await me.outbox.post(message("It took too long."))

    assert [out.message for out in await you.outbox.claim_due(9)] == [message("Confirm?")]


async def test_pending_write_is_known_to_the_worker_that_takes_over(
    stores: Stores, me: StoreView, you: StoreView
) -> None:
    mine = await me.ledger.add_action(action())
    await me.ledger.confirm_lease(replace(mine, prior_action_ids=("a0",)))
    await stores.pass_time(MORE_THAN_A_LEASE)

    [theirs] = await you.ledger.claim_orphans(9)

    assert (theirs.prior_action_ids, theirs.epoch) == (("a0",), 1)
