"""Interpret a request with the requester's rights: its line, command, place and app."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from hashlib import sha256
from typing import Final, assert_never

from bot.core.alerts.incident import INCIDENT_ID, Incident
from bot.core.args import KIND_WORDS, AppRef, ClusterArgs, PlaceArgs
from bot.core.clock import Clock
from bot.core.cluster import Clusters
from bot.core.codec import dumps
from bot.core.command import Action, CommandRegistry, Context, Decision, DecisionArgs
from bot.core.errors import NotFound, SteersmanError, UsageError
from bot.core.health.digest.subscribed import whole
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.parsing.free_text.interpretation import FreeTextInterpreter
from bot.core.parsing.free_text.kubectl_options import is_mistyped_option, spell_dry_run
from bot.core.parsing.free_text.marks import drop_quotation_marks
from bot.core.parsing.free_text.results import Refuse, Run, Suggest, Unknown
from bot.core.parsing.free_text.word_classifier import KnownNames, is_change
from bot.core.parsing.place_words import UnknownPlace
from bot.core.people import Actor, Directory
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.reply import MANIFESTS_FORM, NO_MANIFESTS, SECRET_FORM, Button, Draft
from bot.core.request import Request
from bot.core.requests.deleted_apps import explain_deletion
from bot.core.requests.form_answers import checked_answer
from bot.core.requests.known_names import cluster_names, known_names
from bot.core.requests.last_apps import LastApps
from bot.core.requests.orders import require_direction, require_order, require_version
from bot.core.requests.permissions import PolicyPermissions
from bot.core.requests.scope import RequestScope
from bot.core.requests.visible_records import restrict_records
from bot.core.resolving.corrections import with_corrections
from bot.core.resolving.place_resolver import PlaceQuery, Target, UnknownApp, resolve
from bot.core.services import WritableServices
from bot.core.text.suggest import did_you_mean
from bot.core.text.tokenizer import quote_answer

_MOST_WAITING: Final = 200
_NAMES_WITHIN: Final = 5.0
"""Seconds to wait for the names of apps and namespaces, before a line is read without them."""


@dataclass(frozen=True, slots=True)
class Topic:
    """A thread's place, and the default target for lines in it that name no app ("" for none)."""

    place: Place
    name: str = ""


