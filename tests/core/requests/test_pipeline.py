"""The pipeline answers every request clearly and in time, whatever fails."""

import asyncio
from collections.abc import Awaitable, Callable
from datetime import timedelta
from typing import cast

import pytest
from rigs.bots.chat import Bot, Recorder
from rigs.bots.pipelines import build_pipeline, build_services
from rigs.fakes.clock import SimulatedClock
from rigs.fakes.planning import PlanningReader, make_workload
from rigs.fakes.process_ledger import ProcessLedger

from bot.core.args import AppArgs, Args
from bot.core.cluster import Clusters, NamespaceScope, Reader
from bot.core.command import Action, CommandRegistry, Context, Query
from bot.core.errors import Forbidden, RefusedBy, StoreUnavailable, Superseded, Unavailable
from bot.core.inbox import Request
from bot.core.outbox import Message
from bot.core.people import Identity
from bot.core.plan import Place, Plan, Risk
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ChannelRule, ClusterRule, Environment, Gate, Grant, Person, Role
from bot.core.reply import Button, Buttons, Reply, Tone
from bot.core.requests.pipeline import PipelineLimits

POLICY = Policy(
    name="test",
    clusters=(ClusterRule("dev", Environment.DEVELOPMENT),),
    people=(Person("alice", "alice", "alice"), Person("bob", "bob", "bob")),
    roles=(Role("all", ("*",)), Role("viewer")),
    grants=(Grant(("alice",), "all"), Grant(("bob",), "viewer")),
    gates=(Gate(from_risk=Risk.DANGER),),
    channels=(ChannelRule("shop", Place("dev", "shop")),),
)


class NoArgs(Args):
    """Say something."""


class ChangeAppArgs(AppArgs):
    """Change an app."""


class OneCluster:
    """Dev, with one app, for reading alone."""

    names = ("dev",)

    def get_reader(self, cluster: str, identity: Identity, scope: NamespaceScope) -> Reader:
        return cast(Reader, PlanningReader(all_workloads=(make_workload(),)))


def make_bot(
    run: Callable[[Context, Args], Awaitable[Reply]] | None = None,
    plan: Callable[[Context, Args], Awaitable[Plan | Reply]] | None = None,
    *,
    answer: timedelta = timedelta(seconds=5),
) -> tuple[Bot, ProcessLedger, list[tuple[str, Exception]]]:
    """A bot with the commands `tell` and `change`, its ledger, and the bugs that it reports."""
    commands: list[Query | Action] = []
    if run:
        commands.append(Query("tell", NoArgs, (), ("tell",), (), run))
    if plan:
        commands.append(Action("change", ChangeAppArgs, (), ("change myapp",), (), Risk.LOW, plan))
    ledger = ProcessLedger()
    bugs: list[tuple[str, Exception]] = []
    pipeline = build_pipeline(
        PolicyDirectory(POLICY),
        cast(Clusters, OneCluster()),
        SimulatedClock(),
        build_services(ledger),
        registry=CommandRegistry(commands),
        report=lambda reference, error: bugs.append((reference, error)),
        limits=PipelineLimits(answer=answer),
    )
    return Bot(pipeline), ledger, bugs


def make_failing_query(error: BaseException) -> Callable[[Context, Args], Awaitable[Reply]]:
    async def run(ctx: Context, args: Args) -> Reply:
        raise error

    return run


def make_planner(answer: Plan | Reply) -> Callable[[Context, Args], Awaitable[Plan | Reply]]:
    async def plan(ctx: Context, args: Args) -> Plan | Reply:
        return answer

    return plan


async def test_reply_begins_with_its_place() -> None:
    async def run(ctx: Context, args: Args) -> Reply:
        return Reply("All is well.", Tone.GOOD)

    bot, _, _ = make_bot(run)

    assert (await bot.says("tell")).reply.place == "dev/shop"


async def test_an_error_is_answered_with_its_sentence_and_its_hint() -> None:
    bot, _, bugs = make_bot(make_failing_query(Unavailable("dev is away.", hint="Try again.")))

    answer = await bot.says("tell")

    assert (answer.reply.headline, answer.reply.tone) == ("dev is away.", Tone.WARN)
    assert "Try again." in answer.text
    assert bugs == []


async def test_slow_command_times_out_with_a_message() -> None:
    async def run(ctx: Context, args: Args) -> Reply:
        await asyncio.Event().wait()
        raise AssertionError("an event that nobody sets")

    async def plan(ctx: Context, args: Args) -> Plan | Reply:
        return await run(ctx, args)

    bot, ledger, bugs = make_bot(run, plan, answer=timedelta(milliseconds=50))

    for line in ("tell", "change myapp"):
        answer = await bot.says(line)

        assert answer.reply.headline == "This took too long, so I stopped waiting."
        assert "Try again in a moment" in answer.text
    assert bugs == []
    assert await ledger.list_records() == ()


