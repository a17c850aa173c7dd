"""The ids of the rules."""

import re
from pathlib import Path

from bot.core.health.problem import Rule

PAGE = Path(__file__).parents[3] / "docs" / "health-rules.md"


def test_the_page_of_the_rules_has_one_full_row_for_each_rule() -> None:
    rows = re.findall(r"^\| `([a-z-]+)` \|(?: [^|]+ \|){3}$", PAGE.read_text(), re.MULTILINE)

    assert sorted(rows) == sorted(Rule)
