"""A daily digest says remarks and advice once, and what is broken every day."""

from dataclasses import replace

from rigs.clusters.health import build_snapshot
from rigs.clusters.virtual_cluster import NAMESPACE
from rigs.samples.digests import BERLIN, SITUATIONS, build_quota_full_report

from bot.core.digests.message import render_digest
from bot.core.digests.repeats import drop_repeats
from bot.core.digests.report import compute_health
from bot.core.digests.sections import Section, summarize_report
from bot.slack.render.plain_text import format_reply


def post_days(*summaries) -> list[tuple[str, str]]:
    """Return the message and the details of each day."""
    told, days = frozenset(), []
    for summary in summaries:
        shortened, told = drop_repeats(summary, told)
        digest = render_digest([shortened])
        days.append((format_reply(digest.main), format_reply(digest.details) if digest.details else ""))
    return days


def summarize_quota(pods: int, *, certificate: bool = False):
    report = build_quota_full_report()
    report.objects["resourcequotas"][0]["status"] = {"hard": {"pods": "100"}, "used": {"pods": str(pods)}}
    objects = report.objects if certificate else {**report.objects, "certificates": []}
    health = compute_health(build_snapshot(objects), report.now, {NAMESPACE})
    return summarize_report(replace(report, health=health), BERLIN)


def with_advice(summary, *lines):
    return replace(summary, practices=Section("Best practices: 80 of 100", lines, topics=lines))


def test_remark_moves_to_the_details_while_it_does_not_change() -> None:
    first, second, third = post_days(*[summarize_quota(92)] * 3)

    assert "`resourcequota/team`" in first[0]
    assert second[0].strip() == "lab/shop  No problem now, 1 coming up. 3 of 3 workloads have all replicas."
    assert "Unchanged: Coming up\n• `resourcequota/team`" in second[1]
    assert third == second


def test_remark_is_news_when_it_changes_or_comes_back() -> None:
    days = post_days(*map(summarize_quota, (92, 92, 100, 100, 10, 100)))

    assert ["`resourcequota/team`" in main for main, _ in days] == [True, False, True, False, False, True]


def test_certificate_in_its_last_days_is_repeated() -> None:
    _, (main, _) = post_days(*[summarize_quota(92, certificate=True)] * 2)

    assert "`certificate/shop-tls`" in main
    assert "resourcequota/team`" not in main
    assert "What has not changed is in the thread." in main


def test_advice_is_said_once_and_what_is_broken_every_day() -> None:
    green, broken = (summarize_report(SITUATIONS[name](), BERLIN) for name in ("green", "one app down"))

    days = post_days(
        with_advice(green, "No probes"),
        with_advice(broken, "No probes"),
        with_advice(green, "No probes"),
        with_advice(broken, "No probes"),
        with_advice(broken, "No probes", "No limits"),
    )

    assert [("No probes" in main, "No limits" in main) for main, _ in days] == [
        (False, False),
        (True, False),
        (False, False),
        (False, False),
        (False, True),
    ]
    assert all("`deploy/payments`: image cannot be pulled" in days[day][0] for day in (1, 3, 4))
    assert "No probes" in days[3][1]
