"""From a plan to the cluster: the preview by the server's own dry run, and the writes with their preconditions.

The only place that holds a `Writer`. Nothing is ever overwritten: each target is read again, compared with what the
plan was decided from, and sent with the resourceVersion just read.
"""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final, TypeAlias, assert_never

from bot.core.actions.arrived_writes import Overtaken, carries_action_id, is_applied, last_action_id
from bot.core.actions.preconditions import CONFLICT_PAUSE, CONFLICT_TRIES, read_expected, resource_version
from bot.core.actions.previewer import Previewer, Transition
from bot.core.actions.redacting_writer import RedactingWriter
from bot.core.actions.release import release_fields
from bot.core.actions.state_writer import StateWriter
from bot.core.alerts.store import Alerts
from bot.core.clock import Clock
from bot.core.cluster import Clusters, Stamp, Writer, Written
from bot.core.errors import (
    Forbidden,
    NotFound,
    Refused,
    Stale,
    SteersmanError,
    StoreUnavailable,
    Superseded,
    TimedOut,
    TooManyRequests,
    Unavailable,
)
from bot.core.json_values import Json, pick
from bot.core.locks import Holds
from bot.core.people import Identity
from bot.core.plan import (
    Absent,
    Change,
    ClusterWrite,
    ObjectRef,
    Plan,
    Preview,
    StateWrite,
    Verb,
    same,
)
from bot.core.reply import Note
from bot.core.schedules.subscriptions import Subscriptions

_BUSY_SECONDS: Final = 30.0  # the longest that a person waits for a server that asks for patience (429)
_READ_BACKS: Final = 3
_READ_BACK_PAUSE: Final = 1.0


@dataclass(frozen=True, slots=True)
class Step:
    """A step that was carried out, and the object after it (empty for one of the bot's own).

    `warning` says that its fields could not be released.
    """

    write: Change
    manifest: Json
    warning: Note | None = None

    @property
    def uid(self) -> str:
        return str(pick(self.manifest, "metadata.uid") or "")

    @property
    def generation(self) -> int:
        value = pick(self.manifest, "metadata.generation")
        return value if isinstance(value, int) else 0


class Interrupted(SteersmanError):
    """A plan that stopped at a step. `done` are the steps before it; `unsure` tells that the last may have happened."""

    def __init__(self, cause: SteersmanError, done: tuple[Step, ...], *, unsure: bool) -> None:
        super().__init__(cause.message, hint=cause.hint, choices=cause.choices)
        self.cause = cause
        self.done = done
        self.unsure = unsure


ConfirmLease: TypeAlias = Callable[[int, str], Awaitable[None]]
"""Makes sure, just before a step (0 for the first) is sent, that the work is still ours. Raises Superseded.

It keeps whose signature (an action's id, "" for none) the object bears by then.
"""


@dataclass(frozen=True, slots=True)
class Resumption:
    """How to resume a plan: why further writes are forbidden, if they are, and which writes may have been sent.

    For an object without an action id, `overtaken` returns whether another action of ours may have written to it since.
    """

    barred: Forbidden | Refused | None
    sent: tuple[str, ...]
    overtaken: Callable[[ObjectRef], Awaitable[bool]]


