"""`rollout restart | pause | resume` against kubectl's own: the same objects afterwards, and the same refusals."""

import pytest
from rigs.oracle.compare import OracleCase, PriorStep, Twins, compare
from rigs.oracle.kubectl import needs_kubectl
from rigs.oracle.manifests import (
    KINDS,
    make_image_step,
    make_patch_step,
    make_spec_step,
    make_version_steps,
    make_workload,
)

pytestmark = [needs_kubectl, pytest.mark.asyncio(loop_scope="session")]

ON_DELETE = {"type": "OnDelete"}
EARLIER = "2026-01-01T00:00:00Z"


def make_annotation_step(kind: str, **notes: str) -> PriorStep:
    return make_patch_step(kind, {"spec": {"template": {"metadata": {"annotations": notes}}}})


def build_restart_cases(kind: str) -> list[OracleCase]:
    target, line, command = f"{kind}/web", f"rollout restart {kind}/web", f"rollout restart {kind}/web"
    return [
        OracleCase(f"{kind}: a restart replaces every pod", (make_workload(kind),), line, command),
        OracleCase(f"{kind}: the short form is the same", (make_workload(kind),), f"restart {target}", command),
        OracleCase(f"{kind}: a restart keeps the template's other annotations", (make_workload(kind),), line, command,
             (make_annotation_step(kind, note="kept"),)),
        OracleCase(f"{kind}: a later restart replaces the stamp of an earlier one", (make_workload(kind),), line,
             command, (make_annotation_step(kind, **{"kubectl.kubernetes.io/restartedAt": EARLIER}),)),
        OracleCase(f"{kind}: a restart of what cannot start stays stuck", (make_workload(kind),), line, command,
             make_version_steps(kind, "v-bad")),
    ]  # fmt: skip


def build_unsupported_cases(verb: str, refusal: str) -> list[OracleCase]:
    return [
        OracleCase(f"{kind}: {verb} is not supported", (make_workload(kind),), f"rollout {verb} {kind}/web",
             f"rollout {verb} {kind}/web", says=f'"web" {refusal} is not supported', refused=True)
        for kind in ("sts", "ds")
    ]  # fmt: skip


SHOP = {"app": "shop"}
PAUSED = make_spec_step("deploy", paused=True)
WEB = (make_workload("deploy"),)

CASES = [
    *(case for kind in KINDS for case in build_restart_cases(kind)),
    OracleCase("a paused Deployment is not restarted", WEB, "restart web", "rollout restart deploy/web", (PAUSED,),
         says="can't restart paused deployment (run rollout resume first)", refused=True),
    OracleCase("a Deployment at 0 replicas gets a revision by a restart", (make_workload("deploy", replicas=0),),
         "restart web", "rollout restart deploy/web"),
    OracleCase("a restart under OnDelete replaces no pod of a StatefulSet",
         (make_workload("sts", updateStrategy=ON_DELETE),),
         "restart sts/web", "rollout restart sts/web", bot_says="OnDelete"),
    OracleCase("a restart under OnDelete replaces no pod of a DaemonSet",
         (make_workload("ds", updateStrategy=ON_DELETE),),
         "restart ds/web", "rollout restart ds/web", bot_says="OnDelete"),
    OracleCase("a restart above a partition replaces the upper pods only",
         (make_workload("sts", updateStrategy={"type": "RollingUpdate", "rollingUpdate": {"partition": 1}}),),
         "restart sts/web", "rollout restart sts/web", bot_says="partition 1"),
    OracleCase("all workloads of an app are restarted but the paused one",
         (make_workload("deploy", labels=SHOP), make_workload("deploy", name="held", labels=SHOP, paused=True)),
         "restart shop", "rollout restart deploy/web", bot_says='"held" can\'t restart paused deployment'),
    OracleCase("a restart of what is not there", WEB, "restart deploy/wbe", "rollout restart deploy/wbe",
         bot_says="There is no `deploy/wbe`", refused=True),

    OracleCase("a pause", WEB, "rollout pause web", "rollout pause deploy/web"),
    OracleCase("a pause in the middle of a rollout stops it there", WEB, "rollout pause web",
         "rollout pause deploy/web", make_version_steps("deploy", "v-bad")),
    OracleCase("a pause of what is paused", WEB, "rollout pause web", "rollout pause deploy/web", (PAUSED,),
         says="is already paused", refused=True),
    *build_unsupported_cases("pause", "pausing"),

    OracleCase("a resume", WEB, "rollout resume web", "rollout resume deploy/web", (PAUSED,)),
    OracleCase("a resume rolls out what was changed meanwhile", WEB, "rollout resume web", "rollout resume deploy/web",
         (PAUSED, *make_version_steps("deploy", "v2"))),
    OracleCase("a resume rolls out the last of several changes, as one revision", WEB, "rollout resume web",
         "rollout resume deploy/web",
         (PAUSED, *make_version_steps("deploy", "v2", "v3"), make_spec_step("deploy", replicas=4))),
    OracleCase("a resume goes on with a rollout that was stopped", WEB, "rollout resume web",
         "rollout resume deploy/web", (make_image_step("deploy", "web:v-slow", settles=False), PAUSED)),
    OracleCase("a resume of what is not paused", WEB, "rollout resume web", "rollout resume deploy/web",
         says="is not paused", refused=True),
    *build_unsupported_cases("resume", "resuming"),
]  # fmt: skip


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.title)
async def test_rollout_leaves_what_kubectl_rollout_leaves(twins: Twins, case: OracleCase) -> None:
    await compare(twins, case)
