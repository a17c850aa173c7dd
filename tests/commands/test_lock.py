"""`lock` and `unlock`: taken, prolonged, waited for, handed over, taken away; text in, text out."""

import pytest
from rigs.bots.lock_rig import LockRig

from bot.core.plan import Risk
from bot.core.policy.rules import Gate


@pytest.fixture
def chat() -> LockRig:
    return LockRig()


async def take_lock(chat: LockRig, by: str = "alice", what: str = "myapp", more: str = "") -> None:
    assert "✗" not in await chat.says(f"lock {what} --reason 'database migration' {more}", by)
    assert (await chat.only()).owner.name == by


async def test_a_lock_says_until_when_and_how_to_end_it(chat: LockRig) -> None:
    reply_text = await chat.says("lock myapp --reason 'database migration' --for 2h")

    assert "myapp in dev/shop is yours until 11:00 UTC: others cannot change it through me" in reply_text
    assert '+ owner: "@alice"' in reply_text
    assert "+ reason: database migration" in reply_text
    await chat.clicks("Undo")
    assert await chat.locks.list_active() == ()


async def test_lock_asks_for_a_missing_reason_and_is_taken_with_the_answer(chat: LockRig) -> None:
    asked = await chat.says("lock myapp")

    assert "Why?" in asked
    assert await chat.locks.list_active() == ()
    await chat.clicks("Say why", filled="load test")
    assert (await chat.only()).reason == "load test"


async def test_lock_lasts_an_hour_by_default_and_a_week_at_most(chat: LockRig) -> None:
    await take_lock(chat)

    assert (await chat.only()).until == chat.clock.now().replace(hour=10)
    assert "A lock lasts 7d at most" in await chat.says("lock myapp --for 7d1s --reason x")
    assert "7 d" in await chat.says("lock myapp --for 7d --reason x")


async def test_second_user_sees_the_lock_owner_end_reason_and_who_can_lift_it(chat: LockRig) -> None:
    await take_lock(chat, "carol")

    reply_text = await chat.says("lock myapp --reason x", "bob")

    assert "myapp in dev/shop is locked by @carol until 10:00 UTC: database migration." in reply_text
    assert "Nothing was changed. @carol, @alice, @bob or @dave can lift it." in reply_text
    assert "[Queue behind it] [Unlock]" in reply_text
    assert (await chat.only()).owner.name == "carol"


async def test_owner_extends_a_lock_by_locking_again_and_sees_the_queue(chat: LockRig) -> None:
    await take_lock(chat)
    await chat.says("lock myapp --queue --reason hotfix", "bob")
    chat.clock.advance(minutes=30)

    reply_text = await chat.says("lock myapp --for 3h")

    assert "myapp in dev/shop is yours until 12:30 UTC" in reply_text
    assert "@bob waits for it." in reply_text
    assert "@bob your turn moves: @alice keeps myapp in dev/shop until 12:30 UTC." in reply_text
    change_lock = await chat.only()
    assert (change_lock.reason, [queue_entry.actor.name for queue_entry in change_lock.queue]) == (
        "database migration",
        ["bob"],
    )


async def test_waiting_user_gets_the_lock_on_unlock_and_is_notified(chat: LockRig) -> None:
    await take_lock(chat)
    queued = await chat.says("lock myapp --queue --for 90m --reason hotfix", "bob")

    reply_text = await chat.says("unlock myapp")

    assert "You are in the queue: myapp in dev/shop is yours for 1 h 30 min, from 10:00 UTC unless it is" in queued
    assert "at the latest" not in queued
    assert "myapp in dev/shop is @bob's now, for 1 h 30 min" in reply_text
    assert "@bob you are next: myapp in dev/shop is yours for 1 h 30 min." in reply_text
    change_lock = await chat.only()
    assert (change_lock.owner.name, change_lock.reason, change_lock.queue) == ("bob", "hotfix", ())


async def test_waiting_user_gets_the_lock_when_it_expires(chat: LockRig) -> None:
    await take_lock(chat)
    await chat.says("lock myapp --queue --reason hotfix", "bob")
    await chat.says("lock myapp --queue --reason later", "carol")
    chat.clock.advance(minutes=61)

    assert "is locked by @bob until 11:00 UTC: hotfix" in await chat.says("lock myapp --reason x")
    chat.clock.advance(hours=1)
    assert "is locked by @carol until 12:00 UTC: later" in await chat.says("lock myapp --reason x")
    chat.clock.advance(hours=1)
    assert "is yours until" in await chat.says("lock myapp --reason x")


async def test_the_button_queues_and_asks_why(chat: LockRig) -> None:
    await take_lock(chat)
    await chat.says("lock myapp", "bob")

    assert "Why?" in await chat.clicks("Queue behind it", "bob")
    await chat.clicks("Say why", "bob", filled="hotfix")

    assert [(queue_entry.actor.name, queue_entry.reason) for queue_entry in (await chat.only()).queue] == [
        ("bob", "hotfix")
    ]
    assert "You wait for myapp in dev/shop already, as number 1 of 1" in await chat.says("lock myapp --queue", "bob")


async def test_waiting_user_can_leave_the_queue(chat: LockRig) -> None:
    await take_lock(chat)
    await chat.says("lock myapp --queue --reason hotfix", "bob")

    assert "You no longer wait for myapp" in await chat.says("unlock myapp --queue", "bob")
    assert "You do not wait for myapp" in await chat.says("unlock myapp --queue", "bob")
    change_lock = await chat.only()
    assert (change_lock.owner.name, change_lock.queue) == ("alice", ())


