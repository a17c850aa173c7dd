"""`alerts ignore` and `alerts unignore`: who may, what is stored, and how it is taken back."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.bots import lock_rig
from rigs.bots.lock_rig import POLICY, LockRig
from rigs.fakes.planning import NOW

from bot.core.alerts.selection import Selection
from bot.core.policy.rules import ApprovalRule, Gate, Role

LINE = 'alerts ignore crash-loop 7d "vendor bug" for myapp'


@pytest.mark.parametrize(
    "line",
    [
        LINE,
        'alerts ignore crash-loop 6d23h60min "vendor bug" for myapp',
        'alerts ignore crash-loop for myapp for 7d "vendor bug"',
        "alerts ignore Crash-Loop for myapp 7d vendor bug",
        'alerts ignore crash-loop 1w --app myapp --reason "vendor bug"',
    ],
)
async def test_ignored_rule_is_stored_and_listed(line: str) -> None:
    chat = LockRig()

    assert "`crash-loop` for myapp in dev/shop is ignored until" in await chat.says(line)

    [ignored] = await chat.alerts.list_settings()
    assert (ignored.rule, ignored.selection, ignored.until) == (
        "crash-loop",
        Selection("myapp"),
        NOW + timedelta(days=7),
    )
    assert "by @alice: vendor bug" in await chat.says("alerts", by="eve")


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("alerts ignore crash-loop 7d for myapp", "Say why the rule is ignored."),
        ('alerts ignore crash-loop for myapp "vendor bug"', "must be a time"),
        ('alerts ignore crash-loop 31d "vendor bug" for myapp', "30d at most"),
        ('alerts ignore crashloop 7d "vendor bug" for myapp', "such as `crash-loop`"),
        ('alerts ignore "*" 7d "vendor bug" for myapp', "must be a rule"),
        ('alerts ignore crash-loop 7d "vendor bug" for myap', "myapp"),
        ("alerts ignore crash-loop 7d waiting for vendor for myapp", "twice"),
    ],
)
async def test_ignore_without_a_rule_a_reason_or_an_end_stores_nothing(line: str, words: str) -> None:
    chat = LockRig()

    assert words in await chat.says(line)
    assert await chat.alerts.list_settings() == ()


async def test_ignore_and_unignore_are_undone() -> None:
    chat = LockRig()
    await chat.says(LINE)
    [first] = await chat.alerts.list_settings()

    for line in ('alerts ignore crash-loop 1h "shorter" for myapp', "alerts unignore crash-loop for myapp"):
        await chat.says(line, by="bob")
        await chat.clicks("Undo", by="bob")
        [restored] = await chat.alerts.list_settings()
        assert (restored.until, restored.reason) == (first.until, first.reason)

    await chat.says("alerts")
    assert "`crash-loop` for myapp in dev/shop counts again" in await chat.clicks("Unignore crash-loop myapp")
    assert await chat.alerts.list_settings() == ()


async def test_unignore_asks_where_several_match() -> None:
    chat = LockRig()
    await chat.says(LINE)
    await chat.says('alerts ignore crash-loop 7d "experiments" -l team=data')

    assert "Several rules are ignored in dev/shop." in await chat.says("alerts unignore crash-loop")
    await chat.says("alerts unignore -l team=data")
    assert [setting.selection for setting in await chat.alerts.list_settings()] == [Selection("myapp")]


@pytest.mark.parametrize("commands", [("alerts *",), ("silence", "unsilence")])
async def test_role_needs_both_ignore_and_silence(commands: tuple[str, ...], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lock_rig, "POLICY", replace(POLICY, roles=(Role("keeper", commands),)))
    chat = LockRig()

    assert "You may not" in await chat.says(LINE)
    assert await chat.alerts.list_settings() == ()


@pytest.mark.parametrize(
    ("scope", "gated"),
    [("for myapp", True), ("for deploy/myapp", True), ("-l team=a", True), ("", True), ("for cart-web", False)],
)
async def test_gate_on_silencing_an_app_holds_for_ignoring(scope: str, gated: bool) -> None:
    chat = LockRig(gates=[Gate(commands=("silence",), apps=("myapp",), approval_rule=ApprovalRule(("bob",)))])

    text = await chat.says(f'alerts ignore crash-loop 7d "vendor bug" {scope}')

    assert ("@bob" in text, len(await chat.alerts.list_settings())) == (gated, int(not gated))
