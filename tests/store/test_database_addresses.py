"""A bad database address is refused with a message and a fix, and its password is never shown."""

import sys
from typing import Final

import pytest
from rigs.databases.postgres import get_shared_server
from rigs.databases.stores import open_test_store

from bot.core.errors import StoreUnavailable

PASSWORD: Final = "hunter2"


async def catch_open_error(url: str) -> StoreUnavailable:
    with pytest.raises(StoreUnavailable) as refused:
        async with open_test_store(url, within=3):
            pass
    assert refused.value.message.endswith(".")
    assert PASSWORD not in format_error_chain(refused.value)
    return refused.value


def format_error_chain(error: BaseException | None) -> str:
    """All that an error and those it came from say, as a log would have it."""
    texts = []
    while error is not None:
        texts += [str(error), repr(error), str(getattr(error, "hint", ""))]
        error = error.__cause__ or error.__context__
    return "\n".join(texts)


@pytest.mark.parametrize(
    ("url", "sentence", "cure"),
    [
        (f"hm:{PASSWORD}", "cannot be read", "It looks like"),
        (f"postgresql://me:{PASSWORD}@host:port/db", "cannot be read", "It looks like"),
        (f"mysql://me:{PASSWORD}@host/db", "SQLite or PostgreSQL, not in mysql", "It looks like"),
        ("sqlite://", "names no file", "sqlite:////folder/file.db"),
        ("sqlite:////dev/null/x.db", "/dev/null/x.db cannot be opened", "STEERSMAN_DATABASE_URL"),
        ("sqlite:////sys/steersman/x.db", "/sys/steersman/x.db cannot be written", "rights"),
        (f"postgresql://me:{PASSWORD}@127.0.0.1:1/db", "db on 127.0.0.1 has no server", "Start the server"),
        (
            f"postgresql://me:{PASSWORD}@nowhere.invalid/db",
            "host whose name cannot be resolved",
            "STEERSMAN_DATABASE_URL",
        ),
    ],
)
async def test_unreachable_address_is_reported(url: str, sentence: str, cure: str) -> None:
    error = await catch_open_error(url)

    assert sentence in error.message
    assert cure in error.hint


async def test_postgresql_without_its_driver_says_what_to_install(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "psycopg", None)

    error = await catch_open_error(f"postgresql://me:{PASSWORD}@127.0.0.1/db")

    assert "driver that is not installed" in error.message
    assert "steersman[postgres]" in error.hint


@pytest.mark.postgres
async def test_refused_login_is_reported(postgres_url: str) -> None:
    server = await get_shared_server()

    for wrong in (postgres_url.replace(server.password, PASSWORD), postgres_url.replace("//steersman:", "//nobody:")):
        error = await catch_open_error(wrong)
        assert "refuses the login" in error.message
        assert "user and the password" in error.hint


@pytest.mark.postgres
async def test_missing_database_is_reported() -> None:
    error = await catch_open_error((await get_shared_server()).url("nothere"))

    assert "nothere on 127.0.0.1 does not exist" in error.message
    assert "createdb" in error.hint


@pytest.mark.postgres
async def test_missing_right_to_create_tables_is_reported() -> None:
    server = await get_shared_server()
    async with server.database(migrated=False) as url:
        guest = f"guest_of_{url.rpartition('/')[2]}"
        await server.sql(f"CREATE ROLE {guest} LOGIN PASSWORD '{server.password}'")
        try:
            error = await catch_open_error(url.replace("//steersman:", f"//{guest}:"))
        finally:
            await server.sql(f"DROP ROLE {guest}")

    assert "refuses what Steersman needs to do" in error.message
    assert "CREATE" in error.hint


async def test_reader_reports_a_database_that_does_not_exist_yet(sqlite_url: str) -> None:
    with pytest.raises(StoreUnavailable, match="There is no database at") as refused:
        async with open_test_store(sqlite_url, readonly=True):
            pass

    assert "first starts" in refused.value.hint


@pytest.mark.postgres
async def test_a_reader_of_an_empty_database_makes_nothing_in_it() -> None:
    async with (await get_shared_server()).database(migrated=False) as url:
        with pytest.raises(StoreUnavailable, match="has no tables of this version yet") as refused:
            async with open_test_store(url, readonly=True):
                pass

        assert "Start Steersman once" in refused.value.hint
        tables = "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'"
        assert await (await get_shared_server()).sql(tables, url.rpartition("/")[2]) == [(0,)]
