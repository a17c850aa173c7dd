"""The bot of a benchmark: the real pipeline in this process on a served cluster, with its answers timed."""

import time
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

from rigs.bots.chat import as_text
from rigs.bots.pipelines import open_pipeline

from bot.cli.chat import open_local_store
from bot.core.inbox import Request
from bot.core.outbox import Message
from bot.core.policy.directory import PolicyDirectory
from bot.core.reply import Reply, Tone
from bot.core.requests.pipeline import Pipeline
from bot.demo.policy import CHANNEL, build_demo_policy
from bot.kube.credentials import Kubeconfig
from bot.kube.transport import Transport


@dataclass(slots=True)
class TimedReplies:
    """The answers to one line, each with the second (of `time.perf_counter`) at which it came."""

    began: float
    messages: list[tuple[float, Reply]] = field(default_factory=list)

    async def post(self, message: Message) -> None:
        self.messages.append((time.perf_counter(), message.reply))

    @property
    def first(self) -> float:
        """Seconds from Enter to the first message."""
        return self.messages[0][0] - self.began

    @property
    def last(self) -> float:
        """Seconds from Enter to the newest message."""
        return self.messages[-1][0] - self.began

    @property
    def reply(self) -> Reply:
        return self.messages[-1][1]


class TimedUser:
    """alice, who types and looks at the clock."""

    def __init__(self, pipeline: Pipeline) -> None:
        self._pipeline = pipeline
        self._numbers = count(1)

    async def send_line(self, line: str) -> TimedReplies:
        """Raises AssertionError for an answer that is a failure: its time would say nothing."""
        key = f"r{next(self._numbers)}"
        heard = TimedReplies(time.perf_counter())
        await self._pipeline.handle(Request(key, "alice", CHANNEL, line), heard)
        await self._pipeline.wait_until_settled(key)
        if heard.reply.tone is Tone.BAD:
            raise AssertionError(f"{line!r} was answered with:\n{as_text(heard.reply)}")
        return heard


@asynccontextmanager
async def connect_user(kubeconfig: Path, *clusters: str) -> AsyncIterator[TimedUser]:
    """The bot on some contexts of a kubeconfig, which is the bot's own: it speaks for alice."""
    policy = build_demo_policy()
    sources = {name: Kubeconfig(str(kubeconfig), name) for name in clusters}
    with TemporaryDirectory(prefix="steersman-bench-") as folder:
        async with (
            open_local_store(Path(folder) / "bench.db") as store,
            open_pipeline(sources, PolicyDirectory(policy), store.services) as pipeline,
        ):
            yield TimedUser(pipeline)


@contextmanager
def record_response_sizes() -> Iterator[list[int]]:
    """Collect the size of each answer that a cluster sends, in bytes and uncompressed. Watches are left out."""
    sizes: list[int] = []
    send = Transport.send

    async def send_and_record(transport, request, identity):
        at = len(sizes)
        sizes.append(0)  # a refused request counts too
        response = await send(transport, request, identity)
        sizes[at] = len(response.body)
        return response

    with patch.object(Transport, "send", send_and_record):
        yield sizes
