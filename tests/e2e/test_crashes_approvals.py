"""kill -9 while people decide, before and after every step of a decision: nothing is lost, doubled, or unapproved.

Three replicas on PostgreSQL, and one on SQLite that is started again. 30 cases here; 510 with STEERSMAN_SOAK=1.
"""

import asyncio
import os
from pathlib import Path
from random import Random
from typing import Final

import pytest
from rigs.databases.stores import create_database
from rigs.replicas.approvals import find_unapproved, summarize
from rigs.replicas.approvers import APPS, POLICY, QUORUM, Approvers
from rigs.replicas.crashes import CrashCase, draw_cases, inject_crashes
from rigs.replicas.fleet import Fleet, FleetFactory
from rigs.replicas.random_commands import generate_gated_commands
from rigs.replicas.records import find_inconsistencies, wait_until_quiet
from rigs.samples.audit_chains import verify_chain

from bot.core.ledger import ActionRecord

ROUNDS: Final = range(1, 18 if os.environ.get("STEERSMAN_SOAK") else 2)
"""30 cases each: before and after each of the points, and four moments of chance, shared out between the databases."""

UNGATED: Final = tuple(app for app in APPS if app not in QUORUM)

POINTS: Final = (
    "inbox.accept",
    "ledger.begin pending",  # asked
    "ledger.begin waiting",
    "ledger.begin executing",  # the glass is broken, or nobody need agree
    "ledger.advance pending",  # a vote
    "ledger.advance executing",  # the last vote, or the confirmation
    "writer.send",
    "ledger.advance following",
    "ledger.advance done",
    "ledger.advance denied",
    "ledger.advance cancelled",
    "ledger.advance expired",
    "ledger.review",
)


async def list_undecided_actions(fleet: Fleet) -> list[ActionRecord]:
    """What waits for somebody's decision, when all else has its ending."""
    return [action for action in (await wait_until_quiet(fleet, undecided=True)).actions if action.state.is_undecided]


@pytest.mark.slow
@pytest.mark.timeout(300)
@pytest.mark.parametrize("seed", ROUNDS)
@pytest.mark.parametrize(
    ("kind", "replicas"),
    [pytest.param("postgres", 3, marks=pytest.mark.postgres), pytest.param("sqlite", 1)],
)
async def test_no_decision_is_lost_doubled_or_unapproved_however_it_crashes(
    kind: str, replicas: int, seed: int, fleets: FleetFactory, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    mine = draw_cases(seed, POINTS, 4)[kind == "sqlite"]
    chance = Random(seed)  # noqa: S311 - the same requests at every run
    next_command = generate_gated_commands(chance, APPS)
    async with (
        create_database(kind, tmp_path) as url,
        fleets.of(replicas, url, APPS, seed=seed, policy=POLICY, confirmed=False) as fleet,
    ):
        hands = Approvers(fleet, chance)

        async def die(place: int) -> None:
            async def load(case: CrashCase) -> None:
                for _ in range(2):
                    line, who = next(next_command)
                    fleet.ask(line, by=who, first=place)
                if case.crash and case.crash.point == "ledger.begin waiting":  # seldom by itself
                    for app in UNGATED:
                        fleet.ask(f"scale {app} 3", by="alice", first=place)
                        fleet.ask(f"scale {app} 0", by="alice", first=place)
                if case.crash and case.crash.point == "ledger.review":  # chance may leave nothing to be reviewed
                    break_glass_line = f"restart {chance.choice(tuple(QUORUM))} --break-glass 'they cannot pay'"
                    fleet.ask(break_glass_line, by="alice", first=place)
                    fleet.ask("approvals --review", by="bob", first=place)
                for _ in range(3):
                    await hands.decide(case.crash.point if case.crash else "", first=place)

            await inject_crashes(fleet, place, mine[place::replicas], load)

        async with asyncio.TaskGroup() as lanes:
            for place in range(replicas):
                lanes.create_task(die(place))
        while not await list_undecided_actions(fleet):
            fleet.ask(f"restart {chance.choice(tuple(QUORUM))}", by="alice")
        await fleet.replicas[0].kill()
        await fleet.start(0)
        waiting = await list_undecided_actions(fleet)
        await hands.decide_all()

        records = await wait_until_quiet(fleet)

        assert waiting, "nothing was left to be decided after the last restart"
        assert find_inconsistencies(fleet, records) == []
        assert find_unapproved(hands, records) == []
        assert verify_chain(records.entries).findings == ()
    with capsys.disabled():
        print(f"\n{kind}, seed {seed}: {len(mine)} crashes, {summarize(records)}")  # noqa: T201 - figures of a soak
