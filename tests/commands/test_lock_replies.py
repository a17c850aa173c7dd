"""`lock` and `unlock`: taken, prolonged, waited for, handed over, taken away; text in, text out."""

import pytest
from rigs.lock_rig import Holding

from bot.core.plan import Risk
from bot.core.policy.rules import Gate


@pytest.fixture
def chat() -> Holding:
    return Holding()


async def locked(chat: Holding, by: str = "alice", what: str = "myapp", more: str = "") -> None:
    assert "✗" not in await chat.says(f"lock {what} --reason 'database migration' {more}", by)
    assert (await chat.only()).owner.name == by


async def test_a_lock_says_until_when_and_how_to_end_it(chat: Holding) -> None:
    said = await chat.says("lock myapp --reason 'database migration' --for 2h")

    assert "myapp in dev/shop is yours until 11:00 UTC: others cannot change it through me" in said
    assert '+ owner: "@alice"' in said
    assert "+ reason: database migration" in said
    await chat.clicks("Undo")
    assert await chat.holds.standing() == ()


async def test_without_a_reason_it_is_asked_for_and_taken_with_the_answer(chat: Holding) -> None:
    asked = await chat.says("lock myapp")

    assert "Why?" in asked
    assert await chat.holds.standing() == ()
    await chat.clicks("Say why", filled="load test")
    assert (await chat.only()).reason == "load test"


async def test_a_lock_is_an_hour_long_where_nothing_is_said_and_a_week_at_most(chat: Holding) -> None:
    await locked(chat)

    assert (await chat.only()).until == chat.hour.now().replace(hour=10)
    assert "A lock lasts 7d at most" in await chat.says("lock myapp --for 7d1s --reason x")
    assert "7 d" in await chat.says("lock myapp --for 7d --reason x")


async def test_a_second_person_is_told_whose_it_is_until_when_why_and_who_can_lift_it(chat: Holding) -> None:
    await locked(chat, "carol")

    said = await chat.says("lock myapp --reason x", "bob")

    assert "myapp in dev/shop is locked by @carol until 10:00 UTC: database migration." in said
    assert "Nothing was changed. @carol, @alice, @bob or @dave can lift it." in said
    assert "[Queue behind it] [Unlock]" in said
    assert (await chat.only()).owner.name == "carol"


async def test_its_owner_prolongs_it_by_locking_again_and_hears_who_waits(chat: Holding) -> None:
    await locked(chat)
    await chat.says("lock myapp --queue --reason hotfix", "bob")
    chat.hour.passes(minutes=30)

    said = await chat.says("lock myapp --for 3h")

    assert "myapp in dev/shop is yours until 12:30 UTC" in said
    assert "@bob waits for it." in said
    assert "@bob your turn moves: @alice keeps myapp in dev/shop until 12:30 UTC." in said
    stands = await chat.only()
    assert (stands.reason, [one.actor.name for one in stands.queue]) == ("database migration", ["bob"])


async def test_who_waits_gets_it_when_it_is_unlocked_and_is_told(chat: Holding) -> None:
    await locked(chat)
    queued = await chat.says("lock myapp --queue --for 90m --reason hotfix", "bob")

    said = await chat.says("unlock myapp")

    assert "You are in the queue: myapp in dev/shop is yours for 1 h 30 m, from 10:00 UTC unless it is" in queued
    assert "at the latest" not in queued
    assert "myapp in dev/shop is @bob's now, for 1 h 30 m" in said
    assert "@bob you are next: myapp in dev/shop is yours for 1 h 30 m." in said
    stands = await chat.only()
    assert (stands.owner.name, stands.reason, stands.queue) == ("bob", "hotfix", ())


async def test_who_waits_gets_it_when_it_expires_without_anybodys_doing(chat: Holding) -> None:
    await locked(chat)
    await chat.says("lock myapp --queue --reason hotfix", "bob")
    await chat.says("lock myapp --queue --reason later", "carol")
    chat.hour.passes(minutes=61)

    assert "is locked by @bob until 11:00 UTC: hotfix" in await chat.says("lock myapp --reason x")
    chat.hour.passes(hours=1)
    assert "is locked by @carol until 12:00 UTC: later" in await chat.says("lock myapp --reason x")
    chat.hour.passes(hours=1)
    assert "is yours until" in await chat.says("lock myapp --reason x")


async def test_the_button_queues_and_asks_why(chat: Holding) -> None:
    await locked(chat)
    await chat.says("lock myapp", "bob")

    assert "Why?" in await chat.clicks("Queue behind it", "bob")
    await chat.clicks("Say why", "bob", filled="hotfix")

    assert [(one.actor.name, one.reason) for one in (await chat.only()).queue] == [("bob", "hotfix")]
    assert "You wait for myapp in dev/shop already, as number 1 of 1" in await chat.says("lock myapp --queue", "bob")


async def test_who_waits_can_leave_the_queue(chat: Holding) -> None:
    await locked(chat)
    await chat.says("lock myapp --queue --reason hotfix", "bob")

    assert "You no longer wait for myapp" in await chat.says("unlock myapp --queue", "bob")
    assert "You do not wait for myapp" in await chat.says("unlock myapp --queue", "bob")
    stands = await chat.only()
    assert (stands.owner.name, stands.queue) == ("alice", ())


