"""Build the progress message of a rollout: one message for all its workloads, from the first pod to the verdict.

All its wording is here: headline, progress, the cause with its next step, and the buttons of each phase.
"""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.json_values import pick
from bot.core.objects.revisions import keeps_history
from bot.core.reply import Button, Buttons, Code, Fields, Note, Part, Progress, Style, Text, Tone
from bot.core.rollouts.diagnosis import Cause
from bot.core.rollouts.exact_undo import find_named_revision, guard_line, write_serving_line
from bot.core.rollouts.faults import CLOCK_SKEW
from bot.core.rollouts.progress import Phase, RolloutProgress, Update
from bot.core.rollouts.snapshot import RolloutSnapshot
from bot.core.rollouts.status import RolloutVerdict, Verdict, status
from bot.core.rollouts.tracked_write import TrackedWrite, is_restart
from bot.core.rollouts.undo_target import previous
from bot.core.text.durations import age, span
from bot.core.workload import Kind


def progress_message(standings: Sequence[RolloutProgress], now: datetime, done: str = "") -> Update:
    """The message about all workloads of one action. `done` are the plan's words of success, where it has any."""
    if all(standing.ending is not None for standing in standings):
        return _ended(standings, now, done)
    alone = len(standings) == 1
    stuck = [standing for standing in standings if standing.phase is Phase.STUCK or _failed(standing)]
    bars = tuple(_bar(standing, now, alone=alone) for standing in standings)
    notes = tuple(part for standing in standings if standing not in stuck for part in _notes(standing, alone=alone))
    if stuck:
        headline = "; ".join(_stuck(standing, alone=alone) for standing in stuck)
        parts = (*bars, *_details(stuck), *notes, *_buttons(standings, Phase.STUCK))
        return Update(Phase.STUCK, headline, Tone.BAD, parts)
    headline = _doing(standings)
    return Update(Phase.MOVING, headline, Tone.WAIT, (*bars, *notes, *_buttons(standings, Phase.MOVING)))


def ending_text(
    pin: TrackedWrite,
    ruling: RolloutVerdict,
    sight: RolloutSnapshot | None,
    cause: Cause | None,
    took: timedelta,
    done: str,
    *,
    alone: bool,
) -> str:
    """The verdict on one workload as a sentence without a full stop.

    `done` is the success text, or "". Unless `alone` is set, the sentence names the workload.
    """
    what = _subject(pin, alone=alone)
    match ruling.verdict:
        case Verdict.ROLLED_OUT:
            return _after(done or _done(pin, alone=alone), took)
        case Verdict.FAILED:
            why = cause.fault.title if cause else ruling.reason
            serving = sight.serving if sight else ""
            return "; ".join(filter(None, (f"{what} failed: {why}", serving)))
        case Verdict.HELD:
            if pin.scales_only and sight is not None:  # pausing holds the pods' version, not their number
                have = f"{sight.workload.status.ready}/{sight.workload.replicas}"
                return f"{what} has {have} pods ready; {ruling.reason}"
            return f"{what} waits: {ruling.reason}"
        case Verdict.SUPERSEDED:
            return f"{what} was {ruling.reason}"
        case Verdict.REPLACED:
            return f"{what} failed and was {ruling.reason}"
        case Verdict.GONE:
            return f"{label(pin)} is gone: {ruling.reason}"
        case Verdict.UNKNOWN:
            return f"I can no longer follow {what}: {ruling.reason}"


def cause_parts(cause: Cause) -> tuple[Part, ...]:
    """A cause in full: what is wrong, where, which changed field did it, what to do next, the last lines of the log."""
    fault = cause.fault
    more = f" (and {cause.alike} more)" if cause.alike else ""
    said = fault.evidence if fault.evidence not in fault.sentence else ""
    labelled = (
        ("Pod", f"{fault.pod}{more}" if fault.pod else ""),
        ("Container", fault.container),
        ("Says", said),
        ("Changed", cause.blame),
        ("Next", fault.hint),
    )
    parts: list[Part] = [Text(fault.sentence), Fields(tuple((label, text) for label, text in labelled if text))]
    if cause.output:
        parts.append(Code(cause.output, title=f"last lines of {fault.container}"))
    return tuple(parts)


