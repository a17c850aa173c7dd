"""A cluster that fails while a rollout is followed: the follow goes on, and ends with the true verdict."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.bots.whole_bot import WholeBot, run_small_world, run_whole_bot, unbind_groups
from rigs.clusters.apiserver import eventually
from rigs.network.faulty_proxy import (
    ProxiedCall,
    answer_with,
    cut,
    cut_within,
    hang,
    is_any_call,
    is_read,
    is_watch,
    refuse_with,
)

from bot.core.following.rollout_watcher import FollowLimits
from bot.core.ledger import ActionState
from bot.demo.clusters import DemoClusters
from bot.demo.controllers.delays import Delays
from bot.demo.seed_people import DEPLOYER, VIEWER

UNHURRIED = Delays(
    pull=0.15, ready=0.2, slow=0.7, crash=0.1, back_off=0.5, back_off_cap=2.0, stop=0.1, init=0.05, retry=0.2, probe=0.3
)
"""A rollout takes long enough to be disturbed."""


@pytest.fixture
async def world() -> AsyncIterator[DemoClusters]:
    async with run_small_world("myapp", delays=UNHURRIED) as world:
        yield world
        assert world.failures == 0


@pytest.fixture
async def whole_bot(world: DemoClusters) -> AsyncIterator[WholeBot]:
    async with run_whole_bot(world, deadline=1.0) as whole_bot:
        yield whole_bot
        assert whole_bot.bugs == []
        # The verdict is said before the ledger has its ending.
        await eventually(lambda: all(state.is_final for state in whole_bot.ledger.states))


async def start_rollout(whole_bot: WholeBot, line: str) -> "asyncio.Task[str]":
    """Say a line, and come back while its rollout is under way; the task ends with the last headline."""

    async def send_line() -> str:
        return (await whole_bot.bot.says(line)).reply.headline

    task = asyncio.ensure_future(send_line())
    await eventually(lambda: ActionState.FOLLOWING in whole_bot.ledger.states)
    return task


def is_workload_watch(proxied_call: ProxiedCall) -> bool:
    return is_watch(proxied_call) and "/deployments" in proxied_call.path


async def test_a_watch_that_is_cut_again_and_again_ends_with_the_true_verdict(whole_bot: WholeBot) -> None:
    whole_bot.dev.inject(is_watch, cut_within(0.05), times=None)

    good = await whole_bot.bot.says("deploy myapp v2")
    bad = await whole_bot.bot.says("deploy myapp v-bad")

    assert "v2 rolled out" in good.reply.headline
    assert "image cannot be pulled" in bad.reply.headline
    assert whole_bot.dev.count(is_watch) > 2
    assert "runs v2 again" in (await whole_bot.bot.says("undo myapp")).reply.headline.lower()
    await eventually(lambda: all(state.is_final for state in whole_bot.ledger.states))  # the bad one hears of the undo
    assert whole_bot.ledger.states[0] is ActionState.DONE


@pytest.mark.parametrize(
    "fault",
    [
        cut,
        answer_with(500),
        answer_with(200, "<html>log in</html>"),
        answer_with(429, Retry_After="1"),
        refuse_with(410, "Expired", "too old resource version"),
    ],
)
async def test_a_watch_that_cannot_begin_at_first_is_begun_again(whole_bot: WholeBot, fault: object) -> None:
    whole_bot.dev.inject(is_workload_watch, fault)

    assert "v2 rolled out" in (await whole_bot.bot.says("deploy myapp v2")).reply.headline
    assert whole_bot.dev.count(is_workload_watch) >= 2


async def test_failed_reads_are_reported_and_retried(whole_bot: WholeBot) -> None:
    task = await start_rollout(whole_bot, "deploy myapp v-slow")
    whole_bot.dev.inject(
        lambda proxied_call: is_read(proxied_call) and "/pods" in proxied_call.path, answer_with(503, "no"), times=4
    )

    assert "v-slow rolled out" in await task


async def test_outage_during_a_rollout_is_reported_and_the_verdict_follows_recovery(
    whole_bot: WholeBot,
) -> None:
    task = await start_rollout(whole_bot, "deploy myapp v-slow")

    await whole_bot.dev.down()
    await eventually(lambda: any("till trying" in str(reply) for reply in whole_bot.bot.recorder.replies), 20)
    assert whole_bot.ledger.states == [ActionState.FOLLOWING]
    await whole_bot.dev.up()

    assert "v-slow rolled out" in await task
    assert whole_bot.ledger.states == [ActionState.DONE]


async def test_the_api_server_restarted_in_the_middle_of_a_follow_changes_no_verdict(whole_bot: WholeBot) -> None:
    good = await start_rollout(whole_bot, "deploy myapp v-slow")
    await whole_bot.dev.restart_cluster()
    assert "v-slow rolled out" in await good

    bad = asyncio.ensure_future(whole_bot.bot.says("deploy myapp v-bad"))
    await eventually(
        lambda: whole_bot.ledger.last.state is ActionState.FOLLOWING and len(whole_bot.ledger.actions) == 2
    )
    await whole_bot.dev.restart_cluster()
    assert "image cannot be pulled" in (await bad).reply.headline
    assert "runs v-slow again" in (await whole_bot.bot.says("undo myapp")).reply.headline.lower()


async def test_an_app_deleted_while_the_watch_was_away_is_gone(whole_bot: WholeBot) -> None:
    task = await start_rollout(whole_bot, "deploy myapp v-slow")
    await whole_bot.dev.down()
    whole_bot.world.clusters["dev"].store.delete("deployments.apps", "shop", "myapp")
    await whole_bot.dev.up()

    assert "deleted" in await task
    assert whole_bot.ledger.last.state.is_final


@pytest.mark.forbidden
async def test_a_right_that_is_lost_during_a_follow_ends_it_as_unknown() -> None:
    long_delays = replace(UNHURRIED, slow=60.0)  # the rollout does not end before the right is lost
    async with run_small_world("myapp", delays=long_delays) as world, run_whole_bot(world, deadline=1.0) as whole_bot:
        task = await start_rollout(whole_bot, "deploy myapp v-slow")
        unbind_groups(whole_bot.world, VIEWER, DEPLOYER)
        await whole_bot.dev.down()
        before = len(whole_bot.dev.calls)
        await whole_bot.dev.up()
        await eventually(
            lambda: any("/deployments" in proxied_call.path for proxied_call in whole_bot.dev.calls[before:]), 20
        )
        whole_bot.clock.by = timedelta(seconds=10)  # a refusal counts once it has lasted: the server may be waking up

        headline = await task
        assert "may not" in headline
        assert whole_bot.ledger.states == [ActionState.UNKNOWN]


async def test_a_cluster_that_never_comes_back_leaves_the_verdict_open(world: DemoClusters) -> None:
    async with run_whole_bot(world, deadline=1.0, follow=FollowLimits(total=timedelta(seconds=3))) as whole_bot:
        task = await start_rollout(whole_bot, "deploy myapp v-slow")
        whole_bot.dev.inject(is_any_call, hang, times=None)
        await whole_bot.dev.down()
        await whole_bot.dev.up()

        headline = await task
        assert "I stopped watching" in headline
        assert whole_bot.ledger.states == [ActionState.UNKNOWN]


async def test_a_follow_that_is_stopped_with_the_bot_has_an_ending(world: DemoClusters) -> None:
    async with run_whole_bot(world) as whole_bot:
        task = await start_rollout(whole_bot, "deploy myapp v-slow")
        await whole_bot.pipeline.close()
        await task

        assert whole_bot.ledger.states == [ActionState.UNKNOWN]
        record = (await whole_bot.ledger.list_records())[-1]
        assert (record.kind, record.detail) == (
            "UNKNOWN",
            "Steersman stopped before the verdict; the rollout goes on",
        )
