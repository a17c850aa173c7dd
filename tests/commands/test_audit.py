"""`audit`: its filters, its wording, and a CSV export that is safe from formulas."""

import csv
import io
from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest
from rigs.bots.chat import Answer, Bot, get_labels
from rigs.databases.stores import open_test_store
from rigs.fakes.planning import NOW
from rigs.fakes.process_ledger import ProcessLedger
from rigs.fakes.reading import FakeCluster, make_app_workload, make_reading_bot
from rigs.samples.audit_chains import make_record

from bot.core.ledger import AuditRecord
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.reply import Code, Table

ALICE, BOB = Actor("alice", "alice"), Actor("U2", "bob")


def make_started_record(
    action: str, line: str, *, by: Actor = ALICE, minutes: float = 10, place: Place | None = None
) -> AuditRecord:
    record_place = place or Place("dev", "shop")
    full = f"{line} --cluster {record_place.cluster} -n {record_place.namespace}"
    at = NOW - timedelta(minutes=minutes)
    first = make_record(1, at=at, kind="STARTED", action=action, actor=by, line=full, place=record_place, detail="")
    return first if "myapp" in line else replace(first, diff=())


def make_end_record(of: AuditRecord, kind: str = "DONE", detail: str = "") -> AuditRecord:
    return AuditRecord(of.at + timedelta(seconds=5), kind, of.action, of.actor, "", of.line, of.place, detail)


def make_denied_record(line: str, *, by: Actor = BOB) -> AuditRecord:
    words = "You may not `deploy` in prod/shop."
    return AuditRecord(NOW - timedelta(minutes=1), "DENIED", "", by, "", line, Place("prod", "shop"), words)


async def ask_with_records(
    line: str, *records: AuditRecord, clusters: Sequence[FakeCluster] = (FakeCluster(), FakeCluster("prod"))
) -> Answer:
    return await (await make_bot(*records, clusters=clusters)).says(line)


async def make_bot(
    *records: AuditRecord, clusters: Sequence[FakeCluster] = (FakeCluster(), FakeCluster("prod"))
) -> Bot:
    ledger = ProcessLedger()
    for record in records:
        await ledger.append_record(record)
    return make_reading_bot(*clusters, ledger=ledger)


def list_rows(answer: Answer) -> list[tuple[str, ...]]:
    return [row for part in answer.reply.parts if isinstance(part, Table) for row in part.rows]


def parse_csv(answer: Answer) -> list[list[str]]:
    [code] = [part for part in answer.reply.parts if isinstance(part, Code)]
    assert code.title == "audit.csv"
    return list(csv.reader(io.StringIO(code.text)))


async def test_an_action_is_one_row_from_its_start_to_its_ending_and_the_newest_comes_first() -> None:
    first, second = (
        make_started_record("a1", "deploy myapp v2"),
        make_started_record("a2", "scale myapp 0", by=BOB, minutes=5),
    )

    answer = await ask_with_records("audit", first, make_end_record(first, detail="myapp v2 rolled out"), second)

    assert answer.reply.headline == "2 actions since 2026-11-22 09:00 UTC."
    assert answer.reply.place == "dev, prod"
    assert list_rows(answer) == [
        ("2026-11-23 08:55:00", "@bob", "scale myapp 0", "dev/shop", "under way"),
        ("2026-11-23 08:50:00", "@alice", "deploy myapp v2", "dev/shop", "done: myapp v2 rolled out"),
    ]


async def test_refusals_are_listed_too() -> None:
    answer = await ask_with_records("audit", make_denied_record("deploy myapp v2 to prod"))

    assert answer.reply.headline == "1 refusal since 2026-11-22 09:00 UTC."
    assert list_rows(answer)[0][1:] == (
        "@bob", "deploy myapp v2 to prod", "prod/shop", "refused: You may not `deploy` in prod/shop."
    )  # fmt: skip


