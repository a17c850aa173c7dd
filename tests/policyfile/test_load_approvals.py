"""What a policy's file says of approvals: read into the very rules that judge, or refused with its line."""

from datetime import timedelta

import pytest

import commands
from bot.core.command import CommandRegistry
from bot.core.plan import Risk
from bot.core.policy.explain import describe_rules
from bot.core.policy.rules import ApprovalRule, BreakGlassRule, Environment, Gate, UserGroup
from bot.core.policy.user_groups import with_members
from bot.policyfile.load import load_policy
from bot.policyfile.problem import BadPolicy

REGISTRY = CommandRegistry.of(commands)
GOOD = """\
version: 1
name: the test's
clusters:
  dev: {environment: development}
  prod-eu: {environment: production}
people:
  U1: {name: alice, user: alice@example.com, accounts: [U91, U92]}
  U2: {name: bob, user: bob@example.com}
  U3: {name: dave, user: dave@example.com, accounts: [U93]}
  U4: {name: shipit, user: shipit@example.com}
groups:
  sre: [U2, U3]
  oncall: [U3]
  release-bots: [U4]
roles:
  sre: {commands: [reads, "*"]}
grants:
  - {people: [U1, U2, U3, U4], role: sre, clusters: ["*"], namespaces: ["*"]}
gates:
  - clusters: ["prod-*"]
    environments: [production]
    namespaces: [shop, "pay-*"]
    apps: [cart, "pay*"]
    commands: [deploy, "rollout *"]
    risk: change
    exempt: {groups: [release-bots]}
    ask:
      groups: [sre]
      people: [U1]
      quorum: 2
      within: 1h30m
      reason: required
      undo-alone: {groups: [oncall]}
    reason: Changes to production need a second person.
  - {risk: danger, confirm: true, reason: Look twice.}
  - {ask: {groups: [sre]}, reason: Somebody else looks.}
break-glass:
  - {groups: [oncall], people: [U2], clusters: [prod-eu], namespaces: ["*"]}
"""

