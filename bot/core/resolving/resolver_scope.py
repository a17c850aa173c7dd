"""What the search for a place and an app may look at."""

from collections.abc import Awaitable
from typing import Protocol

from bot.core.cluster import Reader
from bot.core.plan import Place


class ResolverScope(Protocol):
    """What a person may see: built by the pipeline from the policy and the clusters, for one request."""

    @property
    def clusters(self) -> tuple[str, ...]:
        """The clusters where the command may be permitted: the candidates if none is named."""
        ...

    @property
    def visible_clusters(self) -> tuple[str, ...]:
        """The clusters that the person may name. A forbidden command there gets a denial that says who may run it."""
        ...

    @property
    def default_place(self) -> Place | None:
        """The channel's default place."""
        ...

    def replace_context(self, word: str) -> str:
        """Return a typed place with the cluster's name in place of its context, as in a pasted kubectl line."""
        ...

    def get_home_namespace(self, app: str) -> str:
        """The namespace that the policy gives an app; "" where it says nothing."""
        ...

    def get_reader(self, cluster: str) -> Awaitable[Reader]: ...

    def is_production(self, cluster: str) -> bool: ...

    def require_permission(self, place: Place) -> None:
        """Raise `Forbidden` where the policy denies the command at this place."""
        ...
