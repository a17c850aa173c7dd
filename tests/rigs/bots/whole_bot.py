"""The whole bot on embedded clusters, with a policy, a clock, a ledger and network faults of the test's choice."""

import ssl
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

import aiohttp
from rigs.bots.chat import Bot
from rigs.bots.pipelines import REGISTRY, build_pipeline, build_services
from rigs.clusters.apiserver import eventually
from rigs.fakes.clock import ShiftedClock
from rigs.fakes.locks import MemoryLockStore
from rigs.fakes.process_ledger import ProcessLedger
from rigs.network.faulty_proxy import FaultyProxy

from bot.core.command import CommandRegistry
from bot.core.following.rollout_watcher import FollowLimits
from bot.core.ledger import ActionRecord, ActionState
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import Grant
from bot.core.requests.pipeline import Pipeline, PipelineLimits
from bot.demo import admission
from bot.demo.clusters import DemoClusters
from bot.demo.controllers.delays import FAST, Delays
from bot.demo.kubeconfig import KubeconfigEntry, write_kubeconfig
from bot.demo.objects import Json, get_name, get_namespace
from bot.demo.policy import build_demo_policy
from bot.demo.seed_people import BOT
from bot.demo.store import ObjectStore
from bot.kube.clusters import ConnectionOptions, connect
from bot.kube.credentials import Kubeconfig
from bot.runtime.wiring import new_uid

AGENT = "steersman/test"


class InspectableLedger(ProcessLedger):
    """A ledger that can be looked into."""

    @property
    def actions(self) -> tuple[ActionRecord, ...]:
        return tuple(self._actions.values())

    @property
    def last(self) -> ActionRecord:
        return self.actions[-1]

    @property
    def states(self) -> list[ActionState]:
        return [action.state for action in self.actions]


@dataclass
class WholeBot:
    """One bot and all that it stands on. `token` is its own on dev; `bugs` are what was reported."""

    bot: Bot
    world: DemoClusters
    pipeline: Pipeline
    ledger: InspectableLedger
    clock: ShiftedClock
    proxies: Mapping[str, FaultyProxy]
    people: PolicyDirectory
    token: str
    bugs: list[tuple[str, Exception]] = field(default_factory=list)

    async def request_with_bot_token(
        self, method: str, path: str, *, as_user: str = "", as_groups: Sequence[str] = ()
    ) -> int:
        """The status that dev answers to the bot's bare token, or to the user that it impersonates."""
        headers = [("Authorization", f"Bearer {self.token}"), *(("Impersonate-Group", group) for group in as_groups)]
        if as_user:
            headers.append(("Impersonate-User", as_user))
        cluster = self.world.clusters["dev"]
        tls = ssl.create_default_context(cadata=cluster.ca_pem)
        async with (
            aiohttp.ClientSession() as session,
            session.request(method, cluster.url + path, headers=headers, ssl=tls) as answer,
        ):
            return answer.status

    @property
    def dev(self) -> FaultyProxy:
        return self.proxies["dev"]

    @property
    def prod(self) -> FaultyProxy:
        return self.proxies["prod"]


@asynccontextmanager
async def run_whole_bot(
    world: DemoClusters,
    *,
    policy: Policy | None = None,
    directory: PolicyDirectory | None = None,
    registry: CommandRegistry = REGISTRY,
    deadline: float = 20.0,
    answer: timedelta = timedelta(seconds=20),
    follow: FollowLimits | None = None,
) -> AsyncIterator[WholeBot]:
    """A bot that reaches each cluster through its own faulty proxy. `deadline` is in seconds, of one request."""
    async with AsyncExitStack() as stack:
        proxies = {
            name: await stack.enter_async_context(FaultyProxy(cluster)) for name, cluster in world.clusters.items()
        }
        tokens = {name: cluster.issue_token(BOT) for name, cluster in world.clusters.items()}
        path = Path(stack.enter_context(TemporaryDirectory(prefix="steersman-test-"))) / "kubeconfig"
        write_kubeconfig(
            path,
            [
                KubeconfigEntry(name, proxy.url, proxy.ca_pem, tokens[name], "steersman")
                for name, proxy in proxies.items()
            ],
        )
        clock, people = ShiftedClock(), directory or PolicyDirectory(policy or build_demo_policy())
        ledger = InspectableLedger(clock.now)
        clusters = await connect(
            {name: Kubeconfig(str(path), name) for name in proxies},
            ConnectionOptions(clock=clock, random=lambda: 0.0, agent=AGENT, deadline=deadline),
        )
        stack.push_async_callback(clusters.close)
        bugs: list[tuple[str, Exception]] = []
        pipeline = build_pipeline(
            people,
            clusters,
            clock,
            build_services(ledger, MemoryLockStore(clock.now)),
            registry=registry,
            report=lambda reference, error: bugs.append((reference, error)),
            limits=PipelineLimits(answer=answer, follow=follow or FollowLimits()),
            new_audit_id=new_uid,
        )
        stack.push_async_callback(pipeline.close)
        yield WholeBot(Bot(pipeline), world, pipeline, ledger, clock, proxies, people, tokens["dev"], bugs)


@asynccontextmanager
async def run_small_world(*apps: str, replicas: int = 3, delays: Delays = FAST) -> AsyncIterator[DemoClusters]:
    """Both clusters without their past: only these apps run in `shop`, each at v1 of an image of its name."""
    async with DemoClusters(delays=delays, clock=lambda: datetime.now(UTC), new_uid=new_uid, seeded=False) as world:
        for cluster in world.clusters.values():
            for app in apps:
                admission.create(cluster.store, "deployments.apps", make_deployment(app, replicas))
        for cluster in world.clusters.values():
            for app in apps:
                await eventually(partial(_is_available, cluster.store, app, replicas))
        yield world


def make_deployment(app: str, replicas: int = 3) -> Json:
    """A Deployment in `shop` with one container named like the app."""
    labels = {"app": app}
    containers = [{"name": app, "image": f"{app}:v1"}]
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": app, "namespace": "shop", "labels": labels},
        "spec": {
            "replicas": replicas,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": containers}},
        },
    }


def make_config_map(name: str, namespace: str = "shop", **data: str) -> Json:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": namespace}, "data": data}


def make_budget(app: str, least: int, namespace: str = "shop") -> Json:
    """A disruption budget of the team `checkout` for the pods of an app."""
    return {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": app, "namespace": namespace, "labels": {"team": "checkout"}},
        "spec": {"minAvailable": least, "selector": {"matchLabels": {"app": app}}},
    }


def _is_available(store: ObjectStore, app: str, replicas: int) -> bool:
    status = store.get("deployments.apps", "shop", app).get("status") or {}
    return bool(status.get("availableReplicas") == replicas and status.get("observedGeneration"))


def unbind_groups(world: DemoClusters, *groups: str) -> None:
    """Take every right from these groups on dev."""
    store = world.clusters["dev"].store
    for resource in ("clusterrolebindings.rbac.authorization.k8s.io", "rolebindings.rbac.authorization.k8s.io"):
        for binding in store.list(resource):
            if any(subject["name"] in groups for subject in binding.get("subjects") or ()):
                store.delete(resource, get_namespace(binding), get_name(binding))


def make_policy_with_grants(*more: Grant) -> Policy:
    """The demo's policy with further grants."""
    base = build_demo_policy()
    return replace(base, grants=(*base.grants, *more))
