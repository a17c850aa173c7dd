"""`freeze`, `unfreeze` and `locks`: times with zones, who may use them, and what is listed."""

from datetime import UTC, datetime

import pytest
from rigs.bots.lock_rig import LockRig


@pytest.fixture
def chat() -> LockRig:
    """It is Monday, 2026-11-23, 09:00 UTC."""
    return LockRig()


def parse_utc(text: str) -> datetime:
    return datetime.fromisoformat(text).replace(tzinfo=UTC)


async def test_freeze_begins_at_once_and_is_confirmed_in_full(chat: LockRig) -> None:
    reply_text = await chat.says("freeze --until 'fri 16:00' --zone Europe/Berlin --reason 'the sale'")

    assert "dev/shop is frozen until Fri 2026-11-27 16:00 Europe/Berlin: it cannot be changed through me" in reply_text
    change_lock = await chat.only()
    assert (change_lock.since, change_lock.until) == (chat.clock.now(), parse_utc("2026-11-27 15:00"))


async def test_a_freeze_may_begin_later(chat: LockRig) -> None:
    reply_text = await chat.says(
        "freeze in data --from '2026-12-24 12:00' --until 2026-12-27T08:00 --zone Europe/Berlin --reason holidays"
    )

    assert (
        "dev/data is frozen from Thu 2026-12-24 12:00 Europe/Berlin until Sun 2026-12-27 08:00 Europe/Berlin"
    ) in reply_text
    assert (await chat.only()).since == parse_utc("2026-12-24 11:00")


async def test_freeze_without_a_zone_uses_utc_and_says_so(chat: LockRig) -> None:
    assert "until Mon 2026-11-23 18:00 UTC" in await chat.says("freeze --until 18:00 --reason sale")


async def test_the_end_is_after_the_beginning_whatever_today_is(chat: LockRig) -> None:
    await chat.says("freeze --from 'fri 16:00' --until 'mon 08:00' --reason weekend")

    change_lock = await chat.only()
    assert (change_lock.since, change_lock.until) == (parse_utc("2026-11-27 16:00"), parse_utc("2026-11-30 08:00"))


async def test_a_weekly_freeze_comes_again_at_the_same_local_hours(chat: LockRig) -> None:
    reply_text = await chat.says(
        "freeze --from 'fri 16:00' --until 'mon 08:00' --weekly --zone Europe/Berlin --reason weekend"
    )

    assert "dev/shop is frozen every week from Fri 16:00 to Mon 08:00 Europe/Berlin" in reply_text
    chat.clock.at = parse_utc("2027-07-03 12:00")  # a Saturday in summer
    change_lock = await chat.only()
    assert (change_lock.since, change_lock.until) == (parse_utc("2027-07-02 14:00"), parse_utc("2027-07-05 06:00"))


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("freeze --reason x", "needs `--until`"),
        ("freeze --until soon --reason x", "`soon` is not valid for --until: it must be a day and a time, such as"),
        ("freeze --until 2026-11-22T10:00 --reason x", "must be after Mon 2026-11-23 09:00"),
        ("freeze --from 'fri 16:00' --until 2026-11-24T10:00 --reason x", "must be after Fri 2026-11-27 16:00"),
        ("freeze --until 18:00 --zone Berlin --reason x", "must be a time zone such as Europe/Berlin or UTC"),
        ("freeze --until 'mon 08:00' --weekly --reason x", "A weekly freeze has a beginning and an end."),
        (
            "freeze --from 'fri 16:00' --until '2026-12-24 10:00' --weekly --reason x",
            "must be within a week of the beginning",
        ),
    ],
)
async def test_invalid_freeze_is_refused_in_one_sentence(chat: LockRig, line: str, words: str) -> None:
    assert words in await chat.says(line)
    assert await chat.locks.list_active() == ()


async def test_freeze_asks_for_a_missing_reason(chat: LockRig) -> None:
    assert "Why?" in await chat.says("freeze --until 18:00")

    await chat.clicks("Say why", filled="the sale")

    assert (await chat.only()).reason == "the sale"


async def test_cluster_freeze_needs_a_cluster_wide_role(chat: LockRig) -> None:
    refused = await chat.says("freeze -A --until 18:00 --reason x", "dave")
    reply_text = await chat.says("freeze -A --until 18:00 --reason sale")

    assert "You may not `freeze` all of dev, but only where your role is." in refused
    assert "dev is frozen until Mon 2026-11-23 18:00 UTC" in reply_text
    change_lock = await chat.only()
    assert str(change_lock.place) == "dev"
    assert "You may not `unfreeze` all of dev" in await chat.says(f"unfreeze {change_lock.id} on dev -A", "dave")
    await chat.clicks("Undo")
    assert await chat.locks.list_active() == ()


