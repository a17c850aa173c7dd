"""The local Slack around one pytest run: fetched once by the process that was called, started once in each worker.

`tests/conftest.py` takes these hooks and fixtures. It keeps one state for everybody, so the workers cannot share one.
A test that uses the fixture `slack` carries the marker `local_slack` by itself. Where there can be no local Slack,
those are left out and the last lines say so.
"""

from __future__ import annotations

import os
from collections.abc import AsyncIterator, Iterator
from typing import Final

import pytest
from rigs.slack.plain_app import PlainApp
from rigs.slack.process import LocalSlack, local_slack
from rigs.slack.program import VERSION, NoSlack, fetch_binary
from rigs.slack.rig import SlackRig, attach_rig
from rigs.slack.workspace import WORKSPACE

_AVAILABLE_VARIABLE: Final = "SLACK_RIG"
"""The variable that is set where this run has a local Slack."""

_FIXTURES: Final = frozenset({"slack", "local_slack_process"})


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--slack",
        choices=("auto", "never", "required"),
        default="auto",
        help="tests on the local Slack: where it can run (auto), never, or fail when they did not run",
    )


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "local_slack: runs on the local Slack; left out where that cannot run")
    if hasattr(config, "workerinput") or config.option.collectonly:
        return
    os.environ.pop(_AVAILABLE_VARIABLE, None)
    mode = config.getoption("--slack")
    skip_reason = "left out by --slack=never" if mode == "never" else _find_skip_reason()
    if skip_reason and mode == "required":
        raise pytest.UsageError(skip_reason)
    if not skip_reason:
        os.environ[_AVAILABLE_VARIABLE] = VERSION
    config.pluginmanager.register(_SlackPlugin(skip_reason, required=mode == "required"))


def _find_skip_reason() -> str:
    """Why there is none; fetches it where it has to."""
    try:
        fetch_binary()
    except NoSlack as reason:
        return str(reason)
    return ""


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    for item in items:
        if _FIXTURES.intersection(getattr(item, "fixturenames", ())):
            item.add_marker("local_slack")
    if _AVAILABLE_VARIABLE in os.environ or config.option.collectonly:
        return
    deselected = [item for item in items if item.get_closest_marker("local_slack")]
    if deselected:
        items[:] = [item for item in items if not item.get_closest_marker("local_slack")]
        config.hook.pytest_deselected(items=deselected)


class _SlackPlugin:
    """What the called process counts; `skip_reason` tells why there is no local Slack in this run."""

    def __init__(self, skip_reason: str, *, required: bool) -> None:
        self._skip_reason = skip_reason
        self._required = required
        self._passed = 0

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "call" and report.passed and "local_slack" in report.keywords:
            self._passed += 1

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if self._required and not self._passed:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        terminalreporter.write_line(f"local Slack: {self._skip_reason or f'{VERSION}: {self._passed} passed'}")


@pytest.fixture(scope="session")
def local_slack_process() -> Iterator[LocalSlack]:
    """This worker's local Slack, for as long as it works."""
    with local_slack(WORKSPACE) as running:
        yield running


@pytest.fixture
async def slack(local_slack_process: LocalSlack) -> AsyncIterator[SlackRig]:
    """A workspace in which nothing was ever said, and the rig in front of it."""
    async with attach_rig(local_slack_process) as rig:
        yield rig


@pytest.fixture
async def plain_app(slack: SlackRig) -> AsyncIterator[PlainApp]:
    """An app of no special talents, connected by one socket."""
    async with PlainApp(slack.api_url) as app:
        await app.connect()
        yield app
