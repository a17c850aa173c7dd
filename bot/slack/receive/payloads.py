"""What Slack delivers, read: a function for each kind of payload, which becomes one `Incoming`, or None: not for us.

Pure. Ids are taken from where Slack itself writes them; names, labels and button values decide nothing.
Shapes: docs.slack.dev (slash commands, interaction payloads, Events API).
"""

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Final, TypeAlias

from bot.core.json_values import Json, JsonValue, get_items, get_mapping, get_path
from bot.core.parsing.forms import ON
from bot.core.text.tokenizer import find_first_value
from bot.slack.render.blocks import PRESS
from bot.slack.render.command_form import COMMAND_MODAL, TYPED
from bot.slack.render.views import ANSWER, FILE, FORM
from bot.slack.route import Route, Source

INVESTIGATE: Final = "steersman:investigate"
"""The callback_id of our message shortcut."""

_USER_MESSAGE_SUBTYPES: Final = frozenset({"", "file_share", "thread_broadcast"})
"""The subtypes of what people say; all others tell of what happened to a message or a channel."""
_MAX_MESSAGE_LENGTH: Final = 20_000  # characters of a message that a shortcut was used on
_MAX_DEPTH: Final = 12


@dataclass(frozen=True, slots=True)
class TextSent:
    """Words: a slash command's, a mention's, a direct message's; `file` is the address of one that came along."""

    text: str
    file: str = ""


@dataclass(frozen=True, slots=True)
class ButtonPressed:
    """A button of ours; `trigger` opens a form within three seconds."""

    button: str
    trigger: str


@dataclass(frozen=True, slots=True)
class FormSubmitted:
    """A form of ours: `input_name` names its one input, `answer` is what was written into it."""

    button: str
    input_name: str
    answer: str = field(repr=False)
    file: str = ""
    """The address of a file that was chosen instead."""


@dataclass(frozen=True, slots=True)
class CommandFormSubmitted:
    """A command's form: `answers` by the names of its fields, and the ids of its input `blocks`."""

    button: str
    answers: dict[str, str] = field(repr=False)
    blocks: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class OptionsWanted:
    """The menu `name` of a command's form was opened or typed into; `answers` are those that Slack sends along."""

    button: str
    name: str
    typed: str = field(repr=False)
    answers: dict[str, str] = field(repr=False)


@dataclass(frozen=True, slots=True)
class ShortcutUsed:
    """Our shortcut, used on a message; `text` is all text of that message."""

    text: str


@dataclass(frozen=True, slots=True)
class HomeOpened:
    """A person opened our Home tab."""


@dataclass(frozen=True, slots=True)
class SharingChanged:
    """A channel was shared with another organisation, or is no longer."""


@dataclass(frozen=True, slots=True)
class Uninstalled:
    """The app was taken out of the workspace, or its tokens were."""


@dataclass(frozen=True, slots=True)
class UnknownInteraction:
    """Something of an older version's, or forged: no button, form or shortcut that we know."""


IncomingEvent: TypeAlias = (
    TextSent
    | ButtonPressed
    | FormSubmitted
    | CommandFormSubmitted
    | OptionsWanted
    | ShortcutUsed
    | HomeOpened
    | SharingChanged
    | Uninstalled
    | UnknownInteraction
)


@dataclass(frozen=True, slots=True)
class Incoming:
    """One event from Slack, with all that says who and where.

    `key` is the same however often it is delivered: the id of the event, or that of the trigger. `workspace`,
    `enterprise` and `app` say for which installation it is, `user_workspace` is the person's own workspace; "" where
    Slack does not say. `shared` is whether Slack says that the channel is shared with another organisation.
    """

    key: str
    workspace: str
    enterprise: str
    app: str
    user_workspace: str
    route: Route
    event: IncomingEvent
    shared: bool = False


def encode_form_metadata(button: str, route: Route) -> str:
    """What comes back with a form: its button, and where that was pressed."""
    return json.dumps({"button": button, "route": replace(route, source=Source.FORM).to_json()})


def parse_command(payload: Json) -> Incoming | None:
    """A slash command."""
    user, trigger = _get_text(payload, "user_id"), _get_text(payload, "trigger_id")
    if not user or not trigger:
        return None
    route = Route(
        Source.COMMAND,
        user,
        _get_text(payload, "channel_id"),
        reply_url=_get_text(payload, "response_url"),
        group=_get_text(payload, "channel_name").startswith("mpdm-"),  # so Slack names group direct messages
    )
    return Incoming(
        key=f"tr:{trigger}",
        workspace=_get_text(payload, "team_id"),
        enterprise=_get_text(payload, "enterprise_id"),
        app=_get_text(payload, "api_app_id"),
        user_workspace=_get_text(payload, "team_id"),  # the payload has no other; `users.info` is checked later
        route=route,
        event=TextSent(_get_text(payload, "text")),
    )


def parse_press(payload: Json) -> Incoming | None:
    """A button, of a message or of the Home tab."""
    return _parse_interaction(payload, _read_press)


