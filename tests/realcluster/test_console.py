"""`steersman console --context` on the real control plane: the whole tour, as the kubeconfig's own user."""

import asyncio
import os
import re
import sys
from dataclasses import dataclass
from pathlib import Path

import pytest
from rigs.clusters.real import DEV, RealCluster
from rigs.databases.auditor import read_audit_records
from rigs.oracle.manifests import make_autoscaler, make_workload

pytestmark = [pytest.mark.real, pytest.mark.timeout(180)]

TOUR = """\
/k8s
/k8s deploy web v2
/k8s web
/k8s deploy web v-bad
/k8s undo web
/k8s rollout history web
/k8s restart web
/k8s rollout pause web
/k8s rollout resume web
/k8s scale web 5
/k8s deploy late v-slow
/k8s scale scaled 9
"""


@dataclass(frozen=True)
class Transcript:
    """What the console printed, cut at its prompts: line → answer."""

    code: int
    answers: dict[str, str]
    errors: str


async def run_console(cluster: RealCluster, user: str, space: str, script: str, *options: str) -> Transcript:
    """Run the script as one of those who log in; its database lies where the cluster's test keeps its things."""
    env = os.environ | {
        "STEERSMAN_KUBECONFIG": str(cluster.kubeconfig(user, space)),
        "STEERSMAN_CONSOLE_STATE": str(cluster.folder / "console"),
    }
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-m", "bot", "console", "--context", DEV, *options,
        env=env, stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.PIPE,
    )  # fmt: skip
    try:
        async with asyncio.timeout(150):
            out, err = await process.communicate(script.encode())
    finally:
        if process.returncode is None:
            process.kill()
            await process.wait()
    parts = re.split(r"^\S+ ▸ /k8s ?(.*)$", out.decode(), flags=re.MULTILINE)
    return Transcript(process.returncode or 0, dict(zip(parts[1::2], parts[2::2], strict=True)), err.decode())


@pytest.fixture
async def tour_space(dev: RealCluster) -> str:
    """`web`, `late` with a deadline that its slow version misses, and `scaled` under an autoscaler of 2 to 4."""
    space = await dev.namespace()
    late = make_workload("deploy", name="late", replicas=2, progressDeadlineSeconds=1)
    scaled = make_workload("deploy", name="scaled", replicas=2)
    await dev.runs(space, make_workload("deploy", replicas=3), late, scaled)
    hpa = make_autoscaler("deploy", 2, 4, "scaled")
    await dev.api.create({**hpa, "metadata": {**hpa["metadata"], "namespace": space}})
    return space


async def test_the_whole_tour(dev: RealCluster, tour_space: str) -> None:
    transcript = await run_console(dev, "bob", tour_space, TOUR, "--yes")

    answers = transcript.answers
    assert transcript.code == 0, transcript.errors
    assert "web" in answers[""]
    assert "- image: web:v1" in answers["deploy web v2"]
    assert "v2 rolled out" in answers["deploy web v2"]
    assert "3/3" in answers["web"]
    assert "image cannot be pulled; v2 still serves" in answers["deploy web v-bad"]
    assert "runs v2 again" in answers["undo web"]
    assert "v-bad" in answers["rollout history web"]
    assert "restarted" in answers["restart web"]
    assert "paused" in answers["rollout pause web"]
    assert "resumed" in answers["rollout resume web"]
    assert "5 replicas" in answers["scale web 5"]
    assert "progress deadline" in answers["deploy late v-slow"]
    assert "autoscaler" in answers["scale scaled 9"].lower()
    assert (await dev.api.get("deployments.apps", tour_space, "web"))["status"]["readyReplicas"] == 5


async def test_without_yes_a_script_changes_nothing(dev: RealCluster, web_namespace: str) -> None:
    transcript = await run_console(dev, "bob", web_namespace, "/k8s deploy web v2\n")

    assert "Not applied" in transcript.answers["deploy web v2"]
    assert (await dev.api.get("deployments.apps", web_namespace, "web"))["metadata"]["generation"] == 1


async def test_the_console_writes_as_the_kubeconfigs_own_user(dev: RealCluster, web_namespace: str) -> None:
    await run_console(dev, "bob", web_namespace, "/k8s deploy web v2\n/k8s scale web 2\n", "--yes")

    write_entries = [
        line
        for line in dev.audit()
        if line.get("objectRef", {}).get("namespace") == web_namespace
        and line["verb"] in {"patch", "update", "create", "delete"}
        and line["userAgent"].startswith("steersman/")
        and "dryRun=All" not in line["requestURI"]
    ]
    recorded_audit_ids = {
        audit for record in await read_audit_records(dev.folder / "console" / f"{DEV}.db") for audit in record.audit_ids
    }

    assert [line["user"]["username"] for line in write_entries] == ["bob", "bob"]
    assert [line for line in write_entries if "impersonatedUser" in line] == []
    assert all(line["auditID"] in recorded_audit_ids for line in write_entries)


async def test_cluster_refusal_is_shown_in_the_console(dev: RealCluster, web_namespace: str) -> None:
    transcript = await run_console(dev, "carol", web_namespace, "/k8s deploy web v2\n", "--yes")

    assert "patch deployments" in transcript.answers["deploy web v2"]


async def test_missing_context_is_reported(dev: RealCluster, tmp_path: Path) -> None:
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-m", "bot", "console", "--context", "nowhere", "--kubeconfig", str(dev.kubeconfig("bob")),
        stdin=asyncio.subprocess.DEVNULL, stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.PIPE,
    )  # fmt: skip
    _, err = await process.communicate()

    assert process.returncode == 2
    assert "nowhere" in err.decode()
