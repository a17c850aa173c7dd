"""`config set`, `unset` and `undo` against `kubectl patch` and `rollout restart`: the same objects afterwards."""

import json

import pytest
from rigs.oracle.compare import OracleCase, compare
from rigs.oracle.kubectl import needs_kubectl
from rigs.oracle.manifests import KINDS, make_container, make_workload

pytestmark = [needs_kubectl, pytest.mark.asyncio(loop_scope="session")]

FILE = "# Zähler\r\nmode = quiet\r\ncolor=blue"
MODES = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "modes"},
    "data": {"MODE": "quiet", "app.properties": FILE},
}


def format_patch_command(**data):
    return f"patch configmap modes --type=merge -p '{json.dumps({'data': data})}'"


def build_cases(kind):
    web = make_workload(kind, {**make_container(), "envFrom": [{"configMapRef": {"name": "modes"}}]})
    there, restart = (MODES, web), f"rollout restart {kind}/web"
    loud = FILE.replace("quiet", "loud")
    return [
        OracleCase(f"{kind}: a key", there, "config set web MODE=loud", (format_patch_command(MODE="loud"), restart)),
        OracleCase(f"{kind}: a property of a file", there, "config set web mode=loud",
             (format_patch_command(**{"app.properties": loud}), restart)),
        OracleCase(f"{kind}: no restart", there, "config set modes MODE=loud --no-restart",
             format_patch_command(MODE="loud")),
        OracleCase(f"{kind}: a key that goes", there, "config unset web MODE",
             (format_patch_command(MODE=None), restart)),
    ]  # fmt: skip


COPY = OracleCase(
    "a copy",
    ({**MODES, "data": {"MODE": "quiet", "COLOR": "blue"}},),
    "config copy modes modes-2 MODE=loud",
    "create configmap modes-2 --from-literal=MODE=loud --from-literal=COLOR=blue",
)


@pytest.mark.parametrize(
    "case", [COPY, *(case for kind in KINDS for case in build_cases(kind))], ids=lambda case: case.title
)
async def test_the_bot_leaves_what_kubectl_leaves(twins, case) -> None:
    await compare(twins, case)
