"""The dangers that a new image brings to a workload, as notes beside a deploy."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime
from typing import Final

from bot.core.checks.inventory import ObjectLists, build_inventory
from bot.core.checks.score import CHECKS, run_checks
from bot.core.json_values import Json, get_items, get_text
from bot.core.reply import Note, Tone
from bot.core.rollouts.deploy_targets import DeployTarget
from bot.core.severity import Severity

_CRITICAL_WORKLOAD_CHECKS: Final = tuple(
    check for check in CHECKS if check.severity is Severity.CRITICAL and not check.needs
)


def find_new_dangers(target: DeployTarget, image: str, now: datetime) -> Iterator[Note]:
    """Yield the dangers that `check` finds with this image and not with the present one. Nothing is read."""
    before = build_inventory([target.workload], ObjectLists({}), now)
    [app] = before.applications
    containers: list[Json] = [
        {**container, "image": image} if get_text(container, "name") == target.container.name else container
        for container in get_items(app.pod, target.list_name)
    ]
    after = replace(before, applications=(replace(app, pod={**app.pod, target.list_name: containers}),))
    already_failing = {
        finding.check.id for finding in run_checks(before, _CRITICAL_WORKLOAD_CHECKS).findings if finding.failed
    }
    for finding in run_checks(after, _CRITICAL_WORKLOAD_CHECKS).findings:
        if finding.failed and finding.check.id not in already_failing:
            yield Note(f"New danger in production, `{finding.check.id}`: {finding.check.rationale}", Tone.WARN)
