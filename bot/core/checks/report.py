"""An assessment as a message: the score by category, what to do first, and each finding in full."""

from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.checks.check import Category
from bot.core.checks.score import CheckAssessment, CheckFinding, compute_score, compute_score_change, format_grade
from bot.core.listing import ROWS, pluralize
from bot.core.reply import Bullets, Code, Note, Part, Reply, Table, Tone
from bot.core.samples import Points
from bot.core.severity import Severity
from bot.core.text.csv_export import format_csv

SEVERITY_LABELS: Final = {Severity.CRITICAL: "danger", Severity.WARNING: "warning", Severity.INFO: "remark"}
_NEVER_ASSESSED_NOTE: Final = Note("Never assessed: backups, CronJobs, the contents of images and of Secrets.")
_MAX_TOP_FINDINGS: Final = 5
_MAX_EXEMPT: Final = 10
_TONES: Final = {Severity.CRITICAL: Tone.BAD, Severity.WARNING: Tone.WARN, Severity.INFO: Tone.PLAIN}


def render_score_summary(
    assessment: CheckAssessment, subject: str, *parts: Part, before: Sequence[Points] = (), ago: str = ""
) -> Reply:
    """Return the score of a namespace or an app with its parts, or with the findings that count most.

    `before` are its points of some time `ago`, to compare with.
    """
    failed_findings = [finding for finding in assessment.findings if finding.failed]
    total = compute_score(assessment.points)
    if total is None:
        return Reply(f"Nothing of {subject} could be checked.", Tone.WARN, _describe_exclusions(assessment))
    counts = [
        pluralize(count, word)
        for severity, word in SEVERITY_LABELS.items()
        if (count := assessment.count_failed(severity))
    ]
    headline = f"{subject} scores {total} of 100 ({format_grade(total)}): {', '.join(counts) or 'all checks pass'}."
    if compute_score_change(before, assessment.points):
        headline += f" It was {compute_score(before)}, {ago} ago."
    tone = _TONES[failed_findings[0].check.severity] if failed_findings else Tone.GOOD
    first = tuple(
        f"{check_finding.check.title} ({_describe_failed_objects(check_finding)}). "
        f"{check_finding.check.format_fix(*check_finding.failed)}"
        for check_finding in failed_findings[:_MAX_TOP_FINDINGS]
    )
    more = parts or ((Bullets("First:", first),) if first else ())
    return Reply(
        headline,
        tone,
        (
            _build_category_table(assessment, before, ago),
            *more,
            *_describe_exclusions(assessment),
            _NEVER_ASSESSED_NOTE,
        ),
    )


def render_single_check(finding: CheckFinding, subject: str) -> Reply:
    """Return what one check says."""
    checked_count, exclusions = finding.passed + len(finding.failed), _describe_exclusions(CheckAssessment((finding,)))
    if not finding.failed:
        if finding.exempt:
            passed = f"All that fails `{finding.check.id}` in {subject} is exempt."
        else:
            passed = f"Nothing in {subject} {'fails' if checked_count else 'is concerned by'} `{finding.check.id}`."
        return Reply(passed, Tone.GOOD, exclusions)
    count = f"{len(finding.failed)} of {checked_count}"
    return Reply(
        f"{finding.check.title}: {count} in {subject}.",
        _TONES[finding.check.severity],
        (*render_finding_details([finding]), *exclusions),
    )


def render_finding_details(findings: Sequence[CheckFinding]) -> tuple[Part, ...]:
    """Return each failed check with its objects, why it matters and what to do."""
    rows = [
        (SEVERITY_LABELS[finding.check.severity], finding.check.id, result.object, result.problem)
        for finding in findings
        for result in finding.failed
    ]
    reasons = [
        f"{finding.check.id}: {finding.check.rationale} {finding.check.format_fix(*finding.failed)}"
        for finding in findings
        if finding.failed
    ]
    if not rows:
        return ()
    return (
        Table(("Level", "Check", "Object", "Found"), tuple(rows[:ROWS]), len(rows)),
        Bullets("Why, and what to do:", tuple(reasons)),
    )


def export_findings_csv(assessment: CheckAssessment) -> Code:
    """Return every finding with its field, for a spreadsheet."""
    columns = ("severity", "category", "check", "object", "field", "found", "why", "cure", "exempt")
    rows = (
        (
            SEVERITY_LABELS[check.severity],
            check.category,
            check.id,
            result.object,
            result.field,
            result.problem,
            check.rationale,
            check.format_fix(result),
            until,
        )
        for finding in assessment.findings
        for check in (finding.check,)
        for result, until in (
            *((result, "") for result in finding.failed),
            *((result, str(until)) for result, until in finding.exempt),
        )
    )
    return Code(format_csv(columns, rows), "checks.csv")


def _build_category_table(assessment: CheckAssessment, before: Sequence[Points], ago: str) -> Table:
    rows, changed = [], False
    for at, (category, points) in enumerate(zip(Category, assessment.points, strict=True)):
        value, rise = compute_score([points]), compute_score_change(before[at : at + 1], [points])
        score_text = "not assessed" if value is None else f"{value} ({rise:+})" if rise else str(value)
        rows.append(
            (
                category.value,
                score_text,
                *(
                    str(assessment.count_failed(severity, category))
                    for severity in (Severity.CRITICAL, Severity.WARNING)
                ),
            )
        )
        changed = changed or bool(rise)
    title = f"Score (change in {ago})" if changed else "Score"
    return Table(("Category", title, "Dangers", "Warnings"), tuple(rows))


def _describe_failed_objects(finding: CheckFinding) -> str:
    return finding.failed[0].object if len(finding.failed) == 1 else f"{len(finding.failed)} objects"


def _describe_exclusions(assessment: CheckAssessment) -> tuple[Part, ...]:
    """Say what did not count: exemptions, checks without the right to read, and those that annotations switch off."""
    exempt = [
        f"{finding.check.id} of {result.object} until {until.until}: {until.reason}"
        for finding in assessment.findings
        for result, until in finding.exempt
    ]
    more = [f"and {len(exempt) - _MAX_EXEMPT} more; `check --csv` lists them"] if len(exempt) > _MAX_EXEMPT else []
    bullets = (Bullets("Exempt:", (*exempt[:_MAX_EXEMPT], *more)),) if exempt else ()
    return (*bullets, *map(Note, _describe_skipped_checks(assessment)))


def _describe_skipped_checks(assessment: CheckAssessment) -> Iterator[str]:
    if assessment.not_assessed:
        check_ids = ", ".join(check.id for check in assessment.not_assessed)
        yield f"Not assessed: {check_ids}. I could not list {', '.join(sorted(assessment.missing))} as you."
    ignored = [
        f"{finding.check.id} ({', '.join(finding.ignored)})" for finding in assessment.findings if finding.ignored
    ]
    if ignored:
        yield f"Switched off by annotation: {', '.join(ignored)}."
