"""`rollout undo` against kubectl's own, revision by revision; and `undo`, which skips what failed."""

import pytest
from rigs.oracle.compare import OracleCase, PriorStep, Twins, compare
from rigs.oracle.kubectl import needs_kubectl
from rigs.oracle.manifests import (
    CAUSE,
    KINDS,
    LAST_APPLIED,
    make_annotation_step,
    make_container,
    make_image_step,
    make_patch_step,
    make_spec_step,
    make_version_steps,
    make_workload,
)

pytestmark = [needs_kubectl, pytest.mark.asyncio(loop_scope="session")]

PROXY = make_container("nginx:1.27.2", "proxy")
NOTHING = {
    "deploy": 'no rollout history found for deployment "web"',
    "sts": "no last revision to roll back to",
    "ds": "no last revision to roll back to",
}


def build_cases(kind: str) -> list[OracleCase]:
    target, web = f"{kind}/web", (make_workload(kind),)
    undo, undo_to = f"rollout undo {target}", f"rollout undo {target} --to-revision="
    return [
        OracleCase(f"{kind}: to the revision before", web, undo, undo, make_version_steps(kind, "v2", "v3")),
        OracleCase(f"{kind}: to a given revision", web, f"{undo} --to 1", f"{undo_to}1",
             make_version_steps(kind, "v2", "v3")),
        OracleCase(f"{kind}: to revision 0, which is the one before", web, f"{undo} --to 0", f"{undo_to}0",
             make_version_steps(kind, "v2", "v3")),
        OracleCase(f"{kind}: to a revision that is not there", web, f"{undo} --to 9", f"{undo_to}9",
             make_version_steps(kind, "v2"), says="unable to find specified revision 9 in history", refused=True),
        OracleCase(f"{kind}: to a number that an undo has given to another", web, f"{undo} --to 1", f"{undo_to}1",
             make_version_steps(kind, "v2", "v1"), says="unable to find specified revision 1 in history", refused=True),
        OracleCase(f"{kind}: with nothing to go back to", web, undo, undo, says=NOTHING[kind], refused=True),
        OracleCase(f"{kind}: to the revision that it stands on", web, f"{undo} --to 2", f"{undo_to}2",
             make_version_steps(kind, "v2"),
             bot_says="skipped rollback (current template already matches revision 2)", skipped=True),
        OracleCase(f"{kind}: a second time, which takes the first back", web, undo, undo,
             make_version_steps(kind, "v2", "v1")),
        OracleCase(f"{kind}: after a change of what is no part of a revision, which stays", web, undo, undo,
             (*make_version_steps(kind, "v2"), make_unrelated_step(kind))),
        OracleCase(f"{kind}: with two containers, both at once", (make_workload(kind, make_container(), PROXY),), undo,
             undo, (make_two_images_step(kind, "web:v2", "nginx:1.28.0"),)),
        OracleCase(f"{kind}: with two containers that were changed one after the other",
             (make_workload(kind, make_container(), PROXY),), undo, undo,
             (*make_version_steps(kind, "v2"), make_image_step(kind, "nginx:1.28.0", inside="proxy"))),
        OracleCase(f"{kind}: of a container that was added", web, undo, undo,
             (make_image_step(kind, "nginx:1.28.0", inside="proxy"),)),
        OracleCase(f"{kind}: of environment and resources", web, undo, undo, (make_configure_step(kind),)),
        OracleCase(f"{kind}: with change causes", web, undo, undo,
             (make_annotation_step(kind, {CAUSE: "first"}), *make_version_steps(kind, "v2"),
              make_annotation_step(kind, {CAUSE: "second"}),
              *make_version_steps(kind, "v3"))),
        OracleCase(f"{kind}: within a short history", (make_workload(kind, revisionHistoryLimit=1),), undo, undo,
             make_version_steps(kind, "v2", "v3", "v4")),
        OracleCase(f"{kind}: to a revision that a short history has dropped",
             (make_workload(kind, revisionHistoryLimit=1),),
             f"{undo} --to 1", f"{undo_to}1", make_version_steps(kind, "v2", "v3", "v4"),
             says="unable to find specified revision 1 in history", refused=True),
        OracleCase(f"{kind}: of an image that cannot be pulled", web, undo, undo, make_version_steps(kind, "v-bad")),
        OracleCase(f"{kind}: of two such images, which comes to the first of them", web, undo, undo,
             make_version_steps(kind, "v-bad", "v-bad-2"), bot_says="image cannot be pulled" if kind != "sts" else ""),
        OracleCase(f"{kind}: right after a change, before it has rolled out", web, undo, undo,
             (*make_version_steps(kind, "v2"), make_image_step(kind, "web:v-slow", settles=False))),
        OracleCase(f"{kind}: of a restart", web, undo, undo, (make_restart_step(kind),)),
        OracleCase(f"{kind}: with the text of an apply, which stays",
             (make_workload(kind, annotations={LAST_APPLIED: "{}"}),),
             undo, undo, make_version_steps(kind, "v2"), bot_says="the next apply may revert this"),
        OracleCase(f"{kind}: beside another workload of overlapping labels", (*web, make_overlapping_workload(kind)),
             undo, undo, (*make_version_steps(kind, "v2"), *make_version_steps(kind, "v7", "v8", name="neighbour"))),
    ]  # fmt: skip


def make_unrelated_step(kind: str) -> PriorStep:
    """A change that is no part of any revision."""
    return (
        make_spec_step(kind, replicas=2)
        if kind != "ds"
        else make_patch_step(kind, {"metadata": {"labels": {"team": "shop"}}})
    )


