"""kubectl as the oracle: one case is the same action by the bot and by kubectl on two equal clusters.

A case is data. What it needs of a cluster is the small Protocol `Side`, so that the same cases run on any two
clusters that are equal; `run_embedded_twins` gives two embedded ones.
"""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol, TypeAlias

from rigs.oracle.snapshot import (
    DAEMONS,
    DEPLOYMENTS,
    RESOURCES,
    STATEFUL,
    Snapshot,
    diff_snapshots,
    is_settled,
    take_snapshot,
)

Json: TypeAlias = dict[str, Any]

_SETTLE_SECONDS = 30.0


@dataclass(frozen=True)
class CommandOutput:
    """What came back: all the words, and kubectl's exit code (the bot has none)."""

    text: str
    code: int = 0


class Side(Protocol):
    """One of two equal clusters, and the one who acts on it; `poll_seconds` is how often it is asked (seconds)."""

    @property
    def poll_seconds(self) -> float: ...

    async def create(self, manifest: Json) -> None:
        """Create the object of a manifest that names its namespace."""
        ...

    async def patch(self, resource: str, namespace: str, name: str, body: Json) -> None:
        """Change an object by a strategic merge patch; `resource` is as in `deployments.apps`."""
        ...

    async def list(self, resource: str, namespace: str) -> Sequence[Json]: ...

    async def drop(self, namespace: str) -> None:
        """Delete a namespace and all that is in it; nobody waits for that."""
        ...

    async def act(self, line: str, namespace: str) -> CommandOutput:
        """Say a line to the bot, or give it to kubectl, in a namespace. What asks to be confirmed is confirmed."""
        ...


class Twins(Protocol):
    """Two equal clusters: on one the bot acts, on the other kubectl."""

    @property
    def bot(self) -> Side: ...
    @property
    def kubectl(self) -> Side: ...

    def namespace(self) -> str:
        """A name that nothing on either cluster has yet."""
        ...


@dataclass(frozen=True)
class PriorStep:
    """One earlier step, done alike on both clusters: a strategic patch of an object.

    Without `settles` the action comes as soon as the controllers have seen it, before they are done.
    """

    resource: str
    name: str
    body: Json
    settles: bool = True


@dataclass(frozen=True)
class OracleCase:
    """`title` reads as a sentence; several lines of the bot, or of kubectl, are said one after the other.

    `says` are words that both must say; `bot_says` those of the bot alone. A `refused` case changes nothing and
    kubectl fails; a `skipped` one changes nothing and kubectl does not.
    """

    title: str
    manifests: tuple[Json, ...]
    bot: str | tuple[str, ...]
    kubectl: str | tuple[str, ...]
    prior_steps: tuple[PriorStep, ...] = ()
    says: str = ""
    bot_says: str = ""
    refused: bool = False
    skipped: bool = False


@dataclass
class SideOutcome:
    """What one side said, line by line, and how its namespace looked before and after."""

    outputs: list[CommandOutput] = field(default_factory=list)
    before: Snapshot = field(default_factory=dict)
    after: Snapshot = field(default_factory=dict)

    @property
    def text(self) -> str:
        return "\n".join(output.text for output in self.outputs)

    @property
    def ok(self) -> bool:
        return all(output.code == 0 for output in self.outputs)


async def compare(twins: Twins, case: OracleCase) -> tuple[SideOutcome, SideOutcome]:
    """Play a case on both clusters and hold the bot's against kubectl's; returns both for more questions."""
    namespace = twins.namespace()
    bot, kubectl = await asyncio.gather(
        _play_case(twins.bot, case, case.bot, namespace), _play_case(twins.kubectl, case, case.kubectl, namespace)
    )
    if all(step.settles for step in case.prior_steps):  # in the middle of a rollout no two clusters are equal
        assert bot.before == kubectl.before, "the two clusters were not equal to begin with"
    assert_expected_texts(case, bot, kubectl)
    assert bot.after == kubectl.after, "\n".join(
        ["the bot said:", bot.text, "kubectl said:", kubectl.text, *diff_snapshots(kubectl.after, bot.after)]
    )
    if case.refused or case.skipped:
        assert bot.after == bot.before, f"something changed: {bot.text}"
        assert kubectl.after == kubectl.before, f"kubectl changed something: {kubectl.text}"
        assert kubectl.ok is case.skipped, kubectl.text
    else:
        assert kubectl.ok, kubectl.text
        assert kubectl.after != kubectl.before, f"nothing changed: {kubectl.text}"
    return bot, kubectl


def assert_expected_texts(case: OracleCase, bot: SideOutcome, kubectl: SideOutcome) -> None:
    assert case.says in kubectl.text, kubectl.text
    assert case.says in bot.text, bot.text
    assert case.bot_says in bot.text, bot.text


async def _play_case(side: Side, case: OracleCase, lines: str | tuple[str, ...], namespace: str) -> SideOutcome:
    try:
        await prepare(side, case.manifests, namespace)
        for step in case.prior_steps:
            await side.patch(step.resource, namespace, step.name, step.body)
            await (wait_until_settled if step.settles else wait_until_observed)(side, namespace)
        outcome = SideOutcome(before=await take_snapshot(side, namespace))
        for line in (lines,) if isinstance(lines, str) else lines:
            outcome.outputs.append(await side.act(line, namespace))
            outcome.after = await wait_until_settled(side, namespace)
        return outcome
    finally:
        await side.drop(namespace)


async def prepare(side: Side, manifests: Sequence[Json], namespace: str) -> None:
    """Create a namespace and what stands in it, and wait until all of it runs."""
    await side.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})
    for manifest in manifests:
        await side.create({**manifest, "metadata": {**manifest["metadata"], "namespace": namespace}})
    await wait_until_settled(side, namespace)


async def wait_until_observed(side: Side, namespace: str) -> None:
    """Wait until the controllers have seen each workload as it is: only then has it a revision that can be undone."""
    async with asyncio.timeout(_SETTLE_SECONDS):
        while True:
            lists = await asyncio.gather(*(side.list(kind, namespace) for kind in (DEPLOYMENTS, STATEFUL, DAEMONS)))
            if all(_is_observed(workload) for workloads in lists for workload in workloads):
                return
            await asyncio.sleep(side.poll_seconds)


def _is_observed(workload: Json) -> bool:
    return bool((workload.get("status") or {}).get("observedGeneration") == workload["metadata"]["generation"])


async def wait_until_settled(side: Side, namespace: str) -> Snapshot:
    """Wait until the controllers have done all that they will do in a namespace, and look at it."""
    objects: dict[str, Sequence[Json]] = {}
    try:
        async with asyncio.timeout(_SETTLE_SECONDS):
            while True:
                lists = await asyncio.gather(*(side.list(resource, namespace) for resource in RESOURCES))
                objects = dict(zip(RESOURCES, lists, strict=True))
                if is_settled(objects):
                    return await take_snapshot(side, namespace)
                await asyncio.sleep(side.poll_seconds)
    except TimeoutError:
        raise AssertionError(f"{namespace} does not come to rest: {objects}") from None