class Executor:
    """Previews and executes plans as one identity."""

    def __init__(
        self, clusters: Clusters, holds: Holds, subscriptions: Subscriptions, alerts: Alerts, clock: Clock
    ) -> None:
        self._clusters = clusters
        self._state = StateWriter(holds, subscriptions, alerts, clock)
        self._previewer = Previewer(clusters, self._state, clock)
        self._clock = clock

    async def preview(self, plan: Plan, identity: Identity) -> Preview:
        """Ask the API server what every step would do, so that people see refusals and defaults before they confirm."""
        preview, _ = await self.try_plan(plan, identity)
        return preview

    async def try_plan(self, plan: Plan, identity: Identity) -> tuple[Preview, tuple[Transition, ...]]:
        """Return the preview, and the objects before and after it, from which the effects are found."""
        return await self._previewer.try_plan(plan, identity)

    async def dry_run(self, identity: Identity, write: ClusterWrite) -> Json:
        """Return the object as one write would leave it. Raises what the write would raise."""
        _, written = await self._previewer.try_write(write, identity)
        return written.manifest

    async def evict(self, pod: ObjectRef, uid: str, identity: Identity, stamp: Stamp | None) -> None:
        """Ask once for the eviction of the pod with this uid; without a stamp as a dry run. Raises BudgetExhausted."""
        write = ClusterWrite(pod, Verb.EVICT, {}, None, same(uid, {}))
        writer = self._clusters.writer(pod.cluster, identity)
        await writer.send(write, resource_version="", stamp=stamp, dry_run=stamp is None)

    async def run(
        self, plan: Plan, identity: Identity, stamps: Sequence[Stamp], hold: ConfirmLease
    ) -> tuple[Step, ...]:
        """Carry out the steps in order, a stamp each.

        Raises `Interrupted` at the first failed step; earlier steps are not rolled back. Exceptions from the `hold`
        callback propagate.
        """
        done: list[Step] = []
        for number, (write, stamp) in enumerate(zip(plan.steps, stamps, strict=True)):
            try:
                written = await self._done(write, identity, stamp, partial(hold, number))
            except (StoreUnavailable, Superseded):
                raise
            except SteersmanError as error:
                raise Interrupted(error, tuple(done), unsure=isinstance(error, TimedOut)) from error
            done.append(await self._release(write, written, identity, stamp))
        return tuple(done)

    async def resume(
        self, plan: Plan, identity: Identity, stamps: Sequence[Stamp], hold: ConfirmLease, resumption: Resumption
    ) -> tuple[Step, ...]:
        """Finish a plan that another process began, skipping the steps that were already applied.

        Raises as `run` does. Where the object can no longer say whether a step happened, the interruption is `unsure`.
        """
        done: list[Step] = []
        for number, (write, stamp) in enumerate(zip(plan.steps, stamps, strict=True)):
            sent = resumption.sent[number] if number < len(resumption.sent) else None
            try:
                manifest = await self._finished(write, identity, stamp, partial(hold, number), resumption, sent)
            except (StoreUnavailable, Superseded):
                raise
            except SteersmanError as error:
                unsure = isinstance(error, Unavailable | Overtaken)
                raise Interrupted(error, tuple(done), unsure=unsure) from error
            done.append(await self._release(write, Written(manifest or {}), identity, stamp))
        return tuple(done)

    async def _release(self, write: Change, written: Written, identity: Identity, stamp: Stamp) -> Step:
        if isinstance(write, StateWrite):
            return Step(write, written.manifest)
        writer = RedactingWriter(self._clusters.writer(write.target.cluster, identity))
        return Step(write, written.manifest, await release_fields(writer, write, written, stamp, self._clock))

    async def _done(
        self, write: Change, identity: Identity, stamp: Stamp, hold: Callable[[str], Awaitable[None]]
    ) -> Written:
        match write:
            case ClusterWrite():
                return await self._write(write, identity, stamp, hold)
            case StateWrite():
                await self._state.write(write, stamp, hold)
                return Written({})
            case _:
                assert_never(write)

    async def _finished(
        self,
        write: Change,
        identity: Identity,
        stamp: Stamp,
        hold: Callable[[str], Awaitable[None]],
        resumption: Resumption,
        sent: str | None,
    ) -> Json | None:
        match write:
            case ClusterWrite():
                return await self._finish(write, identity, stamp, hold, resumption, sent)
            case StateWrite():
                await self._state.finish(write, stamp, hold, barred=resumption.barred, sent=sent)
                return None
            case _:
                assert_never(write)

    async def _finish(
        self,
        write: ClusterWrite,
        identity: Identity,
        stamp: Stamp,
        hold: Callable[[str], Awaitable[None]],
        resumption: Resumption,
        sent: str | None,
    ) -> Json | None:
        """Apply the write unless it was applied, and return the target. Raises `Overtaken` if that is unknown."""
        manifest = await self._seen(write, identity)
        if sent is not None:
            if is_applied(write, manifest, stamp):
                return manifest
            # Checked before the precondition: a later write may have restored the state that the plan expects.
            if await self._overtaken(write, manifest, resumption, sent):
                raise Overtaken(write.target)
        if resumption.barred:
            raise resumption.barred
        if not write.body and write.verb not in (Verb.DELETE, Verb.EVICT):  # see `Work.written`
            await read_expected(self._clusters.writer(write.target.cluster, identity), write)
            raise Refused(
                f"{write.target} was not changed: I was restarted, and changes with secrets are not stored.",
                hint="Run the command again.",
            )
        try:
            return (await self._write(write, identity, stamp, hold)).manifest
        except Stale:
            if sent is None:
                raise
            manifest = await self._seen(write, identity)
            if is_applied(write, manifest, stamp):
                return manifest  # the dead process's write has just arrived
            if not carries_action_id(write) or await self._overtaken(write, manifest, resumption, sent):
                raise Overtaken(write.target) from None
            raise

    async def _overtaken(self, write: ClusterWrite, manifest: Json | None, resumption: Resumption, sent: str) -> bool:
        if not carries_action_id(write):
            return await resumption.overtaken(write.target)
        gone = manifest is None and not isinstance(write.expects, Absent)
        return gone or last_action_id(manifest) != sent

    async def _seen(self, write: ClusterWrite, identity: Identity) -> Json | None:
        """Read the target; None if it does not exist. Raises Unavailable if the cluster stays unreachable."""
        writer = RedactingWriter(self._clusters.writer(write.target.cluster, identity))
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

    async def _write(
        self, write: ClusterWrite, identity: Identity, stamp: Stamp, hold: Callable[[str], Awaitable[None]]
    ) -> Written:
        writer = RedactingWriter(self._clusters.writer(write.target.cluster, identity))
        conflicts = 0
        waited = 0.0
        while True:
            before = await read_expected(writer, write)
            await hold(last_action_id(before))
            try:
                sent = await writer.send(write, resource_version=resource_version(before), stamp=stamp, dry_run=False)
                return replace(sent, before=before)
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
                return await self._read_back(writer, write, stamp, error)

    async def _read_back(self, writer: Writer, write: ClusterWrite, stamp: Stamp, error: TimedOut) -> Written:
        """After an unanswered write, read the object to see whether it was applied. Raises `TimedOut` if not."""
        seen = "I could not check the result. "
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
            if is_applied(write, manifest, stamp):
                return Written(manifest or {})
            seen = "When I looked again it had not happened, but it still may. "
            break
        raise TimedOut(error.message, hint=f"{seen}Check the current state before you repeat the command.") from error
