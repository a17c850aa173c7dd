"""The Home tab: what waits for this person's approval, what is under way, what they may do. Made at each opening."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from datetime import timedelta
from itertools import chain, product
from typing import Final

from bot.core.actions.replies import build_error_reply
from bot.core.clock import Clock
from bot.core.command import Action, CommandRegistry
from bot.core.errors import SteersmanError
from bot.core.ledger import ActionRecord, ActionState, AuditQuery, AuditRecord, Ledger
from bot.core.parsing.help import build_first_page
from bot.core.people import Actor, Directory
from bot.core.plan import EVERY_APP, Effect, Place, Risk
from bot.core.policy.engine import Allow, Confirm, Deny, Policy, PolicyDecision
from bot.core.policy.usual_effects import ALWAYS_GATED_AS, SOMETIMES_GATED_AS
from bot.core.reply import Buttons, Fields, Note, Reply, Text, Tone
from bot.core.requests.permissions import PolicyPermissions
from bot.core.requests.visible_ledger import VisibleLedger, restrict_ledger
from bot.core.responder import with_stored_buttons
from bot.core.sanitized_reply import sanitize_reply
from bot.core.text.durations import format_ago
from bot.slack.api_client import SlackApi
from bot.slack.render.views import build_home_view

_MAX_PENDING: Final = 200
_MAX_CARDS: Final = 5
_MAX_OWN: Final = 3
_MAX_RUNNING: Final = 20
_LONGEST_FOLLOW: Final = timedelta(days=1)  # the most that STEERSMAN_FOLLOW_LIMIT_SECONDS allows
_MAX_RECORDS: Final = 1000
_FINAL_KINDS: Final = frozenset(state.value.upper() for state in ActionState if state.is_final)


class HomeTab:
    """`policy` is the one in force; `prefix` is what people type ("/k8s")."""

    def __init__(
        self,
        api: SlackApi,
        directory: Directory,
        ledger: Ledger,
        policy: Callable[[], Policy],
        registry: CommandRegistry,
        clock: Clock,
        prefix: str,
    ) -> None:
        self._api = api
        self._directory = directory
        self._ledger = ledger
        self._policy = policy
        self._registry = registry
        self._clock = clock
        self._prefix = prefix

    async def publish(self, person: str) -> None:
        """Publish a person's Home tab. It names what cannot be read now. Errors of `SlackApi` propagate."""
        sections = [sanitize_reply(section) for section in await self._build_sections(person)]
        await self._api.call("views.publish", user_id=person, view=build_home_view(sections))

    async def _build_sections(self, person: str) -> Sequence[Reply]:
        try:
            actor = await self._directory.get_person(person)
            permissions = PolicyPermissions(self._policy(), actor, self._registry)
            ledger = restrict_ledger(self._ledger, permissions.policy, actor, self._registry)
            pending = await ledger.list_pending(_MAX_PENDING)
            cards = await self._build_approval_cards(pending, permissions)
            own = _describe_own_requests([action for action in pending if action.actor.id == actor.id])
            running = await self._describe_running_actions(ledger)
            if own and not running.parts:  # "Nothing is under way" would contradict the request above it
                return [*cards, *own, *await self._build_help(permissions)]
            return [*cards, *own, running, *await self._build_help(permissions)]
        except SteersmanError as error:
            return [build_error_reply(error)]

    async def _build_help(self, permissions: PolicyPermissions) -> Sequence[Reply]:
        """Build the first page of `help`, and say where the person may make changes."""
        policy, actor = permissions.policy, permissions.actor
        clusters_by_terms: dict[str, list[str]] = {}
        for cluster in policy.list_clusters(actor):
            clusters_by_terms.setdefault(self._describe_terms(permissions, cluster), []).append(cluster)
        if not clusters_by_terms:
            return [Reply(f"Hello {actor.name}. You hold no role yet. {policy.owner_phrase} can give you one.")]
        rows = tuple((", ".join(clusters), terms) for terms, clusters in clusters_by_terms.items())
        page = build_first_page(self._registry, self._prefix, permissions.may_use, policy.owner_phrase)
        return [await self._keep_pressable_buttons(replace(page, parts=(*page.parts, Fields(rows))), actor)]

    def _describe_terms(self, permissions: PolicyPermissions, cluster: str) -> str:
        """Say in a few words whether the person's changes to a cluster's objects meet a gate. `can` has the details."""
        decisions = list(self._decide_sample_changes(permissions.policy, permissions.actor, cluster))
        if not decisions:
            return "read only"
        gated = [decision for decision in decisions if not isinstance(decision, Allow)]
        if not gated:
            return "changes run at once"
        needs = sorted({"confirmation" if isinstance(decision, Confirm) else "approval" for decision in gated})
        return f"{'some ' if len(gated) < len(decisions) else ''}changes need {' or '.join(needs)}"

    def _decide_sample_changes(self, policy: Policy, actor: Actor, cluster: str) -> Iterator[PolicyDecision]:
        """Decide the mildest and the riskiest plan of each command, in each namespace that the rules tell apart."""
        granted = (grant.namespaces for grant in policy.list_grants(actor.id, Place(cluster, "")))
        namespaces = set(chain(*granted, *(gate.namespaces for gate in policy.gates)))
        commands = [command for command in self._registry if isinstance(command, Action) and command.needs]
        for command, place in product(commands, (Place(cluster, namespace) for namespace in namespaces)):
            if not policy.list_grants(actor.id, place, command):
                continue
            gated_as = (*ALWAYS_GATED_AS.get(command.name, ()), *SOMETIMES_GATED_AS.get(command.name, ()))
            for effects in ((), (Effect(place, (EVERY_APP,), Risk.DANGER, gated_as),)):
                decision = policy.decide(actor, command, place, command.risk, effects=effects)
                if not isinstance(decision, Deny) or decision.lacks_approvers:
                    yield decision

    async def _build_approval_cards(
        self, pending: Sequence[ActionRecord], permissions: PolicyPermissions
    ) -> Sequence[Reply]:
        """Show the first pending approvals as cards with buttons, and list the rest by name."""
        waiting = [action_record for action_record in pending if permissions.may_approve(action_record)]
        if not waiting and len(pending) >= _MAX_PENDING:
            return [Reply(f"None of the oldest {_MAX_PENDING} requests waits for you. `approvals` reads more.")]
        if not waiting:
            return [Reply("Nothing waits for your approval.", Tone.GOOD)]
        cards = [
            await self._keep_pressable_buttons(permissions.card(action_record), permissions.actor)
            for action_record in waiting[:_MAX_CARDS]
        ]
        if rest := waiting[_MAX_CARDS:]:
            lines = "\n".join(
                f"{action_record.summary} in {action_record.place}: `approvals {action_record.id}`"
                for action_record in rest
            )
            cards.append(Reply(f"{len(rest)} more wait for your approval.", Tone.WAIT, (Text(lines),)))
        return cards

    async def _keep_pressable_buttons(self, card: Reply, actor: Actor) -> Reply:
        """Keep only the buttons that this person may press, and store them."""
        parts = tuple(
            Buttons(tuple(button for button in part.items if button.only in ("", actor.id)))
            if isinstance(part, Buttons)
            else part
            for part in card.parts
        )
        return await with_stored_buttons(replace(card, parts=parts), f"home-{actor.id}", self._ledger)

    async def _describe_running_actions(self, ledger: VisibleLedger) -> Reply:
        now = self._clock.now()
        records = await ledger.list_records(AuditQuery(since=now - _LONGEST_FOLLOW, limit=_MAX_RECORDS))
        started: dict[str, AuditRecord] = {}
        for record in records:
            if record.kind == "STARTED":
                started[record.action] = record
            elif record.kind in _FINAL_KINDS:
                started.pop(record.action, None)
        running = list(started.values())
        limit_notes = (
            (Note(f"Only the newest {_MAX_RECORDS:,} records were read.", Tone.WARN),)
            if len(records) >= _MAX_RECORDS
            else ()
        )
        if not running:
            scope_text = "" if ledger.visibility.is_unlimited else " where you may read"
            return Reply(
                f"Nothing is under way{scope_text}.",
                Tone.PLAIN if limit_notes or scope_text else Tone.GOOD,
                limit_notes,
            )
        newest = list(reversed(running[-_MAX_RUNNING:]))
        lines = [
            f"`{audit_record.line}` in {audit_record.place}, by @{audit_record.actor.name}, "
            f"{format_ago(audit_record.at, now)}"
            for audit_record in newest
        ]
        rest = f"\nand {len(running) - len(newest)} more" if len(running) > len(newest) else ""
        return Reply("Under way now:", Tone.WAIT, (Text("\n".join(lines) + rest), *limit_notes))


def _describe_own_requests(actions: Sequence[ActionRecord]) -> Sequence[Reply]:
    if not actions:
        return []
    lines = [f"{action.summary} in {action.place}: `approvals {action.id}`" for action in actions[-_MAX_OWN:]]
    rest = [f"and {len(actions) - len(lines)} more"] if len(actions) > len(lines) else []
    headline = "Your request waits" if len(actions) == 1 else f"Your {len(actions)} requests wait"
    return [Reply(f"{headline} for approval:", Tone.WAIT, (Text("\n".join([*lines, *rest])),))]
