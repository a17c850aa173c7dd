"""Post, edit or upload one message within the rate limits, in the richest format that Slack accepts."""

from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from typing import Final

from bot.core.errors import SteersmanError, TimedOut, TooManyRequests
from bot.core.json_values import Json, get_path
from bot.core.reply import Note, Reply, Tone
from bot.slack.api_client import SlackApi, SlackRefusal
from bot.slack.render.escape import escape_text
from bot.slack.render.render import OverflowFile, RenderedMessage, render
from bot.slack.send.counters import SendCounters, SendEvent
from bot.slack.send.delivery import MessageTag
from bot.slack.send.message_forms import MessageForms, Surface
from bot.slack.send.rate_limits import RateLimits

_EVENT_TYPE: Final = "steersman_message"
_DUPLICATE_NOTE: Final = Note("You may see this twice: Slack did not say whether it showed the first one.", Tone.WARN)

_NO_THREAD_CODES: Final = frozenset(
    {"cannot_reply_to_message", "thread_not_found", "restricted_action_non_threadable_channel"}
)
_MAX_PAGES: Final = 5
_PAGE_SIZE: Final = "200"
_MAX_COMMENT: Final = 300


@dataclass(frozen=True, slots=True)
class PostedMessage:
    """A posted message, and the content that did not fit into it. `repeat` means that it may be a duplicate."""

    ts: str
    version: int
    overflow: OverflowFile | None = None
    repeat: bool = False


