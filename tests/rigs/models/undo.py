"""What `undo` must do, written from docs/undo.md and apart from the product's code, and a bot to compare it with."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

from rigs.bots.chat import Answer
from rigs.bots.whole_bot import WholeBot, make_config_map, run_whole_bot
from rigs.clusters.apiserver import eventually
from rigs.oracle.kubectl import Kubectl
from rigs.oracle.manifests import make_container, make_workload

from bot.demo import admission
from bot.demo.clusters import ADMIN, DemoClusters
from bot.demo.controllers.delays import FAST
from bot.runtime.wiring import new_uid

RESOURCES = {"deploy": "deployments.apps", "sts": "statefulsets.apps", "ds": "daemonsets.apps"}


@dataclass(frozen=True)
class Version:
    """What the histories vary in a pod template, restarts aside: the tag and the variable MODE."""

    tag: str
    mode: str = ""

    @property
    def bad(self) -> bool:
        return "bad" in self.tag


@dataclass
class VersionRun:
    """The time in which one version was set. `observed`: the bot can know how it ran."""

    version: Version
    observed: bool
    undone: bool = False
    by_undo: bool = False


@dataclass
class UndoModel:
    """`newest` is the kind of the newest change: version, values, undo, or "" for none."""

    runs: list[VersionRun] = field(default_factory=lambda: [VersionRun(Version("v1"), observed=False)])
    values: dict[str, object] = field(default_factory=lambda: {"replicas": 3, "LEVEL": "a"})
    values_before: dict[str, object] = field(default_factory=dict)
    newest: str = ""

    @property
    def version(self) -> Version:
        return self.runs[-1].version

    def observe(self) -> None:
        """Before each rollout of its own the bot notes whether the present version runs well."""
        self.runs[-1].observed |= not self.version.bad

    def set_version(self, *, by_bot: bool, **fields: str) -> None:
        version = replace(self.version, **fields)
        if version != self.version:
            if by_bot:
                self.observe()
            self.runs.append(VersionRun(version, observed=by_bot))
            self.newest = "version"

    def set_value(self, name: str, value: object) -> None:
        if self.values[name] != value:
            self.observe()
            self.values_before, self.values = self.values, {**self.values, name: value}
            self.newest = "values"

    def list_earlier_runs(self) -> list[VersionRun]:
        """Return the last run of each other version, newest first."""
        last_runs: dict[Version, VersionRun] = {}
        for run in reversed(self.runs):
            last_runs.setdefault(run.version, run)
        return list(last_runs.values())[1:]

    def go_back(self, version: Version) -> None:
        """Take back the present version. To take back an undo is to bring a change back, which can be undone again."""
        brings_back = self.runs[-1].by_undo
        self.runs[-1].undone = True
        self.runs.append(VersionRun(version, observed=True, by_undo=not brings_back))
        self.newest = "version" if brings_back else "undo"


@dataclass
class UndoRig:
    """The workload `web`, a bot and kubectl. The bot and the cluster share a clock that each step moves on."""

    kind: str
    whole_bot: WholeBot
    kubectl: Kubectl

    @property
    def manifest(self) -> dict:
        return self.whole_bot.world.clusters["dev"].store.get(RESOURCES[self.kind], "shop", "web")

    @property
    def template(self) -> dict:
        return self.manifest["spec"]["template"]

    @property
    def version(self) -> Version:
        return read_version(self.template)

    @property
    def values(self) -> dict[str, object]:
        settings = self.whole_bot.world.clusters["dev"].store.get("configmaps", "shop", "web-config")["data"]
        return {"replicas": self.manifest["spec"].get("replicas", 3), "LEVEL": settings["LEVEL"]}

    @property
    def pods(self) -> list[dict]:
        pods = self.whole_bot.world.clusters["dev"].store.list("pods")
        return [pod for pod in pods if pod["metadata"]["labels"].get("app") == "web"]

    @property
    def serving_versions(self) -> set[Version]:
        return {read_version(pod) for pod in self.pods if is_ready(pod)}

    async def say(self, line: str, by: str = "alice") -> Answer:
        self.whole_bot.clock.by += timedelta(seconds=2)
        answer = await self.whole_bot.bot.says(line, by=by)
        await eventually(self._is_at_rest)
        return answer

    async def click(self, label: str, by: str = "alice") -> Answer:
        return await self.press(self.whole_bot.bot.button(label).id, by)

    async def press(self, button_id: str, by: str = "alice") -> Answer:
        self.whole_bot.clock.by += timedelta(seconds=2)
        answer = await self.whole_bot.bot.presses(button_id, by=by)
        await eventually(self._is_at_rest)
        return answer

    async def run_kubectl(self, line: str, text: str = "") -> None:
        self.whole_bot.clock.by += timedelta(seconds=2)
        await self.kubectl.run(f"{line} -n shop", text=text)
        await eventually(self._is_at_rest)

    def _is_at_rest(self) -> bool:
        """Return whether the rollout is complete, or has come as far as a bad version lets it."""
        manifest, pods, version = self.manifest, self.pods, self.version
        status = manifest.get("status", {})
        if status.get("observedGeneration") != manifest["metadata"]["generation"]:
            return False
        if any("deletionTimestamp" in pod["metadata"] for pod in pods):
            return False
        if version.bad:
            return any(read_version(pod) == version and "ImagePull" in str(pod.get("status")) for pod in pods)
        replicas = manifest["spec"].get("replicas", status.get("desiredNumberScheduled"))
        updated = status.get("updatedReplicas", status.get("updatedNumberScheduled"))
        available = status.get("availableReplicas", status.get("numberAvailable"))
        return bool(pods) and len(pods) == replicas == updated == available and all(map(is_ready, pods))


def read_version(pod_or_template: dict) -> Version:
    first = pod_or_template["spec"]["containers"][0]
    mode = next((variable["value"] for variable in first.get("env", ()) if variable["name"] == "MODE"), "")
    return Version(first["image"].partition(":")[2], mode)


def is_ready(pod: dict) -> bool:
    conditions = pod.get("status", {}).get("conditions", ())
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)


@asynccontextmanager
async def run_undo_rig(kind: str, folder: Path, policy=None, **spec: object) -> AsyncIterator[UndoRig]:
    """Run `web:v1`, which reads the ConfigMap `web-config`, as a workload of this kind."""
    clocks = []

    def now() -> datetime:
        return clocks[0].now() if clocks else datetime.now(UTC)

    async with (
        DemoClusters(delays=FAST, clock=now, new_uid=new_uid, seeded=False) as world,
        run_whole_bot(world, policy=policy) as whole_bot,
    ):
        clocks.append(whole_bot.clock)
        store = world.clusters["dev"].store
        reader = {**make_container(), "envFrom": [{"configMapRef": {"name": "web-config"}}]}
        # In order, a StatefulSet waits for its broken pod even after an undo.
        manifest = make_workload(kind, reader, **({"podManagementPolicy": "Parallel"} if kind == "sts" else {}), **spec)
        manifest["metadata"]["namespace"] = "shop"
        admission.create(store, "configmaps", make_config_map("web-config", LEVEL="a"))
        admission.create(store, RESOURCES[kind], manifest)
        world.write_kubeconfig(folder / "kubeconfig", ADMIN)
        rig = UndoRig(kind, whole_bot, Kubectl(folder / "kubeconfig", folder, "dev"))
        await rig.say("status web")
        yield rig
        assert whole_bot.bugs == []
