"""What commands ask of a cluster. Each list of events makes a real API server read all events of the namespace."""

import pytest
from rigs.bots.chat import Bot

from bot.kube.transport import Transport
from bot.slack.render.render import render


@pytest.fixture
def event_lists(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    asked: list[str] = []
    send = Transport.send

    async def recorded(transport, request, identity):
        if "/events" in request.target:
            asked.append(request.target)
        return await send(transport, request, identity)

    monkeypatch.setattr(Transport, "send", recorded)
    return asked


async def test_events_are_read_once_and_only_where_they_are_shown(bot: Bot, event_lists: list[str]) -> None:
    counts = {}

    for line in ("myapp", "status myapp", "show myapp", "show deploy/myapp", "events myapp"):
        event_lists.clear()
        await bot.says(line)
        counts[line] = len(event_lists)

    assert counts == {"myapp": 0, "status myapp": 0, "show myapp": 1, "show deploy/myapp": 1, "events myapp": 1}


async def test_warnings_are_selected_by_the_cluster(bot: Bot, event_lists: list[str]) -> None:
    await bot.says("deploy myapp v-bad")

    answer = await bot.says("events myapp --warnings")

    assert "Failed to pull image" in answer.text
    assert "Normal" not in answer.text
    assert any("Warning" in target for target in event_lists)


async def test_help_fits_into_one_slack_message(bot: Bot) -> None:
    answer = await bot.says("help all")

    assert render(answer.reply).overflow is None
