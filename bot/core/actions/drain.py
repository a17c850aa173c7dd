"""Evict the pods of a cordoned node within their disruption budgets: as in kubectl, those that were there, each once.

The audit is the stored progress: each eviction has its record before it is sent, and so has a request to stop. Another
process continues from those records and from the pods that are left.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Final
from uuid import UUID

from bot.core.actions.arrived_writes import last_action_id
from bot.core.actions.executor import Executor, Interrupted
from bot.core.actions.work import RunningAction
from bot.core.alerts.settings import Silence, put, setting_id
from bot.core.clock import Clock, within
from bot.core.cluster import Stamp
from bot.core.errors import BudgetExhausted, Forbidden, Invalid, NotFound, Refused, Stale, StoreUnavailable, Unavailable
from bot.core.json_values import digest, pick
from bot.core.ledger import Ledger, Record, Span
from bot.core.listing import counted
from bot.core.objects.node_pods import NodePod, pods_on
from bot.core.plan import Drain, Plan, Risk
from bot.core.reply import Button, Buttons, Part, Progress, Style, Tone
from bot.core.rollouts.drain_messages import blocked_by, describe_arrivals, pods_left, without_node
from bot.core.rollouts.follower import OnEnding, Tell
from bot.core.rollouts.progress import Ending, ObjectState, Phase, Update
from bot.core.rollouts.status import Verdict
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.text.durations import span

EVICTING: Final = "EVICTING"
STOP: Final = "STOP"
"""The kinds of a drain's own audit records."""

_BETWEEN_ROUNDS: Final = (0.3, 5.0)  # seconds; kubectl tries a refused eviction again after five
_RETURN: Final = 2.0  # seconds; a StatefulSet creates the next pod only when the old one is gone
_LONG: Final = timedelta(minutes=1)
_SILENT: Final = timedelta(minutes=10)