# what stands in the good file, what stands there instead, the line to blame, words of the reason
WRONG = {
    # -- accounts
    "accounts that are no list": ("[U91, U92]", "U91", 7, "`people.U1.accounts` must be a list"),
    "no accounts": ("[U91, U92]", "[]", 7, "`people.U1.accounts` must not be empty"),
    "an account with a blank": ("[U91, U92]", "['U 91']", 7, "must be one word"),
    "an account twice": ("[U91, U92]", "[U91, U91]", 7, "names `U91` twice"),
    "an account of two people": ("[U93]", "[U92]", 9, "`U92` is an account of `U1` already"),
    "an account that is another person": ("[U93]", "[U2]", 9, "`U2` is under `people` already"),
    "an account that is one's own id": ("[U93]", "[U3]", 9, "`U3` is under `people` already"),
    "an account that is a name": ("[U93]", "[alice]", 9, "accounts are ids: `alice` is a name, that of `U1`"),
    "an account in a group": ("sre: [U2, U3]", "sre: [U2, U93]", 12, "`U93` is another account of `U3`: use that"),
    # -- what a gate stands before
    "an unknown environment of a gate": ("[production]", "[live]", 21, "must be 'production', 'staging' or"),
    "an environment as text": ("[production]", "production", 21, "`gates[1].environments` must be a list"),
    "no environments": ("[production]", "[]", 21, "`gates[1].environments` must not be empty"),
    "an environment twice": ("[production]", "[production, production]", 21, "twice"),
    "an environment of no cluster": (
        "[production]",
        "[production, staging]",
        21,
        "of the clusters that this gate covers",
    ),
    "an environment of other clusters": ("[production]", "[development]", 21, "is `development`"),
    "a cluster of no gate": ('["prod-*"]', '["live-*"]', 20, "no cluster of this policy matches `live-*`"),
    "a namespace in capitals": ('[shop, "pay-*"]', "[Shop]", 22, "`gates[1].namespaces[1]` may hold `*`"),
    "no namespaces": ('[shop, "pay-*"]', "[]", 22, "`gates[1].namespaces` must not be empty"),
    "an app in capitals": ('[cart, "pay*"]', "[Cart]", 23, "`gates[1].apps[1]` may hold `*`"),
    "a workload for an app": ('[cart, "pay*"]', "[deploy/cart]", 23, "`gates[1].apps[1]` may hold `*`"),
    "an app twice": ('[cart, "pay*"]', "[cart, cart]", 23, "names `cart` twice"),
    "a decision of a gate": ('[deploy, "rollout *"]', "[confirm]", 24, "`confirm` needs no grant"),
    # -- before whom it does not
    "nobody exempt": ("{groups: [release-bots]}", "{}", 26, "names no one"),
    "everybody exempt": ("{groups: [release-bots]}", '"*"', 26, "`gates[1].exempt` must be a mapping"),
    "an unknown group exempt": ("{groups: [release-bots]}", "{groups: [release]}", 26, "Did you mean `release-bots`?"),
    "an unknown person exempt": ("{groups: [release-bots]}", "{people: [U9]}", 26, "there is no person `U9`"),
    # -- who must approve
    "an unknown approver": ("people: [U1]\n", "people: [U9]\n", 29, "there is no person `U9`"),
    "a name for an approver": ("people: [U1]\n", "people: [alice]\n", 29, "people are named by their id here"),
    "an account for an approver": ("people: [U1]\n", "people: [U92]\n", 29, "`U92` is another account of `U1`"),
    "a quorum of nobody": ("quorum: 2", "quorum: 0", 30, "`gates[1].ask.quorum` must be 1 or more"),
    "a quorum of a crowd": ("quorum: 2", "quorum: 11", 30, "`gates[1].ask.quorum` must be 10 or less"),
    "a quorum in words": ("quorum: 2", "quorum: two", 30, "`gates[1].ask.quorum` must be a whole number"),
    "a quorum of all": ("quorum: 2", "quorum: all", 30, "must be a whole number"),
    "a quorum that is a truth": ("quorum: 2", "quorum: true", 30, "must be a whole number"),
    "more than could approve": ("quorum: 2", "quorum: 4", 30, "4 must approve, and only 3 could"),
    "one who is counted twice": ("people: [U1]\n      quorum: 2", "people: [U2]\n      quorum: 3", 30, "only 2 could"),
    "one alone": ("ask: {groups: [sre]}", "ask: {groups: [oncall]}", 36, "only `U3` could approve"),
    "one alone, named twice": ("ask: {groups: [sre]}", "ask: {groups: [oncall], people: [U3]}", 36, "only `U3` could"),
    "a time without a unit": ("within: 1h30m", "within: 30", 31, "must be a time such as 30m, 2h or 1d"),
    "a time in words": ("within: 1h30m", "within: soon", 31, "must be a time such as"),
    "too short a time": ("within: 1h30m", "within: 59s", 31, "`gates[1].ask.within` must be from 1m to 7d"),
    "too long a time": ("within: 1h30m", "within: 8d", 31, "`gates[1].ask.within` must be from 1m to 7d"),
    "no time at all": ("within: 1h30m", "within: 0s", 31, "must be more than 0"),
    "a reason that is a sentence": (
        "reason: required",
        "reason: ticket",
        32,
        "`gates[1].ask.reason` must be 'required'",
    ),
    "undo-alone of nobody": ("alone: {groups: [oncall]}", "alone: {}", 33, "`gates[1].ask.undo-alone` names no one"),
    "undo-alone of unknown people": ("alone: {groups: [oncall]}", "alone: {groups: [calls]}", 33, "no group `calls`"),
    "another spelling of undo-alone": ("undo-alone", "undo_alone", 33, "Did you mean `undo-alone`?"),
    "a confirmation that asks": ("risk: danger, confirm", "quorum: 2, confirm", 35, "`gates[2].quorum` is not a key"),
    # -- who may break the glass
    "another spelling of break-glass": ("break-glass", "break_glass", 37, "Did you mean `break-glass`?"),
    "glass that nobody breaks": ("{groups: [oncall], people: [U2], ", "{", 38, "`break-glass[1]` names no one"),
    "glass without clusters": (", clusters: [prod-eu]", "", 38, "`break-glass[1].clusters` is missing"),
    "glass without namespaces": (
        '[prod-eu], namespaces: ["*"]',
        "[prod-eu]",
        38,
        "`break-glass[1].namespaces` is missing",
    ),
    "glass of an unknown group": ("[oncall], p", "[onkall], p", 38, "Did you mean `oncall`?"),
    "glass of an unknown person": ("people: [U2], c", "people: [U8], c", 38, "there is no person `U8`"),
    "glass on an unknown cluster": ("[prod-eu]", "[prod-us]", 38, "there is no cluster `prod-us`"),
    "glass that asks": (
        "clusters: [prod-eu]",
        "quorum: 1, clusters: [prod-eu]",
        38,
        "`break-glass[1].quorum` is not a key",
    ),
}


