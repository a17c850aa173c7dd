"""The manual: links lead somewhere, generated pages are current, and every test that a page names exists."""

import ast
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs/security.md").read_text()
ARCHITECTURE = (ROOT / "docs/architecture.md").read_text()
PROMISES = re.findall(r"^\| (\d+) \| (.+) \| (.+) \|$", PAGE, re.MULTILINE)
PAGES = [ROOT / "README.md", ROOT / "CONTRIBUTING.md", *sorted((ROOT / "docs").glob("*.md"))]


def list_anchors(page: Path) -> set[str]:
    headings = re.findall(r"^#+ (.+)$", page.read_text(), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings}


def test_command_reference_is_current() -> None:
    script = ROOT / "scripts/command_reference.py"

    printed = subprocess.run([sys.executable, script], capture_output=True, check=True, encoding="utf-8").stdout

    assert printed == (ROOT / "docs/commands.md").read_text(encoding="utf-8"), "run `make docs`"


def test_links_between_pages_lead_to_a_file_and_a_heading() -> None:
    broken = []
    for page in PAGES:
        for path, anchor in re.findall(r"\]\((?!https?:)([^)#\s]*)#?([^)\s]*)\)", page.read_text()):
            target = page.parent / path if path else page
            if not target.exists() or (anchor and anchor not in list_anchors(target)):
                broken.append(f"{page.name}: {path}#{anchor}")

    assert broken == []


def test_readme_links_to_every_page() -> None:
    readme = (ROOT / "README.md").read_text()

    assert [page.name for page in PAGES[2:] if f"(docs/{page.name})" not in readme] == []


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
