"""From typed text to a rendered reply without I/O: pipeline, grammar, policy and renderers over a cluster in memory."""

import io
import time
from collections.abc import AsyncIterator, Callable
from itertools import cycle, islice
from typing import Final

from benchmarks.figures import Figure, Unit, compute_percentile, format_spread
from rich.console import Console
from rigs.fakes.reading import FakeCluster, make_app_workload, make_event, make_pod, make_reading_bot

from bot.console.render import render_message
from bot.core.inbox import Request
from bot.core.outbox import Message
from bot.core.reply import Reply
from bot.slack.render.render import render

COUNT: Final = 3_000
WARM_UP: Final = 100
_NOTE: Final = "In processor time, which is the time on the clock of a machine that does nothing else."
# What people type in a day, typing errors and phones' corrections included.
LINES: Final = (
    "", "myapp", "pods", "pods myapp", "ps", "pods -A", "status myapp", "rollout status myapp", "get svc", "get pods",
    "get pods \u2014namespace shop", "apps in shop", "logs myapp --tail 20", "events", "images", "versions", "whoami",
    "help", "help deploy", "deplyo myapp v2", "status myap", "pods --wied", "pods in shpo", "`status myapp`",
    "rollout history myapp",
)  # fmt: skip


class _RenderingConversation:
    """A conversation that draws each reply. `drawing` are the seconds that it has taken."""

    def __init__(self, draw: Callable[[Reply], str]) -> None:
        self.drawing = 0.0
        self._draw = draw

    async def post(self, message: Message) -> None:
        began = time.thread_time()
        drawn = self._draw(message.reply)
        self.drawing += time.thread_time() - began
        if not drawn.strip():
            raise AssertionError(f"{message.key} was answered with nothing")


def _make_terminal_renderer() -> Callable[[Reply], str]:
    console = Console(file=io.StringIO(), width=100)

    def draw(reply: Reply) -> str:
        with console.capture() as capture:
            console.print(render_message(reply, {}))
        return capture.get()

    return draw


def _render_for_slack(reply: Reply) -> str:
    return str(render(reply).to_payload()["text"])


def _make_cluster() -> FakeCluster:
    apps = [make_app_workload(name) for name in ("myapp", "cart-web", "cart-worker", "search", "mailer", "storefront")]
    pods = [make_pod(f"myapp-fcdc67657-{number:05}") for number in range(3)]
    rows = [(f"myapp-fcdc67657-{number:05}", "1/1", "Running", "0", "3d6h") for number in range(12)]
    services = [(name, "ClusterIP", "10.96.14.7", "<none>", "80/TCP", "47d") for name in ("myapp", "cart", "search")]
    return FakeCluster(
        all_workloads=apps,
        all_pods=pods,
        tables={("pods", "shop"): rows, ("services", "shop"): services, ("pods", "data"): rows[:2]},
        columns={
            "pods": ("Name", "Ready", "Status", "Restarts", "Age"),
            "services": ("Name", "Type", "Cluster-IP", "External-IP", "Port(s)", "Age"),
        },
        all_events=[make_event("Pulled", f"myapp-fcdc67657-{number:05}") for number in range(8)],
        log="\n".join(f"2026-11-23 09:00:{number:02} INFO GET /api/items 200 {number} ms" for number in range(20)),
    )


async def measure() -> AsyncIterator[Figure]:
    what = "text → parsed → authorised → {}, without I/O, p99"
    unit = Unit.MILLISECONDS
    slack, answered, _ = await _time_lines(_render_for_slack)
    drawn, _, slowest = await _time_lines(_make_terminal_renderer())
    yield Figure(
        what.format("answered"),
        unit,
        compute_percentile(answered, 99),
        None,
        f"{COUNT:,} lines; {format_spread(answered, unit)}",
    )
    yield Figure(
        what.format("blocks for Slack"), unit, compute_percentile(slack, 99), 0.003, format_spread(slack, unit)
    )
    yield Figure(
        what.format("drawn at a terminal"),
        unit,
        compute_percentile(drawn, 99),
        0.003,
        f"{format_spread(drawn, unit)} (`{slowest}`)",
        _NOTE,
    )


async def _time_lines(draw: Callable[[Reply], str]) -> tuple[list[float], list[float], str]:
    """The seconds of each line with its drawing and without, and the slowest line."""
    pipeline, screen = make_reading_bot(_make_cluster()).pipeline, _RenderingConversation(draw)
    total_times: list[float] = []
    answered: list[float] = []
    slowest = (0.0, "")
    for number, line in enumerate(islice(cycle(LINES), WARM_UP + COUNT)):
        screen.drawing = 0.0
        began = time.thread_time()
        await pipeline.handle(Request(f"r{number}", "alice", "shop", line), screen)
        taken = time.thread_time() - began
        if number >= WARM_UP:
            total_times.append(taken)
            answered.append(taken - screen.drawing)
            slowest = max(slowest, (taken, line))
    return total_times, answered, slowest[1]
