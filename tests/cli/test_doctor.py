"""`steersman doctor`: green on what works; each thing that breaks is found, and the fix that it names works."""

import re
import socket
import sqlite3
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import closing
from dataclasses import dataclass, replace
from datetime import timedelta
from pathlib import Path
from typing import NamedTuple

import pytest
import yaml
from click.testing import CliRunner
from rigs.bots.whole_bot import run_small_world
from rigs.fakes.clock import ShiftedClock
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import POLICY, make_environment, prepare_world
from rigs.slack.workspace import APP_TOKEN, BOT_TOKEN, SHOP

import commands
from bot.__main__ import cli
from bot.cli.demo_policy import grant_policy_rights
from bot.cli.doctor import CheckStatus, run_checks
from bot.core.command import CommandRegistry
from bot.demo.clusters import DemoClusters
from bot.policyfile.load import load_policy


@dataclass
class Installation:
    """A person who sets a bot up, and asks the doctor."""

    slack: SlackRig
    world: DemoClusters
    folder: Path
    patch: pytest.MonkeyPatch
    clock: ShiftedClock
    listening: socket.socket

    async def ask(self) -> tuple[list[str], list[str]]:
        """Return all lines, and those of what is wrong."""
        check_results = [check_result async for check_result in run_checks(self.folder / "policy.yaml", self.clock)]
        return [str(result) for result in check_results], [
            str(result) for result in check_results if result.status is CheckStatus.WRONG
        ]

    def set(self, name: str, value: str) -> None:
        self.patch.setenv(f"STEERSMAN_{name}", value)

    def write_policy(self, old: str = "", new: str = "") -> None:
        (self.folder / "policy.yaml").write_text(POLICY.replace(old, new))

    def apply_rights(self, old: str = "", new: str = "") -> None:
        """Do what `steersman rbac | kubectl apply` does, with this change of the policy."""
        registry = CommandRegistry.of(commands)
        grant_policy_rights(
            self.world,
            load_policy((self.folder / "policy.yaml").read_text().replace(old, new).encode(), registry),
            registry,
        )

    def write_kubeconfig(self, old: str = "", new: str = "") -> None:
        path = self.folder / "kubeconfig"
        self.world.write_kubeconfig(path)
        path.write_text(re.sub(old, new, path.read_text()))

    def take_port(self) -> None:
        self.listening.bind(("127.0.0.1", 0))
        self.listening.listen()
        self.set("HEALTH_PORT", str(self.listening.getsockname()[1]))

    def write_database_of_others(self) -> None:
        with closing(sqlite3.connect(self.folder / "orders.db")) as theirs:
            theirs.execute("CREATE TABLE orders (id)")
        self.set("DATABASE_URL", f"sqlite:///{self.folder}/orders.db")


@pytest.fixture
def listening_socket() -> Iterator[socket.socket]:
    with socket.socket() as made:
        yield made


@pytest.fixture
async def installation(
    slack: SlackRig, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, listening_socket: socket.socket
) -> AsyncIterator[Installation]:
    monkeypatch.chdir(tmp_path)
    async with run_small_world() as world:
        prepare_world(world, tmp_path)
        for name, value in make_environment(slack, tmp_path).items():
            monkeypatch.setenv(name, value)
        yield Installation(slack, world, tmp_path, monkeypatch, ShiftedClock(), listening_socket)


async def test_doctor_passes_a_working_installation(installation: Installation) -> None:
    lines, wrong = await installation.ask()

    assert wrong == []
    looked_at = {line.split()[1] for line in lines}
    assert looked_at >= {"policy", "slack", "clock", "channel", "people", "cluster", "database", "probes"}


class Breakage(NamedTuple):
    """A way to break it, what the doctor says, and the cure that it names, carried out."""

    cause_fault: Callable[[Installation], object]
    diagnosis: str
    cured: Callable[[Installation], object]


def make_setting_breakage(name: str, wrong: str, right: str, diagnosis: str) -> Breakage:
    return Breakage(
        lambda installation: installation.set(name, wrong),
        diagnosis,
        lambda installation: installation.set(name, right),
    )


