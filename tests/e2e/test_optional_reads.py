"""Rights that an earlier version did not print: without them a digest is as it was."""

import pytest
from rigs.bots.chat import Bot
from rigs.clusters.used_rights import revoke_from_viewers

from bot.core.rights import OPTIONAL_HEALTH_READS
from bot.demo.clusters import DemoClusters


@pytest.mark.forbidden
async def test_a_digest_does_not_complain_of_volumes_and_apis_that_it_may_not_list(
    demo: tuple[Bot, DemoClusters],
) -> None:
    bot, world = demo
    dev = world.clusters["dev"]
    before = await bot.says("digest", by="carol"), await bot.says("can digest", by="carol")
    for right in OPTIONAL_HEALTH_READS:
        revoke_from_viewers(dev.store, right)
    dev.audit.clear()

    after = await bot.says("digest", by="carol"), await bot.says("can digest", by="carol")

    assert sum(entry.code == 403 for entry in dev.audit) == 2
    assert [answer.reply.headline for answer in after] == [answer.reply.headline for answer in before]
    assert "Not checked" not in after[0].text
