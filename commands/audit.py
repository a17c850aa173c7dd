"""`audit`: all requests and their results, at the places that a person may see."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Annotated, Final, TypeAlias

from bot.core.args import KIND_WORDS, AppRef, Arg, Opt, WidePlaceArgs
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.errors import NotFound, UsageError
from bot.core.ledger import Record, Span
from bot.core.listing import ROWS, counted, listing
from bot.core.objects.limited_roles import note_limited_clusters
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.reply import Button, Buttons, Code, Note, Part, Reply
from bot.core.text.sheet import sheet
from bot.core.text.time_range import HOW, TimeRange, period
from bot.core.text.tokenizer import short

_USUAL: Final = "24h"
_MOST_READ: Final = 10_000
_STARTED: Final = "STARTED"
_APPROVED: Final = "APPROVED"
_GLASS: Final = "BREAK-GLASS"
_ON_THE_WAY: Final = (_STARTED, _APPROVED, _GLASS, "ASKED", "NOT NOW", "REVIEWED", "EVICTING", "STOP")
_DENIED: Final = "DENIED"
_DECISIONS: Final = {_APPROVED: "approved", _DENIED: "denied", "REVIEWED": "reviewed", "STOP": "stopped"}
_TIMELY: Final = re.compile(r"\d{4}-\d|.*\.\.")
# A spreadsheet runs what begins with one of these (CWE-1236), some also behind blanks.
_EXACT: Final = "%Y-%m-%dT%H:%M:%S.%fZ"
_COLUMNS: Final = (
    *("when", "who", "id", "as", "what", "line", "cluster", "namespace"),
    *("detail", "change", "action", "audit ids", "policy"),
)


class AuditArgs(WidePlaceArgs):
    """Show who asked for what and what became of it, refusals included, everywhere that you may see."""

    words: Annotated[
        tuple[str, ...],
        Arg(help=f"since when ({HOW}), an app, a @person", metavar="range, app or @person"),
    ] = ()
    csv: Annotated[bool, Opt(help="every record in full, for a spreadsheet")] = False


_Row: TypeAlias = tuple[datetime, tuple[str, ...]]
"""When, and the cells of the table."""


@dataclass(frozen=True, slots=True)
class _Affair:
    """The records of one action, oldest first, or a single refusal that never became an action."""

    records: tuple[Record, ...]
    requester: Actor

    @property
    def refused(self) -> bool:
        return _is_refusal(self.records[0])

    def rows(self, person: str) -> Iterator[_Row]:
        """Return the row of the request and its outcome. Filtered by person: their own request, or their decisions."""
        first = self.records[0]
        line = first.line.rpartition(" --cluster ")[0] or first.line
        if not person or _is(self.requester, person):
            yield first.at, (_when(first), f"@{self.requester.name}", line, str(first.place), self._outcome())
            return
        for record in self.records:
            if _decides(record) and _is(record.actor, person):
                what = f"{_DECISIONS[record.kind]} @{self.requester.name}'s {line}"
                cells = (_when(record), f"@{record.actor.name}", what, str(record.place), self._outcome())
                yield record.at, cells

    def _outcome(self) -> str:
        """What became of it, and who agreed."""
        agreed = " and ".join(f"@{record.actor.name}" for record in self.records if record.kind == _APPROVED)
        glass = "break-glass · " if any(record.kind == _GLASS for record in self.records) else ""
        return f"{glass}{self._became()}{f' · approved by {agreed}' if agreed else ''}"

    def _became(self) -> str:
        if self.refused:
            return f"refused: {self.records[-1].detail}"
        ended = [record for record in self.records if record.kind not in _ON_THE_WAY]
        if not ended:
            return "under way" if any(record.kind == _STARTED for record in self.records) else "waiting"
        kind, detail = ended[-1].kind.lower(), ended[-1].detail
        return detail if kind in detail else f"{kind}: {detail}" if detail else kind


@dataclass(frozen=True, slots=True)
class _Wanted:
    """What the words ask for. `app` None and `person` "" mean all."""

    period: TimeRange
    app: AppRef | None
    person: str

    @property
    def words(self) -> str:
        """Return the rest of a sentence: which person, which app, when."""
        whose = f"by @{self.person} " if self.person else ""
        return f"{whose}{f'for {self.app} ' if self.app else ''}{self.period.words()}"

    def covers(self, record: Record) -> bool:
        """Tell whether the record's line, or the title of one of its diffs, names the app."""
        words = (*record.line.lower().split(), *_list_objects(record))
        return self.app is None or any(_names(self.app, word) for word in words)

    def span(self, places: tuple[Place, ...]) -> Span:
        """Each action with all its records: one that began or ended outside the time has its true outcome."""
        app = self.app.name if self.app else ""
        since, until = self.period.since, self.period.until
        return Span(since, until, places, actor=self.person, word=app, whole=True, limit=_MOST_READ)

    def before(self, until: datetime) -> str:
        """The words that ask for the same, up to an earlier time."""
        since = f"{self.period.since:{_EXACT}}" if self.period.since else ""
        app = str(self.app) if self.app else ""
        return " ".join(filter(None, (f"{since}..{until:{_EXACT}}", app, self.person and f"@{self.person}")))


