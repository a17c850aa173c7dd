"""The rows of fake_secrets.tsv with their secrets filled in, so that no file holds one."""

import random
import re
import string
from pathlib import Path
from typing import NamedTuple

ALPHABETS = {
    "a": string.ascii_letters + string.digits,
    "b": string.ascii_letters + string.digits + "+/",
    "d": string.digits,
    "h": string.digits + "abcdef",
    "u": string.ascii_uppercase + string.digits,
}


class FakeSecret(NamedTuple):
    key: str
    text: str
    secret: str

    def is_visible_in(self, text):
        """Whether the secret, or six characters of it in a row, are in a text."""
        return any(self.secret[at : at + 6] in text for at in range(max(1, len(self.secret) - 5)))


def read_secrets(seed=0):
    generator = random.Random(seed)  # noqa: S311 - the same fakes in every run

    def fill(template):
        text = template.replace("\\n", "\n").replace("{private}", "PRIVATE KEY")
        return re.sub(
            r"\{([abdhu])(\d+)\}", lambda match: "".join(generator.choices(ALPHABETS[match[1]], k=int(match[2]))), text
        )

    lines = (Path(__file__).parents[1] / "data/fake_secrets.tsv").read_text(encoding="utf-8").splitlines()
    rows = [[fill(cell) for cell in line.split("\t")] for line in lines if not line.startswith("#")]
    return [FakeSecret(key, text.replace("§", secret), secret) for key, text, secret in rows]
