"""What was found at one place or several as messages: the digest itself, one line on a green day, and the details."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Final

from bot.core.digests.scope import DigestScope
from bot.core.digests.sections import PlaceSummary
from bot.core.listing import pluralize
from bot.core.reply import Bullets, Button, Buttons, Note, Part, Reply, Text, Tone

_MAX_SUMMARY_LINES: Final = 5  # lines of a section, or of one place of several, in the digest itself
_MAX_DETAIL_LINES: Final = 40  # lines of a section in the details
_MAX_BUTTONS: Final = 3
_WORST_FIRST: Final = (Tone.BAD, Tone.WARN, Tone.PLAIN, Tone.GOOD)


@dataclass(frozen=True, slots=True)
class Digest:
    """The message, and what belongs below it in its thread; None where the message says it all."""

    main: Reply
    details: Reply | None


def render_digest(summaries: Sequence[PlaceSummary]) -> Digest:
    """Return what was found, at one place at least, as messages."""
    scope_label = str(DigestScope(tuple(summary.place for summary in summaries), summaries[0].app))
    main, complete = (
        _render_one_place(summaries[0], scope_label)
        if len(summaries) == 1
        else _render_several_places(summaries, scope_label)
    )
    if complete and not any(summary.unchanged for summary in summaries):
        return Digest(main, None)
    detail_parts: list[Part] = [
        _build_capped_bullets(
            section.title if len(summaries) == 1 else f"{summary.place}: {section.title}",
            section.details or section.lines,
        )
        for summary in summaries
        for section in (
            *summary.visible_sections,
            *(replace(old, title=f"Unchanged: {old.title}") for old in summary.unchanged),
        )
    ]
    if len(summaries) > 1:
        detail_parts += [
            part for summary in summaries if summary.metrics for part in (Text(f"{summary.place}:"), *summary.metrics)
        ]
    since = next(summary.since for summary in summaries if summary.since)
    return Digest(main, Reply(f"Details since {since}", parts=tuple(detail_parts), place=scope_label))


def _render_one_place(summary: PlaceSummary, scope_label: str) -> tuple[Reply, bool]:
    """Return the message of one place, and whether it says everything."""
    if not summary.sections:
        count = len(summary.changed.lines)
        changes = f" {pluralize(count, 'change')} since {summary.since}." if count else ""
        score = f" {summary.practices.title}." if summary.score_moved else ""
        return Reply(
            f"{summary.headline}{changes}{score}", summary.tone, summary.notes, scope_label
        ), not summary.visible_sections
    bullets = [
        _build_capped_bullets(section.title, section.lines, _MAX_SUMMARY_LINES) for section in summary.visible_sections
    ]
    score = f"{summary.practices.title}." if summary.score_moved and not summary.practices.lines else ""
    unchanged = "What has not changed is in the thread." if summary.unchanged else ""
    since = Note(" ".join(filter(None, (f"Since {summary.since}.", summary.history, score, unchanged))))
    parts: tuple[Part, ...] = (*bullets, *summary.metrics, *summary.notes, since, Buttons(summary.buttons))
    complete = not any(
        section.details or len(section.lines) > _MAX_SUMMARY_LINES for section in summary.visible_sections
    )
    return Reply(summary.headline, summary.tone, parts, scope_label), complete


def _render_several_places(summaries: Sequence[PlaceSummary], scope_label: str) -> tuple[Reply, bool]:
    """Return the message of several places, the worst first, and whether it says everything."""
    ordered = sorted(summaries, key=lambda place_summary: _WORST_FIRST.index(place_summary.tone))
    tone = ordered[0].tone
    bad = [place_summary for place_summary in ordered if place_summary.tone in (Tone.BAD, Tone.WARN)]
    if bad:
        headline = f"{len(bad)} of {len(summaries)} places {'needs' if len(bad) == 1 else 'need'} attention."
    elif tone is Tone.GOOD:
        headline = f"All is well at {len(summaries)} places."
    else:
        headline = "No problem in what I could check."
    steps = tuple(Button(f"Show {place_summary.place}", place_summary.line) for place_summary in bad[:_MAX_BUTTONS])
    parts = (*map(_render_place_part, ordered), *((Buttons(steps),) if steps else ()))
    return Reply(headline, tone, parts, scope_label), not any(summary.visible_sections for summary in summaries)


def _render_place_part(summary: PlaceSummary) -> Part:
    title = f"{summary.place}: {summary.headline}"
    lines = [f"{section.title}: {line}" for section in summary.sections for line in section.lines]
    lines += [note.text for note in summary.notes]
    return _build_capped_bullets(title, lines, _MAX_SUMMARY_LINES) if lines else Text(title)


def _build_capped_bullets(title: str, lines: Sequence[str], limit: int = _MAX_DETAIL_LINES) -> Bullets:
    more = [f"and {len(lines) - limit} more"] if len(lines) > limit else []
    return Bullets(title, (*lines[:limit], *more))
