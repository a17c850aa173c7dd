"""Restarts, upgrades and outages while people work: nothing is lost or doubled, and the probe and the log say so.

They run with STEERSMAN_SOAK=1 only; `-s` shows their figures.
test_probes_metrics_and_logs.py and test_crashes*.py have short outages.
"""

import asyncio
import os
import subprocess
from collections.abc import Awaitable, Callable, Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from time import monotonic
from typing import Final

import pytest
from rigs.bots.operated_bot import CHECKOUT, Site, run_site
from rigs.databases.postgres import run_own_server
from rigs.databases.stores import create_database
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import BOB, CAROL, SHOP

__test__ = bool(os.environ.get("STEERSMAN_SOAK"))
pytestmark = pytest.mark.timeout(1800)

OUTAGE: Final = int(os.environ.get("OUTAGE_SECONDS", "600"))
EARLIER: Final = ("84fa6eb", "e92c18d^")
"""Two commits with earlier formats of the database."""


def print_measurements(*measurements: str) -> None:
    print("\n" + "; ".join(measurements))  # noqa: T201 - figures


@pytest.fixture
def earlier_versions(tmp_path: Path) -> list[Path]:
    folders = [tmp_path / f"version-{number}" for number in range(len(EARLIER))]
    for commit, folder in zip(EARLIER, folders, strict=True):
        folder.mkdir()
        archive = subprocess.check_output(["git", "archive", commit, "bot", "commands"], cwd=CHECKOUT)
        subprocess.run(["tar", "-x"], input=archive, cwd=folder, check=True)
    return folders


@pytest.fixture
def small_disk(tmp_path: Path) -> Iterator[Path]:
    (disk := tmp_path / "disk").mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", disk], check=False).returncode:
        pytest.skip("this user may not mount a small disk")
    yield disk
    subprocess.run(["umount", disk], check=True)


@pytest.mark.postgres
@pytest.mark.parametrize("a_second", [5, 50])
async def test_three_replicas_are_replaced_under_load(a_second: int, slack: SlackRig, tmp_path: Path) -> None:
    async with create_database("postgres", tmp_path) as database, run_site(slack, tmp_path, database) as site:
        replicas, stops = [await site.start() for _ in range(3)], []

        began = monotonic()
        async with site.load(a_second, deploy_every=4 * a_second):
            for replica in replicas:
                await site.start()
                stops.append(await replica.stop())

        print_measurements(
            f"replaced in {monotonic() - began:.0f} s", f"longest stop {max(stops):.1f} s", site.format_counts()
        )
        assert await site.find_inconsistencies() == []


@pytest.mark.parametrize("kind", [pytest.param("postgres", marks=pytest.mark.postgres), "sqlite"])
async def test_work_under_way_survives_two_upgrades_in_a_row(
    kind: str, slack: SlackRig, earlier_versions: list[Path], tmp_path: Path
) -> None:
    async with create_database(kind, tmp_path, migrated=False) as database, run_site(slack, tmp_path, database) as site:
        bot = await site.start(earlier_versions[0])
        await site.types("deploy app0 v2 to prod")
        card = await slack.until(lambda: slack.record.find("Approve", SHOP.id))
        await site.types("lock app1 in prod --for 2h --reason migration")
        await site.types("deploy app2 v-bad to prod")
        second = await slack.until(lambda: slack.record.find("app2 v-bad", SHOP.id))
        await slack.users.click("Approve", BOB.id, SHOP.id, second.ts)
        await slack.until(lambda: slack.record.find("cannot be pulled", SHOP.id))

        async with site.load(2, deploy_every=8):
            for version in (earlier_versions[1], CHECKOUT):
                if kind == "sqlite":
                    await bot.stop()
                old, bot = bot, await site.start(version)
                if kind == "postgres":
                    await old.stop()
                await site.wait_until_accepted(16)
        await slack.users.click("Approve", BOB.id, SHOP.id, card.ts)
        await site.types("undo app2 in prod")
        undo = await slack.until(lambda: slack.record.find("Undo app2", SHOP.id), within=90)
        await slack.users.click("Approve", BOB.id, SHOP.id, undo.ts)
        await site.types("restart app1 in prod", CAROL.id)

        print_measurements(f"two upgrades on {kind}", site.format_counts())
        assert await site.find_inconsistencies() == []
        assert slack.record.find("app0 v2 rolled out", SHOP.id)
        assert slack.record.find("rolled back to v1", SHOP.id)
        assert any("is locked" in slack_message.words for slack_message in slack.record.ephemerals(CAROL.id))
        assert "before_" in bot.log.read_text()


async def assert_survives_outage(
    site: Site, begin: Callable[[], Awaitable[None]], end: Callable[[], Awaitable[None]], what: str, readiness: str
) -> None:
    bot = await site.start()

    async with site.load(1, deploy_every=10):
        await site.wait_until_accepted(10)
        await begin()
        noticed = await bot.until(readiness)
        for _ in range(OUTAGE // 5):
            await asyncio.sleep(5)
            assert await bot.readiness() == readiness
        await end()
        recovered = await bot.until("ready")
        await site.wait_until_accepted(10)

    print_measurements(f"`{readiness}` after {noticed:.1f} s", f"ready after {recovered:.1f} s", site.format_counts())
    assert await site.find_inconsistencies() == []
    assert bot.list_logged_events(what) == ["does not work", "works again"]


async def test_a_cluster_is_gone_for_ten_minutes(slack: SlackRig, tmp_path: Path) -> None:
    async with (
        create_database("sqlite", tmp_path) as database,
        run_site(slack, tmp_path, database, proxied=True) as site,
    ):
        await assert_survives_outage(
            site, site.proxies["dev"].down, site.proxies["dev"].up, "dev", "ready, but not reachable: dev"
        )


@pytest.mark.postgres
async def test_the_database_is_gone_for_ten_minutes(slack: SlackRig, tmp_path: Path) -> None:
    with run_own_server() as server:
        kill, start = partial(asyncio.to_thread, server.kill), partial(asyncio.to_thread, server.start)
        async with run_site(slack, tmp_path, server.url()) as site:
            await assert_survives_outage(site, kill, start, "the database", "not ready: database")


async def test_the_disk_is_full_for_ten_minutes(slack: SlackRig, small_disk: Path, tmp_path: Path) -> None:
    ballast = small_disk / "ballast"

    async def fill() -> None:
        with suppress(OSError):
            await asyncio.to_thread(ballast.write_bytes, bytes(200 * 2**20))

    async with create_database("sqlite", small_disk) as database, run_site(slack, tmp_path, database) as site:
        await assert_survives_outage(
            site, fill, partial(asyncio.to_thread, ballast.unlink), "the database", "not ready: database"
        )
