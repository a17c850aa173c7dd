"""Accept only requests from our workspace and app, in channels that no other organisation reads.

Guests, bots and deactivated users are refused later, by the directory.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import timedelta
from typing import Final

from bot.core.clock import Clock
from bot.core.errors import Forbidden, RefusedBy, SteersmanError, Unavailable
from bot.slack.receive.payloads import Incoming
from bot.slack.route import Source
from bot.slack.ttl_cache import TtlCache

_CACHE_TTL: Final = timedelta(minutes=1)
_LOOKUP_TIMEOUT: Final = 1.0  # seconds of the three in which Slack wants its acknowledgement


@dataclass(frozen=True, slots=True)
class Installation:
    """The app's installation: `workspace`, `app`, `bot` (a user) and `enterprise` are ids; the names are for reading.

    `enterprise` is "" outside of Enterprise Grid.
    """

    workspace: str
    enterprise: str
    app: str
    bot: str
    workspace_name: str
    bot_name: str


class WorkspaceCheck:
    """Lets in what comes from the one workspace; what cannot be found out is refused.

    `is_shared` asks Slack whether people of another organisation read a channel, and raises SteersmanError. A channel
    that the bot cannot see counts as one that they do not: it can post nothing there.
    """

    def __init__(self, installation: Installation, is_shared: Callable[[str], Awaitable[bool]], clock: Clock) -> None:
        self._installation = installation
        self._shared_cache = TtlCache(is_shared, clock, _CACHE_TTL)

    @property
    def workspace_name(self) -> str:
        return self._installation.workspace_name

    def is_from_workspace(self, incoming: Incoming) -> bool:
        """Return whether a payload is for our workspace and app, and from one of the workspace's members."""
        installation = self._installation
        own_ids = {installation.workspace, installation.enterprise} - {""}
        # A shortcut does not say of which app it is; the socket's greeting or the signature did.
        app = incoming.app or (installation.app if incoming.route.source is Source.SHORTCUT else "")
        is_for_app = incoming.workspace == installation.workspace and app == installation.app
        return (
            is_for_app and incoming.user_workspace in own_ids and incoming.enterprise in ("", installation.enterprise)
        )

    async def refuse_shared_channel(self, incoming: Incoming) -> None:
        """Raise Forbidden where other organisations read along, Unavailable where that cannot be found out."""
        channel = incoming.route.channel
        if incoming.shared or (channel and not channel.startswith("D") and await self._is_shared(channel)):
            raise Forbidden(
                "This channel is shared with another organisation, so I do not show cluster data here.",
                refused_by=RefusedBy.POLICY,
                hint="Ask me in a channel of your own, or write to me directly.",
            )

    def forget_channel(self, channel: str) -> None:
        """Forget this channel: it is looked up again at its next request."""
        self._shared_cache.forget(channel)

    async def _is_shared(self, channel: str) -> bool:
        try:
            async with asyncio.timeout(_LOOKUP_TIMEOUT):
                return await self._shared_cache.get(channel)
        except (SteersmanError, TimeoutError) as error:
            raise Unavailable(
                "I cannot check who can read this channel right now, so I did nothing.",
                hint="Try again in a moment, or write to me directly.",
            ) from error
