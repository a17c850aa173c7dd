"""What people decide about alerts: which channel gets them, what is acknowledged, silent or ignored."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import ClassVar, Final, TypeAlias

from bot.core import codec
from bot.core.alerts.incident import AlertSubject, Incident, PastAlert
from bot.core.alerts.selection import EVERYTHING, HoldRule, Selection
from bot.core.errors import Stale
from bot.core.json_values import ADDED, Json, compute_digest, stored_as
from bot.core.people import Actor
from bot.core.plan import INTERNAL_API_VERSION, Absent, ObjectRef, Place, Precondition, StateWrite, Unchanged, Verb
from bot.core.severity import Severity
from bot.core.text.calendar import format_duration

KIND: Final = "Alert"
"""The kind of all of them as the target of a step."""
_MAX_NAMES: Final = 3


@dataclass(frozen=True, slots=True)
class AlertRoute:
    """A channel that gets the alerts of a place, from a severity on.

    `mention` is the policy group that critical alerts notify, or "". `declared` routes come from the policy file.
    `paused` is why the route is suspended for its owner. `selection` narrows it to an app or to labels.
    """

    STORED_TAG: ClassVar[str] = "Route"

    id: str
    place: Place
    owner: Actor
    since: datetime
    channel: str
    min_severity: Severity = field(default=Severity.WARNING, metadata=stored_as("least"))
    mention: str = ""
    declared: bool = False
    paused: str = ""
    version: int = 0
    selection: Selection = field(default=EVERYTHING, metadata=ADDED)

    @property
    def description(self) -> str:
        """What it posts: `alerts of prod`, `critical alerts of myapp in dev/shop`."""
        kind = "critical alerts" if self.min_severity is Severity.CRITICAL else "alerts"
        return f"{kind} of {self.selection.describe(self.place)}"

    def list_subjects(self, incident: Incident) -> tuple[AlertSubject, ...]:
        """Return what it selects of an incident, whatever the severity."""
        return list_selected_subjects(incident, [self.place], self.selection)

    def matches(self, incident: Incident) -> bool:
        """Tell whether an incident concerns what it selects, and is bad enough."""
        return not self.paused and incident.severity >= self.min_severity and bool(self.list_subjects(incident))


@dataclass(frozen=True, slots=True)
class Silence:
    """Suppresses new alerts for a place, or for one object in it (`label`), until a given time."""

    id: str
    place: Place
    owner: Actor
    since: datetime
    until: datetime
    label: str = ""
    reason: str = ""
    version: int = 0

    def covers(self, subject: AlertSubject, now: datetime) -> bool:
        """Tell whether something is silenced now."""
        inside = self.place.cluster == subject.place.cluster and self.place.namespace in ("", subject.place.namespace)
        return self.since <= now < self.until and inside and self.label in ("", subject.label)


@dataclass(frozen=True, slots=True)
class Acknowledgement:
    """A person's acknowledgement of an incident. It has the incident's id."""

    id: str
    place: Place
    owner: Actor
    since: datetime
    version: int = 0


@dataclass(frozen=True, slots=True)
class IgnoredRule:
    """A health rule that does not count for an app, for labels or in a whole place, until a given time."""

    id: str
    place: Place
    owner: Actor
    since: datetime
    until: datetime
    rule: str
    selection: Selection
    reason: str
    version: int = 0

    @property
    def description(self) -> str:
        """What is ignored: "`crash-loop` for myapp in dev/shop"."""
        scope = self.selection.describe(self.place)
        return f"`{self.rule}` {'for' if self.selection.app else 'in'} {scope}"


@dataclass(frozen=True, slots=True)
class HoldTimes:
    """The hold times that the policy declares for a cluster, in its order."""

    id: str
    place: Place
    owner: Actor
    since: datetime
    holds: tuple[HoldRule, ...]
    version: int = 0


Setting: TypeAlias = AlertRoute | Silence | Acknowledgement | IgnoredRule | HoldTimes


@dataclass(frozen=True, slots=True)
class SettingEnvelope:
    """A wrapper for storing a setting, so that the codec records its class name."""

    setting: Setting


@dataclass(frozen=True, slots=True)
class StoredSetting:
    """What is stored under an id: None where it was ended, and the action that wrote to it last ("" for none)."""

    setting: Setting | None
    action: str = ""


def list_visible_subjects(incident: Incident | PastAlert, places: Collection[Place]) -> tuple[AlertSubject, ...]:
    """Return the incident's subject and affected objects, limited to what these places may see.

    What belongs to a whole cluster concerns a namespace only through what it affects in it; but a cluster that cannot
    be read concerns all of them.
    """
    unreadable = incident.subject.is_cluster
    return tuple(
        subject
        for subject in (incident.subject, *incident.affects)
        if any(
            place.cluster == subject.place.cluster and (unreadable or place.namespace in ("", subject.place.namespace))
            for place in places
        )
    )


def list_selected_subjects(
    incident: Incident | PastAlert, places: Collection[Place], selection: Selection
) -> tuple[AlertSubject, ...]:
    """Return the visible subjects that are selected. A cluster that cannot be read concerns every app."""
    subjects = list_visible_subjects(incident, places)
    if not selection or incident.subject.is_cluster:
        return subjects
    return tuple(subject for subject in subjects if any(map(selection.matches, subject.tags)))


def name_alert(
    alert: Incident | PastAlert, subjects: Sequence[AlertSubject], place: Place, *, names_cause: bool
) -> str:
    """Name an alert in a list of a place by these of its subjects: `node/worker-1 (deploy/api, deploy/web)`.

    A cause that is not among the subjects is named only with `names_cause`.
    """

    def format_label(subject: AlertSubject) -> str:
        return f"{'' if place.namespace else subject.place.namespace} {subject.label}".strip()

    affected = [format_label(subject) for subject in subjects if subject != alert.subject]
    more = f" and {len(affected) - _MAX_NAMES} more" if affected[_MAX_NAMES:] else ""
    names = f"{', '.join(affected[:_MAX_NAMES])}{more}"
    if not names_cause and alert.subject not in subjects:
        return names
    return f"{format_label(alert.subject)} ({names})" if names else format_label(alert.subject)


def get_expiry(setting: Setting) -> datetime | None:
    """Return when a setting is over by itself, None where a person has to end it."""
    return setting.until if isinstance(setting, Silence | IgnoredRule) else None


def build_setting_id(*parts: str) -> str:
    """Return an id that is short enough to be typed, and the same when it is planned again."""
    return compute_digest(list(parts))[:8]


def build_route_id(origin: str, channel: str, place: Place, selection: Selection) -> str:
    """Return the id of the one route that a channel has for a selection."""
    return build_setting_id(origin, channel, str(place), *((selection.app, selection.selector) if selection else ()))


def build_setting_ref(setting: Setting) -> ObjectRef:
    """Return a setting as the target of a step."""
    place = setting.place
    return ObjectRef(place.cluster, INTERNAL_API_VERSION, KIND, "alerts", place.namespace, setting.id)


def expect_setting_unchanged(setting: Setting) -> Unchanged:
    """Return the precondition that a setting was not changed since it was read."""
    return Unchanged(setting.id, ("version",), compute_digest([setting.version]))


def build_put_write(setting: Setting, before: Setting | None = None) -> StateWrite:
    """Return the write that stores a setting, in the place of the one that was read `before`."""
    expected: Precondition = expect_setting_unchanged(before) if before else Absent()
    body: Json = {"setting": codec.encode(SettingEnvelope(replace(setting, version=0)))}
    return StateWrite(build_setting_ref(setting), Verb.PATCH if before else Verb.CREATE, body, expected)


def build_delete_write(setting: Setting) -> StateWrite:
    """Return the write that ends a setting."""
    return StateWrite(build_setting_ref(setting), Verb.DELETE, {}, expect_setting_unchanged(setting))


def apply_setting_write(write: StateWrite, current: Setting | None) -> Setting | None:
    """Return the setting after a write. Raises Stale if the precondition fails."""
    match write.expects:
        case Absent() if current is not None:
            raise Stale("Another user did this already.", hint="Nothing was changed.")
        case Unchanged() as expected if current is None or expected != expect_setting_unchanged(current):
            raise Stale("This was changed meanwhile.", hint="Nothing was changed. `alerts` shows the current state.")
    return None if write.verb is Verb.DELETE else codec.decode(SettingEnvelope, write.body["setting"]).setting


def preview_setting(setting: Setting | None) -> Json | None:
    """Return a setting's fields for a preview."""
    match setting:
        case None:
            return None
        case AlertRoute():
            mention = {"mentions": setting.mention} if setting.mention else {}
            return {
                "alerts": str(setting.place),
                **_preview_selection(setting.selection),
                "from": setting.min_severity.name.lower(),
                **mention,
            }
        case Silence():
            length = format_duration(setting.until - setting.since)
            reason = {"reason": setting.reason} if setting.reason else {}
            return {"silent": f"{setting.label or 'all'} in {setting.place}", "for": length, **reason}
        case Acknowledgement():
            return {"acknowledged by": f"@{setting.owner.name}"}
        case IgnoredRule():
            length = format_duration(setting.until - setting.since)
            ignored = f"{setting.rule} in {setting.place}"
            return {
                "ignored": ignored,
                **_preview_selection(setting.selection),
                "for": length,
                "reason": setting.reason,
            }
        case HoldTimes():
            return {"hold times": len(setting.holds)}


