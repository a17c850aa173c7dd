"""Everything that the rules look at, of one cluster at one moment, and the ways to find it."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from itertools import chain

from bot.core.health.problem import Subject
from bot.core.health.snapshots.autoscalers import AutoscalerSnapshot
from bot.core.health.snapshots.jobs import CronJobSnapshot, JobSnapshot
from bot.core.health.snapshots.namespaces import BudgetSnapshot, NamespaceSnapshot, QuotaSnapshot
from bot.core.health.snapshots.network import CertificateSnapshot, EndpointsSnapshot, IngressSnapshot, ServiceSnapshot
from bot.core.health.snapshots.nodes import NodeSnapshot
from bot.core.health.snapshots.objects import ObjectSnapshot
from bot.core.health.snapshots.storage import ClaimSnapshot
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.plan import Place
from bot.core.pod import Event, Pod


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterSnapshot:
    """One cluster, or a part of it. None stands for a list that could not be read, an empty one for "there are none".

    `workloads` are Deployments, StatefulSets and DaemonSets together: None if one of the three could not be read.
    """

    cluster: str
    pods: Sequence[Pod] | None = None
    workloads: Sequence[WorkloadSnapshot] | None = None
    jobs: Sequence[JobSnapshot] | None = None
    cron_jobs: Sequence[CronJobSnapshot] | None = None
    nodes: Sequence[NodeSnapshot] | None = None
    namespaces: Sequence[NamespaceSnapshot] | None = None
    claims: Sequence[ClaimSnapshot] | None = None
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
        self.jobs = snapshot.jobs or ()
        self.cron_jobs = snapshot.cron_jobs or ()
        self.nodes = snapshot.nodes or ()
        self.claims = snapshot.claims or ()
        self.autoscalers = snapshot.autoscalers or ()
        self.quotas = snapshot.quotas or ()
        self.budgets = snapshot.budgets or ()
        self.services = snapshot.services or ()
        self.endpoints = snapshot.endpoints or ()
        self.ingresses = snapshot.ingresses or ()
        self.certificates = snapshot.certificates or ()
        self.events = snapshot.events or ()
        self._places: dict[str, Place] = {}
        self._jobs = {(job.namespace, job.name): job for job in self.jobs}
        self._workloads = {self.get_workload_subject(item): item for item in self.workloads}
        self._pods: defaultdict[Subject, list[Pod]] = defaultdict(list)
        for pod in self.pods:
            self._pods[self.get_owner(pod)].append(pod)
        objects: Iterable[ObjectSnapshot] = chain(
            snapshot.namespaces or (),
            *(
                self.jobs,
                self.cron_jobs,
                self.nodes,
                self.claims,
                self.autoscalers,
                self.quotas,
                self.budgets,
            ),
            *(self.services, self.ingresses, self.certificates),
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

    def get_subject(self, item: ObjectSnapshot) -> Subject:
        """Return an object of the snapshot as a subject."""
        return self.build_subject(item.kind, item.namespace, item.name)

    def get_workload_subject(self, item: WorkloadSnapshot) -> Subject:
        """Return a workload as a subject."""
        return self.build_subject(item.workload.kind.kind, item.workload.place.namespace, item.workload.name)

    def get_owner(self, pod: Pod) -> Subject:
        """Return the workload that a pod belongs to, the CronJob of its Job, or the pod itself."""
        if pod.app_kind == "Job":
            job = self._jobs.get((pod.namespace, pod.app))
            if job is not None and job.cron_job:
                return self.build_subject("CronJob", pod.namespace, job.cron_job)
        if pod.app_kind:
            return self.build_subject(pod.app_kind, pod.namespace, pod.app)
        return self.build_subject("Pod", pod.namespace, pod.name)

    def find_workload(self, subject: Subject) -> WorkloadSnapshot | None:
        """Return the workload that a subject is, None for other kinds."""
        return self._workloads.get(subject)

    def list_pods(self, subject: Subject) -> Sequence[Pod]:
        """Return the pods that belong to a subject."""
        return self._pods.get(subject, ())

    def get_labels(self, subject: Subject) -> Mapping[str, str]:
        """Return the labels of a subject: its own and, for other keys, those of its pods."""
        labels = {key: text for pod in self.list_pods(subject) for key, text in pod.labels.items()}
        if workload := self._workloads.get(subject):
            return {**labels, **workload.pod_labels, **workload.workload.labels}
        return {**labels, **self._objects[subject].labels} if subject in self._objects else labels

    def get_ignored_rules(self, subject: Subject) -> str:
        """Return which rules annotations switch off for an object or its namespace, separated by commas."""
        namespace = self.build_subject("Namespace", "", subject.place.namespace)
        return ",".join(filter(None, (self._ignores.get(subject), self._ignores.get(namespace))))

    def list_events(self, kind: str, namespace: str, name: str) -> Sequence[Event]:
        """Return the events of one object, oldest first."""
        return self._events.get((kind, namespace, name), ())

    def select_workloads(self, namespace: str, labels: Mapping[str, str]) -> Iterable[WorkloadSnapshot]:
        """Yield the workloads of a namespace whose pods have all of these labels."""
        for item in self.workloads:
            if item.workload.place.namespace == namespace and labels.items() <= item.pod_labels.items():
                yield item
