"""A burst: everything is acknowledged long before Slack gives up, written down first, and each is there once."""

import asyncio
import os
from collections.abc import Sequence
from pathlib import Path
from random import Random

import pytest
from rigs.databases.stores import create_database, open_test_store
from rigs.slack.receiver_rig import RecordingBackend, make_command_envelope, receive_by_sockets
from rigs.slack.rig import SlackRig

from bot.core.inbox import Inbox, Request

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
BURST = 1_000 if SOAK else 250
ACK_WITHIN = 3.0 if SOAK else 30.0
"""Seconds: Slack's own deadline in the soak, where nothing else runs; elsewhere the figure is only printed."""


class BackendWithInbox(RecordingBackend):
    """A bot whose inbox is a real one."""

    inbox: Inbox

    async def accept(self, *requests: Request) -> Sequence[Request]:
        new = await self.inbox.accept(requests)
        for request in new:
            assert request.id not in self.requests
            self.requests[request.id] = request
        return new


@pytest.mark.parametrize("kind", ["sqlite", pytest.param("postgresql", marks=pytest.mark.postgres)])
async def test_a_burst_of_commands_is_acknowledged_in_time(
    slack: SlackRig, tmp_path: Path, kind: str, capsys: pytest.CaptureFixture[str]
) -> None:
    slack.deliveries.ack_within = ACK_WITHIN
    back, random = BackendWithInbox(), Random(3)  # noqa: S311 - the same case at every run
    async with create_database(kind, tmp_path) as url, open_test_store(url) as store:
        back.inbox = store.inbox
        async with receive_by_sockets(slack, back) as receiver_rig:
            copies = [random.randint(1, 5) for _ in range(BURST)]
            deliveries = await asyncio.gather(
                *(slack.deliveries.send(make_command_envelope(f"pods {n}"), count) for n, count in enumerate(copies))
            )

    took = sorted(delivery.ack_ms for delivery in deliveries)
    p99, slowest = took[int(0.99 * BURST)], took[-1]
    with capsys.disabled():
        print(f"\n{BURST:,} commands at once, {sum(copies):,} envelopes, {kind}:", end=" ")  # noqa: T201 - a figure
        print(f"p99 {p99:.0f} ms, slowest {slowest:.0f} ms")  # noqa: T201 - a figure
    assert [delivery.acks for delivery in deliveries] == copies
    assert sorted(request.text for request in receiver_rig.backend.accepted) == sorted(
        f"pods {n}" for n in range(BURST)
    )
