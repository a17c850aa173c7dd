"""What every inbox and outbox does, on every store: nothing lost, nothing twice, in order, under leases."""

import asyncio
from dataclasses import replace

import pytest
from rigs.databases.stores import MORE_THAN_A_LEASE, MOST_OF_A_LEASE, Stores, StoreView
from rigs.fakes.store_values import message, request

from bot.core.errors import Superseded
from bot.core.outbox import OutgoingMessage


@pytest.fixture
def me(stores: Stores) -> StoreView:
    return stores.of("me")


@pytest.fixture
def you(stores: Stores) -> StoreView:
    return stores.of("you")


async def test_a_delivery_that_comes_again_is_known(me: StoreView, you: StoreView) -> None:
    assert await me.inbox.accept([request("r1"), request("r2")]) == (request("r1"), request("r2"))

    assert await you.inbox.accept([request("r2"), request("r3")]) == (request("r3"),)
    assert await me.inbox.accept([]) == ()

    assert await me.inbox.claim(9) == (request("r1"), request("r2"), request("r3"))


async def test_a_delivery_that_comes_many_times_at_once_is_new_once(stores: Stores) -> None:
    doors = [stores.of(f"door{n}") for n in range(4)]

    brought = await asyncio.gather(*(doors[n % 4].inbox.accept([request(f"r{n % 8}")]) for n in range(64)))

    assert sorted(request.id for new in brought for request in new) == [f"r{n}" for n in range(8)]


async def test_a_delivery_twice_in_one_batch_is_new_once(me: StoreView) -> None:
    assert await me.inbox.accept([request("r1"), request("r1")]) == (request("r1"),)


async def test_a_burst_is_accepted_whole_and_claimed_in_order(me: StoreView) -> None:
    brought = await asyncio.gather(*(me.inbox.accept([request(f"r{n}")]) for n in range(200)))

    assert [request.id for new in brought for request in new] == [f"r{n}" for n in range(200)]
    assert [request.id for request in await me.inbox.claim(500)] == [f"r{n}" for n in range(200)]


async def test_cancelled_caller_does_not_affect_other_requests(me: StoreView) -> None:
    callers = [asyncio.create_task(me.inbox.accept([request(f"r{n:02}")])) for n in range(30)]
    await callers[0]
    await asyncio.sleep(0)  # the second now carries the requests of all
    for task in callers[1::3]:
        task.cancel()
    results = await asyncio.gather(*callers, return_exceptions=True)

    assert not [result for n, result in enumerate(results) if n % 3 != 1 and isinstance(result, BaseException)]
    waited = {f"r{n:02}" for n in range(30) if n % 3 != 1}
    assert waited <= {request.id for request in await me.inbox.claim(99)}


async def test_each_request_is_claimed_by_one(stores: Stores, me: StoreView) -> None:
    await me.inbox.accept([request(f"r{n:02}") for n in range(20)])

    claimed = await asyncio.gather(*(stores.of(f"p{n}").inbox.claim(3) for n in range(16)))

    ids = [request.id for some in claimed for request in some]
    assert len(ids) == len(set(ids))
    assert len(ids) + len(await me.inbox.claim(99)) == 20


async def test_requests_are_reclaimed_after_their_worker_dies(stores: Stores, me: StoreView, you: StoreView) -> None:
    await me.inbox.accept([request("r1"), request("r2"), request("r3")])
    await me.inbox.claim(2)

    await stores.pass_time(MOST_OF_A_LEASE)
    await me.inbox.renew_leases(["r1", "r9"])
    await stores.pass_time(MOST_OF_A_LEASE)

    assert await you.inbox.claim(9) == (request("r2"), request("r3"))
    await me.inbox.finish("r2")  # not its own any more
    await me.inbox.release("r3")
    await stores.pass_time(MORE_THAN_A_LEASE)
    assert await me.inbox.claim(9) == (request("r1"), request("r2"), request("r3"))


async def test_finished_request_never_returns_and_a_released_one_comes_first(
    stores: Stores, me: StoreView, you: StoreView
) -> None:
    await me.inbox.accept([request("r1"), request("r2"), request("r3")])
    await me.inbox.claim(2)

    await me.inbox.finish("r1")
    await me.inbox.release("r2")

    assert await you.inbox.claim(9) == (request("r2"), request("r3"))
    await stores.pass_time(MORE_THAN_A_LEASE)
    assert await me.inbox.claim(9) == (request("r2"), request("r3"))
    assert await me.inbox.accept([request("r1")]) == ()


