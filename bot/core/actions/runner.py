"""Carry out actions: the writes, then the follow, with exactly one ending each, also after another process began.

An ending and its message are stored in one transaction.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial
from typing import Final

from bot.core.actions.approval_card import on_card
from bot.core.actions.executor import Executor, Interrupted
from bot.core.actions.follow_tasks import FollowTasks
from bot.core.actions.full_change import offer_full_change
from bot.core.actions.replies import bug_reply, error_reply
from bot.core.actions.secret_value import with_value
from bot.core.actions.step_handler import Resumption, Step
from bot.core.actions.work import RunningAction
from bot.core.clock import Clock
from bot.core.cluster import Reader
from bot.core.errors import Stale, SteersmanError, StoreUnavailable, Superseded
from bot.core.ledger import ActionRecord, Fate, Ledger, Record, RevisionFate, State, last_fate
from bot.core.message import Message
from bot.core.objects.revisions import current
from bot.core.plan import ObjectRef
from bot.core.reply import Button, Buttons, Reply, Text, Tone
from bot.core.responder import Responder
from bot.core.rollouts.status import status
from bot.core.rollouts.watcher import Limits as FollowLimits
from bot.core.workload import WORKLOAD_API_VERSIONS, Kind, Workload

_CALM: Final = timedelta(minutes=10)  # the kubelet waits five minutes at most between two starts


class ActionRunner:
    """Runs and follows this process's actions (`at_work`), which it holds by leases in the ledger."""

    def __init__(
        self,
        ledger: Ledger,
        executor: Executor,
        clock: Clock,
        follow_limits: FollowLimits,
        report: Callable[[str, Exception], None],
        *,
        production: Callable[[str], bool],
    ) -> None:
        self._ledger = ledger
        self._executor = executor
        self._clock = clock
        self._report = report
        self._writing: set[str] = set()
        self._follows = FollowTasks(ledger, executor, clock, self.end, follow_limits, report, production)

    @property
    def at_work(self) -> frozenset[str]:
        """The ids of the actions that this process carries out."""
        return self._follows.under_way | self._writing

    async def run(self, deed: RunningAction, secret_value: str = "") -> None:
        """Execute the writes, then end the action or start following it. Raises StoreUnavailable, Superseded."""

        async def write() -> tuple[Step, ...]:
            await self._remember_healthy(deed)
            hold = partial(self._hold, deed.record)
            plan = with_value(deed.work.offer.plan, secret_value)
            return await self._executor.run(plan, deed.identity, deed.work.stamps, hold)

        await self._carry(deed, write)

    async def resume(self, deed: RunningAction) -> None:
        """Continue an action that another process began.

        Raises StoreUnavailable, Superseded.
        """
        if deed.record.state is State.FOLLOWING:
            self._follows.begin(deed)
            return

        async def overtaken(target: ObjectRef) -> bool:
            others = await self._ledger.changes(target)
            return any(_may_have_written_since(other, deed.record) for other in others)

        async def finish() -> tuple[Step, ...]:
            work, hold = deed.work, partial(self._hold, deed.record)
            resumption = Resumption(await deed.barred(), deed.record.sent, overtaken)
            return await self._executor.resume(work.offer.plan, deed.identity, work.stamps, hold, resumption)

        await self._carry(deed, finish)

    async def end(
        self,
        record: ActionRecord,
        state: State,
        result: str,
        voice: Responder | None = None,
        reply: Reply | None = None,
        notices: tuple[Message, ...] = (),
    ) -> None:
        """End an action and report it. Raises Stale if it has already ended."""
        now = self._clock.now()
        line = Record(now, state.value.upper(), record.id, record.actor, "", record.line, record.place, result)
        message = await voice.message(reply) if voice and reply else None
        shown = message.reply.parts if message and state is State.FAILED else ()
        cause = (part for part in shown if isinstance(part, Text))
        messages = (*on_card(record, result, state, *cause), *((message,) if message else ()), *notices)
        await self._ledger.advance(replace(record, ended=now, result=result, work=""), state, line, messages)
        if voice and message:
            for said in (message, *notices):
                await voice.deliver(said)

    async def settled(self, request_id: str) -> None:
        """Wait until the follow that a request began is stuck or has ended; at once where there is none."""
        await self._follows.settled(request_id)

    async def close(self) -> None:
        """Stop following. The rollouts continue, and with a persistent ledger the next process follows them."""
        for record in await self._follows.close():
            await self._let_go(record, "Steersman stopped before the verdict; the rollout goes on")

    async def _carry(self, deed: RunningAction, do: Callable[[], Awaitable[tuple[Step, ...]]]) -> None:
        record = deed.record
        try:
            with self._in_hand(record.id):
                steps = await do()
                await self._carried_out(deed, steps)
        except Interrupted as stop:
            await self._interrupted(deed, stop)
        except (StoreUnavailable, Superseded):
            raise  # not ended: the next lease holder checks how far it got
        except asyncio.CancelledError:
            await self._let_go(record, "Steersman stopped while executing")
            raise
        except Exception as bug:  # noqa: BLE001 - whatever broke, the action gets its ending and the person a word
            self._report(record.id, bug)
            with suppress(Stale):  # the action had already ended
                await self.end(record, State.UNKNOWN, "broke while executing", deed.voice, bug_reply(record.id))

    async def _carried_out(self, deed: RunningAction, steps: tuple[Step, ...]) -> None:
        deed = replace(deed, work=replace(deed.work, offer=deed.work.offer.add_warnings(steps)))
        record, offer = deed.record, deed.work.offer
        plan = offer.plan
        if plan.follow:
            work = replace(deed.work, pins=offer.pins(steps, self._clock.now()))
            record = await self._ledger.advance(replace(record, work=work.written()), State.FOLLOWING)
            self._follows.begin(replace(deed, record=record, work=work))
            return
        back = (Buttons((Button("Undo", plan.undo),)),) if plan.undo else ()
        parts = (*offer.parts, *plan.told, *back, *offer_full_change(record))
        reply = Reply(plan.done or f"{plan.summary}: done.", Tone.GOOD, parts, deed.place)
        await self.end(record, State.DONE, plan.done or plan.summary, deed.voice, reply)

    async def _interrupted(self, deed: RunningAction, stop: Interrupted) -> None:
        state = _ending_of(stop)
        failure = error_reply(stop, deed.record.place)
        again = (Buttons((Button("Run it again", deed.record.line),)),) if state is State.STALE else ()
        plan = deed.work.offer.plan
        # These are undone object by object, so also when only some of their steps ran.
        piecewise = plan.undo.startswith(("apply ", "secret "))
        back = (Buttons((Button("Undo", plan.undo),)),) if stop.done and piecewise else ()
        reply = replace(failure, parts=(*deed.work.offer.add_warnings(stop.done).parts, *failure.parts, *again, *back))
        record = replace(deed.record, untouched=not stop.done and not stop.unsure)
        await self.end(record, state, stop.message, deed.voice, reply)

    async def _hold(self, record: ActionRecord, step: int, signature: str) -> None:
        # Earlier steps are done, and are recognised by their action id.
        done = (*record.sent, *[""] * step)[:step]
        await self._ledger.confirm_lease(replace(record, sent=(*done, signature, *record.sent[step + 1 :])))

    async def _let_go(self, record: ActionRecord, why: str) -> None:
        with suppress(SteersmanError):  # it may have ended by itself just now
            if not await self._ledger.release(record):
                await self.end(record, State.UNKNOWN, why)

    async def _remember_healthy(self, deed: RunningAction) -> None:
        """Record the current revision as an undo target if it is healthy. Read errors are ignored."""
        for followed in deed.work.offer.plan.follow:
            if followed.ref.api_version not in WORKLOAD_API_VERSIONS or deed.record.command == "delete":
                continue  # a volume claim has no revisions, and a deleted workload loses them
            try:
                workload = await _workload(deed, followed.ref)
                revisions = await deed.reader.workloads.revisions(workload)
            except SteersmanError:
                continue
            stands, now = current(workload, revisions), self._clock.now()
            if stands is None or not workload.replicas or not status(workload).rolled_out:
                continue
            last = last_fate(await self._ledger.fates(workload.uid), stands.name)
            if last is None or last.fate.good or await _is_calm(deed.reader, workload, now):
                await self._ledger.fate(
                    RevisionFate(workload.uid, stands.name, Fate.HEALTHY_BEFORE, now, number=stands.number)
                )

    @contextmanager
    def _in_hand(self, action_id: str) -> Iterator[None]:
        self._writing.add(action_id)
        try:
            yield
        finally:
            self._writing.discard(action_id)


async def _workload(deed: RunningAction, ref: ObjectRef) -> Workload:
    return await deed.reader.workloads.get(Kind.of(ref.kind), ref.namespace, ref.name)


async def _is_calm(reader: Reader, workload: Workload, now: datetime) -> bool:
    """Whether no container crashed lately: one in a crash loop looks healthy between two crashes."""
    try:
        pods = await reader.pods.list(workload.place.namespace, workload.selector)
    except SteersmanError:
        return False
    crashes = [container.last for pod in pods for container in pod.containers if container.last]
    return all(crash.finished is not None and now - crash.finished >= _CALM for crash in crashes)


def _may_have_written_since(other: ActionRecord, record: ActionRecord) -> bool:
    if other.id == record.id or other.began is None or record.began is None or other.state is State.STALE:
        return False
    return other.ended is None or other.ended > record.began


def _ending_of(stop: Interrupted) -> State:
    if stop.unsure:
        return State.UNKNOWN
    return State.STALE if isinstance(stop.cause, Stale) and not stop.done else State.FAILED
