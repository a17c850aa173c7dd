"""docs/security.md: every promise has its test, and every test that is named there exists."""

import ast
import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs/security.md").read_text()
ARCHITECTURE = (ROOT / "docs/architecture.md").read_text()
PROMISES = re.findall(r"^\| (\d+) \| (.+) \| (.+) \|$", PAGE, re.MULTILINE)


def list_test_names() -> set[str]:
    trees = (ast.parse(path.read_text()) for path in (ROOT / "tests").rglob("test_*.py"))
    functions = (node for tree in trees for node in tree.body)
    return {node.name for node in functions if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)}


def test_every_test_that_is_named_exists() -> None:
    named = set(re.findall(r"`(test_\w+)`", PAGE))

    assert len(named) > 60
    assert named - list_test_names() == set()


def test_every_invariant_of_the_architecture_names_a_test_that_exists() -> None:
    invariants = [line for line in ARCHITECTURE.splitlines() if re.match(r"\| \d+ \| .*`test_", line)]
    named = set(re.findall(r"`(test_\w+)`", ARCHITECTURE))

    assert len(invariants) == 12
    assert named - list_test_names() == set()


def test_every_path_of_the_architecture_exists() -> None:
    folders = ("", "bot/", "bot/core/", "bot/slack/", "bot/core/requests/", "bot/core/actions/")
    paths = re.findall(r"`((?:[a-z_]+/)*[a-z_]+(?:/|\.py))`", ARCHITECTURE)

    missing = [path for path in paths if not any((ROOT / folder / path).exists() for folder in folders)]

    assert paths
    assert missing == []


def test_architecture_names_every_folder_of_the_source() -> None:
    packages = [path.parent.relative_to(ROOT) for path in (ROOT / "bot").rglob("__init__.py")]

    assert [package for package in packages if f"`{package}/`" not in ARCHITECTURE] == []


def test_every_promise_is_numbered_and_proved() -> None:
    assert [int(number) for number, _, _ in PROMISES] == list(range(1, len(PROMISES) + 1))
    assert len(PROMISES) > 30
    assert [number for number, _, proof in PROMISES if "`test_" not in proof] == []


def test_promises_citing_a_real_server_have_a_real_cluster_test() -> None:
    real_cluster_tests = {name for _, _, proof in PROMISES for name in re.findall(r"`(test_\w+)` \(\*real\*", proof)}
    texts = [path.read_text() for path in (ROOT / "tests").rglob("test_*.py")]
    on_real = [text for text in texts if "pytest.mark.real" in text]

    assert {name for name in real_cluster_tests if not any(f"def {name}(" in text for text in on_real)} == set()
