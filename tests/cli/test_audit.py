"""`steersman audit verify | export | key`, as an auditor types them, on what a bot has really done."""

import asyncio
import json
import sqlite3
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, closing
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from click.testing import CliRunner, Result
from rigs.samples.audit_chains import make_record

from bot import signing
from bot.__main__ import cli
from bot.core.audit.checkpoints import Checkpointer, parse_checkpoints
from bot.core.audit.hash_chain import GENESIS, compute_record_hash
from bot.core.codec import decode
from bot.core.ledger import AuditRecord
from bot.runtime.wiring import SystemClock
from bot.store.engine import Store, open_store


def run_audit_cli(database: Path | str, *words: str) -> Result:
    url = database if isinstance(database, str) else f"sqlite:///{database}"
    return CliRunner(env={"STEERSMAN_DATABASE_URL": url}).invoke(cli, ["audit", *words])


@asynccontextmanager
async def open_as_bot(database: Path | str) -> AsyncIterator[Store]:
    """A process that has the database, as a bot does."""
    url = database if isinstance(database, str) else f"sqlite:///{database}"
    lease = timedelta(seconds=15)
    async with open_store(url, owner="bot", lease=lease, outbox=False, clock=SystemClock()) as store:
        yield store


async def simulate_bot_run(database: Path | str, key: Path, log: Path, records: int) -> None:
    """A life of the bot: some records, and a checkpoint at its end."""

    def emit(line: str) -> None:
        with log.open("a") as out:
            out.write(f"something else\n{line}\n")

    def broke(location: str, error: Exception) -> None:
        raise AssertionError(location) from error

    clock = SystemClock()
    async with (
        open_as_bot(database) as store,
        Checkpointer(store.audit.read_head, signing.load_signer(key), emit, clock, broke).run_in_background(),
    ):
        for number in range(1, records + 1):
            await store.ledger.append_record(make_record(number))


class AuditFixture:
    """A database with 13 records, 10 of them under a signed checkpoint."""

    def __init__(self, folder: Path) -> None:
        self.database = folder / "state" / "steersman.db"
        self.key, self.public, self.log = folder / "key.pem", folder / "key.pub", folder / "stdout"
        self.public.write_text(run_audit_cli("", "key", "--new", str(self.key)).output)
        asyncio.run(simulate_bot_run(self.database, self.key, self.log, 7))
        asyncio.run(simulate_bot_run(self.database, self.key, self.log, 3))
        asyncio.run(self.append_records(3))

    async def append_records(self, count: int) -> None:
        async with open_as_bot(self.database) as store:
            for number in range(count):
                await store.ledger.append_record(make_record(number))

    def verify(self, *words: str) -> Result:
        return run_audit_cli(self.database, "verify", *words)

    @property
    def sealed(self) -> tuple[str, ...]:
        return ("--checkpoints", str(self.log), "--public-key", str(self.public))


@pytest.fixture
def audit_fixture(tmp_path: Path) -> AuditFixture:
    return AuditFixture(tmp_path)


def test_a_whole_audit_is_proved_up_to_the_last_checkpoint(audit_fixture: AuditFixture) -> None:
    result = audit_fixture.verify(*audit_fixture.sealed)

    assert result.exit_code == 0, result.stderr
    assert result.output == (
        "13 records, and each fits the chain.\n"
        "Up to record 10 of 2026-11-24 10:03 UTC this is proved by checkpoint 2; "
        "the 3 after it only by the chain itself.\n"
    )


def test_a_changed_record_ends_with_1_and_says_where_the_proof_ends(audit_fixture: AuditFixture) -> None:
    with closing(sqlite3.connect(audit_fixture.database)) as file:
        file.executescript("DROP TRIGGER audit_no_update; UPDATE audit SET actor = 'U9' WHERE seq = 9")

    result = audit_fixture.verify(*audit_fixture.sealed)

    assert result.exit_code == 1
    assert result.output == (
        "1 finding in 13 records:\n"
        "  Record 9 has an invalid format: it was overwritten.\n"
        "Up to record 7 of 2026-11-24 10:07 UTC this is proved by checkpoint 1.\n"
    )


def test_verify_warns_when_there_are_no_checkpoints(audit_fixture: AuditFixture) -> None:
    result = audit_fixture.verify()

    assert result.exit_code == 0
    assert "No checkpoint was given" in result.output


def test_the_wrong_key_is_no_proof_of_tampering(audit_fixture: AuditFixture, tmp_path: Path) -> None:
    other = tmp_path / "other.pub"
    other.write_text(run_audit_cli("", "key", "--new", str(tmp_path / "other.pem")).output)

    result = audit_fixture.verify("--checkpoints", str(audit_fixture.log), "--public-key", str(other))

    assert result.exit_code == 2
    assert result.stderr.startswith("None of the 2 checkpoints is signed by this key.\n")


