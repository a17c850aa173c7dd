"""What Slack refuses in an app's manifest."""

import re
from collections.abc import Iterator
from typing import Final

from bot.core.json_values import Json, JsonValue, get_path

# docs.slack.dev/reference/app-manifest and the types of @slack/web-api 8.2: the longest that Slack takes.
_MAX_LENGTHS: Final = {
    "display_information.name": 35,
    "display_information.description": 140,
    "display_information.long_description": 4000,
    "features.bot_user.display_name": 80,
}
_MAX_COMMAND_LENGTHS: Final = {"command": 32, "description": 2000, "usage_hint": 1000}
_MAX_SHORTCUT_LENGTHS: Final = {"name": 24, "callback_id": 255, "description": 150}
_MIN_LONG_DESCRIPTION: Final = 174  # characters of the long description
_DISPLAY_NAME: Final = re.compile(r"[a-z0-9._-]+")
_COMMAND: Final = re.compile(r"/[a-z0-9_-]+")
_MAX_EVENTS: Final = 100
_MAX_SCOPES: Final = 255


def find_manifest_errors(manifest: Json) -> tuple[str, ...]:
    """What Slack would refuse of a manifest, in words; () where it takes it."""
    return tuple(_iter_errors(manifest))


def _iter_errors(manifest: Json) -> Iterator[str]:
    for path, longest in _MAX_LENGTHS.items():
        yield from _check_length(path, get_path(manifest, path), longest)
    if len(str(get_path(manifest, "display_information.long_description"))) < _MIN_LONG_DESCRIPTION:
        yield "display_information.long_description is too short"
    if not _DISPLAY_NAME.fullmatch(str(get_path(manifest, "features.bot_user.display_name"))):
        yield "features.bot_user.display_name has other letters than Slack takes"
    for command in _iter_objects(get_path(manifest, "features.slash_commands")):
        for field, longest in _MAX_COMMAND_LENGTHS.items():
            yield from _check_length(f"slash command: {field}", command.get(field), longest)
        if not _COMMAND.fullmatch(str(command.get("command"))):
            yield f"slash command: {command.get('command')}"
    for shortcut in _iter_objects(get_path(manifest, "features.shortcuts")):
        for field, longest in _MAX_SHORTCUT_LENGTHS.items():
            yield from _check_length(f"shortcut: {field}", shortcut.get(field), longest)
    for path, most in (
        ("settings.event_subscriptions.bot_events", _MAX_EVENTS),
        ("oauth_config.scopes.bot", _MAX_SCOPES),
    ):
        names = get_path(manifest, path)
        if not isinstance(names, list) or not 1 <= len(set(map(str, names))) == len(names) <= most:
            yield f"{path} is empty, too long, or names something twice"
    sockets = get_path(manifest, "settings.socket_mode_enabled")
    for path in ("settings.event_subscriptions.request_url", "settings.interactivity.request_url"):
        if (get_path(manifest, path) is None) != (sockets is True):
            yield f"{path} is for HTTP, and HTTP needs it"


def _check_length(label: str, value: JsonValue, longest: int) -> Iterator[str]:
    if not isinstance(value, str) or not 1 <= len(value) <= longest:
        yield f"{label} of {len(value) if isinstance(value, str) else 'no'} characters"


def _iter_objects(value: JsonValue) -> Iterator[Json]:
    for item in value if isinstance(value, list) else ():
        if isinstance(item, dict):
            yield item
