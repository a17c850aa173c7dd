"""The judge: the real kubectl follows, undoes, pauses and describes what the controllers do, over TLS."""

import asyncio
import json
import uuid
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import pytest
from rigs.oracle.kubectl import KUBECTL, needs_kubectl
from rigs.samples.refused_manifests import load_parts

from bot.demo.clusters import ADMIN, DemoClusters
from bot.demo.controllers.delays import FAST

pytestmark = needs_kubectl


@dataclass(frozen=True)
class KubectlResult:
    code: int
    out: str
    err: str


Kubectl = Callable[..., Awaitable[KubectlResult]]


@pytest.fixture
async def kubectl(tmp_path: Path) -> AsyncIterator[Kubectl]:
    """Run kubectl as the administrator of dev, in the namespace shop; an exit code other than ``code`` fails."""
    config = tmp_path / "config"

    async def run(line: str, *, code: int = 0, text: str = "") -> KubectlResult:
        process = await asyncio.create_subprocess_exec(
            str(KUBECTL),
            f"--kubeconfig={config}",
            f"--cache-dir={tmp_path}/cache",
            *line.split(),
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE,
        )
        async with asyncio.timeout(30):
            out, err = await process.communicate(text.encode())
        result = KubectlResult(process.returncode or 0, out.decode(), err.decode())
        assert result.code == code, f"{line}: {result}"
        return result

    async with DemoClusters(delays=FAST, clock=lambda: datetime.now(UTC), new_uid=lambda: str(uuid.uuid4())) as world:
        world.write_kubeconfig(config, ADMIN)
        yield run
        assert world.failures == 0


async def wait_for_output(kubectl: Kubectl, line: str, wanted: str) -> str:
    """Ask again until the answer holds what is wanted."""
    async with asyncio.timeout(20):
        while wanted not in (output := (await kubectl(line)).out):  # noqa: ASYNC110 - another process tells no event
            await asyncio.sleep(0.1)
    return output


async def list_revisions(kubectl: Kubectl, target: str) -> list[str]:
    output = (await kubectl(f"rollout history {target}")).out.splitlines()
    return [line.split()[0] for line in output if line[:1].isdigit()]


TARGETS = [
    ("deployment/cart-web", "cart=registry.example.com/shop/cart", "-n shop"),
    ("statefulset/db", "postgres=postgres", "-n data"),
    ("daemonset/agent", "agent=registry.example.com/ops/agent", "-n ops"),
]


@pytest.mark.parametrize(("target", "image", "space"), TARGETS)
async def test_a_new_image_is_followed_to_its_end_and_undone(
    kubectl: Kubectl, target: str, image: str, space: str
) -> None:
    assert await list_revisions(kubectl, f"{target} {space}") == ["1", "2"]
    await kubectl(f"set image {target} {image}:v9 {space}")
    kubectl_result = await kubectl(f"rollout status {target} {space} --timeout=20s")
    assert "successfully rolled out" in kubectl_result.out or "roll out complete" in kubectl_result.out
    assert await list_revisions(kubectl, f"{target} {space}") == ["1", "2", "3"]
    assert f"{image.partition('=')[2]}:v9" in (await kubectl(f"rollout history {target} {space} --revision=3")).out
    await kubectl(f"rollout undo {target} {space}")
    await kubectl(f"rollout status {target} {space} --timeout=20s")
    assert await list_revisions(kubectl, f"{target} {space}") == ["1", "3", "4"]
    await kubectl(f"rollout undo {target} {space} --to-revision=1")
    await kubectl(f"rollout status {target} {space} --timeout=20s")
    assert await list_revisions(kubectl, f"{target} {space}") == ["3", "4", "5"]
    kubectl_result = await kubectl(f"rollout undo {target} {space} --to-revision=77", code=1)
    assert "unable to find" in kubectl_result.err


@pytest.mark.parametrize(("target", "image", "space"), TARGETS)
async def test_a_restart_replaces_every_pod_with_the_same_image(
    kubectl: Kubectl, target: str, image: str, space: str
) -> None:
    before = (await kubectl(f"get {target} {space} -o jsonpath={{..image}}")).out
    pods = set((await kubectl(f"get pods {space} -o name")).out.split())
    await kubectl(f"rollout restart {target} {space}")
    await kubectl(f"rollout status {target} {space} --timeout=20s")
    assert (await kubectl(f"get {target} {space} -o jsonpath={{..image}}")).out == before
    if not target.startswith("statefulset"):  # whose pods keep their names
        for pod in pods:
            if target.partition("/")[2] in pod:
                await kubectl(f"wait {pod} {space} --for=delete --timeout=20s")


