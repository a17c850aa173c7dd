"""What a real API server makes of manifests: the demo's embedded cluster is held to its defaults and its refusals."""

import asyncio
import uuid
from datetime import UTC, datetime
from typing import Any

import pytest
from rigs.clusters.apiserver import ScriptedSources
from rigs.clusters.real import RealCluster
from rigs.controlplane.api import ApiRefusal, Json, build_manifest_path, login
from rigs.samples.refused_manifests import REFUSED, RefusedManifest, load_parts

from bot.demo import admission
from bot.demo.server import EmbeddedCluster

pytestmark = pytest.mark.real

STRICT = "?dryRun=All&fieldValidation=Strict&fieldManager=rig"


async def test_a_wrong_field_is_refused_in_these_words(dev: RealCluster) -> None:
    space = await dev.namespace()

    async def describe_refusal(case: RefusedManifest) -> str:
        if "namespace" in case.manifest["metadata"]:
            case.manifest["metadata"]["namespace"] = space
        with pytest.raises(ApiRefusal) as refusal:
            await dev.api.ask("POST", f"{build_manifest_path(case.manifest)}{STRICT}", case.manifest)
        return str(refusal.value)

    answers = await asyncio.gather(*(describe_refusal(case) for case in REFUSED))

    assert [(answer, case.why) for answer, case in zip(answers, REFUSED, strict=True) if case.why not in answer] == []


async def test_the_embedded_cluster_completes_manifests_alike(dev: RealCluster) -> None:
    space = await dev.namespace()
    manifests = load_parts(space)
    here = EmbeddedCluster(
        "dev",
        clock=lambda: datetime.now(UTC),
        new_uid=lambda: str(uuid.uuid4()),
        logs=ScriptedSources(),
        metrics=ScriptedSources(),
    )
    admission.create(here.store, "namespaces", {"metadata": {"name": space}})

    async with here, login(here.url, here.ca_pem, here.issue_token("admin", ("system:masters",))) as embedded:
        for manifest in manifests.values():
            at = f"{build_manifest_path(manifest)}{STRICT}"
            real, simulated = [await api.ask("POST", at, manifest) for api in (dev.api, embedded)]
            assert strip_volatile_fields(simulated) == strip_volatile_fields(real)


def strip_volatile_fields(stored: Json) -> Json:
    """Leave out what differs from one creation to the next, and the status: it is the controllers'."""
    gone = {"uid", "creationTimestamp", "time", "clusterIP", "clusterIPs", "nodePort", "healthCheckNodePort", "status"}

    def strip_value(value: Any) -> Any:
        if isinstance(value, dict):
            return {key: strip_value(inner) for key, inner in value.items() if key not in gone}
        return [strip_value(element) for element in value] if isinstance(value, list) else value

    return strip_value(stored)  # type: ignore[no-any-return]
