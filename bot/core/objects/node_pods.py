"""The pods on a node as a drain sees them, by the rules of `kubectl drain` (pkg/drain/filters.go)."""

from dataclasses import dataclass
from datetime import datetime
from functools import partial

from bot.core.args import KIND_WORDS
from bot.core.cluster import Reader
from bot.core.json_values import Json, get_items, get_path, get_text, get_time
from bot.core.listing import PODS
from bot.core.plan import Drain, ObjectRef


@dataclass(frozen=True, slots=True)
class NodePod:
    """A pod. `workload` is as alerts name it (`deploy/web`), "" without a controller.

    `stays_on_node`: it belongs to a DaemonSet or is a static pod. `team` is from its labels. `ignores_cordon`: a
    replacement may be put on the cordoned node.
    """

    ref: ObjectRef
    uid: str
    workload: str
    stays_on_node: bool
    finished: bool
    deleting: bool
    local_data: bool
    team: str
    created: datetime | None
    ignores_cordon: bool

    def __str__(self) -> str:
        return f"{self.ref.namespace}/{self.ref.name}"

    def list_missing_options(self, drain: Drain) -> dict[str, str]:
        """Return the options that the drain lacks to evict this pod, each with what would be lost."""
        options = {}
        if not self.workload and not drain.force:
            options["--force"] = "no controller starts it again"
        if self.local_data and not drain.delete_emptydir_data:
            options["--delete-emptydir-data"] = "its emptyDir data would be deleted"
        return {} if self.stays_on_node or self.finished or self.deleting else options


async def list_node_pods(reader: Reader, node: str) -> tuple[NodePod, ...]:
    """Return the pods of all namespaces on a node; for "" those that have no node yet."""
    return await reader.objects.map_objects(
        PODS, None, partial(read_node_pod, reader.cluster), fields=f"spec.nodeName={node}"
    )


def find_team(manifest: Json) -> str:
    """Return the team or owner that an object's labels or annotations name, "" for none."""
    paths = (f"metadata.{section}.{key}" for section in ("labels", "annotations") for key in ("team", "owner"))
    return next((team for path in paths if (team := get_text(manifest, path))), "")


def read_node_pod(cluster: str, pod: Json) -> NodePod:
    owner = next(
        (reference for reference in get_items(pod, "metadata.ownerReferences") if reference.get("controller")), None
    )
    kind, name = get_text(owner, "kind").lower(), get_text(owner, "name")
    if kind == "replicaset" and (suffix := get_text(pod, "metadata.labels.pod-template-hash")):
        kind, name = "deployment", name.removesuffix(f"-{suffix}")
    finished = get_text(pod, "status.phase") in ("Succeeded", "Failed")
    static = get_path(pod, 'metadata.annotations."kubernetes.io/config.mirror"') is not None
    return NodePod(
        ref=PODS.ref(cluster, get_text(pod, "metadata.namespace"), get_text(pod, "metadata.name")),
        uid=get_text(pod, "metadata.uid"),
        workload=f"{KIND_WORDS[kind].short if kind in KIND_WORDS else kind}/{name}" if owner else "",
        stays_on_node=static or (kind == "daemonset" and not finished),
        finished=finished,
        deleting=get_path(pod, "metadata.deletionTimestamp") is not None,
        local_data=any("emptyDir" in volume for volume in get_items(pod, "spec.volumes")),
        team=find_team(pod),
        created=get_time(pod, "metadata.creationTimestamp"),
        ignores_cordon=owner is not None
        and not finished
        and any(map(_tolerates_cordon, get_items(pod, "spec.tolerations"))),
    )


def _tolerates_cordon(toleration: Json) -> bool:
    key, effect = get_text(toleration, "key"), get_text(toleration, "effect")
    return key in ("", "node.kubernetes.io/unschedulable") and effect in ("", "NoSchedule")
