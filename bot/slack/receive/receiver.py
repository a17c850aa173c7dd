"""Receive from Slack: check each payload, store it, and only then acknowledge it. It is processed afterwards.

Used for both sockets and HTTP. It never raises: every failure becomes a short reply. Responses that cannot wait for the
outbox (opening a form, text in the acknowledgement) are sent directly.
"""

import asyncio
import re
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from typing import Final, Protocol, TypeAlias, assert_never

from bot.core.errors import NotFound, SteersmanError, StoreUnavailable, UsageError
from bot.core.inbox import Request
from bot.core.json_values import Json
from bot.core.parsing.forms import Suggestions
from bot.core.reply import COMMAND_FORM, MANIFESTS_FORM, SECRET_FORM, Button
from bot.core.requests.form_answers import check_form_answer, takes_attachment
from bot.slack.api_client import SlackRefusal
from bot.slack.metrics import SlackMetrics
from bot.slack.receive.command_forms import CommandModals
from bot.slack.receive.payloads import (
    ButtonPressed,
    CommandFormSubmitted,
    FormSubmitted,
    HomeOpened,
    Incoming,
    OptionsWanted,
    SharingChanged,
    ShortcutUsed,
    TextSent,
    Uninstalled,
    UnknownInteraction,
    encode_form_metadata,
)
from bot.slack.receive.workspace_check import WorkspaceCheck
from bot.slack.render import limits
from bot.slack.render.blocks import build_plain_text
from bot.slack.render.escape import Mrkdwn, escape_text
from bot.slack.render.views import build_form, with_file_input
from bot.slack.route import Route, Source
from bot.slack.send.destination import is_direct

_ACK_TIMEOUT: Final = 2.5  # seconds: Slack shows a failure of its own after three
_DRAIN_TIMEOUT: Final = 2.5
_MAX_IN_FLIGHT: Final = 5_000
_MAX_SHORTCUT_ANSWERS: Final = 3
_MAX_REPLY_LENGTH: Final = 1_000  # characters
_DRAFT: Final = re.compile(r"(?:--|[\u2013\u2014])draft[ =]([^\s`]+)")  # phones make a dash of two hyphens
"""The button whose text comes back as a file, as `render/long_drafts.py` wrote it."""
_BAD_VIEW_CODES: Final = frozenset({"invalid_arguments", "invalid_blocks", "missing_scope"})
_OVERLOADED_TEXT: Final = "I am overloaded and did not accept this command. Try again in a moment."
_EXPIRED_TEXT: Final = "This button or form has expired or is unknown. Type the command instead."


class ReceiverBackend(Protocol):
    """What the receiver needs from the backend."""

    async def accept(self, *requests: Request) -> Sequence[Request]:
        """Store incoming requests. Raises StoreUnavailable."""
        ...

    async def find_thread_key(self, channel: str, thread: str) -> str:
        """Return the key of our message that a thread belongs to, "" for other messages. Raises StoreUnavailable."""
        ...

    async def get_button(self, button_id: str) -> Button:
        """What was stored. Raises NotFound, StoreUnavailable."""
        ...

    async def suggest_why_lines(self, actor_id: str, channel: str, message: str) -> Suggestions:
        """Return a `why` line for each of the person's apps that a message names. Slow clusters are left out."""
        ...


class ImmediateReplies(Protocol):
    """Calls to Slack that bypass the outbox. All raise SteersmanError."""

    async def post_ephemeral(self, route: Route, text: Mrkdwn) -> None:
        """Send a short private reply where the person wrote."""
        ...

    async def open_form(self, trigger: str, view: Json) -> None: ...

    async def read_file(self, address: str) -> str:
        """The text of a sent file."""
        ...


Acknowledgement: TypeAlias = Json | None
"""What Slack is told within the acknowledgement; mostly nothing."""


