"""`promote`: bring the version that runs in one place to another, by its digest."""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Annotated

from bot.core.args import AppArgs, ChangeArgs, Label, Opt
from bot.core.command import Context, action
from bot.core.command_words import Keywords
from bot.core.errors import Ambiguous, Choice, NotFound, Refused
from bot.core.image import format_relative_version
from bot.core.plan import Place, Plan, Risk
from bot.core.reply import Note, Reply, Tone
from bot.core.resolving.source_place import resolve_source_place
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts.app_state import WorkloadHealth, assess_workload
from bot.core.rollouts.deploy_targets import (
    DeployTarget,
    choose_deploy_targets,
    find_default_container,
    parse_repository,
)
from bot.core.rollouts.running_image import read_running_image
from bot.core.text.suggest import join_names
from bot.core.workload import Workload
from commands.deploy import DeployArgs, deploy


class PromoteArgs(ChangeArgs, AppArgs):
    """Deploy the exact image digest that runs in another place."""

    from_: Annotated[str, Opt(help="where it runs: a cluster, or `cluster/namespace`", metavar="place")]
    container: Annotated[Label | None, Opt("-c", help="which container, where a pod has several")] = None


@action(
    "promote",
    risk=Risk.CHANGE,
    needs=CHANGE_PODS,
    examples=("promote myapp --from dev --to prod", "promote myapp --from dev/shop to prod"),
    group="Release",
    keywords=(
        Keywords(
            "{app} --from={cluster} --cluster={cluster2}",
            ("promote copy move push ship same release deploy sync",),
            rank=70,
        ),
        Keywords("{app} --from={source} --cluster={cluster}", ("promote",), rank=80),
    ),
)
async def promote(ctx: Context, args: PromoteArgs) -> Plan | Reply:
    """Plan the `deploy` of what runs there; its gates apply."""

    def build_line(app: str, container: str) -> str:
        chosen = f" --container {container}" if container else ""
        return f"promote {app} --from {args.from_}{chosen} {ctx.at()}"

    place, reader = resolve_source_place(ctx, args.from_, "status")
    if place == ctx.place:
        raise Refused(f"{args.app} is in {place} already.", hint="Say where to bring it: `to prod`.")
    targets = choose_deploy_targets(ctx.app, args.container or "", build_line).selected
    workloads = {workload.label: workload for workload in await reader.workloads.list(place.namespace)}
    sources = _find_sources(targets, workloads, place)
    images = await asyncio.gather(
        *(read_running_image(reader, source.workload, source.container) for source in sources)
    )
    if len({image.digest for image in images}) > 1:
        labels = [source.workload.label for source in sources]
        raise Ambiguous(
            f"{join_names(labels)} run different images in {place}.",
            hint="Promote one at a time.",
            choices=[Choice(label, build_line(label, args.container or "")) for label in labels],
        )
    source, target = sources[0].container, targets[0].container
    image = replace(images[0], repository=parse_repository(target))
    deploy_args = DeployArgs(app=args.app, version=str(image), container=args.container)
    plan = await deploy.plan(ctx, deploy_args.model_copy(update={"reason": args.reason}))
    differences = _note_other_containers(targets, workloads, place)
    if isinstance(plan, Reply):
        return replace(plan, parts=(*differences, *plan.parts))
    version = format_relative_version(source.image, target.image)
    if target != find_default_container(targets[0].workload, ctx.app.name):
        version = f"{target.name} {version}"
    comparison = Note(f"{place} runs {source.image}, {ctx.place} runs {target.image}.")
    elsewhere = f"It comes from another repository there: `{image.repository}` must hold the same image."
    notes = (Note(elsewhere, Tone.WARN),) if images[0].repository != image.repository else ()
    summary = f"Promote {args.app} {version} from {place} to {ctx.place}"
    return replace(plan, summary=summary, notes=(comparison, *notes, *differences, *plan.notes))


def _find_sources(
    targets: Sequence[DeployTarget], workloads: Mapping[str, Workload], place: Place
) -> list[DeployTarget]:
    """Return the same containers in the other place. Raises NotFound if there is none, Refused if one is not well."""
    sources = [
        DeployTarget(workload, container)
        for target in targets
        if (workload := workloads.get(target.workload.label))
        and (container := workload.find_container(target.container.name))
    ]
    label = targets[0].workload.label
    if not sources and label in workloads:
        names = join_names([container.name for container in workloads[label].containers])
        raise NotFound(f"{label} has no container `{targets[0].container.name}` in {place}.", hint=f"It has {names}.")
    if not sources:
        raise NotFound(
            f"{label} does not run in {place}.", hint=f"`apps -n {place.namespace} on {place.cluster}` lists."
        )
    # A worker that is scaled to zero there does not speak against what the rest of the app runs.
    sources = [
        source for source in sources if assess_workload(source.workload) is not WorkloadHealth.STOPPED
    ] or sources
    for source in sources:
        if (state := assess_workload(source.workload)) is not WorkloadHealth.UP:
            raise Refused(
                f"{source.workload.label} is {state.label} in {place}: only what runs well is promoted.",
                hint="Nothing was changed.",
            )
    return sources


def _note_other_containers(
    targets: Sequence[DeployTarget], workloads: Mapping[str, Workload], place: Place
) -> list[Note]:
    """Name the sidecars and init containers that still differ between the two places afterwards."""
    return [
        Note(
            f"`{container.name}` of {workload.label} stays on {container.image}, while {place} runs {source.image}: "
            f"`--container {container.name}` promotes it.",
            Tone.WARN,
        )
        for target in targets
        if (workload := workloads.get(target.workload.label))
        for container in target.workload.containers
        if container != target.container
        and (source := workload.find_container(container.name))
        and source.image not in (container.image, container.image.partition("@")[0])
    ]
