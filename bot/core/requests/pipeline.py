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
from bot.core.actions.decisions import DecisionHandler
from bot.core.actions.executor import Executor
from bot.core.actions.replies import build_bug_reply, build_error_reply
from bot.core.actions.runner import ActionRunner
from bot.core.actions.submitter import ActionSubmitter, ResumeContext
from bot.core.apps import get_app_name
from bot.core.args import ClusterArgs
from bot.core.clock import Clock
from bot.core.cluster import Clusters
from bot.core.command import Action, CommandRegistry, Context, Decision, DecisionArgs, Query
from bot.core.errors import (
    Ambiguous,
    Forbidden,
    HelpWanted,
    NotFound,
    RefusedBy,
    SteersmanError,
    StoreUnavailable,
    Superseded,
    TimedOut,
    UsageError,
)
from bot.core.following.rollout_watcher import FollowLimits
from bot.core.inbox import Conversation, Request
from bot.core.ledger import ActionRecord, ActionState, AuditRecord
from bot.core.masking import redact_line
from bot.core.parsing.command_parser import Parsed
from bot.core.parsing.free_text.ignored_options import describe_ignored_options
from bot.core.parsing.help import build_command_help
from bot.core.people import Actor, Directory, NotAdmitted, TimeoutDirectory
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.reply import SECRET_FORM, Button, Buttons, Reply
from bot.core.requests.form_assistant import FormAssistant
from bot.core.requests.form_offers import FailedLine, FormOffers
from bot.core.requests.interpreter import RequestInterpreter, ThreadTopic
from bot.core.requests.partial_answers import run_query
from bot.core.requests.suggestions import SuggestionCheck, keep_dry_run
from bot.core.requests.typed_secrets import mask_unnamed_value, refuse_redacted, refuse_secret, refuse_typed_secret
from bot.core.requests.visible_ledger import restrict_ledger
from bot.core.resolving.corrections import add_hinted_choice
from bot.core.responder import Responder
from bot.core.services import WritableServices

_MAINTENANCE_BATCH: Final = 20


