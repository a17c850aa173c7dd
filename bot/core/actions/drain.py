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

from bot.core.actions.applied_writes import read_last_action_id
from bot.core.actions.executor import Executor, Interrupted
from bot.core.actions.resume_state import RunningAction
from bot.core.alerts.settings import Silence, build_put_write, build_setting_id
from bot.core.clock import Clock, clamp_pause
from bot.core.cluster import WriteIds
from bot.core.diagnosis.blocked_drain import (
    describe_arrivals,
    describe_remaining_pods,
    explain_blocking_budget,
    warn_of_unscheduled_pods,
)
from bot.core.errors import BudgetExhausted, Forbidden, Invalid, NotFound, Refused, Stale, StoreUnavailable, Unavailable
from bot.core.following.follower import OnResult, OnUpdate
from bot.core.following.progress import FollowResult, ObjectState, Phase, ProgressUpdate
from bot.core.json_values import compute_digest, get_path
from bot.core.ledger import AuditQuery, AuditRecord, Ledger
from bot.core.listing import pluralize
from bot.core.objects.node_pods import NodePod, list_node_pods
from bot.core.plan import Drain, Plan, Risk
from bot.core.reply import Button, Buttons, Part, Progress, Style, Tone
from bot.core.rollouts.status import RolloutOutcome
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.text.durations import format_rounded_duration

EVICTING: Final = "EVICTING"
STOP: Final = "STOP"
"""The kinds of a drain's own audit records."""

_ROUND_PAUSE_RANGE: Final = (0.3, 5.0)  # seconds; kubectl tries a refused eviction again after five
_POD_RETURN_SECONDS: Final = 2.0  # seconds; a StatefulSet creates the next pod only when the old one is gone
_STUCK_AFTER: Final = timedelta(minutes=1)
_SILENCE_DURATION: Final = timedelta(minutes=10)


