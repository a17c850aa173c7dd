"""The executor's dry runs: what the API server says that a plan would change, and what other tools will make of it."""

import asyncio

from bot.core.actions.owner_notes import warn_of_next_run
from bot.core.actions.preconditions import CONFLICT_PAUSE, CONFLICT_TRIES, read_expected, resource_version
from bot.core.actions.redacting_writer import RedactingWriter
from bot.core.actions.state_writer import StateWriter
from bot.core.clock import Clock
from bot.core.cluster import Clusters, Written
from bot.core.errors import Stale
from bot.core.json_values import Json
from bot.core.objects.diff import bare, changes, removed
from bot.core.people import Identity
from bot.core.plan import Change, ClusterWrite, ObjectChange, Plan, Preview, StateWrite, Verb
from bot.core.reply import Tone


class Previewer:
    """Sends dry runs, and nothing else."""

    def __init__(self, clusters: Clusters, state: StateWriter, clock: Clock) -> None:
        self._clusters = clusters
        self._state = state
        self._clock = clock

    async def preview(self, plan: Plan, identity: Identity) -> Preview:
        """Return the preview of all steps. Raises what a write would raise."""
        steps = await asyncio.gather(*(self._preview_step(write, identity) for write in plan.steps))
        notes = [note for step in steps for note in step.notes]
        return Preview(
            tuple(change for step in steps for change in step.changes if change.fields),
            tuple(dict.fromkeys(warning for step in steps for warning in step.warnings)),
            # That a restart is harmless would only distract from a warning about the change that needs it.
            notes=tuple([note for note in notes if note.tone is Tone.WARN] or notes),
        )

    async def try_write(self, write: ClusterWrite, identity: Identity) -> tuple[Json | None, Written]:
        """Return the target now, and the answer to a dry run of the write."""
        writer = RedactingWriter(self._clusters.writer(write.target.cluster, identity))
        for attempt in range(CONFLICT_TRIES):
            before = await read_expected(writer, write)
            try:
                return before, await writer.send(
                    write, resource_version=resource_version(before), stamp=None, dry_run=True
                )
            except Stale:
                if attempt + 1 == CONFLICT_TRIES:
                    raise
                await self._clock.sleep(CONFLICT_PAUSE)
        raise AssertionError("the loop returns or raises")

    async def _preview_step(self, write: Change, identity: Identity) -> Preview:
        if isinstance(write, StateWrite):
            return Preview((await self._state.preview(write),))
        before, written = await self.try_write(write, identity)
        if before is None and (write.verb is Verb.APPLY or write.target.kind == "Secret"):
            fields = changes(bare(write.target), written.manifest) or changes(None, written.manifest)
        else:
            fields = removed(before) if write.verb in (Verb.DELETE, Verb.EVICT) else changes(before, written.manifest)
        manager = self._clusters.writer(write.target.cluster, identity).manager
        notes = tuple(warn_of_next_run(write, before or {}, fields, manager))
        return Preview((ObjectChange(write.target, fields),), written.warnings, notes=notes)