def _ended(standings: Sequence[RolloutProgress], now: datetime, done: str) -> Update:
    endings = [standing.ending for standing in standings if standing.ending is not None]
    verdicts = {ending.verdict for ending in endings}
    good = verdicts == {Verdict.ROLLED_OUT}
    restless = [standing for standing in standings if good and _restarted(standing)]
    tone = Tone.BAD if verdicts & _FAILURES else Tone.GOOD if good and not restless else Tone.WARN
    if good and len(endings) > 1:
        took = now - min(one.pin.since for one in endings)
        headline = _after(done or _done(endings[0].pin, alone=True), took)
        lines: tuple[Part, ...] = ()
    else:
        bad = sorted(endings, key=lambda ending: ending.verdict not in _FAILURES)
        headline = bad[0].text
        lines = tuple(Text(ending.text) for ending in bad[1:])
    details = _details([standing for standing in standings if _failed(standing)])
    shaky = tuple(_restless(standing) for standing in restless)
    lost = (_LOST,) if Verdict.UNKNOWN in verdicts else ()
    parts = (*lines, *details, *shaky, *lost, *_buttons(standings, Phase.ENDED))
    return Update(Phase.ENDED, headline, tone, parts)


_FAILURES: Final = frozenset({Verdict.FAILED, Verdict.REPLACED})
_AT_ONCE: Final = timedelta(seconds=1)  # "0 s" would read like a mistake
_LOST: Final = Text("The change stays applied, and the rollout goes on without me.")


def _restarted(standing: RolloutProgress) -> int:
    """Restarts of the pods that this rollout made; those that were there before may have restarted long ago."""
    pods = standing.sight.new if standing.sight else ()
    return sum(pod.restarts for pod in pods if pod.created >= standing.pin.since - CLOCK_SKEW)


def _restless(standing: RolloutProgress) -> Note:
    restarts = _restarted(standing)
    times = "once" if restarts == 1 else f"{restarts} times"
    return Note(f"Its pods restarted {times} on the way: keep an eye on {label(standing.pin)}.", Tone.WARN)


def _failed(standing: RolloutProgress) -> bool:
    return standing.ending is not None and standing.ending.verdict in _FAILURES


def _details(troubled: Sequence[RolloutProgress]) -> tuple[Part, ...]:
    """Show the first cause in full, since an app's workloads usually share it. Other causes get one sentence."""
    causes = [(standing, standing.cause) for standing in troubled if standing.cause]
    told: dict[str, Part] = {}
    for standing, cause in causes[1:]:
        if not cause.fault.same_cause(causes[0][1].fault):
            told.setdefault(cause.fault.sentence, Text(f"{label(standing.pin)}: {cause.fault.sentence}"))
    if not causes:
        return ()
    first, cause = causes[0]
    if first.ending is not None and first.ending.verdict is Verdict.REPLACED:  # there is nothing left to undo
        cause = replace(cause, fault=replace(cause.fault, hint=""))
    return (*cause_parts(cause), *told.values())


def _notes(standing: RolloutProgress, *, alone: bool) -> tuple[Part, ...]:
    """Return notes for a running rollout: possibly transient faults, and what cannot be read."""
    if standing.ending is not None:
        return ()
    hint = standing.cause.fault.sentence if standing.cause else ""
    return tuple(Note(_named(standing.pin, text, alone=alone), Tone.WARN) for text in (hint, standing.trouble) if text)


def _stuck(standing: RolloutProgress, *, alone: bool) -> str:
    if standing.ending is not None:
        return standing.ending.text
    why = standing.cause.fault.title if standing.cause else "nothing moves"
    serving = standing.sight.serving if standing.sight else ""
    stuck = f"{_subject(standing.pin, alone=alone)} is stuck: {why}"
    return "; ".join(filter(None, (stuck, serving)))


