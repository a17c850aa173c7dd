"""A cluster whose time the test turns: the store and all the controllers, without a server and without waiting."""

import uuid
from datetime import UTC, datetime, timedelta
from random import Random

from bot.demo import admission
from bot.demo.controllers.control_plane import ControlPlane
from bot.demo.controllers.delays import Delays
from bot.demo.objects import Json, deep_copy, get_annotations
from bot.demo.seed_nodes import build_node
from bot.demo.store import ObjectStore

NAMESPACE = "shop"

DEPLOYMENTS, SETS, PODS = "deployments.apps", "replicasets.apps", "pods"
STATEFUL, DAEMONS, REVISIONS = "statefulsets.apps", "daemonsets.apps", "controllerrevisions.apps"


class VirtualCluster:
    """Two nodes and the namespace ``shop``; nothing happens until ``wait`` lets time pass."""

    def __init__(self, delays: Delays | None = None, *, nodes: int = 2) -> None:
        self.now = datetime(2026, 11, 23, 9, 0, tzinfo=UTC)
        rng = Random(7)  # noqa: S311 - the same names at every run, nothing secret
        self.store = ObjectStore(lambda: self.now, lambda: str(uuid.UUID(int=rng.getrandbits(128))))
        self.plane = ControlPlane(self.store, delays or Delays())
        for number in range(1, nodes + 1):
            self.store.create("nodes", build_node("lab", number, self.now))
        self.create("namespaces", {"metadata": {"name": NAMESPACE}}, namespace="")

    def wait(self, seconds: float = 30) -> None:
        self.plane.loop.fast_forward(self.now + timedelta(seconds=seconds), self._set_time)
        assert self.plane.loop.failures == 0

    def _set_time(self, moment: datetime) -> None:
        self.now = moment

    # -- what people do ------------------------------------------------------------------------------------------------

    def create(self, resource: str, body: Json, *, namespace: str = NAMESPACE) -> Json:
        if namespace:
            body = {**body, "metadata": {"namespace": namespace, **body["metadata"]}}
        return admission.create(self.store, resource, body)

    def change(self, resource: str, name: str, *, metadata: Json | None = None, **spec: object) -> Json:
        """Set fields of an object's spec, as ``kubectl patch`` does; ``metadata`` replaces what it names."""
        obj = deep_copy(self.store.get(resource, NAMESPACE, name))
        obj["spec"] |= spec
        obj["metadata"] |= metadata or {}
        return admission.update(self.store, resource, obj)

    def image(self, resource: str, name: str, image: str) -> Json:
        """Set the first container's image, as ``kubectl set image`` does."""
        template = deep_copy(self.store.get(resource, NAMESPACE, name)["spec"]["template"])
        template["spec"]["containers"][0]["image"] = image
        return self.change(resource, name, template=template)

    def delete(self, resource: str, name: str) -> None:
        self.store.delete(resource, NAMESPACE, name)

    # -- what they see -------------------------------------------------------------------------------------------------

    def get(self, resource: str, name: str) -> Json:
        return self.store.get(resource, NAMESPACE, name)

    def pods(self) -> list[Json]:
        return self.store.list(PODS, NAMESPACE)

    def pod(self) -> Json:
        (only,) = self.pods()
        return only

    def images(self) -> list[str]:
        """Return the pods' images, sorted: which version runs how often."""
        return sorted(pod["spec"]["containers"][0]["image"] for pod in self.pods())

    def status(self, resource: str, name: str) -> Json:
        status: Json = self.get(resource, name)["status"]
        return status

    def condition(self, resource: str, name: str, kind: str) -> tuple[str, str, str] | None:
        """Return a condition's status, reason and message."""
        conditions = self.status(resource, name).get("conditions") or ()
        return next((summarize_condition(condition) for condition in conditions if condition["type"] == kind), None)

    def history(self) -> dict[str, str]:
        """Return the image by revision of all ReplicaSets."""
        return {
            get_annotations(replica_set)["deployment.kubernetes.io/revision"]: replica_set["spec"]["template"]["spec"][
                "containers"
            ][0]["image"]
            for replica_set in self.store.list(SETS, NAMESPACE)
        }

    def events(self, name: str) -> list[tuple[str, str]]:
        """Return (reason, message) of the events of an object."""
        events = self.store.list("events", NAMESPACE)
        return [(event["reason"], event["message"]) for event in events if event["involvedObject"]["name"] == name]

    def reasons(self, name: str) -> set[str]:
        return {reason for reason, _ in self.events(name)}

    def waiting(self) -> tuple[str, str]:
        """Return reason and message of the only pod's waiting container."""
        waiting = self.pod()["status"]["containerStatuses"][0]["state"]["waiting"]
        return waiting["reason"], waiting.get("message", "")


def summarize_condition(condition: Json) -> tuple[str, str, str]:
    return condition["status"], condition["reason"], condition["message"]


def make_container(image: str = "myapp:v1", **more: object) -> Json:
    return {"name": "main", "image": image, **more}


def make_template(image: str = "myapp:v1", **more: object) -> Json:
    """Return a pod template of one container; ``more`` goes into the container."""
    return {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [make_container(image, **more)]}}


def make_workload(image: str = "myapp:v1", /, **spec: object) -> Json:
    """Return a Deployment, StatefulSet or DaemonSet of the app ``web``."""
    return {
        "metadata": {"name": "web"},
        "spec": {"selector": {"matchLabels": {"app": "web"}}, "template": make_template(image), **spec},
    }


def deploy_web(cluster: VirtualCluster, image: str = "myapp:v1", /, **spec: object) -> None:
    """Create the Deployment ``web`` and let it roll out."""
    cluster.create(DEPLOYMENTS, make_workload(image, **spec))
    cluster.wait()
