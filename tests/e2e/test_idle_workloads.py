"""A change of a workload that is scaled to 0 does not say that anything runs or rolled out."""

import pytest


@pytest.mark.parametrize(
    "line", ["deploy mailer v9", "env set mailer A=1", "resources mailer cpu=200m", "restart mailer"]
)
async def test_a_change_at_zero_replicas_says_that_no_pod_runs(bot, line):
    await bot.says("scale mailer 0")
    await bot.clicks("Confirm")

    answer = await bot.says(line)

    assert "but no pod runs: deploy/mailer is scaled to 0" in answer.reply.headline
