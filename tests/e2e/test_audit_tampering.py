"""Somebody tampers with the audit in a real SQLite file: whatever they do before the last checkpoint is found."""

import asyncio
import os
import random
import shutil
import sqlite3
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from datetime import timedelta
from pathlib import Path

import pytest
from rigs.samples.audit_chains import TAMPERINGS, build_chain, make_checkpoint, make_record, make_rng

from bot.cli.audit import run_verify
from bot.core.audit.checkpoints import format_checkpoint
from bot.core.audit.hash_chain import GENESIS
from bot.core.codec import dumps
from bot.core.ledger import AuditEntry
from bot.runtime.wiring import SystemClock
from bot.store.engine import open_store
from bot.store.tables import to_micros

ROUNDS = 1_000 if os.environ.get("STEERSMAN_SOAK") else 100
COUNT, SEALED = 24, 20

Tamper = Callable[[list[AuditEntry], random.Random], list[AuditEntry]]


def build_database_url(path: Path) -> str:
    return f"sqlite:///{path}"


async def _fill_audit(path: Path) -> tuple[AuditEntry, ...]:
    lease = timedelta(seconds=15)
    async with open_store(
        build_database_url(path), owner="test", lease=lease, outbox=False, clock=SystemClock()
    ) as store:
        for number in range(1, COUNT + 1):
            await store.ledger.append_record(make_record(number))
        return await store.audit.list_entries(0, COUNT)


@pytest.fixture(scope="module")
def original_audit(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, tuple[AuditEntry, ...]]:
    """An audit that the bot itself wrote, in a file that lies still."""
    path = tmp_path_factory.mktemp("audit") / "steersman.db"
    return path, asyncio.run(_fill_audit(path))


@pytest.fixture(scope="module")
def checkpoint_log(
    original_audit: tuple[Path, tuple[AuditEntry, ...]], tmp_path_factory: pytest.TempPathFactory
) -> Path:
    path = tmp_path_factory.mktemp("log") / "stdout"
    _, entries = original_audit
    path.write_text("".join(f"{format_checkpoint(make_checkpoint(entries[seq - 1]))}\n" for seq in (7, SEALED)))
    return path


def test_stored_chain_matches_the_hash_chain(original_audit: tuple[Path, tuple[AuditEntry, ...]]) -> None:
    _, entries = original_audit

    assert list(entries) == build_chain([make_record(number) for number in range(1, COUNT + 1)])


def test_database_refuses_accidental_changes(original_audit: tuple[Path, tuple[AuditEntry, ...]]) -> None:
    path, _ = original_audit
    with closing(sqlite3.connect(path)) as file:
        for mistake in ("DELETE FROM audit", "UPDATE audit SET content = ''"):
            with pytest.raises(sqlite3.IntegrityError, match="append-only"):
                file.execute(mistake)


def _open_without_triggers(path: Path) -> Iterator[sqlite3.Connection]:
    with closing(sqlite3.connect(path)) as file:
        file.executescript("DROP TRIGGER audit_no_update; DROP TRIGGER audit_no_delete;")
        yield file
        file.commit()


def write_back(path: Path, entries: Sequence[AuditEntry], *, head: bool) -> None:
    """Put another audit in the place of the one in the file, with the head that fits it or the one of before."""
    for file in _open_without_triggers(path):
        file.execute("DELETE FROM audit")
        rows = [
            (e.seq, to_micros(e.record.at), e.record.actor.id, e.record.place, dumps(e.record), e.hash) for e in entries
        ]
        file.executemany(
            "INSERT INTO audit (seq, at, actor, cluster, namespace, content, hash) VALUES (?, ?, ?, ?, ?, ?, ?)",
            [
                (seq, at, actor, place.cluster, place.namespace, record_text, sealed)
                for seq, at, actor, place, record_text, sealed in rows
            ],
        )
        if head:
            last = entries[-1] if entries else AuditEntry(0, make_record(0), GENESIS)
            file.execute("UPDATE chain_head SET seq = ?, hash = ?", (last.seq, last.hash))


def verify_audit(path: Path, seals: Path) -> tuple[int, list[str]]:
    output_lines: list[str] = []
    return run_verify(build_database_url(path), [seals], [], output_lines.append), output_lines


