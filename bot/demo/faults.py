"""What is broken on purpose: the ConfigMap ``demo-faults`` in ``kube-system`` names nodes and images.

A node that it names has lost its machine; an image that it names (or a whole registry) can no longer be pulled, and no
node has it any more. While it names none, everything works.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from bot.demo.objects import Json, get_name, get_namespace
from bot.demo.store import ObjectStore, StoreEvent

_CONFIG_MAP = ("kube-system", "demo-faults")


def set_faults(store: ObjectStore, *, nodes: Sequence[str] = (), images: Sequence[str] = ()) -> None:
    """Break these nodes and images, and nothing else; without any, all is well again."""
    namespace, name = _CONFIG_MAP
    body: Json = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"namespace": namespace, "name": name},
        "data": {"nodes": " ".join(nodes), "images": " ".join(images)},
    }
    if store.find("configmaps", *_CONFIG_MAP) is None:
        store.create("configmaps", body)
    else:
        store.update("configmaps", body)


def is_fault_change(event: StoreEvent) -> bool:
    return event.resource == "configmaps" and (get_namespace(event.object), get_name(event.object)) == _CONFIG_MAP


def is_node_down(store: ObjectStore, node: str) -> bool:
    """Whether a node's machine is gone: its kubelet does nothing and says nothing."""
    return node in _list_broken(store, "nodes")


def is_unpullable(store: ObjectStore, image: str) -> bool:
    """Whether an image is named: by its name, with or without its path and tag, or by the beginning of its path."""
    names = map(re.escape, _list_broken(store, "images"))
    return any(re.search(rf"(^|/){name}($|[:@])|^{name}/", image) for name in names)


def _list_broken(store: ObjectStore, key: str) -> list[str]:
    config_map = store.find("configmaps", *_CONFIG_MAP) or {}
    return re.findall(r"[^\s,]+", (config_map.get("data") or {}).get(key, ""))
