"""What the policy says about one person, for the commands that explain it."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import assert_never

from bot.core.actions.approval_card import asking
from bot.core.actions.approvals import add_vote, judged, may_review
from bot.core.actions.full_change import list_full_diffs
from bot.core.args import AppArgs
from bot.core.command import Action, Command, CommandRegistry, Holder, Ruling
from bot.core.errors import SteersmanError
from bot.core.ledger import ActionRecord, Record
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.engine import Allow, Ask, Confirm, Deny, Policy, PolicyDecision
from bot.core.policy.rules import least_risk
from bot.core.policy.usual_effects import CONCERNS_NO_APP, MAY_MAKE
from bot.core.policy.wording import bypass_options, describe_stricter_changes, describe_unknown, terms
from bot.core.reply import Diff, Reply


@dataclass(frozen=True, slots=True)
class PolicyPermissions:
    """What the policy says about one person, for the commands that explain it."""

    policy: Policy
    actor: Actor
    registry: CommandRegistry

    @property
    def policy_name(self) -> str:
        return self.policy.name

    @property
    def groups(self) -> tuple[str, ...]:
        return tuple(group.name for group in self.policy.groups)

    def roles(self) -> tuple[tuple[str, str], ...]:
        return self.policy.roles_of(self.actor)

    def ruling(self, command: Command, place: Place, app: str = "") -> Ruling:
        if place.namespace == "*":  # it takes a grant for all namespaces, and meets the gates of each
            if denial := self.policy.check_grant(self.actor, command, place):
                return Ruling(allowed=False, words=denial.reason, way_out=denial.way_out)
            place = Place(place.cluster, "")
        names = (app,) if app and command.name not in CONCERNS_NO_APP else ()
        match self._decision(command, place, names):
            case Deny(reason, way_out, unmet):
                risk = least_risk(command)
                ways = bypass_options(self.policy, self.actor, command, place, risk, names) if unmet else ()
                words = "; ".join(f"at once {way}" for way in ways)
                return Ruling(allowed=bool(ways), words=words or reason, way_out="" if ways else way_out)
            case Allow() | Confirm() | Ask() as decision:
                words = "; ".join(self._terms(decision, command, place, names))
                caveat = describe_unknown(self.policy, self.actor, command, place, names)
                return Ruling(allowed=True, words=words, caveat=caveat)
            case other:
                assert_never(other)

    def holders(self, command: Command, place: Place, app: str = "") -> tuple[Holder, ...]:
        theirs = (
            (person, grant, replace(self, actor=Actor(person.id, person.name)).ruling(command, place, app))
            for person, grant in self.policy.holders(command, place)
        )
        return tuple(
            Holder(person.name, grant.role, ruling.words, person.id, ruling.caveat) for person, grant, ruling in theirs
        )

    def _decision(self, command: Command, place: Place, names: tuple[str, ...] = ()) -> PolicyDecision:
        return self.policy.decide(self.actor, command, place, least_risk(command), names=names)

    def _terms(
        self, decision: Allow | Confirm | Ask, command: Command, place: Place, names: tuple[str, ...]
    ) -> Iterator[str]:
        """Describe the condition, the ways to bypass it, and stricter conditions for other apps that it may concern."""
        one_app = bool(names) and issubclass(command.args, AppArgs) and command.name not in MAY_MAKE
        stricter = {
            pattern: differs
            for gate in (() if one_app or command.name in CONCERNS_NO_APP else self.policy.gates)
            for pattern in gate.apps
            if pattern != "*" and (differs := self._decision(command, place, (*names, pattern))) != decision
        }
        by_effect = describe_stricter_changes(self.policy, self.actor, command, place, names)
        if not isinstance(decision, Allow):
            yield f"{terms(decision)} ({decision.reason.rstrip('.')})" if decision.reason else terms(decision)
        elif stricter or by_effect:
            yield "at once"
        if isinstance(decision, Ask):
            for way in bypass_options(self.policy, self.actor, command, place, least_risk(command), names):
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
