"""What the released version wrote to the database still loads, and no stored field changes.

New fields may join a value, but never those that the hashes of the audit are made of.
"""

import json
from pathlib import Path

import pytest

from bot.core.actions.resume_state import ResumeState
from bot.core.codec import decode, encode
from bot.core.inbox import Request
from bot.core.ledger import ActionRecord, AuditRecord, RevisionRecord
from bot.core.locks import ChangeLock, QueueEntry
from bot.core.outbox import Message
from bot.core.reply import Button
from bot.slack.route import Route
from bot.slack.send.posted_copies import PostedCopies

# One line a value, with every part of every union, as commit 84fa6eb wrote it. The names are those of that commit.
LINES = Path(__file__).with_name("stored_values.jsonl").read_text().splitlines()
TYPES = {
    "ActionRecord": ActionRecord,
    "Button": Button,
    "Hold": ChangeLock,
    "Message": Message,
    "Posted": PostedCopies,
    "Record": AuditRecord,
    "Request": Request,
    "RevisionFate": RevisionRecord,
    "Route": Route,
    "Waiting": QueueEntry,
    "Work": ResumeState,
}


@pytest.mark.parametrize("name", TYPES)
def test_a_stored_value_loads_and_keeps_every_field(name: str) -> None:
    stored = [line["value"] for line in map(json.loads, LINES) if line["kind"] == name]

    encoded = [encode(decode(TYPES[name], value)) for value in stored]

    assert stored
    assert encoded == stored, "mark a new field as ADDED: replicas of the earlier version refuse it"


def test_the_fields_of_the_audit_stay_as_they_are_because_its_hashes_are_made_of_them() -> None:
    [stored] = [line["value"] for line in map(json.loads, LINES) if line["kind"] == "Record"]

    assert encode(decode(AuditRecord, stored)) == stored
