"""Find the images that a workload is known by: those of its revisions, and those that it runs in other places."""

import asyncio
from typing import Final

from bot.core.cluster import Reader
from bot.core.command import Context
from bot.core.errors import Forbidden, SteersmanError, TimedOut
from bot.core.image import format_version
from bot.core.plan import Place
from bot.core.rollouts.deploy_targets import DeployTarget

_ELSEWHERE_WITHIN: Final = 5.0


async def is_known_tag(ctx: Context, target: DeployTarget, tag: str) -> bool:
    """Return whether the container has this tag now, had it in a revision, or has it in another place."""
    try:
        revisions = await ctx.reader.workloads.list_revisions(target.workload)
    except Forbidden:  # then nothing is known of the past
        revisions = ()
    containers = [target.container, *(container for revision in revisions for container in revision.containers)]
    if any(
        container.name == target.container.name and format_version(container.image) == tag for container in containers
    ):
        return True
    elsewhere, _ = await find_images_elsewhere(ctx, target)
    return any(format_version(image) == tag for _, image in elsewhere)


async def find_images_elsewhere(ctx: Context, target: DeployTarget) -> tuple[list[tuple[Place, str]], list[str]]:
    """Find which image this workload runs in other reachable places, and which clusters did not answer."""
    images: list[tuple[Place, str]] = []
    failures: list[str] = []
    answers = await asyncio.gather(*(_list_images(reader, target) for reader in ctx.everywhere))
    for reader, answer in zip(ctx.everywhere, answers, strict=True):
        match answer:
            case SteersmanError():
                failures.append(f"What {reader.cluster} runs is not known: {answer.message}")
            case _:
                images.extend(answer)
    return images, failures


async def _list_images(reader: Reader, target: DeployTarget) -> list[tuple[Place, str]] | SteersmanError:
    try:
        async with asyncio.timeout(_ELSEWHERE_WITHIN):
            workloads = await reader.workloads.list(None)  # all within the person's reach, and no more
    except SteersmanError as error:
        return error
    except TimeoutError:
        return TimedOut("it did not answer in time.")
    counterparts = [
        workload
        for workload in workloads
        if (workload.kind, workload.name) == (target.workload.kind, target.workload.name)
        and workload.ref != target.workload.ref
    ]
    return [
        (workload.place, container.image)
        for workload in counterparts
        if (container := workload.find_container(target.container.name)) is not None
    ]
