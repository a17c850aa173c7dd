"""The app's OAuth scopes: the required ones, and what stops working without each optional one."""

from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

REQUIRED_SCOPES: Final = frozenset(
    {
        "app_mentions:read",
        "channels:read",
        "chat:write",
        "commands",
        "files:write",
        "groups:read",
        "im:history",
        "im:write",
        "users:read",
    }
)

OPTIONAL_SCOPES: Final[Mapping[str, str]] = MappingProxyType(
    {
        "usergroups:read": "the policy can name people only, no user groups of Slack",
        "channels:history": "I cannot check whether a message arrived, so it may be posted twice",
        "groups:history": "the same in private channels",
        "files:read": "`apply` and `config edit` take text from a form only, not from a file",
        "users:read.email": "the policy cannot name people by e-mail address",
        "im:read": "alerts and digests in a direct message are sent without checking that it still exists",
        "mpim:read": "commands in a group message are refused, because I cannot check who reads it",
    }
)
