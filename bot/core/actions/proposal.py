"""What a person consents to: a plan with the API server's preview of it, and what its follow is pinned to."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Self

from bot.core.actions.replies import change_parts, notes
from bot.core.actions.step_handler import Step
from bot.core.objects.defaults import hide_defaults
from bot.core.plan import Plan, Preview
from bot.core.reply import Diff, Note, Part, Sign, Tone
from bot.core.rollouts.status import template_digest
from bot.core.rollouts.tracked_write import TrackedWrite

_MOST_DIFFS = 10


@dataclass(frozen=True, slots=True)
class Proposal:
    """A plan with what the API server says about it; `preface` is said before the change, wherever it is shown."""

    plan: Plan
    preview: Preview
    preface: tuple[Part, ...] = ()

    @property
    def parts(self) -> tuple[Part, ...]:
        """The change as people see it first: without the server's defaults of new objects."""
        return self.describe(hide_defaults(self.plan, self.preview))

    def describe(self, preview: Preview) -> tuple[Part, ...]:
        """Return the diffs of a preview with the notes of this plan."""
        diffs, said = change_parts(preview), notes(self.plan, preview)
        if len(diffs) <= _MOST_DIFFS:
            return (*self.preface, *diffs, *said)
        # A long message is cut, so the warnings come first, and few parts share the space.
        joined = {tone: " ".join(one.text for one in said if one.tone is tone) for tone in reversed(Tone)}
        lines = tuple(line for diff in diffs for line in ((Sign.SAME, f"# {diff.title}"), *diff.lines))
        first = (Note(text, tone) for tone, text in joined.items() if text)
        return (*self.preface, *first, Diff(f"{len(diffs)} objects", lines))

    @property
    def diff(self) -> tuple[str, ...]:
        """The change in lines of text, as it was shown: what the audit keeps of it."""
        return tuple(
            line
            for part in change_parts(self.preview)
            for line in (part.title, *(f"{sign} {text}" for sign, text in part.lines))
        )

    def add_warnings(self, steps: Sequence[Step]) -> Self:
        """Return the proposal with what went wrong after its writes, to be shown with every later state."""
        warnings = tuple(step.warning for step in steps if step.warning)
        return replace(self, plan=replace(self.plan, notes=(*self.plan.notes, *warnings)))

    def pins(self, steps: Sequence[Step], now: datetime) -> tuple[TrackedWrite, ...]:
        """What is followed, pinned to what was written: uid, generation and template from the write's own answer."""
        pins = []
        for followed in self.plan.follow:
            step = next((step for step in steps if replace(step.write.target, subresource="") == followed.ref), None)
            whole = step is not None and not step.write.target.subresource
            changed = next(
                (c.fields for c in self.preview.changes if replace(c.ref, subresource="") == followed.ref), ()
            )
            pins.append(
                TrackedWrite(
                    followed,
                    uid=step.uid if step else "",
                    generation=step.generation if step and whole else 0,
                    since=now,
                    changes=changed,
                    undo=self.plan.undo,
                    template=template_digest(step.manifest) if step and whole else "",
                )
            )
        return tuple(pins)
