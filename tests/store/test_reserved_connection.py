"""Slack waits three seconds for an acknowledgement, so storing a command must not wait behind other work."""

import asyncio
from pathlib import Path

import pytest
from rigs.databases.stores import create_database, open_test_store

from bot.core.inbox import Request
from bot.store.database import MAX_CONNECTIONS


@pytest.mark.parametrize("kind", [pytest.param("postgres", marks=pytest.mark.postgres), "sqlite"])
async def test_a_command_is_accepted_while_other_work_waits_for_connections(kind: str, tmp_path: Path) -> None:
    request, busy, done = Request("r1", "alice", "shop", "pods"), asyncio.Event(), asyncio.Event()
    async with create_database(kind, tmp_path) as url, open_test_store(url) as store, asyncio.TaskGroup() as task_group:

        async def read_slowly() -> None:
            async with store.audit.database.read():
                busy.set()
                await done.wait()

        for _ in range(2 * MAX_CONNECTIONS):
            task_group.create_task(read_slowly())
        await busy.wait()

        accepted = await store.inbox.accept([request])
        done.set()

    assert accepted == (request,)