def parse_submission(payload: Json) -> Incoming | None:
    """A form that was sent."""
    return _parse_interaction(payload, _read_submission)


def parse_keystroke(payload: Json) -> Incoming | None:
    """A request for the options of a menu. It has no trigger, and is never stored."""
    return _parse_interaction({**payload, "trigger_id": "options"}, _read_keystroke)


def parse_shortcut(payload: Json) -> Incoming | None:
    """A shortcut, of a message or without one."""
    return _parse_interaction(payload, _read_shortcut)


def parse_event(payload: Json, bot: str) -> Incoming | None:
    """What happened (Events API); `bot` is our own user id."""
    event_body, key = get_path(payload, "event"), _get_text(payload, "event_id")
    if not isinstance(event_body, Mapping) or not key:
        return None
    user = _get_text(event_body, "user")
    match _get_text(event_body, "type"):
        case "app_mention":
            source = Source.MENTION
        case "message" if _get_text(event_body, "channel_type") == "im":
            source = Source.DIRECT
        case "app_home_opened" if _get_text(event_body, "tab") == "home":
            return _build_incoming(payload, event_body, Route(Source.HOME, user), HomeOpened()) if user else None
        case "channel_shared" | "channel_unshared":
            return _build_incoming(
                payload, event_body, Route(Source.MENTION, "", _get_text(event_body, "channel")), SharingChanged()
            )
        case "tokens_revoked" | "app_uninstalled":
            return _build_incoming(payload, event_body, Route(Source.MENTION, ""), Uninstalled())
        case _:
            return None
    # Ignore bot messages (including ours) and edits: an edited command would run twice.
    is_user_message = _get_text(event_body, "subtype") in _USER_MESSAGE_SUBTYPES
    if (
        not is_user_message
        or not user
        or user == bot
        or any(event_body.get(name) for name in ("bot_id", "edited", "hidden"))
    ):
        return None
    thread = _get_text(event_body, "thread_ts")
    route = Route(
        source, user, _get_text(event_body, "channel"), thread="" if thread == _get_text(event_body, "ts") else thread
    )
    return _build_incoming(
        payload,
        event_body,
        route,
        TextSent(_strip_bot_mention(_get_text(event_body, "text"), bot), _find_file_url(event_body)),
    )


def _parse_interaction(payload: Json, read: Callable[[Json, str], tuple[Route, IncomingEvent]]) -> Incoming | None:
    user, trigger = _get_text(payload, "user.id"), _get_text(payload, "trigger_id")
    if not user or not trigger:
        return None
    route, incoming_event = read(payload, user)
    return Incoming(
        key=f"tr:{trigger}",
        # In a channel of several workspaces, a form's `team` is that of the person.
        workspace=_get_text(payload, "view.app_installed_team_id") or _get_text(payload, "team.id"),
        enterprise=_get_text(payload, "enterprise.id") or _get_text(payload, "team.enterprise_id"),
        app=_get_text(payload, "api_app_id"),
        user_workspace=_get_text(payload, "user.team_id"),
        route=route,
        event=incoming_event,
    )


def _read_press(payload: Json, user: str) -> tuple[Route, IncomingEvent]:
    in_home_tab = _get_text(payload, "container.type") == "view"
    is_ephemeral = get_path(payload, "container.is_ephemeral") is True  # such a message cannot have a thread
    thread, message = _locate_message(
        _get_text(payload, "container.message_ts"),
        _get_text(payload, "container.thread_ts") or _get_text(payload, "message.thread_ts"),
        _get_text(payload, "message.subtype"),
    )
    route = Route(
        Source.HOME if in_home_tab else Source.BUTTON,
        user,
        _get_text(payload, "channel.id") or _get_text(payload, "container.channel_id"),
        thread=thread,
        message="" if is_ephemeral else message,
        reply_url=_get_text(payload, "response_url"),
    )
    match get_path(payload, "actions"):
        case [{"type": "button", "action_id": str(action), "value": str(button)}] if button and PRESS.fullmatch(action):
            return route, ButtonPressed(button, _get_text(payload, "trigger_id"))
    return route, UnknownInteraction()


def _read_form_origin(payload: Json, user: str) -> tuple[str, Route]:
    """Return the button of a form and where it was pressed; no button if the form is not this person's."""
    match _parse_json(_get_text(payload, "view.private_metadata")):
        case {"button": str(button), "route": str(route_json)}:
            with suppress(ValueError):
                if (route := Route.from_json(route_json)).user == user:
                    return button, route
    return "", Route(Source.FORM, user)


def _read_keystroke(payload: Json, user: str) -> tuple[Route, IncomingEvent]:
    button, route = _read_form_origin(payload, user)
    name, typed = _get_text(payload, "action_id"), _get_text(payload, "value")
    return route, OptionsWanted(button, name, typed, _read_answers(payload))


