"""Whatever happened to an app: an undo restores every field of the change that it names, and no other.

Some short histories here, many long ones with STEERSMAN_SOAK=1.
"""

import os
import random
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world, run_whole_bot
from rigs.models.changed_app import ChangedApp
from rigs.oracle.kubectl import Kubectl, needs_kubectl

from bot.demo.clusters import ADMIN

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))


@needs_kubectl
@pytest.mark.parametrize("seed", range(200 if SOAK else 4))
async def test_an_undo_restores_what_the_change_wrote_and_all_records_agree(seed: int, tmp_path: Path) -> None:
    async with run_small_world("myapp", replicas=2) as world, run_whole_bot(world) as whole_bot:
        world.write_kubeconfig(tmp_path / "kubeconfig", ADMIN)
        kubectl = Kubectl(tmp_path / "kubeconfig", tmp_path, "dev")
        chance = random.Random(seed)  # noqa: S311 - a story to tell again, nothing secret
        app = ChangedApp(whole_bot.bot, world.clusters["dev"].store, kubectl, chance)
        try:
            for _ in range(30 if SOAK else 8):
                await app.step()
            await app.undoes("alice")
            await app.assert_consistent()
        except AssertionError as error:
            raise AssertionError(f"{error}\nafter: {'; '.join(app.step_log)}") from error
        assert whole_bot.bugs == []
