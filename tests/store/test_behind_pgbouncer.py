"""Behind a real PgBouncer: what the pooler says itself, or for a server that is away, is told in a sentence."""

import pytest
from rigs.databases.pgbouncer import needs_pgbouncer, run_pgbouncer
from rigs.databases.postgres import get_shared_server, run_own_server
from rigs.databases.stores import open_test_store
from rigs.fakes.store_values import record

from bot.core.errors import StoreUnavailable

pytestmark = [pytest.mark.postgres, needs_pgbouncer]


async def test_server_outage_behind_the_pooler_is_reported_and_recovered_from() -> None:
    with run_own_server() as server, run_pgbouncer(server, query_wait_timeout=1) as front:
        async with open_test_store(front.url()) as store:
            await store.ledger.append_record(record("BEFORE"))
            server.stop()
            for _ in range(3):  # the connection that breaks, the wait for a server, the refusal of a new client
                with pytest.raises(StoreUnavailable, match=r"cannot be reached|is shutting down") as away:
                    await store.ledger.append_record(record("LOST"))
                assert "goes on when" in away.value.hint
            server.start()
            while True:
                try:
                    await store.ledger.append_record(record("AFTER"))
                    break
                except StoreUnavailable:
                    continue

            assert [line.kind for line in await store.ledger.list_records()] == ["BEFORE", "AFTER"]


@pytest.mark.parametrize(
    ("settings", "database", "sentence", "cure"),
    [
        ({"pool_mode": "statement"}, "postgres", "pooler without transactions", "pool_mode = transaction"),
        ({"max_client_conn": 0}, "postgres", "has no connection left", "max_client_conn"),
        ({}, "nothere", "does not exist", "createdb"),
    ],
)
async def test_pooler_refusal_is_reported(settings: dict[str, object], database: str, sentence: str, cure: str) -> None:
    with (
        run_pgbouncer(await get_shared_server(), **settings) as front,
        pytest.raises(StoreUnavailable, match=sentence) as refused,
    ):
        async with open_test_store(front.url(database)):
            pass

    assert cure in refused.value.hint


async def test_wrong_password_is_reported_behind_the_pooler() -> None:
    with run_pgbouncer(await get_shared_server()) as front, pytest.raises(StoreUnavailable, match="refuses the login"):
        async with open_test_store(front.url().replace(front.password, "wrong")):
            pass