def make_template_step(kind: str, *containers: dict[str, object]) -> PriorStep:
    return make_patch_step(kind, {"spec": {"template": {"spec": {"containers": list(containers)}}}})


def make_two_images_step(kind: str, web: str, proxy: str) -> PriorStep:
    return make_template_step(kind, make_container(web), make_container(proxy, "proxy"))


def make_configure_step(kind: str) -> PriorStep:
    environment = [{"name": "MODE", "value": "new"}]
    return make_template_step(
        kind, {"name": "web", "env": environment, "resources": {"requests": {"cpu": "0.1", "memory": "64Mi"}}}
    )


def make_restart_step(kind: str) -> PriorStep:
    notes = {"kubectl.kubernetes.io/restartedAt": "2026-01-01T00:00:00Z"}
    return make_patch_step(kind, {"spec": {"template": {"metadata": {"annotations": notes}}}})


def make_overlapping_workload(kind: str) -> dict[str, object]:
    """A workload whose pods the selector of `web` matches too."""
    labels = {"app": "web", "tier": "other"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [make_container()]}}
    return make_workload(kind, name="neighbour", selector={"matchLabels": labels}, template=template)


def build_two_failures_case(kind: str, **spec: str) -> OracleCase:
    """`undo` lands on v1, the last that was good, and says what it skips."""
    target = f"{kind}/web"
    how = f", {', '.join(spec.values())}" if spec else ""
    return OracleCase(
        f"{kind}{how}: v1, a bad one, another bad one, and undo lands on v1",
        (make_workload(kind) | {"spec": make_workload(kind)["spec"] | spec},),
        (f"deploy {target} v-bad", f"deploy {target} v-bad-2", f"undo {target}"),
        (
            f"set image {target} web=web:v-bad",
            f"set image {target} web=web:v-bad-2",
            f"rollout undo {target} --to-revision=1",
        ),
        bot_says="skipping 2 (v-bad), which got stuck",
    )


WEB = (make_workload("deploy"),)
UNDO = ("rollout undo web", "rollout undo deploy/web")

CASES = [
    *(case for kind in KINDS for case in build_cases(kind)),
    OracleCase("a paused Deployment is not undone", WEB, *UNDO,
         (*make_version_steps("deploy", "v2"), make_spec_step("deploy", paused=True)),
         says="you cannot rollback a paused deployment; resume it first with", refused=True),
    OracleCase("a Deployment that keeps no history has nothing to go back to",
         (make_workload("deploy", revisionHistoryLimit=0),),
         *UNDO, make_version_steps("deploy", "v2"), says=NOTHING["deploy"], refused=True),
    OracleCase("an undo takes away annotations that the old revision has not", WEB, *UNDO,
         (*make_version_steps("deploy", "v2"), make_annotation_step("deploy", {"team": "shop"}))),
    OracleCase("an undo brings back annotations that were taken away",
         (make_workload("deploy", annotations={"team": "shop"}),),
         *UNDO, (*make_version_steps("deploy", "v2"), make_annotation_step("deploy", {"team": None}))),
    OracleCase("an undo to the present revision leaves new annotations alone", WEB, "rollout undo web --to 1",
         "rollout undo deploy/web --to-revision=1", (make_annotation_step("deploy", {"team": "shop"}),),
         says="skipped rollback", skipped=True),
    OracleCase("revisions are renumbered, and the old numbers are gone", WEB, "rollout undo web --to 1",
         "rollout undo deploy/web --to-revision=1", make_version_steps("deploy", "v2", "v3", "v2")),
    OracleCase("an undo of a Recreate Deployment", (make_workload("deploy", strategy={"type": "Recreate"}),), *UNDO,
         make_version_steps("deploy", "v2")),
    OracleCase("an undo at 0 replicas", (make_workload("deploy", replicas=0),), *UNDO,
         make_version_steps("deploy", "v2")),
    OracleCase("an undo under OnDelete replaces no pod of a StatefulSet",
         (make_workload("sts", updateStrategy={"type": "OnDelete"}),), "rollout undo sts/web", "rollout undo sts/web",
         make_version_steps("sts", "v2"), bot_says="OnDelete"),
    OracleCase("an undo under OnDelete replaces no pod of a DaemonSet",
         (make_workload("ds", updateStrategy={"type": "OnDelete"}),), "rollout undo ds/web", "rollout undo ds/web",
         make_version_steps("ds", "v2"), bot_says="OnDelete"),
    OracleCase("an undo above a partition replaces the upper pods only",
         (make_workload("sts", updateStrategy={"type": "RollingUpdate", "rollingUpdate": {"partition": 1}}),),
         "rollout undo sts/web", "rollout undo sts/web", make_version_steps("sts", "v2"), bot_says="partition 1"),
    OracleCase("a parallel StatefulSet recovers from an image that cannot be pulled by an undo alone",
         (make_workload("sts", podManagementPolicy="Parallel"),), "rollout undo sts/web", "rollout undo sts/web",
         make_version_steps("sts", "v-bad"), bot_says="runs v1 again"),
    OracleCase("a StatefulSet in order does not: its broken pod stands in the way", (make_workload("sts"),),
         "rollout undo sts/web", "rollout undo sts/web", make_version_steps("sts", "v-bad"),
         bot_says="it comes back with the new version."),
    *(build_two_failures_case(kind) for kind in KINDS),
    build_two_failures_case("sts", podManagementPolicy="Parallel"),
]  # fmt: skip


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.title)
async def test_undo_matches_kubectl_rollout_undo(twins: Twins, case: OracleCase) -> None:
    await compare(twins, case)
