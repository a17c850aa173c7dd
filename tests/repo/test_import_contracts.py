"""Every import contract of pyproject.toml is broken on a scratch copy and must say so; the real tree keeps them all."""

import ast
import os
import re
import shutil
import subprocess
import sys
import tomllib
from itertools import chain
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())
CONTRACTS = {contract["id"]: contract for contract in PROJECT["tool"]["importlinter"]["contracts"]}

# contract, the file that gets a bad line, the line
BREACHES = [
    ("layers", "bot/core/errors.py", "import bot.kube"),
    ("layers", "bot/demo/__init__.py", "import bot.kube"),
    ("layers", "commands/__init__.py", "import bot.demo"),
    ("layers", "bot/console/__init__.py", "import commands"),
    ("layers", "bot/runtime/wiring.py", "import bot.__main__"),
    ("layers", "bot/runtime/wiring.py", "import bot.cli.policy"),
    ("layers", "bot/policyfile/__init__.py", "import bot.rbac"),
    ("layers", "bot/rbac/__init__.py", "import bot.kube"),
    ("layers", "bot/demo/policy.py", "import bot.policyfile"),
    ("every-package-has-a-place", "bot/utils.py", "import json"),
    ("settings", "bot/kube/__init__.py", "import bot.settings"),
    ("settings", "bot/core/errors.py", "import pydantic_settings"),
    ("env-file", "bot/settings.py", "import dotenv"),
    ("kubernetes", "bot/runtime/wiring.py", "from kubernetes import config"),
    ("kubernetes", "commands/__init__.py", "import kubernetes"),
    ("slack", "bot/runtime/wiring.py", "import slack_sdk"),
    ("slack", "bot/cli/run.py", "from slack_bolt.app.async_app import AsyncApp"),
    ("slack", "bot/core/errors.py", "from slack_sdk import errors"),
    ("layers", "bot/slack/__init__.py", "import bot.kube"),
    ("layers", "bot/console/__init__.py", "import bot.slack"),
    ("layers", "bot/runtime/backend.py", "import bot.cli.run"),
    ("figures", "bot/runtime/wiring.py", "import prometheus_client"),
    ("wire", "bot/console/__init__.py", "import aiohttp"),
    ("wire", "bot/rbac/__init__.py", "import aiohttp"),
    ("wire", "bot/runtime/wiring.py", "import python_socks"),
    ("yaml", "bot/core/errors.py", "import yaml"),
    ("core", "bot/core/config/files/lines.py", "import bot.core.reply"),
    ("yaml", "commands/__init__.py", "import yaml"),
    ("wire", "commands/__init__.py", "import msgspec"),
    ("database", "bot/runtime/wiring.py", "import sqlalchemy"),
    ("database", "bot/core/ledger.py", "import sqlite3"),
    ("database", "commands/__init__.py", "from alembic import command"),
    ("layers", "bot/store/__init__.py", "import bot.kube"),
    ("certificates", "bot/kube/__init__.py", "from cryptography import x509"),
    ("certificates", "bot/runtime/wiring.py", "import cryptography"),
    ("layers", "bot/signing.py", "import bot.kube"),
    ("layers", "bot/runtime/wiring.py", "import bot.cli.audit"),
    ("terminal", "bot/runtime/wiring.py", "import rich"),
    ("terminal", "commands/__init__.py", "from prompt_toolkit import prompt"),
    ("periodic", "bot/store/__init__.py", "import apscheduler"),
    ("periodic", "bot/core/errors.py", "from apscheduler.schedulers.asyncio import AsyncIOScheduler"),
    ("runtime", "bot/runtime/timers.py", "import bot.runtime.backend"),
    ("alert-values", "bot/core/alerts/store.py", "import bot.core.alerts.observer"),
    ("words", "bot/kube/__init__.py", "import rapidfuzz"),
    ("words", "commands/__init__.py", "import durationpy"),
    ("crontabs", "bot/store/__init__.py", "import cronsim"),
    ("click", "bot/console/__init__.py", "import click"),
    ("click", "commands/__init__.py", "import click"),
    ("pydantic", "bot/kube/__init__.py", "import pydantic"),
    ("pydantic", "bot/rbac/__init__.py", "import pydantic"),
    ("logs", "bot/core/errors.py", "import structlog"),
    ("logs", "bot/kube/__init__.py", "import structlog"),
    ("pure", "bot/core/errors.py", "import socket"),
    ("pure", "bot/core/errors.py", "from time import monotonic"),
    ("commands", "commands/__init__.py", "from bot.core.requests import pipeline"),
    ("commands", "commands/__init__.py", "import bot.core.actions.executor"),
    ("commands", "commands/__init__.py", "import bot.core.policy.engine"),
    ("commands", "commands/__init__.py", "import bot.core.following.rollout_follower"),
    ("core", "bot/core/command.py", "import bot.core.requests.pipeline"),
    ("core", "bot/core/policy/engine.py", "import bot.core.actions.submitter"),
    ("core", "bot/core/plan.py", "import bot.core.cluster"),
    ("core", "bot/core/odds_and_ends.py", "import json"),
    ("slack-folders", "bot/slack/render/blocks.py", "import bot.slack.send.poster"),
    ("slack-folders", "bot/slack/send/poster.py", "import bot.slack.receive.receiver"),
]


