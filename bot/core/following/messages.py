"""Build the progress message of a rollout: one message for all its workloads, from the first pod to the verdict.

All its wording is here: headline, progress, the cause with its next step, and the buttons of each phase.
"""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.diagnosis.faults import CLOCK_SKEW
from bot.core.diagnosis.rollout_snapshot import RolloutSnapshot
from bot.core.diagnosis.stuck_rollout import Cause
from bot.core.following.progress import Phase, ProgressUpdate, RolloutProgress
from bot.core.json_values import get_path
from bot.core.objects.revisions import keeps_history
from bot.core.reply import Button, Buttons, Code, Fields, Note, Part, Progress, Style, Text, Tone
from bot.core.rollouts.status import RolloutOutcome, RolloutVerdict, compute_rollout_status
from bot.core.rollouts.tracked_write import TrackedWrite, is_restart
from bot.core.text.durations import format_age, format_rounded_duration
from bot.core.undo.exact_option import find_named_revision, guard_line, write_serving_line
from bot.core.undo.target_revision import find_previous_revision
from bot.core.workload import WorkloadKind


def build_progress_message(progresses: Sequence[RolloutProgress], now: datetime, done: str = "") -> ProgressUpdate:
    """The message about all workloads of one action. `done` are the plan's words of success, where it has any."""
    if all(progress.result is not None for progress in progresses):
        return _build_final_update(progresses, now, done)
    single = len(progresses) == 1
    stuck = [progress for progress in progresses if progress.phase is Phase.STUCK or _has_failed(progress)]
    bars = tuple(_build_progress_bar(progress, now, single=single) for progress in progresses)
    notes = tuple(
        part for progress in progresses if progress not in stuck for part in _build_notes(progress, single=single)
    )
    if stuck:
        headline = "; ".join(_describe_stuck(progress, single=single) for progress in stuck)
        parts = (*bars, *_describe_causes(stuck), *notes, *_build_buttons(progresses, Phase.STUCK))
        return ProgressUpdate(Phase.STUCK, headline, Tone.BAD, parts)
    headline = _describe_activity(progresses)
    return ProgressUpdate(Phase.MOVING, headline, Tone.WAIT, (*bars, *notes, *_build_buttons(progresses, Phase.MOVING)))


def describe_outcome(
    tracked_write: TrackedWrite,
    verdict: RolloutVerdict,
    snapshot: RolloutSnapshot | None,
    cause: Cause | None,
    elapsed: timedelta,
    done: str,
    *,
    single: bool,
) -> str:
    """The verdict on one workload as a sentence without a full stop.

    `done` is the success text, or "". Unless `single` is set, the sentence names the workload.
    """
    subject = _name_rollout(tracked_write, single=single)
    match verdict.outcome:
        case RolloutOutcome.ROLLED_OUT:
            return _append_duration(done or _describe_success(tracked_write, single=single), elapsed)
        case RolloutOutcome.FAILED:
            reason = cause.fault.title if cause else verdict.reason
            serving = snapshot.serving_text if snapshot else ""
            return "; ".join(filter(None, (f"{subject} failed: {reason}", serving)))
        case RolloutOutcome.HELD:
            if tracked_write.scales_only and snapshot is not None:  # pausing holds the pods' version, not their number
                have = f"{snapshot.workload.status.ready}/{snapshot.workload.replicas}"
                return f"{subject} has {have} pods ready; {verdict.reason}"
            return f"{subject} waits: {verdict.reason}"
        case RolloutOutcome.SUPERSEDED:
            return f"{subject} was {verdict.reason}"
        case RolloutOutcome.REPLACED:
            return f"{subject} failed and was {verdict.reason}"
        case RolloutOutcome.GONE:
            return f"{label_workload(tracked_write)} is gone: {verdict.reason}"
        case RolloutOutcome.UNKNOWN:
            return f"I can no longer follow {subject}: {verdict.reason}"


def describe_cause(cause: Cause) -> tuple[Part, ...]:
    """A cause in full: what is wrong, where, which changed field did it, what to do next, the last lines of the log."""
    fault = cause.fault
    more = f" (and {cause.similar_pods} more)" if cause.similar_pods else ""
    evidence = fault.evidence if fault.evidence not in fault.explanation else ""
    labelled = (
        ("Pod", f"{fault.pod}{more}" if fault.pod else ""),
        ("Container", fault.container),
        ("Says", evidence),
        ("Changed", cause.blame),
        ("Next", fault.hint),
    )
    parts: list[Part] = [Text(fault.explanation), Fields(tuple((label, text) for label, text in labelled if text))]
    if cause.output:
        parts.append(Code(cause.output, title=f"last lines of {fault.container}"))
    return tuple(parts)


