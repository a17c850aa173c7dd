"""What is posted for a slot when its cluster does not answer, rights are missing, or its channel is not ours alone."""

from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from typing import cast

import pytest
from rigs.fakes.alerts import MemoryAlerts
from rigs.fakes.locks import MemoryLockStore
from rigs.fakes.process_ledger import ProcessLedger

import commands
from bot.core.cluster import Access, Clusters, Reader
from bot.core.command import CommandRegistry
from bot.core.digests.renderer import DigestRenderer
from bot.core.digests.scope import DigestScope
from bot.core.digests.subscriptions import compute_period_start, encode_scope
from bot.core.errors import Forbidden, RefusedBy, SteersmanError, Unavailable
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.rules import OBSERVER_IDENTITY, Grant
from bot.core.reply import Reply, Tone
from bot.core.samples import NO_SAMPLES
from bot.core.schedules.parser import parse_schedule
from bot.core.schedules.subscriptions import Slot, Subscription
from bot.demo.policy import build_demo_policy
from bot.slack.render.plain_text import format_reply

NOW = datetime(2026, 11, 24, 9, 0, tzinfo=UTC)
PROD = Place("prod", "shop")


@dataclass
class FailingClusters:
    """A cluster that answers every question with one failure; `asks` is what access reviews end in."""

    fails: SteersmanError
    asks: SteersmanError | None = None
    cluster: str = "prod"

    def get_reader(self, cluster: str, identity: object, reach: object) -> Reader:
        return cast(Reader, self)

    @property
    def objects(self) -> "FailingClusters":
        return self

    @property
    def workloads(self) -> "FailingClusters":
        return self

    @property
    def pods(self) -> "FailingClusters":
        return self

    @property
    def events(self) -> "FailingClusters":
        return self

    async def review_access(self, *_: object) -> Access:
        if self.asks:
            raise self.asks
        return Access(allowed=True, reason="")

    async def list(self, *_: object, **__: object) -> None:
        raise self.fails

    async def list_compact(self, *_: object) -> None:
        raise self.fails

    async def map_objects(self, *_: object) -> None:
        raise self.fails


@dataclass
class RendererRig:
    """Where one slot is rendered."""

    clusters: FailingClusters
    channel_refusal: str = ""
    logged: list[tuple[str, str]] = field(default_factory=list)
    owner: str = "alice"
    places: tuple[Place, ...] = (PROD,)

    async def render_slot(self, *, declared: bool = False, late: timedelta = timedelta()) -> tuple[list[Reply], bool]:
        policy = build_demo_policy()
        people = PolicyDirectory(replace(policy, grants=(*policy.grants, Grant(("eve",), "viewer", ("prod",)))))

        async def check_channel(channel: str) -> str:
            return self.channel_refusal

        renderer = DigestRenderer(
            policy=lambda: people.policy,
            directory=people,
            clusters=cast(Clusters, self.clusters),
            samples=NO_SAMPLES,
            ledger=ProcessLedger(),
            locks=MemoryLockStore(),
            alerts=MemoryAlerts(),
            registry=CommandRegistry.of(commands),
            clock=cast("object", self),
            check_channel=check_channel,
            log=lambda name, why: self.logged.append((name, why)),
            observer=OBSERVER_IDENTITY,
        )
        owner = Actor("", "policy.yaml") if declared else Actor(self.owner, self.owner)
        encoded_scope = encode_scope(DigestScope(self.places), declared=declared)
        schedule = parse_schedule("daily 9:00")
        subscription = Subscription(
            "s1", "C1", owner, PROD, encoded_scope, schedule, created=NOW, since=NOW - timedelta(days=1)
        )
        rendered = await renderer(Slot(subscription, NOW, late))
        return [message.reply for message in rendered.messages], rendered.pause is not None

    def now(self) -> datetime:
        return NOW


SILENT = Unavailable("prod cannot be reached.")
DENIED = Forbidden("No.", refused_by=RefusedBy.CLUSTER)


@pytest.mark.parametrize("asks", [None, SILENT])
async def test_a_cluster_that_does_not_answer_is_named_and_the_digest_goes_on(asks: SteersmanError | None) -> None:
    (reply,), paused = await RendererRig(FailingClusters(SILENT, asks)).render_slot()

    assert reply.tone is Tone.BAD
    assert "I could not read prod, so I do not know how it is." in format_reply(reply)
    assert "prod cannot be reached." in format_reply(reply)
    assert not paused


async def test_rights_that_the_observer_lacks_are_named_with_how_to_apply_them() -> None:
    (reply,), paused = await RendererRig(FailingClusters(DENIED)).render_slot()

    assert "The workloads and pods of prod/shop may not be listed." in format_reply(reply)
    assert "`steersman rbac --cluster prod` prints the rights to apply." in format_reply(reply)
    assert not paused


async def test_a_digest_that_comes_late_says_so() -> None:
    (reply,), _ = await RendererRig(FailingClusters(SILENT)).render_slot(late=timedelta(minutes=25))

    assert "This digest is 25 min late" in format_reply(reply)


async def test_a_channel_that_is_not_ours_any_more_pauses_the_digest() -> None:
    (reply,), paused = await RendererRig(FailingClusters(SILENT), "Its channel is archived.").render_slot()

    assert paused
    assert "Its channel is archived." in format_reply(reply)


async def test_an_owner_who_may_not_read_one_of_several_places_any_more_gets_none_of_them() -> None:
    (reply,), paused = await RendererRig(
        FailingClusters(SILENT), owner="eve", places=(PROD, Place("dev", "shop"))
    ).render_slot()

    assert paused
    assert "@eve set this up and can no longer read all of prod/shop and dev/shop." in format_reply(reply)


async def test_policy_digest_has_no_owner_so_its_problem_is_logged() -> None:
    desk = RendererRig(FailingClusters(SILENT), "Its channel is archived.")

    digest, paused = await desk.render_slot(declared=True)

    assert (digest, paused) == ([], False)
    assert desk.logged == [("s1", "Its channel is archived.")]


@pytest.mark.parametrize(
    ("schedule", "posted", "days"),
    [
        ("daily 9:00", None, 1),
        ("daily 9:00", timedelta(days=1), 1),
        ("weekdays 9:00", timedelta(days=3), 3),  # a Monday after a weekend
        ("every tuesday 9:00", None, 7),
        ("every tuesday 9:00", timedelta(days=21), 7),
        ('cron "0 * * * *"', timedelta(hours=1), 1),
    ],
)
def test_a_digest_tells_of_the_time_since_the_last_one(schedule: str, posted: timedelta | None, days: int) -> None:
    subscription = Subscription(
        *("s1", "C1", Actor("alice", "alice"), PROD, encode_scope(DigestScope((PROD,))), parse_schedule(schedule)),
        created=NOW,
        since=NOW,
        last_posted=posted and NOW - posted,
    )

    assert NOW - compute_period_start(subscription, NOW) == timedelta(days=days)
