"""Accept only requests from our workspace and app, in channels that no other organisation reads.

Guests, bots and deactivated users are refused later, by the directory.
"""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta
from typing import Final

from bot.core.clock import Clock
from bot.core.errors import Forbidden, RefusedBy, SteersmanError, Unavailable
from bot.slack.receive.payloads import Incoming
from bot.slack.route import Source
from bot.slack.send.destination import is_direct
from bot.slack.ttl_cache import TtlCache

_CACHE_TTL: Final = timedelta(minutes=1)
_EARLY_TIMEOUT: Final = 1.0  # seconds of the three in which Slack wants its acknowledgement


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

    def is_for_installation(self, incoming: Incoming) -> bool:
        """Return whether a payload is for our workspace and app."""
        installation = self._installation
        # A shortcut does not say of which app it is; the socket's greeting or the signature did.
        app = incoming.app or (installation.app if incoming.route.source is Source.SHORTCUT else "")
        return incoming.workspace == installation.workspace and app == installation.app

    def is_from_workspace(self, incoming: Incoming) -> bool:
        """Return whether a payload is for our installation, and from a member of the workspace or its enterprise.

        On Enterprise Grid, a member's `team_id` may name a sibling workspace (bolt-js #1875): the directory decides.
        """
        installation = self._installation
        if incoming.enterprise:
            is_member = incoming.enterprise == installation.enterprise
        else:
            is_member = incoming.user_workspace in {installation.workspace, installation.enterprise} - {""}
        return is_member and self.is_for_installation(incoming)

    async def refuse_early(self, incoming: Incoming) -> None:
        """Refuse as `refuse_shared_channel` does, but only if Slack answers before the acknowledgement is due."""
        if incoming.shared:
            raise _build_shared_error()
        with suppress(TimeoutError):
            async with asyncio.timeout(_EARLY_TIMEOUT):
                await self.refuse_shared_channel(incoming.route.channel)

    async def refuse_shared_channel(self, channel: str) -> None:
        """Raise Forbidden where other organisations may read along, Unavailable where that cannot be found out now."""
        try:
            is_shared = channel and not is_direct(channel) and await self._shared_cache.get(channel)
        except Forbidden:
            raise
        except SteersmanError as error:
            raise Unavailable(
                "I cannot check who can read this channel right now, so I did nothing.",
                hint="Try again in a moment, or write to me directly.",
            ) from error
        if is_shared:
            raise _build_shared_error()

    def forget_channel(self, channel: str) -> None:
        """Forget this channel: it is looked up again at its next request."""
        self._shared_cache.forget(channel)


def _build_shared_error() -> Forbidden:
    return Forbidden(
        "This channel is shared with another organisation, so I do not show cluster data here.",
        refused_by=RefusedBy.POLICY,
        hint="Ask me in a channel of your own, or write to me directly.",
    )
