"""`steersman policy`: check a policy, explain it, print its schema; without a bot that runs or a cluster."""

import asyncio
from pathlib import Path

from bot.app import load_registry, read_policy
from bot.console.output import TerminalOutput
from bot.core.listing import counted
from bot.core.parsing.command_parser import CommandParser
from bot.core.policy.explain import Asked, explain, standing_rules
from bot.core.text.suggest import listed
from bot.policyfile import load


def check(path: Path) -> str:
    """Return a summary of a valid policy and its gates. Raises BadPolicy for an invalid one."""
    policy = read_policy(path, load_registry())
    people, roles = counted(len(policy.people), "person", "people"), counted(len(policy.roles), "role")
    grants, gates = counted(len(policy.grants), "grant"), counted(len(policy.gates), "gate")
    clusters = listed([rule.name for rule in policy.clusters])
    told = f"{path.name} is valid: {people}, {roles}, {grants} and {gates} on {clusters}."
    return "\n".join([told, *(f"  {rule}" for rule in standing_rules(policy))])


def schema() -> str:
    """The JSON schema of `policy.yaml`."""
    return load.schema()


def show_explanation(path: Path, asked: Asked, prefix: str) -> None:
    """Print the policy's decision on a line. Errors of `explain` propagate."""
    registry = load_registry()
    reply = explain(read_policy(path, registry), CommandParser(registry, prefix=prefix), asked)
    asyncio.run(TerminalOutput.on_pipe().say("explained", reply))
