"""The caller and their identity on a cluster: Actor, Identity, and the Directory that finds both."""

import asyncio
from collections.abc import Awaitable, Mapping
from dataclasses import dataclass, field
from datetime import timedelta
from types import MappingProxyType
from typing import Protocol, TypeAlias, TypeVar

from bot.core.errors import Forbidden, RefusedBy, Unavailable

T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class Actor:
    """A person as the front end knows them. `id` is stable and unique (never a display name); `name` is for reading."""

    id: str
    name: str


@dataclass(frozen=True, slots=True)
class Impersonated:
    """The Kubernetes user and all the groups that a call is made as. Neither may be of `system:`."""

    user: str
    groups: tuple[str, ...] = ()
    extra: Mapping[str, tuple[str, ...]] = field(default_factory=lambda: MappingProxyType({}), hash=False)

    def __post_init__(self) -> None:
        if not self.user:
            raise ValueError("an impersonated identity needs a user")
        for name in (self.user, *self.groups):
            if name.startswith("system:"):
                raise ValueError(f"{name} is reserved to Kubernetes and is never impersonated")

    def __str__(self) -> str:
        return self.user


@dataclass(frozen=True, slots=True)
class KubeconfigUser:
    """The user that the kubeconfig itself logs in as: the operator's own console, never the bot's service."""

    def __str__(self) -> str:
        return "the kubeconfig's user"


Identity: TypeAlias = Impersonated | KubeconfigUser


class NotAdmitted(Forbidden):
    """A person may not use the bot at all. `actor` has their name, as far as it is known."""

    def __init__(self, actor: Actor, message: str, *, hint: str) -> None:
        super().__init__(message, refused_by=RefusedBy.POLICY, hint=hint)
        self.actor = actor


class Directory(Protocol):
    """Finds people. Every method raises `Forbidden` for an unknown person."""

    async def get_person(self, actor_id: str, *, fresh: bool = False) -> Actor:
        """Look up a person. `fresh` bypasses the cache, but may share a read of the groups that was just made."""
        ...

    async def get_decider(self, actor_id: str) -> Actor:
        """Look up a person who decides on an action. Only what is read after this call counts."""
        ...

    async def get_identity(self, actor: Actor, cluster: str) -> Identity: ...

    async def get_time_zone(self, actor: Actor) -> str:
        """Return the name of the person's time zone, "" where it is not known."""
        ...


class TimeoutDirectory:
    """A directory with a timeout: if a lookup takes too long, the request is refused."""

    def __init__(self, directory: Directory, timeout: timedelta) -> None:
        self._directory = directory
        self._timeout = timeout

    async def get_person(self, actor_id: str, *, fresh: bool = False) -> Actor:
        return await self._await_with_timeout(self._directory.get_person(actor_id, fresh=fresh))

    async def get_decider(self, actor_id: str) -> Actor:
        return await self._await_with_timeout(self._directory.get_decider(actor_id))

    async def get_identity(self, actor: Actor, cluster: str) -> Identity:
        return await self._await_with_timeout(self._directory.get_identity(actor, cluster))

    async def get_time_zone(self, actor: Actor) -> str:
        return await self._await_with_timeout(self._directory.get_time_zone(actor))

    async def _await_with_timeout(self, lookup: Awaitable[T]) -> T:
        try:
            async with asyncio.timeout(self._timeout.total_seconds()):
                return await lookup
        except TimeoutError:
            raise Unavailable(
                "I cannot find out now who you are: the directory does not answer.",
                hint="Nothing was done. Try again in a moment.",
            ) from None