def _build_final_update(progresses: Sequence[RolloutProgress], now: datetime, done: str) -> ProgressUpdate:
    results = [progress.result for progress in progresses if progress.result is not None]
    outcomes = {result.outcome for result in results}
    good = outcomes == {RolloutOutcome.ROLLED_OUT}
    restarted = [progress for progress in progresses if good and _count_restarts(progress)]
    tone = Tone.BAD if outcomes & _FAILURES else Tone.GOOD if good and not restarted else Tone.WARN
    if good and len(results) > 1:
        elapsed = now - min(finished.tracked_write.since for finished in results)
        headline = _append_duration(done or _describe_success(results[0].tracked_write, single=True), elapsed)
        lines: tuple[Part, ...] = ()
    else:
        bad = sorted(results, key=lambda result: result.outcome not in _FAILURES)
        headline = bad[0].text
        lines = tuple(Text(result.text) for result in bad[1:])
    details = _describe_causes([progress for progress in progresses if _has_failed(progress)])
    restart_notes = tuple(_warn_of_restarts(progress) for progress in restarted)
    unfollowed = (_UNFOLLOWED_NOTE,) if RolloutOutcome.UNKNOWN in outcomes else ()
    parts = (*lines, *details, *restart_notes, *unfollowed, *_build_buttons(progresses, Phase.ENDED))
    return ProgressUpdate(Phase.ENDED, headline, tone, parts)


_FAILURES: Final = frozenset({RolloutOutcome.FAILED, RolloutOutcome.REPLACED})
_AT_ONCE: Final = timedelta(seconds=1)  # "0 s" would read like a mistake
_UNFOLLOWED_NOTE: Final = Text("The change stays applied, and the rollout goes on without me.")


def _count_restarts(progress: RolloutProgress) -> int:
    """Restarts of the pods that this rollout made; those that were there before may have restarted long ago."""
    pods = progress.snapshot.new if progress.snapshot else ()
    return sum(pod.restarts for pod in pods if pod.created >= progress.tracked_write.since - CLOCK_SKEW)


def _warn_of_restarts(progress: RolloutProgress) -> Note:
    restarts = _count_restarts(progress)
    times = "once" if restarts == 1 else f"{restarts} times"
    return Note(
        f"Its pods restarted {times} on the way: keep an eye on {label_workload(progress.tracked_write)}.", Tone.WARN
    )


def _has_failed(progress: RolloutProgress) -> bool:
    return progress.result is not None and progress.result.outcome in _FAILURES


def _describe_causes(failing: Sequence[RolloutProgress]) -> tuple[Part, ...]:
    """Show the first cause in full, since an app's workloads usually share it. Other causes get one sentence."""
    causes = [(progress, progress.cause) for progress in failing if progress.cause]
    other_causes: dict[str, Part] = {}
    for progress, cause in causes[1:]:
        if not cause.fault.has_same_cause(causes[0][1].fault):
            other_causes.setdefault(
                cause.fault.explanation, Text(f"{label_workload(progress.tracked_write)}: {cause.fault.explanation}")
            )
    if not causes:
        return ()
    first, cause = causes[0]
    if first.result is not None and first.result.outcome is RolloutOutcome.REPLACED:  # there is nothing left to undo
        cause = replace(cause, fault=replace(cause.fault, hint=""))
    return (*describe_cause(cause), *other_causes.values())


def _build_notes(progress: RolloutProgress, *, single: bool) -> tuple[Part, ...]:
    """Return notes for a running rollout: possibly transient faults, and what cannot be read."""
    if progress.result is not None:
        return ()
    hint = progress.cause.fault.explanation if progress.cause else ""
    return tuple(
        Note(_prefix_workload(progress.tracked_write, text, single=single), Tone.WARN)
        for text in (hint, progress.read_error)
        if text
    )


def _describe_stuck(progress: RolloutProgress, *, single: bool) -> str:
    if progress.result is not None:
        return progress.result.text
    reason = progress.cause.fault.title if progress.cause else "nothing moves"
    serving = progress.snapshot.serving_text if progress.snapshot else ""
    stuck = f"{_name_rollout(progress.tracked_write, single=single)} is stuck: {reason}"
    return "; ".join(filter(None, (stuck, serving)))


