"""Judge one cluster at one moment: which problems count, which may soon, and what could not be judged."""

from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from functools import partial
from typing import Final, Self

from bot.core.health.excuses import drop_ignored, excuse_symptoms
from bot.core.health.problem import Problem, Rule, Severity, Subject, is_rule_listed
from bot.core.health.rules import (
    api_services,
    api_versions,
    autoscalers,
    capacity,
    certificates,
    cron_jobs,
    daemon_sets,
    deletions,
    jobs,
    namespaces,
    network,
    nodes,
    pods,
    services,
    storage,
    terminating_pods,
    workloads,
)
from bot.core.health.snapshots.cluster import ClusterIndex, ClusterSnapshot

_DETECTORS: Final[tuple[Callable[[ClusterIndex], Iterator[Problem]], ...]] = (
    pods.find_pod_problems,
    terminating_pods.find_stuck_terminating_pods,
    terminating_pods.find_evicted_pods,
    workloads.find_stuck_rollouts,
    workloads.find_degraded_owners,
    workloads.find_missing_replicas,
    daemon_sets.find_emptied_daemon_sets,
    deletions.find_stuck_deletions,
    workloads.find_refused_pods,
    jobs.find_failed_jobs,
    jobs.find_refused_jobs,
    jobs.find_long_jobs,
    cron_jobs.find_cron_job_problems,
    nodes.find_unready_nodes,
    nodes.find_nodes_under_pressure,
    nodes.find_faulty_nodes,
    nodes.find_flapping_nodes,
    nodes.find_cordoned_nodes,
    nodes.find_version_mismatch,
    nodes.find_misscheduled_pods,
    capacity.find_full_nodes,
    capacity.find_overcommitted_requests,
    capacity.find_overcommitted_quotas,
    api_services.find_unavailable_apis,
    storage.find_failed_volumes,
    storage.find_unbound_claims,
    storage.find_unfinished_resizes,
    autoscalers.find_maxed_autoscalers,
    autoscalers.find_broken_autoscalers,
    autoscalers.find_mismatched_autoscalers,
    namespaces.find_full_quotas,
    namespaces.find_unhealthy_budgets,
    namespaces.find_blocking_budgets,
    services.find_services_without_endpoints,
    network.find_broken_ingresses,
    network.find_missing_addresses,
    network.find_failing_load_balancers,
    certificates.find_expiring_certificates,
    certificates.find_unissued_certificates,
    api_versions.find_deprecated_apis,
)

REQUIRED_LISTS: Final[Mapping[Rule, tuple[str, ...]]] = {
    Rule.NODE_NOT_READY: ("nodes",),
    Rule.NODE_PRESSURE: ("nodes",),
    Rule.NODE_CORDONED: ("nodes",),
    Rule.NODE_FAULT: ("nodes",),
    Rule.NODE_FLAPPING: ("nodes", "events"),
    Rule.NODE_FULL: ("nodes", "pods"),
    Rule.VERSION_MISMATCH: ("nodes",),
    Rule.PODS_MISSCHEDULED: ("nodes", "workloads", "pods"),
    Rule.REQUESTS_OVERCOMMITTED: ("nodes", "workloads", "pods"),
    Rule.QUOTAS_OVERCOMMITTED: ("nodes", "workloads", "quotas"),
    Rule.API_UNAVAILABLE: ("api_services",),
    Rule.VOLUME_FAILED: ("volumes",),
    Rule.PODS_REFUSED: ("workloads", "pods", "events"),
    Rule.CLAIM_UNBOUND: ("claims", "pods"),
    Rule.CLAIM_RESIZE: ("claims",),
    Rule.IMAGE_PULL: ("pods",),
    Rule.CANNOT_START: ("pods",),
    Rule.OUT_OF_MEMORY: ("pods",),
    Rule.CRASH_LOOP: ("pods",),
    Rule.UNSCHEDULABLE: ("pods",),
    Rule.STUCK_STARTING: ("pods",),
    Rule.NOT_READY: ("pods", "workloads"),
    Rule.STUCK_DELETING: ("pods",),
    Rule.FINALIZER_STUCK: ("claims",),
    Rule.EVICTED: ("pods",),
    Rule.ROLLOUT_STUCK: ("workloads", "pods"),
    Rule.UNAVAILABLE: ("workloads", "pods"),
    Rule.JOB_FAILED: ("jobs", "cron_jobs"),
    Rule.JOB_RUNS_LONG: ("jobs",),
    Rule.CRON_JOB_MISSED: ("cron_jobs",),
    Rule.CRON_JOB_STUCK: ("jobs", "cron_jobs"),
    Rule.CRON_JOB_SUSPENDED: ("cron_jobs",),
    Rule.NO_ENDPOINTS: ("services", "endpoints", "workloads", "pods"),
    Rule.INGRESS_BROKEN: ("ingresses", "services"),
    Rule.NO_ADDRESS: ("services", "ingresses"),
    Rule.LOAD_BALANCER_FAILING: ("services", "ingresses", "events"),
    Rule.CERTIFICATE_EXPIRES: ("certificates",),
    Rule.CERTIFICATE_NOT_ISSUED: ("certificates",),
    Rule.AUTOSCALER_BROKEN: ("autoscalers",),
    Rule.AUTOSCALER_AT_MAXIMUM: ("autoscalers",),
    Rule.AUTOSCALER_MISMATCH: ("autoscalers",),
    Rule.QUOTA_EXCEEDED: ("quotas",),
    Rule.QUOTA_FULL: ("quotas", "events"),
    Rule.QUOTA_NEARLY_FULL: ("quotas",),
    Rule.BUDGET_UNHEALTHY: ("budgets",),
    Rule.BUDGET_BLOCKS_DRAINS: ("budgets",),
    Rule.DEPRECATED_API: ("cron_jobs", "autoscalers", "budgets", "ingresses", "certificates"),
}
"""The lists of a `ClusterSnapshot` without which a rule says nothing."""
_OPTIONAL_LISTS: Final = frozenset({"api_services", "volumes"})
"""The rights that earlier versions printed lack these. `doctor` says so; a digest does not, day after day."""

