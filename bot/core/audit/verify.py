"""Verify the audit in one pass: find tampering, and report up to which record it is proved intact. Pure.

Edits, deletions, insertions and reordering break the chain. Only a checkpoint reveals a recomputed or truncated chain.
Records after the last checkpoint are protected by the chain alone, and the findings say so.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Final, TypeAlias, assert_never

from bot.core.audit.checkpoints import ChainHead, Checkpoint, SignatureCheck
from bot.core.audit.hash_chain import ALTERED, GENESIS, compute_record_hash
from bot.core.ledger import AuditEntry
from bot.core.listing import pluralize

_MAX_LISTED: Final = 20
"""Findings that are listed; a chain that was shuffled has one a record, and the first few tell it."""


@dataclass(frozen=True, slots=True)
class HashMismatch:
    """A record with a wrong hash: it or its predecessor was changed, inserted or moved."""

    seq: int
    at: datetime


@dataclass(frozen=True, slots=True)
class MissingRecords:
    """Records between two others that are no longer there, both numbers included."""

    first: int
    last: int


@dataclass(frozen=True, slots=True)
class MisplacedRecord:
    """A record that is out of sequence: its number is below 1, or was already passed."""

    seq: int


@dataclass(frozen=True, slots=True)
class UnreadableRecord:
    """A row of the audit that Steersman cannot have written."""

    seq: int


@dataclass(frozen=True, slots=True)
class RewrittenChain:
    """A record's hash differs from a checkpoint's: it or an earlier record was changed, and the chain recomputed.

    `checkpoint` 0 stands for the head stored in the database.
    """

    seq: int
    checkpoint: int


@dataclass(frozen=True, slots=True)
class TruncatedChain:
    """The audit ends before what a checkpoint has seen, or (`checkpoint` 0) before the database's own head."""

    last: int
    expected: int
    checkpoint: int


@dataclass(frozen=True, slots=True)
class UntrustedCheckpoint:
    """A checkpoint that is signed by none of the keys; it proves nothing."""

    checkpoint: int


ChainFinding: TypeAlias = (
    HashMismatch
    | MissingRecords
    | MisplacedRecord
    | UnreadableRecord
    | RewrittenChain
    | TruncatedChain
    | UntrustedCheckpoint
)


@dataclass(frozen=True, slots=True)
class Proof:
    """The audit is unchanged up to and including this record. `checkpoint` counts from 1."""

    seq: int
    at: datetime
    checkpoint: int


@dataclass(frozen=True, slots=True)
class VerificationReport:
    """What a walk found: the first findings and how many there are, the records seen, and how far the proof goes.

    `checkpoints` is how many were given; `signed` tells whether their signatures were looked at.
    """

    findings: tuple[ChainFinding, ...]
    total: int
    records: int
    proof: Proof | None
    checkpoints: int
    signed: bool


class ChainVerifier:
    """The state of one walk: `check_entry` each entry in the order of its number, then `finish`."""

    def __init__(
        self,
        checkpoints: Sequence[Checkpoint] = (),
        is_trusted: SignatureCheck | None = None,
        head: ChainHead | None = None,
    ) -> None:
        """Without `is_trusted` every checkpoint counts, also an unsigned one.

        `head` is where the database says that its chain ended just before the walk; records may have come since.
        """
        self._checkpoint_count = len(checkpoints)
        self._signed = is_trusted is not None
        self._findings: list[ChainFinding] = []
        self._total = 0
        self._records = 0
        self._last_seq = 0
        self._hash = GENESIS
        self._proof: Proof | None = None
        # By the record's number: which checkpoints have seen it (0 is the head), and with which hash.
        self._expected_hashes: dict[int, list[tuple[int, str]]] = {}
        for number, checkpoint in enumerate(checkpoints, start=1):
            if is_trusted is None or is_trusted(checkpoint.statement, checkpoint.signature):
                self._expected_hashes.setdefault(checkpoint.seq, []).append((number, checkpoint.hash))
            else:
                self._add_finding(UntrustedCheckpoint(number))
        if head is not None and head.seq:
            self._expected_hashes.setdefault(head.seq, []).append((0, head.hash))

    def check_entry(self, entry: AuditEntry) -> None:
        self._records += 1
        if entry.seq <= self._last_seq:
            self._add_finding(MisplacedRecord(entry.seq))
            return
        gap = entry.seq > self._last_seq + 1
        if gap:
            self._add_finding(MissingRecords(self._last_seq + 1, entry.seq - 1))
        self._last_seq = entry.seq
        if entry.record.kind == ALTERED:
            self._add_finding(UnreadableRecord(entry.seq))
        elif (
            not gap and compute_record_hash(self._hash, entry.seq, entry.record) != entry.hash
        ):  # no hash to compare after a gap
            self._add_finding(HashMismatch(entry.seq, entry.record.at))
        self._hash = entry.hash
        self._compare_with_checkpoints(entry.seq, entry.record.at)

    def finish(self) -> VerificationReport:
        for seq, expected_hashes in sorted(self._expected_hashes.items()):
            if seq > self._last_seq:
                self._add_finding(TruncatedChain(self._last_seq, seq, expected_hashes[0][0]))
        return VerificationReport(
            tuple(self._findings), self._total, self._records, self._proof, self._checkpoint_count, self._signed
        )

    def _compare_with_checkpoints(self, seq: int, at: datetime) -> None:
        for number, expected_hash in self._expected_hashes.get(seq, ()):
            if expected_hash != self._hash:
                self._add_finding(RewrittenChain(seq, number))
            elif number and not self._tampered:
                self._proof = Proof(seq, at, number)

    @property
    def _tampered(self) -> bool:
        """Return whether tampering was found so far. An untrusted checkpoint does not count."""
        return any(not isinstance(finding, UntrustedCheckpoint) for finding in self._findings)

    def _add_finding(self, finding: ChainFinding) -> None:
        self._total += 1
        if len(self._findings) < _MAX_LISTED or not self._tampered:
            self._findings.append(finding)