def _build_progress_bar(progress: RolloutProgress, now: datetime, *, single: bool) -> Part:
    """One workload's bar, or its ending while others go on."""
    if progress.result is not None:
        return Text(progress.result.text)
    name = _prefix_workload(progress.tracked_write, "", single=single)
    elapsed = format_age(progress.tracked_write.since, now)
    snapshot = progress.snapshot
    if snapshot is None:
        return Text(f"{name}reading {progress.tracked_write.target.ref.cluster} · {elapsed}")
    total = snapshot.workload.replicas
    if not (total and (snapshot.new or snapshot.old)):
        return Text(f"{name}{compute_rollout_status(snapshot.workload).message} · {elapsed}")
    old = f"{len(snapshot.old)} old pod{'' if len(snapshot.old) == 1 else 's'} left" if snapshot.old else ""
    # Ready pods count as available only after minReadySeconds; without a note, the full bar would look stuck.
    awaiting_min_ready = (
        snapshot.ready == total and not old and get_path(snapshot.workload.manifest, "spec.minReadySeconds")
    )
    wait_note = "waiting for them to count as available" if awaiting_min_ready else ""
    return Progress(
        snapshot.ready,
        total,
        " · ".join(filter(None, (f"{name}{snapshot.ready}/{total} ready", old, wait_note, elapsed))),
    )


def _name_rollout(tracked_write: TrackedWrite, *, single: bool) -> str:
    """Name the rollout for a notification: `web v2`, or `deploy/web v2` if there are several workloads."""
    ref, version = tracked_write.target.ref, tracked_write.target.version
    return (
        f"{ref.name if single else label_workload(tracked_write)} {version}"
        if version
        else label_workload(tracked_write)
    )


def _describe_activity(progresses: Sequence[RolloutProgress]) -> str:
    tracked_writes = [progress.tracked_write for progress in progresses]
    names = ", ".join(tracked_write.target.ref.name for tracked_write in tracked_writes)
    versions = " and ".join(
        dict.fromkeys(tracked_write.target.version for tracked_write in tracked_writes if tracked_write.target.version)
    )
    if all(is_restart(tracked_write.changes) for tracked_write in tracked_writes):
        return f"Restarting {names}"
    if all(tracked_write.scales_only for tracked_write in tracked_writes):
        return f"Scaling {names} to {tracked_writes[0].changes[0].after}"
    return f"Rolling out {names} {versions}".rstrip()


def _describe_success(tracked_write: TrackedWrite, *, single: bool) -> str:
    subject = _name_rollout(tracked_write, single=single)
    if tracked_write.scales_only:
        return f"{subject} scaled to {tracked_write.changes[0].after}"
    return f"{subject} {'restarted' if is_restart(tracked_write.changes) else 'rolled out'}"


def _append_duration(done: str, elapsed: timedelta) -> str:
    return done if elapsed < _AT_ONCE else f"{done} ({format_rounded_duration(elapsed)})"


def label_workload(tracked_write: TrackedWrite) -> str:
    """How a person names the workload: `deploy/web`."""
    return f"{WorkloadKind.from_api_kind(tracked_write.target.ref.kind).short}/{tracked_write.target.ref.name}"


def _prefix_workload(tracked_write: TrackedWrite, text: str, *, single: bool) -> str:
    """Return the text with its workload in front, if the reply covers several and the text does not name it."""
    return (
        text if single or text.startswith(label_workload(tracked_write)) else f"{label_workload(tracked_write)}: {text}"
    )


def _build_buttons(progresses: Sequence[RolloutProgress], phase: Phase) -> tuple[Part, ...]:
    """What one may do now, each line once. The workload that is in trouble goes first."""
    first = min(progresses, key=lambda candidate: not (candidate.phase is Phase.STUCK or _has_failed(candidate)))
    ref = first.tracked_write.target.ref
    at = f"--cluster {ref.cluster} -n {ref.namespace}"
    outcomes = {progress.result.outcome for progress in progresses if progress.result is not None}
    failing = phase is Phase.STUCK or RolloutOutcome.FAILED in outcomes
    buttons: list[Button] = []
    if outcomes <= {RolloutOutcome.ROLLED_OUT, RolloutOutcome.FAILED, RolloutOutcome.HELD}:
        style = Style.PRIMARY if failing else Style.PLAIN
        undoable = [progress for progress in progresses if _can_undo(progress)]
        serving = _build_serving_undo_buttons(undoable, at) if failing else ()
        buttons += serving or [
            Button("Undo", _guard_undo(progress.tracked_write.undo, undoable), style) for progress in undoable
        ]
    if phase is not Phase.MOVING and outcomes <= {RolloutOutcome.ROLLED_OUT, RolloutOutcome.FAILED}:
        buttons.append(_build_logs_button(first, at))
    buttons += [
        Button(
            word if len(progresses) == 1 else f"{word} {candidate.tracked_write.target.ref.name}",
            f"rollout {word.lower()} {label_workload(candidate.tracked_write)} {at}",
        )
        for candidate in progresses
        if any(kind.pausable and kind.kind == candidate.tracked_write.target.ref.kind for kind in WorkloadKind)
        for word in _list_pause_actions(candidate)
    ]
    if outcomes & {RolloutOutcome.SUPERSEDED, RolloutOutcome.REPLACED, RolloutOutcome.UNKNOWN}:
        buttons.append(Button("Status", f"rollout status {label_workload(first.tracked_write)} {at}"))
    items = tuple({button.line: button for button in buttons}.values())
    return (Buttons(items),) if items else ()


