"""A change whose rollout was never observed stops being the newest one when another tool changes the pods."""

from pathlib import Path

from rigs.models.undo import Version, run_undo_rig
from rigs.oracle.kubectl import needs_kubectl


@needs_kubectl
async def test_undo_of_an_unobserved_change_leaves_a_later_one_of_kubectl_alone(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await stage.whole_bot.bot.says("rollout pause web")
        await stage.whole_bot.bot.says("deploy web v2")
        change = stage.whole_bot.ledger.last.id
        await stage.run_kubectl("rollout resume deploy/web")
        await stage.run_kubectl("set env deploy/web MODE=hot")

        refused = await stage.say(f"undo web --change {change}")

        assert refused.reply.headline.endswith("web was changed again since.")
        assert stage.version == Version("v2", "hot")
