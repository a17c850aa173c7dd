"""What happens while an action waits for approval: each has one ending, and both sides are told."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

from rigs.bots.approval_rig import (
    APPROVERS,
    PROD,
    ApprovalRig,
    FakeObject,
    make_approval_policy,
    make_change_action,
    without_approver,
)
from rigs.bots.chat import as_text
from rigs.fakes.clock import SimulatedClock
from rigs.fakes.ledger import MemoryLedger, SharedMemory
from rigs.fakes.locks import MemoryLockStore

from bot.core.errors import Unavailable
from bot.core.ledger import ActionState
from bot.core.locks import ChangeLock, LockKind, build_delete_write, build_put_write
from bot.core.people import Actor
from bot.core.plan import Absent, Risk
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ApprovalRule, BreakGlassRule, Gate, Grant


def make_rig(policy: Policy | None = None, **more: object) -> ApprovalRig:
    return ApprovalRig(FakeObject(), policy or make_approval_policy(), clock=SimulatedClock(), **more)


async def test_undecided_request_expires_by_the_database_clock() -> None:
    memory, clock = SharedMemory(), SimulatedClock()
    room = make_rig(
        make_approval_policy(approval_rule=ApprovalRule(APPROVERS, within=timedelta(minutes=10))),
        ledger=MemoryLedger(memory),
    )
    action = await room.request_change()

    clock.at += timedelta(hours=1)  # the clock of this process is an hour off
    memory.now = 599.0
    await room.run_maintenance()
    assert (await room.ledger.get_action(action)).state is ActionState.PENDING

    memory.now = 600.0
    late = await room.says(f"approve {action}", by="bob")
    await room.run_maintenance()

    assert late.reply.headline == "Change myapp to v2: this request has expired."
    assert (await room.ledger.get_action(action)).state is ActionState.EXPIRED
    assert "nobody decided in time" in room.card()
    expiry_text = as_text(room.recorder.messages["r1~expired"][-1])
    assert "@alice asked for it; it waited for @bob, @dave or @erin." in expiry_text
    assert room.fake_object.writes == []


async def test_an_approver_who_left_the_group_meanwhile_does_not_approve() -> None:
    room = make_rig()
    await room.request_change()
    room.set_policy(without_approver(make_approval_policy(), "bob"))

    assert "not among those who may approve" in (await room.clicks("Approve", by="bob")).text
    assert len(room.fake_object.writes) == 0

    await room.clicks("Approve", by="dave")
    assert len(room.fake_object.writes) == 1


async def test_vote_is_dropped_when_its_approver_leaves_the_group() -> None:
    room = make_rig(make_approval_policy(quorum=2))
    await room.request_change()
    await room.clicks("Approve", by="bob")
    room.set_policy(without_approver(make_approval_policy(quorum=2), "bob"))

    answer = await room.clicks("Approve", by="dave")

    assert answer.reply.headline == "Counted. Change myapp to v2 needs 1 more."
    assert "The approval of @bob no longer counts" in answer.text
    assert "Approved by: @dave\n" in room.card()
    assert "Waits for: @erin\n" in room.card()
    assert room.fake_object.writes == []


async def test_request_does_not_run_after_the_requester_loses_the_right() -> None:
    room = make_rig()
    action = await room.request_change()
    rules = make_approval_policy()
    room.set_policy(replace(rules, grants=(Grant(("carol", *APPROVERS), "deployer"),)))

    answer = await room.clicks("Approve", by="bob")

    assert "this is no longer permitted to @alice" in answer.text
    assert "no longer permitted" in room.card()
    assert (await room.ledger.get_action(action)).state is ActionState.REFUSED
    assert room.fake_object.writes == []


async def test_requester_reruns_a_request_that_no_longer_needs_approval() -> None:
    room = make_rig()
    action = await room.request_change()
    room.set_policy(replace(make_approval_policy(), gates=()))

    answer = await room.clicks("Approve", by="bob")

    assert "the policy has changed and no longer requires an approval for this" in answer.text
    assert (await room.ledger.get_action(action)).state is ActionState.STALE
    assert "[Ask again]" in answer.text

    await room.clicks("Ask again", by="alice")
    assert len(room.fake_object.writes) == 1


async def test_a_change_of_what_was_planned_makes_it_stale_and_shows_what_it_would_be_now() -> None:
    room = make_rig()
    action = await room.request_change()
    room.fake_object.changes(image="myapp:v9")

    answer = await room.clicks("Approve", by="bob")

    assert "the change is no longer the one that was shown" in answer.text
    assert "- image: myapp:v9\n+ image: myapp:v2" in answer.text
    assert "- image: myapp:v1\n+ image: myapp:v2" in room.card()
    assert (await room.ledger.get_action(action)).state is ActionState.STALE
    assert room.fake_object.writes == []


async def test_unrelated_change_keeps_the_request_valid() -> None:
    room = make_rig()
    await room.request_change()
    room.fake_object.changes(replicas=9, ready=1, note="somebody's")

    await room.clicks("Approve", by="bob")

    assert len(room.fake_object.writes) == 1


async def test_a_cluster_that_is_down_at_the_approval_counts_nothing_and_it_waits_on() -> None:
    room = make_rig()
    action = await room.request_change()
    room.fake_object.fails = Unavailable("prod cannot be reached.")

    answer = await room.clicks("Approve", by="bob")

    assert answer.reply.headline == "Change myapp to v2: not now. prod cannot be reached."
    assert "Your decision was not counted: press again before" in answer.text
    assert "@bob would have approved, but not now: prod cannot be reached." in room.card()
    assert "[Approve]" in room.card()
    assert (await room.ledger.get_action(action)).votes == ()

    room.fake_object.fails = None
    await room.clicks("Approve", by="bob")
    assert len(room.fake_object.writes) == 1


async def test_request_keeps_waiting_if_its_app_was_locked_meanwhile() -> None:
    now = datetime.now(UTC)
    lock_store, carol = MemoryLockStore(), Actor("carol", "carol")
    lock = ChangeLock("", LockKind.LOCK, PROD, "myapp", carol, "moving the database", now, now + timedelta(hours=1))
    room = make_rig(locks=lock_store)
    action = await room.request_change()
    await lock_store.apply(build_put_write(lock, Absent()), "l1")

    answer = await room.clicks("Approve", by="bob")
    new_answer = await room.says("change myapp v3", by="alice")

    assert "not now. myapp in prod/shop is locked by @carol until" in answer.text
    assert "@bob would have approved, but not now: myapp in prod/shop is locked by @carol" in room.card()
    assert (await room.ledger.get_action(action)).state is ActionState.PENDING
    assert "is locked by @carol" in new_answer.reply.headline
    assert room.fake_object.writes == []
    [change_lock] = await lock_store.list_active()
    await lock_store.apply(build_delete_write(change_lock), "l2")

    await room.clicks("Approve", by="bob")
    assert len(room.fake_object.writes) == 1


async def test_a_vote_by_what_turns_out_to_be_an_account_of_the_requester_counts_no_more() -> None:
    rules = make_approval_policy(quorum=2)
    room = make_rig(rules)
    await room.request_change()
    await room.clicks("Approve", by="bob")
    alice, _, *others = rules.people
    room.set_policy(replace(rules, people=(replace(alice, accounts=("alice-2", "bob")), *others)))

    answer = await room.clicks("Approve", by="dave")

    assert answer.reply.headline == "Counted. Change myapp to v2 needs 1 more."
    assert room.fake_object.writes == []


async def test_request_that_became_dangerous_does_not_run_on_earlier_votes() -> None:
    two = Gate(from_risk=Risk.DANGER, approval_rule=ApprovalRule(APPROVERS, quorum=2), reason="It is precious.")
    room = make_rig(make_approval_policy(Gate(approval_rule=ApprovalRule(APPROVERS), reason="It is production."), two))
    action = await room.request_change()
    room.fake_object.changes(precious=True)

    answer = await room.clicks("Approve", by="bob")

    assert "the approval rules have changed since it was requested" in answer.text
    assert (await room.ledger.get_action(action)).state is ActionState.STALE
    assert room.fake_object.writes == []


async def test_dropped_vote_is_not_listed_among_the_approvals() -> None:
    room = make_rig(make_approval_policy(quorum=2))
    action = await room.request_change()
    await room.clicks("Approve", by="bob")
    room.set_policy(without_approver(make_approval_policy(quorum=2), "bob"))
    await room.clicks("Approve", by="dave")

    answer = await room.clicks("Approve", by="erin")

    assert "approved by @dave and @erin" in answer.all_text
    assert "@bob" not in (await room.ledger.get_action(action)).approved_by
    assert len(room.fake_object.writes) == 1


async def test_on_call_acts_alone_also_where_too_few_others_could_agree() -> None:
    approval_rule = ApprovalRule(("bob", "dave"), quorum=2, undo_alone=("dave",))
    room = make_rig(
        make_approval_policy(approval_rule=approval_rule, break_glass=[BreakGlassRule(("dave",))]), action=None
    )

    assert "names too few who could give it" in (await room.says("change myapp", by="dave")).text
    assert room.fake_object.writes == []
    await room.says("change myapp --break-glass 'it is down'", by="dave")
    assert len(room.fake_object.writes) == 1

    thing = FakeObject()
    back = ApprovalRig(
        thing,
        make_approval_policy(approval_rule=approval_rule),
        clock=SimulatedClock(),
        action=make_change_action(thing, restores=True),
    )
    await back.says("change myapp", by="dave")
    assert len(thing.writes) == 1


async def test_a_card_that_waits_for_days_says_until_which_day() -> None:
    room = make_rig(make_approval_policy(approval_rule=ApprovalRule(APPROVERS, within=timedelta(days=7))))

    await room.request_change()

    expires = (await room.ledger.list_pending(1))[0].expires
    assert expires is not None
    assert f"{expires:%a %Y-%m-%d %H:%M} UTC" in room.card()
