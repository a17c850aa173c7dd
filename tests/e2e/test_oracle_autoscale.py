"""`autoscale` against `kubectl autoscale`: the same autoscaler afterwards."""

import pytest
from rigs.oracle.compare import OracleCase, compare
from rigs.oracle.kubectl import KUBECTL, needs_kubectl
from rigs.oracle.manifests import make_workload
from rigs.programs.versions import require_version

pytestmark = [needs_kubectl, pytest.mark.asyncio(loop_scope="session")]

# Before 1.34 it has no --cpu and --memory, and it writes autoscaling/v1.
recent_kubectl = require_version(KUBECTL, "1.34", "A comparison with the autoscaler that kubectl creates")


def build_cases(kind):
    target, web = f"{kind}/web", (make_workload(kind),)
    return [
        OracleCase(f"{kind}: bounds alone", web, f"autoscale {target} --max 5", f"autoscale {target} --max=5"),
        OracleCase(f"{kind}: shares of the requests", web, f"autoscale {target} --min 3 --max 10 --cpu 80 --memory 70%",
             f"autoscale {target} --min=3 --max=10 --cpu=80% --memory=70%",
             bot_says="`web` of deploy/web requests no memory" if kind == "deploy" else ""),
        OracleCase(f"{kind}: amounts", web, f"autoscale {target} --min 2 --max 6 --cpu 500m --memory 200Mi",
             f"autoscale {target} --min=2 --max=6 --cpu=500m --memory=200Mi"),
        OracleCase(f"{kind}: a higher minimum brings more replicas", web, f"autoscale {target} --min 4 --max 6",
             f"autoscale {target} --min=4 --max=6", bot_says="has 3 now: the autoscaler sets 4 soon"),
    ]  # fmt: skip


CASES = [
    *(pytest.param(case, marks=recent_kubectl) for kind in ("deploy", "sts") for case in build_cases(kind)),
    OracleCase("a DaemonSet has no replicas", (make_workload("ds"),), "autoscale ds/web --max 2",
         "autoscale ds/web --max=2", refused=True),
    OracleCase("without a maximum", (make_workload("deploy"),), "autoscale web --min 2", "autoscale deploy/web --min=2",
         refused=True),
    OracleCase("a minimum above the maximum", (make_workload("deploy"),), "autoscale web --min 5 --max 2",
         "autoscale deploy/web --min=5 --max=2", refused=True),
]  # fmt: skip


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.title)
async def test_autoscale_leaves_what_kubectl_autoscale_leaves(twins, case) -> None:
    await compare(twins, case)
