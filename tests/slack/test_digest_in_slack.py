"""Digests in Slack: set up, posted when due, paused and stopped; never shown without the right to read them."""

from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.fakes.clock import ShiftedClock
from rigs.slack.channel import ChannelView
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import POLICY, BotInSlack, run_bot_in_slack
from rigs.slack.workspace import ALICE, BOB, CAROL, DEVELOPERS, SHOP

from bot.core.plan import Place
from bot.demo import admission
from bot.demo.clusters import DemoClusters
from bot.runtime.wiring import SystemClock

DAY = timedelta(days=1)
# Carol may read one namespace only.
ONE_NAMESPACE = "{people: [U03CAROL], role: deployer, clusters: [dev], namespaces: [data]}"
SOME_READ = POLICY.replace(
    "{people: [U01ALICE, U02BOB, U03CAROL]", f"{ONE_NAMESPACE}\n  - {{people: [U01ALICE, U02BOB]"
)
# Half a day away, so that no digest is due before a test turns the clock.
HOUR = (datetime.now(UTC).hour + 12) % 24


class DigestClock(ShiftedClock):
    def turn_to_digest(self) -> None:
        """Turn to a second after the next digest is due."""
        due = self.now().replace(hour=HOUR, minute=0, second=1, microsecond=0)
        self.by += (due if due > self.now() else due + DAY) - self.now()


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> DigestClock:
    digest_clock = DigestClock()
    monkeypatch.setattr(SystemClock, "now", lambda _: digest_clock.now())
    monkeypatch.setattr("bot.runtime.backend._DIGEST_INTERVAL", timedelta(seconds=1))
    return digest_clock


@pytest.fixture
async def world() -> AsyncIterator[DemoClusters]:
    async with run_small_world("myapp") as made:
        yield made


@pytest.fixture
async def bot(slack: SlackRig, world: DemoClusters, clock: DigestClock, tmp_path: Path) -> AsyncIterator[BotInSlack]:
    async with run_bot_in_slack(slack, world, tmp_path, policy=SOME_READ) as running:
        yield running


@pytest.fixture
def room(slack: SlackRig, bot: BotInSlack) -> ChannelView:
    return ChannelView(slack)


def list_digests(room: ChannelView) -> list[str]:
    """Return the digests in the channel, oldest first."""
    return [message.text for message in room.slack.record.messages(SHOP.id) if message.text.startswith("✓ All is well")]


async def test_a_channel_gets_its_digest_when_it_is_due_until_it_is_paused(
    room: ChannelView, bot: BotInSlack, clock: DigestClock
) -> None:
    await room.types(f"digest daily {HOUR:02}:00 UTC")
    await room.sees(f"The digest of dev/shop comes daily at {HOUR:02}:00, UTC", "Now it would say: All is well")

    clock.turn_to_digest()
    await room.slack.until(lambda: list_digests(room))
    assert list_digests(room) == ["✓ All is well: the one workload has all replicas [dev/shop]."]
    assert bot.bot.service.monitor.events["digest", "posted"] == 1

    await room.types("digest pause 3d")
    await room.sees("The digest of dev/shop is paused")
    await room.types("digests")
    list_reply = await room.sees_ephemeral(ALICE.id, "This channel gets 1 digest.", "(paused)")
    await room.presses("Resume: dev/shop", ALICE.id, list_reply.ts)
    await room.sees("The digest of dev/shop comes again")
    await room.types("digest stop")
    await room.sees("The digest of dev/shop is stopped")


async def test_a_remark_stands_in_the_first_daily_digest_and_then_in_the_thread(
    room: ChannelView, world: DemoClusters, clock: DigestClock
) -> None:
    spec = {"maxUnavailable": 0, "selector": {"matchLabels": {"app": "myapp"}}}
    budget = {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": "myapp", "namespace": "shop"},
        "spec": spec,
    }
    admission.create(world.clusters["dev"].store, "poddisruptionbudgets.policy", budget)
    await room.types(f"digest daily {HOUR:02}:00 UTC")
    await room.sees("The digest of dev/shop comes daily")

    clock.turn_to_digest()
    first = await room.sees("blocks drains", "Since", predicate=lambda message: not message.thread_ts)
    clock.turn_to_digest()
    details = await room.sees("Unchanged: Coming up")

    [second] = [message for message in room.slack.record.messages(SHOP.id) if message.ts == details.thread_ts]
    assert second.ts != first.ts
    assert "1 coming up" in second.words
    assert "blocks drains" not in second.words


async def test_a_channel_subscribes_waits_reads_presses_a_button_pauses_and_stops(
    room: ChannelView, clock: DigestClock
) -> None:
    await room.types(f"digest daily {HOUR:02}:00 UTC")
    await room.sees("The digest of dev/shop comes daily")
    await room.types("deploy myapp v-bad")
    await room.sees("stuck: image cannot be pulled")

    clock.turn_to_digest()

    digest = await room.sees("Broken now", "image cannot be pulled", "Undo: myapp", predicate=lambda m: not m.thread_ts)
    details = await room.sees("The registry has no image", predicate=lambda m: m.thread_ts == digest.ts)
    assert "Details since" in details.words
    await room.presses("Undo: myapp", ALICE.id, digest.ts)
    await room.sees("myapp runs v1 again", predicate=lambda m: m.thread_ts == digest.ts)

    await room.types("digest pause 3d")
    await room.sees("The digest of dev/shop is paused; next ")
    await room.types("digest stop")
    await room.sees("The digest of dev/shop is stopped")


