"""Gates: who they apply to, who can approve, and that adding a gate never loosens the policy."""

from dataclasses import dataclass, replace
from datetime import timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bot.core.args import AppArgs
from bot.core.command import Action, Context, action
from bot.core.people import Actor
from bot.core.plan import Place, Plan, Risk
from bot.core.policy.engine import Allow, Confirm, Deny, NeedsApproval, Policy, PolicyDecision
from bot.core.policy.rules import ApprovalRule, BreakGlassRule, ClusterRule, Environment, Gate, Grant, Person, Role

PEOPLE = tuple(
    Person(name, name, f"{name}@example.com", (f"{name}-2", f"{name}-3"))
    for name in ("alice", "bob", "dave", "erin", "ship")
)
NAMES = tuple(person.id for person in PEOPLE)
ALICE, BOB, DAVE, SHIP = (Actor(name, name) for name in ("alice", "bob", "dave", "ship"))
DEV, PROD = Place("dev", "shop"), Place("prod", "shop")
SRE = ApprovalRule(("bob", "dave", "erin"), ("sre",))
PRODUCTION = Gate(environments=(Environment.PRODUCTION,), approval_rule=SRE, reason="Two pairs of eyes.")


class SampleArgs(AppArgs):
    """Aim."""


def make_action(name: str) -> Action:
    async def run(ctx: Context, args: SampleArgs) -> Plan:
        return Plan("", (), Risk.CHANGE)

    return action(name, risk=Risk.CHANGE, needs=())(run)


DEPLOY, UNDO = make_action("deploy"), make_action("undo")


def make_policy(*gates: Gate, break_glass_rules: tuple[BreakGlassRule, ...] = ()) -> Policy:
    """Everybody is granted everything, so that the gates alone decide."""
    return Policy(
        name="test",
        clusters=(
            ClusterRule("dev", Environment.DEVELOPMENT),
            ClusterRule("stage", Environment.STAGING),
            ClusterRule("prod", Environment.PRODUCTION),
        ),
        people=PEOPLE,
        roles=(Role("sre", ("*",)),),
        grants=(Grant(NAMES, "sre"),),
        gates=gates,
        break_glass=break_glass_rules,
    )


def decide(rules: Policy, actor: Actor = ALICE, place: Place = PROD, risk: Risk = Risk.CHANGE) -> PolicyDecision:
    return rules.decide(actor, DEPLOY, place, risk)


def test_asking_others_outranks_a_confirmation() -> None:
    both = make_policy(Gate(reason="Look twice."), PRODUCTION)

    assert decide(both) == NeedsApproval("@bob, @dave or @erin", "Two pairs of eyes.", (SRE,))
    assert decide(both, place=DEV) == Confirm("Look twice.")


def test_every_gate_that_asks_must_be_satisfied() -> None:
    owners = ApprovalRule(("bob", "ship"), within=timedelta(minutes=5), reason=True)

    decision = decide(make_policy(PRODUCTION, Gate(approval_rule=owners, reason="Ask its owners.")))

    assert isinstance(decision, NeedsApproval)
    assert decision.approval_rules == (SRE, owners)
    assert decision.approvers == "@bob, @dave or @erin and @bob or @ship"
    assert decision.reason == "Two pairs of eyes. Ask its owners."
    assert (decision.timeout, decision.needs_reason) == (timedelta(minutes=5), True)
    assert decision.people == ("bob", "dave", "erin", "ship")


def test_requester_is_not_among_the_approvers() -> None:
    decision = decide(make_policy(PRODUCTION), BOB)

    assert isinstance(decision, NeedsApproval)
    assert decision.approvers == "@dave or @erin"


def test_requesters_other_account_is_not_an_approver() -> None:
    rules = make_policy(replace(PRODUCTION, approval_rule=ApprovalRule(("alice-2", "bob-3"))))

    decision = decide(rules, ALICE)

    assert isinstance(decision, NeedsApproval)
    assert decision.approvers == "@bob"
    assert isinstance(
        decide(make_policy(replace(PRODUCTION, approval_rule=ApprovalRule(("alice-2", "alice-3"))))), Deny
    )


