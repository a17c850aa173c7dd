"""`can`, `who-can` and `policy explain` say no where the policy refuses, and say what only a dry run can tell."""

from contextlib import asynccontextmanager
from dataclasses import replace

from rigs.bots.whole_bot import run_small_world, run_whole_bot

import commands
from bot.cli.demo_policy import grant_policy_rights
from bot.core.command import CommandRegistry
from bot.core.parsing.command_parser import CommandParser
from bot.core.policy.explain import ExplainInput, explain_line
from bot.core.policy.rules import ApprovalRule, Gate, Grant, Role
from bot.core.reply import Note
from bot.demo.policy import build_demo_policy

FURTHER = "Further gates may apply"
BOB = ApprovalRule(("bob",))


def make_policy(*gates, alices=("*",)):
    grants = (Grant(("alice",), "team", namespaces=("shop",)), Grant(("bob",), "sre"))
    return replace(build_demo_policy(), roles=(Role("team", alices), Role("sre", ("*",))), grants=grants, gates=gates)


@asynccontextmanager
async def open_chat(policy):
    async with (
        run_small_world("myapp", "mailer", replicas=1) as world,
        run_whole_bot(world, policy=policy) as whole_bot,
    ):
        grant_policy_rights(world, policy, CommandRegistry.of(commands))
        yield whole_bot


def explain_for_alice(policy, line):
    return explain_line(policy, CommandParser(CommandRegistry.of(commands)), ExplainInput("alice", line))


async def test_can_answers_for_the_whole_cluster_where_the_command_means_it():
    async with open_chat(make_policy()) as whole_bot:
        for words in ("freeze on dev", "freeze -A on dev", "silence -A", "cordon on dev"):
            assert (await whole_bot.bot.says(f"can {words}")).reply.headline.startswith("No: the policy"), words
            assert (await whole_bot.bot.says(f"can {words}", by="bob")).reply.headline.endswith(" in dev."), words
            assert (await whole_bot.bot.says(f"who-can {words}")).reply.headline.startswith("@bob may"), words

        assert (await whole_bot.bot.says("can freeze in shop")).reply.headline.startswith("Yes")
        assert "takes a grant for all namespaces. Ask @bob." in (await whole_bot.bot.says("can cordon")).text


async def test_can_autoscale_takes_the_role_for_scale():
    policy = make_policy(alices=("autoscale",))
    async with open_chat(policy) as whole_bot:
        assert "You may not `scale`" in (await whole_bot.bot.says("can autoscale")).text
        assert (await whole_bot.bot.says("who-can autoscale")).reply.headline.startswith("@bob may")
    assert "may not" in explain_for_alice(policy, "autoscale myapp --max 2 in dev/shop").headline


async def test_can_judges_the_named_app_and_says_that_further_gates_may_apply():
    policy = make_policy(Gate(apps=("mailer",), commands=("scale",), approval_rule=BOB))
    async with open_chat(policy) as whole_bot:
        for line in ("can delete deploy/mailer", "who-can delete deploy/mailer", "can config set shared"):
            assert FURTHER in (await whole_bot.bot.says(line)).text, line

        assert "It runs once another person approves" in (await whole_bot.bot.says("can scale mailer")).text
        assert "mailer" not in (await whole_bot.bot.says("can scale myapp")).text
        assert (await whole_bot.bot.says("can scale mailer", by="bob")).reply.headline.startswith("No: the policy")
        assert FURTHER not in (await whole_bot.bot.says("can lock myapp")).text
    parts = explain_for_alice(policy, "config set shared A=3 in dev/shop").parts
    assert any(isinstance(part, Note) and FURTHER in part.text for part in parts)
