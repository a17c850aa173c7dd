"""Jobs, quotas, disruption budgets and network policies in words, not as YAML."""

from datetime import UTC, datetime

import pytest
from rigs.bots.chat import as_text

from bot.core.objects.describe import describe_object
from bot.core.reply import Code, Reply

NOW = datetime(2026, 11, 23, 9, tzinfo=UTC)
WEB = {"matchLabels": {"app": "web"}}


def describe_as_text(api_version: str, kind: str, **fields) -> str:
    parts = describe_object({"apiVersion": api_version, "kind": kind, "metadata": {"name": "x"}, **fields}, NOW)
    assert not any(isinstance(part, Code) for part in parts)
    return as_text(Reply("", parts=parts))


def test_a_job_tells_how_far_it_came_and_why_it_failed() -> None:
    failed = {"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded", "message": "too many retries"}

    text = describe_as_text(
        "batch/v1",
        "Job",
        spec={"completions": 3, "template": {"spec": {"containers": [{"name": "a", "image": "a:1"}]}}},
        status={"succeeded": 1, "failed": 7, "startTime": "2026-11-23T08:00:00Z", "conditions": [failed]},
    )

    assert "Pods: 1 of 3 succeeded" in text
    assert "It failed: too many retries." in text
    assert "Image: a:1" in text


def test_a_cron_job_tells_when_it_ran() -> None:
    spec = {"schedule": "0 3 * * *", "timeZone": "Europe/Berlin", "suspend": True, "concurrencyPolicy": "Forbid"}

    text = describe_as_text("batch/v1", "CronJob", spec=spec, status={"lastScheduleTime": "2026-11-23T02:00:00Z"})

    assert "Schedule: 0 3 * * * (Europe/Berlin)" in text
    assert "Last run: 7 h ago" in text
    assert "Last success: never" in text
    assert "It is suspended: no run starts." in text


def test_a_quota_tells_what_is_full() -> None:
    text = describe_as_text(
        "v1", "ResourceQuota", status={"hard": {"pods": "10", "cpu": "4"}, "used": {"pods": "3", "cpu": "4000m"}}
    )

    assert "pods  3  10" in text
    assert "Full: cpu." in text


@pytest.mark.parametrize(
    ("status", "says"),
    [
        ({"disruptionsAllowed": 1, "expectedPods": 3}, "May be evicted now: 1"),
        ({"expectedPods": 3, "currentHealthy": 2, "desiredHealthy": 2}, "draining a node waits"),
        ({}, "It protects no pod"),
    ],
)
def test_a_budget_tells_whether_a_node_can_be_drained(status, says: str) -> None:
    text = describe_as_text(
        "policy/v1", "PodDisruptionBudget", spec={"minAvailable": 2, "selector": WEB}, status=status
    )

    assert "Rule: at least 2 stay available" in text
    assert says in text


def test_a_network_policy_tells_who_may_connect() -> None:
    peers = [{"podSelector": WEB}, {"ipBlock": {"cidr": "10.0.0.0/8", "except": ["10.1.0.0/16"]}}]
    spec = {
        "podSelector": {"matchLabels": {"app": "db"}},
        "policyTypes": ["Ingress", "Egress"],
        "ingress": [{"from": peers, "ports": [{"port": 5432}]}, {"from": [{"namespaceSelector": {}}]}],
    }

    text = describe_as_text("networking.k8s.io/v1", "NetworkPolicy", spec=spec)

    assert "from pods with app=web; from 10.0.0.0/8 without 10.1.0.0/16, on TCP 5432" in text
    assert "from all pods in all namespaces" in text
    assert "Connections from them are allowed\nnone" in text


@pytest.mark.parametrize(
    "kind", ["batch/v1 Job", "batch/v1 CronJob", "v1 ResourceQuota", "policy/v1 PodDisruptionBudget"]
)
@pytest.mark.parametrize("odd", [{}, {"spec": None, "status": []}, {"spec": "text", "status": {"hard": [1]}}])
def test_an_unexpected_shape_is_described_without_an_error(kind: str, odd) -> None:
    assert describe_as_text(*kind.split(), **odd)
