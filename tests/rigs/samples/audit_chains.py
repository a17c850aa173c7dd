"""Audits for tests: records, the chain over them, checkpoints of it, and the ways to tamper with them."""

import random
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Final

from bot.core.audit.checkpoints import ChainHead, Checkpoint, SignatureCheck
from bot.core.audit.hash_chain import GENESIS, compute_record_hash
from bot.core.audit.verify import ChainVerifier, VerificationReport
from bot.core.ledger import AuditEntry, AuditRecord
from bot.core.people import Actor
from bot.core.plan import Place

BEGAN: Final = datetime(2026, 11, 24, 10, 0, tzinfo=UTC)
KINDS: Final = ("STARTED", "DONE", "DENIED", "FAILED")


def make_record(number: int, **more: object) -> AuditRecord:
    """A record, the `number`th minute's."""
    record = AuditRecord(
        at=BEGAN + timedelta(minutes=number),
        kind=KINDS[number % len(KINDS)],
        action=f"a{number // 2}",
        actor=Actor("U1", "alice") if number % 3 else Actor("U2", "bob"),
        identity="alice",
        line=f"deploy myapp v{number} --cluster dev -n shop",
        place=Place("dev", "shop"),
        detail=f"Deploy myapp v{number}",
        audit_ids=(f"audit-{number}",),
        diff=("deployment/myapp", f"- image: myapp:v{number - 1}", f"+ image: myapp:v{number}"),
        policy="demo@1",
    )
    return replace(record, **more)


def build_chain(records: Sequence[AuditRecord]) -> list[AuditEntry]:
    """The entries of a chain that nobody touched."""
    entries: list[AuditEntry] = []
    previous = GENESIS
    for seq, record in enumerate(records, start=1):
        previous = compute_record_hash(previous, seq, record)
        entries.append(AuditEntry(seq, record, previous))
    return entries


def make_checkpoint(entry: AuditEntry, sign: Callable[[bytes], str] = lambda statement: "") -> Checkpoint:
    """What the bot would have said just after this entry."""
    unsigned = Checkpoint(entry.seq, entry.hash, entry.record.at)
    return replace(unsigned, signature=sign(unsigned.statement))


def get_head(entries: Sequence[AuditEntry]) -> ChainHead:
    return ChainHead(entries[-1].seq, entries[-1].hash) if entries else ChainHead(0, GENESIS)


def make_rng(seed: int) -> random.Random:
    """The luck of one tampering: the same seed tampers in the same way."""
    return random.Random(seed)  # noqa: S311 - chance that can be repeated is what is wanted


def edit_record(entries: list[AuditEntry], rng: random.Random) -> list[AuditEntry]:
    """One field of one record is another."""
    at = rng.randrange(len(entries))
    old = entries[at].record
    changes: list[dict[str, object]] = [
        {"actor": Actor("U9", old.actor.name)},
        {"detail": f"{old.detail}."},
        {"line": old.line.replace("myapp", "other")},
        {"at": old.at - timedelta(microseconds=1)},
        {"kind": "DONE" if old.kind != "DONE" else "FAILED"},
        {"place": Place("prod", "shop")},
        {"audit_ids": ()},
        {"diff": old.diff[:-1]},
        {"policy": ""},
    ]
    new = replace(old, **rng.choice(changes))
    return [*entries[:at], replace(entries[at], record=new), *entries[at + 1 :]]


def delete_records(entries: list[AuditEntry], rng: random.Random) -> list[AuditEntry]:
    """Some records in the middle are gone."""
    first = rng.randrange(len(entries) - 1)
    return entries[:first] + entries[rng.randrange(first + 1, len(entries)) :]


def insert_record(entries: list[AuditEntry], rng: random.Random) -> list[AuditEntry]:
    """A record more, with a forged hash; those behind it count on."""
    at = rng.randrange(len(entries))
    new = make_record(rng.randrange(1000), detail="I was always here")
    before = entries[at - 1].hash if at else GENESIS
    return renumber_entries(
        [*entries[:at], AuditEntry(at + 1, new, compute_record_hash(before, at + 1, new)), *entries[at:]]
    )


def swap_records(entries: list[AuditEntry], rng: random.Random) -> list[AuditEntry]:
    """Two records have changed places, with or without their hashes."""
    first, second = rng.sample(range(len(entries)), 2)
    moved = list(entries)
    if rng.random() < 0.5:
        moved[first], moved[second] = entries[second], entries[first]
        return renumber_entries(moved)
    moved[first] = replace(entries[first], record=entries[second].record)
    moved[second] = replace(entries[second], record=entries[first].record)
    return moved


def truncate_chain(entries: list[AuditEntry], rng: random.Random) -> list[AuditEntry]:
    """The end is gone."""
    return entries[: rng.randrange(len(entries))]


def with_rebuilt_chain(
    tamper: Callable[[list[AuditEntry], random.Random], list[AuditEntry]],
) -> Callable[..., list[AuditEntry]]:
    """The same by a forger who knows how the chain is made, and makes all of it again."""
    return lambda entries, rng: build_chain([entry.record for entry in tamper(entries, rng)])


def renumber_entries(entries: Sequence[AuditEntry]) -> list[AuditEntry]:
    return [replace(entry, seq=seq) for seq, entry in enumerate(entries, start=1)]


TAMPERINGS: Final = (edit_record, delete_records, insert_record, swap_records, truncate_chain)


def verify_chain(
    entries: Iterable[AuditEntry],
    checkpoints: Sequence[Checkpoint] = (),
    trusts: SignatureCheck | None = None,
    head: ChainHead | None = None,
) -> VerificationReport:
    """The findings of one walk over all entries, in the order of their numbers."""
    verifier = ChainVerifier(checkpoints, trusts, head)
    for entry in entries:
        verifier.check_entry(entry)
    return verifier.finish()
