"""`steersman policy`: check a policy, explain it, print its schema; without a bot that runs or a cluster."""

import asyncio
from pathlib import Path

from bot.console.output import TerminalOutput
from bot.core.listing import pluralize
from bot.core.parsing.command_parser import CommandParser
from bot.core.policy.explain import (
    ExplainInput,
    describe_cluster_names,
    describe_people,
    describe_rules,
    describe_unlisted,
    explain_line,
)
from bot.core.text.suggest import join_names
from bot.policyfile import load
from bot.runtime.wiring import load_registry, read_policy


def check_policy_file(path: Path) -> str:
    """Return a summary of a valid policy and its gates. Raises BadPolicy for an invalid one."""
    policy = read_policy(path, load_registry())
    people, roles = describe_people(policy), pluralize(len(policy.roles), "role")
    grants, gates = pluralize(len(policy.grants), "grant"), pluralize(len(policy.gates), "gate")
    clusters = join_names([rule.name for rule in policy.clusters])
    text = f"{path.name} is valid: {people}, {roles}, {grants} and {gates} on {clusters}."
    return "\n".join(
        [
            text,
            *(
                f"  {rule}"
                for rule in (*describe_unlisted(policy), *describe_rules(policy), *describe_cluster_names(policy))
            ),
        ]
    )


def render_schema() -> str:
    """The JSON schema of `policy.yaml`."""
    return load.build_schema()


def show_explanation(path: Path, explain_input: ExplainInput, prefix: str) -> None:
    """Print the policy's decision on a line. Errors of `explain_line` propagate."""
    registry = load_registry()
    reply = explain_line(read_policy(path, registry), CommandParser(registry, prefix=prefix), explain_input)
    asyncio.run(TerminalOutput.for_pipe().show_reply("explained", reply))
