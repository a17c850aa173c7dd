"""A day of simulated life of 200 apps: every fault that lasts is told, nothing else is, in few messages.

A week of it with STEERSMAN_SOAK=1.
"""

import os

import pytest
from rigs.clusters.simulated_life import SimulatedLife

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
DAYS = 7 if SOAK else 1
FEW = 20


@pytest.mark.timeout(3600 if SOAK else 600)
def test_only_lasting_faults_are_reported_and_none_is_missed() -> None:
    life = SimulatedLife(seed=15, apps=200)
    a_day = []
    for _ in range(DAYS):
        before = len(life.messages)
        life.simulate_day()
        a_day.append(len(life.messages) - before)

    assert life.find_missed_faults() == []
    assert life.find_false_alarms() == []
    assert max(a_day) < FEW
