"""Who may call which method of the Web API: the kind of token, and the scope that it must carry."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from bot.slack.scopes import OPTIONAL_SCOPES, REQUIRED_SCOPES

MANIFEST: Final = REQUIRED_SCOPES | frozenset(OPTIONAL_SCOPES)
"""All that the app's manifest asks for: no installation has more."""

DEFAULT: Final = REQUIRED_SCOPES | {"files:read", "usergroups:read"}
"""What the app was installed with, where a test says nothing else: most optional scopes were declined."""

APP_TOKEN_METHODS: Final = frozenset({"apps.connections.open"})
"""What wants the app-level token, and nothing else does."""

_BY_CONVERSATION: Final = {
    "conversations.info": "read",
    "conversations.list": "read",
    "conversations.members": "read",
    "conversations.history": "history",
    "conversations.replies": "history",
    "users.conversations": "read",
}

NEEDED: Final[Mapping[str, str]] = {
    "api.test": "",
    "apps.connections.open": "",
    "auth.test": "",
    "blocks.validate": "",
    "bots.info": "users:read",
    "chat.delete": "chat:write",
    "chat.getPermalink": "",
    "chat.meMessage": "chat:write",
    "chat.postEphemeral": "chat:write",
    "chat.postMessage": "chat:write",
    "chat.update": "chat:write",
    "conversations.open": "im:write",
    "emoji.list": "emoji:read",
    "files.completeUploadExternal": "files:write",
    "files.delete": "files:write",
    "files.getUploadURLExternal": "files:write",
    "files.info": "files:read",
    "files.list": "files:read",
    "reactions.add": "reactions:write",
    "reactions.remove": "reactions:write",
    "team.info": "team:read",
    "usergroups.list": "usergroups:read",
    "usergroups.users.list": "usergroups:read",
    "users.info": "users:read",
    "users.list": "users:read",
    "users.lookupByEmail": "users:read.email",
    "views.open": "",
    "views.publish": "",
    "views.push": "",
    "views.update": "",
}
"""Every method that the rig has, without those of `_BY_CONVERSATION`, whose scope hangs on what the channel is."""


def is_known_method(method: str) -> bool:
    return method in NEEDED or method in _BY_CONVERSATION


def get_needed_scope(method: str, family: str) -> str:
    """The scope, empty where any token will do. `family`: channels, groups, im or mpim, of the conversation."""
    action = _BY_CONVERSATION.get(method)
    return f"{family}:{action}" if action else NEEDED[method]
