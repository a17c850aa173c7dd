"""The stores that one suite runs on: the memory that is their model, SQLite, PostgreSQL."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.databases.postgres import get_shared_server
from rigs.databases.stores import MemoryStores, SqlStores, Stores, create_database, open_sql_stores

POSTGRES = pytest.param("postgres", marks=pytest.mark.postgres)


@pytest.fixture
async def postgres_url(tmp_path: Path) -> AsyncIterator[str]:
    """For tests that carry the marker `postgres`."""
    async with create_database("postgres", tmp_path) as url:
        yield url


@pytest.fixture
async def sqlite_url(tmp_path: Path) -> AsyncIterator[str]:
    async with create_database("sqlite", tmp_path) as url:
        yield url


@pytest.fixture(params=["sqlite", POSTGRES])
async def url(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[str]:
    """A fresh database of each kind."""
    async with create_database(request.param, tmp_path) as url:
        yield url


@pytest.fixture(params=["sqlite", POSTGRES])
async def new_url(request: pytest.FixtureRequest, sqlite_url: str) -> AsyncIterator[str]:
    """A database of each kind that has no tables yet."""
    if request.param == "sqlite":
        yield sqlite_url
        return
    async with (await get_shared_server()).database(migrated=False) as url:
        yield url


@pytest.fixture
async def sql(url: str) -> AsyncIterator[SqlStores]:
    async with open_sql_stores(url) as stores:
        yield stores


@pytest.fixture(params=["memory", "sqlite", POSTGRES])
async def stores(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[Stores]:
    """One store that several processes see."""
    if request.param == "memory":
        yield MemoryStores()
        return
    async with create_database(request.param, tmp_path) as url, open_sql_stores(url) as sql:
        yield sql
