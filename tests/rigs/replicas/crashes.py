"""Inject crashes under load, at a named point or a random moment, and restart after each."""

from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from random import Random
from typing import Final

from rigs.replicas.fleet import Fleet
from rigs.replicas.main import Crash
from rigs.replicas.process import wait_until

_TRIES: Final = 40
_MAX_BACKLOG: Final = 10  # requests without an answer, above which no more are asked


@dataclass(frozen=True)
class CrashCase:
    """One crash: at a point, or so many seconds after the next requests."""

    crash: Crash | None
    seconds: float = 0.0


def draw_cases(
    seed: int, points: Sequence[str], moments: int, latest: int = 1
) -> tuple[list[CrashCase], list[CrashCase]]:
    """Each point before and after, and so many moments, in the order of chance: half for PostgreSQL, half for SQLite.

    Even seeds swap the halves. A point is struck when it is reached, at first or by chance up to the `latest` time.
    """
    rng = Random(seed)  # noqa: S311 - the same cases at every run
    drawn = [
        CrashCase(Crash(point, after=after, nth=rng.randint(1, latest))) for point in points for after in (False, True)
    ]
    drawn += [CrashCase(None, rng.uniform(0.0, 1.0)) for _ in range(moments)]
    rng.shuffle(drawn)
    halves = drawn[::2], drawn[1::2]
    return halves if seed % 2 else (halves[1], halves[0])


async def inject_crashes(
    fleet: Fleet, place: int, cases: Sequence[CrashCase], load: Callable[[CrashCase], Awaitable[None]]
) -> None:
    """Let the replica of a place die once for each case, under load, and start it again."""
    for case in cases:
        replica = fleet.replicas[place]
        if case.crash is not None:
            await replica.arm(case.crash)
        for _ in range(_TRIES):
            await load(case)
            try:
                await replica.ends(case.seconds or 1.0)
            except TimeoutError:
                if case.crash is None:
                    await replica.kill()
            with suppress(TimeoutError):  # more load on a machine that is slow would only feed the backlog
                await wait_until(lambda: not replica.is_alive or fleet.backlog <= _MAX_BACKLOG)  # noqa: B023 - awaited here
            if not replica.is_alive:
                break
        assert not replica.is_alive, f"{case} was never reached"
        await fleet.start(place)
