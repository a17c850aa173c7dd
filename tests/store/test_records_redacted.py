"""A secret that an earlier version let into the audit is redacted for the chat; the stored record stays."""

import asyncio
from dataclasses import replace
from datetime import timedelta

from rigs.fakes.store_values import ALICE, action, record

import commands
from bot.cli.audit import run_export
from bot.core.command import CommandRegistry
from bot.core.policy.engine import Policy
from bot.core.requests.visible_ledger import restrict_ledger
from bot.runtime.wiring import SystemClock
from bot.store.engine import open_store


async def test_an_old_record_is_read_without_its_secret_and_exported_as_it_was_hashed(tmp_path):
    url, exported = f"sqlite:///{tmp_path / 'steersman.db'}", []
    async with open_store(url, owner="me", lease=timedelta(seconds=30), outbox=True, clock=SystemClock()) as store:
        await store.ledger.append_record(
            replace(record("DENIED", ""), line="env set myapp PGPASSWORD=sunshine in prod")
        )

        [audit_record] = await store.ledger.list_records()
        await asyncio.to_thread(run_export, url, "", "", exported.append)

    assert audit_record.line == "env set myapp PGPASSWORD=*** in prod"
    assert "PGPASSWORD=sunshine" in "".join(exported)


async def test_an_old_action_is_shown_without_its_secret_and_keeps_its_line_for_planning(tmp_path):
    url = f"sqlite:///{tmp_path / 'steersman.db'}"
    old = replace(action(), line="env set myapp PGPASSWORD=sunshine", summary="Set PGPASSWORD=sunshine in myapp")
    async with open_store(url, owner="me", lease=timedelta(seconds=30), outbox=True, clock=SystemClock()) as store:
        await store.ledger.add_action(old)
        visible = restrict_ledger(store.ledger, Policy("test", (), (), (), ()), ALICE, CommandRegistry.of(commands))

        action_record, stored = await visible.get_action(old.id), await store.ledger.get_action(old.id)

    assert (action_record.line, action_record.summary) == (
        "env set myapp PGPASSWORD=***",
        "Set PGPASSWORD=*** in myapp",
    )
    assert (stored.line, stored.summary) == (old.line, action_record.summary)
