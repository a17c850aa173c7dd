"""Whatever a command is called, a change of an image passes the gates of `deploy`: tried under random policies."""

import os
from dataclasses import replace
from random import Random

from rigs.bots.whole_bot import make_deployment, run_small_world, run_whole_bot

import commands
from bot.core.actions.approvals import evaluate_policy
from bot.core.command import CommandRegistry
from bot.core.plan import Risk
from bot.core.policy.engine import Allow, Confirm, Deny, NeedsApproval
from bot.core.policy.rules import ApprovalRule, Environment, Gate
from bot.demo.policy import build_demo_policy

POLICIES = 50_000 if os.environ.get("STEERSMAN_SOAK") else 1_000
STRICTNESS = (Allow, Confirm, NeedsApproval, Deny)


def generate_gate(chance: Random) -> Gate:
    def any_of(*patterns):
        return (chance.choice(("*", *patterns)),)

    approval_rule = ApprovalRule(tuple(chance.sample(("alice", "bob", "carol"), 2)), quorum=chance.choice((1, 2)))
    return Gate(
        clusters=any_of("dev", "prod"),
        commands=any_of("deploy", "deploy", "dep*", "scale", "apply"),
        from_risk=chance.choice(list(Risk)),
        approval_rule=chance.choice((None, approval_rule, replace(approval_rule, undo_alone=("alice",)))),
        environments=tuple(chance.sample(list(Environment), 2)),
        namespaces=any_of("shop", "data"),
        apps=any_of("store", "web", "other"),
        exempt=chance.choice(((), (), ("alice",))),
    )


def make_web_deployment(app="store", **pod):
    made = make_deployment("web", 1)
    made["metadata"]["labels"] = {"app": app}
    made["spec"]["template"]["spec"].update(pod)
    return made


async def test_no_command_bypasses_a_gate_on_deploy():
    v2 = [{"name": "web", "image": "web:v2"}]
    async with (
        run_small_world() as world,
        run_whole_bot(world, policy=replace(build_demo_policy(), gates=())) as whole_bot,
    ):
        await whole_bot.bot.applies(make_web_deployment(containers=v2), line="apply on prod")
        await whole_bot.bot.applies(make_web_deployment(containers=v2))
        await whole_bot.bot.applies(make_web_deployment())
        undo = whole_bot.bot.button("Undo").line
        whole_bot.people.set_policy(replace(build_demo_policy(), gates=(Gate(),)))
        for line in ("deploy store v2", "promote store --from prod --to dev", "image pin store", undo):
            await whole_bot.bot.says(line)
        for manifest in (
            make_web_deployment(containers=v2),
            make_web_deployment("other", containers=v2),
            make_web_deployment("other"),
            make_web_deployment(containers=[{"name": "renamed", "image": "web:v2"}]),
            make_web_deployment(initContainers=[{"name": "first", "image": "web:v2"}]),
        ):
            await whole_bot.bot.applies(manifest, line="apply -n data")
        deploy, *others = [action for action in whole_bot.ledger.actions if action.state.is_undecided]
    assert len(others) == 8
    chance, registry, decision_types = Random(19), CommandRegistry.of(commands), set()  # noqa: S311 - the same at every run

    for _ in range(POLICIES):
        policy = replace(build_demo_policy(), gates=tuple(generate_gate(chance) for _ in range(chance.randint(1, 6))))
        least = evaluate_policy(deploy, registry.find("deploy"), policy)
        decision_types.add(type(least))
        for other in others:
            policy_decision = evaluate_policy(other, registry.find(other.command), policy)
            assert STRICTNESS.index(type(policy_decision)) >= STRICTNESS.index(type(least)), (other.line, policy.gates)
            if isinstance(least, NeedsApproval) and isinstance(policy_decision, NeedsApproval):
                assert set(least.approval_rules) <= set(policy_decision.approval_rules)

    assert decision_types == set(STRICTNESS)