def lint_imports(root: Path) -> tuple[int, str]:
    ran = subprocess.run(
        [Path(sys.executable).with_name("lint-imports"), "--no-logo", "--no-cache"],
        cwd=root,
        env={**os.environ, "COLUMNS": "500"},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    return ran.returncode, ran.stdout + ran.stderr


@pytest.fixture(scope="module")
def report(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """What is said about each broken contract, by its name, of a copy with all the bad lines."""
    scratch = tmp_path_factory.mktemp("contracts")
    for package in ("bot", "commands"):
        shutil.copytree(ROOT / package, scratch / package, ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copy(ROOT / "pyproject.toml", scratch)
    for _, file, line in BREACHES:
        with (scratch / file).open("a") as source:
            source.write(f"\n{line}\n")
    code, output = lint_imports(scratch)
    assert code == 1, output
    _, *sections = re.split(r"^(.+)\n-+\n", output, flags=re.MULTILINE)
    return dict(zip(sections[::2], sections[1::2], strict=True))


def test_source_tree_keeps_every_import_contract() -> None:
    code, output = lint_imports(ROOT)

    assert code == 0, output
    assert f"Contracts: {len(CONTRACTS)} kept, 0 broken" in output


@pytest.mark.parametrize(("contract", "file", "line"), BREACHES)
def test_a_forbidden_import_breaks_its_contract(report: dict[str, str], contract: str, file: str, line: str) -> None:
    importer = file.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
    module = line.split()[1]
    target = module if module.startswith("bot.") else module.partition(".")[0]
    # By itself, not as a link of a longer chain. A new module breaks its contract by having no place.
    breach = rf"{importer} -> {target}\S* \(l\..*\)\n(?! )" if (ROOT / file).exists() else rf"{importer}$"

    assert re.search(rf"^- +{breach}", report[CONTRACTS[contract]["name"]], re.MULTILINE)


def test_every_contract_is_proved_by_a_breach() -> None:
    assert {contract for contract, _, _ in BREACHES} == set(CONTRACTS)


def list_declared_modules() -> set[str]:
    """Return the modules of the runtime dependencies.

    pydantic_core is how pydantic wants custom types to be written. tzdata is data that zoneinfo reads, not a module.
    """
    extras = PROJECT["project"]["optional-dependencies"].values()
    lines = [*PROJECT["project"]["dependencies"], *chain.from_iterable(extras)]
    names = {re.split(r"[^\w.-]", line, maxsplit=1)[0] for line in lines}
    return {
        {"PyYAML": "yaml", "python-dotenv": "dotenv"}.get(name, name.replace("-", "_")) for name in names - {"tzdata"}
    } | {"pydantic_core"}


def list_imported_modules() -> set[str]:
    """The top-level modules that bot and commands import, the standard library's and their own left out."""
    nodes = [
        node
        for package in ("bot", "commands")
        for path in (ROOT / package).rglob("*.py")
        for node in ast.walk(ast.parse(path.read_text()))
    ]
    modules = {alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names}
    modules |= {node.module for node in nodes if isinstance(node, ast.ImportFrom) and node.module}
    return {module.partition(".")[0] for module in modules} - sys.stdlib_module_names - {"bot", "commands"}


def test_imports_match_the_declared_dependencies() -> None:
    assert list_imported_modules() == list_declared_modules()


def test_every_library_is_confined_to_its_modules() -> None:
    behind_doors = {module for contract in CONTRACTS.values() for module in contract.get("protected_modules", ())}

    assert list_declared_modules() <= behind_doors