async def test_person_without_full_read_rights_cannot_schedule_a_digest(room: ChannelView) -> None:
    await room.types("digest daily 09:00", by=CAROL.id)
    await room.sees_ephemeral(CAROL.id, "You may not `digest schedule` in dev/shop.")

    await room.types("digest daily 09:00 on dev -A", by=CAROL.id)
    await room.sees_ephemeral(CAROL.id, "You may not `digest schedule` all of dev, but only where your role is.")


async def test_owner_who_lost_read_rights_gets_the_reason_instead_of_the_digest(
    room: ChannelView, bot: BotInSlack, clock: DigestClock, tmp_path: Path
) -> None:
    await room.types(f"digest daily {HOUR:02}:00 UTC")
    await room.sees("The digest of dev/shop comes daily")
    (tmp_path / "policy.yaml").write_text(SOME_READ.replace("[U01ALICE, U02BOB]", "[U02BOB]"))
    await room.slack.until(lambda: not bot.bot.service.policy().list_grants(ALICE.id, Place("dev", "shop")))

    clock.turn_to_digest()

    notice = await room.sees("This channel no longer gets the digest of dev/shop", "can no longer read all of dev/shop")
    assert not list_digests(room)

    await room.presses("Take over", CAROL.id, notice.ts)
    await room.sees_ephemeral(CAROL.id, "You may not `digest resume` in dev/shop.")
    await room.presses("Take over", BOB.id, notice.ts)
    await room.sees("The digest of dev/shop comes again")
    clock.turn_to_digest()
    await room.slack.until(lambda: list_digests(room))


BY_GROUP = f"""\
version: 1
name: acme
identity: role
members: slack
groups: {{team: {DEVELOPERS.id}}}
clusters: {{dev: {{environment: development}}}}
channels: {{{SHOP.id}: {{cluster: dev, namespace: shop}}}}
roles: {{member: {{commands: ["*"]}}}}
grants:
  - {{groups: [team], role: member, clusters: [dev], namespaces: [shop]}}
"""


async def test_digest_pauses_with_a_notice_when_its_unlisted_owner_leaves_the_group(
    slack: SlackRig, world: DemoClusters, clock: DigestClock, tmp_path: Path
) -> None:
    async with run_bot_in_slack(slack, world, tmp_path, policy=BY_GROUP):
        room = ChannelView(slack)
        await room.types(f"digest daily {HOUR:02}:00 UTC")
        await room.sees("The digest of dev/shop comes daily")
        slack.installation.change(replace(DEVELOPERS, users=(CAROL.id,)))

        clock.turn_to_digest()

        notice = await room.sees("This channel no longer gets the digest", "@alice set this up and can no longer read")
        assert not list_digests(room)
        await room.types("digests", by=CAROL.id)
        await room.sees_ephemeral(CAROL.id, "This channel gets 1 digest.", "paused")
        await room.presses("Take over", CAROL.id, notice.ts)
        await room.sees("The digest of dev/shop comes again")


async def test_owner_without_read_rights_still_finds_their_digest(
    room: ChannelView, bot: BotInSlack, tmp_path: Path
) -> None:
    await room.types(f"digest daily {HOUR:02}:00 UTC")
    await room.sees("The digest of dev/shop comes daily")
    policy = SOME_READ.replace("[U01ALICE, U02BOB]", "[U02BOB]").replace(
        ONE_NAMESPACE, ONE_NAMESPACE.replace("[U", "[U01ALICE, U")
    )
    (tmp_path / "policy.yaml").write_text(policy)
    await room.slack.until(lambda: not bot.bot.service.policy().list_grants(ALICE.id, Place("dev", "shop")))

    await room.types("digests")
    await room.types("digests", by=CAROL.id)

    await room.sees_ephemeral(ALICE.id, "This channel gets 1 digest.")
    await room.sees_ephemeral(CAROL.id, "This channel gets no digests that you may see.")


async def test_externally_shared_channel_gets_no_digest(room: ChannelView, clock: DigestClock) -> None:
    await room.types(f"digest daily {HOUR:02}:00 UTC")
    await room.sees("The digest of dev/shop comes daily")
    room.slack.installation.change(replace(SHOP, shared=True))

    clock.turn_to_digest()

    direct_channel = await room.slack.users.direct_channel(ALICE.id)
    direct_messages = await room.slack.until(lambda: room.slack.record.messages(direct_channel))
    assert "Its channel is shared with another organisation." in direct_messages[-1].words
    assert not list_digests(room)


async def test_a_digest_of_the_policy_is_posted_and_cannot_be_changed_in_the_chat(
    slack: SlackRig, world: DemoClusters, clock: DigestClock, tmp_path: Path
) -> None:
    declared = POLICY.replace("namespace: shop}", f'namespace: shop, digest: "daily {HOUR}:00 UTC"}}')
    async with run_bot_in_slack(slack, world, tmp_path, policy=declared):
        room = ChannelView(slack)
        await room.types("digests")
        while not any("policy.yaml" in message.words for message in slack.record.messages(SHOP.id)):
            await room.types("digests")
        await room.types("digest stop")
        await room.sees_ephemeral(ALICE.id, "This digest is declared in the policy's file and cannot be changed here.")

        clock.turn_to_digest()

        await slack.until(lambda: list_digests(room))
