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
UNITS: Final = {"m": timedelta(minutes=1), "h": timedelta(hours=1), "d": DAY}
SHOWN: Final = 5  # lines of a section
SEVEN: Final = ("green", "one app down", "node lost", "quota full", "unreachable", "first day", "large")


class Kubectl:
    """Counts in the objects of a situation what a person would count in kubectl's output."""

    def __init__(self, situation: RecordedReport) -> None:
        self.now = situation.now
        self.samples = situation.samples
        self.changes = situation.changes
        self.objects = situation.objects
        spaces = {situation.place.namespace} if situation.place.namespace else {f"team{n:02}" for n in range(20)}
        self.deployments = [one for one in self.objects["deployments"] if one["metadata"]["namespace"] in spaces]
        self.lost = {one["metadata"]["name"] for one in self.objects["nodes"] if ready(one) != "True"}

    def deployment(self, namespace: str | None, name: str) -> Json:
        (one,) = (
            deployment
            for deployment in self.deployments
            if deployment["metadata"]["name"] == name and namespace in (None, deployment["metadata"]["namespace"])
        )
        return one

    def pods(self, deployment: Json) -> list[Json]:
        """Return the pods whose ReplicaSet has the deployment's name before its hash."""
        meta = deployment["metadata"]
        return [
            pod
            for pod in self.objects["pods"]
            if pod["metadata"]["namespace"] == meta["namespace"]
            and pod["metadata"]["ownerReferences"][0]["name"].rpartition("-")[0] == meta["name"]
        ]

    def unready(self, deployment: Json) -> list[Json]:
        return [pod for pod in self.pods(deployment) if ready(pod) != "True"]

    def broken(self) -> list[Json]:
        """Return the deployments with a pod that is not ready, but for those that a lost node explains."""
        return [
            deployment
            for deployment in self.deployments
            if any(pod["spec"].get("nodeName") not in self.lost for pod in self.unready(deployment))
        ]

    def under_lost_nodes(self) -> int:
        return sum(bool(self.unready(deployment)) for deployment in self.deployments) - len(self.broken())

    def problems(self) -> int:
        return len(self.broken()) + len(self.lost)

    def critical(self) -> int:
        """Count what serves nothing, and lost nodes."""
        return sum(not one["status"].get("availableReplicas") for one in self.broken()) + len(self.lost)

    def complete(self) -> int:
        return sum(
            deployment["status"].get("availableReplicas", 0) >= deployment["spec"]["replicas"]
            for deployment in self.deployments
        )

    def coming(self) -> int:
        """Count certificates that expire within two weeks, and quotas of which nine tenths are used."""
        certificates = sum(self.expires(one["metadata"]["name"]) < 14 * DAY for one in self.objects["certificates"])
        quotas = sum(
            int(one["status"]["used"]["pods"]) >= 0.9 * int(one["status"]["hard"]["pods"])
            for one in self.objects["resourcequotas"]
        )
        return certificates + quotas

    def expires(self, certificate: str) -> timedelta:
        (one,) = (one for one in self.objects["certificates"] if one["metadata"]["name"] == certificate)
        return time(one["status"]["notAfter"]) - self.now

    def restarts(self, name: str, days_ago: int) -> int:
        """Count the restarts of a day in the samples: Kubernetes keeps only the number of now."""
        end = self.now.replace(minute=0) - days_ago * DAY
        some = [sample.workloads for sample in self.samples if end - DAY <= sample.hour < end]
        return sum(one[name].restarts for one in some if name in one)


def ready(one: Json) -> str:
    found = [each["status"] for each in one["status"].get("conditions") or () if each["type"] == "Ready"]
    return found[0] if found else ""


def time(text: str) -> datetime:
    return datetime.fromisoformat(text)


def lasts(number: str, unit: str, length: timedelta) -> bool:
    """Tell whether a length is so many whole units."""
    return int(number) == length // UNITS[unit]


# -- what a digest may say of numbers ----------------------------------------------------------------------------------

CLAIMS: Final[dict[str, Callable[..., bool]]] = {}
SPACE: Final = r"(?:`(team\d+)` )?"


def claim(pattern: str) -> Callable[[Callable[..., bool]], Callable[..., bool]]:
    """Let a function decide whether the words of a pattern are true; it is given what the groups match."""
    return lambda holds: CLAIMS.setdefault(pattern, holds)


@claim(r"all (\d+) workloads have")
def _(kubectl: Kubectl, every: str) -> bool:
    return kubectl.complete() == len(kubectl.deployments) == int(every)


@claim(r"(\d+) of (\d+) workloads have all replicas")
def _(kubectl: Kubectl, some: str, every: str) -> bool:
    return (kubectl.complete(), len(kubectl.deployments)) == (int(some), int(every))


