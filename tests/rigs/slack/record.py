"""What Slack received and made of it: calls, messages with their edits, files, forms, homes; and waiting for it.

The messages, views and homes are those of the local Slack, as its page shows them; so they are what
people would see, whichever way they came (a method, a response URL, an acknowledgement).
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Final, TypeVar

from rigs.slack.block_kit import iter_texts
from rigs.slack.workspace import BOT_USER, Json

_POLL_SECONDS: Final = 0.05  # a condition may also hang on something that is not recorded here

T = TypeVar("T")


@dataclass(slots=True)
class MethodCall:
    """One call of a method. `answer` is "" while it is under way, then "ok", Slack's error, a status, or "lost"."""

    method: str
    args: Json
    at: float
    answer: str = ""


@dataclass(frozen=True, slots=True)
class MessageVersion:
    """What a message said from `at` on, in the rig's seconds."""

    text: str
    blocks: tuple[Json, ...]
    at: float

    @property
    def words(self) -> str:
        """Everything that one could read in it, and its fallback, one string a line."""
        return "\n".join((self.text, *iter_texts(self.blocks)))


@dataclass(slots=True)
class SlackMessage:
    """One message; `versions` in order, the newest last. `seen_by`: who alone sees it, where it is ephemeral."""

    channel: str
    ts: str
    user: str
    versions: list[MessageVersion]
    thread_ts: str = ""
    seen_by: str = ""
    files: tuple[str, ...] = ()
    deleted: bool = False

    @property
    def text(self) -> str:
        return self.versions[-1].text

    @property
    def blocks(self) -> tuple[Json, ...]:
        return self.versions[-1].blocks

    @property
    def words(self) -> str:
        return self.versions[-1].words

    @property
    def by_bot(self) -> bool:
        return self.user == BOT_USER


@dataclass(slots=True)
class File:
    """An uploaded file; `ticket` ends the address for its bytes, `channel` and `thread_ts` say where it was shared."""

    id: str
    name: str
    ticket: str = ""
    data: bytes = b""
    title: str = ""
    channel: str = ""
    thread_ts: str = ""
    comment: str = ""