@pytest.mark.parametrize("tamper", TAMPERINGS)
def test_every_tampering_up_to_the_last_checkpoint_is_found(
    tamper: Tamper, original_audit: tuple[Path, tuple[AuditEntry, ...]], checkpoint_log: Path, tmp_path: Path
) -> None:
    source, entries = original_audit
    detected_count = 0
    for seed in range(ROUNDS // len(TAMPERINGS)):
        luck = make_rng(seed)
        tampered = tamper(list(entries), luck)
        if luck.random() < 0.5:  # by somebody who knows the chain and makes it anew
            tampered = build_chain([entry.record for entry in tampered])
        path = tmp_path / f"{seed}.db"
        shutil.copy(source, path)
        write_back(path, tampered, head=luck.random() < 0.8)

        code, output_lines = verify_audit(path, checkpoint_log)

        path.unlink()
        if tampered[:SEALED] != list(entries[:SEALED]):
            detected_count += 1
            assert code == 1, (seed, output_lines)
            assert not any(f"Up to record {SEALED}" in line for line in output_lines), (seed, output_lines)
        else:  # what lies behind the last checkpoint is the chain's and the head's to find
            assert any(line.startswith(f"Up to record {SEALED}") for line in output_lines), (seed, output_lines)
    assert detected_count


@pytest.mark.parametrize(
    "statement",
    [
        "UPDATE audit SET content = replace(content, 'myapp', 'other') WHERE seq = 9",
        "UPDATE audit SET content = '' WHERE seq = 9",
        "UPDATE audit SET content = '{}' WHERE seq = 9",
        "UPDATE audit SET content = content || ' ' WHERE seq = 9",
        "UPDATE audit SET content = x'ff00' WHERE seq = 9",
        "UPDATE audit SET at = at - 1 WHERE seq = 9",
        "UPDATE audit SET at = 9223372036854775807, content = '' WHERE seq = 9",
        "UPDATE audit SET actor = 'U9' WHERE seq = 9",
        "UPDATE audit SET cluster = '' WHERE seq = 9",
        "UPDATE audit SET namespace = 'data' WHERE seq = 9",
        "UPDATE audit SET hash = upper(hash) WHERE seq = 9",
        "UPDATE audit SET hash = '' WHERE seq = 9",
        "UPDATE audit SET seq = -seq WHERE seq = 9",
        "UPDATE audit SET seq = 0 WHERE seq = 24",
        "UPDATE audit SET seq = (1 << 63) WHERE seq = 24",
        "INSERT INTO audit SELECT 0, at, actor, cluster, namespace, content, hash FROM audit WHERE seq = 1",
        "INSERT INTO audit SELECT (1 << 63), at, actor, cluster, namespace, content, hash FROM audit LIMIT 1",
        "INSERT INTO audit SELECT 99, at, actor, cluster, namespace, content, hash FROM audit WHERE seq = 1",
        "DELETE FROM audit WHERE seq = 1",
        "DELETE FROM audit WHERE seq > 12",
        "DELETE FROM audit WHERE seq = 24",
        "DELETE FROM audit",
        "DELETE FROM audit; UPDATE chain_head SET seq = 0",
    ],
)
def test_every_direct_edit_of_the_table_is_found(
    statement: str, original_audit: tuple[Path, tuple[AuditEntry, ...]], checkpoint_log: Path, tmp_path: Path
) -> None:
    path = tmp_path / "copy.db"
    shutil.copy(original_audit[0], path)
    for file in _open_without_triggers(path):
        file.executescript(statement)

    code, output_lines = verify_audit(path, checkpoint_log)

    assert code == 1, output_lines
    assert "finding" in output_lines[0]


def test_untouched_audit_is_verified_up_to_the_last_checkpoint(
    original_audit: tuple[Path, tuple[AuditEntry, ...]], checkpoint_log: Path
) -> None:
    assert verify_audit(original_audit[0], checkpoint_log) == (
        0,
        [
            "24 records, and each fits the chain.",
            "Up to record 20 of 2026-11-24 10:20 UTC this is proved by checkpoint 2; "
            "the 4 after it only by the chain itself.",
            "The signatures of the checkpoints were not checked, because no key was given.",
        ],
    )