class MessageApi:
    """Sends single messages. It needs a history scope to check whether an unanswered post arrived.

    Every method raises the errors of `SlackApi`, and TooManyRequests when our own rate limit is reached.
    """

    def __init__(self, api: SlackApi, rates: RateLimits, forms: MessageForms, counters: SendCounters) -> None:
        self._api = api
        self._rates = rates
        self._forms = forms
        self._counters = counters

    async def post(
        self,
        channel: str,
        thread: str,
        reply: Reply,
        tag: MessageTag,
        *,
        may_have_arrived: bool,
        broadcast: bool = False,
    ) -> PostedMessage:
        """Post a message.

        With `may_have_arrived`, look for an earlier copy first, or else mark it as a possible duplicate.

        `broadcast` shows a reply in a thread in the channel too.
        """
        repeat = False
        if may_have_arrived:
            try:
                earlier = await self._find_posted(channel, thread, tag.key)
            except SlackRefusal:  # the history may not be read
                repeat = True
                self._counters.add(SendEvent.REPEATED)
            else:
                if earlier is not None:
                    self._counters.add(SendEvent.FOUND_AGAIN)
                    return replace(earlier, overflow=self.find_overflow(reply))
        try:
            posted = await self._post_message(
                channel, thread, with_duplicate_note(reply, repeat=repeat), tag, broadcast=broadcast
            )
        except SlackRefusal as refusal:
            if not thread or refusal.code not in _NO_THREAD_CODES:
                raise
            posted = await self._post_message(channel, "", with_duplicate_note(reply, repeat=repeat), tag)
        return replace(posted, repeat=repeat)

    async def edit(self, channel: str, ts: str, reply: Reply, tag: MessageTag) -> OverflowFile | None:
        """Replace the text of a message; returns what did not fit."""

        async def send(rendered: RenderedMessage) -> None:
            await self._rates.wait_to_edit(f"{channel} {ts}")
            async with self._track_failures(self._rates.pause_edits):
                await self._api.call(
                    "chat.update", channel=channel, ts=ts, metadata=_build_metadata(tag), **rendered.to_payload()
                )

        _, overflow = await self._forms.send_richest(Surface.MESSAGE, f"{channel} {ts}", reply, send)
        self._counters.add(SendEvent.EDITED)
        return overflow

    async def post_ephemeral(
        self, channel: str, thread: str, person: str, reply: Reply, key: str
    ) -> OverflowFile | None:
        """Show something to one person in a channel; returns what did not fit."""

        async def send(rendered: RenderedMessage) -> None:
            await self._rates.wait_to_post_ephemeral(key)
            async with self._track_failures(self._rates.pause_ephemerals):
                await self._api.call_once(
                    "chat.postEphemeral",
                    channel=channel,
                    user=person,
                    **_build_thread_argument(thread),
                    **rendered.to_payload(),
                )

        _, overflow = await self._forms.send_richest(Surface.EPHEMERAL, key, reply, send)
        self._counters.add(SendEvent.POSTED_EPHEMERAL)
        return overflow

    async def post_to_response_url(self, url: str, reply: Reply, *, replaces: bool) -> OverflowFile | None:
        """Show something to one person by a response URL; returns what did not fit."""

        async def send(rendered: RenderedMessage) -> None:
            async with self._track_failures(lambda _seconds: None):
                options = {"response_type": "ephemeral", "replace_original": replaces}
                await self._api.post_to_response_url(url, {**options, **rendered.to_payload()})

        _, overflow = await self._forms.send_richest(Surface.RESPONSE_URL, url, reply, send)
        self._counters.add(SendEvent.POSTED_EPHEMERAL)
        return overflow

    def find_overflow(self, reply: Reply) -> OverflowFile | None:
        """Return what does not fit into a message that was posted earlier."""
        return render(reply, self._forms.get_richest(Surface.MESSAGE)).overflow

    async def is_slack_up(self) -> bool:
        """Return whether Slack answers a call that has nothing to do with any message."""
        try:
            await self._api.call("auth.test")
        except SteersmanError:
            return False
        return True

    async def upload_file(self, channel: str, thread: str, file: OverflowFile, caption: str) -> None:
        """Upload the full text of a shortened message to a channel or thread, with a caption."""
        upload = await self._api.call("files.getUploadURLExternal", filename=file.name, length=len(file.content))
        await self._api.upload(str(upload["upload_url"]), file.content)
        await self._api.call_once(
            "files.completeUploadExternal",
            files=[{"id": upload["file_id"], "title": file.name}],
            channel_id=channel,
            initial_comment=escape_text(f"Full text: {caption}", _MAX_COMMENT).source,
            **_build_thread_argument(thread),
        )
        self._counters.add(SendEvent.FILE_UPLOADED)

    async def open_direct_channel(self, person: str) -> str:
        """Return the id of the direct messages with a person."""
        response = await self._api.call("conversations.open", users=person)
        return str(get_path(response, "channel.id"))

    async def get_permalink(self, channel: str, ts: str) -> str:
        """Return the address of a message."""
        response = await self._api.call("chat.getPermalink", channel=channel, message_ts=ts)
        return str(response["permalink"])

    async def _post_message(
        self, channel: str, thread: str, reply: Reply, tag: MessageTag, *, broadcast: bool = False
    ) -> PostedMessage:
        async def send(rendered: RenderedMessage) -> str:
            await self._rates.wait_to_post(channel, tag.key)
            async with self._track_failures(lambda seconds: self._rates.pause_posts(channel, seconds)):
                response = await self._api.call_once(
                    "chat.postMessage",
                    channel=channel,
                    metadata=_build_metadata(tag),
                    **_build_thread_argument(thread),
                    **({"reply_broadcast": True} if thread and broadcast else {}),
                    **rendered.to_payload(),
                )
            return str(response["ts"])

        ts, overflow = await self._forms.send_richest(Surface.MESSAGE, f"{channel} {tag.key}", reply, send)
        self._counters.add(SendEvent.POSTED)
        return PostedMessage(ts, tag.version, overflow)

    @asynccontextmanager
    async def _track_failures(self, pause: Callable[[float], None]) -> AsyncIterator[None]:
        try:
            yield
        except TooManyRequests as error:
            self._counters.add(SendEvent.RATE_LIMITED)
            pause(error.retry_after)
            raise
        except TimedOut:
            self._counters.add(SendEvent.UNANSWERED)
            raise

    async def _find_posted(self, channel: str, thread: str, key: str) -> PostedMessage | None:
        """The newest message of this key; history comes newest first, a thread oldest first."""
        method = "conversations.replies" if thread else "conversations.history"
        arguments = {
            "channel": channel,
            "limit": _PAGE_SIZE,
            "include_all_metadata": True,
            **({"ts": thread} if thread else {}),
        }
        newest: PostedMessage | None = None
        cursor = ""
        for _ in range(_MAX_PAGES):
            page = await self._api.call(method, **arguments, **({"cursor": cursor} if cursor else {}))
            for message in _filter_objects(page.get("messages")):
                if (posted := _match_message(message, key)) and (newest is None or float(posted.ts) > float(newest.ts)):
                    newest = posted
            cursor = str(get_path(page, "response_metadata.next_cursor") or "")
            if not cursor or (newest and not thread):
                break
        return newest


def with_duplicate_note(reply: Reply, *, repeat: bool) -> Reply:
    return replace(reply, parts=(_DUPLICATE_NOTE, *reply.parts)) if repeat else reply


def _build_metadata(tag: MessageTag) -> Json:
    return {"event_type": _EVENT_TYPE, "event_payload": {"key": tag.key, "version": tag.version}}


def _build_thread_argument(thread: str) -> dict[str, str]:
    return {"thread_ts": thread} if thread else {}


def _match_message(message: Json, key: str) -> PostedMessage | None:
    match message:
        case {
            "ts": str(ts),
            "metadata": {"event_type": event_type, "event_payload": {"key": str(message_key), "version": version}},
        } if event_type == _EVENT_TYPE and message_key == key:
            return PostedMessage(ts, version if isinstance(version, int) else 0)
        case _:
            return None


def _filter_objects(value: object) -> list[Json]:
    return [item for item in value if isinstance(item, dict)] if isinstance(value, list) else []
