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
from bot.core.policy.engine import Allow, Ask, Confirm, Deny, Policy, PolicyDecision
from bot.core.policy.rules import ClusterRule, Consent, Environment, Gate, Glass, Grant, Person, Role

PEOPLE = tuple(
    Person(name, name, f"{name}@example.com", (f"{name}-2", f"{name}-3"))
    for name in ("alice", "bob", "dave", "erin", "ship")
)
NAMES = tuple(person.id for person in PEOPLE)
ALICE, BOB, DAVE, SHIP = (Actor(name, name) for name in ("alice", "bob", "dave", "ship"))
DEV, PROD = Place("dev", "shop"), Place("prod", "shop")
SRE = Consent(("bob", "dave", "erin"), ("sre",))
PRODUCTION = Gate(environments=(Environment.PRODUCTION,), consent=SRE, reason="Two pairs of eyes.")


class Aim(AppArgs):
    """Aim."""


def acting(name: str) -> Action:
    async def run(ctx: Context, args: Aim) -> Plan:
        return Plan("", (), Risk.CHANGE)

    return action(name, risk=Risk.CHANGE, needs=())(run)


DEPLOY, UNDO = acting("deploy"), acting("undo")


def policy(*gates: Gate, glass: tuple[Glass, ...] = ()) -> Policy:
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
        glass=glass,
    )


def decide(rules: Policy, actor: Actor = ALICE, place: Place = PROD, risk: Risk = Risk.CHANGE) -> PolicyDecision:
    return rules.decide(actor, DEPLOY, place, risk)


def test_asking_others_outranks_a_confirmation() -> None:
    both = policy(Gate(reason="Look twice."), PRODUCTION)

    assert decide(both) == Ask("@bob, @dave or @erin", "Two pairs of eyes.", (SRE,))
    assert decide(both, place=DEV) == Confirm("Look twice.")


def test_every_gate_that_asks_must_be_satisfied() -> None:
    owners = Consent(("bob", "ship"), within=timedelta(minutes=5), reason=True)

    decision = decide(policy(PRODUCTION, Gate(consent=owners, reason="Ask its owners.")))

    assert isinstance(decision, Ask)
    assert decision.consents == (SRE, owners)
    assert decision.approvers == "@bob, @dave or @erin and @bob or @ship"
    assert decision.reason == "Two pairs of eyes. Ask its owners."
    assert (decision.within, decision.wants_reason) == (timedelta(minutes=5), True)
    assert decision.people == ("bob", "dave", "erin", "ship")


def test_the_one_who_asks_is_not_among_those_who_are_asked() -> None:
    decision = decide(policy(PRODUCTION), BOB)

    assert isinstance(decision, Ask)
    assert decision.approvers == "@dave or @erin"


def test_an_account_of_the_one_who_asks_is_not_somebody_else() -> None:
    rules = policy(replace(PRODUCTION, consent=Consent(("alice-2", "bob-3"))))

    decision = decide(rules, ALICE)

    assert isinstance(decision, Ask)
    assert decision.approvers == "@bob"
    assert isinstance(decide(policy(replace(PRODUCTION, consent=Consent(("alice-2", "alice-3"))))), Deny)


def test_a_quorum_is_said() -> None:
    decision = decide(policy(replace(PRODUCTION, consent=replace(SRE, quorum=2))))

    assert isinstance(decision, Ask)
    assert decision.approvers == "2 of @bob, @dave or @erin"


def test_what_too_few_could_approve_is_refused_and_says_so() -> None:
    three = policy(replace(PRODUCTION, consent=replace(SRE, quorum=3)))
    self_alone = policy(replace(PRODUCTION, consent=Consent(("bob",))))

    assert isinstance(decide(three, ALICE), Ask)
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
def test_a_gate_stands_where_all_that_it_names_matches(gate: Gate, stands: bool) -> None:
    decision = policy(gate).decide(ALICE, DEPLOY, PROD, Risk.CHANGE, names=("cart", "payments-worker"))

    assert isinstance(decision, Confirm if stands else Allow)