def test_forged_checkpoint_is_a_finding(audit_fixture: AuditFixture) -> None:
    first, *_ = parse_checkpoints(audit_fixture.log.read_text().splitlines())
    forged = f'{{"checkpoint":{{"seq":13,"hash":"{first.hash}","at":"{first.at.isoformat()}","signature":"00"}}}}\n'
    with audit_fixture.log.open("a") as log:
        log.write(forged)

    result = audit_fixture.verify(*audit_fixture.sealed)

    assert result.exit_code == 1
    assert "Checkpoint 3 is not signed by this key, so it proves nothing." in result.output
    assert "Up to record 10" in result.output


@pytest.mark.parametrize(
    ("written", "said"),
    [
        ("nothing of that kind\n", "holds no checkpoint."),
        ('{"checkpoint":{"seq":1}}\n', "Line 1 is a checkpoint that cannot be read."),
    ],
)
def test_invalid_checkpoint_log_gives_a_clear_error(
    audit_fixture: AuditFixture, tmp_path: Path, written: str, said: str
) -> None:
    (tmp_path / "log").write_text(written)

    result = audit_fixture.verify("--checkpoints", str(tmp_path / "log"))

    assert result.exit_code == 2
    assert said in result.stderr


def test_missing_database_gives_a_clear_error(tmp_path: Path) -> None:
    for words in (("verify",), ("export",)):
        result = run_audit_cli(tmp_path / "none.db", *words)

        assert result.exit_code == 2
        assert "There is no database at" in result.stderr
    assert list(tmp_path.iterdir()) == []


def test_an_empty_audit_says_so(tmp_path: Path) -> None:
    async def start() -> None:
        async with open_as_bot(tmp_path / "new.db"):
            pass

    asyncio.run(start())

    checked, exported = run_audit_cli(tmp_path / "new.db", "verify"), run_audit_cli(tmp_path / "new.db", "export")

    assert (checked.exit_code, checked.output) == (0, "There is no record yet.\n")
    assert (exported.exit_code, exported.stdout) == (0, "")
    assert exported.stderr == "There is no record of that time.\n"


def test_export_has_one_verifiable_line_per_record(audit_fixture: AuditFixture) -> None:
    result = run_audit_cli(audit_fixture.database, "export")

    lines = [json.loads(line) for line in result.stdout.splitlines()]
    assert [line["seq"] for line in lines] == list(range(1, 14))
    previous = GENESIS
    for line in lines:
        previous = compute_record_hash(previous, line["seq"], decode(AuditRecord, line["record"]))
        assert line["hash"] == previous


def test_export_of_a_time_range_has_only_that_range(audit_fixture: AuditFixture) -> None:
    result = run_audit_cli(
        audit_fixture.database, "export", "--since", "2026-11-24T10:03Z", "--until", "2026-11-24T10:06Z"
    )

    times = [datetime.fromisoformat(json.loads(line)["record"]["at"]) for line in result.stdout.splitlines()]
    assert {at.minute for at in times} == {3, 4, 5}
    assert all(at.tzinfo == UTC for at in times)


def test_invalid_time_gives_a_clear_error(audit_fixture: AuditFixture) -> None:
    result = run_audit_cli(audit_fixture.database, "export", "--since", "soon")

    assert result.exit_code == 2
    assert result.stderr.startswith("--since cannot be `soon`: it must be a time such as 24h")


def test_audit_is_readable_while_the_bot_runs(audit_fixture: AuditFixture) -> None:
    async def run_alongside_bot() -> tuple[Result, Result]:
        async with open_as_bot(audit_fixture.database) as store:
            await store.ledger.append_record(make_record(99))
            return (
                await asyncio.to_thread(audit_fixture.verify, *audit_fixture.sealed),
                await asyncio.to_thread(run_audit_cli, audit_fixture.database, "export"),
            )

    verified, exported = asyncio.run(run_alongside_bot())

    assert verified.exit_code == 0, verified.output
    assert len(exported.stdout.splitlines()) == 14


def test_the_public_half_of_a_key_is_printed_again(audit_fixture: AuditFixture) -> None:
    assert run_audit_cli("", "key", str(audit_fixture.key)).output == audit_fixture.public.read_text()


@pytest.mark.postgres
async def test_audit_commands_work_on_postgresql(tmp_path: Path) -> None:
    from rigs.databases.postgres import get_shared_server

    key, log = tmp_path / "key.pem", tmp_path / "stdout"
    (tmp_path / "key.pub").write_text(signing.create_key(key))
    server = await get_shared_server()
    async with server.database() as url:
        await simulate_bot_run(url, key, log, 9)
        sealed = ("--checkpoints", str(log), "--public-key", str(tmp_path / "key.pub"))
        intact_result = await asyncio.to_thread(run_audit_cli, url, "verify", *sealed)
        exported = await asyncio.to_thread(run_audit_cli, url, "export")
        name = url.rpartition("/")[2]
        await server.sql("DROP TRIGGER audit_append_only ON audit", name)
        await server.sql("DELETE FROM audit WHERE seq = 4", name)
        changed = await asyncio.to_thread(run_audit_cli, url, "verify", *sealed)

    assert (intact_result.exit_code, intact_result.output.splitlines()[0]) == (0, "9 records, and each fits the chain.")
    assert len(exported.stdout.splitlines()) == 9
    assert changed.exit_code == 1
    assert "Record 4 is missing." in changed.output