def test_approval_text_names_the_quorum() -> None:
    decision = decide(make_policy(replace(PRODUCTION, approval_rule=replace(SRE, quorum=2))))

    assert isinstance(decision, NeedsApproval)
    assert decision.approvers == "2 of @bob, @dave or @erin"


def test_request_with_too_few_possible_approvers_is_refused_with_the_reason() -> None:
    three = make_policy(replace(PRODUCTION, approval_rule=replace(SRE, quorum=3)))
    self_alone = make_policy(replace(PRODUCTION, approval_rule=ApprovalRule(("bob",))))

    assert isinstance(decide(three, ALICE), NeedsApproval)
    assert isinstance(denial := decide(three, BOB), Deny)
    assert "the approval of 3 others" in denial.reason
    assert isinstance(denial := decide(self_alone, BOB), Deny)
    assert "the approval of another person" in denial.reason


@pytest.mark.parametrize(
    ("gate", "stands"),
    [
        (Gate(environments=(Environment.PRODUCTION,)), True),
        (Gate(environments=(Environment.STAGING, Environment.DEVELOPMENT)), False),
        (Gate(clusters=("pr*",)), True),
        (Gate(clusters=("dev",)), False),
        (Gate(namespaces=("sh*", "data")), True),
        (Gate(namespaces=("data",)), False),
        (Gate(commands=("de*",)), True),
        (Gate(commands=("scale",)), False),
        (Gate(apps=("cart", "pay*")), True),
        (Gate(apps=("web",)), False),
        (Gate(from_risk=Risk.CHANGE), True),
        (Gate(from_risk=Risk.DANGER), False),
        (Gate(clusters=("prod",), namespaces=("shop",), commands=("deploy",), apps=("cart",)), True),
        (Gate(clusters=("prod",), namespaces=("shop",), commands=("deploy",), apps=("web",)), False),
    ],
)
def test_gate_applies_if_all_its_conditions_match(gate: Gate, stands: bool) -> None:
    decision = make_policy(gate).decide(ALICE, DEPLOY, PROD, Risk.CHANGE, names=("cart", "payments-worker"))

    assert isinstance(decision, Confirm if stands else Allow)


def test_app_gate_also_applies_to_its_workloads_by_name() -> None:
    rules = make_policy(Gate(apps=("payments-*",)))

    assert isinstance(rules.decide(ALICE, DEPLOY, PROD, Risk.LOW, names=("pay", "payments-worker")), Confirm)
    assert isinstance(rules.decide(ALICE, DEPLOY, PROD, Risk.LOW, names=("pay",)), Allow)


def test_an_unknown_cluster_counts_as_production() -> None:
    assert isinstance(decide(make_policy(PRODUCTION), place=Place("elsewhere", "shop")), NeedsApproval)


def test_gate_does_not_apply_to_exempt_users() -> None:
    rules = make_policy(replace(PRODUCTION, exempt=("ship",)))

    assert isinstance(decide(rules, SHIP), Allow)
    assert isinstance(decide(rules, ALICE), NeedsApproval)


def test_user_exempt_from_one_gate_still_meets_the_next() -> None:
    rules = make_policy(replace(PRODUCTION, exempt=("ship",)), Gate(reason="Look twice."))

    assert decide(rules, SHIP) == Confirm("Look twice.")


def test_on_call_goes_back_to_the_last_good_revision_alone_and_no_further() -> None:
    rules = make_policy(replace(PRODUCTION, approval_rule=replace(SRE, undo_alone=("dave",))))

    assert isinstance(rules.decide(DAVE, UNDO, PROD, Risk.CHANGE, restores=True), Allow)
    assert isinstance(rules.decide(DAVE, UNDO, PROD, Risk.CHANGE, restores=False), NeedsApproval)
    assert isinstance(rules.decide(BOB, UNDO, PROD, Risk.CHANGE, restores=True), NeedsApproval)


