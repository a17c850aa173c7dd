"""The conditions of a grant in words, for replies and for the list of rules. Pure."""

from collections.abc import Sequence
from dataclasses import replace
from typing import assert_never

from bot.core.command import Action, Command
from bot.core.people import Actor
from bot.core.plan import EVERY_APP, Effect, Place, Risk
from bot.core.policy.engine import Confirm, Deny, NeedsApproval, Policy, PolicyDecision, join_first_names
from bot.core.policy.rules import ApprovalRule, BreakGlassRule, Environment, Gate, get_min_risk
from bot.core.policy.usual_effects import ALWAYS_GATED_AS, CONCERNS_NO_APP, MAY_NEED_OTHERS, SOMETIMES_GATED_AS
from bot.core.rights import writes_to_cluster
from bot.core.text.calendar import format_duration
from bot.core.text.suggest import join_names


def describe_condition(decision: Confirm | NeedsApproval) -> str:
    """`once confirmed`, or `once another person approves: @bob or @dave, within 30 min`."""
    match decision:
        case Confirm():
            return "once confirmed"
        case NeedsApproval(approvers):
            needs_one_approver = len(decision.approval_rules) == 1 and decision.approval_rules[0].quorum == 1
            approvers_text = "another person approves" if needs_one_approver else "others approve"
            reason_clause = ", and with a `--reason`" if decision.needs_reason else ""
            return f"once {approvers_text}: {approvers}, within {format_duration(decision.timeout)}{reason_clause}"
        case _:
            assert_never(decision)


def list_bypass_options(
    policy: Policy, actor: Actor, command: Command, place: Place, risk: Risk, names: Sequence[str] = ()
) -> tuple[str, ...]:
    """Return how a person may act without the approval that they need; each finishes a sentence "at once …"."""
    if not _needs_others(policy.decide(actor, command, place, risk, names=names)):
        return ()
    undo_decision = policy.decide(actor, command, place, risk, names=names, restores=True)
    undo = () if _needs_others(undo_decision) else ("back to the last good revision",)
    return (*undo, "in an emergency, with `--break-glass`") if policy.may_break_glass(actor, place) else undo


def describe_stricter_changes(
    policy: Policy, actor: Actor, command: Command, place: Place, names: Sequence[str] = ()
) -> tuple[str, ...]:
    """Return the conditions that only some plans of a command meet, because they make another command's change."""
    effect = Effect(place, tuple(names), get_min_risk(command), ALWAYS_GATED_AS.get(command.name, ()))
    usual = policy.decide(actor, command, place, effect.risk, names=names)
    stricter: dict[str, list[str]] = {}
    for other in SOMETIMES_GATED_AS.get(command.name, ()) if place.namespace and not isinstance(usual, Deny) else ():
        other_effect = replace(effect, also_gated_as=(*effect.also_gated_as, other))
        if (decision := policy.decide(actor, command, place, effect.risk, effects=(other_effect,))) != usual:
            condition = (
                describe_condition(decision)
                if isinstance(decision, Confirm | NeedsApproval)
                else "nobody could approve it"
            )
            stricter.setdefault(condition, []).append(other)
    return tuple(
        f"where it does what {join_names(others, 'or')} does: {condition}" for condition, others in stricter.items()
    )


def describe_caveats(policy: Policy, actor: Actor, command: Command, place: Place, names: Sequence[str] = ()) -> str:
    """Say what only a plan can tell; "" if no plan of the command is judged more strictly than the usual one."""
    if not isinstance(command, Action):
        return ""
    gated_commands = (
        tuple(name for gate in policy.gates for name in gate.commands) if writes_to_cluster(command) else ()
    )
    worst = Effect(place, () if command.name in CONCERNS_NO_APP else (EVERY_APP,), Risk.DANGER, gated_commands)
    usual = policy.decide(actor, command, place, command.risk, names=names)
    strictest = policy.decide(actor, command, place, worst.risk, effects=(worst,))
    # Without a namespace, a refusal may be about the grant for all of them, which is a question of its own.
    gated = strictest != usual and (not isinstance(strictest, Deny) or strictest.lacks_approvers)
    caveats = ["Further gates may apply, by what is changed, the apps that use it and the risk."] if gated else []
    if command.name in MAY_NEED_OTHERS:
        caveats.append("Except for a version, it also takes the role for the change that it makes.")
    return " ".join((*caveats, "Add `--dry-run` to the line to see what it needs.")) if caveats else ""


def _needs_others(decision: PolicyDecision) -> bool:
    return isinstance(decision, NeedsApproval) or (isinstance(decision, Deny) and decision.lacks_approvers)


def describe_gate(gate: Gate, policy: Policy) -> str:
    """Return what a gate requires and who is exempt: `@bob or @dave approves within 30 min; not asked of @shipit`."""
    exempt = f"not asked of {format_people(gate.exempt, policy)}" if gate.exempt else ""
    if gate.approval_rule is None:
        return _join_clauses("the requester confirms", exempt)
    undo_exempt = gate.approval_rule.undo_alone
    undo = f"back to the last good revision without it: {format_people(undo_exempt, policy)}" if undo_exempt else ""
    return _join_clauses(_describe_approval_rule(gate.approval_rule, policy), exempt, undo)


def describe_gate_scope(gate: Gate) -> str:
    """Describe what a gate applies to: `production, app payments, from risk danger`; `everything`."""
    conditions = (
        ("", gate.environments if set(gate.environments) < set(Environment) else ()),
        ("on ", gate.clusters),
        ("in ", gate.namespaces),
        ("commands ", gate.commands),
        ("apps ", gate.apps),
    )
    phrases = [f"{word}{', '.join(values)}" for word, values in conditions if values and "*" not in values]
    risk = [f"from risk {gate.from_risk.name.lower()}"] if gate.from_risk > Risk.LOW else []
    return ", ".join([*phrases, *risk]) or "everything"


def describe_break_glass(rule: BreakGlassRule, policy: Policy) -> str:
    """`@dave may use break-glass on prod, in every namespace`."""
    where = "in every namespace" if "*" in rule.namespaces else f"in {', '.join(rule.namespaces)}"
    on = "on every cluster" if "*" in rule.clusters else f"on {', '.join(rule.clusters)}"
    return f"{format_people(rule.people, policy)} may use break-glass {on}, {where}"


def format_people(ids: Sequence[str], policy: Policy) -> str:
    """Their names, `@bob or @dave`; of many the first, and how many more."""
    return join_first_names(policy.format_names(ids)) or "nobody"


def _describe_approval_rule(approval_rule: ApprovalRule, policy: Policy) -> str:
    approvers_text = format_people(approval_rule.approvers, policy)
    approve = (
        f"{approval_rule.quorum} of {approvers_text} approve"
        if approval_rule.quorum > 1
        else f"{approvers_text} approves"
    )
    reason_clause = ", and the requester says why" if approval_rule.reason else ""
    return f"{approve} within {format_duration(approval_rule.within)}{reason_clause}"


def _join_clauses(*clauses: str) -> str:
    return "; ".join(word for word in clauses if word)
