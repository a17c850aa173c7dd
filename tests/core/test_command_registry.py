"""Loading command files."""

import importlib
import sys
from collections.abc import Iterator
from importlib.resources import files
from pathlib import Path

import pytest

from bot.core.command import CommandRegistry
from bot.core.parsing.command_parser import CommandParser
from bot.runtime.wiring import load_registry

POSTPONED_ANNOTATIONS = '''
from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, ClassVar

from bot.core.args import AppArgs, Arg, Args, Label, Opt
from bot.core.command import action, query
from bot.core.plan import Risk

if TYPE_CHECKING:
    from bot.core.command import Context
    from bot.core.reply import Reply


class PingArgs(Args):
    """Ping a host."""

    takes_schedule: ClassVar[bool] = False

    host: Annotated[Label, Arg(help="the host")]
    count: Annotated[int, Opt("-c", help="how often", ge=1)] = 1


class WarmArgs(AppArgs):
    """Warm the caches of an app."""

    percent: Percent = 100


Percent = Annotated[int, Opt("-p", help="how much of them", le=100)]


@query("ping")
async def ping(ctx: Context, args: PingArgs) -> Reply: ...


@action("warm", risk=Risk.LOW, needs=())
async def warm(ctx: Context, args: WarmArgs) -> Reply: ...
'''


@pytest.fixture
def parser(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[CommandParser]:
    package = tmp_path / "own_commands"
    package.mkdir()
    (package / "ping.py").write_text(POSTPONED_ANNOTATIONS)
    monkeypatch.syspath_prepend(tmp_path)
    yield CommandParser(CommandRegistry.of(importlib.import_module("own_commands")))
    del sys.modules["own_commands"], sys.modules["own_commands.ping"]


def test_command_file_with_postponed_annotations_loads(parser: CommandParser) -> None:
    assert dict(parser.parse("ping db -c 3").args) == {"host": "db", "count": 3}


def test_argument_model_may_use_a_type_that_is_defined_after_it(parser: CommandParser) -> None:
    assert parser.parse("warm myapp -p 50").args.percent == 50


def test_registry_is_loaded_once() -> None:
    assert load_registry() is load_registry()


@pytest.mark.parametrize("package", ["bot", "commands"])
def test_package_is_marked_as_typed(package: str) -> None:
    assert (files(package) / "py.typed").is_file()
