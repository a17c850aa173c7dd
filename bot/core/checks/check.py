"""One check of a best practice, and what it says of each object."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from enum import StrEnum
from typing import TypeAlias

from bot.core.checks.inventory import Application, Inventory
from bot.core.json_values import Json, get_text
from bot.core.severity import Severity


class Category(StrEnum):
    """The parts of a score."""

    RESOURCES = "Resources"
    AVAILABILITY = "Availability"
    SECURITY = "Security"
    MONITORING = "Monitoring"


@dataclass(frozen=True, slots=True)
class ObjectResult:
    """What a check says of one object: `problem` is wrong with its `field`, "" where the object passes.

    `users` are the workloads that use the object, empty for a workload itself.
    """

    object: str
    field: str = ""
    problem: str = ""
    users: tuple[str, ...] = ()

    @property
    def workloads(self) -> tuple[str, ...]:
        """The workloads that it is about."""
        return self.users or (self.object,)


CheckFunction: TypeAlias = Callable[[Inventory], Iterable[ObjectResult]]


@dataclass(frozen=True, slots=True)
class Check:
    """A best practice. `title` names what is wrong, `rationale` says why that matters, `fix` what to do.

    `needs` are the resources without which it cannot be assessed.
    """

    id: str
    category: Category
    severity: Severity
    title: str
    rationale: str
    fix: str
    examine: CheckFunction
    needs: tuple[str, ...] = ()

    def format_fix(self, *results: ObjectResult) -> str:
        """Return the fix, with the name of the workload in its commands where the results are about one."""
        names = {name for result in results for name in result.workloads}
        return self.fix.replace("<app>", names.pop()) if len(names) == 1 else self.fix


def build_container_check(test: Callable[[Json], str], field: str, *, init: bool = False) -> CheckFunction:
    """Return a check of each container, with `init` of init containers too: `test` returns what is wrong, or ""."""

    def examine(inventory: Inventory) -> Iterable[ObjectResult]:
        for app in inventory.applications:
            failures = [
                (container, problem)
                for container in (app.all_containers if init else app.containers)
                if (problem := test(container))
            ]
            if not failures:
                yield ObjectResult(app.label)
                continue
            first = failures[0][0]
            list_name = "containers" if first in app.containers else "initContainers"
            path = f"spec.template.spec.{list_name}[name={get_text(first, 'name')}].{field}"
            yield ObjectResult(
                app.label,
                path,
                "; ".join(f"{get_text(container, 'name')}: {problem}" for container, problem in failures),
            )

    return examine


def build_workload_check(test: Callable[[Application], str | None], field: str) -> CheckFunction:
    """Return a check of each workload: `test` returns what is wrong with it, None where it does not apply."""

    def examine(inventory: Inventory) -> Iterable[ObjectResult]:
        for app in inventory.applications:
            problem = test(app)
            if problem is not None:
                yield ObjectResult(app.label, field if problem else "", problem)

    return examine