@dataclass(slots=True)
class SlackRecord:
    """All of it, since the last reset."""

    now: Callable[[], float]
    calls: list[MethodCall] = field(default_factory=list)
    files: dict[str, File] = field(default_factory=dict)
    views: list[Json] = field(default_factory=list)
    """The open forms, the one on top last. The local Slack has one stack for everybody."""
    form_errors: Json = field(default_factory=dict)
    homes: dict[str, Json] = field(default_factory=dict)
    metadata: dict[tuple[str, str], Json] = field(default_factory=dict)
    """By channel and ts."""
    direct_channels: dict[str, str] = field(default_factory=dict)
    """Whose direct messages a channel is for."""
    other_payloads: list[str] = field(default_factory=list)
    """What came otherwise than as a call, as JSON: acknowledgements and what was sent to response URLs."""
    _messages: dict[tuple[str, str], SlackMessage] = field(default_factory=dict)
    _changed: asyncio.Event = field(default_factory=asyncio.Event)

    def changed(self) -> None:
        self._changed.set()

    def begin(self, method: str, args: Json) -> MethodCall:
        method_call = MethodCall(method, args, self.now())
        self.calls.append(method_call)
        self.changed()
        return method_call

    def take(self, frame: Json) -> None:
        """One frame of the local Slack's page."""
        match frame:
            case {"t": "message", "message": message} if (message["channel"], message["ts"]) not in self._messages:
                self._messages[message["channel"], message["ts"]] = SlackMessage(
                    message["channel"],
                    message["ts"],
                    message.get("user", ""),
                    [self._make_version(message)],
                    message.get("thread_ts", ""),
                    message.get("ephemeral_to", ""),
                    tuple(file["id"] for file in message.get("files", ())),
                )
            case {"t": "message_update", "message": message}:
                stored = self._messages.get((message["channel"], message["ts"]))
                version = self._make_version(message)
                # Reactions and the like are updates too.
                if stored and (version.text, version.blocks) != (stored.text, stored.blocks):
                    stored.versions.append(version)
            case {"t": "message_delete", "channel": channel, "ts": ts}:
                if stored := self._messages.get((channel, ts)):
                    stored.deleted = True
            case {"t": "view", "stack": stack}:
                self.views, self.form_errors = stack, {}
            case {"t": "view_errors", "errors": errors}:
                self.form_errors = errors or {}
            case {"t": "channel", "channel": {"is_im": True, "id": channel, "members": [user, *_]}}:
                self.direct_channels[channel] = user
            case {"t": "home", "user": user, "view": view}:
                self.homes[user] = view
            case _:
                return
        self.changed()

    def _make_version(self, message: Json) -> MessageVersion:
        return MessageVersion(message.get("text") or "", tuple(message.get("blocks") or ()), self.now())

    def uploaded(self, ticket: str, data: bytes) -> None:
        """The bytes of a file came to the address with this ticket."""
        file = next((file for file in self.files.values() if file.ticket == ticket), None)
        if file is not None:
            file.data = data
            self.changed()

    def called(self, method: str) -> list[MethodCall]:
        return [method_call for method_call in self.calls if method_call.method == method]

    def message(self, channel: str, ts: str) -> SlackMessage | None:
        return self._messages.get((channel, ts))

    def messages(self, channel: str = "") -> list[SlackMessage]:
        """In the order they came; of one channel or of all. Deleted and ephemeral ones are among them."""
        return [message for message in self._messages.values() if channel in ("", message.channel)]

    def posts(self, channel: str = "") -> list[SlackMessage]:
        """What the bot posted for everybody in the channel to see, and did not delete."""
        return [m for m in self.messages(channel) if m.by_bot and not m.seen_by and not m.deleted]

    def ephemerals(self, user: str = "") -> list[SlackMessage]:
        """What the bot said to one person alone (or to anybody alone) and did not delete."""
        return [m for m in self.messages() if m.seen_by and user in ("", m.seen_by) and not m.deleted]

    def thread(self, channel: str, ts: str) -> list[SlackMessage]:
        """The replies to a message."""
        return [message for message in self.messages(channel) if message.thread_ts == ts and message.ts != ts]

    def has_replies(self, message: SlackMessage) -> bool:
        """Whether Slack sends this message with its own `ts` as `thread_ts`."""
        return any(not reply.seen_by for reply in self.thread(message.channel, message.ts))

    def find(self, words: str, channel: str = "") -> SlackMessage | None:
        """The newest message of the bot that says this now, be it for everybody or for one person."""
        messages = (m for m in reversed(self.messages(channel)) if m.by_bot and not m.deleted and words in m.words)
        return next(messages, None)

    def iter_all_texts(self) -> Iterator[str]:
        """Every string that ever came from the bot, for tests that look for leaks."""
        for method_call in self.calls:
            yield f"{method_call.method} {json.dumps(method_call.args, ensure_ascii=False)}"
        yield from self.other_payloads
        for file in self.files.values():
            yield file.data.decode(errors="replace")

    async def until(self, condition: Callable[[], T | None], within: float = 30.0) -> T:
        """What `condition` answers as soon as that is true (not empty, not None). AssertionError after the deadline."""
        try:
            async with asyncio.timeout(within):
                while not (result := condition()):
                    self._changed.clear()
                    try:
                        async with asyncio.timeout(_POLL_SECONDS):
                            await self._changed.wait()
                    except TimeoutError:
                        continue
        except TimeoutError:
            last = [f"{m.channel} {m.ts}: {m.text[:200]!r}" for m in self.messages()[-5:]]
            calls = [f"{method_call.method}: {method_call.answer or 'under way'}" for method_call in self.calls[-8:]]
            text = "\n".join(("it did not come about; the newest messages and calls:", *last, *calls))
            raise AssertionError(text) from None
        return result
