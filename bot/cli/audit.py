"""`steersman audit`: verify the audit by its checkpoints, and export it. Reads only, also while a bot runs."""

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager
from datetime import timedelta
from pathlib import Path
from typing import Final

from bot import signing
from bot.core.audit.checkpoints import Checkpoint, SignatureCheck, parse_checkpoints
from bot.core.audit.verify import ChainVerifier, describe_report
from bot.core.codec import dumps
from bot.core.errors import UsageError
from bot.core.ledger import AuditQuery
from bot.core.text.time_range import parse_moment
from bot.runtime.wiring import SystemClock, new_uid
from bot.store.audit import AuditChain
from bot.store.engine import open_store

_EXIT_FINDINGS: Final = 1


def run_verify(
    url: str, checkpoints: Sequence[Path], public_keys: Sequence[Path], emit: Callable[[str], object]
) -> int:
    """Say whether the audit at an address is intact, and how far that is proved. Returns 0, or 1 for findings.

    Raises UsageError for keys and checkpoints that cannot be used, StoreUnavailable where the audit cannot be read.
    """
    signed_checkpoints = [checkpoint for path in checkpoints for checkpoint in _read_checkpoints(path)]
    is_trusted = signing.load_signature_checker(public_keys) if public_keys else None
    if (
        is_trusted
        and signed_checkpoints
        and not any(is_trusted(checkpoint.statement, checkpoint.signature) for checkpoint in signed_checkpoints)
    ):
        raise UsageError(
            f"None of the {len(signed_checkpoints)} checkpoints is signed by this key.",
            hint="`steersman audit key FILE` prints the public half of the key that STEERSMAN_CHECKPOINT_KEY names.",
        )
    return asyncio.run(_verify_audit(url, signed_checkpoints, is_trusted, emit))


def run_export(url: str, since: str, until: str, emit: Callable[[str], object]) -> int:
    """Write the records of a time out, each a line of JSON with its place in the chain; "" = open at that end.

    Returns how many there were. Raises UsageError, StoreUnavailable.
    """
    now = SystemClock().now()
    bounds = []
    for option, text in (("--since", since), ("--until", until)):
        try:
            bounds.append(parse_moment(text, now) if text else None)
        except ValueError as error:
            raise UsageError(f"{option} cannot be `{text}`: it {error}.") from error
    begin, end = bounds
    return asyncio.run(_export_audit(url, AuditQuery(begin, end), emit))


def read_or_create_key(path: Path, *, new: bool) -> str:
    """The public half of the key in a file, PEM; with `new` the key is made first. Raises UsageError."""
    return signing.create_key(path) if new else signing.read_public_key(path)


async def _verify_audit(
    url: str, signed_checkpoints: Sequence[Checkpoint], is_trusted: SignatureCheck | None, emit: Callable[[str], object]
) -> int:
    async with _open_audit(url) as audit:
        verifier = ChainVerifier(signed_checkpoints, is_trusted, await audit.read_head())
        async for entry in audit.iter_entries():
            verifier.check_entry(entry)
    findings = verifier.finish()
    for line in describe_report(findings):
        emit(line)
    return _EXIT_FINDINGS if findings.total else 0


async def _export_audit(url: str, query: AuditQuery, emit: Callable[[str], object]) -> int:
    count = 0
    async with _open_audit(url) as audit:
        async for entry in audit.iter_entries(query):
            emit(dumps({"seq": entry.seq, "hash": entry.hash, "record": entry.record}))
            count += 1
    return count


@asynccontextmanager
async def _open_audit(url: str) -> AsyncIterator[AuditChain]:
    clock, owner = SystemClock(), new_uid()
    async with open_store(url, owner=owner, lease=timedelta(), outbox=False, clock=clock, readonly=True) as store:
        yield store.audit


def _read_checkpoints(path: Path) -> list[Checkpoint]:
    try:
        with path.open(errors="replace") as lines:
            checkpoints = list(parse_checkpoints(lines))
    except OSError as error:
        raise UsageError(f"{path} cannot be read: {error.strerror}.") from error
    except ValueError as error:
        raise UsageError(f"{path}: {error}") from error
    if not checkpoints:
        raise UsageError(f"{path} holds no checkpoint.", hint="They are lines of the bot's standard output.")
    return checkpoints
