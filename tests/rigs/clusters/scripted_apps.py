"""Apps whose faults a test switches on and off, under the real alerting: rules, incidents, messages and their keys."""

import re
from collections import defaultdict
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import Final

from rigs.bots.chat import as_text
from rigs.clusters.health import build_snapshot, format_time, make_condition
from rigs.fakes.clock import START
from rigs.fakes.process_ledger import ProcessLedger

from bot.core import codec
from bot.core.alerts.evaluate import evaluate_incidents
from bot.core.alerts.incident import AlertState, Observation
from bot.core.alerts.message_writer import AlertWriter
from bot.core.alerts.notifications import plan_notifications
from bot.core.alerts.observation import observe
from bot.core.alerts.settings import AlertRoute, Setting, Silence
from bot.core.alerts.timing import AlertTiming
from bot.core.outbox import Message, Notice
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.reply import Mention
from bot.core.severity import Severity

ALICE: Final = Actor("alice", "alice")
MINUTE: Final = timedelta(minutes=1)
_LONG_AGO: Final = START - timedelta(days=30)
_WAITING: Final = {
    "image": {"reason": "ImagePullBackOff", "message": "manifest unknown"},
    "config": {"reason": "CreateContainerConfigError", "message": "couldn't find key A in ConfigMap shop/settings"},
}


@dataclass
class ScriptedApp:
    """A Deployment of one pod, and since when it has each of its `faults`.

    `image` and `config` are outages, `autoscaler` is a warning, and `budget` is a remark.
    """

    name: str
    namespace: str = "shop"
    faults: dict[str, datetime] = field(default_factory=dict)

    def add_objects(self, objects: defaultdict[str, list[dict]]) -> None:
        cause = next((fault for fault in _WAITING if fault in self.faults), None)
        since, ready, labels = format_time(self.faults.get(cause, _LONG_AGO)), int(not cause), {"app": self.name}
        metadata = {"name": self.name, "namespace": self.namespace, "uid": self.name, "generation": 1}
        metadata |= {"creationTimestamp": format_time(_LONG_AGO), "resourceVersion": "1"}
        containers = [{"name": "app", "image": f"{self.name}:v1"}]
        template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
        counts = {"replicas": 1, "updatedReplicas": 1, "readyReplicas": ready, "availableReplicas": ready}
        conditions = [
            make_condition("Available", str(not cause), since),
            make_condition("Progressing", "True", since, "NewReplicaSetAvailable"),
        ]
        objects["deployments"].append(
            {
                "metadata": metadata,
                "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": template},
                "status": {"observedGeneration": 1, "conditions": conditions, **counts},
            }
        )
        owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"{self.name}-h", "controller": True}
        state = {"waiting": _WAITING[cause]} if cause else {"running": {"startedAt": since}}
        pod = {"name": f"{self.name}-h-1", "creationTimestamp": since, "ownerReferences": [owner]}
        objects["pods"].append(
            {
                "metadata": {**metadata, **pod, "labels": {**labels, "pod-template-hash": "h"}},
                "spec": {"nodeName": "worker", "containers": containers},
                "status": {
                    "phase": "Pending" if cause else "Running",
                    "conditions": [
                        make_condition("PodScheduled", "True", since),
                        make_condition("Ready", str(not cause), since),
                    ],
                    "containerStatuses": [{**containers[0], "ready": not cause, "restartCount": 0, "state": state}],
                },
            }
        )
        if "autoscaler" in self.faults:
            broken = make_condition(
                "ScalingActive", "False", format_time(self.faults["autoscaler"]), "Failed", "no metric"
            )
            spec = {"scaleTargetRef": {"kind": "Deployment", "name": self.name}, "maxReplicas": 5}
            objects["horizontalpodautoscalers"].append(
                {"metadata": metadata, "spec": spec, "status": {"conditions": [broken]}}
            )
        if "budget" in self.faults and not cause:
            status = {"expectedPods": 1, "currentHealthy": 1, "desiredHealthy": 1, "disruptionsAllowed": 0}
            spec = {"selector": {"matchLabels": labels}}
            objects["poddisruptionbudgets"].append({"metadata": metadata, "spec": spec, "status": status})


@dataclass(frozen=True)
class SeenMessage:
    """A message as its channel gets it. One that `is_loud` is new, and shows in the channel itself."""

    message: Message
    is_new: bool

    @property
    def is_loud(self) -> bool:
        return self.is_new and ("~" not in self.message.key or self.message.notice is Notice.CHANNEL)

    @property
    def text(self) -> str:
        return as_text(self.message.reply)

    @property
    def apps(self) -> set[str]:
        return set(re.findall(r"deploy/(\w+)", self.text))


class ScriptedCluster:
    """The cluster `lab`. `unreadable` is True while it does not answer; `unlisted` are lists that it refuses."""

    def __init__(self, *apps: ScriptedApp, timing: AlertTiming | None = None) -> None:
        self.apps = {app.name: app for app in apps}
        self.now = START
        self.timing = timing or AlertTiming()
        self.state = AlertState("lab")
        self.settings: dict[str, Setting] = {}
        self.unreadable = False
        self.unlisted: tuple[str, ...] = ()
        self.messages: dict[str, Message] = {}
        self._unreadable_since: datetime | None = None
        self._writer = AlertWriter(ProcessLedger(), lambda group: Mention((), (group,)))

    def subscribe(self, channel: str = "ops", namespace: str = "", least: Severity = Severity.WARNING, **more) -> None:
        self.settings[channel] = AlertRoute(channel, Place("lab", namespace), ALICE, self.now, channel, least, **more)

    def silence(self, app: str, minutes: int) -> None:
        place, until = Place("lab", self.apps[app].namespace), self.now + minutes * MINUTE
        self.settings[f"quiet-{app}"] = Silence(f"quiet-{app}", place, ALICE, self.now, until, f"deploy/{app}")

    def break_app(self, app: str, fault: str) -> None:
        self.apps[app].faults.setdefault(fault, self.now)

    def repair_app(self, app: str, *faults: str) -> None:
        for fault in faults:
            self.apps[app].faults.pop(fault, None)

    def restart(self) -> None:
        """Keep only what the database keeps."""
        self.state, self._unreadable_since = codec.loads(AlertState, codec.dumps(self.state)), None

    async def wait(self, minutes: int = 1) -> list[SeenMessage]:
        """Look at the cluster once a minute, and return the messages and edits that result."""
        seen = []
        for _ in range(minutes):
            self.now += MINUTE
            state = evaluate_incidents(self.state, self._observe(), self.now, self.timing)
            plan = plan_notifications(state, list(self.settings.values()), self.now, self.timing)
            self.state = plan.state
            for notification in plan.notifications:
                message = await self._writer.build_notification(notification, self.now)
                seen.append(SeenMessage(message, message.key not in self.messages))
                self.messages[message.key] = message
        return seen

    async def hear(self, minutes: int) -> list[str]:
        """Wait, and return the headlines that notify a channel."""
        return [seen.message.reply.headline for seen in await self.wait(minutes) if seen.is_loud]

    def _observe(self) -> Observation:
        self._unreadable_since = (self._unreadable_since or self.now) if self.unreadable else None
        if self.unreadable:
            return Observation("lab", read_error="It does not answer.", unreadable_since=self._unreadable_since)
        objects: defaultdict[str, list[dict]] = defaultdict(list)
        for app in self.apps.values():
            app.add_objects(objects)
        return observe(replace(build_snapshot(objects), **dict.fromkeys(self.unlisted)), self.now)
