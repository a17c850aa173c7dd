"""`scale` against `kubectl scale`: the same objects afterwards, and the same refusals."""

import pytest
from rigs.oracle.compare import OracleCase, Twins, compare
from rigs.oracle.kubectl import needs_kubectl
from rigs.oracle.manifests import make_autoscaler, make_spec_step, make_version_steps, make_workload

pytestmark = [needs_kubectl, pytest.mark.asyncio(loop_scope="session")]


def build_cases(kind: str) -> list[OracleCase]:
    target, web = f"{kind}/web", (make_workload(kind),)
    return [
        OracleCase(f"{kind}: more replicas", web, f"scale {target} 5", f"scale {target} --replicas=5"),
        OracleCase(f"{kind}: fewer replicas", web, f"scale {target} 1", f"scale {target} --replicas=1"),
        OracleCase(f"{kind}: none at all, once it is confirmed", web, f"scale {target} 0",
             f"scale {target} --replicas=0", bot_says="serves nothing"),
        OracleCase(f"{kind}: back from none", web, f"scale {target} 2", f"scale {target} --replicas=2",
             (make_spec_step(kind, replicas=0),)),
        OracleCase(f"{kind}: as many as there are changes nothing", web, f"scale {target} 3",
             f"scale {target} --replicas=3", bot_says="already has 3 replicas", skipped=True),
        OracleCase(f"{kind}: the precondition holds", web, f"scale {target} 4 --current 3",
             f"scale {target} --replicas=4 --current-replicas=3"),
        OracleCase(f"{kind}: the precondition holds at none", web, f"scale {target} 1 --current-replicas=0",
             f"scale {target} --replicas=1 --current-replicas=0", (make_spec_step(kind, replicas=0),)),
        OracleCase(f"{kind}: the precondition does not hold", web, f"scale {target} 4 --current 2",
             f"scale {target} --replicas=4 --current-replicas=2", refused=True,
             says="Expected replicas to be 2, was 3"),
        OracleCase(f"{kind}: below an autoscaler's minimum it is scaled up again", (*web, make_autoscaler(kind, 2, 5)),
             f"scale {target} 1", f"scale {target} --replicas=1", bot_says="it will set 2 again"),
        OracleCase(f"{kind}: above an autoscaler's maximum it is scaled down again",
             (*web, make_autoscaler(kind, 2, 5)),
             f"scale {target} 9", f"scale {target} --replicas=9", bot_says="it will set 5 again"),
        OracleCase(f"{kind}: within an autoscaler's range it stays", (*web, make_autoscaler(kind, 2, 5)),
             f"scale {target} 4", f"scale {target} --replicas=4", bot_says="owns the replicas"),
        OracleCase(f"{kind}: none switches an autoscaler off", (*web, make_autoscaler(kind, 2, 5)), f"scale {target} 0",
             f"scale {target} --replicas=0", bot_says="switched off"),
        OracleCase(f"{kind}: in the middle of a rollout that is stuck", web, f"scale {target} 6",
             f"scale {target} --replicas=6", make_version_steps(kind, "v-bad")),
        OracleCase(f"{kind}: one that is not there", web, f"scale {kind}/wbe 4", f"scale {kind}/wbe --replicas=4",
             bot_says=f"There is no `{kind}/wbe`", refused=True),
    ]  # fmt: skip


CASES = [
    *build_cases("deploy"),
    *build_cases("sts"),
    OracleCase("a paused Deployment is scaled all the same", (make_workload("deploy"),), "scale web 5",
         "scale deploy/web --replicas=5", (make_spec_step("deploy", paused=True),)),
    OracleCase("a paused Deployment with a waiting change scales what runs", (make_workload("deploy"),), "scale web 5",
         "scale deploy/web --replicas=5", (make_spec_step("deploy", paused=True), *make_version_steps("deploy", "v2"))),
    OracleCase("a parallel StatefulSet is scaled down at once", (make_workload("sts", podManagementPolicy="Parallel"),),
         "scale sts/web 1", "scale sts/web --replicas=1"),
    OracleCase("a DaemonSet has no scale", (make_workload("ds"),), "scale ds/web 2", "scale ds/web --replicas=2",
         says="the server could not find the requested resource", refused=True),
    OracleCase("less than none is refused", (make_workload("deploy"),), "scale web -1",
         "scale deploy/web --replicas=-1", refused=True),
]  # fmt: skip


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.title)
async def test_scale_leaves_what_kubectl_scale_leaves(twins: Twins, case: OracleCase) -> None:
    await compare(twins, case)
