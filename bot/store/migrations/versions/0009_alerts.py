"""Incidents, what people decided about alerts, and how many messages of them each channel got."""

from typing import Final

import sqlalchemy as sa
from alembic import op

revision: Final = "0009"
down_revision: Final = "0008"
branch_labels: Final = None
depends_on: Final = None


def upgrade() -> None:
    op.create_table(
        "alert_states",
        sa.Column("cluster", sa.Text, nullable=False),
        sa.Column("version", sa.BigInteger, nullable=False),
        sa.Column("content", sa.Text, nullable=False),
        sa.PrimaryKeyConstraint("cluster", name="pk_alert_states"),
    )
    op.create_table(
        "alert_settings",
        sa.Column("id", sa.Text, nullable=False),
        sa.Column("version", sa.BigInteger, nullable=False),
        sa.Column("action", sa.Text, nullable=False),
        sa.Column("ends", sa.BigInteger, nullable=False),
        sa.Column("content", sa.Text, nullable=False),
        sa.PrimaryKeyConstraint("id", name="pk_alert_settings"),
    )
    op.create_index("ix_alert_settings_ends", "alert_settings", ["ends"])
    op.create_table(
        "alert_messages",
        sa.Column("key", sa.Text, nullable=False),
        sa.Column("channel", sa.Text, nullable=False),
        sa.Column("at", sa.BigInteger, nullable=False),
        sa.PrimaryKeyConstraint("key", name="pk_alert_messages"),
    )
    op.create_index("ix_alert_messages_at", "alert_messages", ["at"])
    op.create_index("ix_alert_messages_channel_at", "alert_messages", ["channel", "at"])
