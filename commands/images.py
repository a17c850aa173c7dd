"""`images`: which image runs where, with its digest as far as it is known."""

import asyncio
from typing import Annotated

from bot.core.apps import group_into_apps
from bot.core.args import AppRef, Arg, PlaceArgs
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.image import Image
from bot.core.listing import listing, pluralize
from bot.core.objects.lookup import PermittedReads
from bot.core.pod import ContainerState, Pod
from bot.core.reply import Note, Reply, Tone
from bot.core.rights import FIND, explain_unlisted_kinds
from bot.core.workload import App

_SHORT_DIGEST_LENGTH = 19  # sha256: and twelve digits
_UNKNOWN = "?"


class ImagesArgs(PlaceArgs):
    """Show which image runs in which container, and in how many pods."""

    app: Annotated[AppRef | None, Arg(help="only those of this app or workload")] = None


@query(
    "images",
    needs=(*FIND, list_("pods")),
    examples=("images", "images myapp", "images in shop on prod"),
    group="Release",
    synonyms=("which image", "what image", "image"),
    keywords=(Keywords("[{app}]", ("image sha",), rank=1020),),
)
async def images(ctx: Context, args: ImagesArgs) -> Reply:
    reads = PermittedReads()
    apps = (ctx.target,) if ctx.target else await _list_apps(ctx, reads)
    rows_per_app = await asyncio.gather(*(_build_rows(ctx, app, reads) for app in apps))
    rows = [row for app_rows in rows_per_app for row in app_rows]
    if not rows:
        visibility_text = " that you may see" if reads.notes else ""
        return Reply(
            f"No app runs in {ctx.place}{visibility_text}, so there are no images.",
            parts=reads.notes,
            place=str(ctx.place),
        )
    names = {row[2] for row in rows}
    parts = listing(("Workload", "Container", "Image", "Digest", "Pods"), rows, "Name an app: `images myapp`.")
    unpinned = sorted(name for name in names if _is_unpinned(name))
    notes = (
        (Note(f"Not pinned to a version: {', '.join(unpinned)}. Another pull may bring other content.", Tone.WARN),)
        if unpinned
        else ()
    )
    app_text = f" of {args.app}" if args.app else ""
    return Reply(
        f"{pluralize(len(names), 'image')}{app_text}.", parts=(*parts, *notes, *reads.notes), place=str(ctx.place)
    )


async def _list_apps(ctx: Context, reads: PermittedReads) -> tuple[App, ...]:
    workloads = await ctx.reader.workloads.list(ctx.place.namespace)
    if refusal := await explain_unlisted_kinds(ctx.reader, workloads, ctx.place.namespace):
        reads.add(refusal)
    return group_into_apps(ctx.place, workloads)


async def _build_rows(ctx: Context, app: App, reads: PermittedReads) -> list[tuple[str, ...]]:
    """A row for each container and what its pods really run; during a rollout that is more than one image.

    Where pods may not be seen it is the image that they are to run.
    """
    rows: list[tuple[str, ...]] = []
    for workload in app.workloads:
        pods = await reads.get(ctx.reader.pods.list(app.place.namespace, workload.selector), None)
        for container in workload.containers:
            running = _count_running_images(pods or (), container.name)
            desired = {(container.image, ""): 0} if container.image not in [image for image, _ in running] else {}
            name = f"{container.name} (init)" if container.init else container.name
            rows += [
                (workload.label, name, image, digest, _UNKNOWN if pods is None else str(count))
                for (image, digest), count in {**desired, **running}.items()
            ]
    return rows


def _count_running_images(pods: tuple[Pod, ...], container: str) -> dict[tuple[str, str], int]:
    """(image, short digest) → the number of pods."""
    counts: dict[tuple[str, str], int] = {}
    for pod in pods:
        for state in pod.containers:
            if state.name == container:
                key = (state.image, _get_short_digest(state))
                counts[key] = counts.get(key, 0) + 1
    return counts


def _get_short_digest(state: ContainerState) -> str:
    """The content that was pulled: runtimes write `registry/name@sha256:…`, older ones `docker-pullable://…`."""
    _, at, digest = state.image_id.rpartition("@")
    return digest[:_SHORT_DIGEST_LENGTH] if at else ""


def _is_unpinned(image: str) -> bool:
    try:
        return not Image.parse(image).pinned
    except ValueError:
        return False
