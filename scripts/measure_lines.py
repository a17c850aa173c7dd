"""Count the lines of a TSV file (a typed line, then the right command) that run or are at most two taps from it.

`PYTHONPATH=.:tests python scripts/measure_lines.py FILE [PERSON]` types each line in the demo's #shop, by default as
bob, and prints the misses. No change is carried out.
"""

import asyncio
import sys
from collections import Counter
from pathlib import Path

from rigs.bots.chat import Bot
from rigs.bots.reached_commands import Reach, measure_line

from bot.cli.chat import open_demo_pipeline
from bot.demo.controllers.delays import FAST
from bot.settings import Settings


async def main(path: Path, person: str = "bob") -> None:
    text = await asyncio.to_thread(path.read_text)
    rows = [line.split("\t")[:2] for line in text.splitlines() if line.strip() and not line.startswith("#")]
    counts: Counter[Reach] = Counter()
    async with open_demo_pipeline(Settings(), FAST) as (pipeline, _):
        bot = Bot(pipeline)
        for typed, meant in rows:
            outcome = await measure_line(bot, typed, meant, by=person)
            counts[outcome.reach] += 1
            if outcome.reach in (Reach.MISSED, Reach.WRONG_CHANGE):
                sys.stdout.write(f"{outcome.reach}: {typed} (meant: {meant}) -> {outcome.shown}\n")
    reached = counts[Reach.RUNS] + counts[Reach.BUTTON] + counts[Reach.FORM]
    sys.stdout.write(f"{reached} of {len(rows)} lines run or are at most two taps from the right command\n")
    sys.stdout.writelines(f"  {reach}: {counts[reach]}\n" for reach in Reach)


if __name__ == "__main__":
    asyncio.run(main(Path(sys.argv[1]), *sys.argv[2:3]))