async def test_reply_is_ignored_after_another_worker_took_the_request(
    stores: Stores, me: StoreView, you: StoreView
) -> None:
    await me.inbox.accept([request("r1")])
    await me.inbox.claim(1)
    await me.outbox.post(message("Looking."))
    await stores.pass_time(MORE_THAN_A_LEASE)
    await you.inbox.claim(1)

    with pytest.raises(Superseded):
        await me.outbox.post(message("Mine."))
    await you.outbox.post(message("Yours."))

    assert [out.message for out in await me.outbox.claim_due(9)] == [message("Yours.")]


async def test_only_the_newest_text_waits(me: StoreView) -> None:
    for text in ("one", "two", "two", "three"):
        await me.outbox.post(message(text))

    [out] = await me.outbox.claim_due(9)

    assert out == OutgoingMessage(message("three"), 3)
    await me.outbox.mark_posted(out, "ts1")
    assert await me.outbox.claim_due(9) == ()


async def test_an_edit_names_what_was_posted(me: StoreView) -> None:
    await me.outbox.post(message("one"))
    [first] = await me.outbox.claim_due(9)
    await me.outbox.mark_posted(first, "ts1")

    await me.outbox.post(message("one"))
    assert await me.outbox.claim_due(9) == ()
    await me.outbox.post(message("two"))

    assert await me.outbox.claim_due(9) == (OutgoingMessage(message("two"), 2, "ts1"),)


async def test_update_during_a_post_is_due_afterwards(me: StoreView) -> None:
    await me.outbox.post(message("one"))
    [first] = await me.outbox.claim_due(9)

    await me.outbox.post(message("two"))
    assert await me.outbox.claim_due(9) == ()  # its first text is still on its way
    await me.outbox.mark_posted(first, "ts1")

    assert await me.outbox.claim_due(9) == (OutgoingMessage(message("two"), 2, "ts1"),)


async def test_channel_is_posted_in_order_and_blocks_no_other(me: StoreView, you: StoreView) -> None:
    for key, channel in (("r1", "C1"), ("r2", "C1"), ("r3", "C2"), ("r4", "C1")):
        await me.outbox.post(message("x", key, channel))
    await me.outbox.post(message("y", "r2", "C1"))  # an edit keeps its place

    first, other = await me.outbox.claim_due(9)
    assert (first.message.key, other.message.key) == ("r1", "r3")
    assert await you.outbox.claim_due(9) == ()
    await me.outbox.mark_posted(other, "ts3")
    assert await you.outbox.claim_due(9) == ()

    keys = []
    await me.outbox.mark_posted(first, "ts1")
    while due := await you.outbox.claim_due(9):
        keys += [out.message.key for out in due]
        for out in due:
            await you.outbox.mark_posted(out, f"ts-{out.message.key}")
    assert keys == ["r2", "r4"]


async def test_private_message_neither_waits_for_nor_blocks_others(me: StoreView) -> None:
    private_message = replace(message("only you", "r2"), private=True)
    for item in (message("x", "r1"), private_message, replace(private_message, key="r3"), message("y", "r4")):
        await me.outbox.post(item)

    assert [out.message.key for out in await me.outbox.claim_due(9)] == ["r1", "r2", "r3"]


async def test_constantly_edited_message_does_not_block_its_channel(me: StoreView) -> None:
    await me.outbox.post(message("0", "busy"))
    await me.outbox.post(message("x", "other"))
    posted = []
    for number in range(1, 4):
        for out in await me.outbox.claim_due(9):
            await me.outbox.post(message(str(number), "busy"))
            await me.outbox.mark_posted(out, "ts")
            posted.append(out.message.key)

    assert posted == ["busy", "other", "busy", "busy"]


async def test_delayed_edit_does_not_block_its_channel(me: StoreView) -> None:
    await me.outbox.post(message("0", "follow"))
    [out] = await me.outbox.claim_due(9)
    await me.outbox.mark_posted(out, "ts")
    await me.outbox.post(message("1", "follow"))
    [edit] = await me.outbox.claim_due(9)
    await me.outbox.mark_failed(edit, retry_in=30)

    await me.outbox.post(message("x", "new"))

    assert [out.message.key for out in await me.outbox.claim_due(9)] == ["new"]


async def test_reclaimed_post_is_marked_as_possibly_delivered(stores: Stores, me: StoreView, you: StoreView) -> None:
    await me.outbox.post(message("x"))
    assert not (await me.outbox.claim_due(9))[0].may_have_arrived
    await stores.pass_time(MORE_THAN_A_LEASE)

    [taken_up] = await you.outbox.claim_due(9)
    await you.outbox.mark_failed(taken_up, retry_in=1)
    await stores.pass_time(2)
    [once_more] = await you.outbox.claim_due(9)
    await you.outbox.mark_posted(once_more, "ts")
    await you.outbox.post(message("y"))
    [edit] = await me.outbox.claim_due(9)

    assert (taken_up.may_have_arrived, once_more.may_have_arrived, edit.may_have_arrived) == (True, True, False)


