"""The chat for tests: `await bot.says("deploy myapp v2", by="alice")`. Everything is real but the terminal."""

import itertools
import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

import yaml

from bot.core.inbox import Request
from bot.core.outbox import Message
from bot.core.reply import (
    Bullets,
    Button,
    Code,
    Diff,
    DiffSign,
    Fields,
    Link,
    Mention,
    Note,
    Progress,
    Reply,
    Table,
    Text,
)
from bot.core.requests.pipeline import Pipeline


@dataclass
class Recorder:
    """A Conversation that keeps every version of every message."""

    messages: dict[str, list[Reply]] = field(default_factory=dict)
    replies: list[Reply] = field(default_factory=list)
    notices: list[Message] = field(default_factory=list)

    async def post(self, message: Message) -> None:
        if message.notice:
            self.notices.append(message)
            return
        self.messages.setdefault(message.key, []).append(message.reply)
        self.replies.append(message.reply)


@dataclass
class Answer:
    """What came back to one line: the versions of its message, newest last."""

    versions: list[Reply]

    @property
    def reply(self) -> Reply:
        return self.versions[-1]

    @property
    def text(self) -> str:
        return as_text(self.reply)

    @property
    def all_text(self) -> str:
        return "\n".join(as_text(version) for version in self.versions)


class Bot:
    """A chat with one pipeline. Each line waits until its follow is stuck or has ended, unless told not to."""

    def __init__(self, pipeline: Pipeline, channel: str = "shop", *, requests: str = "r") -> None:
        self.pipeline = pipeline
        self.channel = channel
        self.recorder = Recorder()
        self._requests = requests
        self._ids = itertools.count(1)

    async def says(
        self, text: str, *, by: str = "alice", channel: str = "", settle: bool = True, thread_key: str = ""
    ) -> Answer:
        """Say a line; `thread_key` is the key of the message in whose thread it is said."""
        return await self._send(by, channel, settle=settle, text=text, thread_key=thread_key)

    async def applies(self, *objects: object, line: str = "apply", by: str = "alice", settle: bool = True) -> Answer:
        """Say a line with a file that holds these objects."""
        return await self._send(by, "", settle=settle, text=line, attachment=as_yaml(*objects))

    async def clicks(
        self, label: str, *, by: str = "alice", channel: str = "", settle: bool = True, filled: str = ""
    ) -> Answer:
        """Press the newest button with this label; `filled` is what its form is filled with."""
        return await self.presses(self.button(label).id, by=by, channel=channel, settle=settle, filled=filled)

    async def presses(
        self, button: str, *, by: str = "alice", channel: str = "", settle: bool = True, filled: str = ""
    ) -> Answer:
        """Press a button by its id, old or unknown ones too."""
        return await self._send(by, channel, settle=settle, text=filled, button=button)

    def button(self, label: str) -> Button:
        for reply in reversed(self.recorder.replies):
            for button in reply.buttons():
                if button.label == label:
                    return button
        raise AssertionError(f"no button {label!r} was shown")

    async def _send(
        self,
        by: str,
        channel: str,
        *,
        settle: bool,
        text: str = "",
        button: str = "",
        thread_key: str = "",
        attachment: str = "",
    ) -> Answer:
        key = f"{self._requests}{next(self._ids)}"
        request = Request(key, by, channel or self.channel, text, button, thread_key=thread_key, attachment=attachment)
        await self.pipeline.handle(request, self.recorder)
        if settle:
            await self.pipeline.wait_until_settled(request.id)
        return Answer(self.recorder.messages[request.id])


def as_yaml(*objects: object) -> str:
    """YAML documents without aliases."""
    return yaml.safe_dump_all(json.loads(json.dumps(objects)))


def as_text(reply: Reply) -> str:
    """All the words of a reply, a line each."""
    out = [f"[{reply.tone}] {reply.place} {reply.headline}"]
    for part in reply.parts:
        match part:
            case Text(text) | Note(text) | Link(text):
                out.append(text)
            case Code(text, title, cut):
                out.extend(line for line in (title, text, cut) if line)
            case Fields(items):
                out.extend(f"{label}: {value}" for label, value in items)
            case Bullets(title, lines):
                out.extend([title, *lines])
            case Table(columns, rows):
                out.extend("  ".join(row) for row in (columns, *rows))
            case Diff(title, lines):
                out.append(title)
                out.extend(
                    f"{diff_sign} {line}" if diff_sign is not DiffSign.SAME else line for diff_sign, line in lines
                )
            case Progress(done, total, text):
                out.append(f"{done}/{total} {text}")
            case Mention(people, groups, text):
                out.append(" ".join([*(f"@{actor.name}" for actor in people), *groups, text]))
            case _:
                out.append(" ".join(f"[{button.label}]" for button in reply.buttons()))
    return "\n".join(out)


def make_id_counter(prefix: str) -> Callable[[], str]:
    numbers = itertools.count(1)
    return lambda: f"{prefix}{next(numbers)}"


def get_labels(buttons: Sequence[Button]) -> list[str]:
    return [button.label for button in buttons]
