"""`deploy` against `kubectl set image`: the same objects afterwards, for what a workload can look like."""

import json

import pytest
from rigs.oracle.compare import OracleCase, Twins, compare
from rigs.oracle.kubectl import needs_kubectl
from rigs.oracle.manifests import (
    CAUSE,
    KINDS,
    make_container,
    make_image_step,
    make_spec_step,
    make_version_steps,
    make_workload,
)

pytestmark = [needs_kubectl, pytest.mark.asyncio(loop_scope="session")]

PART = "app.kubernetes.io/part-of"
DIGEST = "@sha256:" + "5e" * 32
PROXY = make_container("nginx:1.27.2", "proxy")
MIGRATE = make_container("web:v1", "migrate")
TO_V2 = {"spec": {"template": {"spec": {"containers": [make_container("web:v2")]}}}}


def build_common_cases() -> list[OracleCase]:
    """The cases that all three kinds know."""
    return [case for kind in KINDS for case in build_cases(kind)]


def build_cases(kind: str) -> list[OracleCase]:
    target = f"{kind}/web"
    return [
        OracleCase(f"{kind}: a tag goes to the only container", (make_workload(kind),), f"deploy {target} v2",
             f"set image {target} web=web:v2"),
        OracleCase(f"{kind}: of two containers the one named like the app changes",
             (make_workload(kind, make_container(), PROXY),), f"deploy {target} v2", f"set image {target} web=web:v2"),
        OracleCase(f"{kind}: of two containers the one that was named changes",
             (make_workload(kind, make_container(), PROXY),),
             f"deploy {target} 1.28.0 --container proxy", f"set image {target} proxy=nginx:1.28.0"),
        OracleCase(f"{kind}: an init container changes alone", (make_workload(kind, init=(MIGRATE,)),),
             f"deploy {target} v2 --container migrate", f"set image {target} migrate=web:v2"),
        OracleCase(f"{kind}: a container that is not there is refused", (make_workload(kind),),
             f"deploy {target} v2 --container wbe", f"set image {target} wbe=web:v2",
             bot_says="has no container `wbe`", refused=True),
        OracleCase(f"{kind}: the version that runs already changes nothing", (make_workload(kind),),
             f"deploy {target} v1", f"set image {target} web=web:v1", bot_says="already runs v1", skipped=True),
        OracleCase(f"{kind}: an earlier version takes its old revision up again under a new number",
             (make_workload(kind),),
             f"deploy {target} v1", f"set image {target} web=web:v1", make_version_steps(kind, "v2", "v3")),
        OracleCase(f"{kind}: an image that cannot be pulled stops at the same point", (make_workload(kind),),
             f"deploy {target} v-bad", f"set image {target} web=web:v-bad", bot_says="image cannot be pulled"),
        OracleCase(f"{kind}: a second image that cannot be pulled follows the first", (make_workload(kind),),
             f"deploy {target} v-bad-2", f"set image {target} web=web:v-bad-2", make_version_steps(kind, "v-bad")),
        OracleCase(f"{kind}: a reason is kept as the revision's change cause", (make_workload(kind),),
             f"deploy {target} v2 --reason 'Fix the cart'", build_change_cause_commands(kind, target)),
        OracleCase(f"{kind}: a history limit drops the oldest revision", (make_workload(kind, revisionHistoryLimit=1),),
             f"deploy {target} v4", f"set image {target} web=web:v4", make_version_steps(kind, "v2", "v3")),
        OracleCase(f"{kind}: a version right behind another that is not done wins", (make_workload(kind),),
             f"deploy {target} v3", f"set image {target} web=web:v3",
             (make_image_step(kind, "web:v-slow", settles=False),)),
    ]  # fmt: skip


def build_change_cause_commands(kind: str, target: str) -> tuple[str, ...]:
    """The others' cause goes to the next revision only; a Deployment's counts as a change, so it is said with it."""
    if kind == "deploy":
        return (f"patch {target} -p '{json.dumps({'metadata': {'annotations': {CAUSE: 'Fix the cart'}}} | TO_V2)}'",)
    return f"annotate {target} {CAUSE}='Fix the cart'", f"set image {target} web=web:v2"