@dataclass(slots=True)
class NodeDrain:
    """The `Follower` for one drain. `_block_reasons` says for each pod, by uid, why its eviction was refused.

    `_initial_pods` are the pods of its first check, by uid; `_remaining_pods` those of them that are still there;
    `_new_pods` all others.
    """

    running: RunningAction
    drain: Drain
    executor: Executor
    ledger: Ledger
    clock: Clock
    total: timedelta
    _records: Sequence[AuditRecord] = ()
    _initial_pods: Mapping[str, NodePod] | None = None
    _new_pods: Sequence[NodePod] = ()
    _remaining_pods: Sequence[NodePod] = ()
    _block_reasons: dict[str, str] = field(default_factory=dict)

    async def follow(
        self, writes: tuple[TrackedWrite, ...], on_update: OnUpdate, on_result: OnResult
    ) -> tuple[FollowResult, ...]:
        """Evict until the pods are gone, the drain is stopped, or `total` has passed.

        `on_update` gets each new state.
        """
        tracked_write, last_update = writes[0], None
        last_progress_at = self.clock.now()
        while True:
            before = len(self._remaining_pods)
            state = await self._run_round()
            now = self.clock.now()
            last_progress_at = now if len(self._remaining_pods) < before else last_progress_at
            if state.outcome is None and now - tracked_write.since >= self.total:
                state = self._build_stopped_state(f"after {format_rounded_duration(now - tracked_write.since)}")
            if state.outcome is not None:
                tone = Tone.GOOD if state.outcome is RolloutOutcome.ROLLED_OUT else Tone.WARN
                follow_result = FollowResult(tracked_write, state.outcome, state.text, None, "")
                await on_result(follow_result)
                await on_update(ProgressUpdate(Phase.ENDED, f"{state.text}.", tone, state.parts))
                return (follow_result,)
            if (
                update := self._build_progress_update(state.text, stuck=now - last_progress_at >= _STUCK_AFTER)
            ) != last_update:
                await on_update(update)
                last_update = update
            await self.clock.sleep(clamp_pause(_ROUND_PAUSE_RANGE, (now - last_progress_at).total_seconds() / 30))

    async def _run_round(self) -> ObjectState:
        """Look at the node, and try each eviction once."""
        try:
            await self._read_pods()
            if stopped := await self._find_stop_reason():
                return stopped
            for pod in self._remaining_pods:
                if not pod.deleting and (stopped := await self._evict(pod)):
                    return stopped
            return (
                ObjectState(f"{pluralize(len(self._remaining_pods), 'pod')} left")
                if self._remaining_pods
                else await self._build_drained_state()
            )
        except StoreUnavailable:
            raise
        except Unavailable as error:
            return await self._check_stop_request() or ObjectState(error.message.rstrip("."))
        except (Forbidden, NotFound) as error:
            return self._build_stopped_state(f"({error.message.rstrip('.')})", cordoned=False)

    async def _read_pods(self) -> None:
        pods = [pod for pod in await list_node_pods(self.running.reader, self.drain.node.name) if not pod.stays_on_node]
        if self._initial_pods is None:
            # After a restart, a pod that is younger than the first eviction was not among those to evict.
            records = await self.ledger.list_records(AuditQuery(action=self.running.record.id))
            began = next((record.at for record in records if record.kind == EVICTING), None)
            self._initial_pods = {pod.uid: pod for pod in pods if not (began and pod.created and pod.created > began)}
        self._remaining_pods = [pod for pod in pods if pod.uid in self._initial_pods]
        self._new_pods = [
            pod for pod in pods if pod.uid not in self._initial_pods and not (pod.deleting or pod.finished)
        ]
        self._block_reasons = {
            pod.uid: self._block_reasons[pod.uid] for pod in self._remaining_pods if pod.uid in self._block_reasons
        }

    async def _check_stop_request(self) -> ObjectState | None:
        self._records = await self.ledger.list_records(AuditQuery(action=self.running.record.id))
        stop = next((record for record in self._records if record.kind == STOP), None)
        return self._build_stopped_state(f"by @{stop.actor.name}") if stop else None

    async def _find_stop_reason(self) -> ObjectState | None:
        if stopped := await self._check_stop_request():
            return stopped
        node = await self.running.reader.objects.get(self.drain.node)
        if not get_path(node, "spec.unschedulable"):
            return self._build_stopped_state("because the node was uncordoned", cordoned=False)
        if read_last_action_id(node) != self.running.record.id:
            return self._build_stopped_state("because a newer command changed the node", cordoned=False)
        refusal = await self.running.find_refusal()
        return self._build_stopped_state(f"({refusal.message.rstrip('.')})") if refusal else None

    async def _evict(self, pod: NodePod) -> ObjectState | None:
        """Try to evict one pod; return the ending if the drain has to stop first."""
        if needs := pod.list_missing_options(self.drain):  # it came after the plan
            return self._build_stopped_state(f"because {pod} needs {' and '.join(needs)}")
        identity = self.running.identity
        try:
            # The dry run keeps a budget that blocks for an hour from filling the audit.
            await self.executor.evict(pod.ref, pod.uid, identity, None)
            if stopped := await self._find_stop_reason():
                return stopped
            await self.executor.evict(pod.ref, pod.uid, identity, await self._record_eviction(pod))
            self._block_reasons.pop(pod.uid, None)
        except (NotFound, Stale):
            pass  # it is gone already
        except StoreUnavailable:
            raise
        except BudgetExhausted as error:
            if not self._block_reasons.get(pod.uid, "").startswith(error.why):
                self._block_reasons[pod.uid] = await explain_blocking_budget(self.running.reader, pod, error)
        except (Unavailable, Invalid, Refused) as error:  # two budgets for one pod, or an admission webhook
            self._block_reasons[pod.uid] = error.message
        return None

    async def _record_eviction(self, pod: NodePod) -> WriteIds:
        """Store the audit record of an eviction, and silence the alerts of the pod's workload for a while."""
        action, identity, now = self.running.record, self.running.identity, self.clock.now()
        write_ids = WriteIds(action.id, str(UUID(compute_digest([action.id, pod.uid]))))

        async def confirm_lease(_step: int = 0, _last_action: str = "") -> None:
            await self.ledger.confirm_lease(action)

        await confirm_lease()
        if any(write_ids.audit in record.audit_ids for record in self._records):
            return write_ids
        # In the pod's own namespace: people who may not see it do not read its name in the audit.
        record_fields = (action.id, action.actor, str(identity), action.line, pod.ref.place, str(pod))
        await self.ledger.append_record(AuditRecord(now, EVICTING, *record_fields, audit_ids=(write_ids.audit,)))
        if pod.workload and not pod.finished:
            name = build_setting_id(action.id, pod.ref.namespace, pod.workload)
            silence = Silence(
                name, pod.ref.place, action.actor, now, now + _SILENCE_DURATION, pod.workload, action.summary
            )
            with suppress(Interrupted):  # an earlier pod of the workload has set it
                await self.executor.run(
                    Plan("", (build_put_write(silence),), Risk.LOW), identity, (write_ids,), confirm_lease
                )
        return write_ids

    @property
    def _evicted_count(self) -> int:
        """How many of the pods whose eviction was recorded have left the node."""
        return len(
            {record.detail for record in self._records if record.kind == EVICTING} - set(map(str, self._remaining_pods))
        )

    @property
    def _uncordon_button(self) -> Button:
        return Button("Uncordon", f"uncordon {self.drain.node.name} --cluster {self.drain.node.cluster}")

    async def _build_drained_state(self) -> ObjectState:
        if any(pod.ignores_cordon for pod in (self._initial_pods or {}).values()):
            await self.clock.sleep(_POD_RETURN_SECONDS)
            await self._read_pods()
        name, evicted = self.drain.node.name, f"{pluralize(self._evicted_count, 'pod')} evicted"
        parts = (*await warn_of_unscheduled_pods(self.running.reader), Buttons((self._uncordon_button,)))
        if not self._new_pods:
            return ObjectState(f"{name} is drained: {evicted}", RolloutOutcome.ROLLED_OUT, parts)
        text = f"{name} is not empty: {evicted}, but {pluralize(len(self._new_pods), 'pod')} came back"
        return ObjectState(text, RolloutOutcome.HELD, (*describe_arrivals(self._new_pods), *parts))

    def _build_stopped_state(self, reason: str, *, cordoned: bool = True) -> ObjectState:
        counts = f"{pluralize(self._evicted_count, 'pod')} evicted, {len(self._remaining_pods)} left"
        text = f"The drain of {self.drain.node.name} was stopped {reason}: {counts}"
        if not cordoned:
            return ObjectState(text, RolloutOutcome.FAILED)
        retry_button = Button("Drain again", self.running.record.line)
        parts = (
            *describe_remaining_pods(self._remaining_pods, self._block_reasons),
            Buttons((retry_button, self._uncordon_button)),
        )
        return ObjectState(f"{text}. The node stays cordoned", RolloutOutcome.FAILED, parts)

    def _build_progress_update(self, text: str, *, stuck: bool) -> ProgressUpdate:
        name = self.drain.node.name
        parts: tuple[Part, ...] = (
            Progress(
                self._evicted_count,
                self._evicted_count + len(self._remaining_pods),
                f"{self._evicted_count} evicted · {text}",
            ),
            *describe_remaining_pods(
                [pod for pod in self._remaining_pods if stuck or pod.uid in self._block_reasons], self._block_reasons
            ),
            Buttons((Button("Stop", f"cancel {self.running.record.id}", Style.DANGER),)),
        )
        if not stuck:
            return ProgressUpdate(Phase.MOVING, f"Draining {name}", Tone.WAIT, parts)
        reason = next(iter(self._block_reasons.values()), f"{text}.")
        return ProgressUpdate(Phase.STUCK, f"The drain of {name} is blocked. {reason}", Tone.WARN, parts)