def describe_report(report: VerificationReport) -> tuple[str, ...]:
    """Describe the findings: a summary first, and the extent of the proof last."""
    count = pluralize(report.records, "record")
    if not report.total:
        summary = f"{count}, and each fits the chain." if report.records else "There is no record yet."
        return (summary, *_describe_proof(report))
    rest = report.total - len(report.findings)
    more = (f"  … and {rest} more.",) if rest else ()
    return (
        f"{pluralize(report.total, 'finding')} in {count}:",
        *(f"  {_describe_finding(finding)}" for finding in report.findings),
        *more,
        *_describe_proof(report),
    )


def _describe_finding(finding: ChainFinding) -> str:
    match finding:
        case HashMismatch(seq, at):
            return (
                f"Record {seq} of {_format_time(at)} does not fit: it or the one before it was changed, "
                "put in or moved."
            )
        case MissingRecords(first, last) if first == last:
            return f"Record {first} is missing."
        case MissingRecords(first, last):
            return f"Records {first} to {last} are missing."
        case MisplacedRecord(seq):
            return f"Record {seq} is out of sequence."
        case UnreadableRecord(seq):
            return f"Record {seq} has an invalid format: it was overwritten."
        case RewrittenChain(seq, 0):
            return f"Record {seq} does not match the last hash that the database stored: it was rewritten."
        case RewrittenChain(seq, checkpoint):
            return f"Record {seq} does not match checkpoint {checkpoint}: the chain up to it was rewritten."
        case TruncatedChain(last, expected, 0):
            return f"The audit ends at record {last}, and the database has counted {expected}: the end was cut off."
        case TruncatedChain(last, expected, checkpoint):
            return (
                f"The audit ends at record {last}, and checkpoint {checkpoint} has seen {expected}: "
                "the end was cut off."
            )
        case UntrustedCheckpoint(checkpoint):
            return f"Checkpoint {checkpoint} is not signed by this key, so it proves nothing."
        case other:
            assert_never(other)


def _describe_proof(report: VerificationReport) -> tuple[str, ...]:
    """Describe where the proof ends, or what is missing for one."""
    proof = report.proof
    if not report.records:
        return ()
    if not report.checkpoints:
        return ("No checkpoint was given: anyone who can write to the database could have rewritten the whole chain.",)
    if proof is None:
        return ("No checkpoint proves any of it.",)
    after = 0 if report.total else report.records - proof.seq
    end = f"; the {'one' if after == 1 else after} after it only by the chain itself" if after else ""
    text = f"Up to record {proof.seq} of {_format_time(proof.at)} this is proved by checkpoint {proof.checkpoint}{end}."
    unsigned = "The signatures of the checkpoints were not checked, because no key was given."
    return (text,) if report.signed else (text, unsigned)


def _format_time(at: datetime) -> str:
    return f"{at.astimezone(UTC):%Y-%m-%d %H:%M} UTC"
