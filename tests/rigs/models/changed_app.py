"""One app that several people and kubectl change in random order, and what is known to be true of it."""

import random
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from rigs.bots.chat import Answer, Bot, get_labels
from rigs.clusters.apiserver import eventually
from rigs.oracle.kubectl import Kubectl

from bot.core.objects.revisions import RESTARTED_AT
from bot.core.reply import Table
from bot.demo.store import ObjectStore


@dataclass(frozen=True)
class AppFields:
    """All that a person may change of the app: its pod template without the stamp of a restart, and its replicas."""

    template: Mapping[str, Any]
    replicas: int

    @property
    def version(self) -> str:
        return str(self.template["spec"]["containers"][0]["image"]).partition(":")[2]


@dataclass(frozen=True)
class AppliedChange:
    """A change that was carried out. `undo`: it took one back, and brought none back that was undone before."""

    who: str
    before: AppFields
    after: AppFields
    undo: bool = False

    @property
    def scaled(self) -> bool:
        return self.before.replicas != self.after.replicas


@dataclass
class ChangedApp:
    """`applied` are the changes that an undo may take back, oldest first; `refused` what was cancelled or denied."""

    bot: Bot
    store: ObjectStore
    kubectl: Kubectl
    rng: random.Random
    applied: list[AppliedChange] = field(default_factory=list)
    refused: list[str] = field(default_factory=list)
    step_log: list[str] = field(default_factory=list)
    last: str = ""
    number: int = 1

    @property
    def now(self) -> AppFields:
        spec = self.store.get("deployments.apps", "shop", "myapp")["spec"]
        template = {**spec["template"], "metadata": {**spec["template"]["metadata"]}}
        notes = template["metadata"].pop("annotations", None) or {}
        annotations = {key: value for key, value in notes.items() if key != RESTARTED_AT}
        template["metadata"] |= {"annotations": annotations} if annotations else {}
        return AppFields(template, spec["replicas"])

    async def step(self) -> None:
        """Do one thing that people do."""
        who = self.rng.choice(("alice", "bob"))
        step = self.rng.choice(
            (self.deploys, self.deploys, self.scales, self.restarts, self.pauses, self.undoes, self.is_refused)
            + ((self.kubectl_sets, self.kubectl_scales) if self.rng.random() < 0.5 else ())
        )
        self.step_log.append(f"{step.__name__} {who}")
        await step(who)

    async def deploys(self, who: str) -> None:
        self.number += 1
        await self._apply_change(f"deploy myapp v{self.number}", who)

    async def scales(self, who: str) -> None:
        await self._apply_change(f"scale myapp {self._pick_other_replicas()}", who)

    async def restarts(self, who: str) -> None:
        await _wait_for_next_second()  # of two restarts within one second the cluster's rule refuses the second
        await self.bot.says("restart myapp", by=who)
        self.last = f"@{who}"

    async def pauses(self, who: str) -> None:
        await self.bot.says("rollout pause myapp", by=who)
        await self.bot.says("rollout resume myapp", by=who)
        self.last = f"@{who}"

    async def is_refused(self, who: str) -> None:
        """Stopping the app waits for a confirmation, and gets none."""
        await self.bot.says("scale myapp 0", by=who)
        await self.bot.clicks("Cancel", by=who)
        self.refused.append(who)

    async def kubectl_sets(self, _: str) -> None:
        self.number += 1
        await self._run_kubectl(f"set image deploy/myapp myapp=myapp:v{self.number} -n shop")

    async def kubectl_scales(self, _: str) -> None:
        await self._run_kubectl(f"scale deploy/myapp --replicas={self._pick_other_replicas()} -n shop")

    async def undoes(self, who: str) -> None:
        """Type `undo`, press what takes the newest change back, and compare every field with what it was."""
        before = self.now
        answer = await self.bot.says("undo myapp", by=who)
        newest = self.applied[-1] if self.applied else None
        self.step_log.append(answer.reply.headline)
        if newest is None:
            assert "no rollout history" in answer.text
        elif newest.undo:
            assert answer.reply.headline.startswith(f"Already undone by {newest.who} ")
        elif newest.scaled and newest.who == "kubectl":
            assert "What it was before is not known." in answer.text
        else:
            await self._choose_newest(answer, newest, who)
            assert self.now == newest.before
            self._record_change(before, f"@{who}", undo=True)
            return
        assert self.now == before, "nothing was chosen yet"

    async def assert_consistent(self) -> None:
        """The card, the history, `why` and the audit say the same as the cluster and as each other."""
        now = self.now
        card, why = await self.bot.says("myapp"), await self.bot.says("why myapp")
        audit, history = await self.bot.says("audit myapp"), await self.bot.says("history myapp")
        assert card.reply.headline == f"myapp is up: {now.version}, {now.replicas}/{now.replicas} ready."
        [current] = [row for row in _get_rows(history) if "current" in row[4]]
        assert current[1] == now.version
        if self.last.startswith("@"):
            assert f"by {self.last}: " in card.text
            assert why.reply.headline.startswith(f"{self.last} changed deploy/myapp last")
        cancelled = [row[1] for row in _get_rows(audit) if row[4].startswith("cancelled by")]
        assert sorted(cancelled) == sorted(f"@{who}" for who in self.refused)
        carried_out = {(row[2], row[4].removeprefix("done: ")) for row in _get_rows(audit) if row not in cancelled}
        listed_changes = {(row[2].removeprefix("/k8s "), row[3]) for row in _get_rows(why) if row[1].startswith("@")}
        assert listed_changes <= carried_out

    async def _apply_change(self, line: str, who: str) -> None:
        before = self.now
        answer = await self.bot.says(line, by=who)
        assert self.now != before, answer.text
        self._record_change(before, f"@{who}")

    async def _run_kubectl(self, line: str) -> None:
        before = self.now
        # A cluster keeps whole seconds: which of two changes within one was the last, nobody can tell.
        await _wait_for_next_second()
        await self.kubectl.run(line)
        await _wait_for_next_second()
        await eventually(self._is_settled)
        self._record_change(before, "kubectl")

    async def _choose_newest(self, answer: Answer, newest: AppliedChange, who: str) -> None:
        """Press the button for the newest change, where it was asked which one is meant."""
        for label in get_labels(answer.reply.buttons()):
            if newest.scaled and label.startswith(f"Undo {newest.who}'s "):
                await self.bot.clicks(label, by=who)
            if not newest.scaled and label == f"Go back to {newest.before.version}":
                await self.bot.clicks(label, by=who)

    def _record_change(self, before: AppFields, who: str, *, undo: bool = False) -> None:
        self.applied.append(AppliedChange(who, before, self.now, undo))
        self.last = who

    def _pick_other_replicas(self) -> int:
        return self.rng.choice([count for count in range(1, 5) if count != self.now.replicas])

    def _is_settled(self) -> bool:
        deployment = self.store.get("deployments.apps", "shop", "myapp")
        status, replicas = deployment["status"], deployment["spec"]["replicas"]
        counts = [status.get(name, 0) for name in ("replicas", "updatedReplicas", "availableReplicas")]
        return status["observedGeneration"] == deployment["metadata"]["generation"] and counts == [replicas] * 3


async def _wait_for_next_second() -> None:
    second = int(time.time())
    await eventually(lambda: int(time.time()) > second)


def _get_rows(answer: Answer) -> list[tuple[str, ...]]:
    return [row for part in answer.reply.parts if isinstance(part, Table) for row in part.rows]