async def test_lifting_another_users_lock_is_dangerous_and_names_the_owner(chat: LockRig) -> None:
    await take_lock(chat, "carol")

    reply_text = await chat.says("unlock myapp", "bob")

    assert "This is not yours: myapp in dev/shop is locked by @carol until 10:00 UTC: database migration." in reply_text
    assert (await chat.only()).owner.name == "carol"
    assert "myapp in dev/shop is free" in await chat.clicks("Confirm", "bob")
    assert await chat.locks.list_active() == ()
    assert ("STARTED", "bob") in [(line.kind, line.actor.name) for line in await chat.ledger.list_records()]


async def test_lock_that_changed_owner_before_the_confirmation_is_not_lifted(chat: LockRig) -> None:
    await take_lock(chat, "carol")
    await chat.says("unlock myapp", "bob")
    await chat.says("unlock myapp --to alice", "carol")

    reply_text = await chat.clicks("Confirm", "bob")

    assert "no longer" in reply_text
    assert (await chat.only()).owner.name == "alice"


async def test_own_lock_can_be_handed_to_a_user_who_may_lock(chat: LockRig) -> None:
    await take_lock(chat)
    await chat.says("lock myapp --queue --reason hotfix", "bob")

    reply_text = await chat.says("unlock myapp --to @Bob")

    assert "myapp in dev/shop is @bob's now, until 10:00 UTC" in reply_text
    assert "@bob myapp in dev/shop is yours now" in reply_text
    change_lock = await chat.only()
    assert (change_lock.owner.name, change_lock.queue) == ("bob", ())
    assert "No person called `eve` may lock in dev/shop." in await chat.says("unlock myapp --to eve", "bob")
    assert "Did you mean `carol`?" in await chat.says("unlock myapp --to carrol", "bob")
    assert "@bob's already" in await chat.says("unlock myapp --to bob", "bob")


async def test_unlock_of_an_unlocked_app_says_where_it_is_locked(chat: LockRig) -> None:
    assert "myapp in dev/shop is not locked" in await chat.says("unlock myapp")
    await take_lock(chat, what="myapp", more="on prod")

    reply_text = await chat.says("unlock myapp")

    assert "It is elsewhere: which one do you mean?" in reply_text
    assert "prod/shop" not in await chat.says("unlock myapp", "dave")  # who may do nothing there
    assert "myapp in prod/shop is free" in await chat.clicks("prod/shop")


async def test_an_app_that_is_gone_can_still_be_unlocked(chat: LockRig) -> None:
    await take_lock(chat)
    chat.dev.all_workloads = []

    assert "myapp in dev/shop is free" in await chat.says("unlock myapp")


async def test_a_whole_namespace_is_locked_where_no_app_is_named(chat: LockRig) -> None:
    await take_lock(chat)

    reply_text = await chat.says("lock in shop --reason 'moving house'")

    assert "Lock dev/shop for 1 h" in reply_text
    assert {(change_lock.name, change_lock.owner.name) for change_lock in await chat.locks.list_active()} == {
        ("", "alice"),
        ("myapp", "alice"),
    }
    await chat.says("unlock myapp")
    assert "dev/shop is free" in await chat.says("unlock in shop")


async def test_the_lock_of_an_app_is_about_all_of_its_workloads(chat: LockRig) -> None:
    await take_lock(chat, what="cart")

    assert (await chat.only()).workloads == ("cart-web", "cart-worker")
    assert "cart in dev/shop is locked by @alice" in await chat.says("lock deploy/cart-web --reason x", "bob")


async def test_user_without_the_role_cannot_lock_or_unlock(chat: LockRig) -> None:
    await take_lock(chat)

    assert "role" in await chat.says("lock cart --reason x", "eve")
    assert "role" in await chat.says("unlock myapp", "eve")
    assert (await chat.only()).owner.name == "alice"


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("lock myapp --for 0s --reason x", "must be more than 0"),
        ("lock myapp --for 5 --reason x", "must be a time such as"),
        ("lock nothing-like-it --reason x", "There is no app"),
        ("lock myapp --reason ''", "cannot be empty"),
        ("unlock", "dev/shop is not locked"),
        ("unlock MYAPP", "myapp in dev/shop is not locked"),
    ],
)
async def test_invalid_lock_request_is_refused_in_one_sentence(chat: LockRig, line: str, words: str) -> None:
    assert words in await chat.says(line)
    assert await chat.locks.list_active() == ()


async def test_a_long_lock_of_a_namespace_asks_for_no_less_than_a_short_one() -> None:
    chat = LockRig(gates=[Gate(from_risk=Risk.CHANGE, reason="It stops many.")])
    await chat.says("lock in shop --for 1m --reason quick")
    await chat.clicks("Confirm")

    assert "[Confirm]" in await chat.says("lock in shop --for 7d --reason forever")
    assert "[Confirm]" in await chat.says("lock in shop --queue --for 7d --reason 'after you'", by="bob")


async def test_lock_inside_another_users_lock_is_refused(chat: LockRig) -> None:
    await chat.says("lock in shop --reason 'moving house'", by="bob")

    reply_text = await chat.says("lock myapp --reason mine")

    assert "dev/shop is locked by @bob" in reply_text
    assert "[Queue behind it]" in reply_text
    assert (await chat.only()).owner.id == "bob"


async def test_follow_up_question_keeps_the_reason_and_the_emergency_flag(chat: LockRig) -> None:
    answer = await chat.answer("scale cart 5 --reason 'black friday' --break-glass 'it is down'")

    lines = [button.line for button in answer.reply.buttons()]
    assert len(lines) == 2
    assert all(line.endswith('--reason "black friday" --break-glass "it is down"') for line in lines)