BREAKAGES = {
    "a misspelt setting": Breakage(
        lambda installation: installation.set("LOG_LEVL", "info"),
        r"settings .* Did you mean STEERSMAN_LOG_LEVEL\?",
        lambda installation: installation.patch.delenv("STEERSMAN_LOG_LEVL"),
    ),
    "no bot token": make_setting_breakage(
        "SLACK_BOT_TOKEN", "", BOT_TOKEN, "BOT_TOKEN is not set.*OAuth & Permissions"
    ),
    "a token that Slack does not know": make_setting_breakage(
        "SLACK_APP_TOKEN", "xapp-1", APP_TOKEN, "know the token.*Basic Info"
    ),
    "a missing scope": Breakage(
        lambda installation: setattr(
            installation.slack.installation, "scopes", installation.slack.installation.scopes - {"files:write"}
        ),
        "lacks the scope files:write.*Reinstall to Workspace",
        lambda installation: setattr(
            installation.slack.installation, "scopes", installation.slack.installation.scopes | {"files:write"}
        ),
    ),
    "a channel without the bot": Breakage(
        lambda installation: installation.slack.installation.change(replace(SHOP, with_app=False)),
        "channel .* C01SHOP: I am not in its channel any more. Type `/invite @steersman` there",
        lambda installation: installation.slack.installation.change(SHOP),
    ),
    "a person whom Slack does not know": Breakage(
        lambda installation: installation.write_policy("U02BOB", "U0NOBODY"),
        "people .* bob: .* old member id",
        lambda installation: installation.write_policy(),
    ),
    "a mistake in the policy": Breakage(
        lambda installation: installation.write_policy("risk: danger", "risk: dangerous"),
        "policy .* line 1[0-9]: ",
        lambda installation: installation.write_policy(),
    ),
    "a cluster without a context": Breakage(
        lambda installation: installation.write_kubeconfig("name: prod", "name: production"),
        "prod: the kubeconfig has no context of that name.*rename-context",
        lambda installation: installation.write_kubeconfig("production", "prod"),
    ),
    "a cluster that does not answer": Breakage(
        lambda installation: installation.write_kubeconfig(r"127\.0\.0\.1:\d+", "127.0.0.1:1"),
        "dev cannot be reached: .* refuses the connection",
        lambda installation: installation.write_kubeconfig(),
    ),
    "a role that may do more by now": Breakage(
        lambda installation: installation.apply_rights(
            'deployer: {commands: [reads, "*"]}', "deployer: {commands: [reads]}"
        ),
        r"The role deployer lacks rights on dev: .* The cluster refuses .* `steersman rbac .* --cluster dev \| kubectl",
        lambda installation: installation.apply_rights(),
    ),
    "a new colleague": Breakage(
        lambda installation: installation.apply_rights("user: carol", "user: carola"),
        "The bot lacks rights on prod: impersonate users carol. Apply the policy's rights",
        lambda installation: installation.apply_rights(),
    ),
    "the database of another program": Breakage(
        lambda installation: installation.write_database_of_others(),
        "orders.db belongs to another program. Give Steersman a database of its own",
        lambda installation: installation.set("DATABASE_URL", f"sqlite:///{installation.folder}/steersman.db"),
    ),
    "a wrong clock": Breakage(
        lambda installation: setattr(installation.clock, "by", timedelta(minutes=10)),
        r"clock .* (599|60\d) seconds ahead of Slack's. Synchronise it",
        lambda installation: setattr(installation.clock, "by", timedelta()),
    ),
    "a port that another program has": Breakage(
        lambda installation: installation.take_port(),
        "cannot be listened on.*STEERSMAN_HEALTH_PORT to another port",
        lambda installation: installation.set("HEALTH_PORT", "0"),
    ),
}


@pytest.mark.parametrize("name", BREAKAGES)
async def test_doctor_finds_each_fault_and_its_fix_works(installation: Installation, name: str) -> None:
    breakage = BREAKAGES[name]
    breakage.cause_fault(installation)

    _, wrong = await installation.ask()
    breakage.cured(installation)
    _, after = await installation.ask()

    assert re.search(breakage.diagnosis, "\n".join(wrong)), wrong
    assert after == []


def test_doctor_exits_with_2_on_a_fault(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)

    result = CliRunner(env={"STEERSMAN_DATABASE_URL": f"sqlite:///{tmp_path}/new.db"}).invoke(cli, ["doctor"])

    assert result.exit_code == 2
    assert "WRONG  policy    policy.yaml cannot be read" in result.output
    assert "WRONG  slack     STEERSMAN_SLACK_BOT_TOKEN is not set." in result.output
    assert "ok     database" in result.output
    assert list(tmp_path.iterdir()) == []


async def test_doctor_only_notes_a_right_that_one_health_rule_needs(installation: Installation) -> None:
    store = installation.world.clusters["dev"].store
    for role in store.list("clusterroles.rbac.authorization.k8s.io"):
        rules = [rule for rule in role.get("rules") or () if "apiservices" not in rule.get("resources", ())]
        store.update("clusterroles.rbac.authorization.k8s.io", {**role, "rules": rules})

    lines, wrong = await installation.ask()

    assert wrong == []
    assert any("lacks rights on dev" in line and "apiservices" in line for line in lines)


async def test_doctor_names_the_context_of_a_cluster_with_a_short_name(installation: Installation) -> None:
    arn = "arn:aws:eks:eu-west-1:123456789012:cluster/shop"
    installation.write_policy("prod: {environment: production}", f'prod: {{context: "{arn}"}}')
    _, [missing] = await installation.ask()
    assert f"prod: the kubeconfig has no context {arn}." in missing

    path = installation.folder / "kubeconfig"
    kubeconfig = yaml.safe_load(path.read_text())
    next(context for context in kubeconfig["contexts"] if context["name"] == "prod")["name"] = arn
    path.write_text(yaml.safe_dump(kubeconfig))
    installation.apply_rights('deployer: {commands: [reads, "*"]}', "deployer: {commands: [reads]}")

    _, wrong = await installation.ask()

    assert any(f"--cluster prod | kubectl --context {arn} apply" in line for line in wrong)