def test_a_gate_of_one_app_stands_before_its_workloads_by_their_names_too() -> None:
    rules = policy(Gate(apps=("payments-*",)))

    assert isinstance(rules.decide(ALICE, DEPLOY, PROD, Risk.LOW, names=("pay", "payments-worker")), Confirm)
    assert isinstance(rules.decide(ALICE, DEPLOY, PROD, Risk.LOW, names=("pay",)), Allow)


def test_an_unknown_cluster_counts_as_production() -> None:
    assert isinstance(decide(policy(PRODUCTION), place=Place("elsewhere", "shop")), Ask)


def test_a_gate_does_not_stand_before_those_who_are_exempt() -> None:
    rules = policy(replace(PRODUCTION, exempt=("ship",)))

    assert isinstance(decide(rules, SHIP), Allow)
    assert isinstance(decide(rules, ALICE), Ask)


def test_who_is_exempt_from_one_gate_meets_the_next() -> None:
    rules = policy(replace(PRODUCTION, exempt=("ship",)), Gate(reason="Look twice."))

    assert decide(rules, SHIP) == Confirm("Look twice.")


def test_on_call_goes_back_to_the_last_good_revision_alone_and_no_further() -> None:
    rules = policy(replace(PRODUCTION, consent=replace(SRE, undo_alone=("dave",))))

    assert isinstance(rules.decide(DAVE, UNDO, PROD, Risk.CHANGE, restores=True), Allow)
    assert isinstance(rules.decide(DAVE, UNDO, PROD, Risk.CHANGE, restores=False), Ask)
    assert isinstance(rules.decide(BOB, UNDO, PROD, Risk.CHANGE, restores=True), Ask)


def test_undoing_alone_is_of_the_gate_that_says_so_and_still_confirmed() -> None:
    alone = replace(PRODUCTION, consent=replace(SRE, undo_alone=("dave",)))
    other = policy(alone, Gate(consent=Consent(("erin", "ship"))))
    confirmed = policy(alone, Gate(reason="Look twice."))

    assert isinstance(other.decide(DAVE, UNDO, PROD, Risk.CHANGE, restores=True), Ask)
    assert confirmed.decide(DAVE, UNDO, PROD, Risk.CHANGE, restores=True) == Confirm("Look twice.")


def test_the_glass_is_broken_only_by_whom_and_where_the_policy_says() -> None:
    rules = policy(glass=(Glass(("dave",), ("prod",), ("shop", "web-*")),))

    assert rules.may_break_glass(DAVE, PROD)
    assert rules.may_break_glass(DAVE, Place("prod", "web-1"))
    assert not rules.may_break_glass(DAVE, Place("prod", "data"))
    assert not rules.may_break_glass(DAVE, DEV)
    assert not rules.may_break_glass(BOB, PROD)
    assert not policy().may_break_glass(DAVE, PROD)


def test_all_accounts_of_a_person_are_that_person() -> None:
    assert policy().same_person("alice-2", "alice-3")
    assert policy().same_person("alice", "alice-2")
    assert not policy().same_person("alice-2", "bob-2")
    assert not policy().same_person("nobody", "alice")


# -- properties: over any gates

PERSON = st.sampled_from(NAMES)
SOME = st.lists(PERSON, unique=True, max_size=3).map(tuple)
PLACES = st.builds(
    Place, st.sampled_from(["dev", "stage", "prod", "elsewhere"]), st.sampled_from(["", "shop", "data", "web-1"])
)
CONSENTS = st.builds(
    Consent,
    approvers=st.lists(PERSON, unique=True, min_size=1).map(tuple),
    quorum=st.integers(1, 4),
    within=st.integers(1, 10_080).map(lambda minutes: timedelta(minutes=minutes)),
    reason=st.booleans(),
    undo_alone=SOME,
)


def _patterns(*texts: str) -> st.SearchStrategy[tuple[str, ...]]:
    return st.lists(st.sampled_from(("*", *texts)), unique=True, min_size=1, max_size=2).map(tuple)