async def test_a_bug_is_reported_whole_and_shown_as_a_reference() -> None:
    bug = ZeroDivisionError("secret words")
    bot, _, bugs = make_bot(make_failing_query(bug))

    answer = await bot.says("tell")

    assert bugs == [("a1", bug)]
    assert answer.reply.headline == "Something went wrong on my side (reference a1)."
    assert "secret" not in answer.text


async def test_a_bot_that_is_stopped_in_the_middle_does_not_swallow_it() -> None:
    bot, _, _ = make_bot(make_failing_query(asyncio.CancelledError()))

    with pytest.raises(asyncio.CancelledError):
        await bot.says("tell")


async def test_a_plan_that_changes_nothing_is_no_action() -> None:
    bot, ledger, _ = make_bot(plan=make_planner(Plan("myapp is as it should be", (), Risk.LOW)))

    answer = await bot.says("change myapp")

    assert (answer.reply.headline, answer.reply.tone) == ("myapp is as it should be.", Tone.GOOD)
    assert await ledger.list_records() == ()


async def test_a_command_that_asks_back_is_shown_with_buttons_that_are_stored() -> None:
    asks = Reply("Which one?", Tone.WAIT, (Buttons((Button("This", "change myapp"),)),))
    bot, ledger, _ = make_bot(plan=make_planner(asks))

    await bot.says("change myapp")
    stored = await ledger.get_button(bot.button("This").id)

    assert stored.line == "change myapp"
    assert (await bot.clicks("This")).reply.headline == "Which one?"


@pytest.mark.parametrize(
    ("line", "by", "says"),
    [
        ("change myapp", "bob", "You may not `change` in dev/shop."),
        ("tell", "mallory", "@mallory is not in the policy yet."),
    ],
)
async def test_denied_user_gets_a_refusal_and_the_command_is_not_called(line: str, by: str, says: str) -> None:
    bot, _, bugs = make_bot(make_failing_query(AssertionError("it ran")), make_planner(Plan("", (), Risk.LOW)))

    assert (await bot.says(line, by=by)).reply.headline == says
    assert bugs == []


async def test_denial_is_recorded_once_with_the_typed_line() -> None:
    bot, ledger, _ = make_bot(plan=make_planner(Plan("", (), Risk.LOW)))

    await bot.says("change  myapp", by="bob")

    assert [
        (audit_record.kind, audit_record.actor.id, audit_record.line, str(audit_record.place))
        for audit_record in await ledger.list_records()
    ] == [("DENIED", "bob", "change  myapp", "dev/shop")]


async def test_unknown_users_attempt_is_recorded_too() -> None:
    bot, ledger, _ = make_bot()

    await bot.says("tell", by="mallory")

    assert [
        (audit_record.kind, audit_record.actor.id, audit_record.line) for audit_record in await ledger.list_records()
    ] == [("DENIED", "mallory", "tell")]


async def test_cluster_refusal_is_attributed_to_the_cluster() -> None:
    bot, ledger, _ = make_bot(
        make_failing_query(Forbidden("alice may not list pods.", refused_by=RefusedBy.CLUSTER, hint="Missing: list."))
    )

    answer = await bot.says("tell")

    assert answer.reply.headline == "The cluster refused: alice may not list pods."
    assert [(audit_record.kind, audit_record.detail) for audit_record in await ledger.list_records()] == [
        ("DENIED", answer.reply.headline)
    ]


async def test_a_request_that_another_process_has_taken_over_is_left_to_it() -> None:
    async def run(context: Context, args: Args) -> Reply:
        raise Superseded("Another process has taken this request over.")

    bot, _, bugs = make_bot(run)

    assert not await bot.pipeline.handle(Request("r1", "alice", "shop", "tell"), bot.recorder)
    assert (bot.recorder.replies, bugs) == ([], [])


async def test_request_that_could_not_be_stored_gets_a_notice_and_stays_open() -> None:
    async def run(context: Context, args: Args) -> Reply:
        raise StoreUnavailable("The database is away.")

    bot, _, _ = make_bot(run)

    assert not await bot.pipeline.handle(Request("r1", "alice", "shop", "tell"), bot.recorder)
    assert [reply.headline for reply in bot.recorder.replies] == ["The database is away."]


async def test_private_answer_can_be_shared_and_is_then_run_again() -> None:
    asked: list[str] = []

    async def run(ctx: Context, args: Args) -> Reply:
        asked.append(ctx.actor.id)
        return Reply(f"All is well, for the {len(asked)}. time.")

    bot, _, _ = make_bot(run)
    messages: list[Message] = []

    class Among(Recorder):
        async def post(self, message: Message) -> None:
            messages.append(message)

    await bot.pipeline.handle(Request("q1", "alice", "shop", "tell", is_shared=True), Among())
    [share] = messages[0].reply.buttons()
    await bot.pipeline.handle(Request("q2", "bob", "shop", button=share.id), Among())

    assert [(message.private, message.reply.headline) for message in messages] == [
        (True, "All is well, for the 1. time."),
        (False, "All is well, for the 2. time."),
    ]
    assert (share.label, asked) == ("Share", ["alice", "bob"])
    assert messages[1].reply.buttons() == ()
