"""Stop queueing private messages behind a channel's public ones. Waiting messages keep their order."""

from typing import Final

import sqlalchemy as sa
from alembic import op

revision: Final = "0005"
down_revision: Final = "0004"
branch_labels: Final = None
depends_on: Final = None


def upgrade() -> None:
    op.add_column("outbox", sa.Column("queue", sa.Text, nullable=False, server_default=""))
    outbox = sa.table("outbox", sa.column("queue"), sa.column("channel"))
    op.execute(outbox.update().values(queue=outbox.c.channel))
    op.drop_index("ix_outbox_channel_position", "outbox")
    op.create_index("ix_outbox_channel", "outbox", ["channel"])
    op.create_index("ix_outbox_queue_position", "outbox", ["queue", "position"])