def make_app_part(kind: str, name: str, *containers: dict[str, str]) -> dict[str, object]:
    return make_workload(kind, *containers, name=name, labels={"app": name, PART: "web"})


CASES = [
    *build_common_cases(),
    OracleCase("a digest pins the image", (make_workload("deploy"),), f"deploy web {DIGEST}",
         f"set image deploy/web web=web{DIGEST}"),
    OracleCase("a full image may come from another registry", (make_workload("deploy"),),
         "deploy web registry.example.com:5000/shop/web:v2",
         "set image deploy/web web=registry.example.com:5000/shop/web:v2"),
    OracleCase("a registry with a port keeps it when the tag changes",
         (make_workload("deploy", make_container("registry.example.com:5000/shop/web:v1")),), "deploy web v2",
         "set image deploy/web web=registry.example.com:5000/shop/web:v2"),
    OracleCase("a pinned image takes a tag", (make_workload("deploy", make_container(f"web{DIGEST}")),),
         "deploy web v2", "set image deploy/web web=web:v2"),
    OracleCase("a paused Deployment takes the image and rolls nothing out", (make_workload("deploy"),), "deploy web v2",
         "set image deploy/web web=web:v2", (make_spec_step("deploy", paused=True),), bot_says="is paused"),
    OracleCase("a Deployment at 0 replicas gets a revision without pods", (make_workload("deploy", replicas=0),),
         "deploy web v2", "set image deploy/web web=web:v2", bot_says="scaled to 0"),
    OracleCase("a Recreate Deployment is replaced at once", (make_workload("deploy", strategy={"type": "Recreate"}),),
         "deploy web v2", "set image deploy/web web=web:v2"),
    OracleCase("a Deployment that keeps no history drops its old ReplicaSet",
         (make_workload("deploy", revisionHistoryLimit=0),), "deploy web v2", "set image deploy/web web=web:v2"),
    OracleCase("a StatefulSet with OnDelete keeps its pods",
         (make_workload("sts", updateStrategy={"type": "OnDelete"}),),
         "deploy sts/web v2", "set image sts/web web=web:v2", bot_says="OnDelete"),
    OracleCase("a DaemonSet with OnDelete keeps its pods", (make_workload("ds", updateStrategy={"type": "OnDelete"}),),
         "deploy ds/web v2", "set image ds/web web=web:v2", bot_says="OnDelete"),
    OracleCase("a partition keeps the lower pods",
         (make_workload("sts", updateStrategy={"type": "RollingUpdate", "rollingUpdate": {"partition": 2}}),),
         "deploy sts/web v2", "set image sts/web web=web:v2", bot_says="partition 2"),
    OracleCase("a parallel StatefulSet rolls out", (make_workload("sts", podManagementPolicy="Parallel"),),
         "deploy sts/web v2", "set image sts/web web=web:v2"),
    OracleCase("all workloads of an app with the same image change together",
         (make_app_part("deploy", "web"), make_app_part("deploy", "worker"),
          make_app_part("deploy", "cache", make_container("redis:7", "redis"))),
         "deploy web v2", "set image deploy/web deploy/worker web=web:v2", bot_says="Left alone"),
    OracleCase("an app of all three kinds changes together",
         tuple(make_app_part(kind, f"web-{kind}") for kind in KINDS), "deploy web v2",
         "set image deploy/web-deploy sts/web-sts ds/web-ds web=web:v2"),
    OracleCase("a workload that is not there is refused", (make_workload("deploy"),), "deploy deploy/wbe v2",
         "set image deploy/wbe web=web:v2", bot_says="There is no `deploy/wbe`", refused=True),
]  # fmt: skip


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.title)
async def test_deploy_matches_kubectl_set_image(twins: Twins, case: OracleCase) -> None:
    await compare(twins, case)
