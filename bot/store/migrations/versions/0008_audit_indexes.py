"""Find the records of an action or a person without reading all others."""

from typing import Final

import sqlalchemy as sa
from alembic import op

revision: Final = "0008"
down_revision: Final = "0007"
branch_labels: Final = None
depends_on: Final = None

# The database takes the action from the record itself: also from one that an older replica writes after this migration.
# A record that was overwritten has none.
_ACTION: Final = {
    "sqlite": "CASE WHEN json_valid(content) THEN coalesce(json_extract(content, '$.action'), '') ELSE '' END",
    "postgresql": r"""coalesce(substring(content from '^\{"action":"([^"]*)"'), '')""",
}


def upgrade() -> None:
    dialect = op.get_bind().dialect.name
    storage = "VIRTUAL" if dialect == "sqlite" else "STORED"
    op.execute(f"ALTER TABLE audit ADD COLUMN action TEXT GENERATED ALWAYS AS ({_ACTION[dialect]}) {storage}")
    for name in ("action", "actor"):
        op.create_index(f"ix_audit_{name}_at", "audit", [name, "at"])
    if "card" not in {column["name"] for column in sa.inspect(op.get_bind()).get_columns("actions")}:
        # The first databases of 0002 were made without it.
        op.add_column("actions", sa.Column("card", sa.Text, nullable=False, server_default=""))
        op.create_index("ix_actions_card", "actions", ["card"])
