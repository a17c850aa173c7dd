"""For any commands, clicks and network faults: one ending per request, and no write without its audit record.

Sequences of lines and clicks on the embedded clusters; a few here, many with STEERSMAN_SOAK=1.
"""

import asyncio
import os
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta

import pytest
from aiohttp import web
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from rigs.bots.chat import Answer
from rigs.bots.whole_bot import AGENT, WholeBot, make_deployment, run_small_world, run_whole_bot
from rigs.network.faulty_proxy import (
    Fault,
    InterceptedCall,
    answer_after_forwarding,
    answer_with,
    cut,
    cut_after,
    hang,
    is_mutating,
    is_read,
    is_watch,
)

from bot.core.actions.submitter import CONFIRM_TIMEOUT
from bot.core.ledger import ActionState, AuditRecord
from bot.demo import admission
from bot.demo.audit import AuditEntry

FINAL_KINDS = {state.value.upper() for state in ActionState if state.is_final} | {"DENIED"}
PEOPLE = st.sampled_from(["alice", "alice", "bob", "carol", "eve", "mallory"])
LINES = st.sampled_from(
    [
        "deploy myapp v2",
        "deploy myapp v3",
        "deploy myapp v-bad",
        "deploy myapp v-crash",
        "deploy myapp v1 to prod",
        "deploy nothing v2",
        "scale myapp 0",
        "scale myapp 2",
        "scale myapp 4 --current 3",
        "undo myapp",
        "rollout undo myapp --to 1",
        "restart myapp",
        "rollout pause myapp",
        "rollout resume myapp",
        "status myapp",
        "apps",
        "confirm a1",
        "cancel a2",
        "scale myapp -1",
        "",
    ]
)


@dataclass(frozen=True)
class TypeLine:
    by: str
    line: str
    waits: bool


@dataclass(frozen=True)
class PressButton:
    by: str
    which: int


@dataclass(frozen=True)
class InjectFault:
    at: str
    fault: str


@dataclass(frozen=True)
class AdvanceTime:
    """Time: enough for a confirmation to expire."""


FAULTS: dict[str, Fault] = {
    "cut": cut,
    "cut after": cut_after,
    "hang": hang,
    "500": answer_with(500),
    "500 after": answer_after_forwarding(500),
    "429": answer_with(429, Retry_After="0"),
}
WHEN = {"reading": is_read, "changing": is_mutating, "watching": is_watch}
STEPS = st.one_of(
    st.builds(TypeLine, PEOPLE, LINES, st.booleans()),
    st.builds(TypeLine, st.just("alice"), LINES, st.booleans()),
    st.builds(PressButton, st.sampled_from(["alice", "alice", "bob"]), st.integers(0, 4)),
    st.builds(InjectFault, st.sampled_from(sorted(WHEN)), st.sampled_from(sorted(FAULTS))),
    st.just(AdvanceTime()),
)


@settings(
    max_examples=300 if os.environ.get("STEERSMAN_SOAK") else 6,
    deadline=None,
    derandomize=not os.environ.get("STEERSMAN_SOAK"),
    suppress_health_check=[HealthCheck.too_slow],
)
@given(steps=st.lists(STEPS, min_size=4, max_size=14))
@pytest.mark.timeout(3600)
def test_every_request_has_one_result_and_every_write_an_audit_record(
    steps: list[TypeLine | PressButton | InjectFault | AdvanceTime],
) -> None:
    asyncio.run(_run_steps(steps))