async def test_anothers_lock_is_dangerous_to_lift_and_the_plan_says_whose_it_is(chat: Holding) -> None:
    await locked(chat, "carol")

    said = await chat.says("unlock myapp", "bob")

    assert "This is not yours: myapp in dev/shop is locked by @carol until 10:00 UTC: database migration." in said
    assert (await chat.only()).owner.name == "carol"
    assert "myapp in dev/shop is free" in await chat.clicks("Confirm", "bob")
    assert await chat.holds.standing() == ()
    assert ("STARTED", "bob") in [(line.kind, line.actor.name) for line in await chat.ledger.records()]


async def test_a_lock_that_changed_hands_before_the_confirmation_is_not_lifted(chat: Holding) -> None:
    await locked(chat, "carol")
    await chat.says("unlock myapp", "bob")
    await chat.says("unlock myapp --to alice", "carol")

    said = await chat.clicks("Confirm", "bob")

    assert "no longer" in said
    assert (await chat.only()).owner.name == "alice"


async def test_ones_own_lock_is_handed_over_to_whoever_may_lock(chat: Holding) -> None:
    await locked(chat)
    await chat.says("lock myapp --queue --reason hotfix", "bob")

    said = await chat.says("unlock myapp --to @Bob")

    assert "myapp in dev/shop is @bob's now, until 10:00 UTC" in said
    assert "@bob myapp in dev/shop is yours now" in said
    stands = await chat.only()
    assert (stands.owner.name, stands.queue) == ("bob", ())
    assert "No person called `eve` may lock in dev/shop." in await chat.says("unlock myapp --to eve", "bob")
    assert "Did you mean `carol`?" in await chat.says("unlock myapp --to carrol", "bob")
    assert "@bob's already" in await chat.says("unlock myapp --to bob", "bob")


async def test_what_is_not_locked_is_said_with_where_it_is(chat: Holding) -> None:
    assert "myapp in dev/shop is not locked" in await chat.says("unlock myapp")
    await locked(chat, what="myapp", more="on prod")

    said = await chat.says("unlock myapp")

    assert "It is elsewhere: which one do you mean?" in said
    assert "prod/shop" not in await chat.says("unlock myapp", "dave")  # who may do nothing there
    assert "myapp in prod/shop is free" in await chat.clicks("prod/shop")


async def test_an_app_that_is_gone_can_still_be_unlocked(chat: Holding) -> None:
    await locked(chat)
    chat.dev.there = []

    assert "myapp in dev/shop is free" in await chat.says("unlock myapp")


async def test_a_whole_namespace_is_locked_where_no_app_is_named(chat: Holding) -> None:
    await locked(chat)

    said = await chat.says("lock in shop --reason 'moving house'")

    assert "Lock dev/shop for 1 h" in said
    assert {(hold.name, hold.owner.name) for hold in await chat.holds.standing()} == {("", "alice"), ("myapp", "alice")}
    await chat.says("unlock myapp")
    assert "dev/shop is free" in await chat.says("unlock in shop")


async def test_the_lock_of_an_app_is_about_all_of_its_workloads(chat: Holding) -> None:
    await locked(chat, what="cart")

    assert (await chat.only()).workloads == ("cart-web", "cart-worker")
    assert "cart in dev/shop is locked by @alice" in await chat.says("lock deploy/cart-web --reason x", "bob")


async def test_who_has_no_such_role_locks_and_unlocks_nothing(chat: Holding) -> None:
    await locked(chat)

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
async def test_what_cannot_be_done_is_answered_in_one_sentence(chat: Holding, line: str, words: str) -> None:
    assert words in await chat.says(line)
    assert await chat.holds.standing() == ()


async def test_a_long_lock_of_a_namespace_asks_for_no_less_than_a_short_one() -> None:
    chat = Holding(gates=[Gate(from_risk=Risk.CHANGE, reason="It stops many.")])
    await chat.says("lock in shop --for 1m --reason quick")
    await chat.clicks("Confirm")

    assert "[Confirm]" in await chat.says("lock in shop --for 7d --reason forever")
    assert "[Confirm]" in await chat.says("lock in shop --queue --for 7d --reason 'after you'", by="bob")


async def test_within_somebody_elses_lock_nobody_takes_one_of_their_own(chat: Holding) -> None:
    await chat.says("lock in shop --reason 'moving house'", by="bob")

    said = await chat.says("lock myapp --reason mine")

    assert "dev/shop is locked by @bob" in said
    assert "[Queue behind it]" in said
    assert (await chat.only()).owner.id == "bob"


async def test_a_question_back_keeps_why_it_was_asked_and_that_it_is_an_emergency(chat: Holding) -> None:
    answer = await chat.answer("scale cart 5 --reason 'black friday' --break-glass 'it is down'")

    lines = [button.line for button in answer.reply.buttons()]
    assert len(lines) == 2
    assert all(line.endswith('--reason "black friday" --break-glass "it is down"') for line in lines)
