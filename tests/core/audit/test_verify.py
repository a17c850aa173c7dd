"""The audit's hash chain: verification finds any tampering, and reports where the proof ends."""

import hashlib
import os
import random
from collections.abc import Callable
from dataclasses import dataclass, field, replace

import pytest
from hypothesis import given
from hypothesis import strategies as st
from rigs.samples.audit_chains import (
    BEGAN,
    TAMPERINGS,
    build_chain,
    edit_record,
    get_head,
    make_checkpoint,
    make_record,
    make_rng,
    renumber_entries,
    verify_chain,
    with_rebuilt_chain,
)

from bot.core.audit import hash_chain
from bot.core.audit.checkpoints import ChainHead
from bot.core.audit.hash_chain import ALTERED, GENESIS, compute_record_hash
from bot.core.audit.verify import (
    HashMismatch,
    MisplacedRecord,
    MissingRecords,
    Proof,
    RewrittenChain,
    TruncatedChain,
    UnreadableRecord,
    UntrustedCheckpoint,
    describe_report,
)
from bot.core.ledger import AuditEntry, AuditRecord
from bot.core.people import Actor
from bot.core.plan import Place

ROUNDS = 1_000 if os.environ.get("STEERSMAN_SOAK") else 100


def make_chain(count: int = 20) -> list[AuditEntry]:
    return build_chain([make_record(number) for number in range(1, count + 1)])


class TestLink:
    def test_hash_depends_on_the_record_its_position_and_all_earlier_records(self) -> None:
        audit_record, other = make_record(1), make_record(2)

        assert (
            len(
                {
                    compute_record_hash(GENESIS, 1, audit_record),
                    compute_record_hash(GENESIS, 1, other),
                    compute_record_hash(GENESIS, 2, audit_record),
                    compute_record_hash("f" * 64, 1, audit_record),
                }
            )
            == 4
        )

    def test_hash_is_the_same_on_every_machine(self) -> None:
        known = AuditRecord(BEGAN, "STARTED", "a1", Actor("U1", "alice"), "al", "deploy ü", Place("dev", "shop"))
        sealed = (
            f'[1,"{GENESIS}",'
            '{"action":"a1","actor":{"id":"U1","name":"alice"},"at":"2026-11-24T10:00:00+00:00","identity":"al",'
            '"kind":"STARTED","line":"deploy ü","place":{"cluster":"dev","namespace":"shop"}}]'
        )

        assert compute_record_hash(GENESIS, 1, known) == hashlib.sha256(sealed.encode()).hexdigest()

    def test_a_field_that_a_later_version_adds_changes_no_old_hash(self) -> None:
        @dataclass(frozen=True)
        class Later:
            kind: str
            approvals: tuple[str, ...] = ()
            notes: tuple[str, ...] = field(default=())

        @dataclass(frozen=True)
        class Now:
            kind: str
            approvals: tuple[str, ...] = ()

        assert hash_chain.compute_record_hash(GENESIS, 1, Later("DONE")) == hash_chain.compute_record_hash(
            GENESIS, 1, Now("DONE")
        )
        assert hash_chain.compute_record_hash(GENESIS, 1, Later("DONE", ("x",))) != hash_chain.compute_record_hash(
            GENESIS, 1, Now("DONE")
        )


