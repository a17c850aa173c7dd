"""Rules about the source itself that no linter has: module sentences, names, and what commands may name."""

import ast
import re
from pathlib import Path

import pytest

from bot.core import cluster, ledger

ROOT = Path(__file__).parents[2]
MODULES = sorted(path for package in ("bot", "commands") for path in (ROOT / package).rglob("*.py"))
PLACES_WITHOUT_A_MEANING = {"util", "utils", "helper", "helpers", "manager", "managers", "misc", "common", "service"}


def format_path(path: Path) -> str:
    return str(path.relative_to(ROOT))


@pytest.mark.parametrize("path", MODULES, ids=format_path)
def test_a_module_says_what_belongs_in_it(path: Path) -> None:
    sentence = (ast.get_docstring(ast.parse(path.read_text())) or "").partition("\n\n")[0]

    assert sentence.endswith((".", ":")), f"{format_path(path)} needs a docstring whose first paragraph is a sentence"


def test_no_module_has_a_catch_all_name() -> None:
    names = {part for path in MODULES for part in (*path.relative_to(ROOT).parts[:-1], path.stem)}

    assert not names & PLACES_WITHOUT_A_MEANING


def test_every_module_that_a_docstring_names_exists() -> None:
    documented = ast.Module | ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef
    existing = {path.name for folder in ("bot", "commands", "tests") for path in (ROOT / folder).rglob("*.py")}

    missing = {
        f"{format_path(path)}: {named}"
        for path in MODULES
        for node in ast.walk(ast.parse(path.read_text()))
        if isinstance(node, documented)
        for named in re.findall(r"\b[a-z_]+\.py\b", ast.get_docstring(node) or "")
        if named not in existing
    }

    assert not missing


def test_no_test_folder_is_a_package() -> None:
    assert not list((ROOT / "tests").rglob("__init__.py")), "tests/commands would hide the real `commands`"


def test_no_command_references_a_writing_api() -> None:
    writers = {cluster.Clusters, cluster.Writer, ledger.Ledger}
    forbidden = {writer.__name__ for writer in writers}

    named = {
        alias.name
        for path in (ROOT / "commands").rglob("*.py")
        for node in ast.walk(ast.parse(path.read_text()))
        if isinstance(node, ast.Import | ast.ImportFrom)
        for alias in node.names
    }

    assert not named & forbidden
    # `from bot.core import ledger` would get around the line above.
    assert not named & {"cluster", "ledger", "bot.core.cluster", "bot.core.ledger", "*"}


def test_the_example_for_contributors_is_a_true_one() -> None:
    guide = (ROOT / "CONTRIBUTING.md").read_text()
    example = guide.partition("```python\n")[2].partition("```")[0]

    assert example
    assert any(example in path.read_text() for path in (ROOT / "commands").glob("*.py"))