@query(
    "audit",
    needs=(list_("namespaces"),),
    examples=("audit", "audit 7d myapp", "audit 2026-11-01..2026-11-08 --csv", "audit yesterday @bob in shop"),
    group="Explain",
    synonyms=("audit log", "audit logs", "audit trail"),
    keywords=(
        Keywords(
            "[{span}] [{app}] [{person}] --csv",
            ("csv export spreadsheet", ("csv export spreadsheet", "audit log trail")),
            rank=810,
        ),
        Keywords("[{span}] [{app}] {person}", ("do done activity change deploy action",), rank=820),
        Keywords(
            "[{span}] [{app}]", ("audit denied refuse glass emergency activity", ("audit", "log trail")), rank=830
        ),
    ),
)
async def audit(ctx: Context, args: AuditArgs) -> Reply:
    wanted = _read(ctx, args.words)
    when = wanted.words
    place = str(ctx.place) if args.where else ", ".join(reader.cluster for reader in ctx.everywhere)
    read = await ctx.ledger.records(wanted.span((ctx.place,) if args.where else ()))
    meant = await _find_actions(ctx, wanted, read)
    seen = [record for record in read if record.action in meant or wanted.covers(record)]
    affairs = [(affair, tuple(affair.rows(wanted.person))) for affair in await _affairs(ctx, seen)]
    affairs = [(affair, rows) for affair, rows in affairs if rows]
    more: tuple[Part, ...] = ()
    if len(read) >= _MOST_READ:
        older = _older(ctx, args, wanted, min(record.at for record in read))
        more = (Note(f"Only the newest {_MOST_READ:,} records were read."), Buttons((older,)))
    limits = note_limited_clusters(ctx, audit) if not args.where else ()
    if not affairs:
        nothing = f"Nothing was changed or refused {when}, as far as you may see."
        week = (Buttons((Button("The last 7 days", " ".join(("audit 7d", *args.words, _at(ctx, args))).strip()),)),)
        return Reply(nothing, parts=(*more, *(() if _timed(ctx, args.words) else week)), place=place)
    refusals = sum(affair.refused for affair, _ in affairs)
    decisions = sum(not _is(affair.requester, wanted.person) for affair, _ in affairs) if wanted.person else 0
    counts = [(len(affairs) - refusals - decisions, "action"), (refusals, "refusal"), (decisions, "decision")]
    headline = f"{' and '.join(counted(count, noun) for count, noun in counts if count)} {when}."
    if args.csv:
        records = [record for affair, _ in affairs for record in affair.records]
        sheet = _sheet(sorted(records, key=lambda record: record.at))
        return Reply(headline, parts=(Code(sheet, "audit.csv"), *limits, *more), place=place)
    rows = sorted((row for _, some in reversed(affairs) for row in some), key=lambda row: row[0], reverse=True)
    if len(rows) > ROWS:
        every = Button("All as a file", " ".join(filter(None, ("audit", *args.words, "--csv", _at(ctx, args)))))
        more = (*more[:1], Buttons((_older(ctx, args, wanted, rows[ROWS - 1][0]), every)))
    table = listing(
        ("When (UTC)", "Who", "What", "Where", "Result"),
        [cells for _, cells in rows],
        f"`{ctx.prefix} audit 7d myapp` asks for one app alone.",
    )
    return Reply(headline, parts=(*table, *limits, *more), place=place)


async def _find_actions(ctx: Context, wanted: _Wanted, records: Sequence[Record]) -> set[str]:
    """Return the ids of the actions that name the app, or that changed a workload of it."""
    found = {record.action for record in records if record.action and wanted.covers(record)}
    if wanted.app is None or wanted.app.kind is not None:
        return found
    names: dict[tuple[Place, tuple[str, ...]], tuple[str, ...]] = {}  # one lookup for all actions on the same objects
    for record in records:
        if record.action not in found and record.diff:
            objects = (record.place, _list_objects(record))
            if objects not in names:
                with suppress(NotFound):  # one that this person denied, at a place that they may not read
                    names[objects] = (await ctx.ledger.action(record.action)).names
            if wanted.app.name in names.get(objects, ()):
                found.add(record.action)
    return found


