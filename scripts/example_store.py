"""Write a small database of the present format as SQL, before a migration changes that format.

    PYTHONPATH=.:tests .venv/bin/python scripts/example_store.py > tests/store/formats/NUMBER.sql

`tests/store/test_earlier_formats.py` opens it from then on.
"""

import asyncio
import sqlite3
import sys
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from rigs.databases.stores import open_test_store
from rigs.fakes.store_values import ALICE, BOB, MYAPP, NOW, SHOP, action, message, record, request

from bot.core import locks
from bot.core.alerts.incident import AlertFinding, AlertState, AlertSubject, Incident
from bot.core.alerts.settings import AlertRoute, build_put_write
from bot.core.ledger import ActionState, AuditRecord, RevisionOutcome, RevisionRecord
from bot.core.plan import Absent
from bot.core.reply import Button
from bot.core.samples import Counts, SampledHour
from bot.core.schedules import subscriptions
from bot.core.schedules.parser import parse_schedule
from bot.core.severity import Severity
from bot.store.engine import Store

FAR_FUTURE: Final = datetime(2099, 1, 1, tzinfo=UTC)


async def fill_store(store: Store) -> None:
    """Put something of everything into a store: done, under way, waiting, refused."""
    ledger = store.ledger
    await store.inbox.accept([request("r1"), request("r2"), request("r3")])
    await store.inbox.claim(1)
    deploy = replace(
        action("a1", ActionState.EXECUTING, MYAPP, request="r1"), summary="Deploy myapp v2", prior_action_ids=("",)
    )
    started = replace(
        record("STARTED", "a1"), diff=("Deployment myapp", "- v1", "+ v2"), audit_ids=("u1",), policy="p1"
    )
    deploy = await ledger.add_action(deploy, started, [message("Deploying.", "r1")])
    for outgoing in await store.outbox.claim_due(9):
        await store.outbox.mark_posted(outgoing, "1700000000.000100 C1")
    deploy = await ledger.advance_action(deploy, ActionState.FOLLOWING)
    done = replace(deploy, ended=NOW, result="rolled out")
    await ledger.advance_action(done, ActionState.DONE, record("DONE", "a1"), [message("✓ myapp v2 läuft.", "r1")])
    await ledger.add_action(action("a2", ActionState.EXECUTING, MYAPP), record("STARTED", "a2"))
    await ledger.append_record(AuditRecord(NOW, "DENIED", "", BOB, "bob", "scale myapp 0", SHOP, "You may not."))
    await ledger.record_revision(RevisionRecord("uid-1", "myapp-1", RevisionOutcome.ROLLED_OUT, NOW, ALICE, "a1"))
    await ledger.store_buttons((Button("Undo", "undo myapp"),), "r1")
    waiting = replace(action("a3", ActionState.PENDING, MYAPP), expires=FAR_FUTURE, card="r9", approvers="@bob")
    await ledger.add_action(waiting, record("ASKED", "a3"))
    urgent = replace(action("a4", ActionState.EXECUTING, MYAPP), break_glass="The shop is down.")
    urgent = await ledger.add_action(urgent, record("STARTED", "a4"), before=record("BREAK-GLASS", "a4"))
    await ledger.advance_action(urgent, ActionState.DONE, record("DONE", "a4"))
    name = locks.make_lock_id(SHOP, "myapp")
    lock = locks.ChangeLock(name, locks.LockKind.LOCK, SHOP, "myapp", ALICE, "a demo", NOW, FAR_FUTURE, (), ("myapp",))
    await store.locks.apply(locks.build_put_write(lock, Absent()), "a5")
    daily = parse_schedule("daily 09:00 Europe/Berlin")
    digest = subscriptions.Subscription("s1", "C1", ALICE, SHOP, {"namespaces": ["shop"]}, daily, NOW, NOW)
    await store.subscriptions.apply(subscriptions.build_put_write(digest, Absent()), "a6")
    await store.alerts.apply(build_put_write(AlertRoute("r1", SHOP, ALICE, NOW, "C1")), "a7")
    finding = AlertFinding("crash-loop", Severity.CRITICAL, "crashes", "It crashes.", "logs myapp", NOW)
    incident = Incident("1a2b3c", AlertSubject(SHOP, "deploy/myapp"), Severity.CRITICAL, (finding,), NOW, NOW)
    await store.alerts.save_state(AlertState("dev", (incident,), first_observed=NOW), [])
    await store.samples.save_hour(SampledHour("dev", NOW, NOW, 12, {"shop": Counts(3, 1)}))


async def _write_database(path: Path) -> None:
    async with open_test_store(f"sqlite:///{path}") as store:
        await fill_store(store)


if __name__ == "__main__":
    with TemporaryDirectory() as folder:
        file = Path(folder) / "example.db"
        asyncio.run(_write_database(file))
        with closing(sqlite3.connect(file)) as connection:
            sys.stdout.writelines(f"{statement}\n" for statement in connection.iterdump())