async def test_state_of_a_failed_post_is_kept(stores: Stores, me: StoreView, you: StoreView) -> None:
    await me.outbox.post(message("x"))
    [out] = await me.outbox.claim_due(9)

    await me.outbox.mark_failed(replace(out, handle="half", may_have_arrived=True), retry_in=1)
    await stores.pass_time(2)

    [once_more] = await you.outbox.claim_due(9)
    assert (once_more.handle, once_more.may_have_arrived) == ("half", True)


async def test_the_longest_waiting_come_first_and_not_more_than_wanted(me: StoreView) -> None:
    for number in range(5):
        await me.outbox.post(message("x", f"r{number}", f"C{number}"))

    assert [out.message.key for out in await me.outbox.claim_due(2)] == ["r0", "r1"]
    assert [out.message.key for out in await me.outbox.claim_due(2)] == ["r2", "r3"]


async def test_failed_post_is_retried_on_time_and_blocks_its_channel(
    stores: Stores, me: StoreView, you: StoreView
) -> None:
    await me.outbox.post(message("x", "r1"))
    await me.outbox.post(message("x", "r2"))
    [out] = await me.outbox.claim_due(9)

    await me.outbox.mark_failed(out, retry_in=30)

    assert await you.outbox.claim_due(9) == ()
    await stores.pass_time(31)
    assert await you.outbox.claim_due(9) == (out,)


async def test_outbox_message_is_retried_after_its_worker_dies(stores: Stores, me: StoreView, you: StoreView) -> None:
    await me.outbox.post(message("x"))
    [out] = await me.outbox.claim_due(9)
    await stores.pass_time(MORE_THAN_A_LEASE)

    assert await you.outbox.claim_due(9) == (out,)
    await me.outbox.mark_posted(out, "late")  # it is the other's now, and so is the name of what was posted
    await me.outbox.mark_failed(out, 0)
    await you.outbox.mark_posted(out, "ts")

    # The late one may have come last, with an older text: the newest is posted once more.
    assert await you.outbox.claim_due(9) == (OutgoingMessage(message("x"), 2, "ts"),)
    await you.outbox.mark_posted(OutgoingMessage(message("x"), 2, "ts"), "ts")
    assert await you.outbox.claim_due(9) == ()


async def test_each_message_is_posted_by_one(stores: Stores, me: StoreView) -> None:
    await asyncio.gather(*(me.outbox.post(message("x", f"r{n}", f"C{n}")) for n in range(20)))

    taken = await asyncio.gather(*(stores.of(f"p{n}").outbox.claim_due(3) for n in range(16)))

    keys = [out.message.key for some in taken for out in some]
    assert len(keys) == len(set(keys))
    assert len(keys) + len(await me.outbox.claim_due(99)) == 20


async def test_stale_worker_does_not_overwrite_anothers_reply(stores: Stores, me: StoreView, you: StoreView) -> None:
    await me.inbox.accept([request("r1")])
    await me.inbox.claim(1)
    await stores.pass_time(MORE_THAN_A_LEASE)
    await you.inbox.claim(1)
    await you.outbox.post(message("Two pods."))
    await you.inbox.finish("r1")

    with pytest.raises(Superseded):
        await me.outbox.post(message("It took too long."))

    assert [out.message for out in await me.outbox.claim_due(9)] == [message("Two pods.")]


async def test_message_is_found_by_its_front_end_id(me: StoreView, you: StoreView) -> None:
    for key, channel in (("r1", "C1"), ("r2", "C2"), ("r3", "C1")):
        await me.outbox.post(message("x", key, channel))
    for _ in range(2):
        for out in await me.outbox.claim_due(9):
            await me.outbox.mark_posted(out, f"17.{out.message.key[1]} and more")

    assert await you.outbox.get_handle("r3") == "17.3 and more"
    assert await you.outbox.get_handle("r9") == ""
    assert await you.outbox.find_key("C1", "17.3") == "r3"
    assert await you.outbox.find_key("C2", "17.3") == ""
    assert await you.outbox.find_key("C1", "17") == ""
    assert await you.outbox.find_key("C1", "17._") == ""


async def test_request_abandoned_before_its_write_is_not_written_later(me: StoreView) -> None:
    """Whoever gave up was told to say it again."""
    callers = [asyncio.create_task(me.inbox.accept([request(f"r{n}")])) for n in range(5)]
    await asyncio.sleep(0)
    for task in callers[1:]:
        task.cancel()
    given_up = [isinstance(item, BaseException) for item in await asyncio.gather(*callers, return_exceptions=True)]

    await me.inbox.accept([request("later")])

    claimed_ids = {request.id for request in await me.inbox.claim(99)}
    assert claimed_ids == {"later", *(f"r{n}" for n, gone in enumerate(given_up) if not gone)}
