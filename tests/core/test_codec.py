"""Values become JSON and come back as they were; what does not fit is refused, never guessed."""

import json
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta, timezone
from types import MappingProxyType

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from bot.core.actions.proposal import Proposal
from bot.core.actions.resume_state import ResumeState
from bot.core.cluster import WriteIds
from bot.core.codec import dumps, encode, loads
from bot.core.inbox import Request
from bot.core.ledger import ActionRecord, AuditRecord, RevisionOutcome, RevisionRecord
from bot.core.outbox import Message
from bot.core.people import Actor, Identity, Impersonated, KubeconfigUser
from bot.core.plan import (
    Absent,
    ClusterWrite,
    FieldChange,
    ObjectChange,
    ObjectRef,
    Plan,
    Preview,
    StateWrite,
    Unchanged,
    UndoInfo,
)
from bot.core.reply import Reply, Table, Text
from bot.core.rollouts.tracked_write import TrackedWrite

NOW = datetime(2026, 11, 24, 9, 30, 0, 250, tzinfo=UTC)

json_values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False, allow_infinity=False) | st.text(),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(), inner, max_size=3),
    max_leaves=8,
)
st.register_type_strategy(datetime, st.datetimes(timezones=st.just(UTC)))
refs = st.builds(ObjectRef, *(st.text(),) * 5, st.text(min_size=1), st.text())
st.register_type_strategy(ObjectRef, refs)
fields = st.builds(FieldChange, st.text(), json_values, json_values)
st.register_type_strategy(FieldChange, fields)
# Plans and previews hold many of them: a value must not grow beyond what can be drawn.
st.register_type_strategy(ObjectChange, st.builds(ObjectChange, refs, st.lists(fields, max_size=1).map(tuple)))
bodies = st.dictionaries(st.text(), json_values, max_size=3)
st.register_type_strategy(
    ClusterWrite,
    st.builds(ClusterWrite, body=bodies, expects=st.builds(Absent) | st.builds(Unchanged)),
)
st.register_type_strategy(
    StateWrite,
    st.builds(StateWrite, body=bodies, expects=st.builds(Absent) | st.builds(Unchanged)),
)

steps = st.lists(st.from_type(ClusterWrite) | st.from_type(StateWrite), max_size=2).map(tuple)
previous_values = st.lists(st.from_type(ObjectChange), max_size=1).map(tuple)
st.register_type_strategy(
    Plan, st.builds(Plan, steps=steps, previous_values=previous_values, undoes=st.from_type(UndoInfo | None))
)

cells = st.lists(st.text(), max_size=3).map(tuple)
st.register_type_strategy(Table, st.builds(Table, cells, st.lists(cells, max_size=2).map(tuple)))
preface = st.lists(st.from_type(Table) | st.from_type(Text), max_size=2).map(tuple)
st.register_type_strategy(Proposal, st.builds(Proposal, preface=preface))

STORED_TYPES = [
    ResumeState,
    Reply,
    Plan,
    TrackedWrite,
    ActionRecord,
    AuditRecord,
    Preview,
    WriteIds,
    Message,
    Request,
    RevisionRecord,
]


@dataclass(frozen=True, slots=True)
class Holder:
    """One field of each kind that no value of the core happens to have."""

    who: Identity
    names: frozenset[str]
    waits: timedelta
    share: float
    groups: MappingProxyType[str, tuple[str, ...]] | None = None


@pytest.mark.parametrize("kind", STORED_TYPES, ids=lambda kind: kind.__name__)
@settings(suppress_health_check=[HealthCheck.too_slow])  # a busy machine draws large values slowly
@given(data=st.data())
def test_every_stored_value_survives_a_round_trip(kind: type, data: st.DataObject) -> None:
    value = data.draw(st.from_type(kind))

    text = dumps(value)

    assert loads(kind, text) == value
    assert dumps(loads(kind, text)) == text
    text.encode()  # half a character in it would break the database's door


def test_a_value_has_one_text_and_it_is_canonical() -> None:
    text = dumps(Request("r1", "alice", "C1", "größe"))

    flags = '"about":"","actor_id":"alice","among":false,"button":""'
    assert text == f'{{{flags},"channel":"C1","id":"r1","route":"","text":"größe"}}'


