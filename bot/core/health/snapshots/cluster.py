"""Everything that the rules look at, of one cluster at one moment, and the ways to find it."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import chain
from typing import Final

from bot.core.health.problem import Subject
from bot.core.health.snapshots.api_services import ApiServiceSnapshot
from bot.core.health.snapshots.autoscalers import AutoscalerSnapshot
from bot.core.health.snapshots.jobs import CronJobSnapshot, JobSnapshot
from bot.core.health.snapshots.namespaces import BudgetSnapshot, NamespaceSnapshot, QuotaSnapshot
from bot.core.health.snapshots.network import CertificateSnapshot, EndpointsSnapshot, IngressSnapshot, ServiceSnapshot
from bot.core.health.snapshots.nodes import NodeSnapshot
from bot.core.health.snapshots.objects import ObjectSnapshot
from bot.core.health.snapshots.owners import OwnerSnapshot
from bot.core.health.snapshots.storage import ClaimSnapshot, VolumeSnapshot
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.plan import Place
from bot.core.pod import Event, Pod
from bot.core.workload import RevertTrigger

_LEFTOVER_AFTER: Final = timedelta(days=1)


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterSnapshot:
    """One cluster, or a part of it. None stands for a list that could not be read, an empty one for "there are none".

    `workloads` are Deployments, StatefulSets and DaemonSets together: None if one of the three could not be read.
    `owners` are the other owners of pods, as far as they could be read.
    """

    cluster: str
    pods: Sequence[Pod] | None = None
    workloads: Sequence[WorkloadSnapshot] | None = None
    owners: Sequence[OwnerSnapshot] | None = None
    jobs: Sequence[JobSnapshot] | None = None
    cron_jobs: Sequence[CronJobSnapshot] | None = None
    nodes: Sequence[NodeSnapshot] | None = None
    namespaces: Sequence[NamespaceSnapshot] | None = None
    claims: Sequence[ClaimSnapshot] | None = None
    volumes: Sequence[VolumeSnapshot] | None = None
    api_services: Sequence[ApiServiceSnapshot] | None = None
    autoscalers: Sequence[AutoscalerSnapshot] | None = None
    quotas: Sequence[QuotaSnapshot] | None = None
    budgets: Sequence[BudgetSnapshot] | None = None
    services: Sequence[ServiceSnapshot] | None = None
    endpoints: Sequence[EndpointsSnapshot] | None = None
    ingresses: Sequence[IngressSnapshot] | None = None
    certificates: Sequence[CertificateSnapshot] | None = None
    events: Sequence[Event] | None = None


class ClusterIndex:
    """A snapshot with indexes, and the time at which it is judged. A list that could not be read is empty here."""

    def __init__(self, snapshot: ClusterSnapshot, now: datetime) -> None:
        self.cluster = snapshot.cluster
        self.now = now
        self.pods = snapshot.pods or ()
        self.workloads = snapshot.workloads or ()
        self.owners = snapshot.owners or ()
        self.jobs = snapshot.jobs or ()
        self.cron_jobs = snapshot.cron_jobs or ()
        self.nodes = snapshot.nodes or ()
        self.namespaces = snapshot.namespaces or ()
        self.claims = snapshot.claims or ()
        self.volumes = snapshot.volumes or ()
        self.api_services = snapshot.api_services or ()
        self.autoscalers = snapshot.autoscalers or ()
        self.quotas = snapshot.quotas or ()
        self.budgets = snapshot.budgets or ()
        self.services = snapshot.services or ()
        self.endpoints = snapshot.endpoints or ()
        self.ingresses = snapshot.ingresses or ()
        self.certificates = snapshot.certificates or ()
        self.events = snapshot.events or ()
        self._places: dict[str, Place] = {}
        owned: Iterable[JobSnapshot | OwnerSnapshot] = chain(self.jobs, self.owners)
        self._parents = {
            self.get_subject(item): self.build_subject(item.owner.unique_kind, item.namespace, item.owner.name)
            for item in owned
            if item.owner
        }
        owning_pods = {(pod.namespace, pod.app) for pod in self.pods if pod.app_kind == "Pod"}  # a Spark driver
        self._parents |= {
            self.build_subject("Pod", pod.namespace, pod.name): self.build_subject(pod.app_kind, pod.namespace, pod.app)
            for pod in self.pods
            if pod.app_kind and (pod.namespace, pod.name) in owning_pods
        }
        self._owner_objects: defaultdict[Subject, list[OwnerSnapshot]] = defaultdict(list)
        for owner in self.owners:
            self._owner_objects[self.find_top_owner(self.get_subject(owner))].append(owner)
        self._down_nodes = {
            node.name: node
            for node in self.nodes
            if any(condition.type == "Ready" and condition.status != "True" for condition in node.conditions)
        }
        self._workloads = {self.get_workload_subject(item): item for item in self.workloads}
        self._pods: defaultdict[Subject, list[Pod]] = defaultdict(list)
        for pod in self.pods:
            self._pods[self.get_owner(pod)].append(pod)
        objects: Iterable[ObjectSnapshot] = chain(
            self.namespaces,
            *(
                self.jobs,
                self.cron_jobs,
                self.nodes,
                self.claims,
                self.autoscalers,
                self.quotas,
                self.budgets,
            ),
            *(self.services, self.ingresses, self.certificates, self.volumes, self.api_services),
        )
        self._objects = {self.get_subject(item): item for item in objects}
        self._ignores = {
            **{subject: item.ignores for subject, item in self._objects.items() if item.ignores},
            **{subject: item.ignores for subject, item in self._workloads.items() if item.ignores},
        }
        self._events: defaultdict[tuple[str, str, str], list[Event]] = defaultdict(list)
        for event in self.events:
            self._events[event.kind, event.namespace, event.name].append(event)

    def build_subject(self, kind: str, namespace: str, name: str) -> Subject:
        """Return an object of this cluster as a subject."""
        place = self._places.get(namespace)
        if place is None:
            place = self._places[namespace] = Place(self.cluster, namespace)
        return Subject(place, kind, name)

    def get_subject(self, item: ObjectSnapshot | OwnerSnapshot) -> Subject:
        """Return an object of the snapshot as a subject."""
        return self.build_subject(item.kind, item.namespace, item.name)

    def get_workload_subject(self, item: WorkloadSnapshot) -> Subject:
        """Return a workload as a subject."""
        return self.build_subject(item.workload.kind.kind, item.workload.place.namespace, item.workload.name)

    def get_owner(self, pod: Pod) -> Subject:
        """Return the workload that a pod belongs to: its top owner, or the pod itself."""
        return self.list_lineage(pod)[-1]

    def list_lineage(self, pod: Pod) -> Sequence[Subject]:
        """Return the owners of a pod from the nearest to the top; for a pod without one, the pod itself."""
        kind, name = (pod.app_kind, pod.app) if pod.app_kind else ("Pod", pod.name)
        return self._follow_owners(self.build_subject(kind, pod.namespace, name))

    def find_top_owner(self, subject: Subject) -> Subject:
        """Return the top owner of a Job or a ReplicaSet, or the object itself."""
        return self._follow_owners(subject)[-1]

    def _follow_owners(self, subject: Subject) -> Sequence[Subject]:
        """Deployments, StatefulSets, DaemonSets and CronJobs end the chain: each has a health of its own."""
        lineage = [subject]
        while (parent := self._parents.get(lineage[-1])) is not None and parent not in lineage:
            lineage.append(parent)
        return lineage

    def find_operator(self, subject: Subject) -> Subject | None:
        """Return the custom object that an operator made a Deployment, StatefulSet or DaemonSet from."""
        item = self._workloads.get(subject)
        owner = item.workload.owner if item else None
        if owner is None or owner.revert_trigger is not RevertTrigger.OPERATOR:
            return None
        return self.build_subject(owner.tool, subject.place.namespace, owner.name)

    def list_owner_objects(self, subject: Subject) -> Sequence[OwnerSnapshot]:
        """Return the ReplicaSets and custom objects that were read of a subject: itself, and those below it."""
        return self._owner_objects.get(subject, ())

    def list_workload_subjects(self) -> Sequence[Subject]:
        """Return everything that runs pods or should, of any kind. Runs that have ended are none."""
        others = (
            subject
            for subject in (*self._pods, *self._owner_objects)
            if subject not in self._workloads
            and (self.count_replicas(subject)[0] or not all(pod.has_ended for pod in self.list_pods(subject)))
        )
        return tuple(dict.fromkeys((*self._workloads, *map(self.get_subject, self.cron_jobs), *others)))

    def count_replicas(self, subject: Subject) -> tuple[int, int]:
        """Return how many pods of a subject should be ready, and how many are. Pods that are meant to end do not count.

        Where no ReplicaSet tells, those that exist should; and one, if a node ended the last one within a day.
        """
        if item := self._workloads.get(subject):
            return item.workload.replicas, item.workload.status.ready
        pods = [pod for pod in self.list_pods(subject) if not (pod.is_run or pod.deleting)]
        ready = sum(pod.ready for pod in pods)
        if counts := [owner.replicas for owner in self.list_owner_objects(subject) if owner.kind == "ReplicaSet"]:
            return sum(counts), ready
        if not pods and (wanted := sum(map(self._count_unmade_pods, self.list_owner_objects(subject)))):
            return wanted, 0
        failed = (pod.ready_changed_at or pod.created for pod in pods if pod.phase == "Failed" and pod.reason)
        return sum(not pod.has_ended for pod in pods) or int(
            any(self.now - at < _LEFTOVER_AFTER for at in failed)
        ), ready

    def _count_unmade_pods(self, owner: OwnerSnapshot) -> int:
        """Return how many pods a custom object wants if it has none, also under owners that could not be read."""
        labels = (pod.labels for pod in self.pods if pod.namespace == owner.namespace)
        is_idle = not owner.replicas or owner.deletion is not None
        return 0 if is_idle or any(owner.pod_labels.items() <= own.items() for own in labels) else owner.replicas

    def find_down_node(self, name: str) -> NodeSnapshot | None:
        """Return the node of this name if it is not ready."""
        return self._down_nodes.get(name)

    def find_workload(self, subject: Subject) -> WorkloadSnapshot | None:
        """Return the workload that a subject is, None for other kinds."""
        return self._workloads.get(subject)

    def list_pods(self, subject: Subject) -> Sequence[Pod]:
        """Return the pods that belong to a subject."""
        return self._pods.get(subject, ())

    def get_labels(self, subject: Subject) -> Mapping[str, str]:
        """Return the labels of a subject: its own and, for other keys, those of its pods."""
        labels = {key: text for pod in self.list_pods(subject) for key, text in pod.labels.items()}
        for owner in sorted(self.list_owner_objects(subject), key=lambda owner: owner.kind == subject.kind):
            labels |= {**owner.pod_labels, **owner.labels}
        if workload := self._workloads.get(subject):
            return {**labels, **workload.pod_labels, **workload.workload.labels}
        return {**labels, **self._objects[subject].labels} if subject in self._objects else labels

    def get_ignored_rules(self, subject: Subject) -> str:
        """Return which rules annotations switch off for an object or its namespace, separated by commas."""
        namespace = self.build_subject("Namespace", "", subject.place.namespace)
        owners = (owner.ignores for owner in self.list_owner_objects(subject))
        return ",".join(filter(None, (self._ignores.get(subject), self._ignores.get(namespace), *owners)))

    def list_events(self, kind: str, namespace: str, name: str) -> Sequence[Event]:
        """Return the events of one object, oldest first."""
        return self._events.get((kind, namespace, name), ())

    def select_workloads(self, namespace: str, labels: Mapping[str, str]) -> Iterable[WorkloadSnapshot]:
        """Yield the workloads of a namespace whose pods have all of these labels."""
        for item in self.workloads:
            if item.workload.place.namespace == namespace and labels.items() <= item.pod_labels.items():
                yield item