def _bar(standing: RolloutProgress, now: datetime, *, alone: bool) -> Part:
    """One workload's bar, or its ending while others go on."""
    if standing.ending is not None:
        return Text(standing.ending.text)
    name = _named(standing.pin, "", alone=alone)
    took = age(standing.pin.since, now)
    sight = standing.sight
    if sight is None:
        return Text(f"{name}reading {standing.pin.followed.ref.cluster} · {took}")
    total = sight.workload.replicas
    if not (total and (sight.new or sight.old)):
        return Text(f"{name}{status(sight.workload).message} · {took}")
    old = f"{len(sight.old)} old pod{'' if len(sight.old) == 1 else 's'} left" if sight.old else ""
    # Ready pods count as available only after minReadySeconds; without a note, the full bar would look stuck.
    settling = sight.ready == total and not old and pick(sight.workload.manifest, "spec.minReadySeconds")
    waits = "waiting for them to count as available" if settling else ""
    return Progress(
        sight.ready, total, " · ".join(filter(None, (f"{name}{sight.ready}/{total} ready", old, waits, took)))
    )


def _subject(pin: TrackedWrite, *, alone: bool) -> str:
    """Name the rollout for a notification: `web v2`, or `deploy/web v2` if there are several workloads."""
    ref, version = pin.followed.ref, pin.followed.version
    return f"{ref.name if alone else label(pin)} {version}" if version else label(pin)


def _doing(standings: Sequence[RolloutProgress]) -> str:
    pins = [standing.pin for standing in standings]
    names = ", ".join(pin.followed.ref.name for pin in pins)
    versions = " and ".join(dict.fromkeys(pin.followed.version for pin in pins if pin.followed.version))
    if all(is_restart(pin.changes) for pin in pins):
        return f"Restarting {names}"
    if all(pin.scales_only for pin in pins):
        return f"Scaling {names} to {pins[0].changes[0].after}"
    return f"Rolling out {names} {versions}".rstrip()


def _done(pin: TrackedWrite, *, alone: bool) -> str:
    what = _subject(pin, alone=alone)
    if pin.scales_only:
        return f"{what} scaled to {pin.changes[0].after}"
    return f"{what} {'restarted' if is_restart(pin.changes) else 'rolled out'}"


def _after(done: str, took: timedelta) -> str:
    return done if took < _AT_ONCE else f"{done} ({span(took)})"


def label(pin: TrackedWrite) -> str:
    """How a person names the workload: `deploy/web`."""
    return f"{Kind.of(pin.followed.ref.kind).short}/{pin.followed.ref.name}"


def _named(pin: TrackedWrite, text: str, *, alone: bool) -> str:
    """Return the text with its workload in front, if the reply covers several and the text does not name it."""
    return text if alone or text.startswith(label(pin)) else f"{label(pin)}: {text}"


def _buttons(standings: Sequence[RolloutProgress], phase: Phase) -> tuple[Part, ...]:
    """What one may do now, each line once. The workload that is in trouble goes first."""
    first = min(standings, key=lambda one: not (one.phase is Phase.STUCK or _failed(one)))
    ref = first.pin.followed.ref
    at = f"--cluster {ref.cluster} -n {ref.namespace}"
    verdicts = {standing.ending.verdict for standing in standings if standing.ending is not None}
    troubled = phase is Phase.STUCK or Verdict.FAILED in verdicts
    found: list[Button] = []
    if verdicts <= {Verdict.ROLLED_OUT, Verdict.FAILED, Verdict.HELD}:
        style = Style.PRIMARY if troubled else Style.PLAIN
        own = [standing for standing in standings if _may_undo(standing)]
        serving = _offer_serving(own, at) if troubled else ()
        found += serving or [Button("Undo", _guard_undo(standing.pin.undo, own), style) for standing in own]
    if phase is not Phase.MOVING and verdicts <= {Verdict.ROLLED_OUT, Verdict.FAILED}:
        found.append(_telling(first, at))
    found += [
        Button(
            word if len(standings) == 1 else f"{word} {one.pin.followed.ref.name}",
            f"rollout {word.lower()} {label(one.pin)} {at}",
        )
        for one in standings
        if any(kind.pausable and kind.kind == one.pin.followed.ref.kind for kind in Kind)
        for word in _pausing(one)
    ]
    if verdicts & {Verdict.SUPERSEDED, Verdict.REPLACED, Verdict.UNKNOWN}:
        found.append(Button("Status", f"rollout status {label(first.pin)} {at}"))
    items = tuple({button.line: button for button in found}.values())
    return (Buttons(items),) if items else ()


