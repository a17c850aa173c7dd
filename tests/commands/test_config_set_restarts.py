"""Every way in which a workload may read a ConfigMap: named in the reply, restarted where it must be, and copied."""

import pytest
from rigs.bots.chat import as_text
from rigs.bots.whole_bot import make_deployment
from rigs.clusters.config_maps import create_config_map

from bot.demo import admission

REFERENCE = {"name": "modes"}
MOUNT = {"name": "modes", "mountPath": "/etc/modes"}
PROJECTED = {"sources": [{"configMap": REFERENCE}, {"secret": {"name": "myapp-secrets"}}]}
WAYS = {
    "env": (
        {"env": [{"name": "MODE", "valueFrom": {"configMapKeyRef": {**REFERENCE, "key": "MODE"}}}]},
        {},
        "reads it as environment variables and is restarted.",
    ),
    "envFrom": (
        {"envFrom": [{"configMapRef": REFERENCE}]},
        {},
        "reads it as environment variables and is restarted.",
    ),
    "volume": (
        {"volumeMounts": [MOUNT]},
        {"volumes": [{"name": "modes", "configMap": REFERENCE}]},
        "reads it as files, which change within about a minute.",
    ),
    "projected": (
        {"volumeMounts": [MOUNT]},
        {"volumes": [{"name": "modes", "projected": PROJECTED}]},
        "reads it as files, which change within about a minute.",
    ),
    "subPath": (
        {"volumeMounts": [{**MOUNT, "subPath": "MODE"}]},
        {"volumes": [{"name": "modes", "configMap": REFERENCE}]},
        "reads it as files (subPath) and is restarted.",
    ),
}


@pytest.mark.parametrize("way", WAYS)
async def test_a_reader_is_named_restarted_where_it_must_be_and_pointed_to_a_copy(demo, way: str) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    container, pod, says = WAYS[way]
    create_config_map(world, "modes", {"MODE": "quiet"})
    reader = make_deployment("reader", 1)
    spec = reader["spec"]["template"]["spec"]
    spec["containers"][0] |= container
    spec |= pod
    admission.create(store, "deployments.apps", reader)

    changed = await bot.says("config set modes MODE=loud")
    copied = await bot.says("config copy modes modes-2 MODE=soft")

    assert f"deploy/reader {says}" in as_text(changed.versions[0])
    assert "deploy/reader reads modes-2" in copied.text
    now = str(store.get("deployments.apps", "shop", "reader")["spec"]["template"]["spec"])
    assert "'name': 'modes-2'" in now
    assert "configMap': {'name': 'modes'" not in now