@dataclass(frozen=True, slots=True)
class PipelineLimits:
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
        limits: PipelineLimits = PipelineLimits(),
    ) -> None:
        self._registry = registry
        self._policy = policy
        self._directory = TimeoutDirectory(directory, limits.answer)
        self._clusters = clusters
        self._ledger = ledger = services.ledger
        self._clock = clock
        self._new_id = new_id
        self._report = report
        self._prefix = prefix
        self._limits = limits
        self._resume_tasks: set[asyncio.Task[None]] = set()
        executor = Executor(clusters, services.locks, services.subscriptions, services.alerts, clock)
        self._runner = ActionRunner(
            ledger,
            executor,
            clock,
            limits.follow,
            report,
            is_production=lambda cluster: policy().is_production(cluster),
        )
        self._submitter = ActionSubmitter(
            policy,
            ledger,
            executor,
            services.locks,
            clock,
            new_id,
            new_audit_id,
            self._runner,
            plan_timeout=limits.answer,
        )
        self._interpreter = RequestInterpreter(
            registry, policy, self._directory, clusters, services, clock, prefix=prefix, timeout=limits.answer
        )
        self._form_offers = FormOffers(self._interpreter.parser)
        self.forms = FormAssistant(self._interpreter.parser, policy, self._directory, clusters)
        self._decisions = DecisionHandler(
            policy, ledger, clock, self._submitter, self._rebuild_request, self._find_command, self._directory
        )

    async def handle(self, request: Request, conversation: Conversation) -> bool:
        """Answer one request; an error is an answer, and a bug shows only its reference.

        Return False if it was not answered: the store is unavailable, or another process took the request over.
        """
        responder = Responder(request.id, request.channel, request.actor_id, conversation, self._ledger)
        try:
            self.reject_typed_secret(request)
            await self._answer_request(request, responder)
        except Superseded:
            return False
        except StoreUnavailable as error:
            await responder.reply_privately(build_error_reply(error))
            return False
        except HelpWanted as help_request:
            await responder.reply_privately(build_command_help(self._registry, help_request.command, self._prefix))
        except SteersmanError as error:
            await responder.reply_privately(build_error_reply(error))
        except TimeoutError:
            hint = "The cluster may be slow or down. Try again in a moment; `status` shows the state of an app."
            await responder.reply_privately(
                build_error_reply(TimedOut("This took too long, so I stopped waiting.", hint=hint))
            )
        except Exception as bug:  # noqa: BLE001 - the last fence: whatever broke, the person is answered
            reference = self._new_id()
            self._report(reference, bug)
            await responder.reply_privately(build_bug_reply(reference))
        return True

    def reject_typed_secret(self, request: Request) -> None:
        """Raise Refused for a typed line with the value of a Secret."""
        if not request.button:
            refuse_typed_secret(self._interpreter.parser, request.text)

    async def wait_until_settled(self, request_id: str) -> None:
        """Wait until the follow that a request began is stuck or has ended; at once where there is none."""
        await self._runner.wait_until_settled(request_id)

    async def run_maintenance(self, conversation: Conversation) -> None:
        """Renew the leases of running work, continue abandoned work, and end what waited too long.

        To be called again and again, several times within a lease. Raises StoreUnavailable.
        """
        await self._ledger.renew_leases(self._runner.active_ids)
        for record in await self._ledger.claim_orphans(_MAINTENANCE_BATCH):
            task = asyncio.create_task(self._resume_orphan(record, conversation), name=f"take up {record.id}")
            self._resume_tasks.add(task)
            task.add_done_callback(self._resume_tasks.discard)
        for record in await self._ledger.list_overdue(_MAINTENANCE_BATCH):
            await self._decisions.expire(record, self._build_responder(record, conversation))

    async def close(self) -> None:
        for task in self._resume_tasks:
            task.cancel()
        await asyncio.gather(*self._resume_tasks, return_exceptions=True)
        await self.forms.close()
        await self._runner.close()

    async def complete(self, actor_id: str, channel: str, text: str) -> tuple[str, ...]:
        """Return completions of the last word: commands, options, and the apps of the channel's place."""
        words = list(self._interpreter.parser.complete(text))
        typed = "" if not text or text[-1].isspace() else text.split()[-1]
        place = self._policy().find_default_place(channel)
        if place is None or typed.startswith("-") or (len(text.split()) <= 1 and typed):
            return tuple(words)
        try:
            async with asyncio.timeout(self._limits.completion.total_seconds()):
                actor = await self._directory.get_person(actor_id)
                identity = await self._directory.get_identity(actor, place.cluster)
                reader = self._clusters.get_reader(
                    place.cluster, identity, self._policy().find_visible_namespaces(actor, place.cluster)
                )
                names = {get_app_name(workload) for workload in await reader.workloads.list(place.namespace)}
        except (SteersmanError, TimeoutError):
            return tuple(words)
        return tuple(dict.fromkeys([*words, *sorted(name for name in names if name.startswith(typed))]))

    async def _answer_request(self, request: Request, responder: Responder) -> None:
        # What is refused is recorded with as much as is known by then.
        actor, place, topic = Actor(request.actor_id, request.actor_id), Place("", ""), None
        line = f"the button {request.button}" if request.button else redact_line(request.text)
        try:
            actor = await self._directory.get_person(request.actor_id)
            await refuse_redacted(self._interpreter, request, actor)
            button = await self._interpreter.resolve_button(request)
            refuse_secret(button.line)  # with the answer to a form
            line = button.line
            _check_may_press(actor, button)
            topic = await self._interpreter.find_topic(request)
            parsed = await self._interpreter.parse_line(line, actor, request, topic)
            match parsed.command:
                case Decision() as decision:
                    actor = await self._directory.get_decider(request.actor_id)
                    if not isinstance(parsed.args, DecisionArgs):
                        raise TypeError(f"{decision.name} must take the id of an action")
                    args, value = parsed.args, request.text if button.form == SECRET_FORM else None
                    if not request.button:  # who presses a button has seen the card
                        visible = restrict_ledger(self._ledger, self._policy(), actor, self._registry)
                        await visible.require_decidable(args.id)
                    await self._decisions.decide(decision.kind, args.id, args.reason, actor, responder, value)
                case Query() | Action() as command:
                    parsed, context = await self._interpreter.resolve(parsed, actor, request, line, topic)
                    if not isinstance(parsed.command, Decision):  # the line may mean another command than it seemed
                        command = parsed.command
                    place = context.place
                    responder = replace(
                        responder, notes=describe_ignored_options(self._interpreter.parser.split_words(line), parsed)
                    )
                    await self._run_command(command, parsed, context, request, responder, is_public=button.open)
                case other:
                    assert_never(other)
        except Forbidden as error:
            if isinstance(error, NotAdmitted) and error.actor.id == actor.id:
                actor = error.actor
                with suppress(NotFound):
                    line = redact_line((await self._ledger.get_button(request.button)).line) if request.button else line
            refused_place = Place(*error.at) if any(error.at) else place
            now, policy = self._clock.now(), self._policy().version
            reply = build_error_reply(error)
            audit_record = AuditRecord(
                now, "DENIED", "", actor, "", mask_unnamed_value(line), refused_place, reply.headline, policy=policy
            )
            message = await responder.build_message(reply, private=True)
            await self._ledger.append_record(audit_record, request.id, (message,))
            await responder.deliver(message)
        except (Ambiguous, NotFound, UsageError) as error:
            keep_dry_run(self._interpreter.parser, line, error)
            checked_error = await self._filter_suggestions(error, actor, request, topic.place if topic else None)
            await responder.reply_privately(await self._explain_error(checked_error, line, actor, request, topic))

    async def _explain_error(
        self,
        error: SteersmanError,
        line: str,
        actor: Actor,
        request: Request,
        topic: ThreadTopic | None,
        place: Place | None = None,
    ) -> Reply:
        """Return the reply to an error. After a typed line it may offer a form, or the nearest commands."""
        if request.button or request.attachment:
            return build_error_reply(error, place)
        thread = topic.place if topic else None
        failed_line = FailedLine(
            line,
            error,
            may_use=lambda command: bool(self._policy().list_clusters(actor, command)),
            fetch_names=partial(self._interpreter.fetch_known_names, actor, request, topic),
            check=self._build_suggestion_check(actor, request, thread),
            thread=thread,
        )
        return await self._form_offers.build_reply(failed_line, place)

    async def _filter_suggestions(
        self, error: SteersmanError, actor: Actor, request: Request, thread: Place | None
    ) -> SteersmanError:
        """Return the error with only those buttons that would work for this person."""
        return await self._build_suggestion_check(actor, request, thread).filter_choices(error)

    def _build_suggestion_check(self, actor: Actor, request: Request, thread: Place | None) -> SuggestionCheck:
        context = partial(
            self._interpreter.build_context, actor=actor, channel=request.channel, now=self._clock.now(), thread=thread
        )
        return SuggestionCheck(self._interpreter.parser, context)

    async def _run_command(
        self,
        command: Query | Action,
        parsed: Parsed,
        context: Context,
        request: Request,
        responder: Responder,
        *,
        is_public: bool,
    ) -> None:
        """Answer at a known place. Errors name that place."""
        try:
            match command:
                case Query():
                    async with asyncio.timeout(self._limits.answer.total_seconds()):
                        visible_namespaces = self._policy().find_visible_namespaces(
                            context.actor, context.place.cluster, command
                        )
                        reply = await run_query(command, context, parsed.args, visible_namespaces)
                    # Without a default place, a command that takes none (`help`) got just any cluster.
                    has_place = isinstance(parsed.args, ClusterArgs) or context.place.namespace
                    placed_reply = replace(reply, place=reply.place or (str(context.place) if has_place else ""))
                    if is_public:
                        await responder(placed_reply)
                        return
                    line = parsed.format_line_at(context.place.cluster, context.place.namespace)
                    await responder.reply_privately(
                        placed_reply.plus(_build_share_button(line)) if request.is_shared else placed_reply
                    )
                case Action():
                    await self._submitter.submit(
                        ActionRequest(request.id, request.channel, command, parsed, context), responder
                    )
        except (Forbidden, StoreUnavailable, Superseded):
            raise  # the caller records denials and handles the others
        except SteersmanError as error:
            reported_error = error
            if not error.choices:  # a command's own choices name what it has just read
                add_hinted_choice(self._interpreter.parser, parsed, error)
                reported_error = await self._filter_suggestions(
                    error, context.actor, request, context.place if context.namespace else None
                )
            place = context.place if isinstance(parsed.args, ClusterArgs) else None
            line = (
                request.text
                if isinstance(command, Query)
                else parsed.format_line_at(context.place.cluster, context.place.namespace)
            )
            await responder.reply_privately(
                await self._explain_error(reported_error, line, context.actor, request, None, place)
            )

    async def _rebuild_request(self, record: ActionRecord, request_id: str) -> ActionRequest:
        """Interpret an action's line again with the requester's current rights, but at the action's original time.

        Planning twice must give one fingerprint.
        """
        parsed = self._interpreter.parser.parse(record.line)
        actor = await self._directory.get_person(record.actor.id, fresh=True)
        context = await self._interpreter.build_context(parsed, actor, record.channel, record.created)
        return ActionRequest(request_id, record.channel, self._find_command(record), parsed, context)

    def _find_command(self, record: ActionRecord) -> Action:
        command = self._interpreter.parser.parse(record.line).command
        if not isinstance(command, Action):
            raise TypeError(f"{command.name} is no action")
        return command

    async def _resume_orphan(self, record: ActionRecord, conversation: Conversation) -> None:
        try:
            await self._submitter.resume(record, self._load_resume_context, self._build_responder(record, conversation))
        except (StoreUnavailable, Superseded):
            return  # its lease runs out again, and another process can take it
        except Exception as bug:  # noqa: BLE001 - one action that cannot be taken up stops no other
            self._report(record.id, bug)
            with suppress(SteersmanError):  # it may have ended, or been taken over
                await self._runner.end_action(record, ActionState.UNKNOWN, "broke while it was taken up")

    async def _load_resume_context(self, record: ActionRecord) -> ResumeContext:
        """Look up the requester's current identity. Raises Forbidden if they are no longer known."""
        command = self._find_command(record)
        actor = await self._directory.get_person(record.actor.id)
        identity = await self._directory.get_identity(actor, record.place.cluster)
        visible_namespaces = self._policy().find_visible_namespaces(actor, record.place.cluster, command)
        return ResumeContext(
            identity, self._clusters.get_reader(record.place.cluster, identity, visible_namespaces), command
        )

    def _build_responder(self, record: ActionRecord, conversation: Conversation) -> Responder:
        return Responder(record.request, record.channel, record.actor.id, conversation, self._ledger, record.actor.name)


def _check_may_press(actor: Actor, button: Button) -> None:
    if button.only and button.only != actor.id:
        raise Forbidden("This button is for the person who asked.", refused_by=RefusedBy.POLICY)


def _build_share_button(line: str) -> Buttons:
    return Buttons((Button("Share", line, open=True),))