async def _run_steps(steps: list[TypeLine | PressButton | InjectFault | AdvanceTime]) -> None:
    async with (
        run_small_world("myapp") as world,
        run_whole_bot(world, deadline=0.5, answer=timedelta(seconds=5)) as whole_bot,
    ):
        asked: list[asyncio.Task[Answer]] = []
        for step in steps:
            await _run_step(whole_bot, step, asked)
        await asyncio.gather(*asked)
        for sky in whole_bot.proxies.values():
            sky.clear()
        whole_bot.clock.by += CONFIRM_TIMEOUT + timedelta(seconds=1)
        for action in whole_bot.ledger.actions:
            if action.state is ActionState.WAITING:
                await whole_bot.bot.says(f"confirm {action.id}", by=action.actor.id)
            elif action.state is ActionState.PENDING:  # an approval waits longer than a confirmation
                await whole_bot.bot.says(f"cancel {action.id}", by=action.actor.id)
        await whole_bot.pipeline.close()

        assert whole_bot.bugs == []
        assert all(versions for versions in whole_bot.bot.recorder.messages.values())
        assert all(state.is_final for state in whole_bot.ledger.states), whole_bot.ledger.states
        await assert_one_ending_each(whole_bot)
        await assert_writes_and_records_agree(whole_bot)
        assert world.failures == 0


async def _run_step(
    whole_bot: WholeBot, step: TypeLine | PressButton | InjectFault | AdvanceTime, asked: list[asyncio.Task[Answer]]
) -> None:
    match step:
        case TypeLine(by, line, waits):
            task = asyncio.ensure_future(whole_bot.bot.says(line, by=by))
            asked.append(task)
            await asyncio.wait([task], timeout=None if waits else 0)
        case PressButton(by, which):
            buttons = [button for reply in whole_bot.bot.recorder.replies for button in reply.buttons()]
            if buttons:
                await whole_bot.bot.presses(buttons[-1 - which % len(buttons)].id, by=by, settle=False)
        case InjectFault(at, fault):
            whole_bot.dev.inject(WHEN[at], FAULTS[fault])
        case AdvanceTime():
            whole_bot.clock.by += CONFIRM_TIMEOUT + timedelta(seconds=1)


async def assert_one_ending_each(whole_bot: WholeBot) -> None:
    """Each action has one record that ends it, and it is the last one; STARTED comes once, and first."""
    kinds_by_action: dict[str, list[str]] = {action.id: [] for action in whole_bot.ledger.actions}
    for record in await whole_bot.ledger.list_records():
        if record.action:
            kinds_by_action[record.action].append(record.kind)
    for kinds in kinds_by_action.values():
        kind_counts = Counter(kinds)
        assert sum(kind_counts[kind] for kind in FINAL_KINDS) == 1, kinds_by_action
        assert kinds[-1] in FINAL_KINDS, kinds_by_action
        assert kind_counts["STARTED"] <= 1, kinds_by_action
        assert "STARTED" not in kinds[1:], kinds_by_action


async def assert_writes_and_records_agree(whole_bot: WholeBot) -> None:
    """Every write that a cluster saw from us was begun in the ledger; every action that is done wrote what it began."""
    started = {audit: record for record in await whole_bot.ledger.list_records() for audit in record.audit_ids}
    writes_by_id = {entry.audit_id: entry for entry in list_audit_entries(whole_bot) if is_write(entry)}
    assert set(writes_by_id) <= set(started)
    assert all(entry.impersonated_user == started[audit].actor.id for audit, entry in writes_by_id.items())
    carried_out = {audit for audit, entry in writes_by_id.items() if entry.code < 300}
    for audit, record in started.items():
        action = await whole_bot.ledger.get_action(record.action)
        # No mark can ride on a scaling: after a lost answer the wanted number counts, whoever brought it about.
        if action.state is ActionState.DONE and action.command != "scale":
            assert audit in carried_out, record
    assert len(started) == sum(len(record.audit_ids) for record in await whole_bot.ledger.list_records())


def list_audit_entries(whole_bot: WholeBot) -> Iterator[AuditEntry]:
    for cluster in whole_bot.world.clusters.values():
        yield from (entry for entry in cluster.audit if entry.user_agent == AGENT)


def is_write(entry: AuditEntry) -> bool:
    reviews = "authorization.k8s.io" in entry.uri
    return entry.verb in {"create", "patch", "update", "delete"} and not entry.dry_run and not reviews