class TestWholeAudits:
    def test_an_empty_audit_says_so(self) -> None:
        assert describe_report(verify_chain([])) == ("There is no record yet.",)

    def test_without_a_checkpoint_only_the_chain_vouches(self) -> None:
        verification_report = verify_chain(make_chain(3))

        assert verification_report.total == 0
        assert describe_report(verification_report)[0] == "3 records, and each fits the chain."
        assert describe_report(verification_report)[1].startswith("No checkpoint was given")

    def test_the_proof_ends_at_the_last_checkpoint(self) -> None:
        entries = make_chain(20)

        verification_report = verify_chain(
            entries, [make_checkpoint(entries[4]), make_checkpoint(entries[11])], lambda *_: True, get_head(entries)
        )

        assert verification_report.proof == Proof(12, entries[11].record.at, 2)
        assert describe_report(verification_report) == (
            "20 records, and each fits the chain.",
            "Up to record 12 of 2026-11-24 10:12 UTC this is proved by checkpoint 2; "
            "the 8 after it only by the chain itself.",
        )

    def test_a_single_record_after_the_proof_is_worded_as_one(self) -> None:
        entries = make_chain(3)

        assert (
            "; the one after it only by the chain itself."
            in describe_report(verify_chain(entries, [make_checkpoint(entries[1])]))[1]
        )

    def test_complete_proof_has_no_caveat(self) -> None:
        entries = make_chain(3)

        assert describe_report(verify_chain(entries, [make_checkpoint(entries[2])], lambda *_: True))[1].endswith(
            "by checkpoint 1."
        )

    def test_checkpoints_without_a_key_prove_as_much_as_their_keeper(self) -> None:
        entries = make_chain(3)

        assert "no key was given" in describe_report(verify_chain(entries, [make_checkpoint(entries[2])]))[-1]

    def test_records_that_come_during_the_walk_are_no_finding(self) -> None:
        entries = make_chain(5)

        assert verify_chain(entries, head=get_head(entries[:3])).total == 0


class TestFindings:
    def test_an_edit_breaks_the_chain_where_it_is(self) -> None:
        entries = make_chain()
        entries[6] = replace(entries[6], record=replace(entries[6].record, detail="nothing happened"))

        verification_report = verify_chain(entries)

        assert verification_report.findings == (HashMismatch(7, entries[6].record.at),)
        assert "Record 7 of 2026-11-24 10:07 UTC does not fit" in describe_report(verification_report)[1]

    def test_an_edit_with_its_hash_made_again_breaks_the_next(self) -> None:
        entries = make_chain()
        new = replace(entries[6].record, detail="nothing happened")
        entries[6] = AuditEntry(7, new, compute_record_hash(entries[5].hash, 7, new))

        assert verify_chain(entries).findings == (HashMismatch(8, entries[7].record.at),)

    def test_a_deletion_leaves_a_gap(self) -> None:
        entries = make_chain()

        assert verify_chain(entries[:4] + entries[7:]).findings == (MissingRecords(5, 7),)
        assert verify_chain(entries[:4] + entries[5:]).findings == (MissingRecords(5, 5),)
        assert verify_chain(entries[2:]).findings == (MissingRecords(1, 2),)

    def test_a_deletion_that_counts_on_breaks_the_chain(self) -> None:
        entries = make_chain()

        assert isinstance(verify_chain(renumber_entries(entries[:4] + entries[7:])).findings[0], HashMismatch)

    def test_a_record_below_the_first_or_a_second_of_a_number_is_misplaced(self) -> None:
        entries = make_chain(3)

        assert verify_chain([AuditEntry(0, make_record(9), "x"), *entries]).findings == (MisplacedRecord(0),)
        assert verify_chain([*entries[:2], entries[1], entries[2]]).findings == (MisplacedRecord(2),)

    def test_forged_row_is_a_finding_even_with_a_matching_hash(self) -> None:
        entries = build_chain([make_record(1), make_record(2, kind=ALTERED), make_record(3)])

        assert verify_chain(entries).findings == (UnreadableRecord(2),)

    def test_rebuilt_chain_is_detected_by_the_checkpoint(self) -> None:
        entries = make_chain()
        seals = [make_checkpoint(entries[4]), make_checkpoint(entries[9])]
        forged = build_chain(
            [replace(entry.record, detail="x") if entry.seq == 8 else entry.record for entry in entries]
        )

        verification_report = verify_chain(forged, seals)

        assert verification_report.findings == (RewrittenChain(10, 2),)
        assert verification_report.proof == Proof(5, entries[4].record.at, 1)

    def test_chain_rebuilt_after_the_last_checkpoint_is_detected_by_the_head(self) -> None:
        entries = make_chain()
        forged = build_chain([*(entry.record for entry in entries[:-1]), make_record(99)])

        assert verify_chain(forged, head=get_head(entries)).findings == (RewrittenChain(20, 0),)

    def test_a_cut_off_end_is_found_by_the_checkpoint_or_the_head(self) -> None:
        entries = make_chain()

        assert verify_chain(entries[:5], [make_checkpoint(entries[9])]).findings == (TruncatedChain(5, 10, 1),)
        assert verify_chain(entries[:15], [make_checkpoint(entries[9])], head=get_head(entries)).findings == (
            TruncatedChain(15, 20, 0),
        )
        assert verify_chain([], [make_checkpoint(entries[9])]).findings == (TruncatedChain(0, 10, 1),)

    def test_a_checkpoint_that_is_not_trusted_proves_nothing_and_takes_nothing_away(self) -> None:
        entries = make_chain()
        good, forged = make_checkpoint(entries[4], lambda _: "good"), make_checkpoint(entries[9], lambda _: "forged")

        verification_report = verify_chain(entries, [good, forged], lambda _, signature: signature == "good")

        assert verification_report.findings == (UntrustedCheckpoint(2),)
        assert verification_report.proof == Proof(5, entries[4].record.at, 1)

    def test_proof_stops_at_a_finding(self) -> None:
        entries = make_chain()
        seals = [make_checkpoint(entries[4]), make_checkpoint(entries[14])]
        entries[9] = replace(entries[9], record=make_record(99))

        verification_report = verify_chain(entries, seals)

        assert verification_report.proof == Proof(5, entries[4].record.at, 1)
        assert describe_report(verification_report)[-2].startswith("Up to record 5")

    def test_only_the_first_of_a_thousand_findings_are_listed(self) -> None:
        entries = [replace(entry, hash="0") for entry in make_chain(1000)]

        report_text = describe_report(verify_chain(entries))

        assert report_text[0] == "1000 findings in 1000 records:"
        assert "  … and 980 more." in report_text
        assert len(report_text) < 30


