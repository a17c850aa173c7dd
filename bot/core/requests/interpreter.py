"""Interpret a request with the requester's rights: its line, command, place and app."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from hashlib import sha256
from typing import Final, assert_never

from bot.core.alerts.incident import INCIDENT_ID, Incident
from bot.core.args import KIND_WORDS, AppArgs, AppRef, ClusterArgs, PlaceArgs
from bot.core.clock import Clock
from bot.core.cluster import Clusters
from bot.core.codec import dumps
from bot.core.command import Action, CommandRegistry, Context, Decision, DecisionArgs
from bot.core.digests.subscriptions import to_policy_place
from bot.core.errors import Forbidden, NotFound, Refused, RefusedBy, SteersmanError, UsageError
from bot.core.inbox import Request
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.parsing.free_text.interpretation import FreeTextInterpreter
from bot.core.parsing.free_text.kubectl_options import is_mistyped_option, normalize_dry_run
from bot.core.parsing.free_text.pasted_text import explain_pasted_text
from bot.core.parsing.free_text.question_marks import drop_quotation_marks
from bot.core.parsing.free_text.results import MissingApp, Refuse, Run, Suggest, Unknown
from bot.core.parsing.free_text.word_classifier import KnownNames, is_change
from bot.core.parsing.place_words import UnknownPlace
from bot.core.people import Actor, Directory
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.reply import COMMAND_FORM, MANIFESTS_FORM, NO_MANIFESTS, SECRET_FORM, Button, Draft
from bot.core.requests.command_intent import require_direction, require_imperative, require_version
from bot.core.requests.deleted_apps import explain_deletion
from bot.core.requests.form_answers import check_form_answer
from bot.core.requests.known_names import fetch_known_names, map_cluster_aliases
from bot.core.requests.last_apps import LastApps
from bot.core.requests.permissions import PolicyPermissions
from bot.core.requests.scope import RequestScope
from bot.core.requests.visible_records import restrict_records
from bot.core.resolving.corrections import add_name_corrections
from bot.core.resolving.place_resolver import PlaceQuery, ResolvedTarget, UnknownApp, resolve_target
from bot.core.services import WritableServices
from bot.core.text.suggest import format_did_you_mean
from bot.core.text.tokenizer import Token, quote_answer

_MAX_PENDING: Final = 200
_NAMES_TIMEOUT_SECONDS: Final = 5.0
"""Seconds to wait for the names of apps and namespaces, before a line is read without them."""


@dataclass(frozen=True, slots=True)
class ThreadTopic:
    """A thread's place, and the default target for lines in it that name no app ("" for none)."""

    place: Place
    name: str = ""