async def test_an_undo_of_what_runs_already_is_skipped(kubectl: Kubectl) -> None:
    kubectl_result = await kubectl("rollout undo deployment/cart-web --to-revision=2")
    assert "skipped rollback (current template already matches revision 2)" in kubectl_result.out


async def test_a_version_that_cannot_be_pulled_misses_its_deadline_and_is_described(kubectl: Kubectl) -> None:
    await kubectl('patch deployment/myapp -p {"spec":{"progressDeadlineSeconds":1}}')
    await kubectl("set image deployment/myapp myapp=myapp:v-bad")
    kubectl_result = await kubectl("rollout status deployment/myapp --timeout=20s", code=1)
    assert "exceeded its progress deadline" in kubectl_result.err
    await wait_for_output(kubectl, "get pods -l app=myapp", "ImagePullBackOff")
    described = (await kubectl("describe pods -l app=myapp --show-events=true")).out
    assert 'Failed to pull image "myapp:v-bad"' in described
    assert 'Back-off pulling image "myapp:v-bad"' in described
    assert "3 updated | 4 total" not in (await kubectl("describe deployment/myapp")).out
    await kubectl("rollout undo deployment/myapp")
    await kubectl("rollout status deployment/myapp --timeout=20s")


async def test_a_crash_shows_in_the_list_and_in_the_previous_log(kubectl: Kubectl) -> None:
    await kubectl("set image deployment/mailer mailer=mailer:crash")
    output = await wait_for_output(kubectl, "get pods -l app=mailer", "CrashLoopBackOff")
    pod = next(line.split()[0] for line in output.splitlines() if "CrashLoopBackOff" in line)
    assert "IllegalStateException" in (await kubectl(f"logs {pod} --previous")).out
    events = (await kubectl(f"events --for pod/{pod}")).out
    assert "Back-off restarting failed container mailer" in events


async def test_deployment_stays_paused_until_resumed(kubectl: Kubectl) -> None:
    await kubectl("rollout pause deployment/search")
    assert "already paused" in (await kubectl("rollout pause deployment/search", code=1)).err
    await kubectl("set image deployment/search search=search:v9")
    await wait_for_output(kubectl, "get deployment/search -o jsonpath={.status.observedGeneration}", "4")
    assert await list_revisions(kubectl, "deployment/search") == ["1", "2"]
    assert "cannot rollback a paused deployment" in (await kubectl("rollout undo deployment/search", code=1)).err
    await kubectl("rollout resume deployment/search")
    await kubectl("rollout status deployment/search --timeout=20s")
    assert await list_revisions(kubectl, "deployment/search") == ["1", "2", "3"]


async def test_scale_with_and_against_its_precondition(kubectl: Kubectl) -> None:
    await kubectl("scale deployment/cart-web --current-replicas=2 --replicas=5 --timeout=20s")
    assert (
        "Expected replicas to be 2, was 5"
        in (await kubectl("scale deployment/cart-web --current-replicas=2 --replicas=1", code=1)).err
    )
    await kubectl("rollout status deployment/cart-web --timeout=20s")
    await wait_for_output(kubectl, "get deployment/cart-web --no-headers", "5/5")
    await kubectl("scale statefulset/db -n data --replicas=4")
    await kubectl("rollout status statefulset/db -n data --timeout=20s")
    await kubectl("wait pod/db-3 -n data --for=condition=Ready --timeout=20s")


async def test_the_owner_of_the_replicas_takes_them_back(kubectl: Kubectl) -> None:
    await kubectl("scale deployment/myapp --replicas=1")
    await wait_for_output(kubectl, "get deployment/myapp -o jsonpath={.spec.replicas}", "3")
    assert "New size: 3" in (await kubectl("describe hpa/myapp")).out