# -- each by itself ----------------------------------------------------------------------------------------------------


async def test_every_write_is_impersonated_and_matches_the_ledger() -> None:
    async with run_small_world("myapp") as world, run_whole_bot(world) as whole_bot:
        for line in ("deploy myapp v2", "scale myapp 4", "restart myapp", "undo myapp to v1", "rollout pause myapp"):
            await whole_bot.bot.says(line)
        await whole_bot.bot.says("deploy myapp v2 to prod", by="bob")

        writes = [entry for entry in list_audit_entries(whole_bot) if is_write(entry)]
        assert len(writes) == 6
        assert [entry.impersonated_user for entry in writes] == ["alice"] * 5 + ["bob"]
        assert all("steersman:" in "".join(entry.impersonated_groups) for entry in writes)
        await assert_writes_and_records_agree(whole_bot)


async def test_every_cluster_call_is_made_as_a_person() -> None:
    async with run_small_world("myapp") as world, run_whole_bot(world) as whole_bot:
        for line in (
            "apps",
            "myapp",
            "get pods",
            "show myapp",
            "top",
            "nodes",
            "versions",
            "deploy myapp v2",
            "undo myapp",
        ):
            await whole_bot.bot.says(line)

        assert {entry.impersonated_user for entry in list_audit_entries(whole_bot)} == {"alice"}


async def test_the_bots_own_token_can_do_nothing_by_itself() -> None:
    async with run_small_world("myapp") as world, run_whole_bot(world) as whole_bot:
        paths = (
            "/api/v1/pods",
            "/api/v1/namespaces",
            "/api/v1/namespaces/shop/secrets",
            "/api/v1/nodes",
            "/apis/apps/v1/namespaces/shop/deployments",
            "/apis/apps/v1/namespaces/shop/deployments/myapp",
        )
        asked = [*(("GET", path) for path in paths), ("PATCH", paths[-1]), ("DELETE", paths[-1]), ("POST", paths[-2])]
        for method, path in asked:
            assert await whole_bot.request_with_bot_token(method, path) == 403, (method, path)
        assert (
            await whole_bot.request_with_bot_token("GET", paths[0], as_user="alice", as_groups=("steersman:viewer",))
            == 200
        )
        assert await whole_bot.request_with_bot_token("GET", paths[0], as_user="admin") == 403
        assert (
            await whole_bot.request_with_bot_token("GET", paths[0], as_user="alice", as_groups=("system:masters",))
            == 403
        )
        assert await whole_bot.request_with_bot_token("GET", paths[0], as_user="system:admin") == 403


async def test_audit_record_is_stored_before_the_write_is_sent() -> None:
    async with run_small_world("myapp") as world, run_whole_bot(world) as whole_bot:
        at_the_write: list[AuditRecord] = []

        async def inspect_call(passage: InterceptedCall) -> web.StreamResponse:
            at_the_write.extend(await whole_bot.ledger.list_records())
            return await passage.forward()

        whole_bot.dev.inject(is_mutating, inspect_call)
        await whole_bot.bot.says("deploy myapp v2")

        (started,) = at_the_write
        assert started.kind == "STARTED"
        assert started.identity.startswith("alice")
        assert len(started.audit_ids) == 1


async def test_an_app_of_several_workloads_records_each_of_its_writes() -> None:
    async with run_small_world("myapp") as world, run_whole_bot(world) as whole_bot:
        for name in ("shop-web", "shop-worker"):
            made = make_deployment(name)
            made["metadata"]["labels"] |= {"app.kubernetes.io/part-of": "till"}
            made["spec"]["template"]["spec"]["containers"][0] |= {"name": "till", "image": "till:v1"}
            admission.create(world.clusters["dev"].store, "deployments.apps", made)
        await whole_bot.bot.says("deploy till v2")

        started = next(record for record in await whole_bot.ledger.list_records() if record.kind == "STARTED")
        assert len(set(started.audit_ids)) == 2
        await assert_writes_and_records_agree(whole_bot)