@dataclass(slots=True)
class NodeDrain:
    """The `Follower` for one drain. `_waits` says for each pod, by uid, why its eviction was refused.

    `_found` are the pods of its first look, by uid; `_left` those of them that are still there; `_arrived` all others.
    """

    running: RunningAction
    drain: Drain
    executor: Executor
    ledger: Ledger
    clock: Clock
    total: timedelta
    _records: Sequence[Record] = ()
    _found: Mapping[str, NodePod] | None = None
    _arrived: Sequence[NodePod] = ()
    _left: Sequence[NodePod] = ()
    _waits: dict[str, str] = field(default_factory=dict)

    async def follow(self, writes: tuple[TrackedWrite, ...], tell: Tell, on_ending: OnEnding) -> tuple[Ending, ...]:
        """Evict until the pods are gone, the drain is stopped, or `total` has passed. `tell` gets each new state."""
        pin, shown = writes[0], None
        moved = self.clock.now()
        while True:
            before = len(self._left)
            state = await self._round()
            now = self.clock.now()
            moved = now if len(self._left) < before else moved
            if state.verdict is None and now - pin.since >= self.total:
                state = self._stopped(f"after {span(now - pin.since)}")
            if state.verdict is not None:
                tone = Tone.GOOD if state.verdict is Verdict.ROLLED_OUT else Tone.WARN
                ending = Ending(pin, state.verdict, state.text, None, "")
                await on_ending(ending)
                await tell(Update(Phase.ENDED, f"{state.text}.", tone, state.parts))
                return (ending,)
            if (update := self._progress(state.text, stuck=now - moved >= _LONG)) != shown:
                await tell(update)
                shown = update
            await self.clock.sleep(within(_BETWEEN_ROUNDS, (now - moved).total_seconds() / 30))

    async def _round(self) -> ObjectState:
        """Look at the node, and try each eviction once."""
        try:
            await self._read_pods()
            if stopped := await self._reason_to_stop():
                return stopped
            for pod in self._left:
                if not pod.deleting and (stopped := await self._evict(pod)):
                    return stopped
            return ObjectState(f"{counted(len(self._left), 'pod')} left") if self._left else await self._emptied()
        except StoreUnavailable:
            raise
        except Unavailable as error:
            return await self._stopped_by_person() or ObjectState(error.message.rstrip("."))
        except (Forbidden, NotFound) as error:
            return self._stopped(f"({error.message.rstrip('.')})", cordoned=False)

    async def _read_pods(self) -> None:
        pods = [pod for pod in await pods_on(self.running.reader, self.drain.node.name) if not pod.stays]
        if self._found is None:
            # After a restart, a pod that is younger than the first eviction was not among those to evict.
            records = await self.ledger.records(Span(action=self.running.record.id))
            began = next((record.at for record in records if record.kind == EVICTING), None)
            self._found = {pod.uid: pod for pod in pods if not (began and pod.created and pod.created > began)}
        self._left = [pod for pod in pods if pod.uid in self._found]
        self._arrived = [pod for pod in pods if pod.uid not in self._found and not (pod.deleting or pod.finished)]
        self._waits = {pod.uid: self._waits[pod.uid] for pod in self._left if pod.uid in self._waits}

    async def _stopped_by_person(self) -> ObjectState | None:
        self._records = await self.ledger.records(Span(action=self.running.record.id))
        stop = next((record for record in self._records if record.kind == STOP), None)
        return self._stopped(f"by @{stop.actor.name}") if stop else None

    async def _reason_to_stop(self) -> ObjectState | None:
        if stopped := await self._stopped_by_person():
            return stopped
        node = await self.running.reader.objects.get(self.drain.node)
        if not pick(node, "spec.unschedulable"):
            return self._stopped("because the node was uncordoned", cordoned=False)
        if last_action_id(node) != self.running.record.id:
            return self._stopped("because a newer command changed the node", cordoned=False)
        barred = await self.running.barred()
        return self._stopped(f"({barred.message.rstrip('.')})") if barred else None

    async def _evict(self, pod: NodePod) -> ObjectState | None:
        """Try to evict one pod; return the ending if the drain has to stop first."""
        if needs := pod.needs(self.drain):  # it came after the plan
            return self._stopped(f"because {pod} needs {' and '.join(needs)}")
        identity = self.running.identity
        try:
            # The dry run keeps a budget that blocks for an hour from filling the audit.
            await self.executor.evict(pod.ref, pod.uid, identity, None)
            if stopped := await self._reason_to_stop():
                return stopped
            await self.executor.evict(pod.ref, pod.uid, identity, await self._recorded(pod))
            self._waits.pop(pod.uid, None)
        except (NotFound, Stale):
            pass  # it is gone already
        except StoreUnavailable:
            raise
        except BudgetExhausted as error:
            if not self._waits.get(pod.uid, "").startswith(error.why):
                self._waits[pod.uid] = await blocked_by(self.running.reader, pod, error)
        except (Unavailable, Invalid, Refused) as error:  # two budgets for one pod, or an admission webhook
            self._waits[pod.uid] = error.message
        return None

    async def _recorded(self, pod: NodePod) -> Stamp:
        """Store the audit record of an eviction, and silence the alerts of the pod's workload for a while."""
        action, identity, now = self.running.record, self.running.identity, self.clock.now()
        stamp = Stamp(action.id, str(UUID(digest([action.id, pod.uid]))))

        async def confirm_lease(_step: int = 0, _last_action: str = "") -> None:
            await self.ledger.confirm_lease(action)

        await confirm_lease()
        if any(stamp.audit in record.audit_ids for record in self._records):
            return stamp
        # In the pod's own namespace: people who may not see it do not read its name in the audit.
        about = (action.id, action.actor, str(identity), action.line, pod.ref.place, str(pod))
        await self.ledger.note(Record(now, EVICTING, *about, audit_ids=(stamp.audit,)))
        if pod.workload and not pod.finished:
            name = setting_id(action.id, pod.ref.namespace, pod.workload)
            silence = Silence(name, pod.ref.place, action.actor, now, now + _SILENT, pod.workload, action.summary)
            with suppress(Interrupted):  # an earlier pod of the workload has set it
                await self.executor.run(Plan("", (put(silence),), Risk.LOW), identity, (stamp,), confirm_lease)
        return stamp

    @property
    def _evicted(self) -> int:
        """How many of the pods whose eviction was recorded have left the node."""
        return len({one.detail for one in self._records if one.kind == EVICTING} - set(map(str, self._left)))

    @property
    def _uncordon(self) -> Button:
        return Button("Uncordon", f"uncordon {self.drain.node.name} --cluster {self.drain.node.cluster}")

    async def _emptied(self) -> ObjectState:
        if any(pod.ignores_cordon for pod in (self._found or {}).values()):
            await self.clock.sleep(_RETURN)
            await self._read_pods()
        name, evicted = self.drain.node.name, f"{counted(self._evicted, 'pod')} evicted"
        parts = (*await without_node(self.running.reader), Buttons((self._uncordon,)))
        if not self._arrived:
            return ObjectState(f"{name} is drained: {evicted}", Verdict.ROLLED_OUT, parts)
        text = f"{name} is not empty: {evicted}, but {counted(len(self._arrived), 'pod')} came back"
        return ObjectState(text, Verdict.HELD, (*describe_arrivals(self._arrived), *parts))

    def _stopped(self, why: str, *, cordoned: bool = True) -> ObjectState:
        counts = f"{counted(self._evicted, 'pod')} evicted, {len(self._left)} left"
        text = f"The drain of {self.drain.node.name} was stopped {why}: {counts}"
        if not cordoned:
            return ObjectState(text, Verdict.FAILED)
        again = Button("Drain again", self.running.record.line)
        parts = (*pods_left(self._left, self._waits), Buttons((again, self._uncordon)))
        return ObjectState(f"{text}. The node stays cordoned", Verdict.FAILED, parts)

    def _progress(self, text: str, *, stuck: bool) -> Update:
        name = self.drain.node.name
        parts: tuple[Part, ...] = (
            Progress(self._evicted, self._evicted + len(self._left), f"{self._evicted} evicted · {text}"),
            *pods_left([pod for pod in self._left if stuck or pod.uid in self._waits], self._waits),
            Buttons((Button("Stop", f"cancel {self.running.record.id}", Style.DANGER),)),
        )
        if not stuck:
            return Update(Phase.MOVING, f"Draining {name}", Tone.WAIT, parts)
        why = next(iter(self._waits.values()), f"{text}.")
        return Update(Phase.STUCK, f"The drain of {name} is blocked. {why}", Tone.WARN, parts)
