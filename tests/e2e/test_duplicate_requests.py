"""A request is the duplicate of a waiting one only if it would do all the same."""

import pytest
from rigs.bots.chat import Bot, get_labels

DRAIN = "drain prod-worker-1 on prod --reason kernel"


@pytest.mark.parametrize(
    ("first", "second", "duplicate"),
    [
        ("", "--force", False),
        ("--force --delete-emptydir-data", "", False),
        ("--force", "--delete-emptydir-data", False),
        ("", "--ignore-daemonsets", True),
        ("--force --delete-emptydir-data", "--delete-emptydir-data --force", True),
    ],
)
async def test_drain_with_other_flags_is_another_request(bot: Bot, first: str, second: str, duplicate: bool) -> None:
    waiting = await bot.says(f"{DRAIN} {first}")
    again = await bot.says(f"{DRAIN} {second}")

    assert get_labels(again.reply.buttons())[0] == "Approve"
    assert ("You have requested this already." in again.text) is duplicate
    assert (again.reply.buttons()[0].line == waiting.reply.buttons()[0].line) is duplicate
