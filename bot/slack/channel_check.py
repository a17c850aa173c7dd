"""Check whether a channel may still get messages that nobody just requested, such as digests."""

from typing import Final

from bot.core.errors import Unavailable
from bot.core.json_values import Json, get_path
from bot.slack.api_client import SlackApi, SlackRefusal

_NOT_VISIBLE_CODES: Final = frozenset({"channel_not_found", "not_in_channel", "missing_scope"})


async def find_channel_problem(api: SlackApi, channel: str) -> str:
    """Return why nothing of a cluster may be posted to a channel, "" where it may. Raises Unavailable."""
    try:
        channel_info = await api.call("conversations.info", channel=channel)
    except SlackRefusal as refusal:
        if refusal.code in _NOT_VISIBLE_CODES:
            return "I cannot see its channel any more."
        raise Unavailable(refusal.message, hint=refusal.hint) from refusal
    if is_shared(channel_info):
        return "Its channel is shared with another organisation."
    if get_path(channel_info, "channel.is_archived") is True:
        return "Its channel is archived."
    if get_path(channel_info, "channel.is_im") is not True and get_path(channel_info, "channel.is_member") is False:
        return "I am not in its channel any more."
    return ""


def is_shared(channel_info: Json) -> bool:
    """Return whether another organisation reads this channel (`conversations.info`), or is invited to."""
    return any(get_path(channel_info, f"channel.{flag}") is True for flag in ("is_ext_shared", "is_pending_ext_shared"))
