"""Preview and apply the steps that write to a cluster.

Nothing is ever overwritten: each target is read again, compared with what the plan was decided from, and sent with the
resourceVersion just read.
"""

from dataclasses import replace
from typing import Final

from bot.core.actions.applied_writes import Overtaken, carries_action_id, is_applied, read_last_action_id
from bot.core.actions.field_release import release_fields
from bot.core.actions.owner_notes import warn_of_next_run
from bot.core.actions.preconditions import CONFLICT_PAUSE, CONFLICT_TRIES, read_expected, read_resource_version
from bot.core.actions.redacting_writer import RedactingWriter
from bot.core.actions.step_handler import AppliedStep, ConfirmStep, Resumption, Transition
from bot.core.clock import Clock
from bot.core.cluster import Clusters, WriteIds, Writer, WriteResult
from bot.core.errors import NotFound, Refused, Stale, SteersmanError, TimedOut, TooManyRequests, Unavailable
from bot.core.json_values import Json
from bot.core.objects.diff import build_empty_object, diff_deletion, diff_objects
from bot.core.people import Identity
from bot.core.plan import Absent, ClusterWrite, ObjectChange, Preview, Verb

_BUSY_SECONDS: Final = 30.0  # the longest that a person waits for a server that asks for patience (429)
_READ_BACKS: Final = 3
_READ_BACK_PAUSE: Final = 1.0


