"""The parts of the demo's `myapp`, whole and with one field wrong, and what a server says to that."""

from __future__ import annotations

from copy import deepcopy
from dataclasses import dataclass
from importlib import resources
from pathlib import Path
from string import Template
from typing import Any, Final, TypeAlias

import yaml

Json: TypeAlias = dict[str, Any]


@dataclass(frozen=True)
class RefusedManifest:
    """A manifest that no server takes; ``why`` is how its refusal ends."""

    title: str
    manifest: Json
    why: str


def load_parts(namespace: str) -> dict[str, Json]:
    """Return the manifests of `myapp` by kind, under names that nobody has taken."""
    text = (resources.files("bot.demo") / "seeds" / "myapp.yaml").read_text()
    manifests: dict[str, Json] = {}
    for manifest in yaml.safe_load_all(Template(text).safe_substitute(version="v1")):
        manifest["metadata"]["name"] = "new"
        if "namespace" in manifest["metadata"]:
            manifest["metadata"]["namespace"] = namespace
        manifests[manifest["kind"]] = manifest
    return manifests


def _make_refused(at: str, to: object, why: str) -> RefusedManifest:
    kind, _, field = at.partition(" ")
    *steps, last = field.split(".")
    manifest: Any = deepcopy(_PARTS[kind])
    place = manifest
    for step in steps:
        place = place[int(step) if step.isdigit() else step]
    place[last] = to
    return RefusedManifest(f"{at} = {to}", manifest, why)


_PARTS: Final = load_parts("shop")
REFUSED: Final = tuple(
    _make_refused(**case)
    for case in yaml.safe_load((Path(__file__).parents[1] / "data/refused_manifests.yaml").read_text())
)
