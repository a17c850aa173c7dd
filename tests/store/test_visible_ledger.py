"""The reader's filter on every ledger: it is part of the query, so a limit counts only what they may see."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.databases.stores import Stores
from rigs.fakes.store_values import ALICE, BOB, NOW, action, record

import commands
from bot.core.command import CommandRegistry
from bot.core.ledger import ActionState, AuditQuery, LedgerReader
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.policy.rules import Grant, Role
from bot.core.requests.visible_ledger import VisibleLedger, restrict_ledger
from scripts.example_store import FAR_FUTURE

REGISTRY = CommandRegistry.of(commands)
VIEWER = Role("viewer")
PLACES = ("dev/shop", "dev/team-a", "dev/team-b", "dev/", "d_v/shop", "prod/shop", "/", "dev/other", "dev/other")


def read_as_bob(ledger: LedgerReader, clusters: str, namespaces: str, role: Role = VIEWER) -> VisibleLedger:
    grant = Grant((BOB.id,), role.name, (clusters,), (namespaces,))
    return restrict_ledger(ledger, Policy("test", (), (), (role,), (grant,)), BOB, REGISTRY)


@pytest.mark.parametrize(
    ("clusters", "namespaces", "expected"),
    [
        ("dev", "shop", ["dev/shop"]),
        ("dev", "team-*", ["dev/team-a", "dev/team-b"]),
        ("*", "shop", ["dev/shop", "d_v/shop", "prod/shop"]),
        ("d_*", "*", ["d_v/shop"]),
        ("staging", "*", []),
    ],
)
async def test_limit_counts_only_visible_records(
    stores: Stores, clusters: str, namespaces: str, expected: list[str]
) -> None:
    ledger = stores.of("me").ledger
    for minute, place in enumerate(PLACES):
        at = NOW + timedelta(minutes=minute)
        await ledger.append_record(replace(record("DENIED", ""), at=at, actor=ALICE, place=Place(*place.split("/"))))

    audit_records = await read_as_bob(ledger, clusters, namespaces).list_records(AuditQuery(limit=len(expected) or 1))

    assert [str(line.place) for line in audit_records] == expected


async def test_role_that_reads_nothing_sees_only_own_records(stores: Stores) -> None:
    ledger = stores.of("me").ledger
    for actor in (ALICE, BOB):
        await ledger.append_record(replace(record("DENIED", ""), actor=actor))

    audit_records = await read_as_bob(ledger, "*", "*", Role("robot", ("deploy",), reads=False)).list_records()

    assert [line.actor for line in audit_records] == [BOB]


async def test_limit_counts_only_visible_requests(stores: Stores) -> None:
    ledger = stores.of("me").ledger
    for number, namespace in enumerate(("other",) * 5 + ("shop",)):
        waiting = action(f"a{number}", ActionState.PENDING)
        await ledger.add_action(replace(waiting, actor=ALICE, expires=FAR_FUTURE, place=Place("dev", namespace)))

    assert [waiting.id for waiting in await read_as_bob(ledger, "dev", "shop").list_pending(1)] == ["a5"]
