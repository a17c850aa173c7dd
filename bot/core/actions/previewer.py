"""The executor's dry runs: what the API server says that a plan would change, and what other tools will make of it."""

import asyncio
from dataclasses import dataclass, field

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
from bot.core.plan import Change, ClusterWrite, ObjectChange, ObjectRef, Plan, Preview, StateWrite, Verb
from bot.core.reply import Tone


@dataclass(frozen=True, slots=True)
class Transition:
    """An object before and after a dry run; empty where it does not exist. Not redacted, so never stored or shown."""

    ref: ObjectRef
    before: Json = field(repr=False)
    after: Json = field(repr=False)


class Previewer:
    """Sends dry runs, and nothing else."""

    def __init__(self, clusters: Clusters, state: StateWriter, clock: Clock) -> None:
        self._clusters = clusters
        self._state = state
        self._clock = clock

    async def try_plan(self, plan: Plan, identity: Identity) -> tuple[Preview, tuple[Transition, ...]]:
        """Return the preview of all steps, and their objects on the cluster. Raises what a write would raise."""
        tried = await asyncio.gather(*(self._preview_step(write, identity) for write in plan.steps))
        steps = [preview for preview, _ in tried]
        notes = [note for step in steps for note in step.notes]
        preview = Preview(
            tuple(change for step in steps for change in step.changes if change.fields),
            tuple(dict.fromkeys(warning for step in steps for warning in step.warnings)),
            # That a restart is harmless would only distract from a warning about the change that needs it.
            notes=tuple([note for note in notes if note.tone is Tone.WARN] or notes),
        )
        return preview, tuple(transition for _, transition in tried if transition)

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

    async def _preview_step(self, write: Change, identity: Identity) -> tuple[Preview, Transition | None]:
        if isinstance(write, StateWrite):
            return Preview((await self._state.preview(write),)), None
        before, written = await self.try_write(write, identity)
        removes = write.verb in (Verb.DELETE, Verb.EVICT)
        if before is None and (write.verb is Verb.APPLY or write.target.kind == "Secret"):
            fields = changes(bare(write.target), written.manifest) or changes(None, written.manifest)
        else:
            fields = removed(before) if removes else changes(before, written.manifest)
        manager = self._clusters.writer(write.target.cluster, identity).manager
        notes = tuple(warn_of_next_run(write, before or {}, fields, manager))
        transition = Transition(write.target, before or {}, {} if removes else written.manifest)
        return Preview((ObjectChange(write.target, fields),), written.warnings, notes=notes), transition
