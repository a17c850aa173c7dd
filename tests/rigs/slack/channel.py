"""A channel of the local Slack as its people see it: what they type and press, and what they then read there."""

from collections.abc import Callable

import aiohttp
from rigs.slack.receiver_rig import make_event_envelope
from rigs.slack.record import SlackMessage
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, APP, BOT_USER, SHOP


class ChannelView:
    """The channel, as its people see it."""

    def __init__(self, slack: SlackRig) -> None:
        self.slack = slack

    async def types(self, text: str, by: str = ALICE.id) -> None:
        delivery = await self.slack.users.command(text, by, SHOP.id)
        assert delivery.acked
        assert not delivery.payload  # the answer comes as a message

    async def presses(self, label: str, by: str, ts: str = "") -> None:
        assert (await self.slack.users.click(label, by, SHOP.id, ts)).acked

    async def uploads(self, text: str) -> dict:
        """Upload a file, and return it as Slack describes it to the app."""
        slack = self.slack
        place = await slack.api("files.getUploadURLExternal", filename="file.txt", length=len(text.encode()))
        async with aiohttp.ClientSession() as session:
            address = slack.page_url + "upload/v1/" + place["upload_url"].rpartition("/")[2]
            async with session.post(address, data=text.encode()) as response:
                response.raise_for_status()
        await slack.api("files.completeUploadExternal", files=[{"id": place["file_id"]}])
        shared = (await slack.api("files.info", file=place["file_id"]))["file"]
        return {**shared, "url_private": slack.page_url + shared["url_private"].partition("://")[2].partition("/")[2]}

    async def sends_file(self, line: str, text: str) -> None:
        """Mention the bot with a line and a file."""
        event = {
            "type": "app_mention",
            "user": ALICE.id,
            "text": f"<@{BOT_USER}> {line}",
            "channel": SHOP.id,
            "ts": "1700000000.000100",
            "files": [await self.uploads(text)],
        }
        await self.slack.deliveries.send(make_event_envelope(event, api_app_id=APP))

    async def sees(self, *words: str, predicate: Callable[[SlackMessage], bool] = lambda message: True) -> SlackMessage:
        """Wait for a message in the channel that has all of these words now; the newest."""

        def find_message() -> SlackMessage | None:
            messages = self.slack.record.messages(SHOP.id)
            return next(
                (m for m in reversed(messages) if predicate(m) and all(word in m.words for word in words)), None
            )

        return await self.slack.until(find_message)

    async def sees_ephemeral(self, to: str, *words: str) -> SlackMessage:
        """Wait for what only one person sees."""
        return await self.sees(*words, predicate=lambda message: message.seen_by == to)
