"""Sixty people in three user groups work with a policy that names none of them, on clusters with long context names."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from rigs.bots.whole_bot import run_small_world
from rigs.samples.team_policy import (
    DEV_GROUP,
    DEVS,
    HELPERS,
    OUTSIDERS,
    SRE_GROUP,
    SRES,
    TEAM_POLICY,
    TEAM_WORKSPACE,
    load_text,
)
from rigs.slack.channel import ChannelView
from rigs.slack.rates import relax_rate_limits
from rigs.slack.rig import SlackRig, run_slack_rig
from rigs.slack.running_bot import BotInSlack, run_bot_in_slack
from rigs.slack.workspace import ALICE, BOB, CAROL, EVE, GUEST, SRE

from bot.core.errors import Forbidden
from bot.demo.clusters import DemoClusters

DEV, OTHER_DEV, HELPER = DEVS[0], DEVS[1], HELPERS[0]


@asynccontextmanager
async def run_team_bot(slack: SlackRig, world: DemoClusters, folder: Path, policy: str) -> AsyncIterator[BotInSlack]:
    """The bot, with a kubeconfig whose contexts have the long names of the policy."""
    path = folder / "cloud.kubeconfig"
    world.write_kubeconfig(path)
    kubeconfig, contexts = (
        yaml.safe_load(path.read_text()),
        {rule.name: rule.context for rule in load_text(policy).clusters},
    )
    for context in kubeconfig["contexts"]:
        context["name"] = contexts[context["name"]]
    path.write_text(yaml.safe_dump(kubeconfig))
    with relax_rate_limits():
        async with run_bot_in_slack(slack, world, folder, policy=policy, kubeconfig=path) as bot:
            yield bot


def get_image(world: DemoClusters, cluster: str) -> str:
    deployment = world.clusters[cluster].store.get("deployments.apps", "shop", "myapp")
    return str(deployment["spec"]["template"]["spec"]["containers"][0]["image"])


@pytest.mark.local_slack
async def test_team_of_sixty_works_by_a_policy_of_under_25_lines(tmp_path: Path) -> None:
    assert len(TEAM_POLICY.splitlines()) < 25
    async with (
        run_slack_rig(TEAM_WORKSPACE) as slack,
        run_small_world("myapp") as world,
        run_team_bot(slack, world, tmp_path, TEAM_POLICY) as bot,
    ):
        room, directory = ChannelView(slack), bot.bot.service.directory

        await room.types("deploy myapp v2 to prod", DEV.id)
        card = await room.sees("Deploy myapp v2 needs approval", "@dev0")
        assert f"<!subteam^{SRE_GROUP.id}>" in card.text
        await room.types("deploy myapp v2 to dev", HELPER.id)
        await room.sees_ephemeral(HELPER.id, "You may not", "anyone in developers or anyone in sre")
        await room.presses("Approve", OTHER_DEV.id, card.ts)
        await room.sees_ephemeral(OTHER_DEV.id, "You are not among those who may approve this.", "@sre0")
        await slack.users.open_home(SRES[0].id)
        home = await slack.until(lambda: slack.record.called("views.publish"))
        assert "Deploy myapp v2 needs approval" in str(home[0].args)
        await room.presses("Approve", SRES[0].id, card.ts)
        await room.sees("myapp v2 rolled out", "approved by @sre0")
        assert get_image(world, "prod") == "myapp:v2"

        await room.types("whoami", DEV.id)
        await room.sees_ephemeral(DEV.id, "You are @dev0.", "(group developers)", f"steersman:deployer, for {DEV.id}")
        await room.types("who-can deploy to prod/shop", HELPER.id)
        await room.sees_ephemeral(HELPER.id, "Anyone in developers, anyone in sre may", "--break-glass")
        await room.types("audit @dev0", SRES[1].id)
        await room.sees_ephemeral(SRES[1].id, "1 action", "approved by @sre0")

        await room.types("lock myapp in dev/shop --reason testing", DEV.id)
        await room.sees("myapp in dev/shop is yours")
        await room.types("deploy myapp v2 to dev", OTHER_DEV.id)
        await room.sees("@dev0, anyone in developers or anyone in sre can lift it.")
        await room.types("unlock myapp --to dev30", DEV.id)
        await room.sees("I know no person called", "join the queue")
        await room.types("unlock myapp --to dev1", DEV.id)
        await room.sees("is @dev1's now")

        await room.types("can deploy to dev/shop", EVE.id)
        await room.sees_ephemeral(EVE.id, "@eve is in no Slack group", "Dave in #platform")
        slack.installation.change(replace(DEV_GROUP, users=(*DEV_GROUP.users, EVE.id)))
        await room.types("can deploy to prod/shop", EVE.id)
        await room.sees_ephemeral(EVE.id, "Yes, you may")

        await room.types(
            f"kubectl --context {load_text(TEAM_POLICY).get_context('prod')} -n shop get pods", HELPERS[1].id
        )
        await room.sees_ephemeral(HELPERS[1].id, "prod/shop", "myapp")

        people = (*DEVS, *HELPERS, *SRES)
        assert [(await directory.get_person(person.id)).name for person in people] == [person.name for person in people]
        for outsider in OUTSIDERS:
            with pytest.raises(Forbidden, match="I cannot accept commands"):
                await directory.get_person(outsider.id)
        assert not slack.record.called("conversations.open"), "a guest in the group gets no copy of the card"
        assert not any("arn:aws" in text or "gke_" in text for text in slack.record.iter_all_texts())


SMALL_TEAM = TEAM_POLICY.replace(DEV_GROUP.id, "S02DEV").replace(SRE_GROUP.id, SRE.id)


async def test_request_of_a_person_who_left_the_group_does_not_run(slack: SlackRig, tmp_path: Path) -> None:
    async with run_small_world("myapp") as world, run_team_bot(slack, world, tmp_path, SMALL_TEAM):
        room = ChannelView(slack)
        await room.types("deploy myapp v2 to prod", ALICE.id)
        card = await room.sees("Deploy myapp v2 needs approval")
        slack.installation.change(replace(DEV_GROUP, id="S02DEV", users=(CAROL.id,)))

        await room.presses("Approve", BOB.id, card.ts)

        await room.sees("Nothing was written.")
        assert get_image(world, "prod") == "myapp:v1"


async def test_approver_who_left_the_group_just_after_another_click_is_refused(slack: SlackRig, tmp_path: Path) -> None:
    async with run_small_world("myapp") as world, run_team_bot(slack, world, tmp_path, SMALL_TEAM):
        room = ChannelView(slack)
        await room.types("deploy myapp v2 to prod", ALICE.id)
        card = await room.sees("Deploy myapp v2 needs approval")
        await room.presses("Approve", ALICE.id, card.ts)
        await room.sees_ephemeral(ALICE.id, "another person has to approve")
        slack.installation.change(replace(SRE, users=(CAROL.id,)))

        await room.presses("Approve", BOB.id, card.ts)

        await room.sees_ephemeral(BOB.id, "@bob has no other role")
        assert get_image(world, "prod") == "myapp:v1"
        await room.types("audit @bob", CAROL.id)
        await room.sees_ephemeral(CAROL.id, "1 refusal by @bob", "approve ")


async def test_leaver_stays_in_the_audit_and_cannot_lift_their_lock(slack: SlackRig, tmp_path: Path) -> None:
    async with run_small_world("myapp") as world, run_team_bot(slack, world, tmp_path, SMALL_TEAM) as bot:
        room = ChannelView(slack)
        await room.types("lock myapp in dev/shop --reason testing", ALICE.id)
        await room.sees("myapp in dev/shop is yours")
        slack.installation.change(replace(DEV_GROUP, id="S02DEV", users=(CAROL.id,)))
        await bot.bot.service.directory.get_decider(BOB.id)

        await room.types("scale myapp 5 in dev/shop", ALICE.id)
        await room.sees_ephemeral(ALICE.id, "@alice has no other role")

        await room.types("audit @alice", BOB.id)
        await room.sees_ephemeral(BOB.id, "1 action and 1 refusal by @alice")
        await room.types("locks in dev/shop", BOB.id)
        await room.sees_ephemeral(BOB.id, "dev/shop: anyone in developers or anyone in sre can lift it.")


async def test_card_notifies_no_group_that_is_not_trusted(slack: SlackRig, tmp_path: Path) -> None:
    policy = (
        SMALL_TEAM.replace("trusted-groups: [sre]", "people: {U03CAROL: {name: carol, user: carol}}")
        .replace("groups: {", "groups: {leads: [U03CAROL], ")
        .replace("ask: {groups: [sre]}", "ask: {groups: [sre, leads]}")
    )
    async with run_small_world("myapp") as world, run_team_bot(slack, world, tmp_path, policy):
        room = ChannelView(slack)

        await room.types("deploy myapp v2 to prod", ALICE.id)

        card = await room.sees("Deploy myapp v2 needs approval")
        assert card.text.endswith(f"<@{CAROL.id}> (leads) please decide.")


async def test_audit_finds_a_person_by_name_whose_last_record_has_only_their_id(
    slack: SlackRig, tmp_path: Path
) -> None:
    async with run_small_world("myapp") as world, run_team_bot(slack, world, tmp_path, SMALL_TEAM):
        room = ChannelView(slack)
        await room.types("lock myapp in dev/shop --reason testing", ALICE.id)
        await room.sees("myapp in dev/shop is yours")
    listed_only = SMALL_TEAM.replace("members: slack", "people: {U02BOB: {name: bob, user: bob}}").replace(
        "trusted-groups: [sre]", ""
    )
    async with run_small_world("myapp") as world, run_team_bot(slack, world, tmp_path, listed_only):
        await room.types("pods", ALICE.id)
        await room.sees_ephemeral(ALICE.id, "is not in the policy yet")

        await room.types("audit @alice", BOB.id)

        await room.sees_ephemeral(BOB.id, "1 action and 1 refusal by @alice")


ANY_TWO = (
    SMALL_TEAM.replace("groups: {", "groups: {everyone: workspace, ")
    .replace("trusted-groups: [sre]", "trusted-groups: [sre, everyone]")
    .replace("ask: {groups: [sre]}", "ask: {groups: [everyone], quorum: 2}")
    .replace("[developers], role", "[everyone], role")
)


async def test_votes_of_unlisted_people_survive_a_restart_but_not_a_deactivation(
    slack: SlackRig, tmp_path: Path
) -> None:
    room = ChannelView(slack)
    async with run_small_world("myapp") as world:
        async with run_team_bot(slack, world, tmp_path, ANY_TWO):
            await room.types("deploy myapp v2 to prod", ALICE.id)
            card = await room.sees("Deploy myapp v2 needs approval", "2 of anyone in the workspace")
            assert "<!" not in card.text
            assert "visible_to_user_ids" not in str(
                [button for block in card.blocks for button in block.get("elements", ()) if "Approve" in str(button)]
            )
            await room.types("alerts here --mention everyone")
            await room.sees_ephemeral(ALICE.id, "is the whole workspace")
            await room.presses("Approve", GUEST.id, card.ts)
            await room.sees_ephemeral(GUEST.id, "is a guest")
            await room.presses("Approve", CAROL.id, card.ts)
            first = await room.sees("needs 1 more")
            slack.installation.change(replace(CAROL, deactivated=True))
            await room.presses("Approve", EVE.id, card.ts)
            await room.sees("needs 1 more", predicate=lambda message: message.ts != first.ts)

        async with run_team_bot(slack, world, tmp_path, ANY_TWO):
            await room.presses("Approve", BOB.id, card.ts)
            await room.sees("myapp v2 rolled out", "approved by @eve and @bob")


async def test_people_listed_by_address_request_and_approve(slack: SlackRig, tmp_path: Path) -> None:
    policy = (
        TEAM_POLICY.replace("members: slack", "email-domains: [acme.example]")
        .replace("identity: role", "identity: person")
        .replace("trusted-groups: [sre]\n", "")
        .replace(DEV_GROUP.id, f"[{ALICE.email}]")
        .replace(SRE_GROUP.id, f"[{BOB.email}, absent@acme.example]")
    )
    slack.installation.scopes |= {"users:read.email"}
    async with run_small_world("myapp") as world, run_team_bot(slack, world, tmp_path, policy):
        room = ChannelView(slack)
        await room.types("deploy myapp v2 to prod", ALICE.id)
        card = await room.sees("Deploy myapp v2 needs approval")
        assert f"<@{BOB.id}>" in card.text

        await room.presses("Approve", BOB.id, card.ts)

        await room.sees("myapp v2 rolled out", "approved by @bob")
        await room.types("audit", BOB.id)
        await room.sees_ephemeral(BOB.id, "1 action and 2 e-mail pins", f"pinned to {ALICE.id}")
        await room.types("audit @alice", ALICE.id)
        await room.sees_ephemeral(ALICE.id, "1 action and 1 e-mail pin")


async def test_vote_of_a_second_account_is_refused_at_once_if_it_would_be_dropped(
    slack: SlackRig, tmp_path: Path
) -> None:
    room = ChannelView(slack)
    policy = ANY_TWO.replace("ask: {groups: [everyone]", "ask: {groups: [sre]")
    policy += f"people: {{{CAROL.id}: {{name: kim, user: kim, accounts: [{EVE.id}]}}}}\n"
    slack.installation.change(replace(SRE, users=(BOB.id, EVE.id)), replace(CAROL, deactivated=True))
    async with run_small_world("myapp") as world, run_team_bot(slack, world, tmp_path, policy):
        await room.types("deploy myapp v2 to prod", ALICE.id)
        card = await room.sees("Deploy myapp v2 needs approval")
        [approve] = [
            button for block in card.blocks for button in block.get("elements", ()) if "Approve:" in str(button)
        ]
        assert EVE.id in approve["visible_to_user_ids"]

        await room.presses("Approve", EVE.id, card.ts)

        await room.sees_ephemeral(EVE.id, "Your approval was not counted", f"the account {CAROL.id} of @kim")