GATES = st.builds(
    Gate,
    clusters=_patterns("dev", "prod", "st*"),
    commands=_patterns("deploy", "un*"),
    from_risk=st.sampled_from(Risk),
    consent=st.none() | CONSENTS,
    reason=st.sampled_from(["", "Look.", "Wait."]),
    environments=st.lists(st.sampled_from(Environment), unique=True, min_size=1).map(tuple),
    namespaces=_patterns("shop", "web-*"),
    apps=_patterns("cart", "pay*"),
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

    def under(self, gates: tuple[Gate, ...]) -> PolicyDecision:
        return policy(*gates).decide(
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


def strictness(decision: PolicyDecision) -> int:
    return [Allow, Confirm, Ask, Deny].index(type(decision))


@given(SITUATIONS, MANY, GATES, st.integers(0, 4))
def test_a_further_gate_never_makes_anything_easier(
    situation: Situation, gates: tuple[Gate, ...], further: Gate, at: int
) -> None:
    before = situation.under(gates)
    after = situation.under((*gates[:at], further, *gates[at:]))

    assert strictness(after) >= strictness(before)
    if isinstance(before, Ask) and isinstance(after, Ask):
        assert set(before.consents) <= set(after.consents)
        assert after.within <= before.within
        assert after.wants_reason >= before.wants_reason


@given(SITUATIONS, MANY, GATES, PERSON)
def test_an_exemption_changes_nothing_for_anybody_else(
    situation: Situation, gates: tuple[Gate, ...], gate: Gate, exempt: str
) -> None:
    freed = replace(gate, exempt=(*gate.exempt, exempt))

    with_it, without = situation.under((*gates, freed)), situation.under((*gates, gate))

    if situation.actor.id == exempt:
        assert with_it == situation.under(gates)
    else:
        assert with_it == without


@given(SITUATIONS, MANY, CONSENTS, PERSON)
def test_undoing_alone_changes_nothing_for_anybody_else_and_nothing_but_the_way_back(
    situation: Situation, gates: tuple[Gate, ...], consent: Consent, alone: str
) -> None:
    given_to = replace(consent, undo_alone=(*consent.undo_alone, alone))

    with_it = situation.under((*gates, Gate(consent=given_to)))
    without = situation.under((*gates, Gate(consent=consent)))

    if situation.restores and situation.actor.id == alone:
        assert with_it == situation.under(gates)
    else:
        assert strictness(with_it) == strictness(without)


@given(SITUATIONS, MANY)
def test_nobody_is_asked_about_what_they_ask_for_themselves(situation: Situation, gates: tuple[Gate, ...]) -> None:
    decision = situation.under(gates)

    if isinstance(decision, Ask):
        rules = policy(*gates)
        assert f"@{situation.actor.name}" not in decision.approvers
        for consent in decision.consents:
            others = {one for one in consent.approvers if not rules.same_person(one, situation.actor.id)}
            assert len(others) >= consent.quorum


@given(PERSON, PERSON, st.sampled_from(["", "-2", "-3"]), st.sampled_from(["", "-2", "-3"]))
def test_two_ids_are_one_human_being_exactly_where_they_are_accounts_of_one(
    one: str, other: str, first: str, second: str
) -> None:
    assert policy().same_person(one + first, other + second) == (one == other)


@given(SITUATIONS, MANY)
def test_an_unknown_cluster_is_judged_as_production(situation: Situation, gates: tuple[Gate, ...]) -> None:
    everywhere = tuple(replace(gate, clusters=("*",)) for gate in gates)
    unknown, known = (
        replace(situation, place=replace(situation.place, cluster=cluster)) for cluster in ("elsewhere", "prod")
    )

    assert unknown.under(everywhere) == known.under(everywhere)


def test_of_many_approvers_the_first_are_named() -> None:
    crowd = tuple(Person(f"p{number}", f"p{number}", f"p{number}") for number in range(40))
    gate = Gate(consent=Consent(tuple(person.id for person in crowd)))
    rules = replace(policy(gate), people=(*PEOPLE, *crowd))

    decision = rules.decide(ALICE, DEPLOY, PROD, Risk.CHANGE)

    assert isinstance(decision, Ask)
    assert decision.approvers == "@p0, @p1, @p2, @p3, @p4 or 35 more"


def test_what_is_about_a_whole_cluster_meets_the_gates_of_each_namespace() -> None:
    rules = policy(Gate(namespaces=("payments",)))

    assert isinstance(rules.decide(ALICE, DEPLOY, Place("prod", ""), Risk.LOW), Confirm)
