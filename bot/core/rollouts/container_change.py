"""Change fields of one container in a workload's pod template: which container is meant, and the plan."""

from collections.abc import Callable, Sequence

from bot.core.command import Context
from bot.core.errors import Ambiguous, Choice, NotFound
from bot.core.json_values import Json
from bot.core.plan import THIS_ACTION, FollowTarget, Plan, Risk
from bot.core.reply import Note
from bot.core.rollouts import change_warnings
from bot.core.rollouts.deploy_targets import DeployTarget, choose_workload, find_default_container
from bot.core.rollouts.idle_workloads import describe_success
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.core.workload import patch_workload


def resolve_container(ctx: Context, container_name: str, line: Callable[[str, str], str]) -> DeployTarget:
    """Return the container that a command refers to.

    `line` is the same command for a workload and a container ("" for none). Raises Ambiguous, NotFound.
    """
    workload = choose_workload(ctx.app, ctx.app.workloads, lambda label: line(label, container_name))
    container = (
        workload.find_container(container_name) if container_name else find_default_container(workload, ctx.app.name)
    )
    if container is not None:
        return DeployTarget(workload, container)
    names = [container.name for container in workload.containers]
    if container_name:
        near = find_nearest(container_name, names)
        raise NotFound(
            f"{workload.label} has no container `{container_name}`.",
            hint=format_did_you_mean(near) or f"It has {join_names(names)}.",
            choices=[Choice(name, line(workload.label, name)) for name in near or names],
        )
    raise Ambiguous(
        f"{workload.label} has several containers: {join_names(names)}.",
        hint="Which one do you mean?",
        choices=[Choice(name, line(workload.label, name)) for name in names],
    )


def plan_container_change(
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
        follow=(FollowTarget(workload.ref),),
        notes=(
            *notes,
            *change_warnings.warn_of_held_rollout(workload, ctx.prefix),
            *change_warnings.warn_of_no_history(workload),
        ),
        done=describe_success(done, f"{workload.name} is changed", [workload]),
        undo=THIS_ACTION,
    )
