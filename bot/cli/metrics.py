"""The metrics of the bot itself; those of Slack are in `bot.slack.metrics`. None names a person or a channel."""

from collections.abc import Iterator
from importlib import metadata
from typing import Final

from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from bot.core.ledger import ActionState
from bot.core.schedules.slot_poster import SlotOutcome
from bot.runtime.monitor import Monitor

# All results are there from the start, with 0: Prometheus does not see the step from nothing to 1.
_COUNTERS: Final = (
    ("action", "Finished actions, by outcome.", tuple(state.value for state in ActionState if state.is_final)),
    ("digest", "Attempts to post a digest, by outcome.", tuple(SlotOutcome)),
    ("alert", "Messages about incidents, and failed cluster reads.", ("posted", "failed")),
)


class BotCollector(Collector):
    """Exposes a monitor's values at scrape time."""

    def __init__(self, monitor: Monitor) -> None:
        self._monitor = monitor

    def collect(self) -> Iterator[Metric]:
        """Yield the metrics. Counters are per process; the gauges of waiting work are the same in all replicas."""
        monitor = self._monitor
        build = GaugeMetricFamily("steersman_build_info", "Always 1; the label has the version.", labels=["version"])
        build.add_metric([metadata.version("steersman")], 1)
        yield build
        for kind, description, results in _COUNTERS:
            counter = CounterMetricFamily(f"steersman_{kind}s", description, labels=["result"])
            for result in results:
                counter.add_metric([result], monitor.events[kind, result])
            yield counter
        reachable = GaugeMetricFamily("steersman_cluster_reachable", "Whether a cluster answers.", labels=["cluster"])
        for name in monitor.clusters:
            reachable.add_metric([name], name not in monitor.failing)
        yield reachable
        backlog = monitor.backlog
        for name, description, value in (
            ("database_writable", "Whether the database can be written.", monitor.writable),
            ("waiting_approvals", "Actions that wait for an approval.", backlog.approvals),
            (
                "inbox_oldest_seconds",
                "How long the oldest request has waited for its answer.",
                backlog.oldest_request.total_seconds(),
            ),
        ):
            yield GaugeMetricFamily(f"steersman_{name}", description, value=value)
