"""The interface between a front end and the pipeline: Request, Conversation, and the durable Inbox."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from typing import Protocol

from bot.core.json_values import ADDED, stored_as
from bot.core.outbox import Message


@dataclass(frozen=True, slots=True)
class Request:
    """One command or button press from one person.

    `text` is as typed, without the slash command; a pressed button has its id instead, and as `text` what was filled
    into its form.

    `id` is unique per delivery; `channel` selects the policy's defaults. `route` is opaque data that the front end
    needs to reply. `thread_key` is the key of the thread's parent message, if any. `is_shared` means that others read
    the conversation, so a reply may be private.
    """

    id: str
    actor_id: str
    channel: str
    text: str = ""
    button: str = ""
    route: str = ""
    thread_key: str = field(default="", metadata=stored_as("about"))
    is_shared: bool = field(default=False, metadata=stored_as("among"))
    attachment: str = field(default="", metadata=ADDED)
    """The text of a file that came with the line."""


class Conversation(Protocol):
    """Where the answers to one request go."""

    async def post(self, message: Message) -> None:
        """Post a message; one whose key was posted before edits that message in place."""
        ...


class Inbox(Protocol):
    """Requests wait here from before they are acknowledged until they are answered.

    A process holds what it works on by a lease. Every method is one transaction, and raises Unavailable where it could
    not be made; nothing was accepted then.
    """

    async def accept(self, requests: Sequence[Request]) -> tuple[Request, ...]:
        """Store incoming requests and return the new ones. Repeated deliveries are recognised by their id."""
        ...

    async def accept_claimed(self, request: Request) -> bool:
        """Record a request without its text, as claimed by this process. Return False if it is known already."""
        ...

    async def claim(self, limit: int) -> tuple[Request, ...]:
        """Lease the oldest unclaimed requests, including those whose lease has expired."""
        ...

    async def renew_leases(self, requests: Collection[str]) -> None:
        """Prolong the leases of the requests that this process works on."""
        ...

    async def finish(self, request_id: str) -> None:
        """Mark a request as answered, or as taken over by an action."""
        ...

    async def get_route(self, request_id: str) -> str:
        """The route of a request that was accepted; "" for one that is not known."""
        ...

    async def release(self, *request_ids: str) -> None:
        """Release unanswered requests, so that another worker can claim them at once."""
        ...
