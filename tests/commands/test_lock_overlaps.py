"""Locks inside and around other locks, what `unlock` says of them, and the undo of an extension."""

import pytest
from rigs.bots.lock_rig import LockRig

NESTED = [("cart", "deploy/cart-web"), ("in shop", "cart"), ("in shop", "deploy/cart-web")]
OVERLAPS = [*NESTED, *(pair[::-1] for pair in NESTED)]


@pytest.fixture
def chat() -> LockRig:
    return LockRig()


@pytest.mark.parametrize("queue", ["", "--queue"])
@pytest.mark.parametrize(("first", "second"), OVERLAPS)
async def test_lock_that_overlaps_anothers_is_refused_with_its_queue(chat, first, second, queue) -> None:
    await chat.says(f"lock {first} --reason migration")

    reply_text = await chat.says(f"lock {second} {queue} --reason hotfix", "bob")
    await chat.clicks("Queue behind it", "bob")

    assert "is locked by @alice until 10:00 UTC: migration. Nothing was changed." in " ".join(reply_text.split())
    assert ("`--queue` waits only" in reply_text) == bool(queue)
    lock = await chat.only()
    assert (lock.owner.name, [waiter.actor.name for waiter in lock.queue]) == ("alice", ["bob"])


async def test_locks_of_two_workloads_of_one_app_do_not_overlap(chat) -> None:
    await chat.says("lock deploy/cart-web --reason migration")

    assert "is yours until" in await chat.says("lock deploy/cart-worker --reason hotfix", "bob")
    assert "cart-worker in dev/shop is free" in await chat.says("unlock deploy/cart-worker", "bob")


@pytest.mark.parametrize(("first", "second"), OVERLAPS)
async def test_lock_is_not_handed_over_into_an_overlap(chat, first, second) -> None:
    await chat.says(f"lock {first} --reason migration")
    await chat.says(f"lock {second} --reason migration")

    assert "Nothing was changed." in await chat.says(f"unlock {second} --to bob")
    assert [lock.owner.name for lock in await chat.locks.list_active()] == ["alice", "alice"]


@pytest.mark.parametrize(("first", "second"), OVERLAPS)
async def test_unlock_names_the_lock_that_still_applies(chat, first, second) -> None:
    await chat.says(f"lock {first} --reason migration")
    await chat.says(f"lock {second} --reason hotfix")

    released = await chat.says(f"unlock {second}")
    again = await chat.says(f"unlock {second}", "bob")

    what = (await chat.only()).subject
    assert f"is released, but {what} is locked" in released
    assert f"has no lock of its own, but {what} is locked" in again
    assert all(
        f"{what} is locked by @alice until 10:00 UTC: migration." in reply_text for reply_text in (released, again)
    )


async def test_unlock_names_a_freeze_only_once_it_has_begun(chat) -> None:
    await chat.says("freeze -A --from 09:30 --until 18:00 --reason sale", "bob")
    await chat.says("lock myapp --reason migration")
    assert "myapp in dev/shop is free" in await chat.says("unlock myapp")
    await chat.says("lock myapp --reason migration")
    chat.clock.advance(minutes=40)

    assert "is released, but dev is frozen" in await chat.says("unlock myapp")
    assert "has no lock of its own, but dev is frozen" in await chat.says("unlock myapp")


@pytest.mark.parametrize("what", ["myapp", "deploy/cart-web", "in shop"])
@pytest.mark.parametrize("change", ["--for 3h", "--for 5m --reason other", "--reason other"])
async def test_lock_returns_to_its_former_end_and_reason_by_undo(chat, what, change) -> None:
    await chat.says(f'lock {what} --for 2h --reason "bob\'s migration"')
    chat.clock.advance(minutes=10)
    await chat.says(f"lock {what} {change}")
    undo = chat.bot.button("Undo").line
    await chat.says(f"lock {what} --queue --reason hotfix", "bob")

    assert "is not yours" in await chat.says(undo, "bob")
    assert "is yours until 11:00 UTC" in await chat.says(undo)
    lock = await chat.only()
    assert (lock.owner.name, lock.reason, lock.until.hour, len(lock.queue)) == ("alice", "bob's migration", 11, 1)


@pytest.mark.parametrize(
    ("since", "minutes", "words"),
    [("lock myapp --for 4h", 0, "changed since"), ("unlock myapp", 0, "has ended"), ("locks", 90, "has passed")],
)
async def test_lock_stays_as_it_is_after_an_outdated_undo(chat, since, minutes, words) -> None:
    await chat.says("lock myapp --reason migration")
    await chat.says("lock myapp --for 3h")
    undo = chat.bot.button("Undo").line
    await chat.says(since)
    chat.clock.advance(minutes=minutes)
    before = await chat.locks.list_active()

    assert words in await chat.says(undo)
    assert await chat.locks.list_active() == before


@pytest.mark.parametrize("former", ["x", "1/2026-01-01", "1/2999-01-01T00:00:00+00:00"])
async def test_lock_takes_no_former_end_that_no_button_sets(chat, former) -> None:
    await chat.says("lock myapp --reason migration")

    assert "is set by Undo buttons" in await chat.says(f"lock myapp --restore {former}")


async def test_lock_gets_shorter_only_with_for(chat) -> None:
    await chat.says("lock myapp --for 5h --reason migration")
    await chat.says("lock myapp --queue --reason hotfix", "bob")

    reply_text = await chat.says("lock myapp --reason 'still migrating'")

    assert "is yours until 14:00 UTC" in reply_text
    assert "your turn moves" not in reply_text
    assert (await chat.only()).reason == "still migrating"
    assert "is yours until 14:00 UTC already" in await chat.says("lock myapp")
    assert "is yours until 10:00 UTC" in await chat.says("lock myapp --for 1h")
    chat.clock.advance(minutes=30)
    assert "is yours until 10:30 UTC" in await chat.says("lock myapp")
