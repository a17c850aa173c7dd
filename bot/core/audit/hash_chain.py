"""The audit's hash chain: each hash covers the previous one, which reveals changed, deleted and inserted records.

Pure. A person with write access to the database can also make a whole new chain; a checkpoint reveals that, signed and
kept elsewhere (checkpoints.py). `verify_chain` reports what it finds and how far the proof goes.
"""

import hashlib
from dataclasses import fields
from typing import Final

from bot.core.codec import dumps, encode
from bot.core.ledger import AuditRecord

GENESIS: Final = "0" * 64
"""What the first record is linked to."""
ALTERED: Final = "ALTERED"
"""The kind of the record that stands for a row which Steersman cannot have written; no other record has it."""


def compute_record_hash(previous: str, seq: int, record: AuditRecord) -> str:
    """Return a record's hash (SHA-256, hex), which covers its position and the `previous` hash.

    A field that holds its default is left out: a later version may give records more fields, and old hashes still hold.
    """
    payload = {f.name: encode(value) for f in fields(record) if (value := getattr(record, f.name)) != f.default}
    return hashlib.sha256(dumps([seq, previous, payload]).encode()).hexdigest()
