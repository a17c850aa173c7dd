"""What commands ask of the Slack workspace: whether a channel can be subscribed, and which group a handle names."""

from typing import Final, assert_never

from bot.core.errors import Refused, SteersmanError, Unavailable
from bot.core.json_values import get_items, get_path
from bot.slack.api_client import SlackApi, SlackRefusal
from bot.slack.channel_check import ChannelProblem, inspect_channel
from bot.slack.send.destination import is_direct

_ELSEWHERE: Final = "Send the command in a channel that I am in, or write to me directly."


class SlackWorkspace:
    """`bot.core.services.Workspace`. `name` is how people invite the bot ("@steersman")."""

    def __init__(self, api: SlackApi, name: str) -> None:
        self._api = api
        self._name = name

    async def require_postable(self, channel: str, actor_id: str) -> None:
        try:
            if is_direct(channel):
                # Commands also come from the direct messages of two people. This needs no optional scope.
                opened = await self._api.call("conversations.open", users=actor_id)
                if get_path(opened, "channel.id") != channel:
                    raise Refused("I cannot post in this conversation, so nothing was set up.", hint=_ELSEWHERE)
            elif problem := await inspect_channel(self._api, channel):
                raise self._build_refusal(problem)
        except (SlackRefusal, Unavailable) as error:
            raise Unavailable(
                f"I cannot check whether I can post here, so nothing was set up. {error.message}",
                hint="Try again in a moment.",
            ) from error

    async def find_group_id(self, handle: str) -> str:
        try:
            response = await self._api.call("usergroups.list")
        except SlackRefusal:  # the scope is optional, and a free plan has no groups
            return ""
        ids = {str(group.get("handle")).lower(): str(group.get("id")) for group in get_items(response, "usergroups")}
        return ids.get(handle.lower(), "")

    def _build_refusal(self, problem: ChannelProblem) -> SteersmanError:
        match problem:
            case ChannelProblem.NOT_VISIBLE | ChannelProblem.NOT_MEMBER:
                reason = "I am not in this channel"
                hint = f"Type `/invite {self._name}` here, then send the command again."
            case ChannelProblem.NO_SCOPE:
                reason, hint = "I cannot check who reads this group message without the scope mpim:read", _ELSEWHERE
            case ChannelProblem.SHARED:
                reason, hint = "This channel is shared with another organisation", _ELSEWHERE
            case ChannelProblem.ARCHIVED:
                reason, hint = "This channel is archived", _ELSEWHERE
            case _:
                assert_never(problem)
        return Refused(f"{reason}, so nothing was set up.", hint=hint)
