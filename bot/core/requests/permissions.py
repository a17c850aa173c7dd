"""What the policy says about one person, for the commands that explain it."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import assert_never

from bot.core.actions.approval_card import asking
from bot.core.actions.approvals import add_vote, judged, may_review
from bot.core.actions.full_change import list_full_diffs
from bot.core.command import Action, Command, Holder, Registry, Ruling
from bot.core.errors import SteersmanError
from bot.core.ledger import ActionRecord, Record
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.engine import Allow, Ask, Confirm, Deny, Policy, PolicyDecision
from bot.core.policy.rules import least_risk
from bot.core.policy.wording import bypass_options, describe_stricter_changes, terms
from bot.core.reply import Diff, Reply


@dataclass(frozen=True, slots=True)
class PolicyPermissions:
    """What the policy says about one person, for the commands that explain it."""

    policy: Policy
    actor: Actor
    registry: Registry

    @property
    def policy_name(self) -> str:
        return self.policy.name

    @property
    def groups(self) -> tuple[str, ...]:
        return tuple(group.name for group in self.policy.groups)

    def roles(self) -> tuple[tuple[str, str], ...]:
        return self.policy.roles_of(self.actor)

    def ruling(self, command: Command, place: Place) -> Ruling:
        match self._decision(command, place):
            case Deny(reason, way_out, unmet):
                ways = bypass_options(self.policy, self.actor, command, place, least_risk(command)) if unmet else ()
                words = "; ".join(f"at once {way}" for way in ways)
                return Ruling(allowed=bool(ways), words=words or reason, way_out="" if ways else way_out)
            case Allow() | Confirm() | Ask() as decision:
                return Ruling(allowed=True, words="; ".join(self._terms(decision, command, place)))
            case other:
                assert_never(other)

    def holders(self, command: Command, place: Place) -> tuple[Holder, ...]:
        theirs = (
            (person, grant, replace(self, actor=Actor(person.id, person.name)))
            for person, grant in self.policy.holders(command, place)
        )
        return tuple(
            Holder(person.name, grant.role, each.ruling(command, place).words, person.id)
            for person, grant, each in theirs
        )

    def _decision(self, command: Command, place: Place, names: tuple[str, ...] = ()) -> PolicyDecision:
        return self.policy.decide(self.actor, command, place, least_risk(command), names=names)

    def _terms(self, decision: Allow | Confirm | Ask, command: Command, place: Place) -> Iterator[str]:
        """Describe the condition, the ways to bypass it, and stricter conditions for single apps."""
        stricter = {
            pattern: differs
            for gate in self.policy.gates
            for pattern in gate.apps
            if (differs := self._decision(command, place, (pattern,))) != decision
        }
        by_effect = describe_stricter_changes(self.policy, self.actor, command, place)
        if not isinstance(decision, Allow):
            yield f"{terms(decision)} ({decision.reason.rstrip('.')})" if decision.reason else terms(decision)
        elif stricter or by_effect:
            yield "at once"
        if isinstance(decision, Ask):
            for way in bypass_options(self.policy, self.actor, command, place, least_risk(command)):
                yield f"at once {way}"
        for app, differs in stricter.items():
            yield f"{app}: {terms(differs) if isinstance(differs, Confirm | Ask) else 'nobody could approve it'}"
        yield from by_effect

    def may_approve(self, action: ActionRecord) -> bool:
        command = self.registry.find(action.command)
        if not isinstance(command, Action):
            return False
        ask = judged(action, command, self.policy)
        try:
            return isinstance(ask, Ask) and bool(add_vote(action, self.actor, ask, self.policy, action.created))
        except SteersmanError:
            return False

    def list_diffs(self, action: ActionRecord, entries: Sequence[Record]) -> tuple[Diff, ...]:
        return list_full_diffs(action, entries)

    def card(self, action: ActionRecord) -> Reply:
        return asking(action)

    def may_review(self, action: ActionRecord) -> bool:
        command = self.registry.find(action.command)
        try:
            if isinstance(command, Action):
                may_review(action, self.actor, command, self.policy)
                return True
        except SteersmanError:
            pass
        return False
