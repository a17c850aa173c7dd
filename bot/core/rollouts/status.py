"""A rollout's status, computed as `kubectl rollout status` does, and its final verdict.

Pure. stuck_rollout.py finds out why a rollout is stuck.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

from bot.core.json_values import Json, compute_digest, get_path
from bot.core.workload import Revision, Workload, WorkloadKind

_DEADLINE_EXCEEDED: Final = "ProgressDeadlineExceeded"
# "No deadline" is written as the largest int32; a Deployment of before apps/v1 may lack the field altogether.
_NO_DEADLINE: Final = 2**31 - 1


class RolloutOutcome(StrEnum):
    """How a follow ends."""

    ROLLED_OUT = "rolled out"
    FAILED = "failed"
    HELD = "held"  # nothing more moves by itself: paused, OnDelete, or a partition
    SUPERSEDED = "superseded"  # the pod template was changed again after our write, while it was rolling out
    REPLACED = "failed and replaced"  # the same, after the rollout got stuck
    GONE = "gone"  # deleted, or replaced by another of the same name
    UNKNOWN = "unknown"  # it could not be watched to its end


@dataclass(frozen=True, slots=True)
class RolloutStatus:
    """What `kubectl rollout status` would print now.

    `done`: kubectl stops waiting; `failed`: with an error (exit 1). It rolled out where it is done and not failed.
    """

    message: str
    done: bool
    failed: bool = False

    @property
    def rolled_out(self) -> bool:
        return self.done and not self.failed


@dataclass(frozen=True, slots=True)
class RolloutVerdict:
    """A verdict and its reason: a clause for people ("it is paused")."""

    outcome: RolloutOutcome
    reason: str = ""


def compute_rollout_status(workload: Workload) -> RolloutStatus:
    """What kubectl would say, in its own words (kubectl, pkg/polymorphichelpers/rollout_status.go)."""
    match workload.kind:
        case WorkloadKind.DEPLOYMENT:
            return _compute_deployment_status(workload)
        case WorkloadKind.DAEMON_SET:
            return _compute_daemon_set_status(workload)
        case WorkloadKind.STATEFUL_SET:
            return _compute_stateful_set_status(workload)


def is_spec_observed(workload: Workload) -> bool:
    """Whether the controller has seen the newest spec, so that its counters refer to it."""
    observed_generation = workload.status.observed_generation
    return workload.generation <= observed_generation and (observed_generation > 0 or not workload.kind.ordered)


def has_deadline(workload: Workload) -> bool:
    """Whether the API itself will declare a stuck rollout failed: Deployments with a progress deadline only."""
    deadline = workload.progress_deadline
    return workload.kind.has_deadline and deadline is not None and deadline < _NO_DEADLINE


def hash_template(manifest: Json) -> str:
    """Return a hash of the pod template, to detect later changes; "" if there is no template (a Scale)."""
    template = get_path(manifest, "spec.template")
    return compute_digest(template) if template else ""


def decide_verdict(
    workload: Workload, revisions: Sequence[Revision], new: Revision | None, *, uid: str, generation: int, template: str
) -> RolloutVerdict | None:
    """The verdict on a write, from the workload's present state; None while it is open.

    `uid`, `generation` and `template` (its digest) are those of the write's own answer; `new` is the revision of the
    present template, among `revisions`. Only another template supersedes a rollout, not a scaling or an annotation.
    """
    if workload.uid != uid:
        return RolloutVerdict(RolloutOutcome.GONE, "it was deleted and created again")
    if workload.generation < generation:
        return None  # an older state than the answer to our write: a watch may begin with one
    if workload.generation > generation and hash_template(workload.manifest) != template:
        return RolloutVerdict(RolloutOutcome.SUPERSEDED, _describe_last_writer(workload))
    rollout = compute_rollout_status(workload)
    if _uses_on_delete(workload):
        if not is_spec_observed(workload):
            return None
        everywhere = min(workload.status.updated, workload.status.ready) >= workload.replicas
        return (
            RolloutVerdict(RolloutOutcome.ROLLED_OUT)
            if everywhere
            else RolloutVerdict(RolloutOutcome.HELD, _describe_on_delete(workload))
        )
    if rollout.failed:
        return RolloutVerdict(RolloutOutcome.FAILED, "it exceeded its progress deadline")
    if rollout.done:
        waiting = workload.replicas - workload.status.updated
        if workload.strategy.partition > 0 and waiting > 0:
            older = "1 pod keeps" if waiting == 1 else f"{waiting} pods keep"
            return RolloutVerdict(
                RolloutOutcome.HELD, f"{older} the version before (partition {workload.strategy.partition})"
            )
        return RolloutVerdict(RolloutOutcome.ROLLED_OUT)
    if workload.paused and is_spec_observed(workload) and not _is_only_scaling(revisions, new):
        return RolloutVerdict(RolloutOutcome.HELD, "its rollout is paused")
    return None


def _compute_deployment_status(workload: Workload) -> RolloutStatus:
    state, name = workload.status, workload.name
    if workload.generation > state.observed_generation:
        return RolloutStatus("Waiting for deployment spec update to be observed...", done=False)
    progressing = state.find_condition("Progressing")
    if progressing is not None and progressing.reason == _DEADLINE_EXCEEDED:
        return RolloutStatus(f'deployment "{name}" exceeded its progress deadline', done=False, failed=True)
    waiting = f'Waiting for deployment "{name}" rollout to finish:'
    if state.updated < workload.replicas:
        return RolloutStatus(
            f"{waiting} {state.updated} out of {workload.replicas} new replicas have been updated...", done=False
        )
    if state.replicas > state.updated:
        return RolloutStatus(
            f"{waiting} {state.replicas - state.updated} old replicas are pending termination...", done=False
        )
    if state.available < state.updated:
        return RolloutStatus(
            f"{waiting} {state.available} of {state.updated} updated replicas are available...", done=False
        )
    return RolloutStatus(f'deployment "{name}" successfully rolled out', done=True)


def _compute_daemon_set_status(workload: Workload) -> RolloutStatus:
    if _uses_on_delete(workload):
        return _NOT_ROLLING
    state, name = workload.status, workload.name
    if workload.generation > state.observed_generation:
        return RolloutStatus("Waiting for daemon set spec update to be observed...", done=False)
    waiting = f'Waiting for daemon set "{name}" rollout to finish:'
    if state.updated < state.replicas:
        return RolloutStatus(
            f"{waiting} {state.updated} out of {state.replicas} new pods have been updated...", done=False
        )
    if state.available < state.replicas:
        return RolloutStatus(
            f"{waiting} {state.available} of {state.replicas} updated pods are available...", done=False
        )
    return RolloutStatus(f'daemon set "{name}" successfully rolled out', done=True)


def _compute_stateful_set_status(workload: Workload) -> RolloutStatus:
    if _uses_on_delete(workload):
        return _NOT_ROLLING
    state = workload.status
    if not is_spec_observed(workload):
        return RolloutStatus("Waiting for statefulset spec update to be observed...", done=False)
    if state.ready < workload.replicas:
        return RolloutStatus(f"Waiting for {workload.replicas - state.ready} pods to be ready...", done=False)
    if workload.strategy.rolling:
        expected = workload.replicas - workload.strategy.partition
        if state.updated < expected:
            return RolloutStatus(
                f"Waiting for partitioned roll out to finish: {state.updated} out of {expected} new pods have been "
                "updated...",
                done=False,
            )
        return RolloutStatus(f"partitioned roll out complete: {state.updated} new pods have been updated...", done=True)
    if state.update_revision != state.current_revision:
        return RolloutStatus(
            f"waiting for statefulset rolling update to complete {state.updated} pods at revision "
            f"{state.update_revision}...",
            done=False,
        )
    # kubectl prints currentReplicas; where both revisions are one, the controller counts every updated pod as current.
    return RolloutStatus(
        f"statefulset rolling update complete {state.updated} pods at revision {state.current_revision}...", done=True
    )


_NOT_ROLLING: Final = RolloutStatus(
    "rollout status is only available for RollingUpdate strategy type", done=True, failed=True
)


def _uses_on_delete(workload: Workload) -> bool:
    return not workload.kind.has_replica_sets and workload.strategy.type != "RollingUpdate"


def _describe_on_delete(workload: Workload) -> str:
    have = f"{workload.status.updated}/{workload.replicas} have it"
    return f"a pod takes the new version only when it is deleted (OnDelete), {have}"


def _is_only_scaling(revisions: Sequence[Revision], new: Revision | None) -> bool:
    """Whether a paused Deployment is only being scaled, which pausing does not stop: no other revision has pods."""
    return new is not None and not any(other.replicas for other in revisions if other.name != new.name)


def _describe_last_writer(workload: Workload) -> str:
    """A clause with the newest writer in managedFields. Controllers (status, an HPA's scale) are not meant."""
    edits = [edit for edit in workload.edits if edit.at is not None and edit.manager != "kube-controller-manager"]
    newest = max(edits, key=lambda edit: edit.at.timestamp() if edit.at else 0, default=None)
    return f"changed again by {newest.manager}" if newest else "changed again"