@pytest.mark.parametrize(
    ("person", "said"),
    [
        ("nobody", "I know nobody called @nobody"),
        ("Gone", "Nothing was changed or refused by @gone"),
        ("U0NEWCOMER", "Nothing was changed or refused"),
    ],
)
async def test_only_a_real_person_is_said_to_have_done_nothing(person: str, said: str) -> None:
    old_record = make_started_record("a1", "deploy myapp v2", by=Actor("U9", "gone"), minutes=3000)

    answer = await ask_with_records(f"audit @{person}", old_record)

    assert answer.reply.headline.startswith(said)


async def test_empty_audit_suggests_a_next_step() -> None:
    bot = await make_bot(make_started_record("a1", "deploy myapp v2", minutes=3000))

    nothing = await bot.says("audit")
    week = await bot.clicks("The last 7 days")

    assert nothing.reply.headline == (
        "Nothing was changed or refused since 2026-11-22 09:00 UTC, as far as you may see."
    )
    assert len(list_rows(week)) == 1


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("audit", ["a3", "a2", "a1"]),
        ("audit 7d", ["a3", "a2", "a1", "a0"]),
        ("audit today", ["a3", "a2", "a1"]),
        ("audit yesterday", []),
        ("audit 2026-11-19..2026-11-21", ["a0"]),
        ("audit myapp", ["a3", "a1"]),
        ("audit deploy/myapp", ["a3", "a1"]),
        ("audit sts/myapp", []),
        ("audit 7d myapp", ["a3", "a1", "a0"]),
        ("audit myapp 7d", ["a3", "a1", "a0"]),
        ("audit @bob", ["a2"]),
        ("audit @U2", ["a2"]),
        ("audit @alice 7d myapp", ["a3", "a1", "a0"]),
        ("audit in data", ["a2"]),
        ("audit in dev/shop", ["a1"]),
        ("audit on prod -A", ["a3"]),
    ],
)
async def test_filters_are_accepted_in_any_order(line: str, expected: list[str]) -> None:
    records = [
        make_started_record("a0", "deploy myapp v1", minutes=60 * 24 * 3),
        make_started_record("a1", "deploy myapp v2", minutes=60),
        make_started_record("a2", "restart sts/db", by=BOB, minutes=50, place=Place("dev", "data")),
        make_started_record("a3", "scale deploy/myapp 4", minutes=40, place=Place("prod", "shop")),
    ]

    answer = await ask_with_records(line, *records)

    of = {record.line.partition(" --cluster")[0]: record.action for record in records}
    assert [of[row[2]] for row in list_rows(answer)] == expected


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("audit 7d 24h", "Name only one time."),
        ("audit myapp web", "Name only one app."),
        ("audit @bob @carol", "Name only one person."),
        ("audit 2026-11-08..2026-11-01", "it must end after it begins"),
        ("audit 2026-13-45", "is not a valid time: it must be a time such as 24h"),
        ("audit 2027-01-01", "it must begin in the past"),
        ("audit my_app", "is neither a time nor an app"),
    ],
)
async def test_invalid_filter_is_explained(line: str, said: str) -> None:
    assert said in (await ask_with_records(line)).text


async def test_csv_export_has_every_record_in_full() -> None:
    audit_record = make_started_record("a1", "deploy myapp v2")

    answer = await ask_with_records(
        "audit --csv", audit_record, make_end_record(audit_record, detail='say "hi", then\ngo')
    )

    header, first, last = parse_csv(answer)
    assert dict(zip(header, first, strict=True)) == {
        "when": "2026-11-23T08:50:00+00:00",
        "who": "alice",
        "id": "alice",
        "as": "alice",
        "what": "started",
        "line": "deploy myapp v2 --cluster dev -n shop",
        "cluster": "dev",
        "namespace": "shop",
        "detail": "",
        "change": "deployment/myapp\n- image: myapp:v0\n+ image: myapp:v1",
        "action": "a1",
        "audit ids": "audit-1",
        "policy": "demo@1",
    }
    assert last[header.index("detail")] == 'say "hi", then\ngo'


