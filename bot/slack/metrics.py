"""Metrics of the Slack connection. None names a person, a channel or any text of a message."""

from collections.abc import Iterator
from typing import Final

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram
from prometheus_client.core import CounterMetricFamily, Metric
from prometheus_client.registry import Collector

from bot.slack.send.counters import SendCounters

_ACK_BUCKETS: Final = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.0, 3.0)  # Slack waits for three seconds
_RECONNECT_BUCKETS: Final = (0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 15.0, 60.0)


class SlackMetrics:
    """The metrics of the Slack front end, and their registry."""

    def __init__(self, registry: CollectorRegistry) -> None:
        self.received = Counter(
            "steersman_slack_received",
            "Requests from Slack, by transport and outcome.",
            ["way", "outcome"],
            registry=registry,
        )
        self.ready_to_acknowledge = Histogram(
            "steersman_slack_ack_seconds",
            "From receipt until it could be acknowledged.",
            buckets=_ACK_BUCKETS,
            registry=registry,
        )
        self.unacknowledged = Counter(
            "steersman_slack_unacknowledged", "Acknowledgements that were not sent.", registry=registry
        )
        self.refused_signatures = Counter(
            "steersman_slack_refused_signatures", "HTTP requests that Slack did not sign.", registry=registry
        )
        self.sockets = Gauge("steersman_slack_sockets", "Sockets of this process that are open.", registry=registry)
        self.connections = Gauge(
            "steersman_slack_connections",
            "Sockets that Slack counts for the app, over all processes; more than yours: another bot uses the app.",
            registry=registry,
        )
        self.reconnect_time = Histogram(
            "steersman_slack_reconnect_seconds",
            "From the loss of a socket until the next.",
            buckets=_RECONNECT_BUCKETS,
            registry=registry,
        )


class SendCollector(Collector):
    """Exposes the send counters at scrape time."""

    def __init__(self, counters: SendCounters) -> None:
        self._counters = counters

    def collect(self) -> Iterator[Metric]:
        """One counter with a label for each event."""
        counter = CounterMetricFamily("steersman_slack_sent", "Events while sending to Slack.", labels=["event"])
        for event, count in self._counters.counts.items():
            counter.add_metric([event.value], count)
        yield counter