@claim(r"(\d+) problems, (\d+) of them critical")
def _(kubectl: Kubectl, every: str, worst: str) -> bool:
    return (kubectl.problems(), kubectl.critical()) == (int(every), int(worst))


@claim(r"(\d+) critical problems?")
def _(kubectl: Kubectl, every: str) -> bool:
    return kubectl.problems() == kubectl.critical() == int(every)


@claim(r"(\d+) coming up")
def _(kubectl: Kubectl, some: str) -> bool:
    return kubectl.coming() == int(some)


@claim(r"(\d+) workloads in trouble because of it")
def _(kubectl: Kubectl, some: str) -> bool:
    return kubectl.under_lost_nodes() == int(some)


@claim(r"and (\d+) more")
def _(kubectl: Kubectl, some: str) -> bool:
    return kubectl.problems() - SHOWN == int(some)


@claim(rf"{SPACE}`deploy/([\w-]+)`: image cannot be pulled, for (\d+) (\w)")
def _(kubectl: Kubectl, namespace: str | None, name: str, number: str, unit: str) -> bool:
    pods = kubectl.unready(kubectl.deployment(namespace, name))
    return lasts(number, unit, kubectl.now - min(time(pod["metadata"]["creationTimestamp"]) for pod in pods))


@claim(rf"{SPACE}`deploy/([\w-]+)`:.* (\d+) of (\d+) pods are ready")
def _(kubectl: Kubectl, namespace: str | None, name: str, some: str, every: str) -> bool:
    one = kubectl.deployment(namespace, name)
    return (one["status"].get("readyReplicas", 0), one["spec"]["replicas"]) == (int(some), int(every))


@claim(r"`node/([\w-]+)`: node is not ready, for (\d+) (\w)")
def _(kubectl: Kubectl, name: str, number: str, unit: str) -> bool:
    (node,) = (one for one in kubectl.objects["nodes"] if one["metadata"]["name"] == name)
    (since,) = (one["lastTransitionTime"] for one in node["status"]["conditions"] if one["type"] == "Ready")
    return lasts(number, unit, kubectl.now - time(since))


@claim(r"`certificate/([\w-]+)`:.* expires in (\d+) (\w)")
def _(kubectl: Kubectl, name: str, number: str, unit: str) -> bool:
    return lasts(number, unit, kubectl.expires(name))


@claim(r"Quota ([\w-]+) has (\d+) of (\d+) pods in use")
def _(kubectl: Kubectl, name: str, used: str, hard: str) -> bool:
    (quota,) = (one for one in kubectl.objects["resourcequotas"] if one["metadata"]["name"] == name)
    return (quota["status"]["used"]["pods"], quota["status"]["hard"]["pods"]) == (used, hard)


@claim(r"`(deploy/[\w-]+)`: (\d+) restarts \(before: (\d+)\)")
def _(kubectl: Kubectl, name: str, now: str, before: str) -> bool:
    return [kubectl.restarts(f"shop/{name}", day) for day in (0, 1)] == [int(now), int(before)]


@claim(r"`(deploy/[\w-]+)`: [\w ]+, for about (\d+) m until (\d\d:\d\d)")
def _(kubectl: Kubectl, label: str, minutes: str, clock: str) -> bool:
    (seen,) = (problem for hour in kubectl.samples for problem in hour.problems if problem.label == label)
    return seen.samples * 5 == int(minutes) and f"{seen.last.astimezone(BERLIN):%H:%M}" == clock


@claim(r"(\d\d:\d\d) @alice")
def _(kubectl: Kubectl, clock: str) -> bool:
    return clock in [f"{change.at.astimezone(BERLIN):%H:%M}" for change in kubectl.changes]


@claim(r"[Ss]ince (\w{3} \d\d:\d\d) Europe/Berlin")
def _(kubectl: Kubectl, clock: str) -> bool:
    return f"{(kubectl.now - DAY).astimezone(BERLIN):%a %H:%M}" == clock


@pytest.mark.parametrize("name", SEVEN)
def test_kubectl_has_the_same_numbers(name: str) -> None:
    situation = SITUATIONS[name]()
    digest = build_digest(situation)
    text = "\n".join(map(words, filter(None, (digest.main, digest.details))))
    if situation.health is None:
        assert not re.search(r"\d", text)
        return
    kubectl = Kubectl(situation)

    for pattern, holds in CLAIMS.items():
        for match in re.finditer(pattern, text):
            assert holds(kubectl, *match.groups()), match[0]
        text = re.sub(pattern, "", text)

    assert not re.search(r"\d", re.sub(r"`[^`]*`|Deploy .*|Node [\w-]+", "", text)), (
        f"nothing was compared with: {text}"
    )


def words(reply: Reply) -> str:
    """Return a message without its buttons."""
    return format_reply(replace(reply, parts=tuple(part for part in reply.parts if not isinstance(part, Buttons))))
