"""What Slack delivers, read: a function for each kind of payload, which becomes one `Incoming`, or None: not for us.

Pure. Ids are taken from where Slack itself writes them; names, labels and button values decide nothing.
Shapes: docs.slack.dev (slash commands, interaction payloads, Events API).
"""

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final, TypeAlias

from bot.core.json_values import Json, JsonValue, mapping, pick
from bot.core.text.tokenizer import first_value_at
from bot.slack.render.blocks import PRESS
from bot.slack.render.views import ANSWER, FILE, FORM
from bot.slack.route import Route, Way

INVESTIGATE: Final = "steersman:investigate"
"""The callback_id of our message shortcut."""

_SAID: Final = frozenset({"", "file_share", "thread_broadcast"})
"""The subtypes of what people say; all others tell of what happened to a message or a channel."""
_LONGEST_READ: Final = 20_000  # characters of a message that a shortcut was used on
_DEEPEST: Final = 12


@dataclass(frozen=True, slots=True)
class Typed:
    """Words: a slash command's, a mention's, a direct message's; `file` is the address of one that came along."""

    text: str
    file: str = ""


@dataclass(frozen=True, slots=True)
class Pressed:
    """A button of ours; `trigger` opens a form within three seconds."""

    button: str
    trigger: str


@dataclass(frozen=True, slots=True)
class Submitted:
    """A form of ours: `asked` names its one input, `answer` is what was written into it."""

    button: str
    asked: str
    answer: str = field(repr=False)
    file: str = ""
    """The address of a file that was chosen instead."""


@dataclass(frozen=True, slots=True)
class PointedAt:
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
class Outdated:
    """Something of an older version's, or forged: no button, form or shortcut that we know."""


What: TypeAlias = Typed | Pressed | Submitted | PointedAt | HomeOpened | SharingChanged | Uninstalled | Outdated


@dataclass(frozen=True, slots=True)
class Incoming:
    """One event from Slack, with all that says who and where.

    `key` is the same however often it is delivered: the id of the event, or that of the trigger. `workspace`,
    `enterprise` and `app` say for which installation it is, `home` is the person's own workspace; "" where Slack
    does not say. `shared` is whether Slack says that the channel is shared with another organisation.
    """

    key: str
    workspace: str
    enterprise: str
    app: str
    home: str
    route: Route
    what: What
    shared: bool = False


def form_metadata(button: str, route: Route) -> str:
    """What comes back with a form: its button, and where that was pressed."""
    return json.dumps({"button": button, "route": replace(route, way=Way.FORM).written()})


def command(payload: Json) -> Incoming | None:
    """A slash command."""
    user, trigger = _at(payload, "user_id"), _at(payload, "trigger_id")
    if not user or not trigger:
        return None
    route = Route(
        Way.COMMAND,
        user,
        _at(payload, "channel_id"),
        reply_url=_at(payload, "response_url"),
        group=_at(payload, "channel_name").startswith("mpdm-"),  # so Slack names group direct messages
    )
    return Incoming(
        key=f"tr:{trigger}",
        workspace=_at(payload, "team_id"),
        enterprise=_at(payload, "enterprise_id"),
        app=_at(payload, "api_app_id"),
        home=_at(payload, "team_id"),  # the payload has no other; `users.info` is checked later
        route=route,
        what=Typed(_at(payload, "text")),
    )


def press(payload: Json) -> Incoming | None:
    """A button, of a message or of the Home tab."""
    return _interaction(payload, _press)


def submission(payload: Json) -> Incoming | None:
    """A form that was sent."""
    return _interaction(payload, _submission)


def shortcut(payload: Json) -> Incoming | None:
    """A shortcut, of a message or without one."""
    return _interaction(payload, _shortcut)


def event(payload: Json, bot: str) -> Incoming | None:
    """What happened (Events API); `bot` is our own user id."""
    about, key = pick(payload, "event"), _at(payload, "event_id")
    if not isinstance(about, Mapping) or not key:
        return None
    user = _at(about, "user")
    match _at(about, "type"):
        case "app_mention":
            way = Way.MENTION
        case "message" if _at(about, "channel_type") == "im":
            way = Way.DIRECT
        case "app_home_opened" if _at(about, "tab") == "home":
            return _delivered(payload, about, Route(Way.HOME, user), HomeOpened()) if user else None
        case "channel_shared" | "channel_unshared":
            return _delivered(payload, about, Route(Way.MENTION, "", _at(about, "channel")), SharingChanged())
        case "tokens_revoked" | "app_uninstalled":
            return _delivered(payload, about, Route(Way.MENTION, ""), Uninstalled())
        case _:
            return None
    # Ignore bot messages (including ours) and edits: an edited command would run twice.
    said = _at(about, "subtype") in _SAID
    if not said or not user or user == bot or any(about.get(name) for name in ("bot_id", "edited", "hidden")):
        return None
    route = Route(way, user, _at(about, "channel"), thread=_at(about, "thread_ts"))
    return _delivered(payload, about, route, Typed(_unaddressed(_at(about, "text"), bot), _shared_file(about)))


