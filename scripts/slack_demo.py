"""The demo in a browser: the local Slack's own page, the bot in it, the embedded clusters. Run by `make demo-slack`.

The nearest thing to the product that can be seen without a workspace. The page shows tables and rich text in a simpler
way than Slack does, shows everybody what is for one person alone, and asks no second time before a button.
"""

import asyncio
import signal
import sys
import uuid
from contextlib import AsyncExitStack
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

sys.path.insert(0, str(Path(__file__).parents[1] / "tests"))  # as pytest does it

from rigs.slack.program import NoSlack
from rigs.slack.rig import run_slack_rig
from rigs.slack.running_bot import run_bot_in_slack
from rigs.slack.workspace import ALICE, BOB, CAROL, EVE, SHOP, Workspace

from bot.core.errors import SteersmanError
from bot.demo.clusters import DemoClusters
from bot.demo.controllers.delays import Delays

PORT: Final = 8065
_HINTS: Final = """
In the channel #{channel}, as @alice (`Act as`, at the upper right, makes you somebody else):
  /k8s                              what runs here
  /k8s deploy myapp v2              ship it; v-bad cannot be pulled, v-crash crashes
  /k8s deploy myapp v2 to prod      waits for @bob or @carol: press Approve as one of them
  @steersman undo                   in the thread of a deploy: its app is meant
Ctrl-C ends it.
"""


async def run(port: int) -> None:
    stop = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    people = (ALICE, BOB, CAROL, EVE)
    async with AsyncExitStack() as stack:
        slack = await stack.enter_async_context(run_slack_rig(Workspace(people, (SHOP,)), port))
        world = DemoClusters(delays=Delays(), clock=lambda: datetime.now(UTC), new_uid=lambda: str(uuid.uuid4()))
        await stack.enter_async_context(world)
        folder = Path(stack.enter_context(TemporaryDirectory(prefix="steersman-demo-")))
        running = await stack.enter_async_context(run_bot_in_slack(slack, world, folder))
        print("\n".join(running.printed), flush=True)  # noqa: T201 - what a person at a terminal reads
        print(f"\nOpen {slack.page_url}", _HINTS.format(channel=SHOP.name), sep="\n", flush=True)  # noqa: T201 - so too
        await stop.wait()


def main() -> int:
    try:
        asyncio.run(run(int(sys.argv[1]) if len(sys.argv) > 1 else PORT))
    except (NoSlack, SteersmanError) as error:
        print(f"There is no demo in a browser here: {error}", file=sys.stderr)  # noqa: T201 - before there is a log
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
