"""From a reply to what Slack is sent: ordinary messages, and the fullest that a command gives."""

import time
from collections.abc import AsyncIterator
from itertools import cycle, islice
from typing import Final

from benchmarks.figures import Figure, Unit, compute_percentile, format_spread
from rigs.slack.samples import SAMPLES

from bot.core.listing import ROWS
from bot.core.reply import Code, Note, Reply, Table
from bot.slack.render.render import render

COUNT: Final = 4_000
_LOG: Final = "\n".join(f"2026-11-23 09:00:{n % 60:02} INFO GET /api/items?page={n} 200 {n} ms" for n in range(220))
_PODS: Final = tuple((f"shop-web-fcdc67657-{n:05}", "1/1", "Running", str(n), "3d6h") for n in range(ROWS))
FULLEST: Final = (
    Reply("220 lines of pod myapp-fcdc67657-2vxkp.", parts=(Code(_LOG), Note("Hidden.")), place="prod/shop"),
    Reply("50 pods.", parts=(Table(("Name", "Ready", "Status", "Restarts", "Age"), _PODS, 213),), place="prod/shop"),
)


async def measure() -> AsyncIterator[Figure]:
    taken = []
    for reply in islice(cycle((*SAMPLES.values(), *FULLEST)), COUNT):
        began = time.thread_time()
        render(reply).to_payload()
        taken.append(time.thread_time() - began)
    unit = Unit.MILLISECONDS
    note = "In processor time; a table of fifty rows and a log that does not fit (its file included) are among them."
    yield Figure(
        "reply → blocks for Slack, p99", unit, compute_percentile(taken, 99), 0.003, format_spread(taken, unit), note
    )