def _list_objects(record: Record) -> tuple[str, ...]:
    """Return the objects that a record's diffs are about, as `kind/name`: their titles are the lines without a sign."""
    return tuple(line.partition(" ")[0] for line in record.diff if line and line[1:2] != " ")


def _older(ctx: Context, args: AuditArgs, wanted: _Wanted, before: datetime) -> Button:
    """The same question about the time before."""
    sheet = "--csv" if args.csv else ""
    return Button("Older", " ".join(filter(None, ("audit", wanted.before(before), sheet, _at(ctx, args)))))


def _read(ctx: Context, words: Sequence[str]) -> _Wanted:
    """Parse the filters, in any order. Raises UsageError for an unknown or repeated one."""
    periods: list[TimeRange] = []
    apps: list[AppRef] = []
    people: list[str] = []
    for word in words:
        if word.startswith("@"):
            people.append(word[1:].lower())
            continue
        try:
            periods.append(period(word, ctx.now))
        except ValueError as error:
            apps.append(_app(word, str(error)))
    for several, noun in ((periods, "time"), (apps, "app"), (people, "person")):
        if len(several) > 1:
            raise UsageError(f"Name only one {noun}.", hint=f"For example `{ctx.prefix} audit 7d myapp`.")
    return _Wanted(
        periods[0] if periods else period(_USUAL, ctx.now), apps[0] if apps else None, people[0] if people else ""
    )


def _app(word: str, no_time: str) -> AppRef:
    try:
        if not _TIMELY.match(word):
            return AppRef.parse(word)
    except ValueError as error:
        raise UsageError(f"`{short(word)}` is neither a time nor an app: it {error}.", hint=f"Say {HOW}.") from error
    raise UsageError(f"`{short(word)}` is not a valid time: it {no_time}.")


def _timed(ctx: Context, words: Sequence[str]) -> bool:
    return _read(ctx, words).period != period(_USUAL, ctx.now)


def _names(app: AppRef, word: str) -> bool:
    """Whether a word of a line names this app; `deploy/web` is named by itself alone, `web` with any kind."""
    kind, _, name = word.rpartition("/")
    return name == app.name and app.kind in (None, KIND_WORDS.get(kind))


async def _affairs(ctx: Context, records: Sequence[Record]) -> list[_Affair]:
    """Group records by action, in the order in which the actions began."""
    grouped: dict[str, list[Record]] = {}
    for at, record in enumerate(records):
        grouped.setdefault(record.action or f"record {at}", []).append(record)
    return [_Affair(tuple(some), await _requester(ctx, some)) for some in grouped.values()]


async def _requester(ctx: Context, records: Sequence[Record]) -> Actor:
    """Who asked. All records but those of a decision are the requester's; the request itself may be older."""
    for record in records:
        if not _decides(record) and record.kind != "NOT NOW":
            return record.actor
    try:
        return (await ctx.ledger.action(records[0].action)).actor
    except NotFound:
        return Actor("", "unknown")


def _decides(record: Record) -> bool:
    return record.kind in _DECISIONS and not _is_refusal(record)


def _is_refusal(record: Record) -> bool:
    """Return whether the request itself was refused. An approver's denial is recorded without an identity."""
    return record.kind == _DENIED and (not record.action or bool(record.identity))


def _is(actor: Actor, person: str) -> bool:
    return person in (actor.name.lower(), actor.id.lower())


def _when(record: Record) -> str:
    return f"{record.at.astimezone(UTC):%Y-%m-%d %H:%M:%S}"


def _sheet(records: Sequence[Record]) -> str:
    """Every record in full, oldest first."""
    return sheet(
        _COLUMNS,
        (
            (
                record.at.astimezone(UTC).isoformat(timespec="seconds"),
                record.actor.name,
                record.actor.id,
                record.identity,
                record.kind.lower(),
                record.line,
                record.place.cluster,
                record.place.namespace,
                record.detail,
                "\n".join(record.diff),
                record.action,
                " ".join(record.audit_ids),
                record.policy,
            )
            for record in records
        ),
    )


def _at(ctx: Context, args: AuditArgs) -> str:
    """Return the place options for a button, with the scope that was typed."""
    if not args.where:
        return ""
    return ctx.at() if ctx.place.namespace else f"--cluster {ctx.place.cluster} -A"
