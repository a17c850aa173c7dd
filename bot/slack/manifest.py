"""Build the manifest that an admin pastes into Slack to create the app."""

import json
from collections.abc import Iterator
from typing import Final
from urllib.parse import quote, urlsplit

from bot.core.command import CommandRegistry
from bot.core.errors import UsageError
from bot.core.json_values import Json
from bot.slack.api_client import API_URL
from bot.slack.hosts import SlackHosts
from bot.slack.receive.http import PATH
from bot.slack.receive.payloads import INVESTIGATE
from bot.slack.scopes import OPTIONAL_SCOPES, REQUIRED_SCOPES

EVENTS: Final = (
    "app_home_opened",
    "app_mention",
    "app_uninstalled",
    "channel_shared",
    "channel_unshared",
    "message.im",
    "tokens_revoked",
)

_NEW_APP_URL: Final = "https://api.{domain}/apps?new_app=1&manifest_json={manifest}"
_HINT_COMMANDS: Final = ("deploy", "why", "undo", "help")  # in the hint: what a newcomer tries


def build_manifest(registry: CommandRegistry, command: str, address: str = "") -> Json:
    """The manifest for this slash command.

    `address` is where Slack reaches the bot ("https://bot.example.com"); "" for Socket Mode. Raises UsageError for one
    that Slack does not take.
    """
    events_url = f"{_validate_address(address)}{PATH}" if address else ""
    url: Json = {"url": events_url} if events_url else {}
    request_url: Json = {"request_url": events_url} if events_url else {}
    options_url: Json = {"message_menu_options_url": events_url} if events_url else {}  # the typeahead of forms
    return {
        "_metadata": {"major_version": 1, "minor_version": 1},
        "display_information": {
            "name": "Steersman",
            "description": "Steer Kubernetes from Slack: deploy, scale, follow and undo, as the person who asks",
            "long_description": (
                "Steersman shows the exact change before it is made, asks the approvers, carries it out as the "
                "person who asked, follows the rollout to its end, and keeps a record that cannot be quietly changed. "
                f"Type {command} help to see what it can do."
            ),
            "background_color": "#1f3a5f",
        },
        "features": {
            "app_home": {
                "home_tab_enabled": True,
                "messages_tab_enabled": True,
                "messages_tab_read_only_enabled": False,
            },
            "bot_user": {"display_name": "steersman", "always_online": True},
            "slash_commands": [
                {
                    "command": command,
                    "description": "Look at and change what runs on Kubernetes",
                    "usage_hint": " | ".join(_list_examples(registry)),
                    "should_escape": False,
                    **url,
                }
            ],
            "shortcuts": [
                {
                    "type": "message",
                    "name": "Why is this broken?",
                    "callback_id": INVESTIGATE,
                    "description": "Look into the app that a message speaks of",
                }
            ],
        },
        "oauth_config": {
            "scopes": {"bot": sorted(REQUIRED_SCOPES | set(OPTIONAL_SCOPES)), "bot_optional": sorted(OPTIONAL_SCOPES)}
        },
        "settings": {
            "event_subscriptions": {"bot_events": list(EVENTS), **request_url},
            "interactivity": {"is_enabled": True, **request_url, **options_url},
            "org_deploy_enabled": False,
            "socket_mode_enabled": not address,
            "token_rotation_enabled": False,
        },
    }


def format_manifest(app_manifest: Json) -> str:
    """The manifest as a file."""
    return json.dumps(app_manifest, indent=2, ensure_ascii=False) + "\n"


def build_create_app_url(app_manifest: Json, api_url: str = API_URL) -> str:
    """Where a browser opens Slack's own page with this manifest filled in."""
    encoded = quote(json.dumps(app_manifest, separators=(",", ":")), safe="")
    return _NEW_APP_URL.format(domain=SlackHosts(api_url).domain, manifest=encoded)


def _list_examples(registry: CommandRegistry) -> Iterator[str]:
    for name in _HINT_COMMANDS:
        command = registry.find(name)
        if command is not None:
            yield command.examples[0] if command.examples else name


def _validate_address(address: str) -> str:
    parts = urlsplit(address)
    if parts.scheme != "https" or not parts.hostname or parts.query or parts.fragment or parts.path not in ("", "/"):
        raise UsageError(
            f"Slack cannot send to `{address}`.", hint="Say where it reaches the bot: https://bot.example.com"
        )
    return address.rstrip("/")
