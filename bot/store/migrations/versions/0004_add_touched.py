"""Add a last-touched time to requests, messages and buttons, for pruning. Existing rows get the current time."""

import time
from typing import Final

import sqlalchemy as sa
from alembic import op

revision: Final = "0004"
down_revision: Final = "0003"
branch_labels: Final = None
depends_on: Final = None


def upgrade() -> None:
    for table in ("inbox", "outbox", "buttons"):
        op.add_column(table, sa.Column("touched", sa.BigInteger, nullable=False, server_default="0"))
        op.create_index(f"ix_{table}_touched", table, ["touched"])
        today = sa.table(table, sa.column("touched"))
        op.execute(today.update().values(touched=time.time_ns() // 1000))