def _preview_selection(selection: Selection) -> Json:
    return {name: text for name, text in (("app", selection.app), ("labels", selection.selector)) if text}


@dataclass(frozen=True, slots=True)
class IncidentView:
    """An incident as a channel may see it, with its acknowledgement and silence."""

    incident: Incident
    acknowledged: Acknowledgement | None = None
    silence: Silence | None = None


def find_acknowledgement(incident: Incident, settings: Iterable[Setting]) -> Acknowledgement | None:
    """Return who takes care of an incident. An acknowledgement does not count for an outage that began after it."""
    for setting in settings:
        if isinstance(setting, Acknowledgement) and setting.id == incident.id:
            outage = incident.outage
            return None if outage and outage.since > max(setting.since, incident.opened) else setting
    return None


def find_silence(
    incident: Incident, subjects: Iterable[AlertSubject], settings: Iterable[Setting], now: datetime
) -> Silence | None:
    """Return the silence of an incident's subject, or else the first to end if each of these subjects has one."""
    silences = [setting for setting in settings if isinstance(setting, Silence)]
    own, *visible = (
        next((silence for silence in silences if silence.covers(subject, now)), None)
        for subject in (incident.subject, *subjects)
    )
    if own or not all(visible):
        return own
    return min(filter(None, visible), key=lambda silence: silence.until, default=None)


def build_incident_view(
    incident: Incident, settings: Sequence[Setting], now: datetime, places: Collection[Place] = ()
) -> IncidentView:
    """Return an incident with who takes care of it, and the silence that it is under for these places."""
    silence = find_silence(incident, list_visible_subjects(incident, places), settings, now)
    return IncidentView(incident, find_acknowledgement(incident, settings), silence)