async def test_top_and_logs_return_data(kubectl: Kubectl) -> None:
    assert "myapp" in (await kubectl("top pods")).out
    assert "dev-worker-1" in (await kubectl("top nodes")).out
    assert len((await kubectl("logs deployment/myapp --tail=5")).out.splitlines()) == 5
    assert (await kubectl("logs deployment/storefront -c proxy --since=60s")).out
    assert 'Defaulted container "storefront"' in (await kubectl("logs deployment/storefront --tail=1")).err


async def test_a_deleted_deployment_takes_its_pods_along_and_applied_again_it_comes_back(kubectl: Kubectl) -> None:
    manifest = (await kubectl("get deployment/mailer -o yaml")).out
    await kubectl("delete deployment/mailer")
    await kubectl("wait pods -l app=mailer --for=delete --timeout=20s")
    await kubectl("create -f -", text=manifest)
    await kubectl("rollout status deployment/mailer --timeout=20s")


AUTOSCALER = """
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: hello}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: hello}, minReplicas: 3, maxReplicas: 5}
"""


async def test_a_new_app_from_nothing_to_an_address(kubectl: Kubectl) -> None:
    await kubectl("create namespace fresh")
    await kubectl("create deployment hello -n fresh --image=hello:v1 --replicas=2")
    await kubectl("expose deployment/hello -n fresh --port=80 --type=LoadBalancer")
    await kubectl("wait deployment/hello -n fresh --for=condition=Available --timeout=20s")
    await wait_for_output(kubectl, "get service/hello -n fresh", "elb.example.com")
    await kubectl("create -n fresh -f -", text=AUTOSCALER)
    await wait_for_output(kubectl, "get deployment/hello -n fresh --no-headers", "3/3")
    await kubectl("delete namespace fresh --timeout=20s")


async def test_a_full_quota_keeps_a_rollout_waiting_and_says_why(kubectl: Kubectl) -> None:
    await kubectl("create namespace tight")
    await kubectl("create quota pods -n tight --hard=pods=1")
    await kubectl("create deployment two -n tight --image=two:v1 --replicas=2")
    described = await wait_for_output(kubectl, "describe deployment/two -n tight", "ReplicaFailure")
    assert "FailedCreate" in described
    assert "exceeded quota" in (await kubectl("get events -n tight")).out


BUDGET = """
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: storefront}
spec: {minAvailable: 100%, selector: {matchLabels: {app: storefront}}}
"""


async def test_a_drain_waits_for_budgets_and_moves_the_rest(kubectl: Kubectl) -> None:
    await kubectl("create -f -", text=BUDGET)
    drain = "drain dev-worker-1 --ignore-daemonsets --delete-emptydir-data --timeout=3s"
    refused = await kubectl(drain, code=1)
    assert "cannot evict pod as it would violate the pod's disruption budget." in refused.err.lower()
    assert "SchedulingDisabled" in (await kubectl("get node dev-worker-1")).out

    await kubectl("delete pdb storefront")
    assert "node/dev-worker-1 drained" in (await kubectl(drain.replace("3s", "25s"))).out
    there = (await kubectl("get pods -A --field-selector=spec.nodeName=dev-worker-1 -o name")).out.split()
    assert all(pod.startswith("pod/agent-") for pod in there)
    await kubectl("uncordon dev-worker-1")
    await kubectl("rollout status deployment/storefront --timeout=20s")


async def test_a_cron_job_runs_once_when_asked(kubectl: Kubectl) -> None:
    await kubectl("create cronjob nightly --image=backup:v1 --schedule=@yearly")
    await kubectl("create job now --from=cronjob/nightly")
    await kubectl("wait job/now --for=condition=Complete --timeout=20s")
    assert "1/1" in (await kubectl("get job/now --no-headers")).out
    assert "Completed" in (await kubectl("get pods -l job-name=now --no-headers")).out


async def test_an_app_with_all_its_parts_is_applied_by_the_server(kubectl: Kubectl) -> None:
    manifests = json.dumps({"apiVersion": "v1", "kind": "List", "items": [*load_parts("fresh").values()]})
    await kubectl("create namespace fresh")
    kubectl_result = await kubectl("apply --server-side -f -", text=manifests)
    assert kubectl_result.out.count("serverside-applied") == len(load_parts("fresh"))
    assert 'annotation "kubernetes.io/ingress.class" is deprecated' in kubectl_result.err
    assert not (await kubectl("diff --server-side -f -", text=manifests)).out
