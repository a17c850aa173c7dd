"""Check whether a channel may get messages that nobody just requested, such as alerts and digests."""

from enum import Enum
from typing import Final

from bot.core.errors import Unavailable
from bot.core.json_values import Json, get_path
from bot.slack.api_client import SlackApi, SlackRefusal
from bot.slack.send.destination import is_direct

NOT_VISIBLE_CODES: Final = frozenset({"channel_not_found", "not_in_channel"})


class ChannelProblem(Enum):
    """Why nothing may be posted to a channel; the value says it of a subscription."""

    NOT_VISIBLE = "I cannot see its channel any more."
    NO_SCOPE = "I cannot check who reads its group message: the Slack app lacks the scope mpim:read."
    SHARED = "Its channel is shared with another organisation."
    ARCHIVED = "Its channel is archived."
    NOT_MEMBER = "I am not in its channel any more."


async def find_channel_problem(api: SlackApi, channel: str) -> str:
    """Return why nothing of a cluster may be posted to a channel, "" where it may. Raises Unavailable."""
    problem = await inspect_channel(api, channel)
    return problem.value if problem else ""


async def inspect_channel(api: SlackApi, channel: str) -> ChannelProblem | None:
    """Ask Slack about a channel, and return what keeps the bot from posting there. Raises Unavailable."""
    try:
        channel_info = await api.call("conversations.info", channel=channel)
    except SlackRefusal as refusal:
        if refusal.code == "missing_scope":  # im:read or mpim:read. A direct message has no other reader to check.
            return None if is_direct(channel) else ChannelProblem.NO_SCOPE
        if refusal.code in NOT_VISIBLE_CODES:
            return ChannelProblem.NOT_VISIBLE
        raise Unavailable(refusal.message, hint=refusal.hint) from refusal
    if is_shared(channel_info):
        return ChannelProblem.SHARED
    if get_path(channel_info, "channel.is_archived") is True:
        return ChannelProblem.ARCHIVED
    if get_path(channel_info, "channel.is_im") is not True and get_path(channel_info, "channel.is_member") is False:
        return ChannelProblem.NOT_MEMBER
    return None


def is_shared(channel_info: Json) -> bool:
    """Return whether another organisation reads this channel (`conversations.info`), or is invited to."""
    return any(get_path(channel_info, f"channel.{flag}") is True for flag in ("is_ext_shared", "is_pending_ext_shared"))