def test_undo_without_approval_is_set_per_gate_and_still_needs_confirmation() -> None:
    undo_alone_gate = replace(PRODUCTION, approval_rule=replace(SRE, undo_alone=("dave",)))
    other = make_policy(undo_alone_gate, Gate(approval_rule=ApprovalRule(("erin", "ship"))))
    confirmed = make_policy(undo_alone_gate, Gate(reason="Look twice."))

    assert isinstance(other.decide(DAVE, UNDO, PROD, Risk.CHANGE, restores=True), NeedsApproval)
    assert confirmed.decide(DAVE, UNDO, PROD, Risk.CHANGE, restores=True) == Confirm("Look twice.")


def test_break_glass_is_limited_to_the_users_and_places_in_the_policy() -> None:
    rules = make_policy(break_glass_rules=(BreakGlassRule(("dave",), ("prod",), ("shop", "web-*")),))

    assert rules.may_break_glass(DAVE, PROD)
    assert rules.may_break_glass(DAVE, Place("prod", "web-1"))
    assert not rules.may_break_glass(DAVE, Place("prod", "data"))
    assert not rules.may_break_glass(DAVE, DEV)
    assert not rules.may_break_glass(BOB, PROD)
    assert not make_policy().may_break_glass(DAVE, PROD)


def test_all_accounts_of_a_person_are_that_person() -> None:
    assert make_policy().is_same_person("alice-2", "alice-3")
    assert make_policy().is_same_person("alice", "alice-2")
    assert not make_policy().is_same_person("alice-2", "bob-2")
    assert not make_policy().is_same_person("nobody", "alice")


# -- properties: over any gates

PERSON = st.sampled_from(NAMES)
SOME = st.lists(PERSON, unique=True, max_size=3).map(tuple)
PLACES = st.builds(
    Place, st.sampled_from(["dev", "stage", "prod", "elsewhere"]), st.sampled_from(["", "shop", "data", "web-1"])
)
APPROVAL_RULES = st.builds(
    ApprovalRule,
    approvers=st.lists(PERSON, unique=True, min_size=1).map(tuple),
    quorum=st.integers(1, 4),
    within=st.integers(1, 10_080).map(lambda minutes: timedelta(minutes=minutes)),
    reason=st.booleans(),
    undo_alone=SOME,
)


def _generate_patterns(*texts: str) -> st.SearchStrategy[tuple[str, ...]]:
    return st.lists(st.sampled_from(("*", *texts)), unique=True, min_size=1, max_size=2).map(tuple)


GATES = st.builds(
    Gate,
    clusters=_generate_patterns("dev", "prod", "st*"),
    commands=_generate_patterns("deploy", "un*"),
    from_risk=st.sampled_from(Risk),
    approval_rule=st.none() | APPROVAL_RULES,
    reason=st.sampled_from(["", "Look.", "Wait."]),
    environments=st.lists(st.sampled_from(Environment), unique=True, min_size=1).map(tuple),
    namespaces=_generate_patterns("shop", "web-*"),
    apps=_generate_patterns("cart", "pay*"),
    exempt=SOME,
)
MANY = st.lists(GATES, max_size=4).map(tuple)


@dataclass(frozen=True, slots=True)
class Situation:
    """Somebody, about to do something somewhere."""

    actor: Actor
    command: Action
    place: Place
    risk: Risk
    names: tuple[str, ...]
    restores: bool

    def decide_with_gates(self, gates: tuple[Gate, ...]) -> PolicyDecision:
        return make_policy(*gates).decide(
            self.actor, self.command, self.place, self.risk, names=self.names, restores=self.restores
        )


SITUATIONS = st.builds(
    Situation,
    PERSON.map(lambda who: Actor(who, who)),
    st.sampled_from([DEPLOY, UNDO]),
    PLACES,
    st.sampled_from(Risk),
    st.lists(st.sampled_from(["cart", "payments", "web"]), max_size=2).map(tuple),
    st.booleans(),
)


def rank_strictness(decision: PolicyDecision) -> int:
    return [Allow, Confirm, NeedsApproval, Deny].index(type(decision))


