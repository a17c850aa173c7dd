"""The injected faults of the rig's Web API: refused, failed, slow, lost before and after the effect."""

import asyncio

import aiohttp
import pytest
from rigs.slack.faults import Fault, Rate, make_lost_reply_fault, make_rate_limit_fault
from rigs.slack.plain_app import PlainApp
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, OPS, SHOP


async def test_a_scripted_fault_comes_as_often_as_it_was_asked_for(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.fault("chat.postMessage", make_rate_limit_fault(7), times=2)

    answers = [await plain_app.call_with_status("chat.postMessage", channel=SHOP.id, text="hello") for _ in range(3)]

    assert [(status, wait) for _, status, wait in answers] == [(429, "7"), (429, "7"), (200, "")]
    assert len(slack.record.messages()) == 1
    assert [method_call.answer for method_call in slack.record.calls[1:]] == ["ratelimited", "ratelimited", "ok"]


@pytest.mark.parametrize(
    ("fault", "posted"), [(Fault(lost="before"), 0), (make_lost_reply_fault(), 1)], ids=("before", "after")
)
async def test_a_lost_call_had_its_effect_or_not(
    slack: SlackRig, plain_app: PlainApp, fault: Fault, posted: int
) -> None:
    slack.fault("chat.postMessage", fault)

    with pytest.raises(aiohttp.ClientError):
        await plain_app.post(SHOP.id, "hello")

    assert len(slack.record.messages()) == posted
    assert slack.record.called("chat.postMessage")[0].answer == "lost"


async def test_a_server_error_comes_before_or_after_the_effect(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.fault("chat.postMessage", Fault(status=503))
    slack.fault("chat.postMessage", Fault(status=500, after_effect=True))

    statuses = [
        (await plain_app.call_with_status("chat.postMessage", channel=SHOP.id, text="hello"))[1] for _ in range(2)
    ]

    assert statuses == [503, 500]
    assert len(slack.record.messages()) == 1


async def test_an_error_and_a_delay_can_be_had_for_any_method(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.fault("users.info", Fault(error="internal_error"))
    slack.fault("users.info", Fault(delay=30))

    assert (await plain_app.call_method("users.info", user="U01ALICE"))["error"] == "internal_error"
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.1):
            await plain_app.call_method("users.info", user="U01ALICE")


async def test_response_url_gets_faults_too(slack: SlackRig, plain_app: PlainApp) -> None:
    url = (await slack.users.command("pods", ALICE.id, SHOP.id)).envelope.payload["response_url"]
    slack.fault("response_url", Fault(status=500))
    slack.fault("response_url", make_lost_reply_fault())

    status = await plain_app.respond(url, text="before")
    with pytest.raises(aiohttp.ClientError):
        await plain_app.respond(url, text="after")

    assert status == 500
    await slack.until(lambda: [message.text for message in slack.record.ephemerals()] == ["after"])


async def test_same_seed_gives_the_same_faults(slack: SlackRig, plain_app: PlainApp) -> None:
    async def forecast() -> list[int]:
        slack.mix_faults(7, {make_rate_limit_fault(): 0.3, Fault(status=503): 0.2}, {"auth.test"})
        return [(await plain_app.call_with_status("auth.test"))[1] for _ in range(60)]

    first, second = await forecast(), await forecast()

    assert first == second
    assert 8 <= first.count(429) <= 28
    assert {200, 429, 503} == set(first)


async def test_slacks_own_rate_is_one_post_a_second_in_each_channel(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.installation.rates.posts = Rate(per_second=1)

    async def posted(channel: str) -> tuple[int, str]:
        _, status, wait = await plain_app.call_with_status("chat.postMessage", channel=channel, text="hello")
        return status, wait

    assert [await posted(SHOP.id), await posted(SHOP.id), await posted(OPS.id)] == [(200, ""), (429, "1"), (200, "")]
    slack.clock.leap(1)
    assert await posted(SHOP.id) == (200, "")


async def test_wait_timeout_reports_what_was_there(slack: SlackRig, plain_app: PlainApp) -> None:
    await plain_app.post(SHOP.id, "hello")

    with pytest.raises(AssertionError, match=r"hello(.|\n)*chat\.postMessage: ok"):
        await slack.until(lambda: slack.record.find("goodbye"), within=0.1)
