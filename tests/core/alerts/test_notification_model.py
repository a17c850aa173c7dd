"""Notifications against a model of docs/alerts.md, over random sequences of faults, repairs, silences and restarts.

The model knows the faults that were injected and the text that channels get, and nothing of incidents. Where the docs
give a range (a problem is over after 5 minutes, or 15 if it flaps), it allows both answers inside the range.
"""

import os
import random
from collections import Counter, defaultdict
from dataclasses import dataclass, field, replace

import pytest
from rigs.clusters.scripted_apps import MINUTE, ScriptedApp, ScriptedCluster, SeenMessage

from bot.core.alerts.timing import AlertTiming
from bot.core.reply import Bullets, Tone
from bot.core.severity import Severity

SEEDS = range(1000 if os.environ.get("STEERSMAN_SOAK") else 10)
STEPS = 60
APPS = {"api": "shop", "web": "shop", "db": "data"}
CHANNELS = {"ops": ("", Severity.WARNING), "shop": ("shop", Severity.WARNING), "pager": ("", Severity.CRITICAL)}
HOLD_MINUTES = {"image": 2, "config": 2, "autoscaler": 10}
CAUSES_OF_OUTAGES = {"image", "config"}
DOWN = "down"
MAY_BE_OVER, MUST_BE_OVER = 5, 16  # minutes


@dataclass
class AppModel:
    """`due` are the troubles that have outlasted their hold. For each, `gone` counts the minutes since it last had,
    and `surely_gone` those in which the cluster showed that. `known` and `maybe_known` are what channels were told.
    """

    due: set[str] = field(default_factory=set)
    waiting: set[str] = field(default_factory=set)
    gone: Counter[str] = field(default_factory=Counter)
    surely_gone: Counter[str] = field(default_factory=Counter)
    known: defaultdict[str, set[str]] = field(default_factory=lambda: defaultdict(set))
    maybe_known: defaultdict[str, set[str]] = field(default_factory=lambda: defaultdict(set))

    def pass_minute(self, ages: dict[str, float] | None) -> None:
        """`ages` are the minutes that each fault has lasted; None while the cluster cannot be read."""
        if ages is not None:
            self.due = {fault for fault, hold in HOLD_MINUTES.items() if ages.get(fault, -1) >= hold}
            self.waiting = (ages.keys() & HOLD_MINUTES.keys()) - self.due
            self.due |= {DOWN} if self.due & CAUSES_OF_OUTAGES else set()
        for trouble in (*HOLD_MINUTES, DOWN):
            is_confirmed = ages is not None and trouble not in self.due and not (self.waiting and not self.due)
            self.surely_gone[trouble] = self.surely_gone[trouble] + 1 if is_confirmed else 0
            for channel in CHANNELS:
                if self.gone[trouble] >= MAY_BE_OVER and trouble in self.known[channel]:
                    self.known[channel].remove(trouble)
                    self.maybe_known[channel].add(trouble)
                if self.surely_gone[trouble] >= MUST_BE_OVER:
                    self.maybe_known[channel].discard(trouble)
            self.gone[trouble] = 0 if trouble in self.due else self.gone[trouble] + 1

    def expect_notifications(self, channel: str) -> set[int]:
        """Return how many notifications a channel that listens may get now."""
        news = self.due - self.known[channel]
        expected = {1} if news - self.maybe_known[channel] else {0, 1} if news else {0}
        self.known[channel] |= self.due
        self.maybe_known[channel] |= self.waiting  # a message may name them already
        return expected

    def is_over(self, *troubles: str) -> bool:
        return all(self.surely_gone[trouble] >= MUST_BE_OVER for trouble in troubles)