def _interaction(payload: Json, read: Callable[[Json, str], tuple[Route, What]]) -> Incoming | None:
    user, trigger = _at(payload, "user.id"), _at(payload, "trigger_id")
    if not user or not trigger:
        return None
    route, what = read(payload, user)
    return Incoming(
        key=f"tr:{trigger}",
        workspace=_at(payload, "team.id"),
        enterprise=_at(payload, "enterprise.id") or _at(payload, "team.enterprise_id"),
        app=_at(payload, "api_app_id"),
        home=_at(payload, "user.team_id"),
        route=route,
        what=what,
    )


def _press(payload: Json, user: str) -> tuple[Route, What]:
    at_home = _at(payload, "container.type") == "view"
    seen_by_one = pick(payload, "container.is_ephemeral") is True  # such a message cannot have a thread
    route = Route(
        Way.HOME if at_home else Way.BUTTON,
        user,
        _at(payload, "channel.id") or _at(payload, "container.channel_id"),
        thread=_at(payload, "container.thread_ts") or _at(payload, "message.thread_ts"),
        message="" if seen_by_one else _at(payload, "container.message_ts"),
        reply_url=_at(payload, "response_url"),
    )
    match pick(payload, "actions"):
        case [{"type": "button", "action_id": str(action), "value": str(button)}] if button and PRESS.fullmatch(action):
            return route, Pressed(button, _at(payload, "trigger_id"))
    return route, Outdated()


def _submission(payload: Json, user: str) -> tuple[Route, What]:
    nowhere = Route(Way.FORM, user)
    match _parsed(_at(payload, "view.private_metadata")):
        case {"button": str(button), "route": str(written)} if _at(payload, "view.callback_id") == FORM:
            pass
        case _:
            return nowhere, Outdated()
    try:
        opened = Route.read(written)
    except ValueError:
        return nowhere, Outdated()
    if opened.user != user:
        return nowhere, Outdated()
    inputs = dict(mapping(payload, "view.state.values"))
    file = _shared_file(mapping(inputs.pop(FILE, None), FILE))
    if len(inputs) != 1:
        return nowhere, Outdated()
    (asked,) = inputs
    return opened, Submitted(button, asked, _at(inputs[asked], f'"{ANSWER}".value'), file)


def _shortcut(payload: Json, user: str) -> tuple[Route, What]:
    route = Route(
        Way.SHORTCUT,
        user,
        _at(payload, "channel.id"),
        # Slack does not show an ephemeral message in a thread that has no replies yet.
        thread=_at(payload, "message.thread_ts"),
        message=_at(payload, "message.ts"),
        reply_url=_at(payload, "response_url"),
    )
    if _at(payload, "callback_id") != INVESTIGATE:
        return route, Outdated()
    return route, PointedAt("\n".join(_readable(pick(payload, "message")))[:_LONGEST_READ])


def _delivered(payload: Json, about: Json, route: Route, what: What) -> Incoming:
    return Incoming(
        key=f"ev:{_at(payload, 'event_id')}",
        workspace=_at(payload, "team_id"),
        enterprise=_at(payload, "enterprise_id"),
        app=_at(payload, "api_app_id"),
        home=_at(about, "user_team") or _at(about, "source_team") or _at(about, "team") or _at(payload, "team_id"),
        route=route,
        what=what,
        shared=pick(payload, "is_ext_shared_channel") is True,
    )


def _unaddressed(text: str, bot: str) -> str:
    """Return the words without our own name. It stays where it may be a part of a value."""
    mention = rf"<@{re.escape(bot)}(\|[^>]*)?>"
    start = first_value_at(text)
    return (re.sub(mention, " ", text[:start]) + re.sub(rf"\s{mention}[\s.!]*$", "", text[start:])).strip(" \n")


def _shared_file(about: Json) -> str:
    """The address of the first file of a message."""
    match pick(about, "files"):
        case [{"url_private": str(address)}, *_]:
            return address
    return ""


def _readable(value: JsonValue, depth: int = 0) -> Iterator[str]:
    """Return all text of a message, including blocks and attachments, where alerts usually are."""
    if depth > _DEEPEST:
        return
    if isinstance(value, Mapping):
        for name, inner in value.items():
            if isinstance(inner, str):
                if name in ("text", "title", "fallback", "pretext", "value"):
                    yield inner
            else:
                yield from _readable(inner, depth + 1)
    elif isinstance(value, Sequence) and not isinstance(value, str):
        for inner in value:
            yield from _readable(inner, depth + 1)


def _parsed(text: str) -> JsonValue:
    try:
        parsed: JsonValue = json.loads(text)
    except ValueError:
        return None
    return parsed


def _at(value: JsonValue, path: str) -> str:
    """The text at a path; "" where there is none."""
    found = pick(value, path)
    return found if isinstance(found, str) else ""
