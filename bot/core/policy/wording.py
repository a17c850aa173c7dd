"""The conditions of a grant in words, for replies and for the list of rules. Pure."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Final, assert_never

from bot.core.command import Action, Command
from bot.core.people import Actor
from bot.core.plan import EVERY_APP, Effect, Place, Risk
from bot.core.policy.engine import Ask, Confirm, Deny, Policy, PolicyDecision, some
from bot.core.policy.rules import Consent, Environment, Gate, Glass, least_risk
from bot.core.policy.usual_effects import ALWAYS_MAKES, CONCERNS_NO_APP, MAY_MAKE, MAY_NEED_OTHERS
from bot.core.rights import writes_to_cluster
from bot.core.text.suggest import listed

_UNITS: Final = ((86400, "d"), (3600, "h"), (60, "min"), (1, "s"))


def terms(decision: Confirm | Ask) -> str:
    """`once confirmed`, or `once another person approves: @bob or @dave, within 30 min`."""
    match decision:
        case Confirm():
            return "once confirmed"
        case Ask(approvers):
            alone = len(decision.consents) == 1 and decision.consents[0].quorum == 1
            who = "another person approves" if alone else "others approve"
            why = ", and with a `--reason`" if decision.wants_reason else ""
            return f"once {who}: {approvers}, within {lasting(decision.within)}{why}"
        case _:
            assert_never(decision)


def bypass_options(
    policy: Policy, actor: Actor, command: Command, place: Place, risk: Risk, names: Sequence[str] = ()
) -> tuple[str, ...]:
    """Return how a person may act without the approval that they need; each finishes a sentence "at once …"."""
    if not _needs_others(policy.decide(actor, command, place, risk, names=names)):
        return ()
    back = policy.decide(actor, command, place, risk, names=names, restores=True)
    undo = () if _needs_others(back) else ("back to the last good revision",)
    return (*undo, "in an emergency, with `--break-glass`") if policy.may_break_glass(actor, place) else undo


def describe_stricter_changes(
    policy: Policy, actor: Actor, command: Command, place: Place, names: Sequence[str] = ()
) -> tuple[str, ...]:
    """Return the conditions that only some plans of a command meet, because they make another command's change."""
    effect = Effect(place, tuple(names), least_risk(command), ALWAYS_MAKES.get(command.name, ()))
    usual = policy.decide(actor, command, place, effect.risk, names=names)
    stricter: dict[str, list[str]] = {}
    for other in MAY_MAKE.get(command.name, ()) if place.namespace and not isinstance(usual, Deny) else ():
        made = replace(effect, gates_of=(*effect.gates_of, other))
        if (decision := policy.decide(actor, command, place, effect.risk, effects=(made,))) != usual:
            words = terms(decision) if isinstance(decision, Confirm | Ask) else "nobody could approve it"
            stricter.setdefault(words, []).append(other)
    return tuple(f"where it does what {listed(others, 'or')} does: {words}" for words, others in stricter.items())


def describe_unknown(policy: Policy, actor: Actor, command: Command, place: Place, names: Sequence[str] = ()) -> str:
    """Say what only a plan can tell; "" if no plan of the command is judged more strictly than the usual one."""
    if not isinstance(command, Action):
        return ""
    made = tuple(name for gate in policy.gates for name in gate.commands) if writes_to_cluster(command) else ()
    worst = Effect(place, () if command.name in CONCERNS_NO_APP else (EVERY_APP,), Risk.DANGER, made)
    usual = policy.decide(actor, command, place, command.risk, names=names)
    strictest = policy.decide(actor, command, place, worst.risk, effects=(worst,))
    # Without a namespace, a refusal may be about the grant for all of them, which is a question of its own.
    gated = strictest != usual and (not isinstance(strictest, Deny) or strictest.unmet)
    caveats = ["Further gates may apply, by what is changed, the apps that use it and the risk."] if gated else []
    if command.name in MAY_NEED_OTHERS:
        caveats.append("Except for a version, it also takes the role for the change that it makes.")
    return " ".join((*caveats, "Add `--dry-run` to the line to see what it needs.")) if caveats else ""


def _needs_others(decision: PolicyDecision) -> bool:
    return isinstance(decision, Ask) or (isinstance(decision, Deny) and decision.unmet)


def gate_words(gate: Gate, policy: Policy) -> str:
    """Return what a gate requires and who is exempt: `@bob or @dave approves within 30 min; not asked of @shipit`."""
    exempt = f"not asked of {people(gate.exempt, policy)}" if gate.exempt else ""
    if gate.consent is None:
        return _joined("the requester confirms", exempt)
    alone = gate.consent.undo_alone
    undo = f"back to the last good revision without it: {people(alone, policy)}" if alone else ""
    return _joined(_consent_words(gate.consent, policy), exempt, undo)


def gate_reach(gate: Gate) -> str:
    """Describe what a gate applies to: `production, app payments, from risk danger`; `everything`."""
    named = (
        ("", gate.environments if set(gate.environments) < set(Environment) else ()),
        ("on ", gate.clusters),
        ("in ", gate.namespaces),
        ("commands ", gate.commands),
        ("apps ", gate.apps),
    )
    said = [f"{word}{', '.join(values)}" for word, values in named if values and "*" not in values]
    risk = [f"from risk {gate.from_risk.name.lower()}"] if gate.from_risk > Risk.LOW else []
    return ", ".join([*said, *risk]) or "everything"


def glass_words(glass: Glass, policy: Policy) -> str:
    """`@dave may use break-glass on prod, in every namespace`."""
    where = "in every namespace" if "*" in glass.namespaces else f"in {', '.join(glass.namespaces)}"
    on = "on every cluster" if "*" in glass.clusters else f"on {', '.join(glass.clusters)}"
    return f"{people(glass.people, policy)} may use break-glass {on}, {where}"


def people(ids: Sequence[str], policy: Policy) -> str:
    """Their names, `@bob or @dave`; of many the first, and how many more."""
    return some(policy.called(ids)) or "nobody"


def lasting(length: timedelta) -> str:
    """A duration to the second, as it was set: `30 min`, `1 h 30 min`, `7 d`."""
    left, said = int(length.total_seconds()), []
    for size, unit in _UNITS:
        count, left = divmod(left, size)
        said += [f"{count} {unit}"] if count else []
    return " ".join(said) or "0 s"


def _consent_words(consent: Consent, policy: Policy) -> str:
    who = people(consent.approvers, policy)
    approve = f"{consent.quorum} of {who} approve" if consent.quorum > 1 else f"{who} approves"
    why = ", and the requester says why" if consent.reason else ""
    return f"{approve} within {lasting(consent.within)}{why}"


def _joined(*words: str) -> str:
    return "; ".join(word for word in words if word)