def _offer_serving(standings: Sequence[RolloutProgress], at: str) -> tuple[Button, ...]:
    """Return the Undo buttons of a message that names a version as serving; () if the plan's own will do.

    Undo returns to that version. A change of more than the pod template (replicas, configuration, an apply) keeps its
    own button beside it.
    """
    named = [
        (standing.pin, standing.sight)
        for standing in standings
        if standing.sight and find_named_revision(standing.sight) and not standing.sight.workload.paused
    ]
    if not named:
        return ()
    write, snapshots = named[0][0], [snapshot for _, snapshot in named]
    command, app, *_ = write.undo.split()
    made_version = _makes_version(write)
    direct = all(find_named_revision(snapshot) == previous(snapshot.revisions) for snapshot in snapshots)
    if command == "apply" and made_version and direct:
        return ()  # it returns to these revisions too, and takes the other objects along
    if command != "undo":  # its line names no app
        app, snapshots = label(write), snapshots[:1]
    undo = Button("Undo", write_serving_line(app, snapshots, at), Style.PRIMARY)
    return (undo,) if made_version and command != "apply" else (undo, Button("Undo only this change", write.undo))


def _guard_undo(line: str, standings: Sequence[RolloutProgress]) -> str:
    """Tie an undo line to the pod templates that its action wrote, so that it takes back no later change."""
    written = [
        standing.sight.workload
        for standing in standings
        if standing.sight and _makes_version(standing.pin)
        if standing.sight.workload.generation >= standing.pin.generation
    ]
    return guard_line(line, written)


def _makes_version(write: TrackedWrite) -> bool:
    return not (write.scales_only or is_restart(write.changes))


def _may_undo(standing: RolloutProgress) -> bool:
    """A paused Deployment cannot be rolled back before it is resumed (kubectl's rule); its scale can.

    Without a history, the revision before is gone once the rollout is complete.
    """
    write, snapshot = standing.pin, standing.sight
    complete = standing.ending is not None and standing.ending.verdict is Verdict.ROLLED_OUT
    if complete and snapshot and not keeps_history(snapshot.workload) and _makes_version(write):
        return write.undo.startswith("apply ")  # it stores the former values itself
    return bool(write.undo) and (write.scales_only or not _paused(standing))


def _paused(standing: RolloutProgress) -> bool:
    return standing.sight is not None and standing.sight.workload.paused


def _pausing(standing: RolloutProgress) -> tuple[str, ...]:
    """Only Deployments are paused and resumed (as in kubectl), and scaling cannot be paused at all."""
    paused = _paused(standing)
    if standing.ending is None and not standing.pin.scales_only:
        return ("Resume",) if paused else ("Pause",)
    return ("Resume",) if paused and standing.ending is not None and standing.ending.verdict is Verdict.HELD else ()


def _telling(standing: RolloutProgress, at: str) -> Button:
    """Offer the relevant log, or the events if no container ever ran."""
    cause = standing.cause
    if cause is None:
        return Button("Logs", f"logs {label(standing.pin)} {at}")
    if (log := cause.fault.log) is None:
        return Button("Events", f"events {label(standing.pin)} {at}")
    option = " --previous" if log.previous else ""
    return Button("Logs", f"logs pod/{log.pod} --container {log.container}{option} {at}")
