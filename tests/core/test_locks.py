"""Who is blocked by locks and freezes, how locks pass along their queue, and the effect of writes."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bot.core.codec import dumps, loads
from bot.core.errors import Stale
from bot.core.locks import (
    ChangeLock,
    LockKind,
    QueueEntry,
    apply_write,
    build_delete_write,
    build_put_write,
    describe_lock,
    get_lock_id,
    make_freeze_id,
    make_lock_id,
    select_blocking_locks,
)
from bot.core.people import Actor
from bot.core.plan import Absent, ObjectRef, Place, Plan, Risk
from bot.core.text.calendar import WeeklyWindow

NOW = datetime(2026, 11, 24, 9, 0, tzinfo=UTC)
HOUR = timedelta(hours=1)
ALICE, BOB, CAROL = Actor("U1", "alice"), Actor("U2", "bob"), Actor("U3", "carol")
SHOP = Place("prod", "shop")


def make_lock(name: str = "myapp", owner: Actor = CAROL, *queue: Actor, place: Place = SHOP) -> ChangeLock:
    waiting = tuple(QueueEntry(actor, f"{actor.name}'s turn", HOUR) for actor in queue)
    until, why = NOW + 5 * HOUR, "database migration"
    return ChangeLock(make_lock_id(place, name), LockKind.LOCK, place, name, owner, why, NOW, until, waiting)


def make_freeze(
    place: Place = SHOP, since: datetime = NOW, until: datetime = NOW + HOUR, week: WeeklyWindow | None = None
) -> ChangeLock:
    name = make_freeze_id(place, since, until, CAROL)
    return ChangeLock(
        name, LockKind.FREEZE, place, "", CAROL, "the sale", since, until, zone="Europe/Berlin", week=week
    )


def make_target(name: str = "myapp", place: Place = SHOP) -> ObjectRef:
    return ObjectRef(place.cluster, "apps/v1", "Deployment", "deployments", place.namespace, name)


def is_blocked(
    change_lock: ChangeLock, name: str = "myapp", *names: str, by: Actor = BOB, place: Place = SHOP, at: datetime = NOW
) -> bool:
    return bool(select_blocking_locks([change_lock], [make_target(name, place)], names, by, at))


def test_a_lock_stops_everybody_but_its_owner() -> None:
    assert is_blocked(make_lock(), by=BOB)
    assert not is_blocked(make_lock(), by=CAROL)
    assert not is_blocked(make_lock(), by=Actor("U3", "Carol with another name"))


def test_a_freeze_stops_its_owner_too() -> None:
    assert is_blocked(make_freeze(), by=CAROL)


@pytest.mark.parametrize(
    ("place", "yes"),
    [(SHOP, True), (Place("prod", "data"), False), (Place("dev", "shop"), False), (Place("prod", ""), False)],
)
def test_namespace_lock_or_freeze_covers_that_namespace(place: Place, *, yes: bool) -> None:
    assert is_blocked(make_freeze(), place=place) is yes


def test_a_freeze_of_a_cluster_is_about_all_of_it_its_nodes_too() -> None:
    everything = make_freeze(Place("prod", ""))

    assert is_blocked(everything, place=SHOP)
    assert is_blocked(everything, "node-1", place=Place("prod", ""))
    assert not is_blocked(everything, place=Place("dev", "shop"))


def test_a_lock_of_an_app_is_about_the_app_by_all_of_its_names() -> None:
    cart = replace(make_lock("cart"), workloads=("cart-web", "cart-worker"))

    assert is_blocked(cart, "cart-web", "cart")
    assert is_blocked(cart, "cart-db", "cart", "cart-db")  # came since, and is known as the app's
    assert is_blocked(cart, "cart-worker", "cart-worker")  # named alone
    assert is_blocked(
        make_lock("cart-web"), "cart-web", "cart"
    )  # the lock of one workload stops the app's change of it
    assert not is_blocked(cart, "search", "search")


def test_one_locked_object_blocks_the_whole_plan() -> None:
    objects = [make_target("search"), make_target("myapp")]

    assert select_blocking_locks([make_lock()], objects, (), BOB, NOW) == (make_lock(),)


def test_locks_and_freezes_themselves_are_never_stopped() -> None:
    assert (
        select_blocking_locks([make_freeze(), make_lock()], [make_lock().ref, make_freeze().ref], ("myapp",), BOB, NOW)
        == ()
    )


def test_lock_or_freeze_blocks_from_its_start_to_its_end() -> None:
    later = make_freeze(since=NOW + HOUR, until=NOW + 2 * HOUR)
    moment = timedelta(microseconds=1)

    assert not is_blocked(later, at=NOW + HOUR - moment)
    assert is_blocked(later, at=NOW + HOUR)
    assert is_blocked(later, at=NOW + 2 * HOUR - moment)
    assert not is_blocked(later, at=NOW + 2 * HOUR)


def test_expired_lock_passes_at_once_to_the_next_in_the_queue() -> None:
    queued = make_lock("myapp", CAROL, ALICE, BOB)

    def owner(hours: float) -> str:
        change_lock = queued.as_of(NOW + hours * HOUR)
        return change_lock.owner.name if change_lock else ""

    assert [owner(hours) for hours in (0, 4.9, 5, 5.9, 6, 6.9, 7)] == [
        "carol",
        "carol",
        "alice",
        "alice",
        "bob",
        "bob",
        "",
    ]
    assert queued.queue_ends_at == NOW + 7 * HOUR


def test_a_weekly_freeze_never_ends_and_shows_the_window_that_counts() -> None:
    weekend = make_freeze(
        since=datetime(2026, 11, 27, 15, tzinfo=UTC),
        until=datetime(2026, 11, 30, 7, tzinfo=UTC),
        week=WeeklyWindow((4 * 24 + 16) * 60, 8 * 60),
    )
    saturday = datetime(2026, 12, 12, 12, tzinfo=UTC)

    before, then = weekend.as_of(NOW), weekend.as_of(saturday)

    assert weekend.queue_ends_at is None
    assert before is not None
    assert not is_blocked(before, at=NOW)
    assert before.since == weekend.since  # not the weekend before it was said
    assert then is not None
    assert is_blocked(then, at=saturday)
    assert (then.since.day, then.until.day) == (11, 14)


def test_second_user_to_lock_learns_who_was_first() -> None:
    mine = build_put_write(make_lock(owner=ALICE), Absent())

    assert apply_write(mine, None, NOW) == make_lock(owner=ALICE)
    with pytest.raises(Stale, match="myapp in prod/shop is locked by @carol until 14:00 UTC: database migration"):
        apply_write(mine, make_lock(), NOW)


@pytest.mark.parametrize(
    "meanwhile",
    [
        None,
        replace(make_lock(), version=1),
        replace(make_lock(), owner=BOB),  # by expiry, without anybody's writing
        replace(make_lock(), until=NOW + 6 * HOUR),
    ],
    ids=["over", "written", "in other hands", "longer"],
)
def test_a_write_to_what_has_changed_since_is_refused(meanwhile: ChangeLock | None) -> None:
    assert apply_write(build_delete_write(make_lock()), make_lock(), NOW) is None
    with pytest.raises(Stale, match="changed by another user"):
        apply_write(build_delete_write(make_lock()), meanwhile, NOW)


def test_immediate_start_uses_the_writers_clock() -> None:
    late = NOW + 3 * HOUR

    locked = apply_write(build_put_write(make_lock(), Absent(), from_now=True), None, late)
    frozen = apply_write(build_put_write(make_freeze(until=NOW + 9 * HOUR), Absent(), from_now=True), None, late)

    assert locked is not None
    assert (locked.since, locked.until) == (late, late + 5 * HOUR)
    assert frozen is not None
    assert (frozen.since, frozen.until) == (late, NOW + 9 * HOUR)


def test_every_write_names_the_row_that_it_is_about() -> None:
    for change_lock in (make_lock(), make_lock(""), make_freeze(), make_freeze(Place("prod", ""))):
        assert (
            get_lock_id(build_put_write(change_lock, Absent()))
            == get_lock_id(build_delete_write(change_lock))
            == change_lock.id
        )
    assert len({make_lock_id(SHOP, "a"), make_lock_id(SHOP, ""), make_lock_id(Place("dev", "shop"), "a")}) == 3


def test_a_plan_of_locks_is_kept_and_has_one_fingerprint() -> None:
    plan = Plan(
        "Lock",
        (build_put_write(make_lock("myapp", CAROL, BOB), Absent(), from_now=True), build_delete_write(make_freeze())),
        Risk.LOW,
    )

    again = loads(Plan, dumps(plan))

    assert again == plan
    assert again.fingerprint == plan.fingerprint
    assert (
        plan.fingerprint
        != replace(plan, steps=(build_put_write(make_lock(owner=BOB), Absent(), from_now=True),)).fingerprint
    )


@given(st.lists(st.sampled_from([ALICE, BOB]), max_size=4), st.integers(0, 12 * 60))
def test_lock_has_one_owner_at_a_time_until_its_queue_ends(queue: list[Actor], minutes: int) -> None:
    change_lock, now = make_lock("myapp", CAROL, *queue), NOW + timedelta(minutes=minutes)

    current_lock = change_lock.as_of(now)

    assert (current_lock is None) == (change_lock.queue_ends_at is not None and change_lock.queue_ends_at <= now)
    if current_lock:
        assert current_lock.since <= now < current_lock.until
        assert current_lock.as_of(now) == current_lock
        assert current_lock.queue_ends_at == change_lock.queue_ends_at


@pytest.mark.parametrize(
    ("hold", "words"),
    [
        (make_lock(), "myapp in prod/shop is locked by @carol until 14:00 UTC: database migration"),
        (make_lock(""), "prod/shop is locked by @carol until 14:00 UTC: database migration"),
        (make_freeze(), "prod/shop is frozen by @carol until 11:00 Europe/Berlin: the sale"),
        (
            make_freeze(Place("prod", ""), NOW + HOUR, NOW + 48 * HOUR),
            "prod will be frozen by @carol from 11:00 Europe/Berlin until Thu 2026-11-26 10:00 Europe/Berlin: the sale",
        ),
        (
            make_freeze(week=WeeklyWindow(600, 700)),
            "prod/shop is frozen by @carol until 11:00 Europe/Berlin, "
            "every week from Mon 10:00 to Mon 11:40 Europe/Berlin: the sale",
        ),
    ],
)
def test_lock_or_freeze_text_names_scope_owner_end_and_reason(hold: ChangeLock, words: str) -> None:
    assert describe_lock(hold, NOW) == words


def test_a_freeze_that_would_be_over_when_it_is_written_is_not_written() -> None:
    until = NOW + timedelta(hours=1)
    freeze = replace(make_lock(), kind=LockKind.FREEZE, name="", until=until)

    with pytest.raises(Stale, match="in the past"):
        apply_write(build_put_write(freeze, Absent(), from_now=True), None, until)
