"""`alerts here`, `alerts off` and `alerts` for an app or by labels: text in, text and stored routes out."""

from collections.abc import AsyncIterator
from dataclasses import replace
from functools import partial

import pytest
from rigs.bots.lock_rig import LockRig
from rigs.bots.pipelines import build_services
from rigs.bots.whole_bot import WholeBot, run_small_world, run_whole_bot
from rigs.fakes.alerts import MemoryAlerts
from rigs.samples.incidents import SHOP, make_alert_state, make_incident

from bot.core.alerts.incident import AlertSubject
from bot.core.alerts.selection import Selection, Tags
from bot.core.reply import Tone


@pytest.fixture
async def chat() -> LockRig:
    """The channel gets the alerts of myapp, and critical ones by a label."""
    chat = LockRig()
    await chat.says("alerts here for myapp")
    await chat.says("alerts here critical -l team=payments")
    return chat


async def list_selections(chat: LockRig) -> set[Selection]:
    return {route.selection for route in await chat.alerts.list_settings()}


async def test_channel_has_several_routes_and_alerts_lists_them(chat: LockRig) -> None:
    text = await chat.says("alerts")

    assert await list_selections(chat) == {Selection("myapp"), Selection(selector="team=payments")}
    assert "alerts of myapp in dev/shop" in text
    assert "critical alerts of dev/shop with the label `team=payments`" in text
    assert "already" in await chat.says("alerts here --app myapp")


@pytest.mark.parametrize(
    ("line", "left"),
    [
        ("alerts off for myapp", {Selection(selector="team=payments")}),
        ("alerts off -l team=payments", {Selection("myapp")}),
        ("alerts off", set()),
        ("alerts off all", set()),
    ],
)
async def test_alerts_off_ends_one_route_or_all(chat: LockRig, line: str, left: set[Selection]) -> None:
    assert "This channel gets no more" in await chat.says(line)
    assert await list_selections(chat) == left


async def test_alerts_off_says_what_is_left_and_all_ends_that_too(chat: LockRig) -> None:
    await chat.says("alerts here on dev")

    assert "This channel still gets alerts of dev." in await chat.says("alerts off")
    await chat.says("alerts off all")
    assert await list_selections(chat) == set()


async def test_alerts_off_for_another_app_ends_nothing(chat: LockRig) -> None:
    assert "This channel has no subscription just for cart-web in dev/shop." in await chat.says(
        "alerts off for cart-web"
    )
    assert len(await list_selections(chat)) == 2


async def test_route_of_a_deleted_app_can_be_ended(chat: LockRig) -> None:
    chat.dev.workloads = []

    assert "no more alerts of myapp in dev/shop" in await chat.says("alerts off for myapp")


async def test_undo_takes_back_one_route_only(chat: LockRig) -> None:
    before = await list_selections(chat)

    for line in (
        "alerts here",
        "alerts off for myapp",
        'alerts here -l "team in (a,b)"',
        "alerts off -l team=payments",
    ):
        await chat.says(line)
        await chat.clicks("Undo")
        assert await list_selections(chat) == before


@pytest.mark.parametrize(
    ("line", "words"),
    [("alerts here for myap", "myapp"), ("alerts here -l team:payments", "is not a label selector")],
)
async def test_route_with_a_mistake_is_refused(chat: LockRig, line: str, words: str) -> None:
    assert words in await chat.says(line)
    assert len(await list_selections(chat)) == 2


async def test_route_warns_of_labels_that_nothing_has_and_of_a_wider_route(chat: LockRig) -> None:
    await chat.says("alerts here")

    text = await chat.says("alerts here -l team=paymnets")

    assert "No Deployment, StatefulSet or DaemonSet there matches `team=paymnets` now." in text
    assert "This channel also gets all alerts of dev/shop." in text


async def test_alerts_for_an_app_lists_and_subscribes_to_nothing() -> None:
    chat = LockRig()
    incidents = [
        replace(make_incident(f"{at}fa91c"), subject=AlertSubject(SHOP, f"deploy/{app}", (Tags((app,), {}),)))
        for at, app in enumerate(("myapp", "cart-web"))
    ]
    await chat.alerts.save_state(make_alert_state(*incidents), [])

    text = await chat.says("alerts for myapp")

    assert "1 open alert for myapp in dev/shop" in text
    assert "cart-web" not in text
    assert await chat.alerts.list_settings() == ()


@pytest.fixture
async def whole_bot(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[WholeBot]:
    """The observer has looked at dev, and found nothing."""
    alerts = MemoryAlerts()
    await alerts.save_state(make_alert_state(), [])
    monkeypatch.setattr("rigs.bots.whole_bot.build_services", partial(build_services, alerts=alerts))
    async with run_small_world("myapp", "cart") as world, run_whole_bot(world) as made:
        yield made


async def test_alerts_and_digest_agree_on_a_problem_that_is_no_alert_yet(whole_bot: WholeBot) -> None:
    assert (await whole_bot.bot.says("alerts")).reply.tone is Tone.GOOD
    await whole_bot.bot.says("deploy cart v-bad")

    for line in ("alerts", "digest"):
        answer = await whole_bot.bot.says(line)
        assert answer.reply.tone is Tone.WARN
        assert "`deploy/cart`: image cannot be pulled" in answer.text
    assert (await whole_bot.bot.says("alerts for myapp")).reply.tone is Tone.GOOD

    await whole_bot.bot.says('alerts ignore image-pull 2h "the image comes later" for cart')
    assert "No problem except 1 that is ignored." in (await whole_bot.bot.says("digest")).text
    assert "image cannot be pulled" not in (await whole_bot.bot.says("alerts")).text


async def test_route_does_not_warn_of_labels_that_an_alert_has() -> None:
    chat = LockRig()
    backup = AlertSubject(SHOP, "cronjob/backup", (Tags(("backup",), {"team": "data"}),))
    await chat.alerts.save_state(make_alert_state(replace(make_incident(), subject=backup)), [])

    text = await chat.says("alerts here -l team=data")

    assert "1 alert of it is open now." in text
    assert "there matches" not in text
