"""Replies of the pipeline itself: refusals, bugs, plans, and requests for a confirmation."""

from dataclasses import replace

from bot.core.actions.executor import Interrupted
from bot.core.errors import Forbidden, RefusedBy, SteersmanError, Unavailable, UsageError
from bot.core.objects.diff import render_diff
from bot.core.plan import Place, Plan, Preview
from bot.core.reply import Button, Buttons, Diff, Note, Part, Reply, Text, Tone


def build_error_reply(error: SteersmanError, place: Place | None = None) -> Reply:
    """What happened, what to do next, and buttons that would do it."""
    parts: list[Part] = []
    if isinstance(error, Interrupted) and error.done:
        done = ", ".join(str(step.write.target) for step in error.done)
        parts.append(Note(f"Done before it stopped, and not taken back: {done}.", Tone.WARN))
    if error.hint:
        parts.append(Text(error.hint))
    if isinstance(error, UsageError) and error.usage:
        parts.append(Text(f"Usage: {error.usage}"))
    if error.choices:
        parts.append(Buttons(tuple(Button(choice.label, choice.line) for choice in error.choices)))
    tone = Tone.WAIT if error.choices else Tone.WARN if isinstance(error, Unavailable | UsageError) else Tone.BAD
    return Reply(_format_headline(error), tone, tuple(parts), str(place) if place else "")


def build_bug_reply(reference: str) -> Reply:
    """Return the answer after a bug: its reference, and nothing else."""
    return Reply(
        f"Something went wrong on my side (reference {reference}).",
        Tone.BAD,
        (Text("`status` shows the current state. The operator of this bot finds the details in the log."),),
    )


def build_no_change_reply(plan: Plan, place: Place) -> Reply:
    return Reply(f"{plan.summary}.", Tone.GOOD, plan.notes, str(place))


def build_diffs(preview: Preview) -> tuple[Diff, ...]:
    """Return a diff for each object; where they are in several namespaces, each names its own."""
    several = len({change.ref.namespace for change in preview.changes} - {""}) > 1
    return tuple(
        replace(render_diff(change), title=f"{change.ref} in {change.ref.place}") if several else render_diff(change)
        for change in preview.changes
    )


def collect_notes(plan: Plan, preview: Preview) -> tuple[Note, ...]:
    """Return what a person should know about a change, each sentence once."""
    warnings = (Note(f"The API server warns: {warning}", Tone.WARN) for warning in preview.warnings)
    return tuple({note.text: note for note in (*plan.notes, *preview.notes, *warnings)}.values())


def _format_headline(error: SteersmanError) -> str:
    cause = error.cause if isinstance(error, Interrupted) else error
    if isinstance(cause, Forbidden) and cause.refused_by is RefusedBy.CLUSTER:
        return f"The cluster refused: {error.message}"
    return error.message