class ClusterStepHandler:
    """The `StepHandler` for a `ClusterWrite`."""

    def __init__(self, clusters: Clusters, clock: Clock) -> None:
        self._clusters = clusters
        self._clock = clock

    async def preview(self, write: ClusterWrite, identity: Identity) -> tuple[Preview, Transition]:
        """Return what the API server's dry run changes, and what other tools will make of it."""
        before, result = await self.try_write(write, identity)
        is_removal = write.verb in (Verb.DELETE, Verb.EVICT)
        if before is None and (write.verb is Verb.APPLY or write.target.kind == "Secret"):
            fields = diff_objects(build_empty_object(write.target), result.manifest) or diff_objects(
                None, result.manifest
            )
        else:
            fields = diff_deletion(before) if is_removal else diff_objects(before, result.manifest)
        manager = self._clusters.get_writer(write.target.cluster, identity).manager
        notes = tuple(warn_of_next_run(write, before or {}, fields, manager))
        transition = Transition(write.target, before or {}, {} if is_removal else result.manifest)
        return Preview((ObjectChange(write.target, fields),), result.warnings, notes=notes), transition

    async def apply(
        self, write: ClusterWrite, identity: Identity, write_ids: WriteIds, confirm_lease: ConfirmStep
    ) -> AppliedStep:
        """Send the write, then release the fields that it has made ours."""
        result = await self._send_write(write, identity, write_ids, confirm_lease)
        return await self._release_fields(write, result, identity, write_ids)

    async def resume(
        self,
        write: ClusterWrite,
        identity: Identity,
        write_ids: WriteIds,
        confirm_lease: ConfirmStep,
        resumption: Resumption,
        prior_action_id: str | None,
    ) -> AppliedStep:
        """Send the write unless the object shows that it was applied, then release its fields."""
        manifest = await self._finish_write(write, identity, write_ids, confirm_lease, resumption, prior_action_id)
        return await self._release_fields(write, WriteResult(manifest or {}), identity, write_ids)

    async def try_write(self, write: ClusterWrite, identity: Identity) -> tuple[Json | None, WriteResult]:
        """Return the target now, and the answer to a dry run of the write."""
        writer = self._open_writer(write, identity)
        for attempt in range(CONFLICT_TRIES):
            before = await read_expected(writer, write)
            try:
                return before, await writer.send(
                    write, resource_version=read_resource_version(before), write_ids=None, dry_run=True
                )
            except Stale:
                if attempt + 1 == CONFLICT_TRIES:
                    raise
                await self._clock.sleep(CONFLICT_PAUSE)
        raise AssertionError("the loop returns or raises")

    def _open_writer(self, write: ClusterWrite, identity: Identity) -> Writer:
        return RedactingWriter(self._clusters.get_writer(write.target.cluster, identity))

    async def _release_fields(
        self, write: ClusterWrite, result: WriteResult, identity: Identity, write_ids: WriteIds
    ) -> AppliedStep:
        warning = await release_fields(self._open_writer(write, identity), write, result, write_ids, self._clock)
        return AppliedStep(write, result.manifest, warning)

    async def _finish_write(
        self,
        write: ClusterWrite,
        identity: Identity,
        write_ids: WriteIds,
        confirm_lease: ConfirmStep,
        resumption: Resumption,
        prior_action_id: str | None,
    ) -> Json | None:
        """Apply the write unless it was applied, and return the target. Raises `Overtaken` if that is unknown."""
        manifest = await self._read_target(write, identity)
        if prior_action_id is not None:
            if is_applied(write, manifest, write_ids):
                return manifest
            # Checked before the precondition: a later write may have restored the state that the plan expects.
            if await self._is_overtaken(write, manifest, resumption, prior_action_id):
                raise Overtaken(write.target)
        if resumption.refusal:
            raise resumption.refusal
        if not write.body and write.verb not in (Verb.DELETE, Verb.EVICT):  # see `ResumeState.to_json`
            await read_expected(self._clusters.get_writer(write.target.cluster, identity), write)
            raise Refused(
                f"{write.target} was not changed: I was restarted, and changes with secrets are not stored.",
                hint="Run the command again.",
            )
        try:
            return (await self._send_write(write, identity, write_ids, confirm_lease)).manifest
        except Stale:
            if prior_action_id is None:
                raise
            manifest = await self._read_target(write, identity)
            if is_applied(write, manifest, write_ids):
                return manifest  # the dead process's write has just arrived
            if not carries_action_id(write) or await self._is_overtaken(write, manifest, resumption, prior_action_id):
                raise Overtaken(write.target) from None
            raise

    async def _is_overtaken(
        self, write: ClusterWrite, manifest: Json | None, resumption: Resumption, prior_action_id: str
    ) -> bool:
        if not carries_action_id(write):
            return await resumption.is_overtaken(write.target)
        is_gone = manifest is None and not isinstance(write.expects, Absent)
        return is_gone or read_last_action_id(manifest) != prior_action_id

    async def _read_target(self, write: ClusterWrite, identity: Identity) -> Json | None:
        """Read the target; None if it does not exist. Raises Unavailable if the cluster stays unreachable."""
        writer = self._open_writer(write, identity)
        waited = 0.0
        while True:
            try:
                return await writer.read(write.target)
            except NotFound:
                return None
            except Unavailable:
                waited += _READ_BACK_PAUSE
                if waited > _BUSY_SECONDS:
                    raise
                await self._clock.sleep(_READ_BACK_PAUSE)

    async def _send_write(
        self, write: ClusterWrite, identity: Identity, write_ids: WriteIds, confirm_lease: ConfirmStep
    ) -> WriteResult:
        writer = self._open_writer(write, identity)
        conflicts = 0
        waited = 0.0
        while True:
            before = await read_expected(writer, write)
            await confirm_lease(read_last_action_id(before))
            try:
                result = await writer.send(
                    write, resource_version=read_resource_version(before), write_ids=write_ids, dry_run=False
                )
                return replace(result, before=before)
            except Stale:
                # Another write came in between, perhaps only a status: read again, and refuse if our fields changed.
                conflicts += 1
                if conflicts >= CONFLICT_TRIES:
                    raise
                await self._clock.sleep(CONFLICT_PAUSE)
            except TooManyRequests as error:
                pause = max(error.retry_after, CONFLICT_PAUSE)
                waited += pause
                if waited > _BUSY_SECONDS:
                    raise
                await self._clock.sleep(pause)
            except TimedOut as error:
                return await self._read_back(writer, write, write_ids, error)

    async def _read_back(
        self, writer: Writer, write: ClusterWrite, write_ids: WriteIds, error: TimedOut
    ) -> WriteResult:
        """After an unanswered write, read the object to see whether it was applied. Raises `TimedOut` if not."""
        check_note = "I could not check the result. "
        for attempt in range(_READ_BACKS):
            manifest: Json | None = None
            try:
                manifest = await writer.read(write.target)
            except NotFound:
                pass
            except Unavailable:
                if attempt + 1 < _READ_BACKS:
                    await self._clock.sleep(_READ_BACK_PAUSE)
                    continue
                break
            except SteersmanError:
                break
            if is_applied(write, manifest, write_ids):
                return WriteResult(manifest or {})
            check_note = "When I looked again it had not happened, but it still may. "
            break
        raise TimedOut(
            error.message, hint=f"{check_note}Check the current state before you repeat the command."
        ) from error
