"""Change fields of one container in a workload's pod template: which container is meant, and the plan."""

from collections.abc import Callable, Sequence

from bot.core.command import Context
from bot.core.errors import Ambiguous, Choice, NotFound
from bot.core.json_values import Json
from bot.core.plan import THIS_ACTION, Followed, Plan, Risk
from bot.core.reply import Note
from bot.core.rollouts import change_warnings
from bot.core.rollouts.deploy_targets import DeployTarget, obvious, only
from bot.core.rollouts.idle_workloads import describe_success
from bot.core.text.suggest import did_you_mean, listed, nearest
from bot.core.workload import patch_workload


def container_meant(ctx: Context, wanted: str, line: Callable[[str, str], str]) -> DeployTarget:
    """Return the container that a command refers to.

    `line` is the same command for a workload and a container ("" for none). Raises Ambiguous, NotFound.
    """
    workload = only(ctx.app, ctx.app.workloads, lambda label: line(label, wanted))
    container = workload.container(wanted) if wanted else obvious(workload, ctx.app.name)
    if container is not None:
        return DeployTarget(workload, container)
    names = [one.name for one in workload.containers]
    if wanted:
        near = nearest(wanted, names)
        raise NotFound(
            f"{workload.label} has no container `{wanted}`.",
            hint=did_you_mean(near) or f"It has {listed(names)}.",
            choices=[Choice(name, line(workload.label, name)) for name in near or names],
        )
    raise Ambiguous(
        f"{workload.label} has several containers: {listed(names)}.",
        hint="Which one do you mean?",
        choices=[Choice(name, line(workload.label, name)) for name in names],
    )


def change_container(
    ctx: Context, target: DeployTarget, fields: Json, summary: str, done: str, notes: Sequence[Note] = ()
) -> Plan:
    """Return the plan that writes these fields of a container by a strategic patch, and rolls them out."""
    workload = target.workload
    at = f"spec.template.spec.{target.list_name}[name={target.container.name}]"
    body: Json = {"spec": {"template": {"spec": {target.list_name: [{"name": target.container.name, **fields}]}}}}
    return Plan(
        summary=summary,
        steps=(patch_workload(workload, body, *(f"{at}.{field}" for field in fields)),),
        risk=Risk.CHANGE,
        follow=(Followed(workload.ref),),
        notes=(*notes, *change_warnings.held(workload, ctx.prefix), *change_warnings.warn_of_no_history(workload)),
        done=describe_success(done, f"{workload.name} is changed", [workload]),
        undo=THIS_ACTION,
    )
