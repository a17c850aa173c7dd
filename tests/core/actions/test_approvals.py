"""Approvals through the chat: who may decide, the effect, and what requester and approver are told."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from rigs.bots.approval_rig import APPROVERS, PROD, ApprovalRig, FakeObject, make_approval_policy, make_change_action
from rigs.fakes.clock import SimulatedClock
from rigs.fakes.locks import MemoryLockStore

from bot.core.locks import ChangeLock, LockKind, build_put_write
from bot.core.people import Actor
from bot.core.plan import Absent, Risk
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ApprovalRule, BreakGlassRule, Gate


def make_rig(policy: Policy | None = None, **more: object) -> ApprovalRig:
    return ApprovalRig(FakeObject(), policy or make_approval_policy(), clock=SimulatedClock(), **more)


async def test_the_card_says_who_asked_for_what_who_decides_and_until_when() -> None:
    room = make_rig()

    card = (await room.says("change myapp --reason 'the cart is broken'")).text

    assert card.startswith("[wait] prod/shop Change myapp to v2 needs approval")
    assert "Asked by: @alice" in card
    assert "Reason: the cart is broken" in card
    assert "Waits for: @bob, @dave or @erin" in card
    assert "Until: " in card
    assert "- image: myapp:v1\n+ image: myapp:v2" in card
    assert "It is production." in card
    assert "@bob @dave @erin sre please decide." in card
    assert card.endswith("[Approve] [Deny] [Cancel]")
    assert room.fake_object.writes == []


async def test_approved_action_runs_as_the_requester_and_names_the_approver() -> None:
    room = make_rig()
    await room.request_change()

    answer = await room.clicks("Approve", by="bob")

    assert [(sent.image, sent.identity) for sent in room.fake_object.writes] == [("myapp:v2", "alice")]
    assert "@alice asked for this; approved by @bob." in answer.all_text
    assert answer.text.startswith("[good] prod/shop myapp is v2")
    assert room.card().startswith("[plain] prod/shop Change myapp to v2: approved by @bob")
    assert "Approved by: @bob" in room.card()
    assert "[Approve]" not in room.card()
    assert "Until: " not in room.card()
    assert "Waits for: " not in room.card()


@pytest.mark.parametrize("who", ["alice", "alice-2"])
async def test_requester_cannot_approve_their_own_request_under_any_account(who: str) -> None:
    room = make_rig(make_approval_policy(approval_rule=ApprovalRule((*APPROVERS, "alice"))))
    await room.request_change(by="alice")

    answer = await room.clicks("Approve", by=who)

    assert answer.reply.headline == "You requested this, so another person has to approve it."
    assert "Ask @bob, @dave or @erin." in answer.text
    assert room.fake_object.writes == []


async def test_request_from_a_second_account_cannot_be_approved_from_the_first() -> None:
    room = make_rig(make_approval_policy(approval_rule=ApprovalRule((*APPROVERS, "alice"))))
    await room.request_change(by="alice-2")

    assert "another person has to approve it" in (await room.clicks("Approve", by="alice")).text


async def test_non_approver_cannot_approve_and_sees_who_can() -> None:
    room = make_rig()
    await room.request_change()

    answer = await room.clicks("Approve", by="carol")

    assert answer.reply.headline == "You are not among those who may approve this."
    assert "Ask @bob, @dave or @erin." in answer.text
    assert (await room.ledger.list_records())[-1].kind == "DENIED"


async def test_quorum_counts_each_approver_once_and_the_last_vote_runs_the_action() -> None:
    room = make_rig(make_approval_policy(quorum=2))
    await room.request_change()

    first = await room.clicks("Approve", by="bob")
    again = await room.clicks("Approve", by="bob")

    assert first.reply.headline == "Counted. Change myapp to v2 needs 1 more."
    assert "Approved by: @bob" in room.card()
    assert again.reply.headline == "You approved this already."
    assert "It still needs 1 more." in again.text
    assert "It waits for @dave or @erin." in first.text
    assert room.fake_object.writes == []

    await room.clicks("Approve", by="erin")

    assert len(room.fake_object.writes) == 1
    assert "approved by @bob and @erin" in room.card()


async def test_every_gate_that_asks_must_be_satisfied() -> None:
    room = make_rig(
        make_approval_policy(Gate(approval_rule=ApprovalRule(("bob",))), Gate(approval_rule=ApprovalRule(("erin",))))
    )
    await room.request_change()

    await room.clicks("Approve", by="bob")
    assert room.fake_object.writes == []

    await room.clicks("Approve", by="erin")
    assert len(room.fake_object.writes) == 1


async def test_a_denial_needs_a_reason_and_ends_it_for_both() -> None:
    room = make_rig()
    action = await room.request_change()

    without_reason = await room.clicks("Deny", by="bob")
    answer = await room.clicks("Deny", by="bob", filled="not on a 'Friday'")
    late = await room.says(f"approve {action}", by="dave")

    assert "Say why" in without_reason.text
    assert answer.reply.headline == "Denied: Change myapp to v2. Nothing was changed."
    assert "@alice asked for this; denied by @bob: not on a 'Friday'" in answer.text
    assert "denied by @bob: not on a 'Friday'" in room.card()
    assert "[Approve]" not in room.card()
    assert late.reply.headline.startswith("Change myapp to v2: this is denied already (denied by @bob")
    assert room.fake_object.writes == []


async def test_only_an_approver_can_deny() -> None:
    room = make_rig()
    await room.request_change()

    assert "not among those who may approve" in (await room.clicks("Deny", by="carol", filled="no")).text
    assert "This is your own" in (await room.clicks("Deny", by="alice", filled="no")).text


async def test_only_the_requester_cancels() -> None:
    room = make_rig()
    action = await room.request_change()

    refused = await room.says(f"cancel {action}", by="bob")
    await room.clicks("Cancel", by="alice")

    assert "Only @alice, who asked for it" in refused.text
    assert room.card().startswith("[plain] prod/shop Change myapp to v2: cancelled by @alice")
    assert "already" in (await room.says(f"approve {action}", by="bob")).text


async def test_break_glass_overrides_a_lock_too() -> None:
    now = datetime.now(UTC)
    lock_store, carol = MemoryLockStore(), Actor("carol", "carol")
    lock = ChangeLock("", LockKind.LOCK, PROD, "myapp", carol, "moving the database", now, now + timedelta(hours=1))
    room = make_rig(replace(make_approval_policy(break_glass=[BreakGlassRule(("alice",))]), gates=()), locks=lock_store)
    await lock_store.apply(build_put_write(lock, Absent()), "l1")

    answer = await room.says("change myapp --break-glass 'the site is down'")

    assert "Overridden: myapp in prod/shop is locked by @carol" in answer.text
    assert len(room.fake_object.writes) == 1


async def test_a_reason_that_the_policy_wants_is_asked_for() -> None:
    room = make_rig(make_approval_policy(approval_rule=ApprovalRule(APPROVERS, reason=True)))

    asked = await room.says("change myapp")
    assert "want to know why" in asked.text

    card = await room.clicks("Say why", filled="it's broken")
    assert "Reason: it's broken" in card.text


async def test_request_with_too_few_possible_approvers_is_denied_at_once() -> None:
    room = make_rig(make_approval_policy(approval_rule=ApprovalRule(("alice", "bob"), quorum=2)))

    answer = await room.says("change myapp")

    assert answer.reply.headline.startswith("This needs the approval of 2 others, and the policy names too few")


async def test_on_call_goes_back_to_the_last_good_revision_alone_where_the_policy_says_so() -> None:
    approval_rule = ApprovalRule(APPROVERS, undo_alone=("alice",))
    thing = FakeObject()
    back = ApprovalRig(
        thing,
        make_approval_policy(approval_rule=approval_rule),
        clock=SimulatedClock(),
        action=make_change_action(thing, restores=True),
    )
    forth = ApprovalRig(
        thing,
        make_approval_policy(approval_rule=approval_rule),
        clock=SimulatedClock(),
        action=make_change_action(thing),
    )

    await forth.says("change myapp")
    assert thing.writes == []

    await back.says("change myapp", by="carol")
    assert thing.writes == []

    await back.says("change myapp", by="alice")
    assert len(thing.writes) == 1


async def test_emergency_change_runs_at_once_is_announced_and_needs_a_review() -> None:
    room = make_rig(make_approval_policy(break_glass=[BreakGlassRule(("alice",))]))

    answer = await room.says("change myapp --break-glass 'the site is down'")
    kinds = [record.kind for record in await room.ledger.list_records()]

    assert len(room.fake_object.writes) == 1
    assert "BREAK-GLASS by @alice, without approval: the site is down." in answer.text
    assert "@bob @dave @erin" in answer.text
    assert kinds == ["BREAK-GLASS", "STARTED", "DONE"]
    assert "Nothing waits for your review" in (await room.says("approvals --review", by="alice")).text
    assert "the site is down" in (await room.says("approvals --review", by="bob")).text

    own = await room.says("review a1", by="alice")
    first = await room.clicks("Reviewed a1", by="bob")
    second = await room.says("review a1", by="dave")

    assert "Another person has to review" in own.text
    assert first.reply.headline == "Reviewed: Change myapp to v2."
    assert "@bob has reviewed this already" in second.text
    assert "Nothing waits for your review" in (await room.says("approvals --review", by="bob")).text


async def test_emergency_change_without_the_right_is_refused_with_the_next_step() -> None:
    room = make_rig(make_approval_policy(break_glass=[BreakGlassRule(("carol",))]))

    answer = await room.says("change myapp --break-glass 'the site is down'")

    assert answer.reply.headline == "You may not use break-glass in prod/shop."
    assert "Run it without `--break-glass`" in answer.text
    assert room.fake_object.writes == []


async def test_emergency_flag_is_unused_if_nothing_blocks_the_change() -> None:
    room = make_rig(replace(make_approval_policy(break_glass=[BreakGlassRule(("alice",))]), gates=()))

    answer = await room.says("change myapp --break-glass 'hurry'")

    assert "break-glass was not needed" in answer.text
    assert "Nothing waits for your review" in (await room.says("approvals --review", by="bob")).text


async def test_approvals_lists_requests_to_decide_and_own_requests() -> None:
    room = make_rig()
    action = await room.request_change("change myapp v5", by="carol")
    await room.request_change("change myapp v6", by="alice")

    both = (await room.says("approvals", by="dave")).text
    hers = (await room.says("approvals", by="carol")).text
    none = (await room.says("approvals", by="alice-2")).text
    detail_text = (await room.says(f"approvals {action}", by="dave")).text
    foreign = (await room.says(f"approvals {action}", by="alice")).text

    assert "2 wait for you." in both
    assert "Nothing waits for you, 1 of yours waits for others." in hers
    assert "Change myapp to v5" in hers
    assert "1 of yours" in none
    assert "+ image: myapp:v5" in detail_text
    assert "[Approve] [Deny]" in detail_text
    assert "No action" in foreign


async def test_dangerous_change_without_approvers_is_confirmed_and_the_card_loses_its_buttons() -> None:
    thing = FakeObject()
    rules = make_approval_policy(Gate(from_risk=Risk.DANGER, reason="It takes something out of service."))
    room = ApprovalRig(thing, rules, clock=SimulatedClock(), action=make_change_action(thing, risk=Risk.DANGER))
    await room.request_change()

    refused = await room.clicks("Confirm", by="bob")
    await room.clicks("Confirm", by="alice")

    assert "This button is for the person who asked." in refused.text
    assert len(thing.writes) == 1
    assert "confirmed by @alice" in room.card()
    assert "[Confirm]" not in room.card()
