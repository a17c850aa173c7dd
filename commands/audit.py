"""`audit`: all requests and their results, at the places that a person may see."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Annotated, Final, TypeAlias

from bot.core.args import KIND_WORDS, AppRef, Arg, Opt, WidePlaceArgs
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.errors import NotFound, UsageError
from bot.core.ledger import AuditQuery, AuditRecord
from bot.core.listing import ROWS, listing, pluralize
from bot.core.objects.limited_roles import note_limited_clusters
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.reply import Button, Buttons, Code, Note, Part, Reply, Tone
from bot.core.text.csv_export import format_csv
from bot.core.text.time_range import TIME_RANGE_EXAMPLES, TimeRange, parse_time_range
from bot.core.text.tokenizer import quote, shorten

_DEFAULT_RANGE: Final = "24h"
_MAX_RECORDS: Final = 10_000
_MAX_PEOPLE: Final = 5
_STARTED: Final = "STARTED"
_APPROVED: Final = "APPROVED"
_BREAK_GLASS: Final = "BREAK-GLASS"
_INTERMEDIATE_KINDS: Final = (_STARTED, _APPROVED, _BREAK_GLASS, "ASKED", "NOT NOW", "REVIEWED", "EVICTING", "STOP")
_PINNED: Final = "PINNED"
_DENIED: Final = "DENIED"
_DECISIONS: Final = {_APPROVED: "approved", _DENIED: "denied", "REVIEWED": "reviewed", "STOP": "stopped"}
_TIME_LIKE: Final = re.compile(r"\d{4}-\d|.*\.\.")
_MEMBER_ID: Final = re.compile(r"@[UW][A-Z0-9]+")
_EXACT_TIME_FORMAT: Final = "%Y-%m-%dT%H:%M:%S.%fZ"
_COLUMNS: Final = (
    *("when", "who", "id", "as", "what", "line", "cluster", "namespace"),
    *("detail", "change", "action", "audit ids", "policy"),
)


class AuditArgs(WidePlaceArgs):
    """Show who asked for what and what became of it, refusals included, everywhere that you may see."""

    words: Annotated[
        tuple[str, ...],
        Arg(help=f"since when ({TIME_RANGE_EXAMPLES}), an app, a @person", metavar="range, app or @person"),
    ] = ()
    csv: Annotated[bool, Opt(help="every record in full, for a spreadsheet")] = False


_Row: TypeAlias = tuple[datetime, tuple[str, ...]]
"""When, and the cells of the table."""


@dataclass(frozen=True, slots=True)
class _ActionTrail:
    """The records of one action, oldest first, or a single refusal that never became an action."""

    records: tuple[AuditRecord, ...]
    requester: Actor

    @property
    def refused(self) -> bool:
        return _is_refusal(self.records[0])

    def build_rows(self, person_ids: set[str] | None) -> Iterator[_Row]:
        """Return the row of the request and its outcome. Filtered by person: their own request, or their decisions."""
        first = self.records[0]
        line = first.line.rpartition(" --cluster ")[0] or first.line
        if person_ids is None or self.requester.id in person_ids:
            yield (
                first.at,
                (
                    _format_record_time(first),
                    f"@{self.requester.name}",
                    line,
                    str(first.place),
                    self._describe_outcome(),
                ),
            )
            return
        for record in self.records:
            if _is_decision(record) and record.actor.id in person_ids:
                description = f"{_DECISIONS[record.kind]} @{self.requester.name}'s {line}"
                cells = (
                    _format_record_time(record),
                    f"@{record.actor.name}",
                    description,
                    str(record.place),
                    self._describe_outcome(),
                )
                yield record.at, cells

    def _describe_outcome(self) -> str:
        """What became of it, and who agreed."""
        approvers = " and ".join(f"@{record.actor.name}" for record in self.records if record.kind == _APPROVED)
        break_glass_text = "break-glass · " if any(record.kind == _BREAK_GLASS for record in self.records) else ""
        return f"{break_glass_text}{self._describe_result()}{f' · approved by {approvers}' if approvers else ''}"

    def _describe_result(self) -> str:
        if self.refused:
            return f"refused: {self.records[-1].detail}"
        ended = [record for record in self.records if record.kind not in _INTERMEDIATE_KINDS]
        if not ended:
            return "under way" if any(record.kind == _STARTED for record in self.records) else "waiting"
        kind, detail = ended[-1].kind.lower(), ended[-1].detail
        return detail if kind in detail else f"{kind}: {detail}" if detail else kind


@dataclass(frozen=True, slots=True)
class _AuditFilter:
    """What the words ask for. `app` None and `person` "" mean all."""

    period: TimeRange
    app: AppRef | None
    person: str

    @property
    def description(self) -> str:
        """Return the rest of a sentence: which person, which app, when."""
        person_text = f"by @{self.person} " if self.person else ""
        return f"{person_text}{f'for {self.app} ' if self.app else ''}{self.period.describe()}"

    def covers(self, record: AuditRecord) -> bool:
        """Tell whether the record's line, or the title of one of its diffs, names the app."""
        words = (*record.line.lower().split(), *_list_objects(record))
        return self.app is None or any(_is_name_of(self.app, word) for word in words)

    def to_query(self, places: tuple[Place, ...]) -> AuditQuery:
        """Each action with all its records: one that began or ended outside the time has its true outcome."""
        app = self.app.name if self.app else ""
        since, until = self.period.since, self.period.until
        return AuditQuery(since, until, places, actor=self.person, word=app, whole_actions=True, limit=_MAX_RECORDS)

    def format_older_args(self, until: datetime) -> str:
        """The words that ask for the same, up to an earlier time."""
        since = f"{self.period.since:{_EXACT_TIME_FORMAT}}" if self.period.since else ""
        app = str(self.app) if self.app else ""
        return " ".join(
            filter(None, (f"{since}..{until:{_EXACT_TIME_FORMAT}}", app, self.person and f"@{self.person}"))
        )


