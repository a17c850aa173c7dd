"""Scores are sampled each hour; `check` and digests tell how they changed."""

from dataclasses import replace

from rigs.bots.chat import Bot
from rigs.bots.check_results import read_score
from rigs.fakes.clock import ShiftedClock

from bot.cli.chat import open_demo_bot
from bot.core.checks.score import compute_score_change
from bot.core.digests.sampler import Sampler
from bot.core.samples import DAY, HOUR, Points
from bot.demo.controllers.delays import FAST


async def test_a_fix_shows_in_the_next_check_and_in_the_next_digest(settings) -> None:
    async with open_demo_bot(settings, FAST) as demo:
        bot, clock, failed = Bot(demo.pipeline), ShiftedClock(), {}
        sampler = Sampler(demo.digests.clusters, demo.store.samples, demo.store.ledger, clock, failed.__setitem__)
        clock.by = -HOUR
        await sampler.sample_all()
        first = {line: await bot.says(line) for line in ("check", "check mailer")}

        await bot.says("check fix mailer")
        clock.by = (await demo.store.samples.list_hours("dev", clock.now() - DAY))[0].hour + HOUR - ShiftedClock().now()
        await sampler.sample_all()
        clock.by = 0 * HOUR
        await sampler.sample_all()

        for line, before in first.items():
            now = await bot.says(line)
            digest = await bot.says(line.replace("check", "digest"))
            assert "It was" not in before.text
            assert f"It was {read_score(before)}, " in now.text
            assert f"Best practices: {read_score(now)} of 100 (before: {read_score(before)})" in digest.text
        assert (
            "No seccomp profile, 6 workloads: `check fix seccomp in dev/shop`"
            in (await bot.says("digest --details")).text
        )
        assert "It was" not in (await bot.says("check search")).text
        earlier, *_ = await demo.store.samples.list_hours("dev", clock.now() - DAY)
        assert {"", "mailer"} <= {score.app for score in earlier.scores}
        assert "search" not in {score.app for score in earlier.scores}


def test_scores_of_other_checks_are_not_compared() -> None:
    before = Points(passed=5, possible=10, dangers=0, checks=8)

    assert compute_score_change([before], [replace(before, passed=7)]) == 20
    assert compute_score_change([before], [replace(before, passed=7, checks=6)]) == 0
