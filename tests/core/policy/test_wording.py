"""How gates and approvals are said in words."""

from datetime import timedelta

import pytest

from bot.core.plan import Risk
from bot.core.policy.engine import Confirm, NeedsApproval, Policy
from bot.core.policy.rules import ApprovalRule, BreakGlassRule, Environment, Gate, Person
from bot.core.policy.wording import (
    describe_break_glass,
    describe_condition,
    describe_gate,
    describe_gate_scope,
    format_people,
)

NAMES = ("ann", "bob", "cat", "dan", "eve", "fay", "gus", "hal")
POLICY = Policy("test", (), tuple(Person(name.upper(), name, name) for name in NAMES), (), ())


@pytest.mark.parametrize(
    ("count", "said"),
    [
        (0, "nobody"),
        (1, "@ann"),
        (3, "@ann, @bob or @cat"),
        (6, "@ann, @bob, @cat, @dan, @eve or @fay"),
        (8, "@ann, @bob, @cat, @dan, @eve or 3 more"),
    ],
)
def test_people_are_named_and_many_are_counted(count: int, said: str) -> None:
    assert format_people([name.upper() for name in NAMES[:count]], POLICY) == said


def test_confirmation_and_approval_are_worded_as_conditions() -> None:
    approval_rule, two = (
        ApprovalRule(("BOB",)),
        ApprovalRule(("BOB", "CAT"), quorum=2, within=timedelta(hours=2), reason=True),
    )

    assert describe_condition(Confirm("Look.")) == "once confirmed"
    assert (
        describe_condition(NeedsApproval("@bob", "", (approval_rule,)))
        == "once another person approves: @bob, within 30 min"
    )
    assert describe_condition(NeedsApproval("2 of @bob or @cat", "", (two,))) == (
        "once others approve: 2 of @bob or @cat, within 2 h, and with a `--reason`"
    )
    assert describe_condition(NeedsApproval("@bob and @cat", "", (approval_rule, ApprovalRule(("CAT",))))).startswith(
        "once others approve: "
    )


@pytest.mark.parametrize(
    ("gate", "reach", "words"),
    [
        (Gate(), "everything", "the requester confirms"),
        (Gate(from_risk=Risk.DANGER, exempt=("ANN",)), "from risk danger", "the requester confirms; not asked of @ann"),
        (
            Gate(
                ("prod-*",),
                ("deploy", "undo"),
                environments=(Environment.PRODUCTION, Environment.STAGING),
                namespaces=("shop",),
                apps=("cart", "pay*"),
                approval_rule=ApprovalRule(("BOB", "CAT"), quorum=2, reason=True, undo_alone=("DAN",)),
            ),
            "production, staging, on prod-*, in shop, commands deploy, undo, apps cart, pay*",
            "2 of @bob or @cat approve within 30 min, and the requester says why; "
            "back to the last good revision without it: @dan",
        ),
    ],
)
def test_gate_is_described_in_words(gate: Gate, reach: str, words: str) -> None:
    assert describe_gate_scope(gate) == reach
    assert describe_gate(gate, POLICY) == words


def test_break_glass_rule_is_described_in_words() -> None:
    assert describe_break_glass(BreakGlassRule(("ANN", "BOB")), POLICY) == (
        "@ann or @bob may use break-glass on every cluster, in every namespace"
    )
    assert describe_break_glass(BreakGlassRule(("ANN",), ("prod",), ("shop", "web-*")), POLICY) == (
        "@ann may use break-glass on prod, in shop, web-*"
    )
