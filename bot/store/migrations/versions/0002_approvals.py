"""Actions that wait for approval: their expiry and card, and break-glass changes that need a review."""

from typing import Final

import sqlalchemy as sa
from alembic import op

revision: Final = "0002"
down_revision: Final = "0001"
branch_labels: Final = None
depends_on: Final = None


def upgrade() -> None:
    for name in ("expires", "review_due"):
        op.add_column("actions", sa.Column(name, sa.BigInteger, nullable=False, server_default="0"))
    op.add_column("actions", sa.Column("card", sa.Text, nullable=False, server_default=""))
    op.create_index("ix_actions_card", "actions", ["card"])
    op.create_index("ix_actions_state_expires", "actions", ["state", "expires"])
    op.create_index("ix_actions_review_due", "actions", ["review_due"])
