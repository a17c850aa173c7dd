"""What the policy says about one person, for the commands that explain it."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import assert_never

from bot.core.actions.approval_card import build_approval_card
from bot.core.actions.approvals import add_vote, check_may_review, evaluate_policy
from bot.core.actions.full_change import list_full_diffs
from bot.core.args import AppArgs
from bot.core.command import Action, Command, CommandRegistry, Holder, Permission
from bot.core.errors import SteersmanError
from bot.core.ledger import ActionRecord, AuditRecord
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.engine import Allow, Confirm, Deny, NeedsApproval, Policy, PolicyDecision, describe_members
from bot.core.policy.rules import WORKSPACE, get_min_risk
from bot.core.policy.user_groups import with_sample_member
from bot.core.policy.usual_effects import CONCERNS_NO_APP, SOMETIMES_GATED_AS
from bot.core.policy.wording import describe_caveats, describe_condition, describe_stricter_changes, list_bypass_options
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
    def owner_phrase(self) -> str:
        return self.policy.owner_phrase

    @property
    def groups(self) -> tuple[str, ...]:
        return tuple(group.name for group in self.policy.groups)

    def is_whole_workspace(self, group: str) -> bool:
        return any(known.id == WORKSPACE and known.name == group for known in self.policy.user_groups)

    def find_group_name(self, group_id: str) -> str:
        return next((group.name for group in self.policy.user_groups if group.id == group_id), "")

    def find_name_by_address(self, address: str) -> str:
        return next((person.name for person in self.policy.people if address in (person.id, person.user.lower())), "")

    def knows_person(self, name: str) -> bool:
        return any(name.lower() in (person.name.lower(), person.id.lower()) for person in self.policy.people)

    def roles(self) -> tuple[tuple[str, str], ...]:
        return self.policy.list_roles(self.actor)

    def may_use(self, command: Command) -> bool:
        return bool(self.policy.list_clusters(self.actor, command))

    def permission_for(self, command: Command, place: Place, app: str = "") -> Permission:
        if place.namespace == "*":  # it takes a grant for all namespaces, and meets the gates of each
            if denial := self.policy.check_grant(self.actor, command, place):
                return Permission(allowed=False, words=denial.reason, hint=denial.hint)
            place = Place(place.cluster, "")
        names = (app,) if app and command.name not in CONCERNS_NO_APP else ()
        match self._decide(command, place, names):
            case Deny(reason, hint, lacks_approvers):
                risk = get_min_risk(command)
                bypasses = (
                    list_bypass_options(self.policy, self.actor, command, place, risk, names) if lacks_approvers else ()
                )
                condition = "; ".join(f"at once {bypass}" for bypass in bypasses)
                return Permission(allowed=bool(bypasses), words=condition or reason, hint="" if bypasses else hint)
            case Allow() | Confirm() | NeedsApproval() as decision:
                condition = "; ".join(self._describe_conditions(decision, command, place, names))
                caveat = describe_caveats(self.policy, self.actor, command, place, names)
                return Permission(allowed=True, words=condition, caveat=caveat)
            case other:
                assert_never(other)

    def holders(self, command: Command, place: Place, app: str = "") -> tuple[Holder, ...]:
        permissions = (
            (person, grant, replace(self, actor=Actor(person.id, person.name)).permission_for(command, place, app))
            for person, grant in self.policy.list_permitted_people(command, place)
        )
        return tuple(
            Holder(person.name, grant.role, permission.words, person.id, permission.caveat, person.listed)
            for person, grant, permission in permissions
        )

    def list_holding_groups(self, command: Command, place: Place, app: str = "") -> tuple[Holder, ...]:
        holders = []
        for group, grant in self.policy.list_permitted_groups(command, place):
            policy, member = with_sample_member(self.policy, group)
            as_member = replace(self, policy=policy, actor=Actor(member.id, member.name))
            permission = as_member.permission_for(command, place, app)
            holders.append(Holder(describe_members(group), grant.role, permission.words, group.id, permission.caveat))
        return tuple(holders)

    def _decide(self, command: Command, place: Place, names: tuple[str, ...] = ()) -> PolicyDecision:
        return self.policy.decide(self.actor, command, place, get_min_risk(command), names=names)

    def _describe_conditions(
        self, decision: Allow | Confirm | NeedsApproval, command: Command, place: Place, names: tuple[str, ...]
    ) -> Iterator[str]:
        """Describe the condition, the ways to bypass it, and stricter conditions for other apps that it may concern."""
        one_app = bool(names) and issubclass(command.args, AppArgs) and command.name not in SOMETIMES_GATED_AS
        stricter = {
            pattern: app_decision
            for gate in (() if one_app or command.name in CONCERNS_NO_APP else self.policy.gates)
            for pattern in gate.apps
            if pattern != "*" and (app_decision := self._decide(command, place, (*names, pattern))) != decision
        }
        by_effect = describe_stricter_changes(self.policy, self.actor, command, place, names)
        if not isinstance(decision, Allow):
            yield (
                f"{describe_condition(decision)} ({decision.reason.rstrip('.')})"
                if decision.reason
                else describe_condition(decision)
            )
        elif stricter or by_effect:
            yield "at once"
        if isinstance(decision, NeedsApproval):
            for bypass in list_bypass_options(self.policy, self.actor, command, place, get_min_risk(command), names):
                yield f"at once {bypass}"
        for app, app_decision in stricter.items():
            if isinstance(app_decision, Confirm | NeedsApproval):
                yield f"{app}: {describe_condition(app_decision)}"
            else:
                yield f"{app}: nobody could approve it"
        yield from by_effect

    def may_approve(self, action: ActionRecord) -> bool:
        command = self.registry.find(action.command)
        if not isinstance(command, Action):
            return False
        decision = evaluate_policy(action, command, self.policy)
        try:
            return isinstance(decision, NeedsApproval) and bool(
                add_vote(action, self.actor, decision, self.policy, action.created)
            )
        except SteersmanError:
            return False

    def list_diffs(self, action: ActionRecord, entries: Sequence[AuditRecord]) -> tuple[Diff, ...]:
        return list_full_diffs(action, entries)

    def card(self, action: ActionRecord) -> Reply:
        return build_approval_card(action)

    def may_review(self, action: ActionRecord) -> bool:
        command = self.registry.find(action.command)
        try:
            if isinstance(command, Action):
                check_may_review(action, self.actor, command, self.policy)
                return True
        except SteersmanError:
            pass
        return False
