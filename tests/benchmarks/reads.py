"""What people ask most, of the connected bot and of kubectl: the same reads of the same cluster in the same run."""

import statistics
from collections.abc import AsyncIterator, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from benchmarks import kubectl
from benchmarks.chats import connect_user
from benchmarks.figures import Figure, Unit
from benchmarks.server import run_server

ROUNDS: Final = 9
BUDGET: Final = 0.25
# A line for the bot, and the line for kubectl that asks the cluster the same.
PAIRS: Final = (
    ("pods", "get pods -n shop"),
    ("get deploy", "get deployments -n shop"),
    ("get svc -A", "get services -A"),
    ("status myapp", "rollout status deployment/myapp -n shop"),
    ("rollout history myapp", "rollout history deployment/myapp -n shop"),
    ("show deploy/myapp", "describe deployment/myapp -n shop"),
    ("logs myapp --tail 50", "logs deployment/myapp -n shop --tail 50"),
    ("nodes", "get nodes"),
    ("top", "top pods -n shop"),
)


async def measure() -> AsyncIterator[Figure]:
    if not kubectl.is_installed():
        what = "a read command end to end, against kubectl"
        yield Figure(what, Unit.RATIO, None, BUDGET, "there is no kubectl on this machine to compare with")
        return
    async with run_server("world") as folder:
        async for figure in compare_with_kubectl(folder, ("dev", "prod")):
            yield figure


async def compare_with_kubectl(
    folder: Path,
    clusters: tuple[str, ...],
    binary: str = "",
    *,
    on: str = "",
    pairs: Sequence[tuple[str, str]] = PAIRS,
    budget: float | None = BUDGET,
) -> AsyncIterator[Figure]:
    """The bot and kubectl at the kubeconfigs `bot` and `alice` of a folder; `on` names the cluster in the table."""
    async with connect_user(folder / "bot", *clusters) as alice:
        with TemporaryDirectory(prefix="steersman-bench-") as home:
            other = kubectl.Kubectl(folder / "alice", Path(home), binary)
            note = f"The bot is connected, kubectl ({other.version}) starts anew. Medians of {ROUNDS}."
            for line, kubectl_line in pairs:
                bot_times, kubectl_times = [], []
                for _ in range(ROUNDS + 1):
                    bot_times.append((await alice.send_line(line)).last)
                    kubectl_times.append(other.time_command(kubectl_line).wall)
                # The first round only warms up: connections and decoded workloads here, discovery there.
                mine, its = statistics.median(bot_times[1:]), statistics.median(kubectl_times[1:])
                detail = f"{Unit.MILLISECONDS.show(mine)} against {Unit.MILLISECONDS.show(its)}"
                detail += f"; the first time {Unit.MILLISECONDS.show(bot_times[0])}"
                what = f"{on}`{line}` / `kubectl {kubectl_line}`"
                yield Figure(what, Unit.RATIO, mine / its, budget, detail, note)