class RequestInterpreter:
    """Reads requests; `within` bounds what is asked of the clusters to find an app."""

    def __init__(
        self,
        registry: CommandRegistry,
        policy: Callable[[], Policy],
        directory: Directory,
        clusters: Clusters,
        services: WritableServices,
        clock: Clock,
        *,
        prefix: str,
        within: timedelta,
    ) -> None:
        self.grammar = CommandParser(registry, prefix=prefix)
        self._free_text = FreeTextInterpreter(self.grammar)
        self._last_apps = LastApps()
        self._registry = registry
        self._policy = policy
        self._directory = directory
        self._clusters = clusters
        self._services = services
        self._ledger = services.ledger
        self._alerts = services.alerts
        self._clock = clock
        self._prefix = prefix
        self._within = within

    async def topic(self, request: Request) -> Topic | None:
        """What the thread is about that something was said in: an action, or an alert."""
        key = request.about.partition("~")[0]
        if not key:
            return None
        if action := await self._ledger.told_of(key):
            return Topic(action.place, next(iter(action.names), ""))
        states = await asyncio.gather(*(self._alerts.state(cluster) for cluster in self._clusters.names))
        alerts = (one for state in states for one in state.incidents)
        alert = next((one for one in alerts if any(post.key == key and not post.summary for post in one.posts)), None)
        if alert is None:
            return None
        about = alert.about
        return Topic(about.place, about.label if about.label.partition("/")[0] in KIND_WORDS else alert.id)

    async def parsed(self, line: str, actor: Actor, request: Request, topic: Topic | None) -> Parsed:
        """Parse a line. Raises Ambiguous for a decision that is typed as a question or a quotation."""
        parsed = await self._parse(drop_quotation_marks(self.grammar, line), actor, request, topic)
        if isinstance(parsed.command, Decision) and not request.button:
            require_order(self.grammar, parsed, line, parsed.line)
        return parsed

    async def _parse(self, line: str, actor: Actor, request: Request, topic: Topic | None) -> Parsed:
        """Parse a line: literally, else with its thread's app, else as free text."""
        try:
            parsed = self.grammar.parse(line)
        except UsageError as error:
            if is_mistyped_option(self.grammar.words(line), error):
                raise
            again = self.grammar.parse_about(line, topic.name) if topic and topic.name else None
            return again or await self._read_freely(line, actor, request, topic, error)
        if request.button:
            return parsed
        if topic and topic.name and not parsed.where and parsed.args.names_incident and not _app(parsed):
            return self.grammar.parse_about(line, topic.name) or parsed  # `silence 2h` there is not for the whole place
        if isinstance(parsed.args, DecisionArgs):
            return await self._waiting(parsed, parsed.args.id.lower())
        words, policy = self.grammar.words(line), self._policy()
        if self._free_text.may_be_free_text(parsed, words, cluster_names(policy, policy.clusters_of(actor))):
            return await self._interpret_free_text(line, actor, request, topic, literal=parsed) or parsed
        return parsed

    async def _waiting(self, parsed: Parsed, named: str) -> Parsed:
        """Handle a decision. If it names an app instead of an action, show the app's requests for review first."""
        waiting = await self._ledger.pending(_MOST_WAITING)
        if named in [action.id for action in waiting] or not any(named in action.names for action in waiting):
            return parsed
        return self.grammar.parse(f"approvals {named}")

    async def resolve(
        self, parsed: Parsed, actor: Actor, request: Request, line: str, topic: Topic | None
    ) -> tuple[Parsed, Context]:
        """Resolve the command and its target. In a thread, fall back to the thread's place and app.

        Raises Ambiguous, with a button, for a typed change that is no order.
        """
        parsed, context = await self._resolved(parsed, actor, request, drop_quotation_marks(self.grammar, line), topic)
        if context.target is not None:
            app = context.target
            self._last_apps.remember(actor.id, request.channel, app.name, app.place, context.now)
        if not request.button and is_change(parsed):
            await require_version(self.grammar, parsed, line, context)
            require_direction(self.grammar, parsed, line, context)
            # The button may be pressed outside the thread, and another app may be mentioned before that.
            placed = parsed.line_at(context.place.cluster, context.place.namespace)
            require_order(self.grammar, parsed, line, placed if context.target or topic else parsed.said)
        return parsed, context

    async def _resolved(
        self, parsed: Parsed, actor: Actor, request: Request, line: str, topic: Topic | None
    ) -> tuple[Parsed, Context]:
        now, thread = self._clock.now(), topic.place if topic else None
        again: Parsed | None = None
        wrong: SteersmanError
        try:
            return parsed, await self.context(parsed, actor, request.channel, now, thread)
        except UnknownPlace as error:
            again, wrong = self.grammar.parse_to(line, error.word), with_corrections(self.grammar, parsed, error)
        except UnknownApp as error:
            again = self.grammar.parse_about(line, topic.name) if topic and topic.name else None
            wrong = with_corrections(self.grammar, parsed, error)
        except UsageError as error:
            if not parsed.guessed:
                raise
            wrong = error
        if again is None:
            again = await self._read_freely(line, actor, request, topic, wrong, than=parsed)
        try:
            return again, await self.context(again, actor, request.channel, now, thread)
        except (UnknownPlace, UnknownApp) as error:
            raise with_corrections(self.grammar, again, error) from None

    async def _read_freely(
        self,
        line: str,
        actor: Actor,
        request: Request,
        topic: Topic | None,
        error: SteersmanError,
        *,
        than: Parsed | None = None,
    ) -> Parsed:
        """Parse a line as free text. Raises `error` if there is no reading other `than` the one that failed."""
        # An error that offers something, or says which argument is wrong, is better than a guess.
        helpful = bool(error.choices) or (isinstance(error, UsageError) and bool(error.field and error.usage))
        found = await self._interpret_free_text(line, actor, request, topic, guess=not helpful)
        if found is None or (than is not None and found.said == than.said):
            raise error
        return found

    async def _interpret_free_text(
        self,
        line: str,
        actor: Actor,
        request: Request,
        topic: Topic | None,
        *,
        guess: bool = True,
        literal: Parsed | None = None,
    ) -> Parsed | None:
        """Return the command that free text means, or None. Raises a question with buttons, or a refusal."""
        names = await self._names(actor, request, topic)
        match self._free_text.interpret(self.grammar.words(line), names, guess=guess, literal=literal):
            case Run(parsed):
                return parsed
            case Suggest(error) | Refuse(error):
                raise error
            case Unknown():
                return None
            case other:
                assert_never(other)

    async def _names(self, actor: Actor, request: Request, topic: Topic | None) -> KnownNames:
        """Return the names that this person may use, and their default app: the thread's, else the last one."""
        apps = self._registry.find("apps")
        if apps is None:
            return KnownNames()
        place = topic.place if topic else None
        scope = RequestScope(self._policy(), self._clusters, self._directory, actor, apps, request.channel, place)
        names = await known_names(scope, _NAMES_WITHIN)
        if topic and topic.name:
            return replace(names, topic=topic.name)
        if last := self._last_apps.recall(actor.id, request.channel, self._clock.now()):
            app, home = last
            return replace(names, topic=app, topic_at=("--cluster", home.cluster, "--namespace", home.namespace))
        return names

    async def said(self, request: Request) -> Button:
        """Return the pressed button with its stored line. Typed text is treated as an unrestricted button."""
        if request.attachment:
            form = Button("", spell_dry_run(request.text), form=MANIFESTS_FORM)
            return await self._drafted(form, NO_MANIFESTS, replace(request, text=request.attachment))
        if not request.button:
            return Button("", spell_dry_run(request.text))
        button = await self._ledger.button(request.button)
        if button.form in ("", SECRET_FORM) or not request.text.strip():
            return button
        if button.draft is not None:
            return await self._drafted(button, button.draft, request)
        return replace(button, line=f"{button.line} --{button.form} {quote_answer(request.text)}")

    async def _drafted(self, button: Button, draft: Draft, request: Request) -> Button:
        """Store the edited text for the requester, and name it in the line. Equal texts get the same name."""
        edited = replace(draft, text=await asyncio.to_thread(checked_answer, button, request.text))
        kept = replace(button, form="", draft=edited, only=request.actor_id)
        [stored] = await self._ledger.store_buttons([kept], sha256(dumps(edited).encode()).hexdigest()[:12])
        return replace(button, line=f"{button.line} --draft {stored.id}")

    async def context(
        self, parsed: Parsed, actor: Actor, channel: str, now: datetime, thread: Place | None = None
    ) -> Context:
        grounds = RequestScope(self._policy(), self._clusters, self._directory, actor, parsed.command, channel, thread)
        async with asyncio.timeout(self._within.total_seconds()):
            target = await self._target(parsed, grounds)
        context = Context(
            actor=actor,
            identity=await self._directory.identity(actor, target.place.cluster),
            place=target.place,
            target=target.app,
            reader=await grounds.reader(target.place.cluster),
            everywhere=tuple([await grounds.reader(cluster) for cluster in grounds.clusters]),
            services=self._services,
            permissions=PolicyPermissions(self._policy(), actor, self._registry),
            registry=self._registry,
            now=now,
            prefix=self._prefix,
            channel=channel,
            identities=tuple(
                [(cluster, await self._directory.identity(actor, cluster)) for cluster in grounds.clusters]
            ),
            zone=await self._directory.zone(actor),
            incident=target.incident,
            production=grounds.production(target.place.cluster),
        )
        return restrict_records(context, grounds.policy, parsed.command)

    async def _target(self, parsed: Parsed, grounds: RequestScope) -> Target:
        """The place and the app, permitted by the policy; for a command that takes no place, where the channel is."""
        args = parsed.args
        if not isinstance(args, ClusterArgs):
            return Target(grounds.default or Place(self._clusters.names[0], ""))
        named = _app(parsed)
        may_be_incident = args.names_incident and INCIDENT_ID.fullmatch(str(named)) is not None
        if may_be_incident and (incident := await self._incident(str(named), grounds)):
            grounds.permit(whole(incident.about.place))
            return Target(incident.about.place, incident=incident)
        wish = PlaceQuery(
            where=args.where,
            app=named if isinstance(named, AppRef) else None,
            writes=isinstance(parsed.command, Action),
            namespaced=isinstance(args, PlaceArgs),
            line_at=parsed.line_at,
            cluster_is_whole=args.cluster_is_whole or self._asks_about_cluster(args.list_asked_words()),
            names_config_map=args.names_config_map,
        )
        try:
            target = await resolve(wish, grounds)
        except UnknownApp as error:
            if parsed.guessed:
                raise self._unknown(error) from error
            if may_be_incident:
                hint = "It may have ended long ago. `alerts` lists those that are open."
                raise NotFound(f"There is no alert `{named}`, and no app of that name.", hint=hint) from error
            if not args.names_config_map:
                await explain_deletion(error, grounds, self._ledger, self._clock.now())
                raise
            target = await resolve(replace(wish, app=None), grounds)  # a ConfigMap that no workload reads
        grounds.permit(target.place)
        return target

    def _asks_about_cluster(self, words: tuple[str, ...]) -> bool:
        """Tell whether words begin with a change for which `on prod` means the whole cluster."""
        asked = self._registry.find(" ".join(words[:2]).lower()) or self._registry.find(" ".join(words[:1]).lower())
        return isinstance(asked, Action) and (asked.args.cluster_is_whole or not asked.args.takes_namespace)

    async def _incident(self, incident_id: str, grounds: RequestScope) -> Incident | None:
        states = await asyncio.gather(*(self._alerts.state(cluster) for cluster in grounds.clusters))
        return next((one for state in states for one in state.incidents if one.id == incident_id), None)

    def _unknown(self, error: UnknownApp) -> UsageError:
        """Return the answer to a word that is neither a command nor an app."""
        unknown = self.grammar.unknown(error.name, error.known)
        if not error.hidden:
            return unknown
        message = " ".join(
            filter(None, (f"There is no command `{error.name}`.", did_you_mean(unknown.suggestions), error.message))
        )
        return UsageError(message, hint=error.hint, suggestions=unknown.suggestions, choices=unknown.choices)


def _app(parsed: Parsed) -> object:
    """The app that a line names; some commands take none, for some it is optional, or one of several things."""
    return getattr(parsed.args, "app", None)