class Scenario:
    """Changes a cluster at random, and compares each minute's messages with the model."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)  # noqa: S311
        timing = replace(AlertTiming(), storm_threshold=self.random.choice((1, 10)))
        self.cluster = ScriptedCluster(
            *(ScriptedApp(name, namespace) for name, namespace in APPS.items()), timing=timing
        )
        self.models = {name: AppModel() for name in APPS}
        self.cards: dict[tuple[str, str], SeenMessage] = {}
        self.counts: Counter[str] = Counter()

    def change_something(self) -> None:
        cluster, app, channel = self.cluster, self.random.choice(list(APPS)), self.random.choice(list(CHANNELS))
        faults = cluster.apps[app].faults
        weights = {"outage": 8, "warning": 3, "remark": 2, "silence": 1, "channel": 3, "restart": 1, "unreadable": 1}
        match self.random.choices(list(weights), list(weights.values()))[0]:
            case "outage" if faults.keys() & CAUSES_OF_OUTAGES:
                cluster.repair_app(app, *CAUSES_OF_OUTAGES)
            case "outage":
                cluster.break_app(app, self.random.choice(sorted(CAUSES_OF_OUTAGES)))
            case "warning" | "remark" as kind:
                fault = "autoscaler" if kind == "warning" else "budget"
                (cluster.repair_app if fault in faults else cluster.break_app)(app, fault)
            case "silence":
                cluster.silence(app, self.random.choice((3, 20, 60)))
            case "channel" if channel not in cluster.settings:
                cluster.subscribe(channel, *CHANNELS[channel])
            case "channel" if self.random.random() < 0.2:
                del cluster.settings[channel]
                self.cards = {key: card for key, card in self.cards.items() if key[0] != channel}
            case "restart":
                cluster.restart()
            case "unreadable":
                cluster.unreadable = True

    async def check_minute(self) -> None:
        cluster = self.cluster
        messages = await cluster.wait()
        for app, model in self.models.items():
            ages = {fault: (cluster.now - since) / MINUTE for fault, since in cluster.apps[app].faults.items()}
            model.pass_minute(None if cluster.unreadable else ages)
            for channel in CHANNELS:
                received = [seen for seen in messages if seen.message.channel == channel and app in seen.apps]
                self.check_notifications(app, channel, received)
                self.check_card(app, channel, received)

    def check_notifications(self, app: str, channel: str, received: list[SeenMessage]) -> None:
        model, (namespace, least) = self.models[app], CHANNELS[channel]
        silence = self.cluster.settings.get(f"quiet-{app}")
        listens = channel in self.cluster.settings and namespace in ("", APPS[app])
        listens &= not (silence and self.cluster.now < silence.until)
        listens &= DOWN in model.due or least is Severity.WARNING
        reminders = [seen for seen in received if seen.is_loud and "has acknowledged" in seen.text]
        # A warning that returns as it was is told in the thread only.
        returns = [seen for seen in received if seen.is_new and "trouble again" in seen.text and DOWN not in model.due]
        notifications = [seen for seen in received if (seen.is_loud or seen in returns) and seen not in reminders]

        assert len(notifications) in (model.expect_notifications(channel) if listens else {0}), (app, channel, model)
        assert not reminders or (listens and DOWN in model.due)
        self.counts["outages" if DOWN in model.due else "warnings"] += len(notifications)

    def check_card(self, app: str, channel: str, received: list[SeenMessage]) -> None:
        model = self.models[app]
        for card in (seen for seen in received if "~" not in seen.message.key):
            if (
                (before := self.cards.get((channel, app)))
                and before.message.key != card.message.key
                and not _shows_open(card, app)
            ):
                continue  # an older message that it shared with others
            if before and _shows_open(before, app) and not _shows_open(card, app):
                assert all(model.gone[trouble] >= MAY_BE_OVER for trouble in HOLD_MINUTES), "resolved too early"
                assert not self.cluster.unreadable, "resolved without data"
                self.counts["resolutions"] += 1
            self.cards[channel, app] = card
        if (card := self.cards.get((channel, app))) and model.is_over(*HOLD_MINUTES):
            assert not _shows_open(card, app), "a repair did not resolve"

    async def run(self) -> None:
        for _ in range(STEPS):
            self.change_something()
            for _ in range(self.random.choice((1, 1, 2, 3, 6, 12, 20))):
                await self.check_minute()
            self.cluster.unreadable &= self.random.random() < 0.4
        self.cluster.unreadable = False
        for app in self.cluster.apps:
            self.cluster.repair_app(app, *HOLD_MINUTES)
        for _ in range(MUST_BE_OVER):
            await self.check_minute()


def _shows_open(card: SeenMessage, app: str) -> bool:
    reply = card.message.reply
    lines = [line for part in reply.parts if isinstance(part, Bullets) for line in part.lines if f"/{app}`" in line]
    return any(not line.startswith("over: ") for line in lines) if lines else reply.tone is not Tone.GOOD


@pytest.mark.timeout(3600)
async def test_every_lasting_outage_notifies_each_channel_once_and_every_repair_resolves() -> None:
    counts = Counter()
    for seed in SEEDS:
        scenario = Scenario(seed)
        try:
            await scenario.run()
        except AssertionError as error:
            error.add_note(f"seed {seed}, at {scenario.cluster.now}")
            raise
        assert all(incident.resolved for incident in scenario.cluster.state.incidents), seed
        counts += scenario.counts

    assert min(counts[kind] for kind in ("outages", "warnings", "resolutions")) > len(SEEDS)
