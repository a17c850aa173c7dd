"""A secret that an earlier version let into the audit is redacted for the chat; the stored record stays."""

import asyncio
from dataclasses import replace
from datetime import timedelta

from rigs.store_values import record

from bot.app import SystemClock
from bot.cli.audit import run_export
from bot.store.engine import open_store


async def test_an_old_record_is_read_without_its_secret_and_exported_as_it_was_hashed(tmp_path):
    url, exported = f"sqlite:///{tmp_path / 'steersman.db'}", []
    async with open_store(url, owner="me", lease=timedelta(seconds=30), outbox=True, clock=SystemClock()) as store:
        await store.ledger.note(replace(record("DENIED", ""), line="env set myapp PGPASSWORD=sunshine in prod"))

        [shown] = await store.ledger.records()
        await asyncio.to_thread(run_export, url, "", "", exported.append)

    assert shown.line == "env set myapp PGPASSWORD=*** in prod"
    assert "PGPASSWORD=sunshine" in "".join(exported)
