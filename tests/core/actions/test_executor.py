"""From a plan to the cluster: nothing is overwritten, and after a lost answer the object itself is asked."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, cast

import pytest
from rigs.fakes.alerts import MemoryAlerts
from rigs.fakes.clock import FakeClock
from rigs.fakes.locks import MemoryLockStore
from rigs.fakes.subscriptions import MemorySubscriptions

from bot.core.actions.executor import Executor, Interrupted
from bot.core.actions.step_handler import AppliedStep, Resumption
from bot.core.cluster import Clusters, WriteIds, Writer, WriteResult
from bot.core.errors import (
    NotFound,
    Refused,
    Stale,
    SteersmanError,
    Superseded,
    TimedOut,
    TooManyRequests,
    Unavailable,
)
from bot.core.json_values import Json
from bot.core.people import Identity, Impersonated
from bot.core.plan import Absent, ClusterWrite, ObjectRef, PatchType, Plan, Risk, Verb, expect_unchanged

ALICE = Impersonated("alice")
REF = ObjectRef("dev", "apps/v1", "Deployment", "deployments", "shop", "myapp")
ANNOTATION = "steersman.dev/action-id"
WRITE_IDS = (WriteIds("a1", "audit-1"),)


@dataclass
class SingleObjectCluster:
    """A cluster with one object. `before_send` runs first at every write: it may change the object or raise."""

    manager = "steersman"
    manifest: dict[str, Any]
    before_send: list[Callable[["SingleObjectCluster"], None]] = field(default_factory=list)
    after_send: list[Callable[["SingleObjectCluster"], None]] = field(default_factory=list)
    sent: list[str] = field(default_factory=list)
    identities: list[Identity] = field(default_factory=list)
    exists: bool = True

    def get_writer(self, cluster: str, identity: Identity) -> Writer:
        self.identities.append(identity)
        return cast("Writer", self)

    async def read(self, target: ObjectRef) -> Json:
        if not self.exists:
            raise NotFound(f"There is no {target}.")
        return self.manifest

    async def send(
        self, write: ClusterWrite, *, resource_version: str, write_ids: WriteIds | None, dry_run: bool
    ) -> WriteResult:
        if self.before_send:
            self.before_send.pop(0)(self)
        if resource_version != self.manifest["metadata"]["resourceVersion"]:
            raise Stale("The object was changed.")
        image = write.body["spec"]
        after = {**self.manifest, "spec": image}
        if not dry_run:
            annotations = {ANNOTATION: write_ids.action} if write_ids else {}
            metadata = {
                **self.manifest["metadata"],
                "resourceVersion": "9",
                "generation": 2,
                "annotations": annotations,
            }
            self.manifest = {**after, "metadata": metadata}
            self.sent.append(write_ids.audit if write_ids else "")
            after = self.manifest
        if self.after_send:
            self.after_send.pop(0)(self)
        return WriteResult(after, ("deprecated",))


def make_cluster(**faults: Any) -> SingleObjectCluster:
    return SingleObjectCluster(
        {"kind": "Deployment", "metadata": {"uid": "u1", "resourceVersion": "1"}, "spec": {"image": "v1"}}, **faults
    )


def make_plan(manifest: Json, image: str = "v2") -> Plan:
    write = ClusterWrite(
        REF, Verb.PATCH, {"spec": {"image": image}}, PatchType.MERGE, expect_unchanged("u1", manifest, "spec.image")
    )
    return Plan("Deploy", (write,), Risk.CHANGE)


def make_executor(backend: SingleObjectCluster, clock: FakeClock | None = None) -> Executor:
    return Executor(
        cast("Clusters", backend), MemoryLockStore(), MemorySubscriptions(), MemoryAlerts(), clock or FakeClock()
    )


async def keep_lease(step: int, signature: str) -> None:
    """The work is ours."""


def write_concurrently(backend: SingleObjectCluster, **spec: str) -> None:
    """Somebody else writes: a status by default, the spec if one is given."""
    metadata = {
        **backend.manifest["metadata"],
        "resourceVersion": str(int(backend.manifest["metadata"]["resourceVersion"]) + 1),
    }
    backend.manifest = {**backend.manifest, "metadata": metadata, "spec": spec or backend.manifest["spec"]}


def make_failing_hook(error: SteersmanError) -> Callable[[SingleObjectCluster], None]:
    def fail(_: SingleObjectCluster) -> None:
        raise error

    return fail


async def test_preview_changes_nothing_and_lists_fields_and_warnings() -> None:
    backend = make_cluster()

    preview = await make_executor(backend).preview(make_plan(backend.manifest), ALICE)

    assert [(field.path, field.before, field.after) for field in preview.changes[0].fields] == [
        ("spec.image", "v1", "v2")
    ]
    assert preview.warnings == ("deprecated",)
    assert backend.sent == []
    assert backend.manifest["spec"] == {"image": "v1"}


async def test_a_write_is_stamped_and_sent_as_the_person() -> None:
    backend = make_cluster()

    steps = await make_executor(backend).run(make_plan(backend.manifest), ALICE, WRITE_IDS, keep_lease)

    assert backend.manifest["metadata"]["annotations"] == {ANNOTATION: "a1"}
    assert (steps[0].uid, steps[0].generation, backend.sent) == ("u1", 2, ["audit-1"])
    assert backend.identities == [ALICE, ALICE], "for the write and for the release of its fields"


async def test_status_update_in_between_is_ignored() -> None:
    backend = make_cluster(before_send=[write_concurrently, write_concurrently])
    clock = FakeClock()

    await make_executor(backend, clock).run(make_plan(backend.manifest), ALICE, WRITE_IDS, keep_lease)

    assert backend.sent == ["audit-1"]
    assert len(clock.slept) == 2


async def test_concurrent_change_of_the_same_field_is_never_overwritten() -> None:
    backend = make_cluster(before_send=[lambda it: write_concurrently(it, image="v7")])

    with pytest.raises(Interrupted) as stopped:
        await make_executor(backend).run(make_plan(backend.manifest), ALICE, WRITE_IDS, keep_lease)

    assert isinstance(stopped.value.cause, Stale)
    assert backend.sent == []
    assert backend.manifest["spec"] == {"image": "v7"}


async def test_recreated_object_with_the_same_name_counts_as_a_different_object() -> None:
    backend = make_cluster()
    decided = make_plan(backend.manifest)
    backend.manifest["metadata"]["uid"] = "u2"

    with pytest.raises(Interrupted, match="made again"):
        await make_executor(backend).run(decided, ALICE, WRITE_IDS, keep_lease)


async def test_an_object_that_is_gone_is_stale_and_one_that_is_there_is_not_created_over() -> None:
    backend = make_cluster()
    decided = make_plan(backend.manifest)
    absent = Plan("Create", (ClusterWrite(REF, Verb.CREATE, {"spec": {}}, None, Absent()),), Risk.CHANGE)

    with pytest.raises(Interrupted, match="exists already"):
        await make_executor(backend).run(absent, ALICE, WRITE_IDS, keep_lease)

    backend.exists = False
    with pytest.raises(Interrupted, match="gone"):
        await make_executor(backend).run(decided, ALICE, WRITE_IDS, keep_lease)
    assert backend.sent == []


async def test_a_busy_server_is_asked_again_when_it_says() -> None:
    clock = FakeClock()
    backend = make_cluster(before_send=[make_failing_hook(TooManyRequests("Busy.", retry_after=7))])

    await make_executor(backend, clock).run(make_plan(backend.manifest), ALICE, WRITE_IDS, keep_lease)

    assert clock.slept == [7]
    assert len(backend.sent) == 1


async def test_applied_write_with_a_lost_response_counts_as_done_once() -> None:
    backend = make_cluster(after_send=[make_failing_hook(TimedOut("No answer."))])

    steps = await make_executor(backend).run(make_plan(backend.manifest), ALICE, WRITE_IDS, keep_lease)

    assert steps[0].generation == 2
    assert len(backend.sent) == 1


async def test_unapplied_write_with_a_lost_response_is_reported_as_uncertain() -> None:
    backend = make_cluster(before_send=[make_failing_hook(TimedOut("No answer."))])

    with pytest.raises(Interrupted) as stopped:
        await make_executor(backend).run(make_plan(backend.manifest), ALICE, WRITE_IDS, keep_lease)

    assert stopped.value.unsure
    assert backend.sent == []


async def test_steps_after_a_failure_are_skipped_and_earlier_steps_are_reported() -> None:
    backend = make_cluster(before_send=[lambda _: None, make_failing_hook(Unavailable("It is down."))])
    first = make_plan(backend.manifest).steps[0]
    second = ClusterWrite(
        REF, Verb.PATCH, {"spec": {"image": "v3"}}, PatchType.MERGE, expect_unchanged("u1", {}, "spec.nothing")
    )

    with pytest.raises(Interrupted) as stopped:
        await make_executor(backend).run(
            Plan("Two", (first, second, second), Risk.CHANGE), ALICE, WRITE_IDS * 3, keep_lease
        )

    assert len(stopped.value.done) == 1
    assert len(backend.sent) == 1
    assert not stopped.value.unsure


async def test_process_that_lost_the_action_writes_nothing() -> None:
    backend = make_cluster()

    async def lose_lease(step: int, signature: str) -> None:
        raise Superseded("Another process does it.")

    with pytest.raises(Superseded):
        await make_executor(backend).run(make_plan(backend.manifest), ALICE, WRITE_IDS, lose_lease)

    assert backend.sent == []


# -- taken up again after a crash --------------------------------------------------------------------------------------


async def resume_plan(
    backend: SingleObjectCluster, decided: Plan, *, refusal: Refused | None = None, sent: tuple[str, ...] = ("",)
) -> tuple[AppliedStep, ...]:
    async def overtaken(target: ObjectRef) -> bool:
        raise AssertionError("an object that bears a signature speaks for itself")

    return await make_executor(backend).resume(
        decided, ALICE, WRITE_IDS, keep_lease, Resumption(refusal, sent, overtaken)
    )


async def test_write_applied_before_a_crash_is_not_repeated() -> None:
    backend = make_cluster()
    decided = make_plan(backend.manifest)
    await make_executor(backend).run(decided, ALICE, WRITE_IDS, keep_lease)

    (step,) = await resume_plan(backend, decided)

    assert step.manifest == backend.manifest
    assert backend.sent == ["audit-1"]


async def test_write_not_applied_before_a_crash_runs_on_resume() -> None:
    backend = make_cluster()

    await resume_plan(backend, make_plan(backend.manifest))

    assert backend.sent == ["audit-1"]


async def test_unapplied_write_that_is_no_longer_permitted_does_not_run() -> None:
    backend = make_cluster()

    with pytest.raises(Interrupted) as stopped:
        await resume_plan(backend, make_plan(backend.manifest), refusal=Refused("It is frozen."))

    assert stopped.value.cause.message == "It is frozen."
    assert backend.sent == []


async def test_object_changed_by_another_writer_is_stale_and_not_overwritten() -> None:
    backend = make_cluster()
    decided = make_plan(backend.manifest)
    write_concurrently(backend, image="v7")

    with pytest.raises(Interrupted) as stopped:
        await resume_plan(backend, decided)

    assert isinstance(stopped.value.cause, Stale)
    assert not stopped.value.unsure
    assert backend.sent == []


async def test_write_overwritten_by_another_action_is_uncertain() -> None:
    backend = make_cluster()
    decided = make_plan(backend.manifest)
    write_concurrently(backend, image="v7")
    backend.manifest["metadata"]["annotations"] = {ANNOTATION: "a2"}

    with pytest.raises(Interrupted) as stopped:
        await resume_plan(backend, decided)

    assert stopped.value.unsure
    assert backend.sent == []


async def test_write_undone_by_another_action_is_not_repeated() -> None:
    backend = make_cluster()
    decided = make_plan(backend.manifest)
    backend.manifest["metadata"]["annotations"] = {ANNOTATION: "a2"}  # the image is the one that it was decided from

    with pytest.raises(Interrupted) as stopped:
        await resume_plan(backend, decided)

    assert stopped.value.unsure
    assert backend.sent == []


async def test_unchanged_signature_means_the_write_was_not_applied() -> None:
    backend = make_cluster()
    decided = make_plan(backend.manifest)
    backend.manifest["metadata"]["annotations"] = {ANNOTATION: "a2"}

    await resume_plan(backend, decided, sent=("a2",))

    assert backend.sent == ["audit-1"]


async def test_unsent_write_is_known_not_to_be_applied() -> None:
    backend = make_cluster()
    decided = make_plan(backend.manifest)
    backend.manifest["metadata"]["annotations"] = {ANNOTATION: "a2"}

    await resume_plan(backend, decided, sent=())

    assert backend.sent == ["audit-1"]


async def test_write_sent_by_a_dead_process_may_arrive_late() -> None:
    backend = make_cluster()
    decided = make_plan(backend.manifest)
    read, looks = backend.read, 0

    async def late(target: ObjectRef) -> Json:
        nonlocal looks
        looks += 1
        if looks == 2:  # after the first look, before the write
            write_concurrently(backend, image="v2")
            backend.manifest["metadata"]["annotations"] = {ANNOTATION: WRITE_IDS[0].action}
        return await read(target)

    backend.read = late

    (step,) = await resume_plan(backend, decided)

    assert step.manifest == backend.manifest
    assert backend.sent == []


async def test_a_cluster_that_comes_back_late_is_waited_for() -> None:
    backend = make_cluster()
    decided = make_plan(backend.manifest)
    away = 5

    async def sometimes(target: ObjectRef) -> Json:
        nonlocal away
        away -= 1
        if away > 0:
            raise Unavailable("It is down.")
        return backend.manifest

    backend.read = sometimes

    await resume_plan(backend, decided)

    assert backend.sent == ["audit-1"]


async def test_outcome_stays_unknown_if_the_cluster_stays_unreachable() -> None:
    backend = make_cluster()
    decided = make_plan(backend.manifest)

    async def never(target: ObjectRef) -> Json:
        raise Unavailable("It is down.")

    backend.read = never

    with pytest.raises(Interrupted) as stopped:
        await resume_plan(backend, decided)

    assert stopped.value.unsure
