"""How busy pods are: traffic fits the number of pods that there are, unless an image's tag says otherwise.

So an autoscaler has no reason of its own to change a size that a person has chosen, whatever its target is.
"""

from __future__ import annotations

from bot.demo.controllers.owners import get_controller_ref
from bot.demo.controllers.usage import LoadLevel, UsageRange, get_requests
from bot.demo.objects import Json, get_name, get_namespace
from bot.demo.quantity import parse_quantity
from bot.demo.store import ObjectStore

_SCALERS = "horizontalpodautoscalers.autoscaling"


def compute_load_level(store: ObjectStore, pod: Json) -> LoadLevel:
    """Return how much of its requests a pod uses: what its autoscaler aims at, or the usual amount without one."""
    level = LoadLevel()
    scaler = _find_scaler(store, pod)
    for metric in scaler["spec"].get("metrics") or () if scaler is not None else ():
        source = metric.get("resource") or metric.get("containerResource")
        if source is not None and source["name"] == "cpu":
            level = LoadLevel(_compute_target_range(source, pod), level.memory)
        elif source is not None and source["name"] == "memory":
            level = LoadLevel(level.cpu, _compute_target_range(source, pod))
    return level


def _compute_target_range(source: Json, pod: Json) -> UsageRange:
    percent = source["target"].get("averageUtilization")
    if percent is not None:
        # Half a percent more, because the autoscaler rounds down; it ignores a tenth of the target either way.
        return UsageRange((percent + 0.5) / 100, percent // 25 / 100)
    requests = [get_requests(spec) for spec in pod["spec"]["containers"]]
    value = parse_quantity(source["target"]["averageValue"])
    share = float(
        value * 1000 / sum(request.cpu for request in requests)
        if source["name"] == "cpu"
        else value / sum(request.memory for request in requests)
    )
    return UsageRange(share, share * 0.03)


def _find_scaler(store: ObjectStore, pod: Json) -> Json | None:
    owner = pod
    while (ref := get_controller_ref(owner)) is not None and (parent := store.find_by_uid(ref["uid"])) is not None:
        owner = parent
    scalers = store.list(_SCALERS, get_namespace(pod))
    target = (owner["kind"], get_name(owner))
    return next((scaler for scaler in scalers if _get_scale_target(scaler) == target), None)


def _get_scale_target(scaler: Json) -> tuple[str, str]:
    ref = scaler["spec"]["scaleTargetRef"]
    return ref["kind"], ref["name"]
