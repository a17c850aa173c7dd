"""Print every sentence that users may read, with where it stands, so that they can be read in one go: `make words`."""

import ast
import re
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path

ROOT = Path(__file__).parents[1]
FOLDERS = ("commands", "bot")
SKIPPED_FOLDERS = ("bot/store/migrations",)  # SQL, and nothing that people read
SENTENCE = re.compile(r"[A-Za-z`@{][^\n]*[A-Za-z}`)] [^\n]*", re.DOTALL)
PROGRAM = re.compile(r"\(\?|\\[bdsw]|\]\*|\]\+|^(SELECT|INSERT|CREATE|PRAGMA|DELETE|ALTER)\b")


def find_sentences(source: str) -> Iterator[tuple[int, str]]:
    """The texts of a module with two words or more: literals, f-strings, and the summaries that `help` shows."""
    tree = ast.parse(source)
    skipped = {id(part) for node in ast.walk(tree) if isinstance(node, ast.JoinedStr) for part in node.values}
    skipped |= {id(node.value) for node in ast.walk(tree) if isinstance(node, ast.Expr)}
    for node in ast.walk(tree):
        if isinstance(node, ast.ClassDef) and node.name.endswith("Args") and (summary := ast.get_docstring(node)):
            yield node.lineno, summary.partition("\n")[0]
        text = _extract_text(node) if id(node) not in skipped else ""
        if SENTENCE.fullmatch(text.strip()) and not _is_technical(text):
            yield node.lineno, " ".join(text.split())


def _extract_text(node: ast.AST) -> str:
    match node:
        case ast.Constant(str(value)):
            return value
        case ast.JoinedStr(values):
            return "".join(
                value.value if isinstance(value, ast.Constant) else f"{{{ast.unparse(value.value)}}}"
                for value in values
                if isinstance(value, ast.Constant | ast.FormattedValue)
            )
        case _:
            return ""


def _is_technical(text: str) -> bool:
    """Whether a text is a pattern, a query or a list of names, and no words for people."""
    return PROGRAM.search(text) is not None or re.search(r"[a-z]{2,} [a-z`{@]", text) is None


def list_all_sentences(folders: Sequence[str] = FOLDERS) -> Iterator[str]:
    """`commands/scale.py:12  Change the number of replicas.`"""
    for path in sorted(path for folder in folders for path in (ROOT / folder).rglob("*.py")):
        name = str(path.relative_to(ROOT))
        if not name.startswith(SKIPPED_FOLDERS):
            yield from (f"{name}:{line}  {text}" for line, text in sorted(set(find_sentences(path.read_text()))))


if __name__ == "__main__":
    sys.stdout.writelines(f"{line}\n" for line in list_all_sentences(sys.argv[1:] or FOLDERS))
