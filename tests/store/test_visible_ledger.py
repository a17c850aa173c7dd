"""The reader's filter on every ledger: it is part of the query, so a limit counts only what they may see."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.example_store import FAR
from rigs.store_values import ALICE, BOB, NOW, action, record
from rigs.stores import Stores

import commands
from bot.core.command import CommandRegistry
from bot.core.ledger import LedgerReader, Span, State
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.policy.rules import Grant, Role
from bot.core.requests.visible_ledger import VisibleLedger, restrict_ledger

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
        await ledger.note(replace(record("DENIED", ""), at=at, actor=ALICE, place=Place(*place.split("/"))))

    found = await read_as_bob(ledger, clusters, namespaces).records(Span(limit=len(expected) or 1))

    assert [str(line.place) for line in found] == expected


async def test_role_that_reads_nothing_sees_only_own_records(stores: Stores) -> None:
    ledger = stores.of("me").ledger
    for actor in (ALICE, BOB):
        await ledger.note(replace(record("DENIED", ""), actor=actor))

    found = await read_as_bob(ledger, "*", "*", Role("robot", ("deploy",), reads=False)).records()

    assert [line.actor for line in found] == [BOB]


async def test_limit_counts_only_visible_requests(stores: Stores) -> None:
    ledger = stores.of("me").ledger
    for number, namespace in enumerate(("other",) * 5 + ("shop",)):
        waiting = action(f"a{number}", State.PENDING)
        await ledger.begin(replace(waiting, actor=ALICE, expires=FAR, place=Place("dev", namespace)))

    assert [waiting.id for waiting in await read_as_bob(ledger, "dev", "shop").pending(1)] == ["a5"]
