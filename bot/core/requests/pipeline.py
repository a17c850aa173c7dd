"""The path of every request: parse it, identify the person, find the place, ask the policy, then answer or act.

Front ends pass in a `Request` and show the replies; they decide nothing. Every request gets exactly one ending.
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import timedelta
from functools import partial
from typing import Final, assert_never

from bot.core.actions.action_request import ActionRequest
from bot.core.actions.decisions import Decisions
from bot.core.actions.executor import Executor
from bot.core.actions.replies import bug_reply, error_reply
from bot.core.actions.runner import ActionRunner
from bot.core.actions.submit import ActionSubmitter, ResumeContext
from bot.core.apps import app_name
from bot.core.args import ClusterArgs
from bot.core.clock import Clock
from bot.core.cluster import Clusters
from bot.core.command import Action, CommandRegistry, Context, Decision, DecisionArgs, Query
from bot.core.errors import (
    Ambiguous,
    Forbidden,
    HelpWanted,
    Judge,
    NotFound,
    SteersmanError,
    StoreUnavailable,
    Superseded,
    TimedOut,
    UsageError,
)
from bot.core.ledger import ActionRecord, Record, State
from bot.core.masking import redact_line
from bot.core.parsing.command_parser import Parsed
from bot.core.parsing.free_text.ignored_options import note_ignored
from bot.core.parsing.help import command_help
from bot.core.people import Actor, Directory, TimelyDirectory
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.reply import SECRET_FORM, Button, Buttons
from bot.core.request import Conversation, Request
from bot.core.requests.interpreter import RequestInterpreter
from bot.core.requests.partial_answers import run_query
from bot.core.requests.suggestions import SuggestionCheck, keep_dry_run
from bot.core.requests.typed_secrets import cut_unjudged, refuse_redacted, refuse_secret, refuse_typed_secret
from bot.core.requests.visible_ledger import restrict_ledger
from bot.core.resolving.corrections import with_hinted
from bot.core.responder import Responder
from bot.core.rollouts.watcher import Limits as FollowLimits
from bot.core.services import WritableServices

_TAKEN_AT_ONCE: Final = 20


@dataclass(frozen=True, slots=True)
class Limits:
    """Time limits for answering a request, for tab completion, and for following a rollout."""

    answer: timedelta = timedelta(seconds=60)
    completion: timedelta = timedelta(seconds=1)
    follow: FollowLimits = field(default_factory=FollowLimits)


class Pipeline:
    """Reads, identifies, resolves and judges; queries are answered here, actions are handed to `ActionSubmitter`.

    `policy` gives the one in force: the directory is asked for a person before they are judged, and may change it.
    `report` is given the reference and the exception of a bug: the person sees only the reference.
    """

    def __init__(
        self,
        *,
        registry: CommandRegistry,
        policy: Callable[[], Policy],
        directory: Directory,
        clusters: Clusters,
        services: WritableServices,
        clock: Clock,
        new_id: Callable[[], str],
        new_audit_id: Callable[[], str],
        report: Callable[[str, Exception], None],
        prefix: str = "/k8s",
        limits: Limits = Limits(),
    ) -> None:
        self._registry = registry
        self._policy = policy
        self._directory = TimelyDirectory(directory, limits.answer)
        self._clusters = clusters
        self._ledger = ledger = services.ledger
        self._clock = clock
        self._new_id = new_id
        self._report = report
        self._prefix = prefix
        self._limits = limits
        self._taking: set[asyncio.Task[None]] = set()
        executor = Executor(clusters, services.locks, services.subscriptions, services.alerts, clock)
        self._carrier = ActionRunner(
            ledger, executor, clock, limits.follow, report, production=lambda cluster: policy().production(cluster)
        )
        self._actions = ActionSubmitter(
            policy,
            ledger,
            executor,
            services.locks,
            clock,
            new_id,
            new_audit_id,
            self._carrier,
            plan_within=limits.answer,
        )
        self._understanding = RequestInterpreter(
            registry, policy, self._directory, clusters, services, clock, prefix=prefix, within=limits.answer
        )
        self._decisions = Decisions(policy, ledger, clock, self._actions, self._recall, self._command_of)

    async def handle(self, request: Request, to: Conversation) -> bool:
        """Answer one request; an error is an answer, and a bug shows only its reference.

        Return False if it was not answered: the store is unavailable, or another process took the request over.
        """
        voice = Responder(request.id, request.channel, request.actor_id, to, self._ledger)
        try:
            self.screen(request)
            await self._answer(request, voice)
        except Superseded:
            return False
        except StoreUnavailable as error:
            await voice.reply_privately(error_reply(error))
            return False
        except HelpWanted as wish:
            await voice.reply_privately(command_help(self._registry, wish.command, self._prefix))
        except SteersmanError as error:
            await voice.reply_privately(error_reply(error))
        except TimeoutError:
            hint = "The cluster may be slow or down. Try again in a moment; `status` shows the state of an app."
            await voice.reply_privately(error_reply(TimedOut("This took too long, so I stopped waiting.", hint=hint)))
        except Exception as bug:  # noqa: BLE001 - the last fence: whatever broke, the person is answered
            reference = self._new_id()
            self._report(reference, bug)
            await voice.reply_privately(bug_reply(reference))
        return True

    def screen(self, request: Request) -> None:
        """Raise Refused for a typed line with the value of a Secret."""
        if not request.button:
            refuse_typed_secret(self._understanding.grammar, request.text)

    async def settled(self, request_id: str) -> None:
        """Wait until the follow that a request began is stuck or has ended; at once where there is none."""
        await self._carrier.settled(request_id)

    async def keep(self, to: Conversation) -> None:
        """Renew the leases of running work, continue abandoned work, and end what waited too long.

        To be called again and again, several times within a lease. Raises StoreUnavailable.
        """
        await self._ledger.renew(self._carrier.at_work)
        for record in await self._ledger.orphans(_TAKEN_AT_ONCE):
            task = asyncio.create_task(self._take_up(record, to), name=f"take up {record.id}")
            self._taking.add(task)
            task.add_done_callback(self._taking.discard)
        for record in await self._ledger.overdue(_TAKEN_AT_ONCE):
            await self._decisions.expire(record, self._voice_of(record, to))

    async def close(self) -> None:
        for task in self._taking:
            task.cancel()
        await asyncio.gather(*self._taking, return_exceptions=True)
        await self._carrier.close()

    async def complete(self, actor_id: str, channel: str, text: str) -> tuple[str, ...]:
        """Return completions of the last word: commands, options, and the apps of the channel's place."""
        words = list(self._understanding.grammar.complete(text))
        typed = "" if not text or text[-1].isspace() else text.split()[-1]
        place = self._policy().default_place(channel)
        if place is None or typed.startswith("-") or (len(text.split()) <= 1 and typed):
            return tuple(words)
        try:
            async with asyncio.timeout(self._limits.completion.total_seconds()):
                actor = await self._directory.person(actor_id)
                identity = await self._directory.identity(actor, place.cluster)
                reader = self._clusters.reader(place.cluster, identity, self._policy().reach(actor, place.cluster))
                names = {app_name(workload) for workload in await reader.workloads.list(place.namespace)}
        except (SteersmanError, TimeoutError):
            return tuple(words)
        return tuple(dict.fromkeys([*words, *sorted(name for name in names if name.startswith(typed))]))

    async def _answer(self, request: Request, voice: Responder) -> None:
        # What is refused is recorded with as much as is known by then.
        actor, place, topic = Actor(request.actor_id, request.actor_id), Place("", ""), None
        line = f"the button {request.button}" if request.button else redact_line(request.text)
        try:
            actor = await self._directory.person(request.actor_id)
            await refuse_redacted(self._understanding, request, actor)
            said = await self._understanding.said(request)
            refuse_secret(said.line)  # with the answer to a form
            line = said.line
            _let_press(actor, said)
            topic = await self._understanding.topic(request)
            parsed = await self._understanding.parsed(line, actor, request, topic)
            match parsed.command:
                case Decision() as decision:
                    actor = await self._directory.person(request.actor_id, fresh=True)
                    if not isinstance(parsed.args, DecisionArgs):
                        raise TypeError(f"{decision.name} must take the id of an action")
                    args, value = parsed.args, request.text if said.form == SECRET_FORM else None
                    if not request.button:  # who presses a button has seen the card
                        visible = restrict_ledger(self._ledger, self._policy(), actor, self._registry)
                        await visible.require_decidable(args.id)
                    await self._decisions.decide(decision.verdict, args.id, args.reason, actor, voice, value)
                case Query() | Action() as command:
                    parsed, context = await self._understanding.resolve(parsed, actor, request, line, topic)
                    if not isinstance(parsed.command, Decision):  # the line may mean another command than it seemed
                        command = parsed.command
                    place = context.place
                    voice = replace(voice, notes=note_ignored(self._understanding.grammar.words(line), parsed))
                    await self._run(command, parsed, context, request, voice, openly=said.open)
                case other:
                    assert_never(other)
        except Forbidden as error:
            where = Place(*error.at) if any(error.at) else place
            now, policy = self._clock.now(), self._policy().version
            reply = error_reply(error)
            denied = Record(now, "DENIED", "", actor, "", cut_unjudged(line), where, reply.headline, policy=policy)
            message = await voice.message(reply, private=True)
            await self._ledger.note(denied, request.id, (message,))
            await voice.deliver(message)
        except (Ambiguous, NotFound, UsageError) as error:
            keep_dry_run(self._understanding.grammar, line, error)
            raise await self._checked(error, actor, request, topic.place if topic else None) from None

    async def _checked(
        self, error: SteersmanError, actor: Actor, request: Request, thread: Place | None
    ) -> SteersmanError:
        """Return the error with only those buttons that would work for this person."""
        context = partial(
            self._understanding.context, actor=actor, channel=request.channel, now=self._clock.now(), thread=thread
        )
        return await SuggestionCheck(self._understanding.grammar, context).checked(error)

    async def _run(
        self,
        command: Query | Action,
        parsed: Parsed,
        context: Context,
        request: Request,
        voice: Responder,
        *,
        openly: bool,
    ) -> None:
        """Answer at a known place. Errors name that place."""
        try:
            match command:
                case Query():
                    async with asyncio.timeout(self._limits.answer.total_seconds()):
                        reach = self._policy().reach(context.actor, context.place.cluster, command)
                        reply = await run_query(command, context, parsed.args, reach)
                    placed = replace(reply, place=reply.place or str(context.place))
                    if openly:
                        await voice(placed)
                        return
                    line = parsed.line_at(context.place.cluster, context.place.namespace)
                    await voice.reply_privately(placed.plus(_share(line)) if request.among else placed)
                case Action():
                    await self._actions.begin(
                        ActionRequest(request.id, request.channel, command, parsed, context), voice
                    )
        except (Forbidden, StoreUnavailable, Superseded):
            raise  # the caller records denials and handles the others
        except SteersmanError as error:
            shown = error
            if not error.choices:  # a command's own choices name what it has just read
                with_hinted(self._understanding.grammar, parsed, error)
                shown = await self._checked(error, context.actor, request, context.place if context.namespace else None)
            await voice.reply_privately(
                error_reply(shown, context.place if isinstance(parsed.args, ClusterArgs) else None)
            )

    async def _recall(self, record: ActionRecord, request_id: str) -> ActionRequest:
        """Interpret an action's line again with the requester's current rights, but at the action's original time.

        Planning twice must give one fingerprint.
        """
        parsed = self._understanding.grammar.parse(record.line)
        actor = await self._directory.person(record.actor.id, fresh=True)
        context = await self._understanding.context(parsed, actor, record.channel, record.created)
        return ActionRequest(request_id, record.channel, self._command_of(record), parsed, context)

    def _command_of(self, record: ActionRecord) -> Action:
        command = self._understanding.grammar.parse(record.line).command
        if not isinstance(command, Action):
            raise TypeError(f"{command.name} is no action")
        return command

    async def _take_up(self, record: ActionRecord, to: Conversation) -> None:
        try:
            await self._actions.resume(record, self._standing, self._voice_of(record, to))
        except (StoreUnavailable, Superseded):
            return  # its lease runs out again, and another process can take it
        except Exception as bug:  # noqa: BLE001 - one action that cannot be taken up stops no other
            self._report(record.id, bug)
            with suppress(SteersmanError):  # it may have ended, or been taken over
                await self._carrier.end(record, State.UNKNOWN, "broke while it was taken up")

    async def _standing(self, record: ActionRecord) -> ResumeContext:
        """Look up the requester's current identity. Raises Forbidden if they are no longer known."""
        command = self._command_of(record)
        actor = await self._directory.person(record.actor.id)
        identity = await self._directory.identity(actor, record.place.cluster)
        reach = self._policy().reach(actor, record.place.cluster, command)
        return ResumeContext(identity, self._clusters.reader(record.place.cluster, identity, reach), command)

    def _voice_of(self, record: ActionRecord, to: Conversation) -> Responder:
        return Responder(record.request, record.channel, record.actor.id, to, self._ledger, record.actor.name)


def _let_press(actor: Actor, button: Button) -> None:
    if button.only and button.only != actor.id:
        raise Forbidden("This button is for the person who asked.", judge=Judge.POLICY)


def _share(line: str) -> Buttons:
    return Buttons((Button("Share", line, open=True),))
