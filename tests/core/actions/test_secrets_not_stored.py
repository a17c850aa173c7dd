"""The ledger stores no write body that contains a secret, and resuming an action handles that."""

from typing import Any, cast

import pytest
from rigs.fakes.alerts import MemoryAlerts
from rigs.fakes.clock import FakeClock
from rigs.fakes.locks import MemoryLockStore
from rigs.fakes.subscriptions import MemorySubscriptions

from bot.core.actions.executor import Executor, Interrupted
from bot.core.actions.proposal import Proposal
from bot.core.actions.resume_state import ResumeState
from bot.core.actions.step_handler import Resumption
from bot.core.cluster import Clusters, WriteIds, Writer, WriteResult
from bot.core.errors import Refused, Stale
from bot.core.json_values import Json, get_path
from bot.core.people import Identity, Impersonated
from bot.core.plan import ClusterWrite, ObjectRef, PatchType, Plan, Preview, Risk, Verb, expect_unchanged

ALICE = Impersonated("alice")
REF = ObjectRef("dev", "apps/v1", "Deployment", "deployments", "shop", "bank")
SECRET_VALUE = "hunter2-and-more"  # pragma: allowlist secret
IMAGE = "spec.template.spec.containers[name=bank].image"
WRITE_IDS = (WriteIds("a1", "audit-1"),)


def make_patch_body(*env: Json) -> Json:
    return {"spec": {"template": {"spec": {"containers": [{"name": "bank", "image": "bank:v1", "env": list(env)}]}}}}


class SingleObjectCluster:
    """A cluster with one object, which takes no write."""

    manager = "steersman"

    def __init__(self) -> None:
        self.manifest: dict[str, Any] = {"metadata": {"uid": "u1"}, **make_patch_body()}

    def get_writer(self, cluster: str, identity: Identity) -> Writer:
        return cast("Writer", self)

    async def read(self, target: ObjectRef) -> Json:
        return self.manifest

    async def send(self, write: ClusterWrite, **_: object) -> WriteResult:
        raise AssertionError(f"{write.body} was sent")


def make_resume_state(manifest: Json, change: Json) -> ResumeState:
    write = ClusterWrite(REF, Verb.PATCH, change, PatchType.STRATEGIC, expect_unchanged("u1", manifest, IMAGE))
    return ResumeState(Proposal(Plan("Undo bank", (write,), Risk.CHANGE), Preview(())), WRITE_IDS)


async def resume_action(cluster: SingleObjectCluster, resume_state: ResumeState) -> None:
    async def keep_lease(step: int, signature: str) -> None:
        return None

    async def overtaken(target: ObjectRef) -> bool:
        return False

    executor = Executor(
        cast("Clusters", cluster), MemoryLockStore(), MemorySubscriptions(), MemoryAlerts(), FakeClock()
    )
    await executor.resume(resume_state.proposal.plan, ALICE, WRITE_IDS, keep_lease, Resumption(None, ("",), overtaken))


def test_a_change_without_secrets_is_kept_whole() -> None:
    plain = make_resume_state(SingleObjectCluster().manifest, make_patch_body({"name": "COLOR", "value": "blue"}))

    assert ResumeState.from_json(plain.to_json()) == plain


def test_change_containing_a_secret_is_stored_without_its_body() -> None:
    stored_json = make_resume_state(
        SingleObjectCluster().manifest, make_patch_body({"name": "DB_PASSWORD", "value": SECRET_VALUE})
    ).to_json()

    assert SECRET_VALUE not in stored_json
    (step,) = ResumeState.from_json(stored_json).proposal.plan.steps
    assert (step.target, step.body) == (REF, {})


async def test_applied_secret_change_is_recognised_after_a_restart() -> None:
    cluster = SingleObjectCluster()
    resume_state = ResumeState.from_json(
        make_resume_state(cluster.manifest, make_patch_body({"name": "DB_PASSWORD", "value": SECRET_VALUE})).to_json()
    )
    cluster.manifest["metadata"]["annotations"] = {"steersman.dev/action-id": "a1"}

    await resume_action(cluster, resume_state)

    assert get_path(cluster.manifest, "metadata.uid") == "u1"


async def test_unapplied_secret_change_is_not_run_after_a_restart() -> None:
    cluster = SingleObjectCluster()
    resume_state = ResumeState.from_json(
        make_resume_state(cluster.manifest, make_patch_body({"name": "DB_PASSWORD", "value": SECRET_VALUE})).to_json()
    )

    with pytest.raises(Interrupted, match="changes with secrets are not stored") as stopped:
        await resume_action(cluster, resume_state)

    assert isinstance(stopped.value.cause, Refused)
    assert stopped.value.hint == "Run the command again."


async def test_secret_change_is_stale_if_another_writer_changed_the_object() -> None:
    cluster = SingleObjectCluster()
    resume_state = ResumeState.from_json(
        make_resume_state(cluster.manifest, make_patch_body({"name": "DB_PASSWORD", "value": SECRET_VALUE})).to_json()
    )
    cluster.manifest["spec"]["template"]["spec"]["containers"][0]["image"] = "bank:v9"

    with pytest.raises(Interrupted) as stopped:
        await resume_action(cluster, resume_state)

    assert isinstance(stopped.value.cause, Stale)
