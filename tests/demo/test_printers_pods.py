"""The demo prints pods as a real API server does (`tests/realcluster/test_pod_rows.py` asks one the same)."""

from datetime import UTC, datetime

import pytest
from rigs.samples.pod_statuses import PODS, PodCase

from bot.demo.printers import get_printer

NOW = datetime(2026, 1, 1, 1, tzinfo=UTC)


@pytest.mark.parametrize("pod", PODS, ids=[pod.title for pod in PODS])
def test_a_pod_is_printed_as_a_real_server_prints_it(pod: PodCase) -> None:
    printed = get_printer("pods").build_cells({**pod.manifest("a", "shop"), "status": pod.status}, NOW)

    assert tuple(printed[1:4]) == pod.cells


def test_deleted_pod_shows_terminating_unless_it_has_ended() -> None:
    runs, ended = PODS[0], next(pod for pod in PODS if pod.phase == "Failed")

    words = []
    for pod in (runs, ended):
        manifest = {**pod.manifest("a", "shop"), "status": pod.status}
        manifest["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
        words.append(get_printer("pods").build_cells(manifest, NOW)[2])

    assert words == ["Terminating", "Evicted"]
