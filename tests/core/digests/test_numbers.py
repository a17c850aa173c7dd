"""Every number of a digest, worked out again from the objects as kubectl prints them, without the bot's own reading."""

import re
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

import pytest
from rigs.samples.digests import BERLIN, SITUATIONS, RecordedReport, build_digest

from bot.core.reply import Buttons, Reply
from bot.demo.objects import Json
from bot.slack.render.plain_text import format_reply

DAY: Final = timedelta(days=1)
UNITS: Final = {"min": timedelta(minutes=1), "h": timedelta(hours=1), "d": DAY}
SECTION_LINES: Final = 5  # lines of a section
SEVEN: Final = ("green", "one app down", "node lost", "quota full", "unreachable", "first day", "large")


class ReferenceCounter:
    """Counts in the objects of a situation what a person would count in kubectl's output."""

    def __init__(self, situation: RecordedReport) -> None:
        self.now = situation.now
        self.samples = situation.samples
        self.changes = situation.changes
        self.objects = situation.objects
        spaces = {situation.place.namespace} if situation.place.namespace else {f"team{n:02}" for n in range(20)}
        self.deployments = [
            manifest for manifest in self.objects["deployments"] if manifest["metadata"]["namespace"] in spaces
        ]
        self.lost_nodes = {
            manifest["metadata"]["name"] for manifest in self.objects["nodes"] if read_ready_status(manifest) != "True"
        }

    def find_deployment(self, namespace: str | None, name: str) -> Json:
        (manifest,) = (
            deployment
            for deployment in self.deployments
            if deployment["metadata"]["name"] == name and namespace in (None, deployment["metadata"]["namespace"])
        )
        return manifest

    def list_pods(self, deployment: Json) -> list[Json]:
        """Return the pods whose ReplicaSet has the deployment's name before its hash."""
        meta = deployment["metadata"]
        return [
            pod
            for pod in self.objects["pods"]
            if pod["metadata"]["namespace"] == meta["namespace"]
            and pod["metadata"]["ownerReferences"][0]["name"].rpartition("-")[0] == meta["name"]
        ]

    def list_unready_pods(self, deployment: Json) -> list[Json]:
        return [pod for pod in self.list_pods(deployment) if read_ready_status(pod) != "True"]

    def list_broken(self) -> list[Json]:
        """Return the deployments with a pod that is not ready, but for those that a lost node explains."""
        return [
            deployment
            for deployment in self.deployments
            if any(pod["spec"].get("nodeName") not in self.lost_nodes for pod in self.list_unready_pods(deployment))
        ]

    def count_under_lost_nodes(self) -> int:
        return sum(bool(self.list_unready_pods(deployment)) for deployment in self.deployments) - len(
            self.list_broken()
        )

    def count_problems(self) -> int:
        return len(self.list_broken()) + len(self.lost_nodes)

    def count_critical(self) -> int:
        """Count what serves nothing, and lost nodes."""
        return sum(not manifest["status"].get("availableReplicas") for manifest in self.list_broken()) + len(
            self.lost_nodes
        )

    def count_complete(self) -> int:
        return sum(
            deployment["status"].get("availableReplicas", 0) >= deployment["spec"]["replicas"]
            for deployment in self.deployments
        )

    def count_upcoming(self) -> int:
        """Count certificates that expire within two weeks, and quotas of which nine tenths are used."""
        certificates = sum(
            self.compute_time_to_expiry(manifest["metadata"]["name"]) < 14 * DAY
            for manifest in self.objects["certificates"]
        )
        quotas = sum(
            int(manifest["status"]["used"]["pods"]) >= 0.9 * int(manifest["status"]["hard"]["pods"])
            for manifest in self.objects["resourcequotas"]
        )
        return certificates + quotas

    def compute_time_to_expiry(self, certificate: str) -> timedelta:
        (manifest,) = (
            manifest for manifest in self.objects["certificates"] if manifest["metadata"]["name"] == certificate
        )
        return parse_time(manifest["status"]["notAfter"]) - self.now

    def count_restarts(self, name: str, days_ago: int) -> int:
        """Count the restarts of a day in the samples: Kubernetes keeps only the number of now."""
        end = self.now.replace(minute=0) - days_ago * DAY
        some = [sample.workloads for sample in self.samples if end - DAY <= sample.hour < end]
        return sum(manifest[name].restarts for manifest in some if name in manifest)


def read_ready_status(manifest: Json) -> str:
    statuses = [each["status"] for each in manifest["status"].get("conditions") or () if each["type"] == "Ready"]
    return statuses[0] if statuses else ""


def parse_time(text: str) -> datetime:
    return datetime.fromisoformat(text)


def has_duration(number: str, unit: str, length: timedelta) -> bool:
    """Tell whether a length is so many whole units."""
    return int(number) == length // UNITS[unit]


# -- what a digest may say of numbers ----------------------------------------------------------------------------------

CLAIMS: Final[dict[str, Callable[..., bool]]] = {}
SPACE: Final = r"(?:`(team\d+)` )?"


def register_claim(pattern: str) -> Callable[[Callable[..., bool]], Callable[..., bool]]:
    """Let a function decide whether the words of a pattern are true; it is given what the groups match."""
    return lambda predicate: CLAIMS.setdefault(pattern, predicate)


@register_claim(r"all (\d+) workloads have")
def _(kubectl: ReferenceCounter, every: str) -> bool:
    return kubectl.count_complete() == len(kubectl.deployments) == int(every)


