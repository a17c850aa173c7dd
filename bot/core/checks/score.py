"""Compute findings and a score from an inventory. A danger weighs twice as much as a warning."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import date
from typing import Final, Self

from bot.core.checks import accounts, availability, exposure, monitoring, resources, security
from bot.core.checks.check import Category, Check, ObjectResult
from bot.core.checks.exemptions import Exemption, parse_exemptions, parse_ignored_checks
from bot.core.checks.inventory import Application, Inventory
from bot.core.errors import NotFound
from bot.core.samples import Points
from bot.core.severity import Severity
from bot.core.text.suggest import find_nearest, format_did_you_mean

CHECKS: Final = (
    *resources.CHECKS,
    *availability.CHECKS,
    *security.CHECKS,
    *accounts.CHECKS,
    *exposure.CHECKS,
    *monitoring.CHECKS,
)
WEIGHTS: Final = {Severity.CRITICAL: 2, Severity.WARNING: 1, Severity.INFO: 0}
_GRADES: Final = ((90, "A"), (80, "B"), (70, "C"), (60, "D"), (50, "E"), (0, "F"))
_BEST_WITH_DANGER: Final = 89


@dataclass(frozen=True, slots=True)
class CheckFinding:
    """A check that some objects fail. What is `exempt`, or `ignored` by an annotation, does not count."""

    check: Check
    failed: tuple[ObjectResult, ...]
    passed: int
    exempt: tuple[tuple[ObjectResult, Exemption], ...] = ()
    ignored: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class CheckAssessment:
    """What all checks say, the worst first. `not_assessed` lacked objects of the `missing` resources."""

    findings: tuple[CheckFinding, ...]
    not_assessed: tuple[Check, ...] = ()
    missing: Collection[str] = ()

    def count_failed(self, severity: Severity, category: Category | None = None) -> int:
        """Count the checks of a severity that something fails."""
        return sum(
            bool(finding.failed) and finding.check.severity is severity and category in (None, finding.check.category)
            for finding in self.findings
        )

    @property
    def points(self) -> tuple[Points, ...]:
        """What the score is made of, for each category in its order."""
        return tuple(map(self._compute_points, Category))

    def _compute_points(self, category: Category) -> Points:
        weighted = [
            (WEIGHTS[finding.check.severity], finding)
            for finding in self.findings
            if finding.check.category is category
        ]
        return Points(
            passed=sum(weight * check_finding.passed for weight, check_finding in weighted),
            possible=sum(
                weight * (check_finding.passed + len(check_finding.failed)) for weight, check_finding in weighted
            ),
            dangers=self.count_failed(Severity.CRITICAL, category),
            checks=sum(weight > 0 for weight, _ in weighted),
        )


def compute_score(points: Sequence[Points]) -> int | None:
    """Return the share of what passes, 0 to 100, below 90 with a danger. None where nothing was assessed."""
    possible = sum(point.possible for point in points)
    if not possible:
        return None
    share = 100 * sum(point.passed for point in points) // possible
    return min(share, _BEST_WITH_DANGER) if any(point.dangers for point in points) else share


def compute_score_change(before: Sequence[Points], now: Sequence[Points]) -> int:
    """Return by how much a score rose. 0 where other checks were assessed then, so that it cannot be compared."""
    first, last = compute_score(before), compute_score(now)
    if first is None or last is None or [points.checks for points in before] != [points.checks for points in now]:
        return 0
    return last - first


def get_check(name: str) -> Check:
    """Return a check by its id. Raises NotFound, with the nearest."""
    for check in CHECKS:
        if check.id == name:
            return check
    near = find_nearest(name, [check.id for check in CHECKS])
    raise NotFound(f"There is no check `{name}`.", hint=format_did_you_mean(near) or "`check` names them.")


def format_grade(value: int) -> str:
    """Return the letter of a score."""
    return next(letter for min_score, letter in _GRADES if value >= min_score)


def run_checks(inventory: Inventory, checks: Sequence[Check] = CHECKS, labels: Collection[str] = ()) -> CheckAssessment:
    """Run the checks on a namespace, or on the workloads with these `labels` and on what they use."""
    return assess_apps(inventory, dict.fromkeys(labels, "app"), checks)["app" if labels else ""]


def assess_apps(
    inventory: Inventory, apps: Mapping[str, str], checks: Sequence[Check] = CHECKS
) -> Mapping[str, CheckAssessment]:
    """Return the assessment of each app, and under "" that of the namespace. `apps` names the app of each workload.

    A check that lacks objects is not assessed: it neither passes nor fails.
    """
    waivers = {app.label: _Waivers.from_app(app) for app in inventory.applications}
    missing = set(inventory.objects.missing) & {resource for check in checks for resource in check.needs}
    not_assessed = tuple(check for check in checks if missing.intersection(check.needs))
    findings_by_app: dict[str, list[CheckFinding]] = {name: [] for name in ("", *apps.values())}
    for check in (check for check in checks if check not in not_assessed):
        results: defaultdict[str, list[ObjectResult]] = defaultdict(list)
        for result in check.examine(inventory):
            results[""].append(result)
            users: defaultdict[str, list[str]] = defaultdict(list)
            for label in filter(apps.__contains__, result.workloads):
                users[apps[label]].append(label)
            for name, own in users.items():
                results[name].append(replace(result, users=tuple(own)) if result.users else result)
        for name, findings in findings_by_app.items():
            findings.append(_build_finding(check, results[name], waivers, inventory.now.date()))
    return {
        name: CheckAssessment(
            tuple(sorted(own, key=lambda check_finding: (-check_finding.check.severity, -len(check_finding.failed)))),
            not_assessed,
            missing,
        )
        for name, own in findings_by_app.items()
    }


@dataclass(frozen=True, slots=True)
class _Waivers:
    """Why findings of a workload may not count."""

    ignored_checks: frozenset[str]
    exemptions: Mapping[str, Exemption]

    @classmethod
    def from_app(cls, app: Application) -> Self:
        annotations = app.workload.annotations
        return cls(parse_ignored_checks(annotations), parse_exemptions(annotations))


def _build_finding(
    check: Check, results: Iterable[ObjectResult], waivers: Mapping[str, _Waivers], today: date
) -> CheckFinding:
    """An object that several workloads use is excused where all of them are."""
    failed, exempt, ignored, passed = [], [], [], 0
    for result in results:
        if not result.problem:
            passed += 1
            continue
        workload_waivers = [waivers.get(label) or _Waivers(frozenset(), {}) for label in result.workloads]
        active_exemptions = [
            waiver.exemptions[check.id] for waiver in workload_waivers if check.id in waiver.exemptions
        ]
        first = (
            min(active_exemptions, key=lambda exemption: exemption.until)
            if len(active_exemptions) == len(workload_waivers)
            else None
        )
        if all(waiver.ignored_checks & {check.id, "*"} for waiver in workload_waivers):
            ignored.append(result.object)
        elif first is None:
            failed.append(result)
        elif first.until < today:
            failed.append(replace(result, problem=f"{result.problem} (exempt until {first.until})"))
        else:
            exempt.append((result, first))
    return CheckFinding(check, tuple(failed), passed, tuple(exempt), tuple(ignored))
