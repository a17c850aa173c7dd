"""An approval on the real API server lets alice do what her own login may not, and the audit log names her."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.bots.whole_bot import InspectableLedger
from rigs.clusters.real import PROD, RealCluster, open_real_cluster, run_real_bot
from rigs.oracle.manifests import make_workload

from bot.demo.seed_people import BOT

pytestmark = pytest.mark.real


@pytest.fixture
async def prod(tmp_path: Path) -> AsyncIterator[RealCluster]:
    async with open_real_cluster(PROD, tmp_path) as cluster:
        yield cluster


@pytest.fixture
async def prod_namespace(prod: RealCluster) -> AsyncIterator[str]:
    """A namespace in production in which the Deployment `web` runs `web:v1`."""
    name = await prod.namespace()
    await prod.runs(name, make_workload("deploy", replicas=3))
    yield name
    await prod.api.clear(name)


async def test_approved_request_runs_as_alice_with_rights_that_her_login_lacks(
    prod: RealCluster, prod_namespace: str, tmp_path: Path, ledger: InspectableLedger
) -> None:
    own = await prod.kubectl("alice", prod_namespace).run("set image deployment/web web=web:v2", code=None)
    async with run_real_bot((prod,), tmp_path, ledger=ledger) as bot:
        card = await bot.says(f"deploy web v2 in prod/{prod_namespace}", by="alice")
        herself = await bot.clicks("Approve", by="alice")
        untouched = await prod.api.get("deployments.apps", prod_namespace, "web")
        done = await bot.clicks("Approve", by="bob")
        answer = await bot.says(f"why web in prod/{prod_namespace}", by="alice")

    assert "forbidden" in own.err.lower()
    assert "needs approval" in card.versions[0].headline
    assert "another person has to approve it" in herself.text
    assert untouched["metadata"]["generation"] == 1
    assert "web v2 rolled out" in done.text
    assert "approved by @bob" in answer.text
    approved, started = [r for r in await ledger.list_records() if r.kind in ("APPROVED", "STARTED")]
    assert (approved.actor.id, started.actor.id) == ("bob", "alice")
    [line] = [
        line for line in prod.audit() if line["auditID"] in started.audit_ids and line["stage"] != "RequestReceived"
    ]
    assert line["user"]["username"] == BOT
    assert line["impersonatedUser"]["username"] == "alice"
    assert "steersman:deployer" in line["impersonatedUser"]["groups"]
