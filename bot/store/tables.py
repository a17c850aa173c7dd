"""The tables as they are at the newest migration, and how their columns hold what they hold.

Values are kept whole, as `bot.core.codec` writes them, in `content`; what a query selects or a lease needs has a column
of its own beside it. Times are whole microseconds since 1970 in UTC: exact, and the same on both databases.
"""

from datetime import UTC, datetime, timedelta
from typing import Final

from sqlalchemy import (
    BigInteger,
    Column,
    Computed,
    ForeignKey,
    Index,
    Integer,
    MetaData,
    String,
    Table,
    Text,
    TypeDecorator,
)
from sqlalchemy.engine import Dialect

_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)

LEASE_FREE: Final = 0
"""In `lease_until`: no process holds the row, and the last one reported its result."""
LEASE_EXPIRED: Final = -1
"""In `lease_until`: nobody holds the row, and nobody knows how far its last holder came."""


def to_micros(time: datetime | timedelta) -> int:
    """A moment, or a duration, as the columns hold it."""
    return (time - _EPOCH if isinstance(time, datetime) else time) // timedelta(microseconds=1)


def from_micros(stored: int) -> datetime:
    """A moment from a column."""
    return _EPOCH + timedelta(microseconds=stored)


def escape_for_database(text: str) -> str:
    """Text that a database can hold: PostgreSQL takes no NUL, and neither takes a lone surrogate."""
    return text.replace("\0", "\N{REPLACEMENT CHARACTER}").encode(errors="replace").decode()


class EscapedText(TypeDecorator[str]):
    """A column type for untrusted text."""

    impl = Text
    cache_ok = True

    def process_bind_param(self, value: str | None, dialect: Dialect) -> str | None:
        return value and escape_for_database(value)


# SQLite auto-increments only columns of type INTEGER.
_COUNTER: Final = BigInteger().with_variant(Integer, "sqlite")

metadata = MetaData(
    naming_convention={
        "pk": "pk_%(table_name)s",
        "fk": "fk_%(table_name)s_%(column_0_name)s",
        "uq": "uq_%(table_name)s_%(column_0_name)s",
        "ix": "ix_%(table_name)s_%(column_0_N_name)s",
    }
)


def _build_touched_column() -> Column[int]:
    """When it was last written: old rows are deleted (`pruning.py`)."""
    return Column("touched", BigInteger, nullable=False, server_default="0", index=True)


def _build_lease_columns() -> tuple[Column[str], Column[int]]:
    """Return the lease columns: the owner and the expiry."""
    return Column("owner", String, nullable=False), Column("lease_until", BigInteger, nullable=False)


actions = Table(
    "actions",
    metadata,
    Column("seq", _COUNTER, primary_key=True),
    Column("id", EscapedText, nullable=False, unique=True),
    Column("request", EscapedText, nullable=False, index=True),
    Column("card", EscapedText, nullable=False, server_default="", index=True),
    Column("state", String, nullable=False),
    Column("created", BigInteger, nullable=False),
    Column("epoch", BigInteger, nullable=False),
    *_build_lease_columns(),
    Column("expires", BigInteger, nullable=False, server_default="0"),
    Column("review_due", BigInteger, nullable=False, server_default="0", index=True),
    Column("content", Text, nullable=False),
    Index(None, "state", "lease_until"),
    Index(None, "state", "expires"),
)

"""`expires` is 0 where nothing waits; `review_due` is 1 while an emergency change needs a review."""

targets = Table(
    "targets",
    metadata,
    Column("target", Text, primary_key=True),
    Column("action", BigInteger, ForeignKey(actions.c.seq), primary_key=True),
)

audit = Table(
    "audit",
    metadata,
    Column("seq", _COUNTER, primary_key=True, autoincrement=False),
    Column("at", BigInteger, nullable=False, index=True),
    Column("actor", EscapedText, nullable=False),
    Column("cluster", EscapedText, nullable=False),
    Column("namespace", EscapedText, nullable=False),
    Column("content", Text, nullable=False),
    Column("hash", String, nullable=False),
    Column("action", Text, Computed("content")),
    Index(None, "action", "at"),
    Index(None, "actor", "at"),
)
"""The database itself takes `action` from the content, as its migration says."""

chain_head = Table(
    "chain_head",
    metadata,
    Column("id", Integer, primary_key=True, autoincrement=False),
    Column("seq", BigInteger, nullable=False),
    Column("hash", String, nullable=False),
)
"""One row, locked by each append to the audit until its commit, so that the chain never forks."""