@pytest.mark.parametrize(
    "formula", ["=cmd|'/c calc'!A1", "+1+1", "-2+3", "@SUM(A1)", "\t=1", "\r=1", "\u200b=1", "\x1b[1m=1"]
)
async def test_csv_export_has_no_formula_cell(formula: str) -> None:
    audit_record = make_record(
        1,
        at=NOW - timedelta(minutes=1),
        actor=Actor(formula, formula),
        identity=formula,
        line=formula,
        detail=formula,
        diff=(formula,),
        policy=formula,
        place=Place("dev", "shop"),
    )

    answer = await ask_with_records("audit --csv", audit_record)

    assert not [cell for row in parse_csv(answer) for cell in row if cell.lstrip().startswith(("=", "+", "-", "@"))]
    assert len(parse_csv(answer)) == 2


async def test_long_result_is_counted_and_can_be_narrowed() -> None:
    answer = await ask_with_records("audit", *(make_started_record(f"a{at}", "deploy myapp v2") for at in range(60)))

    assert len(list_rows(answer)) == 50
    assert "The first 50 of 60." in answer.text


async def test_older_actions_come_by_a_button_and_all_of_them_as_a_file() -> None:
    some = [make_started_record(f"a{at}", f"deploy myapp v{at}", by=BOB, minutes=10 + at) for at in range(120)]
    bot = await make_bot(
        *some, *(make_end_record(audit_record) for audit_record in some), make_started_record("b1", "deploy myapp v0")
    )

    pages = [await bot.says("audit 30d @bob myapp")]
    while "Older" in get_labels(pages[-1].reply.buttons()):
        pages.append(await bot.clicks("Older"))
    listed_cells = [row[2] for page in pages for row in list_rows(page)]
    bot.recorder.replies.append(pages[0].reply)
    file = await bot.clicks("All as a file")

    assert [len(list_rows(page)) for page in pages] == [50, 50, 20]
    assert listed_cells == [f"deploy myapp v{at}" for at in range(120)]
    assert len(parse_csv(file)) == 1 + 240


async def test_an_action_that_ended_after_the_time_has_its_outcome() -> None:
    audit_record = make_started_record("a1", "deploy myapp v2", minutes=24 * 60)  # ends five seconds into the next day

    answer = await ask_with_records(
        "audit 2026-11-20..2026-11-22T09:00:03Z",
        audit_record,
        make_end_record(audit_record, detail="myapp v2 rolled out"),
    )

    assert [row[4] for row in list_rows(answer)] == ["done: myapp v2 rolled out"]


async def test_audit_of_an_app_works_without_a_reachable_cluster() -> None:
    """The audit is the bot's own: a cluster that is down keeps nobody from reading it."""
    audit_record = make_started_record("a1", "deploy myapp v2")

    answer = await ask_with_records(
        "audit myapp", audit_record, clusters=[FakeCluster(all_workloads=[make_app_workload()], slow=True)]
    )

    assert len(list_rows(answer)) == 1


@pytest.mark.parametrize("line", ["audit dan", "audit 7d dan", "audit @dan", "audit @Dan myapp"])
async def test_first_part_of_a_name_offers_the_person(line: str) -> None:
    bot = await make_bot(make_denied_record("deploy myapp v2", by=Actor("U7", "dan.obrien+k8s")))

    await bot.says(line)

    assert (await bot.clicks("@dan.obrien+k8s")).reply.headline.startswith("1 refusal by @dan.obrien+k8s")


@pytest.mark.parametrize("new_name", ["zoe@acme.example", "zed"])
async def test_former_name_offers_the_person(tmp_path: Path, new_name: str) -> None:
    async with open_test_store(f"sqlite:///{tmp_path}/audit.db", outbox=False) as store:
        for action, name, minutes in (("a1", "zoe", 20), ("a2", new_name, 10)):
            record = make_started_record(action, "deploy myapp v2", by=Actor("U9", name), minutes=minutes)
            await store.ledger.append_record(record)
        bot = make_reading_bot(FakeCluster(), ledger=store.ledger)

        assert (await bot.says("audit @zoe")).reply.headline == "Whom do you mean by @zoe?"
        assert (await bot.clicks(f"@{new_name}")).reply.headline.startswith(f"2 actions by @{new_name} ")
