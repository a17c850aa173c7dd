"""Which methods the rig looks at before the local Slack does its part, and whose answers it completes."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final, TypeAlias

from rigs.slack import conversation_methods, message_methods, view_methods
from rigs.slack.state import SlackState
from rigs.slack.workspace import Json

_Before: TypeAlias = Callable[[SlackState, Json], Json | None]
_After: TypeAlias = Callable[[SlackState, Json, Json], None]

BEFORE: Final[Mapping[str, _Before]] = {
    "api.test": lambda _slack, args: {"ok": True, "args": args},
    "blocks.validate": view_methods.validate_view,
    "chat.delete": message_methods.check_delete,
    "chat.getPermalink": message_methods.get_permalink,
    "chat.postEphemeral": message_methods.check_ephemeral,
    "chat.postMessage": message_methods.check_post,
    "chat.update": message_methods.check_update,
    "conversations.history": conversation_methods.check_readable,
    "conversations.info": conversation_methods.check_visible,
    "conversations.members": conversation_methods.check_readable,
    "conversations.open": conversation_methods.check_openable,
    "conversations.replies": conversation_methods.check_readable,
    "files.completeUploadExternal": message_methods.share_files,
    "usergroups.list": conversation_methods.list_groups,
    "usergroups.users.list": conversation_methods.list_group_members,
    "users.lookupByEmail": conversation_methods.find_user_by_email,
    "views.open": view_methods.check_open,
    "views.publish": view_methods.check_publish,
    "views.push": view_methods.check_open,
    "views.update": view_methods.check_update,
}
"""They check the arguments and complete them; where one answers, that is the answer. They raise Refusal."""

AFTER: Final[Mapping[str, _After]] = {
    "auth.test": conversation_methods.add_enterprise,
    "chat.postMessage": message_methods.record_post,
    "chat.update": message_methods.record_metadata,
    "conversations.history": conversation_methods.filter_history,
    "conversations.info": conversation_methods.add_channel_details,
    "conversations.list": conversation_methods.filter_channels,
    "conversations.open": conversation_methods.record_direct_channel,
    "conversations.replies": conversation_methods.filter_history,
    "files.getUploadURLExternal": message_methods.record_file,
    "users.conversations": conversation_methods.filter_channels,
    "users.info": conversation_methods.complete_user,
    "users.list": conversation_methods.complete_users,
}
"""They complete the answer."""
