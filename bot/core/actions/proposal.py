"""What a person consents to: a plan with the API server's preview of it, and what its follow is pinned to."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Self

from bot.core.actions.replies import build_diffs, collect_notes
from bot.core.actions.step_handler import AppliedStep
from bot.core.objects.defaults import hide_defaults
from bot.core.plan import Plan, Preview
from bot.core.reply import Diff, DiffSign, Note, Part, Tone
from bot.core.rollouts.status import hash_template
from bot.core.rollouts.tracked_write import TrackedWrite

_MAX_DIFFS = 10


@dataclass(frozen=True, slots=True)
class Proposal:
    """A plan with what the API server says about it; `preface` is said before the change, wherever it is shown."""

    plan: Plan
    preview: Preview
    preface: tuple[Part, ...] = ()

    @property
    def parts(self) -> tuple[Part, ...]:
        """The change as people see it first: without the server's defaults of new objects."""
        if self.plan.quiet:
            return (*self.preface, *collect_notes(self.plan, self.preview))
        return self.describe(hide_defaults(self.plan, self.preview))

    def describe(self, preview: Preview) -> tuple[Part, ...]:
        """Return the diffs of a preview with the notes of this plan."""
        diffs, plan_notes = build_diffs(preview), collect_notes(self.plan, preview)
        if len(diffs) <= _MAX_DIFFS:
            return (*self.preface, *diffs, *plan_notes)
        # A long message is cut, so the warnings come first, and few parts share the space.
        joined = {tone: " ".join(note.text for note in plan_notes if note.tone is tone) for tone in reversed(Tone)}
        lines = tuple(line for diff in diffs for line in ((DiffSign.SAME, f"# {diff.title}"), *diff.lines))
        first = (Note(text, tone) for tone, text in joined.items() if text)
        return (*self.preface, *first, Diff(f"{len(diffs)} objects", lines))

    @property
    def diff(self) -> tuple[str, ...]:
        """The change in lines of text, as it was shown: what the audit keeps of it."""
        return tuple(
            line
            for part in build_diffs(self.preview)
            for line in (part.title, *(f"{sign} {text}" for sign, text in part.lines))
        )

    def add_warnings(self, steps: Sequence[AppliedStep]) -> Self:
        """Return the proposal with what went wrong after its writes, to be shown with every later state."""
        warnings = tuple(step.warning for step in steps if step.warning)
        return replace(self, plan=replace(self.plan, notes=(*self.plan.notes, *warnings)))

    def build_tracked_writes(self, steps: Sequence[AppliedStep], now: datetime) -> tuple[TrackedWrite, ...]:
        """What is followed, pinned to what was written: uid, generation and template from the write's own answer."""
        tracked_writes = []
        for follow_target in self.plan.follow:
            step = next(
                (step for step in steps if replace(step.write.target, subresource="") == follow_target.ref), None
            )
            is_whole_object = step is not None and not step.write.target.subresource
            changed = next(
                (c.fields for c in self.preview.changes if replace(c.ref, subresource="") == follow_target.ref), ()
            )
            tracked_writes.append(
                TrackedWrite(
                    follow_target,
                    uid=step.uid if step else "",
                    generation=step.generation if step and is_whole_object else 0,
                    since=now,
                    changes=changed,
                    undo=self.plan.undo,
                    template=hash_template(step.manifest) if step and is_whole_object else "",
                )
            )
        return tuple(tracked_writes)