@query(
    "audit",
    needs=(list_("namespaces"),),
    examples=("audit", "audit 7d myapp", "audit 2026-11-01..2026-11-08 --csv", "audit yesterday @bob in shop"),
    group="Access",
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
    audit_filter = _parse_filter(ctx, args.words)
    filter_text = audit_filter.description
    place = str(ctx.place) if args.where else ", ".join(reader.cluster for reader in ctx.everywhere)
    all_records = await ctx.ledger.list_records(audit_filter.to_query((ctx.place,) if args.where else ()))
    action_ids = await _find_actions(ctx, audit_filter, all_records)
    matching_records = [record for record in all_records if record.action in action_ids or audit_filter.covers(record)]
    person_ids = _find_person_ids(all_records, audit_filter.person) if audit_filter.person else None
    trails = [(trail, tuple(trail.build_rows(person_ids))) for trail in await _group_by_action(ctx, matching_records)]
    trails = [(trail, rows) for trail, rows in trails if rows]
    more: tuple[Part, ...] = ()
    if len(all_records) >= _MAX_RECORDS:
        older = _build_older_button(ctx, args, audit_filter, min(record.at for record in all_records))
        more = (Note(f"Only the newest {_MAX_RECORDS:,} records were read."), Buttons((older,)))
    limits = note_limited_clusters(ctx, audit) if not args.where else ()
    if not all_records and not await _is_person_known(ctx, audit_filter.person, args.words):
        name = shorten(audit_filter.person)
        if people := await _offer_people(ctx, args, audit_filter, audit_filter.person):
            return Reply(f"Whom do you mean by @{name}?", Tone.WARN, people, place)
        unknown = f"I know nobody called @{name} in the policy or the records that you may see."
        return Reply(unknown, Tone.WARN, (Note("Check the name, or type @ and pick the person from the list."),), place)
    if not trails:
        nothing = f"Nothing was changed or refused {filter_text}, as far as you may see."
        if audit_filter.app and not audit_filter.person:
            word = str(audit_filter.app)
            if people := await _offer_people(ctx, args, replace(audit_filter, app=None), word):
                more = (Note(f"I took `{word}` for an app. Do you mean a person?"), *people, *more)
        week = (
            Buttons(
                (
                    Button(
                        "The last 7 days", " ".join(("audit 7d", *args.words, _format_place_options(ctx, args))).strip()
                    ),
                )
            ),
        )
        return Reply(nothing, parts=(*more, *(() if _has_time_range(ctx, args.words) else week)), place=place)
    refusals = sum(trail.refused for trail, _ in trails)
    decisions = sum(trail.requester.id not in person_ids for trail, _ in trails) if person_ids else 0
    pins = sum(trail.records[0].kind == _PINNED for trail, _ in trails)
    actions = len(trails) - refusals - decisions - pins
    counts = [(actions, "action"), (refusals, "refusal"), (decisions, "decision"), (pins, "e-mail pin")]
    headline = f"{' and '.join(pluralize(count, noun) for count, noun in counts if count)} {filter_text}."
    if args.csv:
        records = [record for trail, _ in trails for record in trail.records]
        csv_text = _export_csv(sorted(records, key=lambda record: record.at))
        return Reply(headline, parts=(Code(csv_text, "audit.csv"), *limits, *more), place=place)
    rows = sorted((row for _, group in reversed(trails) for row in group), key=lambda row: row[0], reverse=True)
    if len(rows) > ROWS:
        export_button = Button(
            "All as a file", " ".join(filter(None, ("audit", *args.words, "--csv", _format_place_options(ctx, args))))
        )
        more = (*more[:1], Buttons((_build_older_button(ctx, args, audit_filter, rows[ROWS - 1][0]), export_button)))
    table = listing(
        ("When (UTC)", "Who", "What", "Where", "Result"),
        [cells for _, cells in rows],
        f"`{ctx.prefix} audit 7d myapp` asks for one app alone.",
    )
    return Reply(headline, parts=(*table, *limits, *more), place=place)


def _find_person_ids(records: Sequence[AuditRecord], person: str) -> set[str]:
    """Return the ids of the person whose records were read. A record outside an action is theirs, under any name."""
    return {record.actor.id for record in records if not record.action or _is_person(record.actor, person)}


async def _is_person_known(ctx: Context, person: str, words: Sequence[str]) -> bool:
    """Tell whether "nothing by them" would be about a real person. A member id needs no lookup to be searched for."""
    if not person or ctx.permissions.knows_person(person) or any(map(_MEMBER_ID.fullmatch, words)):
        return True
    return bool(await ctx.ledger.list_records(AuditQuery(actor=person, limit=_MAX_RECORDS)))


async def _offer_people(ctx: Context, args: AuditArgs, audit_filter: _AuditFilter, name: str) -> tuple[Part, ...]:
    """Offer the same question about each person of the visible records who had this name, or one that begins so."""
    records = await ctx.ledger.list_records(AuditQuery(limit=_MAX_RECORDS))
    actors = [record.actor for record in records]
    last_names = {actor.id: actor.name for actor in actors if actor.name != actor.id}
    pattern = re.compile(rf"{re.escape(name.partition('@')[0])}($|[@.+_-])", re.IGNORECASE)
    ids = dict.fromkeys(actor.id for actor in actors if actor.id in last_names and pattern.match(actor.name))
    period = [word for word in args.words if not word.startswith("@") and _has_time_range(ctx, (word,))]
    words = (*period, str(audit_filter.app or ""), "--csv" * args.csv, _format_place_options(ctx, args))
    buttons = []
    for person_id in list(ids)[:_MAX_PEOPLE]:
        last_name = last_names[person_id]
        person = quote(f"@{person_id if last_name.lower() == audit_filter.person else last_name}")
        buttons.append(Button(f"@{last_name}", " ".join(filter(None, ("audit", person, *words)))))
    return (Buttons(tuple(buttons)),) if buttons else ()


async def _find_actions(ctx: Context, audit_filter: _AuditFilter, records: Sequence[AuditRecord]) -> set[str]:
    """Return the ids of the actions that name the app, or that changed a workload of it."""
    action_ids = {record.action for record in records if record.action and audit_filter.covers(record)}
    if audit_filter.app is None or audit_filter.app.kind is not None:
        return action_ids
    names: dict[tuple[Place, tuple[str, ...]], tuple[str, ...]] = {}  # one lookup for all actions on the same objects
    for record in records:
        if record.action not in action_ids and record.diff:
            objects = (record.place, _list_objects(record))
            if objects not in names:
                with suppress(NotFound):  # one that this person denied, at a place that they may not read
                    names[objects] = (await ctx.ledger.get_action(record.action)).names
            if audit_filter.app.name in names.get(objects, ()):
                action_ids.add(record.action)
    return action_ids


def _list_objects(record: AuditRecord) -> tuple[str, ...]:
    """Return the objects that a record's diffs are about, as `kind/name`: their titles are the lines without a sign."""
    return tuple(line.partition(" ")[0] for line in record.diff if line and line[1:2] != " ")


def _build_older_button(ctx: Context, args: AuditArgs, audit_filter: _AuditFilter, before: datetime) -> Button:
    """The same question about the time before."""
    csv_option = "--csv" if args.csv else ""
    return Button(
        "Older",
        " ".join(
            filter(
                None, ("audit", audit_filter.format_older_args(before), csv_option, _format_place_options(ctx, args))
            )
        ),
    )


def _parse_filter(ctx: Context, words: Sequence[str]) -> _AuditFilter:
    """Parse the filters, in any order. Raises UsageError for an unknown or repeated one."""
    periods: list[TimeRange] = []
    apps: list[AppRef] = []
    people: list[str] = []
    for word in words:
        if word.startswith("@"):
            person = word[1:].lower()
            people.append(("@" in person and ctx.permissions.find_name_by_address(person).lower()) or person)
            continue
        try:
            periods.append(parse_time_range(word, ctx.now))
        except ValueError as error:
            apps.append(_parse_app(word, str(error)))
    for values, noun in ((periods, "time"), (apps, "app"), (people, "person")):
        if len(values) > 1:
            raise UsageError(f"Name only one {noun}.", hint=f"For example `{ctx.prefix} audit 7d myapp`.")
    return _AuditFilter(
        periods[0] if periods else parse_time_range(_DEFAULT_RANGE, ctx.now),
        apps[0] if apps else None,
        people[0] if people else "",
    )


def _parse_app(word: str, time_error: str) -> AppRef:
    try:
        if not _TIME_LIKE.match(word):
            return AppRef.parse(word)
    except ValueError as error:
        raise UsageError(
            f"`{shorten(word)}` is neither a time nor an app: it {error}.", hint=f"Say {TIME_RANGE_EXAMPLES}."
        ) from error
    raise UsageError(f"`{shorten(word)}` is not a valid time: it {time_error}.")


def _has_time_range(ctx: Context, words: Sequence[str]) -> bool:
    return _parse_filter(ctx, words).period != parse_time_range(_DEFAULT_RANGE, ctx.now)


def _is_name_of(app: AppRef, word: str) -> bool:
    """Whether a word of a line names this app; `deploy/web` is named by itself alone, `web` with any kind."""
    kind, _, name = word.rpartition("/")
    return name == app.name and app.kind in (None, KIND_WORDS.get(kind))


async def _group_by_action(ctx: Context, records: Sequence[AuditRecord]) -> list[_ActionTrail]:
    """Group records by action, in the order in which the actions began."""
    grouped: dict[str, list[AuditRecord]] = {}
    for position, record in enumerate(records):
        grouped.setdefault(record.action or f"record {position}", []).append(record)
    return [_ActionTrail(tuple(group), await _find_requester(ctx, group)) for group in grouped.values()]


async def _find_requester(ctx: Context, records: Sequence[AuditRecord]) -> Actor:
    """Who asked. All records but those of a decision are the requester's; the request itself may be older."""
    for record in records:
        if not _is_decision(record) and record.kind != "NOT NOW":
            return record.actor
    try:
        return (await ctx.ledger.get_action(records[0].action)).actor
    except NotFound:
        return Actor("", "unknown")


def _is_decision(record: AuditRecord) -> bool:
    return record.kind in _DECISIONS and not _is_refusal(record)


def _is_refusal(record: AuditRecord) -> bool:
    """Return whether the request itself was refused. An approver's denial is recorded without an identity."""
    return record.kind == _DENIED and (not record.action or bool(record.identity))


def _is_person(actor: Actor, person: str) -> bool:
    return person in (actor.name.lower(), actor.id.lower())


def _format_record_time(record: AuditRecord) -> str:
    return f"{record.at.astimezone(UTC):%Y-%m-%d %H:%M:%S}"


def _export_csv(records: Sequence[AuditRecord]) -> str:
    """Every record in full, oldest first."""
    return format_csv(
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


def _format_place_options(ctx: Context, args: AuditArgs) -> str:
    """Return the place options for a button, with the scope that was typed."""
    if not args.where:
        return ""
    return ctx.at() if ctx.place.namespace else f"--cluster {ctx.place.cluster} -A"
