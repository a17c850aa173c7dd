"""What one person may see for one command: the policy and the clusters, combined for the place resolver."""

from dataclasses import dataclass, field

from bot.core.cluster import Clusters, Reader
from bot.core.command import Command
from bot.core.errors import Forbidden, RefusedBy
from bot.core.people import Actor, Directory
from bot.core.plan import Place
from bot.core.policy.engine import Deny, Policy
from bot.core.policy.rules import get_min_risk


@dataclass(slots=True)
class RequestScope:
    """The `ResolverScope` of a request. It creates one reader per cluster, bound to the person."""

    policy: Policy
    all_clusters: Clusters
    directory: Directory
    actor: Actor
    command: Command
    channel: str
    thread: Place | None = None
    _readers: dict[str, Reader] = field(default_factory=dict)

    @property
    def clusters(self) -> tuple[str, ...]:
        cluster_names = self.all_clusters.names
        return tuple(name for name in self.policy.list_clusters(self.actor, self.command) if name in cluster_names)

    @property
    def visible_clusters(self) -> tuple[str, ...]:
        return tuple(name for name in self.policy.list_clusters(self.actor) if name in self.all_clusters.names)

    @property
    def default_place(self) -> Place | None:
        return self.thread or self.policy.find_default_place(self.channel)

    def replace_context(self, word: str) -> str:
        """A word that names a cluster, or could name a namespace, keeps that meaning."""
        typed = (word, word.rpartition("/")[0])
        if any(rule.name in typed for rule in self.policy.clusters):
            return word
        for name in self.visible_clusters:
            context = self.policy.get_context(name)
            if context in typed and not context.replace("-", "").isalnum():
                return name + word.removeprefix(context)
        return word

    def get_home_namespace(self, app: str) -> str:
        return self.policy.find_app_namespace(app)

    def is_production(self, cluster: str) -> bool:
        return self.policy.is_production(cluster)

    async def get_reader(self, cluster: str) -> Reader:
        if cluster not in self._readers:
            identity = await self.directory.get_identity(self.actor, cluster)
            visible_namespaces = self.policy.find_visible_namespaces(self.actor, cluster, self.command)
            self._readers[cluster] = self.all_clusters.get_reader(cluster, identity, visible_namespaces)
        return self._readers[cluster]

    def require_permission(self, place: Place) -> None:
        match self.policy.decide(self.actor, self.command, place, get_min_risk(self.command)):
            case Deny(reason, hint, lacks_approvers=False):  # otherwise the plan may need no approval
                raise Forbidden(reason, refused_by=RefusedBy.POLICY, hint=hint, at=(place.cluster, place.namespace))
            case _:
                return