def _build_serving_undo_buttons(progresses: Sequence[RolloutProgress], at: str) -> tuple[Button, ...]:
    """Return the Undo buttons of a message that names a version as serving; () if the plan's own will do.

    Undo returns to that version. A change of more than the pod template (replicas, configuration, an apply) keeps its
    own button beside it.
    """
    with_serving = [
        (progress.tracked_write, progress.snapshot)
        for progress in progresses
        if progress.snapshot and find_named_revision(progress.snapshot) and not progress.snapshot.workload.paused
    ]
    if not with_serving:
        return ()
    write, snapshots = with_serving[0][0], [snapshot for _, snapshot in with_serving]
    command, app, *_ = write.undo.split()
    new_version = _makes_version(write)
    direct = all(find_named_revision(snapshot) == find_previous_revision(snapshot.revisions) for snapshot in snapshots)
    if command == "apply" and new_version and direct:
        return ()  # it returns to these revisions too, and takes the other objects along
    if command != "undo":  # its line names no app
        app, snapshots = label_workload(write), snapshots[:1]
    undo = Button("Undo", write_serving_line(app, snapshots, at), Style.PRIMARY)
    return (undo,) if new_version and command != "apply" else (undo, Button("Undo only this change", write.undo))


def _guard_undo(line: str, progresses: Sequence[RolloutProgress]) -> str:
    """Tie an undo line to the pod templates that its action wrote, so that it takes back no later change."""
    workloads = [
        progress.snapshot.workload
        for progress in progresses
        if progress.snapshot and _makes_version(progress.tracked_write)
        if progress.snapshot.workload.generation >= progress.tracked_write.generation
    ]
    return guard_line(line, workloads)


def _makes_version(write: TrackedWrite) -> bool:
    return not (write.scales_only or is_restart(write.changes))


def _can_undo(progress: RolloutProgress) -> bool:
    """A paused Deployment cannot be rolled back before it is resumed (kubectl's rule); its scale can.

    Without a history, the revision before is gone once the rollout is complete.
    """
    write, snapshot = progress.tracked_write, progress.snapshot
    complete = progress.result is not None and progress.result.outcome is RolloutOutcome.ROLLED_OUT
    if complete and snapshot and not keeps_history(snapshot.workload) and _makes_version(write):
        return write.undo.startswith("apply ")  # it stores the former values itself
    return bool(write.undo) and (write.scales_only or not _is_paused(progress))


def _is_paused(progress: RolloutProgress) -> bool:
    return progress.snapshot is not None and progress.snapshot.workload.paused


def _list_pause_actions(progress: RolloutProgress) -> tuple[str, ...]:
    """Only Deployments are paused and resumed (as in kubectl), and scaling cannot be paused at all."""
    paused = _is_paused(progress)
    if progress.result is None and not progress.tracked_write.scales_only:
        return ("Resume",) if paused else ("Pause",)
    return (
        ("Resume",) if paused and progress.result is not None and progress.result.outcome is RolloutOutcome.HELD else ()
    )


def _build_logs_button(progress: RolloutProgress, at: str) -> Button:
    """Offer the relevant log, or the events if no container ever ran."""
    cause = progress.cause
    if cause is None:
        return Button("Logs", f"logs {label_workload(progress.tracked_write)} {at}")
    if (log := cause.fault.log) is None:
        return Button("Events", f"events {label_workload(progress.tracked_write)} {at}")
    option = " --previous" if log.previous else ""
    return Button("Logs", f"logs pod/{log.pod} --container {log.container}{option} {at}")