def test_times_are_in_utc_and_durations_whole_microseconds() -> None:
    berlin = timezone(timedelta(hours=1))
    record = RevisionRecord("u", "r", RevisionOutcome.STUCK, datetime(2026, 11, 24, 10, 30, tzinfo=berlin))

    assert json.loads(dumps(record))["at"] == "2026-11-24T09:30:00+00:00"
    assert encode(timedelta(seconds=1, microseconds=1)) == 1_000_001


def test_union_member_is_identified_by_name() -> None:
    person = Holder(Impersonated("alice", ("devs",)), frozenset({"b", "a"}), timedelta(seconds=2), 1)
    login = Holder(KubeconfigUser(), frozenset(), timedelta(0), 0.5)

    assert json.loads(dumps(person))["who"]["$"] == "Impersonated"
    assert json.loads(dumps(person))["names"] == ["a", "b"]
    assert loads(Holder, dumps(person)) == person
    assert loads(Holder, dumps(login)) == login


def test_field_missing_from_older_data_takes_its_default() -> None:
    assert loads(Reply, '{"headline":"Hello."}') == Reply("Hello.")


def test_json_of_a_cluster_is_kept_as_it_is_whatever_its_keys() -> None:
    change = FieldChange("spec", None, {"$": "Text", "at": [1, 2.5, None, {"x": "2026-11-24T00:00:00Z"}]})

    assert loads(FieldChange, dumps(change)) == change


@pytest.mark.parametrize(
    ("kind", "text"),
    [
        (Reply, "{"),
        (Reply, "[]"),
        (Reply, "{}"),
        (Reply, '{"headline":1}'),
        (Reply, '{"headline":"a","later":1}'),
        (Reply, '{"headline":"a","tone":"jubilant"}'),
        (Reply, '{"headline":"a","parts":[{"$":"Video","url":"x"}]}'),
        (Reply, '{"headline":"a","parts":[{"text":"no name"}]}'),
        (Reply, '{"headline":"a","parts":[{"$":"Table","columns":"abc","rows":[]}]}'),
        (Reply, '{"headline":"a","parts":[{"$":"Progress","done":true,"total":3,"text":""}]}'),
        (Reply, '{"headline":"a","parts":[{"$":"Fields","items":[["one"]]}]}'),
        (RevisionRecord, '{"uid":"u","revision":"r","fate":"stuck","at":"2026-11-24T09:30:00"}'),
        (RevisionRecord, '{"uid":"u","revision":"r","fate":"stuck","at":"yesterday"}'),
        (ObjectRef, '{"cluster":"c","api_version":"v1","kind":"Pod","resource":"pods","namespace":"n","name":""}'),
        (Holder, '{"who":{"$":"KubeconfigUser"},"names":[],"waits":1.5,"share":0}'),
    ],
)
def test_a_shape_that_is_not_ours_is_refused(kind: type, text: str) -> None:
    with pytest.raises(ValueError, match=r"."):
        loads(kind, text)


@pytest.mark.parametrize(
    "value",
    [
        object(),
        b"bytes",
        float("nan"),
        Reply(1),
        Reply("a", parts=("text",)),
        RevisionRecord("u", "r", "stuck", NOW),
        RevisionRecord("u", "r", RevisionOutcome.STUCK, NOW.replace(tzinfo=None)),
        {1: "a key that is no text"},
    ],
    ids=lambda value: type(value).__name__,
)
def test_value_that_json_cannot_represent_is_refused(value: object) -> None:
    with pytest.raises(ValueError, match=r"."):
        dumps(value)


def test_a_member_of_an_enum_is_text_where_text_is_meant() -> None:
    assert loads(Actor, dumps(Actor(RevisionOutcome.STUCK, "b"))) == Actor("stuck", "b")


def test_a_message_keeps_its_reply_whole() -> None:
    message = Message("r1", "C1", "alice", Reply("Done.", parts=(Text("half \ud800 a character"),)))

    assert loads(Message, dumps(message)) == message
    assert encode(Actor("a", "b")) == {"id": "a", "name": "b"}