def _read_answers(payload: Json) -> dict[str, str]:
    """Return what a command's form holds. A text that stands in for a menu replaces the menu's choice."""
    answers: dict[str, str] = {}
    blocks = get_mapping(payload, "view.state.values")
    for block_id in sorted(blocks):  # `app` before `app:typed`
        block = blocks[block_id]
        state = block.get(block_id) if isinstance(block, Mapping) else None
        if (text := _get_text(state, "value") or _get_text(state, "selected_option.value")).strip():
            answers[block_id.removesuffix(TYPED)] = text
        answers |= {_get_text(option, "value"): ON for option in get_items(state, "selected_options")}
    return answers


def _read_submission(payload: Json, user: str) -> tuple[Route, IncomingEvent]:
    fallback_route, callback = Route(Source.FORM, user), _get_text(payload, "view.callback_id")
    button, form_route = _read_form_origin(payload, user)
    if not button or callback not in (FORM, COMMAND_MODAL):
        return fallback_route, UnknownInteraction()
    if callback == COMMAND_MODAL:
        blocks = [block for block in get_items(payload, "view.blocks") if block.get("type") == "input"]
        block_ids = tuple(_get_text(block, "block_id") for block in blocks)
        return form_route, CommandFormSubmitted(button, _read_answers(payload), block_ids)
    inputs = dict(get_mapping(payload, "view.state.values"))
    file = _find_file_url(get_mapping(inputs.pop(FILE, None), FILE))
    if len(inputs) != 1:
        return fallback_route, UnknownInteraction()
    (input_name,) = inputs
    return form_route, FormSubmitted(button, input_name, _get_text(inputs[input_name], f'"{ANSWER}".value'), file)


def _read_shortcut(payload: Json, user: str) -> tuple[Route, IncomingEvent]:
    thread, message = _locate_message(
        _get_text(payload, "message.ts"), _get_text(payload, "message.thread_ts"), _get_text(payload, "message.subtype")
    )
    route = Route(
        Source.SHORTCUT,
        user,
        _get_text(payload, "channel.id"),
        thread=thread,
        message=message,
        reply_url=_get_text(payload, "response_url"),
    )
    if _get_text(payload, "callback_id") != INVESTIGATE:
        return route, UnknownInteraction()
    return route, ShortcutUsed("\n".join(_extract_text(get_path(payload, "message")))[:_MAX_MESSAGE_LENGTH])


def _locate_message(ts: str, thread_ts: str, subtype: str) -> tuple[str, str]:
    """Return the thread in which a person sees a message ("" for the channel), and the message to answer below.

    A message with replies has its own `ts` as `thread_ts`, and a broadcast reply is shown in the channel too. A private
    answer in their threads would stay unseen.
    """
    if thread_ts == ts or subtype == "thread_broadcast":
        return "", thread_ts or ts
    return thread_ts, ts


def _build_incoming(payload: Json, event_body: Json, route: Route, incoming_event: IncomingEvent) -> Incoming:
    return Incoming(
        key=f"ev:{_get_text(payload, 'event_id')}",
        workspace=_get_text(payload, "team_id"),
        enterprise=_get_text(payload, "enterprise_id"),
        app=_get_text(payload, "api_app_id"),
        user_workspace=_get_text(event_body, "user_team")
        or _get_text(event_body, "source_team")
        or _get_text(event_body, "team")
        or _get_text(payload, "team_id"),
        route=route,
        event=incoming_event,
        shared=get_path(payload, "is_ext_shared_channel") is True,
    )


def _strip_bot_mention(text: str, bot: str) -> str:
    """Return the words without our own name. It stays where it may be a part of a value."""
    mention = rf"<@{re.escape(bot)}(\|[^>]*)?>"
    start = find_first_value(text)
    return (re.sub(mention, " ", text[:start]) + re.sub(rf"\s{mention}[\s.!]*$", "", text[start:])).strip(" \n")


def _find_file_url(event_body: Json) -> str:
    """The address of the first file of a message."""
    match get_path(event_body, "files"):
        case [{"url_private": str(address)}, *_]:
            return address
    return ""


def _extract_text(value: JsonValue, depth: int = 0) -> Iterator[str]:
    """Return all text of a message, including blocks and attachments, where alerts usually are."""
    if depth > _MAX_DEPTH:
        return
    if isinstance(value, Mapping):
        for name, inner in value.items():
            if isinstance(inner, str):
                if name in ("text", "title", "fallback", "pretext", "value"):
                    yield inner
            else:
                yield from _extract_text(inner, depth + 1)
    elif isinstance(value, Sequence) and not isinstance(value, str):
        for inner in value:
            yield from _extract_text(inner, depth + 1)


def _parse_json(text: str) -> JsonValue:
    try:
        parsed: JsonValue = json.loads(text)
    except ValueError:
        return None
    return parsed


def _get_text(value: JsonValue, path: str) -> str:
    """The text at a path; "" where there is none."""
    picked = get_path(value, path)
    return picked if isinstance(picked, str) else ""