class SlackReceiver:
    """Receives from any number of sockets and HTTP requests at once.

    `prefix` is the slash command. `publish_home` publishes a person's Home tab; `on_uninstalled` is called when the app
    was taken out of the workspace; `report` is given a reference and a bug. `can_read_files`: the app has the scope
    files:read, without which Slack refuses a form that takes a file.
    """

    def __init__(
        self,
        workspace_check: WorkspaceCheck,
        backend: ReceiverBackend,
        immediate_replies: ImmediateReplies,
        metrics: SlackMetrics,
        *,
        modals: CommandModals,
        prefix: str,
        publish_home: Callable[[str], Awaitable[None]],
        on_uninstalled: Callable[[], None],
        report: Callable[[str, Exception], None],
        can_read_files: bool = True,
    ) -> None:
        self._workspace_check = workspace_check
        self._backend = backend
        self._immediate_replies = immediate_replies
        self._metrics = metrics
        self._prefix = prefix
        self._publish_home = publish_home
        self._on_uninstalled = on_uninstalled
        self._report = report
        self._offers_file_input = can_read_files
        self._modals = modals
        self._in_flight = 0
        self._background_tasks: set[asyncio.Task[None]] = set()

    async def receive(self, incoming: Incoming) -> Acknowledgement:
        """Handle one payload, and return the acknowledgement to send at once."""
        started_at = asyncio.get_running_loop().time()
        self._in_flight += 1
        try:
            outcome, acknowledgement = await self._check_and_dispatch(incoming)
        finally:
            self._in_flight -= 1
        self._metrics.received.labels(incoming.route.source.value, outcome).inc()
        self._metrics.ready_to_acknowledge.observe(asyncio.get_running_loop().time() - started_at)
        return acknowledgement

    async def drain_replies(self) -> None:
        """Wait briefly for background replies to be sent."""
        if self._background_tasks:
            await asyncio.wait(self._background_tasks, timeout=_DRAIN_TIMEOUT)
        for task in self._background_tasks:
            task.cancel()

    async def _check_and_dispatch(self, incoming: Incoming) -> tuple[str, Acknowledgement]:
        if not self._workspace_check.is_from_workspace(incoming):
            return "foreign", self._refuse_outsider(incoming)
        if self._in_flight > _MAX_IN_FLIGHT:
            return "refused", self._reply_privately(incoming, _OVERLOADED_TEXT)
        try:
            async with asyncio.timeout(_ACK_TIMEOUT):
                return "taken", await self._dispatch_event(incoming)
        except StoreUnavailable as error:
            return "failed", self._reply_privately(incoming, f"I could not accept this: {error.message} {error.hint}")
        except SteersmanError as error:
            return "refused", self._reply_privately(incoming, f"{error.message} {error.hint}")
        except TimeoutError:
            reply_text = "I could not save this in time. If no answer comes within a minute, send it again."
            return "failed", self._reply_privately(incoming, reply_text)
        except Exception as bug:  # noqa: BLE001 - the last fence: whatever broke, the person is told
            self._report(incoming.key, bug)
            reply_text = f"An internal error stopped this command. My log has it under {incoming.key}."
            return "failed", self._reply_privately(incoming, reply_text)

    async def _dispatch_event(self, incoming: Incoming) -> Acknowledgement:
        route, event = incoming.route, incoming.event
        match event:
            case SharingChanged():
                self._workspace_check.forget_channel(route.channel)
                return None
            case Uninstalled():
                self._on_uninstalled()
                return None
            case HomeOpened():
                self._send_in_background(incoming, self._publish_home(route.user))
                return None
            case UnknownInteraction():
                return self._reply_privately(incoming, _EXPIRED_TEXT)
            case OptionsWanted():  # only the person sees them, so the channel is not checked
                return await self._modals.list_options(await self._get_command_button(event.button), route, event)
            case TextSent() | ButtonPressed() | FormSubmitted() | CommandFormSubmitted() | ShortcutUsed():
                await self._workspace_check.refuse_early(incoming)
            case other:
                assert_never(other)
        match event:
            case TextSent(text, file):
                await self._accept_text(incoming, text, file)
            case ButtonPressed(button, trigger):
                form_button = await self._find_form_button(button)
                if form_button and (
                    form_button.form != SECRET_FORM or form_button.only == route.user
                ):  # others are refused before they type
                    self._send_in_background(incoming, self._open_form(form_button, trigger, route))
                    return None
                await self._store_request(incoming, button=button)
            case FormSubmitted():
                return await self._accept_form(incoming, event)
            case CommandFormSubmitted():
                return await self._accept_command_form(incoming, event)
            case ShortcutUsed(text):
                return await self._accept_shortcut(incoming, text)
            case other_event:
                assert_never(other_event)
        return None

    async def _accept_text(self, incoming: Incoming, text: str, file: str) -> None:
        if file and takes_attachment(text):
            await self._store_request(incoming, text=text, file=file)
        elif file and (draft := _DRAFT.search(text)):
            await self._store_request(incoming, button=draft[1], file=file)
        else:
            await self._store_request(incoming, text=text)

    async def _accept_shortcut(self, incoming: Incoming, message: str) -> Acknowledgement:
        """Ask `why` of each app and place that a message names. Beyond the first few, say what to type."""
        found = await self._backend.suggest_why_lines(incoming.route.user, incoming.route.channel, message)
        lines = [suggestion.value for suggestion in found.values]
        if not lines:
            unread = f" I got no answer from {', '.join(found.unread)}." if found.unread else ""
            hint = f"`{self._prefix} why` asks about one by name."
            return self._reply_privately(incoming, f"I find no app of yours in that message.{unread} {hint}")
        for number, line in enumerate(lines[:_MAX_SHORTCUT_ANSWERS]):
            key = f"{incoming.key}.{number}" if number else incoming.key
            await self._store_request(replace(incoming, key=key), text=line)
        if others := ", ".join(f"`{self._prefix} {line}`" for line in lines[_MAX_SHORTCUT_ANSWERS:]):
            return self._reply_privately(incoming, f"That message names more than I answer at once. Type {others}.")
        return None

    async def _accept_form(self, incoming: Incoming, submission: FormSubmitted) -> Acknowledgement:
        answer = submission.answer
        if submission.file and answer.strip():
            return _build_form_error(submission.input_name, "Send either text or a file, not both.")
        if submission.file:
            await self._store_request(incoming, button=submission.button, file=submission.file)
            return None
        if not answer.strip() and submission.input_name != MANIFESTS_FORM:
            return _build_form_error(submission.input_name, "A few words are needed here.")
        await self._validate_draft(submission.button, answer)
        await self._store_request(incoming, text=answer, button=submission.button)
        return None

    async def _accept_command_form(self, incoming: Incoming, submission: CommandFormSubmitted) -> Acknowledgement:
        """Store the form's line as a typed one, or keep the form open with the error at its field."""
        try:
            line = self._modals.compose_line(await self._get_command_button(submission.button), submission)
        except UsageError as error:
            if not error.field:
                raise
            return _build_form_error(error.field, f"{error.message} {error.hint}".replace("`", "").strip())
        await self._store_request(incoming, text=line)
        return None

    async def _get_command_button(self, button_id: str) -> Button:
        """Return the button of a command's form. Raises NotFound."""
        button = await self._find_form_button(button_id)
        if button is None or button.form != COMMAND_FORM:
            raise NotFound(_EXPIRED_TEXT)
        return button

    async def _store_request(self, incoming: Incoming, *, text: str = "", button: str = "", file: str = "") -> None:
        """Store a request. Its `file` is downloaded after the acknowledgement (`request_preparer.py`)."""
        route = replace(incoming.route, file=file)
        # A form shows all that its line means, so the thread adds no app or place.
        has_topic = route.thread and not isinstance(incoming.event, CommandFormSubmitted)
        thread_key = await self._backend.find_thread_key(route.channel, route.thread) if has_topic else ""
        request = Request(
            incoming.key,
            route.user,
            route.channel,
            text,
            button,
            route.to_json(),
            thread_key,
            is_shared=_is_shared_conversation(route),
        )
        await self._backend.accept(request)

    async def _validate_draft(self, button_id: str, answer: str) -> None:
        """Refuse an edited text that cannot be saved, while the form is still open. Raises Refused."""
        button = await self._find_form_button(button_id)
        if button is not None and button.draft is not None:
            await asyncio.to_thread(check_form_answer, button, answer)

    async def _find_form_button(self, button_id: str) -> Button | None:
        """Return the button if it opens a form. Unknown buttons are left to the pipeline."""
        try:
            button = await self._backend.get_button(button_id)
        except NotFound:
            return None
        return button if button.form else None

    async def _open_form(self, button: Button, trigger: str, route: Route) -> None:
        label = button.draft.name if button.draft else button.form.capitalize()
        takes_file = button.form == MANIFESTS_FORM and self._offers_file_input
        try:
            view = (
                self._modals.build_modal(button, route)
                if button.form == COMMAND_FORM
                else build_form(button, button.label, label, encode_form_metadata(button.id, route))
            )
            await self._immediate_replies.open_form(trigger, with_file_input(view) if takes_file else view)
        except SteersmanError as error:
            # A refused call may have used up the trigger, so the simpler form waits for the next press.
            if takes_file and isinstance(error, SlackRefusal) and error.code in _BAD_VIEW_CODES:
                self._offers_file_input = False
            other_way = f" Or type the command: `help {button.line}` shows how." if button.form == COMMAND_FORM else ""
            reply_text = f"The form did not open: {error.message.rstrip('.')}. Press the button again.{other_way}"
            await self._immediate_replies.post_ephemeral(route, escape_text(reply_text, _MAX_REPLY_LENGTH))

    def _refuse_outsider(self, incoming: Incoming) -> Acknowledgement:
        """Tell a person of another workspace so. The bot's token cannot answer an event of another installation."""
        if isinstance(incoming.event, HomeOpened | SharingChanged | Uninstalled):
            return None
        is_message = incoming.route.source in (Source.MENTION, Source.DIRECT)
        if is_message and not self._workspace_check.is_for_installation(incoming):
            return None
        name = self._workspace_check.workspace_name
        return self._reply_privately(
            incoming, f"I serve the people of {name} only, and you come from another workspace. Nothing was done."
        )

    def _reply_privately(self, incoming: Incoming, reply_text: str) -> Acknowledgement:
        """Reply privately: in the acknowledgement if Slack displays it, otherwise in a separate call."""
        route, event = incoming.route, incoming.event
        escaped_text = escape_text(reply_text.strip(), _MAX_REPLY_LENGTH)
        match event:
            case OptionsWanted():
                return {"options": []}
            case FormSubmitted(_, input_name, _) | CommandFormSubmitted(blocks=[input_name, *_]):
                return _build_form_error(input_name, reply_text.strip())
            case UnknownInteraction() | CommandFormSubmitted() if route.source is Source.FORM:
                return {"response_action": "update", "view": _build_notice_view(reply_text)}
        if route.source is Source.COMMAND:
            return {"response_type": "ephemeral", "text": escaped_text.source}
        self._send_in_background(incoming, self._immediate_replies.post_ephemeral(route, escaped_text))
        return None

    def _send_in_background(self, incoming: Incoming, send: Awaitable[None]) -> None:
        """Send in the background, without delaying the acknowledgement. Failures go to `report`."""

        async def send_and_report() -> None:
            try:
                await send
            except Exception as error:  # noqa: BLE001 - it is acknowledged: nothing is left to answer with
                self._report(incoming.key, error)

        task = asyncio.create_task(send_and_report(), name=f"beside {incoming.key}")
        self._background_tasks.add(task)
        task.add_done_callback(self._background_tasks.discard)


def _is_shared_conversation(route: Route) -> bool:
    """Return whether a reply may be private because others are present. Public messages get public replies."""
    may_be_ephemeral = route.source not in (Source.MENTION, Source.DIRECT, Source.HOME)
    return may_be_ephemeral and route.channel != "" and not is_direct(route.channel)


def _build_form_error(input_name: str, reply_text: str) -> Json:
    """Show an error below the form's input, keeping what was typed."""
    return {"response_action": "errors", "errors": {input_name: reply_text}}


def _build_notice_view(reply_text: str) -> Json:
    """A form that only says something."""
    block: Json = {"type": "section", "text": build_plain_text(reply_text, _MAX_REPLY_LENGTH)}
    return {"type": "modal", "title": build_plain_text("Steersman", limits.VIEW_TITLE), "blocks": [block]}
