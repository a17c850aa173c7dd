"""What a digest tells of best practices: the score, its change, and the fixes that raise it most."""

from collections.abc import Sequence

from bot.core.checks.score import get_check
from bot.core.digests.report import DigestReport
from bot.core.listing import pluralize
from bot.core.lock_messages import format_lock_place
from bot.core.reply import Button


def describe_practices(report: DigestReport) -> tuple[str, Sequence[str]]:
    """Return the score as a title, and a line for each of the cheapest wins. Nothing where no score was sampled."""
    trend = report.score_trend
    if trend is None:
        return "", ()
    before = f" (before: {trend.score - trend.rise})" if trend.rise else ""
    wins = [
        f"{get_check(check).title}, {pluralize(count, 'workload')}{_format_fix_hint(report, check)}"
        for check, count in trend.wins
    ]
    return f"Best practices: {trend.score} of 100{before}", wins or ["No quick fix is left"]


def build_check_button(report: DigestReport) -> tuple[Button, ...]:
    """Return the way to all findings. `check` is about one namespace."""
    app_argument = f" {report.app}" if report.app else ""
    return (
        (Button("Check", f"check{app_argument}{format_lock_place(report.place)}"),)
        if report.score_trend and report.place.namespace
        else ()
    )


def _format_fix_hint(report: DigestReport, check: str) -> str:
    app_argument = f" {report.app}" if report.app else ""
    return f": `check fix{app_argument} {check} in {report.place}`" if report.place.namespace else ""