revision_records = Table(
    "fates",
    metadata,
    Column("seq", _COUNTER, primary_key=True),
    Column("uid", EscapedText, nullable=False, index=True),
    Column("content", Text, nullable=False),
)

locks = Table(
    "holds",
    metadata,
    Column("id", EscapedText, primary_key=True),
    Column("cluster", EscapedText, nullable=False, index=True),
    Column("version", BigInteger, nullable=False),
    Column("action", EscapedText, nullable=False),
    Column("ends", BigInteger, nullable=False, index=True),
    Column("content", Text, nullable=False),
)
"""`ends` is when a lock is over for its whole queue, 0 where never; without content it was lifted."""

subscriptions = Table(
    "subscriptions",
    metadata,
    Column("id", EscapedText, primary_key=True),
    Column("version", BigInteger, nullable=False),
    Column("action", EscapedText, nullable=False),
    Column("posted", BigInteger, nullable=False),
    Column("content", Text, nullable=False),
)
"""`posted` is the newest slot that was posted, 0 before the first; without content a subscription was stopped."""

slots = Table(
    "slots",
    metadata,
    Column("subscription", EscapedText, primary_key=True),
    Column("at", BigInteger, primary_key=True, autoincrement=False),
    Column("state", String, nullable=False),
    Column("epoch", BigInteger, nullable=False),
    *_build_lease_columns(),
    Index(None, "at"),
)
"""A row for each time at which a subscription was due: of many processes one can claim it."""

leases = Table(
    "leases",
    metadata,
    Column("job", EscapedText, primary_key=True),
    *_build_lease_columns(),
)
"""Who does the jobs that one process does for all."""

samples = Table(
    "samples",
    metadata,
    Column("cluster", EscapedText, primary_key=True),
    Column("hour", BigInteger, primary_key=True, autoincrement=False),
    Column("content", Text, nullable=False),
)
"""What the samples of a cluster add up to, a row for each hour."""

alert_states = Table(
    "alert_states",
    metadata,
    Column("cluster", EscapedText, primary_key=True),
    Column("version", BigInteger, nullable=False),
    Column("content", Text, nullable=False),
)
"""The incidents of a cluster, in one row: of several processes that go on from one version, one can."""

alert_settings = Table(
    "alert_settings",
    metadata,
    Column("id", EscapedText, primary_key=True),
    Column("version", BigInteger, nullable=False),
    Column("action", EscapedText, nullable=False),
    Column("ends", BigInteger, nullable=False, index=True),
    Column("content", Text, nullable=False),
)
"""`ends` is when a setting is or was over, 0 where a person has to end it."""

alert_messages = Table(
    "alert_messages",
    metadata,
    Column("key", EscapedText, primary_key=True),
    Column("channel", EscapedText, nullable=False),
    Column("at", BigInteger, nullable=False, index=True),
    Index(None, "channel", "at"),
)
"""The alert messages that appeared in channels, to be counted."""

buttons = Table(
    "buttons",
    metadata,
    Column("id", EscapedText, primary_key=True),
    _build_touched_column(),
    Column("content", Text, nullable=False),
)

inbox = Table(
    "inbox",
    metadata,
    Column("seq", _COUNTER, primary_key=True),
    Column("id", EscapedText, nullable=False, unique=True),
    Column("state", String, nullable=False),
    *_build_lease_columns(),
    _build_touched_column(),
    Column("content", Text, nullable=False),
    Index(None, "state", "seq"),
)

outbox = Table(
    "outbox",
    metadata,
    Column("seq", _COUNTER, primary_key=True),
    Column("key", EscapedText, nullable=False, unique=True),
    Column("channel", EscapedText, nullable=False),
    Column("queue", EscapedText, nullable=False, server_default=""),
    Column("version", BigInteger, nullable=False),
    Column("handle", EscapedText, nullable=False),
    Column("position", BigInteger, index=True),
    Column("due", BigInteger, nullable=False),
    *_build_lease_columns(),
    _build_touched_column(),
    Column("content", Text, nullable=False),
    Index(None, "channel"),
    Index(None, "queue", "position"),
)
"""`queue` is the channel for what all see in it, and "" for what is one person's, which waits behind nobody.

`position` is the place in the queue; none where the newest text is posted.
"""
