"""Scenarios for digests, simulated by the demo's controllers."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Final
from zoneinfo import ZoneInfo

from rigs.clusters.health import (
    HOUR,
    MINUTE,
    Objects,
    build_snapshot,
    copy_objects,
    create_app,
    format_time,
    lose_node,
    make_condition,
)
from rigs.clusters.virtual_cluster import DEPLOYMENTS, NAMESPACE, VirtualCluster

from bot.core.digests.message import Digest, render_digest
from bot.core.digests.report import DAY, DeployCounts, DigestReport, ReportedChange, compute_health
from bot.core.digests.sections import summarize_report
from bot.core.digests.trends import compute_trends
from bot.core.plan import Place
from bot.core.reply import Reply
from bot.core.samples import Counts, SampledHour, SampledProblem, floor_to_hour
from bot.demo.objects import Json

BERLIN: Final = ZoneInfo("Europe/Berlin")
SHOP: Final = Place("lab", NAMESPACE)


@dataclass(frozen=True, slots=True, kw_only=True)
class RecordedReport(DigestReport):
    """A report with what it was made from: the objects as kubectl prints them, and the samples."""

    objects: Objects = field(default_factory=dict)
    samples: Sequence[SampledHour] = ()


def make_healthy_cluster(*names: str, nodes: int = 3) -> VirtualCluster:
    """Return a cluster in which these apps have run well for an hour."""
    cluster = VirtualCluster(nodes=nodes)
    for name in names or ("api", "cart", "web"):
        create_app(cluster, name, f"{name}:v1")
    cluster.wait(3600)
    return cluster


def build_report(cluster: VirtualCluster, objects: Objects | None = None, **more: object) -> RecordedReport:
    """Return the report of `shop`, of a day in which nothing was kept unless a test says what."""
    objects = objects or copy_objects(cluster.store)
    health = compute_health(build_snapshot(objects), cluster.now, {NAMESPACE})
    plain = RecordedReport(place=SHOP, now=cluster.now, since=cluster.now - DAY, health=health, objects=objects)
    return replace(plain, **more)


def make_samples(now: datetime, days: int = 2, **today: object) -> Sequence[SampledHour]:
    """Return complete samples of so many days in which nothing happened, but for the newest hour."""
    counts = {NAMESPACE: Counts(desired=108, ready=108)}
    first = floor_to_hour(now) - days * DAY
    samples = [
        SampledHour("lab", at, at + 55 * MINUTE, 12, counts) for at in (first + n * HOUR for n in range(24 * days))
    ]
    return [*samples[:-1], replace(samples[-1], **today)]


def with_history(cluster: VirtualCluster, report: RecordedReport, **today: object) -> RecordedReport:
    samples = make_samples(cluster.now, **today)
    history_trends = compute_trends(
        samples, report.since, cluster.now, lambda namespace, _: namespace in (NAMESPACE, "")
    )
    return replace(report, trends=history_trends, history_start=samples[0].hour, samples=samples)


def build_green_report() -> RecordedReport:
    cluster = make_healthy_cluster()
    return with_history(cluster, build_report(cluster))


def build_busy_report() -> RecordedReport:
    cluster = make_healthy_cluster()
    changes = [ReportedChange(cluster.now - n * HOUR, "@alice", f"Deploy api v{9 - n}") for n in (5, 2)]
    return with_history(cluster, build_report(cluster, changes=changes))


def build_app_down_report() -> RecordedReport:
    cluster = make_healthy_cluster()
    create_app(cluster, "payments", "payments:v-bad")
    cluster.image(DEPLOYMENTS, "cart", "cart:v-bad")
    cluster.wait(3 * 3600)
    changes = [ReportedChange(cluster.now - 3 * HOUR, "@alice", "Deploy cart v-bad", failed=True)]
    night = cluster.now - 6 * HOUR
    over = SampledProblem(NAMESPACE, "deploy/web", "crash-loop", "crashes again and again", 3, night, night + HOUR, 7)
    restarted = {f"{NAMESPACE}/deploy/api": Counts(36, 35, restarts=31, oom_kills=2)}
    return with_history(cluster, build_report(cluster, changes=changes), problems=(over,), workloads=restarted)


def build_node_lost_report() -> RecordedReport:
    cluster = make_healthy_cluster("api", "cart", "mailer", "search", "web")
    objects = copy_objects(cluster.store)
    lose_node(objects, objects["nodes"][0]["metadata"]["name"], cluster.now)
    cluster.now += 20 * MINUTE
    return with_history(cluster, build_report(cluster, objects))


def build_quota_full_report() -> RecordedReport:
    cluster = make_healthy_cluster()
    objects = copy_objects(cluster.store)
    hard, used = {"pods": "10", "limits.memory": "20Gi"}, {"pods": "9", "limits.memory": "6Gi"}
    meta = {"name": "team", "namespace": NAMESPACE, "creationTimestamp": format_time(cluster.now)}
    objects["resourcequotas"] = [{"metadata": meta, "status": {"hard": hard, "used": used}}]
    ready = make_condition("Ready", "True", format_time(cluster.now))
    expires = format_time(cluster.now + 6 * DAY)
    status = {"notAfter": expires, "renewalTime": format_time(cluster.now - DAY), "conditions": [ready]}
    objects["certificates"] = [
        {"metadata": {**meta, "name": "shop-tls"}, "spec": {"dnsNames": ["shop.example.com"]}, "status": status}
    ]
    return with_history(cluster, build_report(cluster, objects))


def build_week_report() -> RecordedReport:
    """Return a week in which one workload restarted each night, and more often than in the week before."""
    cluster = make_healthy_cluster()
    names = [f"{NAMESPACE}/deploy/{name}" for name in ("api", "web")]
    samples = [
        _add_restarts(sample, names, (sample.hour - cluster.now).days + 9) for sample in make_samples(cluster.now, 14)
    ]
    night = samples[-7].hour
    problem = SampledProblem(
        NAMESPACE, "deploy/api", "crash-loop", "crashes again and again", 3, night, night + HOUR, 30
    )
    samples[-7] = replace(samples[-7], problems=(problem,))
    report = build_report(
        cluster, since=cluster.now - 7 * DAY, deploys={"api": DeployCounts(5, 2), "web": DeployCounts(3)}
    )
    week_trends = compute_trends(samples, report.since, cluster.now, lambda namespace, _: namespace in (NAMESPACE, ""))
    return replace(report, trends=week_trends, history_start=samples[0].hour)


def _add_restarts(sample: SampledHour, names: Sequence[str], restarts: int) -> SampledHour:
    """Return an hour, at three at night with so many restarts of the first workload and one of the second."""
    if sample.hour.hour != 3 or restarts <= 0:
        return sample
    workloads = {names[0]: Counts(12, 11, restarts, oom_kills=restarts // 6), names[1]: Counts(12, 12, restarts=1)}
    return replace(sample, workloads=workloads, namespaces={NAMESPACE: Counts(108, 107, restarts + 1, restarts // 6)})


def build_unreachable_report() -> RecordedReport:
    cluster = VirtualCluster()
    reason = "lab cannot be reached: the connection was refused."
    return RecordedReport(place=SHOP, now=cluster.now, since=cluster.now - DAY, health=None, read_error=reason)


def build_first_day_report() -> RecordedReport:
    cluster = make_healthy_cluster()
    create_app(cluster, "payments", "payments:v-bad")
    cluster.wait(600)
    return build_report(cluster)


def build_large_report() -> RecordedReport:
    """Return a cluster with 500 workloads in 20 namespaces, with one problem in each."""
    cluster = VirtualCluster(nodes=3)
    create_app(cluster, "web", "web:v1", replicas=2)
    create_app(cluster, "api", "api:v-bad", replicas=2)
    cluster.wait(1800)
    objects = copy_objects(cluster.store)
    copies = {
        kind: [
            _move_object(obj, f"team{copy % 20:02}", copy // 20)
            for copy in range(500)
            for obj in objects[kind]
            if obj["metadata"]["name"].startswith("api" if copy < 20 else "web")
        ]
        for kind in ("deployments", "pods", "events")
    }
    objects |= copies
    for node in objects["nodes"]:
        node["status"]["allocatable"]["pods"] = "1000"
    health = compute_health(build_snapshot(objects), cluster.now, {f"team{number:02}" for number in range(20)})
    return RecordedReport(
        place=Place("lab", ""), now=cluster.now, since=cluster.now - DAY, health=health, objects=objects
    )


def _move_object(obj: Json, namespace: str, number: int) -> Json:
    """Return an object in another namespace, under a name that ends in another number."""
    metadata = {**obj["metadata"], "namespace": namespace, "name": f"{obj['metadata']['name']}-{number}"}
    moved = {**obj, "metadata": metadata}
    if "involvedObject" in obj:
        involved = obj["involvedObject"]
        moved["involvedObject"] = {**involved, "namespace": namespace, "name": f"{involved['name']}-{number}"}
    if owners := metadata.get("ownerReferences"):
        hashed = obj["metadata"]["labels"]["pod-template-hash"]
        app_name = owners[0]["name"].removesuffix(f"-{hashed}")
        metadata["ownerReferences"] = [{**owners[0], "name": f"{app_name}-{number}-{hashed}"}]
    return moved


SITUATIONS: Final = {
    "green": build_green_report,
    "busy and green": build_busy_report,
    "one app down": build_app_down_report,
    "node lost": build_node_lost_report,
    "quota full": build_quota_full_report,
    "week": build_week_report,
    "unreachable": build_unreachable_report,
    "first day": build_first_day_report,
    "large": build_large_report,
}


def render_digest_text(report: DigestReport) -> Reply:
    """Return a digest as it stands in a channel, its buttons stored."""
    main = replace(build_digest(report).main, place="prod/shop")
    return main.with_buttons(lambda button: replace(button, id=f"b-{button.label}"))


def build_digest(*reports: DigestReport) -> Digest:
    return render_digest(
        [summarize_report(report, BERLIN, "`steersman rbac --cluster lab` prints them.") for report in reports]
    )
