"""Checkpoints: signed statements of the audit's latest record, written periodically outside the database.

A checkpoint is one line of the standard output, `{"checkpoint":{…}}`; with that log one can prove later that no
record up to it was changed. Signing and checking signatures are passed in: the keys are `bot.signing`'s.
"""

import asyncio
import json
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Iterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Final, TypeAlias

from bot.core.clock import Clock
from bot.core.errors import SteersmanError
from bot.core.json_values import JsonValue

_LINE_PREFIX: Final = '{"checkpoint":'
_STATEMENT_HEADER: Final = "steersman audit checkpoint"


@dataclass(frozen=True, slots=True)
class ChainHead:
    """Where a chain ends: the number of its last record and that record's hash. `seq` 0 is the empty chain."""

    seq: int
    hash: str


@dataclass(frozen=True, slots=True)
class Checkpoint:
    """The head of the chain at a given time. `signature` is hex, over `statement`."""

    seq: int
    hash: str
    at: datetime
    signature: str = ""

    @property
    def statement(self) -> bytes:
        """What is signed."""
        return f"{_STATEMENT_HEADER}\n{self.seq}\n{self.hash}\n{self.at.isoformat()}\n".encode()


SignStatement: TypeAlias = Callable[[bytes], str]
"""A statement in, its signature (hex) out."""
SignatureCheck: TypeAlias = Callable[[bytes, str], bool]
"""Whether a signature (hex, or anything else that stood there) is that of a statement by a key that one trusts."""


def format_checkpoint(checkpoint: Checkpoint) -> str:
    """Format a checkpoint as a log line, without a newline."""
    payload = {
        "seq": checkpoint.seq,
        "hash": checkpoint.hash,
        "at": checkpoint.at.isoformat(),
        "signature": checkpoint.signature,
    }
    return json.dumps({"checkpoint": payload}, separators=(",", ":"))


def parse_checkpoints(lines: Iterable[str]) -> Iterator[Checkpoint]:
    """Parse the checkpoints in a log, in order. Other lines and log prefixes are ignored.

    Raises ValueError, with a sentence, for a line that is a checkpoint and cannot be read.
    """
    for number, line in enumerate(lines, start=1):
        _, mark, rest = line.partition(_LINE_PREFIX)
        if mark:
            yield _parse_checkpoint(number, rest)


def _parse_checkpoint(number: int, text: str) -> Checkpoint:
    try:
        payload: JsonValue = json.JSONDecoder().raw_decode(text.lstrip())[0]
        match payload:
            case {"seq": int(seq), "hash": str(record_hash), "at": str(at), "signature": str(signature)} if seq > 0:
                return Checkpoint(seq, record_hash, datetime.fromisoformat(at), signature)
            case _:
                pass
    except ValueError:
        pass
    raise ValueError(f"Line {number} is a checkpoint that cannot be read.")


ReadHead: TypeAlias = Callable[[], Awaitable[ChainHead]]
"""Where the chain ends now. May raise SteersmanError while the store does not answer."""
Emit: TypeAlias = Callable[[str], None]
"""Takes a line to where the database cannot reach: the standard output, flushed."""


@dataclass(frozen=True, slots=True)
class CheckpointSchedule:
    """When to sign: after a number of new records, or after a maximum delay if there is any new record.

    `poll_interval` is how often the head is read, `read_timeout` how long that may take.
    """

    records: int = 100
    max_delay: timedelta = timedelta(minutes=10)
    poll_interval: timedelta = timedelta(seconds=15)
    read_timeout: timedelta = timedelta(seconds=5)


class Checkpointer:
    """Signs the head of one audit while `run_in_background`.

    Processes that share a database sign independently; two different checkpoints for one record prove tampering. Errors
    go to `report`, and the next poll retries.
    """

    def __init__(
        self,
        read_head: ReadHead,
        sign: SignStatement,
        emit: Emit,
        clock: Clock,
        report: Callable[[str, Exception], None],
        schedule: CheckpointSchedule = CheckpointSchedule(),
    ) -> None:
        self._read_head = read_head
        self._sign = sign
        self._emit = emit
        self._clock = clock
        self._report = report
        self._schedule = schedule
        self._signed_head = ChainHead(0, "")
        self._unsigned_since: datetime | None = None

    @asynccontextmanager
    async def run_in_background(self) -> AsyncIterator[None]:
        """Poll and sign while the block runs. On exit, sign any records that are still unsigned."""
        task = asyncio.create_task(self._poll_forever(), name="checkpoints")
        try:
            yield
        finally:
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)
            await self._poll_head(force=True)

    async def _poll_forever(self) -> None:
        while True:
            await self._poll_head(force=False)
            await self._clock.sleep(self._schedule.poll_interval.total_seconds())

    async def _poll_head(self, *, force: bool) -> None:
        try:
            async with asyncio.timeout(self._schedule.read_timeout.total_seconds()):
                head = await self._read_head()
            self._sign_if_due(head, force=force)
        except (SteersmanError, TimeoutError):
            return  # the code that writes the audit reports it; the next check may find it again
        except Exception as error:  # noqa: BLE001 - a log that cannot be written must not end the checkpoints for good
            self._report("checkpoints", error)

    def _sign_if_due(self, head: ChainHead, *, force: bool) -> None:
        if head == self._signed_head or not head.seq:
            return
        now = self._clock.now()
        self._unsigned_since = self._unsigned_since or now
        has_enough_records = head.seq - self._signed_head.seq >= self._schedule.records
        if force or has_enough_records or now - self._unsigned_since >= self._schedule.max_delay:
            unsigned = Checkpoint(head.seq, head.hash, now)
            self._emit(format_checkpoint(replace(unsigned, signature=self._sign(unsigned.statement))))
            self._signed_head, self._unsigned_since = head, None
