"""`steersman doctor --send`: what Slack refuses is named with its setting, and the setting cures it."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner
from rigs.fakes.clock import FakeClock
from rigs.slack.faults import Fault, make_rate_limit_fault
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import POLICY, make_environment
from rigs.slack.scopes import MANIFEST
from rigs.slack.workspace import ALICE, BOB, SHOP, UNINVITED

from bot.__main__ import cli
from bot.cli.doctor import print_results
from bot.cli.doctor_send import send_samples
from bot.core.policy.rules import ClusterRule, Environment
from bot.policyfile.first_policy import Member, Team, write_first_policy


@pytest.fixture(autouse=True)
def environment(slack: SlackRig, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "policy.yaml").write_text(POLICY)
    for name, value in make_environment(slack, tmp_path).items():
        monkeypatch.setenv(name, value)


async def send(channel: str = SHOP.id, user: str = "", policy: str = "policy.yaml") -> tuple[int, str]:
    lines: list[str] = []
    code = await print_results(send_samples(Path(policy), channel, user, FakeClock()), lines.append)
    return code, "\n".join(lines)


async def test_samples_reach_every_surface(slack: SlackRig) -> None:
    slack.fault("chat.update", make_rate_limit_fault())

    code, output = await send("#shop")

    assert code == 0, output
    accepted = re.findall(r"^ok +(\w+)", output, re.MULTILINE)
    assert accepted == ["channel", "edit", "thread", "file", "form", "ephemeral", "direct", "home"]
    assert "Response URLs were not tried" in output
    assert len(await slack.until(lambda: slack.record.ephemerals(ALICE.id))) == 7
    assert ALICE.id in slack.record.homes


@pytest.mark.parametrize(
    ("facts", "refused", "cure"),
    [
        ({"refused": {"data_table"}}, "channel   Slack refused table (invalid_blocks", "MESSAGE_FORM=table"),
        (
            {"refused": {"data_table", "table"}, "refusal": "internal_error"},
            "internal_error",
            "MESSAGE_FORM=monospaced",
        ),
        ({"refused_privately": {"table"}}, "ephemeral Slack refused table", "EPHEMERAL_FORM=monospaced"),
    ],
)
async def test_refusal_is_cured_by_the_setting_that_is_named(
    slack: SlackRig, monkeypatch: pytest.MonkeyPatch, facts: dict, refused: str, cure: str
) -> None:
    for name, value in facts.items():
        setattr(slack.installation, name, value)

    code, output = await send()
    monkeypatch.setenv(*f"STEERSMAN_SLACK_{cure}".split("="))
    cured_code, cured_output = await send()

    assert code == 2
    assert refused in output
    assert f"Set `STEERSMAN_SLACK_{cure}`, and restart" in output
    assert cured_code == 0, cured_output


async def test_channel_without_the_bot_asks_for_an_invitation() -> None:
    code, output = await send(UNINVITED.id)

    assert code == 2
    assert "I cannot post to C04RANDOM: not_in_channel. Invite the bot" in output


async def test_private_surfaces_need_a_person(slack: SlackRig) -> None:
    _, without = await send(policy="missing.yaml")
    assert "were not tried. Name a person: `--user U…`." in without
    assert not slack.record.ephemerals()

    await send(user=BOB.id, policy="missing.yaml")

    assert await slack.until(lambda: slack.record.ephemerals(BOB.id))


async def test_failure_that_no_form_cures_names_no_setting(slack: SlackRig) -> None:
    slack.fault("chat.postEphemeral", Fault(error="user_not_in_channel"), times=9)

    code, output = await send()

    assert code == 2
    assert "WRONG  ephemeral Slack refuses chat.postEphemeral: user_not_in_channel" in output
    assert "Set `" not in output


def test_command_line_checks_the_member_id_before_it_sends(slack: SlackRig) -> None:
    result = CliRunner().invoke(cli, ["doctor", "--send", SHOP.id, "--user", "alice"])

    assert result.exit_code == 2
    assert "`alice` is not a member id." in result.output
    assert not slack.record.calls


async def test_person_who_is_listed_by_address_gets_the_private_samples(slack: SlackRig, tmp_path: Path) -> None:
    slack.installation.scopes = MANIFEST
    people = (Member("gone@acme.example", "gone", "admin"), Member(BOB.email, "bob", "admin"))
    (tmp_path / "policy.yaml").write_text(
        write_first_policy(Team((ClusterRule("dev", Environment.DEVELOPMENT),), people))
    )

    code, output = await send()

    assert code == 0, output
    assert f"Slack accepted a Home tab for {BOB.id}." in output


async def test_channel_with_limited_posting_asks_for_an_admin(slack: SlackRig) -> None:
    slack.fault("chat.postMessage", Fault(error="restricted_action"))

    _, output = await send()

    assert "restricted_action. Slack limits who may post there." in output
