"""The whole bot, as `steersman run` starts it, between the local Slack and the embedded clusters."""

import asyncio
import os
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from pydantic import SecretStr
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import APP_TOKEN, BOT_TOKEN, SIGNING_SECRET

import commands
from bot.cli.demo_policy import grant_policy_rights
from bot.cli.run import RunningBot, start_bot
from bot.core.command import CommandRegistry
from bot.demo.clusters import DemoClusters
from bot.policyfile.load import load_policy
from bot.settings import Settings, SlackMode

POLICY: Final = """\
version: 1
name: the policy of Acme
clusters: {dev: {environment: development}, prod: {environment: production}}
people:
  U01ALICE: {name: alice, user: alice}
  U02BOB: {name: bob, user: bob}
  U03CAROL: {name: carol, user: carol}
roles:
  viewer: {commands: [reads]}
  deployer: {commands: [reads, "*"]}
grants:
  - {people: [U01ALICE, U02BOB, U03CAROL], role: deployer, clusters: ["*"], namespaces: ["*"]}
gates:
  - {risk: danger, confirm: true, reason: This takes something out of service.}
  - environments: [production]
    risk: change
    ask: {people: [U02BOB, U03CAROL], within: 30m}
    reason: Changes to production need a second person.
channels:
  C01SHOP: {cluster: dev, namespace: shop}
"""


@dataclass
class BotInSlack:
    """A bot that runs; `printed` is its screen."""

    bot: RunningBot
    settings: Settings
    printed: list[str] = field(default_factory=list)


def make_settings(slack: SlackRig, folder: Path, **more: object) -> Settings:
    """Settings with which the bot finds the local Slack, and takes any free ports."""
    defaults: dict[str, object] = {
        "database_url": SecretStr(f"sqlite:///{folder}/steersman.db"),
        "kubeconfig": folder / "kubeconfig",
        "slack_bot_token": SecretStr(BOT_TOKEN),
        "slack_app_token": SecretStr(APP_TOKEN),
        "slack_signing_secret": SecretStr(SIGNING_SECRET),
        "slack_api_url": slack.api_url,
        "http_port": 0,
        "health_port": 0,
        "lease_seconds": 6.0,
        "commands_per_minute": 1_000_000,  # tests type faster than people
    }
    return Settings.model_construct(**defaults | more)


def prepare_world(world: DemoClusters, folder: Path, policy: str = POLICY) -> Path:
    """Write the policy and the kubeconfig of a world, and give what the policy grants; the policy's path."""
    registry = CommandRegistry.of(commands)
    grant_policy_rights(world, load_policy(policy.encode(), registry), registry)
    world.write_kubeconfig(folder / "kubeconfig")
    path = folder / "policy.yaml"
    path.write_text(policy)
    return path


def make_environment(slack: SlackRig, folder: Path, kubeconfig: str = "kubeconfig") -> dict[str, str]:
    """With which `steersman run` finds the local Slack, and in the folder its kubeconfig and its database."""
    variables = {
        "SLACK_BOT_TOKEN": BOT_TOKEN,
        "SLACK_APP_TOKEN": APP_TOKEN,
        "SLACK_API_URL": slack.api_url,
        "KUBECONFIG": str(folder / kubeconfig),
        "DATABASE_URL": f"sqlite:///{folder}/steersman.db",
        "HEALTH_PORT": "0",
        "HTTP_PORT": "0",
        "COMMANDS_PER_MINUTE": "1000000",
    }
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("STEERSMAN_")}
    return inherited | {f"STEERSMAN_{name}": value for name, value in variables.items()}


async def start_bot_process(
    environment: dict[str, str], folder: Path, output: int = asyncio.subprocess.PIPE
) -> asyncio.subprocess.Process:
    """`steersman run` as a process of its own, by the policy in the folder; `output` is where what it says goes."""
    return await asyncio.create_subprocess_exec(
        *(sys.executable, "-m", "bot", "run", "--policy", str(folder / "policy.yaml")),
        cwd=Path(__file__).parents[3],
        env=environment,
        stdout=output,
        stderr=output,
    )


@asynccontextmanager
async def run_bot_in_slack(
    slack: SlackRig, world: DemoClusters, folder: Path, *, policy: str = POLICY, **settings: object
) -> AsyncIterator[BotInSlack]:
    """A bot that runs; Slack delivers to it by the way that its settings say."""
    chosen = make_settings(slack, folder, **settings)
    printed: list[str] = []
    async with start_bot(
        chosen, prepare_world(world, folder, policy), printed.append, lambda _line: None
    ) as running_bot:
        if chosen.slack_mode is SlackMode.HTTP:
            slack.deliver_to(running_bot.slack_url)
        else:
            await slack.sockets.wait_until_open(chosen.slack_sockets)
        yield BotInSlack(running_bot, chosen, printed)