@given(SITUATIONS, MANY, GATES, st.integers(0, 4))
def test_a_further_gate_never_makes_anything_easier(
    situation: Situation, gates: tuple[Gate, ...], further: Gate, at: int
) -> None:
    before = situation.decide_with_gates(gates)
    after = situation.decide_with_gates((*gates[:at], further, *gates[at:]))

    assert rank_strictness(after) >= rank_strictness(before)
    if isinstance(before, NeedsApproval) and isinstance(after, NeedsApproval):
        assert set(before.approval_rules) <= set(after.approval_rules)
        assert after.timeout <= before.timeout
        assert after.needs_reason >= before.needs_reason


@given(SITUATIONS, MANY, GATES, PERSON)
def test_an_exemption_changes_nothing_for_anybody_else(
    situation: Situation, gates: tuple[Gate, ...], gate: Gate, exempt: str
) -> None:
    freed = replace(gate, exempt=(*gate.exempt, exempt))

    with_it, without = situation.decide_with_gates((*gates, freed)), situation.decide_with_gates((*gates, gate))

    if situation.actor.id == exempt:
        assert with_it == situation.decide_with_gates(gates)
    else:
        assert with_it == without


@given(SITUATIONS, MANY, APPROVAL_RULES, PERSON)
def test_undo_without_approval_affects_no_other_user_or_action(
    situation: Situation, gates: tuple[Gate, ...], consent: ApprovalRule, alone: str
) -> None:
    given_to = replace(consent, undo_alone=(*consent.undo_alone, alone))

    with_it = situation.decide_with_gates((*gates, Gate(approval_rule=given_to)))
    without = situation.decide_with_gates((*gates, Gate(approval_rule=consent)))

    if situation.restores and situation.actor.id == alone:
        assert with_it == situation.decide_with_gates(gates)
    else:
        assert rank_strictness(with_it) == rank_strictness(without)


@given(SITUATIONS, MANY)
def test_requester_is_never_asked_to_approve_their_own_request(situation: Situation, gates: tuple[Gate, ...]) -> None:
    decision = situation.decide_with_gates(gates)

    if isinstance(decision, NeedsApproval):
        rules = make_policy(*gates)
        assert f"@{situation.actor.name}" not in decision.approvers
        for approval_rule in decision.approval_rules:
            others = {
                approver
                for approver in approval_rule.approvers
                if not rules.is_same_person(approver, situation.actor.id)
            }
            assert len(others) >= approval_rule.quorum


@given(PERSON, PERSON, st.sampled_from(["", "-2", "-3"]), st.sampled_from(["", "-2", "-3"]))
def test_two_ids_are_one_human_being_exactly_where_they_are_accounts_of_one(
    one: str, other: str, first: str, second: str
) -> None:
    assert make_policy().is_same_person(one + first, other + second) == (one == other)


@given(SITUATIONS, MANY)
def test_an_unknown_cluster_is_judged_as_production(situation: Situation, gates: tuple[Gate, ...]) -> None:
    everywhere = tuple(replace(gate, clusters=("*",)) for gate in gates)
    unknown, known = (
        replace(situation, place=replace(situation.place, cluster=cluster)) for cluster in ("elsewhere", "prod")
    )

    assert unknown.decide_with_gates(everywhere) == known.decide_with_gates(everywhere)


def test_only_the_first_of_many_approvers_are_named() -> None:
    crowd = tuple(Person(f"p{number}", f"p{number}", f"p{number}") for number in range(40))
    gate = Gate(approval_rule=ApprovalRule(tuple(person.id for person in crowd)))
    rules = replace(make_policy(gate), people=(*PEOPLE, *crowd))

    decision = rules.decide(ALICE, DEPLOY, PROD, Risk.CHANGE)

    assert isinstance(decision, NeedsApproval)
    assert decision.approvers == "@p0, @p1, @p2, @p3, @p4 or 35 more"


def test_cluster_wide_action_meets_the_gates_of_each_namespace() -> None:
    rules = make_policy(Gate(namespaces=("payments",)))

    assert isinstance(rules.decide(ALICE, DEPLOY, Place("prod", ""), Risk.LOW), Confirm)