_SYSTEM_NAMESPACES: Final = frozenset({"kube-system", "kube-public", "kube-node-lease"})


@dataclass(frozen=True, slots=True)
class Assessment:
    """What is wrong with a cluster. `pending` has not lasted long enough yet: `Problem.due` says when it counts.

    `unassessed` are the rules that could not be judged, each with the lists that could not be read: none of their
    problems is known to be there or to be over.
    """

    problems: tuple[Problem, ...]
    pending: tuple[Problem, ...]
    unassessed: Mapping[Rule, tuple[str, ...]]

    @property
    def missing_lists(self) -> tuple[str, ...]:
        """The lists that could not be read, and that a reader is told of."""
        names = (name for names in self.unassessed.values() for name in names)
        return tuple(dict.fromkeys(name for name in names if name not in _OPTIONAL_LISTS))

    def filter_by_namespaces(self, namespaces: Collection[str]) -> Self:
        """Return what concerns these namespaces: their own problems, and those of the cluster."""
        included = {"", *namespaces}
        return replace(
            self,
            problems=tuple(problem for problem in self.problems if problem.subject.place.namespace in included),
            pending=tuple(problem for problem in self.pending if problem.subject.place.namespace in included),
        )

    def filter_by_subjects(self, subjects: Collection[Subject]) -> Self:
        """Return the problems of these objects, without merely informational ones about nodes."""

        def is_relevant(problem: Problem) -> bool:
            return problem.subject in subjects and (
                problem.severity > Severity.INFO or bool(problem.subject.place.namespace)
            )

        return replace(
            self, problems=tuple(filter(is_relevant, self.problems)), pending=tuple(filter(is_relevant, self.pending))
        )


def assess_cluster(snapshot: ClusterSnapshot, now: datetime) -> Assessment:
    """Apply every rule to a cluster."""
    index = ClusterIndex(snapshot, now)
    unassessed = {
        rule: missing
        for rule, needs in REQUIRED_LISTS.items()
        if (missing := tuple(need for need in needs if getattr(snapshot, need) is None))
    }
    found = (problem for detector in _DETECTORS for problem in detector(index) if problem.rule not in unassessed)
    problems = [
        replace(problem, labels=index.get_labels(problem.subject))
        for problem in drop_ignored(list(excuse_symptoms(index, found)), partial(_is_ignored, index))
    ]
    return Assessment(
        problems=tuple(problem for problem in problems if problem.is_due(now)),
        pending=tuple(problem for problem in problems if not problem.is_due(now)),
        unassessed=unassessed,
    )


def _is_ignored(index: ClusterIndex, problem: Problem) -> bool:
    """Return whether a problem is silenced by an annotation, or is only a remark about a system component."""
    place = problem.subject.place
    if problem.severity is Severity.INFO and place.namespace in _SYSTEM_NAMESPACES:
        return True
    seen_on = [pod for pod in index.list_pods(problem.subject) if pod.name in problem.pods or not problem.pods]
    return is_rule_listed(problem.rule, index.get_ignored_rules(problem.subject)) or (
        bool(seen_on) and all(is_rule_listed(problem.rule, pod.ignores) for pod in seen_on)
    )