async def test_a_cluster_that_is_named_alone_is_frozen_as_a_whole(chat: LockRig) -> None:
    reply_text = await chat.says("freeze on dev --until 18:00 --reason sale")

    assert "dev is frozen until Mon 2026-11-23 18:00 UTC" in reply_text
    assert str((await chat.only()).place) == "dev"


async def test_namespace_role_freezes_only_its_namespace(chat: LockRig) -> None:
    assert "dev/shop is frozen" in await chat.says("freeze in shop --until 18:00 --reason x", "dave")
    assert "dev/data" in await chat.says("freeze in data --until 18:00 --reason x", "dave")
    assert str((await chat.only()).place) == "dev/shop"


async def test_own_freeze_is_lifted_at_once(chat: LockRig) -> None:
    await chat.says("freeze --until 18:00 --reason sale")
    change_lock = await chat.only()

    assert "dev/shop is no longer frozen" in await chat.says(f"unfreeze {change_lock.id.upper()}")
    assert await chat.locks.list_active() == ()


async def test_lifting_another_users_freeze_is_dangerous_and_names_the_owner(chat: LockRig) -> None:
    await chat.says("freeze --until 18:00 --reason sale", "carol")
    change_lock = await chat.only()

    reply_text = await chat.says(f"unfreeze {change_lock.id}", "bob")

    assert "This is not yours: dev/shop is frozen by @carol until 18:00 UTC: sale." in reply_text
    assert await chat.locks.list_active() == (change_lock,)
    await chat.clicks("Confirm", "bob")
    assert await chat.locks.list_active() == ()


async def test_a_freeze_is_lifted_where_it_is(chat: LockRig) -> None:
    await chat.says("freeze in data --until 18:00 --reason sale")
    change_lock = await chat.only()

    reply_text = await chat.says(f"unfreeze {change_lock.id}")  # the channel speaks of dev/shop

    assert f"There is no freeze `{change_lock.id}` in dev/shop." in reply_text
    assert await chat.locks.list_active() == (change_lock,)
    assert "dev/data is no longer frozen" in await chat.clicks("dev/data")


async def test_unknown_freeze_is_not_found(chat: LockRig) -> None:
    assert "There is no freeze `0badcafe` in dev/shop." in await chat.says("unfreeze 0badcafe")


async def test_empty_lock_list_suggests_what_can_be_locked(chat: LockRig) -> None:
    assert "Nothing is locked or frozen in dev/shop." in await chat.says("locks")


async def test_locks_shows_active_locks_their_queues_and_who_can_lift_them(chat: LockRig) -> None:
    await chat.says("lock myapp --reason migration", "carol")
    await chat.says("lock myapp --queue --reason hotfix", "alice")
    await chat.says("freeze -A --from 'fri 16:00' --until 'mon 08:00' --reason weekend", "carol")
    await chat.says("freeze in data --until 18:00 --reason elsewhere", "carol")
    freeze = next(change_lock for change_lock in await chat.locks.list_active() if not change_lock.place.namespace)

    reply_text = await chat.says("locks", "bob")

    assert "dev/shop has 1 lock and 1 freeze." in reply_text
    assert "myapp in dev/shop  @carol  10:00 UTC  migration  @alice" in reply_text
    assert (
        f"dev (freeze {freeze.id})  @carol  from Fri 2026-11-27 16:00 UTC until Mon 2026-11-30 08:00 UTC" in reply_text
    )
    assert "myapp in dev/shop: @carol, @alice, @bob or @dave can lift it." in reply_text
    assert f"dev (freeze {freeze.id}): @carol, @alice or @bob can lift it." in reply_text
    assert f"[Unfreeze: {freeze.id}] [Queue behind it: myapp in dev/shop] [Unlock: myapp in dev/shop]" in reply_text
    assert "elsewhere" not in reply_text
    assert "elsewhere" in await chat.says("locks -A", "bob")


async def test_viewer_sees_locks_without_buttons(chat: LockRig) -> None:
    await chat.says("lock myapp --reason migration", "carol")

    reply_text = await chat.says("locks", "eve")

    assert "migration" in reply_text
    assert "Unlock" not in reply_text


async def test_weekly_freeze_applies_at_once_inside_its_window(chat: LockRig) -> None:
    await chat.says("freeze --from 'sun 16:00' --until 'fri 08:00' --weekly --reason 'nobody is there'")

    change_lock = await chat.only()

    assert change_lock.since <= chat.clock.at < change_lock.until