class RequestInterpreter:
    """Reads requests; `timeout` bounds what is asked of the clusters to find an app."""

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
        timeout: timedelta,
    ) -> None:
        self.parser = CommandParser(registry, prefix=prefix)
        self._free_text = FreeTextInterpreter(self.parser)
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
        self._timeout = timeout

    async def find_topic(self, request: Request) -> ThreadTopic | None:
        """What the thread is about that something was said in: an action, or an alert."""
        key = request.thread_key.partition("~")[0]
        if not key:
            return None
        if action := await self._ledger.find_action_by_message(key):
            return ThreadTopic(action.place, next(iter(action.names), ""))
        states = await asyncio.gather(*(self._alerts.get_state(cluster) for cluster in self._clusters.names))
        alerts = (incident for state in states for incident in state.incidents)
        alert = next(
            (alert for alert in alerts if any(post.key == key and not post.summary for post in alert.posts)), None
        )
        if alert is None:
            return None
        subject = alert.subject
        return ThreadTopic(subject.place, subject.label if subject.label.partition("/")[0] in KIND_WORDS else alert.id)

    async def parse_line(self, line: str, actor: Actor, request: Request, topic: ThreadTopic | None) -> Parsed:
        """Parse a line. Raises Ambiguous for a decision that is typed as a question or a quotation."""
        unquoted = drop_quotation_marks(self.parser, line)
        if not request.button and len(self._free_text.split_lines(self.parser.split_words(unquoted))) > 1:
            await self._interpret_free_text(unquoted, actor, request, topic)  # raises, with a button for each
        try:
            parsed = await self._parse_with_fallbacks(unquoted, actor, request, topic)
        except (UsageError, MissingApp):
            await self._require_role(unquoted, actor, request, topic)
            raise
        if isinstance(parsed.command, Decision) and not request.button:
            require_imperative(self.parser, parsed, line, parsed.line)
        return parsed

    async def _require_role(self, line: str, actor: Actor, request: Request, topic: ThreadTopic | None) -> None:
        """Raise Forbidden for an incomplete change that the person may not make, however they complete it."""
        command, rest = self.parser.find_command(self.parser.split_words(line))
        if not isinstance(command, Action) or (values := self.parser.read_values(command, rest)) is None:
            return
        where, thread = values[1], topic.place if topic else None
        scope = RequestScope(self._policy(), self._clusters, self._directory, actor, command, request.channel, thread)
        if scope.clusters and not where:
            return
        query = PlaceQuery(where, None, True, command.args.takes_namespace, lambda _cluster, _namespace: line)
        try:
            async with asyncio.timeout(self._timeout.total_seconds()):
                await resolve_target(query, scope)
        except Forbidden as error:
            cluster, namespace = error.at
            # Where only a cluster is named, the app may be in another namespace than the channel's.
            is_named = namespace in (where.namespace, *(word.rpartition("/")[2] for word in where.words))
            if error.refused_by is RefusedBy.POLICY and (cluster not in scope.clusters or is_named):
                raise
        except (SteersmanError, TimeoutError):
            pass  # the line's own error is the answer

    async def _parse_with_fallbacks(
        self, line: str, actor: Actor, request: Request, topic: ThreadTopic | None
    ) -> Parsed:
        """Parse a line: literally, else with its thread's app, else as free text."""
        try:
            parsed = self.parser.parse(line)
        except UsageError as error:
            words = self.parser.split_words(line)
            if is_mistyped_option(words, error) or self._is_bare_change(words):
                raise
            reparsed = self.parser.parse_with_app(line, topic.name) if topic and topic.name else None
            return reparsed or await self._parse_free_text(line, actor, request, topic, error)
        if request.button:
            return parsed
        if topic and topic.name and not parsed.where and parsed.args.names_incident and not _get_named_app(parsed):
            return (
                self.parser.parse_with_app(line, topic.name) or parsed
            )  # `silence 2h` there is not for the whole place
        if isinstance(parsed.args, DecisionArgs):
            return await self._redirect_to_approvals(parsed, parsed.args.id.lower())
        words, policy = self.parser.split_words(line), self._policy()
        if self._free_text.may_be_free_text(parsed, words, map_cluster_aliases(policy, policy.list_clusters(actor))):
            return await self._interpret_free_text(line, actor, request, topic, literal=parsed) or parsed
        return parsed

    def _is_bare_change(self, words: Sequence[Token]) -> bool:
        """Tell whether the words are only the name of a change without an app: in `job run`, `run` is no CronJob."""
        command, rest = self.parser.find_command(words)
        return isinstance(command, Action) and len(words) > 1 and not rest and not issubclass(command.args, AppArgs)

    async def _redirect_to_approvals(self, parsed: Parsed, typed_name: str) -> Parsed:
        """Handle a decision. If it names an app instead of an action, show the app's requests for review first."""
        pending = await self._ledger.list_pending(_MAX_PENDING)
        if typed_name in [action.id for action in pending] or not any(typed_name in action.names for action in pending):
            return parsed
        return self.parser.parse(f"approvals {typed_name}")

    async def resolve(
        self, parsed: Parsed, actor: Actor, request: Request, line: str, topic: ThreadTopic | None
    ) -> tuple[Parsed, Context]:
        """Resolve the command and its target. In a thread, fall back to the thread's place and app.

        Raises Ambiguous, with a button, for a typed change that is no order.
        """
        parsed, context = await self._resolve_with_fallbacks(
            parsed, actor, request, drop_quotation_marks(self.parser, line), topic
        )
        if context.target is not None:
            app = context.target
            self._last_apps.remember(actor.id, request.channel, app.name, app.place, context.now)
        if not request.button and is_change(parsed):
            await require_version(self.parser, parsed, line, context)
            require_direction(self.parser, parsed, line, context)
            # The button may be pressed outside the thread, and another app may be mentioned before that.
            full_line = parsed.format_line_at(context.place.cluster, context.place.namespace)
            require_imperative(self.parser, parsed, line, full_line if context.target or topic else parsed.full_line)
        return parsed, context

    async def _resolve_with_fallbacks(
        self, parsed: Parsed, actor: Actor, request: Request, line: str, topic: ThreadTopic | None
    ) -> tuple[Parsed, Context]:
        now, thread = self._clock.now(), topic.place if topic else None
        reparsed: Parsed | None = None
        first_error: SteersmanError
        try:
            return parsed, await self.build_context(parsed, actor, request.channel, now, thread)
        except UnknownPlace as error:
            reparsed, first_error = (
                self._parse_with_address(line, error.word) or self.parser.parse_with_to_option(line, error.word),
                add_name_corrections(self.parser, parsed, error),
            )
        except UnknownApp as error:
            reparsed = self.parser.parse_with_app(line, topic.name) if topic and topic.name else None
            first_error = add_name_corrections(self.parser, parsed, error)
        except UsageError as error:
            if not parsed.guessed:
                raise
            first_error = error
        if reparsed is None:
            reparsed = await self._parse_free_text(line, actor, request, topic, first_error, failed_reading=parsed)
        try:
            return reparsed, await self.build_context(reparsed, actor, request.channel, now, thread)
        except (UnknownPlace, UnknownApp) as error:
            raise add_name_corrections(self.parser, reparsed, error) from None

    def _parse_with_address(self, line: str, domain: str) -> Parsed | None:
        """Read `audit bob@example.com` as about a person, if the unknown place is a domain of the policy's people."""
        command, words = self.parser.find_command(self.parser.split_words(line))
        policy, ending = self._policy(), f"@{domain.lower()}"
        addresses = (*policy.admission.addresses, *(person.user for person in policy.people))
        if command is None or command.name != "audit" or not any(address.endswith(ending) for address in addresses):
            return None
        marked = [Token(f"@{word.text.lstrip('@')}") if word.text.lower().endswith(ending) else word for word in words]
        return self.parser.parse_as(command, marked)

    async def _parse_free_text(
        self,
        line: str,
        actor: Actor,
        request: Request,
        topic: ThreadTopic | None,
        error: SteersmanError,
        *,
        failed_reading: Parsed | None = None,
    ) -> Parsed:
        """Parse a line as free text.

        Raises `error` if there is no reading other than `failed_reading`.
        """
        # An error that offers something, or says which argument is wrong, is better than a guess.
        is_helpful = bool(error.choices) or (isinstance(error, UsageError) and bool(error.field and error.usage))
        reading = await self._interpret_free_text(line, actor, request, topic, guess=not is_helpful)
        if reading is None or (failed_reading is not None and reading.full_line == failed_reading.full_line):
            raise error
        return reading

    async def _interpret_free_text(
        self,
        line: str,
        actor: Actor,
        request: Request,
        topic: ThreadTopic | None,
        *,
        guess: bool = True,
        literal: Parsed | None = None,
    ) -> Parsed | None:
        """Return the command that free text means, or None. Raises a question with buttons, or a refusal."""
        if paste_error := explain_pasted_text(self.parser, line):
            if literal is not None:
                return None
            raise paste_error
        names = await self.fetch_known_names(actor, request, topic)
        match self._free_text.interpret(self.parser.split_words(line), names, guess=guess, literal=literal):
            case Run(parsed):
                return parsed
            case Suggest(error) | Refuse(error):
                raise error
            case Unknown():
                return None
            case other:
                assert_never(other)

    async def fetch_known_names(self, actor: Actor, request: Request, topic: ThreadTopic | None) -> KnownNames:
        """Return the names that this person may use, and their default app: the thread's, else the last one."""
        apps = self._registry.find("apps")
        if apps is None:
            return KnownNames()
        place = topic.place if topic else None
        scope = RequestScope(self._policy(), self._clusters, self._directory, actor, apps, request.channel, place)
        names = await fetch_known_names(scope, _NAMES_TIMEOUT_SECONDS)
        if topic and topic.name:
            return replace(names, default_app=topic.name)
        if last := self._last_apps.recall(actor.id, request.channel, self._clock.now()):
            app, app_place = last
            return replace(
                names,
                default_app=app,
                default_app_place=("--cluster", app_place.cluster, "--namespace", app_place.namespace),
            )
        return names

    async def resolve_button(self, request: Request) -> Button:
        """Return the pressed button with its stored line. Typed text is treated as an unrestricted button."""
        if request.attachment:
            form = Button("", normalize_dry_run(request.text), form=MANIFESTS_FORM)
            return await self._store_draft(form, NO_MANIFESTS, replace(request, text=request.attachment))
        if not request.button:
            return Button("", normalize_dry_run(request.text))
        button = await self._ledger.get_button(request.button)
        if button.form == COMMAND_FORM:  # its line alone may be a change that nobody asked for
            raise Refused(
                "This button opens a form, so I ran nothing.", hint=f"`help {button.line}` shows what to type."
            )
        if button.form in ("", SECRET_FORM) or not request.text.strip():
            return button
        if button.draft is not None:
            return await self._store_draft(button, button.draft, request)
        return replace(button, line=f"{button.line} --{button.form} {quote_answer(request.text)}")

    async def _store_draft(self, button: Button, draft: Draft, request: Request) -> Button:
        """Store the edited text for the requester, and name it in the line. Equal texts get the same name."""
        edited = replace(draft, text=await asyncio.to_thread(check_form_answer, button, request.text))
        draft_button = replace(button, form="", draft=edited, only=request.actor_id)
        [stored] = await self._ledger.store_buttons([draft_button], sha256(dumps(edited).encode()).hexdigest()[:12])
        return replace(button, line=f"{button.line} --draft {stored.id}")

    async def build_context(
        self, parsed: Parsed, actor: Actor, channel: str, now: datetime, thread: Place | None = None
    ) -> Context:
        scope = RequestScope(self._policy(), self._clusters, self._directory, actor, parsed.command, channel, thread)
        async with asyncio.timeout(self._timeout.total_seconds()):
            target = await self._resolve_target(parsed, scope)
        context = Context(
            actor=actor,
            identity=await self._directory.get_identity(actor, target.place.cluster),
            place=target.place,
            target=target.app,
            reader=await scope.get_reader(target.place.cluster),
            everywhere=tuple([await scope.get_reader(cluster) for cluster in scope.clusters]),
            services=self._services,
            permissions=PolicyPermissions(self._policy(), actor, self._registry),
            registry=self._registry,
            now=now,
            prefix=self._prefix,
            channel=channel,
            identities=tuple(
                [(cluster, await self._directory.get_identity(actor, cluster)) for cluster in scope.clusters]
            ),
            zone=await self._directory.get_time_zone(actor),
            incident=target.incident,
            owners=target.owners,
            production=scope.is_production(target.place.cluster),
        )
        return restrict_records(context, scope.policy, parsed.command)

    async def _resolve_target(self, parsed: Parsed, scope: RequestScope) -> ResolvedTarget:
        """The place and the app, permitted by the policy; for a command that takes no place, where the channel is."""
        args = parsed.args
        if not isinstance(args, ClusterArgs):
            return ResolvedTarget(scope.default_place or Place(self._clusters.names[0], ""))
        app = _get_named_app(parsed)
        may_be_incident = args.names_incident and INCIDENT_ID.fullmatch(str(app)) is not None
        if may_be_incident and (incident := await self._find_incident(str(app), scope)):
            scope.require_permission(to_policy_place(incident.subject.place))
            return ResolvedTarget(incident.subject.place, incident=incident)
        query = PlaceQuery(
            where=args.where,
            app=app if isinstance(app, AppRef) else None,
            writes=isinstance(parsed.command, Action),
            namespaced=isinstance(args, PlaceArgs),
            format_line_at=parsed.format_line_at,
            cluster_is_whole=args.cluster_is_whole or self._asks_about_cluster(args.list_asked_words()),
            names_config_map=args.names_config_map,
            names_owner=args.names_owner,
        )
        try:
            target = await resolve_target(query, scope)
        except UnknownApp as error:
            if parsed.guessed:
                raise self._build_unknown_word_error(error) from error
            if args.names_incident and (incident := await self._find_incident_by_name(query, scope)):
                scope.require_permission(to_policy_place(incident.subject.place))
                return ResolvedTarget(incident.subject.place, incident=incident)
            if may_be_incident:
                hint = "It may have ended long ago. `alerts` lists those that are open."
                raise NotFound(f"There is no alert `{app}`, and no app of that name.", hint=hint) from error
            if not args.names_config_map:
                await explain_deletion(error, scope, self._ledger, self._clock.now())
                raise
            target = await resolve_target(replace(query, app=None), scope)  # a ConfigMap that no workload reads
        scope.require_permission(target.place)
        return target

    def _asks_about_cluster(self, words: tuple[str, ...]) -> bool:
        """Tell whether words begin with a change for which `on prod` means the whole cluster."""
        command = self._registry.find(" ".join(words[:2]).lower()) or self._registry.find(" ".join(words[:1]).lower())
        return isinstance(command, Action) and (command.args.cluster_is_whole or not command.args.takes_namespace)

    async def _find_incident(self, incident_id: str, scope: RequestScope) -> Incident | None:
        states = await asyncio.gather(*(self._alerts.get_state(cluster) for cluster in scope.clusters))
        return next((incident for state in states for incident in state.incidents if incident.id == incident_id), None)

    async def _find_incident_by_name(self, query: PlaceQuery, scope: RequestScope) -> Incident | None:
        """Return the one alert of what is no app: `ingress/old`, `old`, `node/worker-1`."""
        states = await asyncio.gather(*(self._alerts.get_state(cluster) for cluster in scope.clusters))
        named = [
            incident
            for state in states
            for incident in state.incidents
            if str(query.app) in (incident.subject.label, incident.subject.label.partition("/")[2])
        ]
        if not named:
            return None
        place = (await resolve_target(replace(query, app=None), scope)).place
        found = [incident for incident in named if incident.subject.place in (place, Place(place.cluster, ""))]
        return found[0] if len(found) == 1 else None

    def _build_unknown_word_error(self, error: UnknownApp) -> UsageError:
        """Return the answer to a word that is neither a command nor an app."""
        usage_error = self.parser.explain_unknown_word(error.name, error.known_names)
        if not error.may_be_hidden:
            return usage_error
        message = " ".join(
            filter(
                None,
                (f"There is no command `{error.name}`.", format_did_you_mean(usage_error.suggestions), error.message),
            )
        )
        return UsageError(message, hint=error.hint, suggestions=usage_error.suggestions, choices=usage_error.choices)


def _get_named_app(parsed: Parsed) -> object:
    """The app that a line names; some commands take none, for some it is optional, or one of several things."""
    return getattr(parsed.args, "app", None)