def tamper_until_changed(
    tamper: Callable[[list[AuditEntry], random.Random], list[AuditEntry]], entries: list[AuditEntry], seed: int
) -> list[AuditEntry]:
    """Tampered with so that something did change: two equal records may have changed places."""
    luck = make_rng(seed)
    while (tampered := tamper(list(entries), luck)) == entries:
        pass
    return tampered


@pytest.mark.parametrize("tamper", TAMPERINGS)
def test_every_tampering_before_a_checkpoint_is_found(
    tamper: Callable[[list[AuditEntry], random.Random], list[AuditEntry]],
) -> None:
    entries = make_chain(30)
    seals = [make_checkpoint(entries[9]), make_checkpoint(entries[-1])]

    for seed in range(ROUNDS):
        assert verify_chain(tamper_until_changed(tamper, entries, seed), seals).total, seed


@pytest.mark.parametrize("tamper", TAMPERINGS)
def test_tampering_is_detected_even_if_the_chain_is_rebuilt(
    tamper: Callable[[list[AuditEntry], random.Random], list[AuditEntry]],
) -> None:
    entries = make_chain(30)
    seals = [make_checkpoint(entries[9]), make_checkpoint(entries[-1])]

    for seed in range(ROUNDS):
        verification_report = verify_chain(tamper_until_changed(with_rebuilt_chain(tamper), entries, seed), seals)
        assert verification_report.total, seed
        assert verification_report.proof is None or verification_report.proof.seq == 10


@given(st.integers(2, 25), st.integers(1, 25), st.integers())
def test_proved_records_are_unchanged(count: int, seal: int, seed: int) -> None:
    entries = make_chain(count)
    sealed = entries[min(seal, count) - 1]
    luck = make_rng(seed)
    tampered = luck.choice(TAMPERINGS)(list(entries), luck)
    tampered = luck.choice((tampered, build_chain([entry.record for entry in tampered])))

    verification_report = verify_chain(tampered, [make_checkpoint(sealed)])

    if tampered[: sealed.seq] != entries[: sealed.seq]:
        assert verification_report.total
        assert verification_report.proof is None
    elif verification_report.proof is not None:
        assert verification_report.proof.seq == sealed.seq


def test_an_edit_changes_something() -> None:
    entries = make_chain(5)

    assert all(edit_record(list(entries), make_rng(seed)) != entries for seed in range(50))
    assert ChainHead(5, entries[-1].hash) == get_head(entries)