@register_claim(r"(\d+) of (\d+) workloads have all replicas")
def _(kubectl: ReferenceCounter, some: str, every: str) -> bool:
    return (kubectl.count_complete(), len(kubectl.deployments)) == (int(some), int(every))


@register_claim(r"(\d+) problems, (\d+) of them critical")
def _(kubectl: ReferenceCounter, every: str, worst: str) -> bool:
    return (kubectl.count_problems(), kubectl.count_critical()) == (int(every), int(worst))


@register_claim(r"(\d+) critical problems?")
def _(kubectl: ReferenceCounter, every: str) -> bool:
    return kubectl.count_problems() == kubectl.count_critical() == int(every)


@register_claim(r"(\d+) coming up")
def _(kubectl: ReferenceCounter, some: str) -> bool:
    return kubectl.count_upcoming() == int(some)


@register_claim(r"(\d+) workloads in trouble because of it")
def _(kubectl: ReferenceCounter, some: str) -> bool:
    return kubectl.count_under_lost_nodes() == int(some)


@register_claim(r"and (\d+) more")
def _(kubectl: ReferenceCounter, some: str) -> bool:
    return kubectl.count_problems() - SECTION_LINES == int(some)


@register_claim(rf"{SPACE}`deploy/([\w-]+)`: image cannot be pulled, for (\d+) (\w+)")
def _(kubectl: ReferenceCounter, namespace: str | None, name: str, number: str, unit: str) -> bool:
    pods = kubectl.list_unready_pods(kubectl.find_deployment(namespace, name))
    return has_duration(
        number, unit, kubectl.now - min(parse_time(pod["metadata"]["creationTimestamp"]) for pod in pods)
    )


@register_claim(rf"{SPACE}`deploy/([\w-]+)`:.* (\d+) of (\d+) pods are ready")
def _(kubectl: ReferenceCounter, namespace: str | None, name: str, some: str, every: str) -> bool:
    manifest = kubectl.find_deployment(namespace, name)
    return (manifest["status"].get("readyReplicas", 0), manifest["spec"]["replicas"]) == (int(some), int(every))


@register_claim(r"`node/([\w-]+)`: node is not ready, for (\d+) (\w+)")
def _(kubectl: ReferenceCounter, name: str, number: str, unit: str) -> bool:
    (node,) = (manifest for manifest in kubectl.objects["nodes"] if manifest["metadata"]["name"] == name)
    (since,) = (
        manifest["lastTransitionTime"] for manifest in node["status"]["conditions"] if manifest["type"] == "Ready"
    )
    return has_duration(number, unit, kubectl.now - parse_time(since))


@register_claim(r"`certificate/([\w-]+)`:.* expires in (\d+) (\w+)")
def _(kubectl: ReferenceCounter, name: str, number: str, unit: str) -> bool:
    return has_duration(number, unit, kubectl.compute_time_to_expiry(name))


@register_claim(r"Quota ([\w-]+) has (\d+) of (\d+) pods in use")
def _(kubectl: ReferenceCounter, name: str, used: str, hard: str) -> bool:
    (quota,) = (manifest for manifest in kubectl.objects["resourcequotas"] if manifest["metadata"]["name"] == name)
    return (quota["status"]["used"]["pods"], quota["status"]["hard"]["pods"]) == (used, hard)


@register_claim(r"`(deploy/[\w-]+)`: (\d+) restarts \(before: (\d+)\)")
def _(kubectl: ReferenceCounter, name: str, now: str, before: str) -> bool:
    return [kubectl.count_restarts(f"shop/{name}", day) for day in (0, 1)] == [int(now), int(before)]


@register_claim(r"`(deploy/[\w-]+)`: [\w ]+, for about (\d+) min until (\d\d:\d\d)")
def _(kubectl: ReferenceCounter, label: str, minutes: str, clock: str) -> bool:
    (sampled_problem,) = (problem for hour in kubectl.samples for problem in hour.problems if problem.label == label)
    return sampled_problem.samples * 5 == int(minutes) and f"{sampled_problem.last.astimezone(BERLIN):%H:%M}" == clock


@register_claim(r"(\d\d:\d\d) @alice")
def _(kubectl: ReferenceCounter, clock: str) -> bool:
    return clock in [f"{change.at.astimezone(BERLIN):%H:%M}" for change in kubectl.changes]


@register_claim(r"[Ss]ince (\w{3} \d\d:\d\d) Europe/Berlin")
def _(kubectl: ReferenceCounter, clock: str) -> bool:
    return f"{(kubectl.now - DAY).astimezone(BERLIN):%a %H:%M}" == clock


@pytest.mark.parametrize("name", SEVEN)
def test_kubectl_has_the_same_numbers(name: str) -> None:
    situation = SITUATIONS[name]()
    digest = build_digest(situation)
    text = "\n".join(map(format_without_buttons, filter(None, (digest.main, digest.details))))
    if situation.health is None:
        assert not re.search(r"\d", text)
        return
    kubectl = ReferenceCounter(situation)

    for pattern, predicate in CLAIMS.items():
        for match in re.finditer(pattern, text):
            assert predicate(kubectl, *match.groups()), match[0]
        text = re.sub(pattern, "", text)

    assert not re.search(r"\d", re.sub(r"`[^`]*`|Deploy .*|Node [\w-]+", "", text)), (
        f"nothing was compared with: {text}"
    )


def format_without_buttons(reply: Reply) -> str:
    """Return a message without its buttons."""
    return format_reply(replace(reply, parts=tuple(part for part in reply.parts if not isinstance(part, Buttons))))
