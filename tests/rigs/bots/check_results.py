"""What `check` says, as values."""

import csv
import io
import re

from rigs.bots.chat import Answer


def read_csv_rows(answer: Answer) -> list[dict[str, str]]:
    """Return the rows of `check --csv`."""
    code = next(part for part in answer.reply.parts if getattr(part, "title", "") == "checks.csv")
    return list(csv.DictReader(io.StringIO(code.text)))


def read_score(answer: Answer) -> int:
    return int(re.search(r"scores (\d+) of 100", answer.text)[1])