@pytest.mark.parametrize(("there", "instead", "line", "reason"), WRONG.values(), ids=WRONG)
def test_a_bad_rule_of_approvals_is_refused_with_its_line(there: str, instead: str, line: int, reason: str) -> None:
    assert GOOD.count(there) == 1

    with pytest.raises(BadPolicy) as refused:
        load_policy(GOOD.replace(there, instead).encode(), REGISTRY)

    assert [problem for problem in refused.value.problems if problem.line == line and reason in problem.message], (
        refused.value.message
    )


def test_a_gate_is_read_with_all_that_it_names() -> None:
    policy = load_policy(GOOD.encode(), REGISTRY)

    assert policy.gates[0] == Gate(
        clusters=("prod-*",),
        environments=(Environment.PRODUCTION,),
        namespaces=("shop", "pay-*"),
        apps=("cart", "pay*"),
        commands=("deploy", "rollout *"),
        from_risk=Risk.CHANGE,
        exempt=("U4",),
        approval_rule=ApprovalRule(
            approvers=("U1", "U2", "U3"),
            groups=("sre",),
            quorum=2,
            within=timedelta(minutes=90),
            reason=True,
            undo_alone=("U3",),
        ),
        reason="Changes to production need a second person.",
    )
    assert [gate.line for gate in policy.gates] == [20, 35, 36]


def test_default_gate_needs_one_approval_within_half_an_hour_for_everything() -> None:
    policy = load_policy(GOOD.encode(), REGISTRY)

    assert policy.gates[1] == Gate(from_risk=Risk.DANGER, reason="Look twice.")
    assert policy.gates[2] == Gate(
        approval_rule=ApprovalRule(("U2", "U3"), ("sre",), quorum=1, within=timedelta(minutes=30)),
        reason="Somebody else looks.",
    )


def test_break_glass_users_are_read_with_their_line() -> None:
    break_glass = load_policy(GOOD.encode(), REGISTRY).break_glass

    assert break_glass == (BreakGlassRule(("U2", "U3"), ("prod-eu",), ("*",)),)
    assert break_glass[0].line == 38


def test_accounts_are_the_persons_own() -> None:
    policy = load_policy(GOOD.encode(), REGISTRY)

    assert policy.find_person("U92") == policy.find_person("U1")
    assert policy.is_same_person("U93", "U3")
    assert not policy.is_same_person("U93", "U1")


def test_single_approver_is_valid_if_exempt_from_the_gate() -> None:
    policy_text = GOOD.replace("{ask: {groups: [sre]}", "{exempt: {people: [U3]}, ask: {groups: [oncall]}")

    gate = load_policy(policy_text.encode(), REGISTRY).gates[2]

    assert gate.approval_rule is not None
    assert (gate.exempt, gate.approval_rule.approvers) == (("U3",), ("U3",))


def test_group_with_an_unknown_member_is_not_also_called_too_small() -> None:
    with pytest.raises(BadPolicy) as refused:
        load_policy(GOOD.replace("people: [U1]\n", "people: [U9]\n").encode(), REGISTRY)

    assert [problem.line for problem in refused.value.problems] == [29]


@pytest.mark.parametrize(("said", "meant"), [("1m", 60), ("90s", 90), ("24h", 86_400), ("7d", 604_800)])
def test_a_time_is_read_as_people_write_it(said: str, meant: int) -> None:
    policy = load_policy(GOOD.replace("1h30m", said).encode(), REGISTRY)

    approval_rule = policy.gates[0].approval_rule
    assert approval_rule is not None
    assert approval_rule.within == timedelta(seconds=meant)


def test_another_rule_is_another_version_of_the_policy() -> None:
    versions = {
        load_policy(GOOD.replace(*change).encode(), REGISTRY).version
        for change in [("1h30m", "90m"), ("1h30m", "2h"), ("quorum: 2", "quorum: 3"), ("oncall: [U3]", "oncall: [U2]")]
    }

    assert len(versions) == 4


def test_slack_user_group_resolves_to_its_members() -> None:
    policy = load_policy(GOOD.replace("sre: [U2, U3]", "sre: S0SRE0001").encode(), REGISTRY)

    assert policy.user_groups == (UserGroup("S0SRE0001", "sre"),)
    assert "anyone in sre approves within" in "\n".join(describe_rules(policy))
    (group,) = with_members(policy, {"S0SRE0001": frozenset({"U2", "U93", "U7STRANGER"})}).user_groups
    assert group.members == ("U2", "U3"), "people of the policy, by whichever account, and nobody else"
