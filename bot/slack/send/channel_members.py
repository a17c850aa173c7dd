"""Look up the members of a channel, cached for a minute."""

from datetime import timedelta
from typing import Final

from bot.core.clock import Clock
from bot.core.json_values import get_path
from bot.slack.api_client import SlackApi, SlackRefusal
from bot.slack.ttl_cache import TtlCache

_CACHE_TTL: Final = timedelta(seconds=60)
_PAGE_SIZE: Final = 1000
_MAX_PAGES: Final = 20


class ChannelMembers:
    """The members of channels."""

    def __init__(self, api: SlackApi, clock: Clock) -> None:
        self._api = api
        self._members = TtlCache(self._fetch_member_ids, clock, _CACHE_TTL)

    async def get_member_ids(self, channel: str) -> frozenset[str]:
        """Return the first 20,000 member ids; none if Slack refuses to list them. Raises Unavailable."""
        return await self._members.get(channel)

    async def _fetch_member_ids(self, channel: str) -> frozenset[str]:
        member_ids: set[str] = set()
        cursor: object = ""
        for _ in range(_MAX_PAGES):
            cursor_argument = {"cursor": cursor} if cursor else {}
            try:
                page = await self._api.call(
                    "conversations.members", channel=channel, limit=_PAGE_SIZE, **cursor_argument
                )
            except SlackRefusal:
                return frozenset()
            members = page.get("members")
            member_ids |= {str(member) for member in members} if isinstance(members, list) else set()
            cursor = get_path(page, "response_metadata.next_cursor")
            if not cursor:
                break
        return frozenset(member_ids)
