"""The Home tab: what waits for this person's approval, what is under way, what they may do. Made at each opening."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Final

from bot.core.actions.replies import error_reply
from bot.core.clock import Clock
from bot.core.command import Action, CommandRegistry
from bot.core.errors import SteersmanError
from bot.core.ledger import Ledger, Record, Span, State
from bot.core.people import Actor, Directory
from bot.core.plain_reply import plain_reply
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.reply import Buttons, Fields, Note, Reply, Text, Tone
from bot.core.requests.permissions import PolicyPermissions
from bot.core.requests.visible_ledger import VisibleLedger, restrict_ledger
from bot.core.responder import with_stored_buttons
from bot.core.text.durations import ago
from bot.slack.api_client import SlackApi
from bot.slack.render.views import home

_MOST_WAITING: Final = 200
_CARDS: Final = 5
_UNDER_WAY: Final = 20
_LONGEST_FOLLOW: Final = timedelta(days=1)  # the most that STEERSMAN_FOLLOW_LIMIT_SECONDS allows
_RECORDS: Final = 1000
_ENDINGS: Final = frozenset(state.value.upper() for state in State if state.final)


class HomeTab:
    """`policy` is the one in force; `prefix` is what people type ("/k8s")."""

    def __init__(
        self,
        web: SlackApi,
        directory: Directory,
        ledger: Ledger,
        policy: Callable[[], Policy],
        registry: CommandRegistry,
        clock: Clock,
        prefix: str,
    ) -> None:
        self._web = web
        self._directory = directory
        self._ledger = ledger
        self._policy = policy
        self._registry = registry
        self._clock = clock
        self._prefix = prefix

    async def publish(self, person: str) -> None:
        """Publish a person's Home tab. It names what cannot be read now. Errors of `SlackApi` propagate."""
        sections = [plain_reply(section) for section in await self._sections(person)]
        await self._web.call("views.publish", user_id=person, view=home(sections))

    async def _sections(self, person: str) -> Sequence[Reply]:
        try:
            actor = await self._directory.person(person)
            permissions = PolicyPermissions(self._policy(), actor, self._registry)
            ledger = restrict_ledger(self._ledger, permissions.policy, actor, self._registry)
            waiting = await self._waiting(ledger, permissions)
            return [*waiting, await self._under_way(ledger), self._abilities(permissions)]
        except SteersmanError as error:
            return [error_reply(error)]

    def _abilities(self, permissions: PolicyPermissions) -> Reply:
        """Describe what the person may change: one line per cluster, because phones cannot show a table."""
        policy, actor = self._policy(), permissions.actor
        changing = [command for command in self._registry if isinstance(command, Action)]
        help_line = Text(f"Type `{self._prefix} help` anywhere, or write to me under Messages.")
        facts: list[tuple[str, str]] = []
        for cluster in policy.clusters_of(actor):
            rulings = [(one.name, permissions.ruling(one, Place(cluster, ""))) for one in changing]
            freely = ", ".join(name for name, ruling in rulings if ruling.allowed and not ruling.words)
            bound = ", ".join(name for name, ruling in rulings if ruling.allowed and ruling.words)
            lines = (freely, f"with approval or confirmation: {bound}" if bound else "")
            facts.append(
                (f"{cluster} ({policy.environment(cluster).value})", "\n".join(filter(None, lines)) or "read only")
            )
        if not facts:
            return Reply(f"Hello {actor.name}. You hold no role yet.", parts=(help_line,))
        return Reply("What you may change:", parts=(Fields(tuple(facts)), help_line))

    async def _waiting(self, ledger: VisibleLedger, permissions: PolicyPermissions) -> Sequence[Reply]:
        """Show the first pending approvals as cards with buttons, and list the rest by name."""
        pending = await ledger.pending(_MOST_WAITING)
        waiting = [one for one in pending if permissions.may_approve(one)]
        if not waiting and len(pending) >= _MOST_WAITING:
            return [Reply(f"None of the oldest {_MOST_WAITING} requests waits for you. `approvals` reads more.")]
        if not waiting:
            return [Reply("Nothing waits for your approval.", Tone.GOOD)]
        shown = [await self._pressable(permissions.card(one), permissions.actor) for one in waiting[:_CARDS]]
        if rest := waiting[_CARDS:]:
            lines = "\n".join(f"{one.summary} in {one.place}: `approvals {one.id}`" for one in rest)
            shown.append(Reply(f"{len(rest)} more wait for your approval.", Tone.WAIT, (Text(lines),)))
        return shown

    async def _pressable(self, card: Reply, actor: Actor) -> Reply:
        """Keep only the buttons that this person may press, and store them."""
        theirs = tuple(
            Buttons(tuple(one for one in part.items if one.only in ("", actor.id)))
            if isinstance(part, Buttons)
            else part
            for part in card.parts
        )
        return await with_stored_buttons(replace(card, parts=theirs), f"home-{actor.id}", self._ledger)

    async def _under_way(self, ledger: VisibleLedger) -> Reply:
        now = self._clock.now()
        records = await ledger.records(Span(since=now - _LONGEST_FOLLOW, limit=_RECORDS))
        started: dict[str, Record] = {}
        for record in records:
            if record.kind == "STARTED":
                started[record.action] = record
            elif record.kind in _ENDINGS:
                started.pop(record.action, None)
        seen = list(started.values())
        cut = (Note(f"Only the newest {_RECORDS:,} records were read.", Tone.WARN),) if len(records) >= _RECORDS else ()
        if not seen:
            where = "" if ledger.visibility.is_unlimited else " where you may read"
            return Reply(f"Nothing is under way{where}.", Tone.PLAIN if cut or where else Tone.GOOD, cut)
        newest = list(reversed(seen[-_UNDER_WAY:]))
        lines = [f"`{one.line}` in {one.place}, by @{one.actor.name}, {ago(one.at, now)}" for one in newest]
        rest = f"\nand {len(seen) - len(newest)} more" if len(seen) > len(newest) else ""
        return Reply("Under way now:", Tone.WAIT, (Text("\n".join(lines) + rest), *cut))
