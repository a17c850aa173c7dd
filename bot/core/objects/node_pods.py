"""The pods on a node as a drain sees them, by the rules of `kubectl drain` (pkg/drain/filters.go)."""

from dataclasses import dataclass
from datetime import datetime
from functools import partial

from bot.core.args import KIND_WORDS
from bot.core.cluster import Reader
from bot.core.json_values import Json, items, pick, text, time
from bot.core.listing import PODS
from bot.core.plan import Drain, ObjectRef


@dataclass(frozen=True, slots=True)
class NodePod:
    """A pod. `workload` is as alerts name it (`deploy/web`), "" without a controller.

    `stays`: it belongs to a DaemonSet or is a static pod. `team` is from its labels. `ignores_cordon`: a
    replacement may be put on the cordoned node.
    """

    ref: ObjectRef
    uid: str
    workload: str
    stays: bool
    finished: bool
    deleting: bool
    local_data: bool
    team: str
    created: datetime | None
    ignores_cordon: bool

    def __str__(self) -> str:
        return f"{self.ref.namespace}/{self.ref.name}"

    def needs(self, drain: Drain) -> dict[str, str]:
        """Return the options that the drain lacks to evict this pod, each with what would be lost."""
        found = {}
        if not self.workload and not drain.force:
            found["--force"] = "no controller starts it again"
        if self.local_data and not drain.delete_emptydir_data:
            found["--delete-emptydir-data"] = "its emptyDir data would be deleted"
        return {} if self.stays or self.finished or self.deleting else found


async def pods_on(reader: Reader, node: str) -> tuple[NodePod, ...]:
    """Return the pods of all namespaces on a node; for "" those that have no node yet."""
    return await reader.objects.each(PODS, None, partial(read_node_pod, reader.cluster), fields=f"spec.nodeName={node}")


def team_of(manifest: Json) -> str:
    """Return the team or owner that an object's labels or annotations name, "" for none."""
    paths = (f"metadata.{where}.{key}" for where in ("labels", "annotations") for key in ("team", "owner"))
    return next((found for path in paths if (found := text(manifest, path))), "")


def read_node_pod(cluster: str, pod: Json) -> NodePod:
    owner = next((one for one in items(pod, "metadata.ownerReferences") if one.get("controller")), None)
    kind, name = text(owner, "kind").lower(), text(owner, "name")
    if kind == "replicaset" and (suffix := text(pod, "metadata.labels.pod-template-hash")):
        kind, name = "deployment", name.removesuffix(f"-{suffix}")
    finished = text(pod, "status.phase") in ("Succeeded", "Failed")
    static = pick(pod, 'metadata.annotations."kubernetes.io/config.mirror"') is not None
    return NodePod(
        ref=PODS.ref(cluster, text(pod, "metadata.namespace"), text(pod, "metadata.name")),
        uid=text(pod, "metadata.uid"),
        workload=f"{KIND_WORDS[kind].short if kind in KIND_WORDS else kind}/{name}" if owner else "",
        stays=static or (kind == "daemonset" and not finished),
        finished=finished,
        deleting=pick(pod, "metadata.deletionTimestamp") is not None,
        local_data=any("emptyDir" in volume for volume in items(pod, "spec.volumes")),
        team=team_of(pod),
        created=time(pod, "metadata.creationTimestamp"),
        ignores_cordon=owner is not None
        and not finished
        and any(map(_tolerates_cordon, items(pod, "spec.tolerations"))),
    )


def _tolerates_cordon(toleration: Json) -> bool:
    key, effect = text(toleration, "key"), text(toleration, "effect")
    return key in ("", "node.kubernetes.io/unschedulable") and effect in ("", "NoSchedule")
