"""Calls to Slack that cannot wait for the outbox: forms and short private replies."""

from typing import Final

from bot.core.config.files.entries import MAX_FILE_SIZE
from bot.core.errors import Forbidden, Refused, RefusedBy, SteersmanError
from bot.core.json_values import Json
from bot.core.manifests.pasted import decode_file
from bot.slack.api_client import SlackApi, SlackRefusal
from bot.slack.channel_check import NOT_VISIBLE_CODES, is_shared
from bot.slack.render.escape import Mrkdwn
from bot.slack.route import Route, Source

_OPENED_ALREADY: Final = "exchanged_trigger_id"


class SlackImmediateReplies:
    """`bot.slack.receive.receiver.ImmediateReplies` by the Web API."""

    def __init__(self, api: SlackApi) -> None:
        self._api = api

    async def post_ephemeral(self, route: Route, text: Mrkdwn) -> None:
        content: dict[str, object] = {"text": text.source, "parse": "none", "link_names": False}
        if route.reply_url:
            try:
                await self._api.post_to_response_url(
                    route.reply_url, {**content, "response_type": "ephemeral", "replace_original": False}
                )
            except SteersmanError:  # used up, or too old
                pass
            else:
                return
        if route.source is Source.DIRECT or not route.channel:
            await self._api.call_once("chat.postMessage", channel=route.channel or route.user, **content)
            return
        thread = {"thread_ts": route.thread} if route.thread else {}
        try:
            await self._api.call_once("chat.postEphemeral", channel=route.channel, user=route.user, **thread, **content)
        except SlackRefusal:  # the bot or the person is not in the channel
            await self._api.call_once("chat.postMessage", channel=route.user, **content)

    async def open_form(self, trigger: str, view: Json) -> None:
        try:
            await self._api.call_once("views.open", trigger_id=trigger, view=view)
        except SlackRefusal as refusal:
            if refusal.code != _OPENED_ALREADY:  # the same press was delivered twice
                raise

    async def read_file(self, address: str) -> str:
        """Return the text of a file. Raises SteersmanError."""
        try:
            return decode_file(await self._api.download(address, MAX_FILE_SIZE))
        except UnicodeDecodeError:
            raise Refused("This is not a text file.", hint="Send it as UTF-8.") from None

    async def is_channel_shared(self, channel: str) -> bool:
        """Whether another organisation reads a channel, or is asked to. Raises SteersmanError."""
        try:
            return is_shared(await self._api.call("conversations.info", channel=channel))
        except SlackRefusal as refusal:
            if refusal.code in NOT_VISIBLE_CODES:
                return False
            if refusal.code == "missing_scope":  # those for channels are required, so this is a group message
                raise Forbidden(
                    "I cannot check who reads this group message, so I did nothing: the app lacks the scope mpim:read.",
                    refused_by=RefusedBy.POLICY,
                    hint="Use a channel, or write to me directly. A Slack admin can add the scope.",
                ) from refusal
            raise
