"""`deploy`: a new version for every workload of an app that runs the same image."""

import asyncio
from collections.abc import Iterable, Sequence
from typing import Annotated, Final

from bot.core.args import AppArgs, Arg, ChangeArgs, Label, Opt
from bot.core.command import Context, action
from bot.core.command_words import Keywords
from bot.core.errors import Forbidden, UsageError
from bot.core.health.checks.dangers import new_dangers
from bot.core.image import Image, by_digest, is_short_digest, version_beside, version_of
from bot.core.json_values import Json
from bot.core.ledger import last_fate
from bot.core.plan import ClusterWrite, Followed, Plan, Risk
from bot.core.reply import Button, Buttons, Note, Part, Reply, Table, Tone
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts import change_warnings
from bot.core.rollouts.app_state import Health, health
from bot.core.rollouts.deploy_targets import (
    DeployTarget,
    DeployTargets,
    LineFor,
    containers_for,
    obvious,
    repository_of,
)
from bot.core.rollouts.idle_workloads import describe_success
from bot.core.rollouts.known_images import find_images_elsewhere
from bot.core.rollouts.status import status
from bot.core.rollouts.undo_target import fate_words
from bot.core.text.suggest import listed
from bot.core.text.tokenizer import quote, short
from bot.core.workload import Workload, patch_workload

_MOST_OFFERED: Final = 8


class DeployArgs(ChangeArgs, AppArgs):
    """Deploy a version of an app, and follow its rollout."""

    version: Annotated[
        str, Arg(help="a tag (v2), a digest (@sha256:…) or a full image; none offers the known ones", metavar="version")
    ] = ""
    container: Annotated[Label | None, Opt("-c", help="which container, where a pod has several")] = None
    reason: Annotated[str, Opt(help="why; kept with the revision as its change cause, and shown to approvers")] = ""


@action(
    "deploy",
    risk=Risk.CHANGE,
    needs=CHANGE_PODS,
    examples=(
        "deploy myapp v2",
        "deploy myapp v2 to prod",
        "deploy myapp",
        "deploy deploy/web registry.example.com/shop/web:1.4.2 --container web --reason 'Fix the cart'",
    ),
    aliases=("ship",),
    synonyms=("update", "upgrade", "release", "roll out", "push", "install", "bump", "put"),
    keywords=(
        Keywords(
            "{app} {version}",
            ("deploy ship release update upgrade bump push put roll install switch move get run hotfix",),
            rank=60,
        ),
    ),
)
async def deploy(ctx: Context, args: DeployArgs) -> Plan | Reply:
    aims = containers_for(ctx.app, args.container or "", _line_for(ctx, args), args.version)
    if not args.version:
        return await _offer(ctx, args, aims.selected[0])
    asked = await _whole_digest(ctx, args, aims.selected[0]) if is_short_digest(args.version) else args.version
    wanted = [(aim, _image(asked, aim)) for aim in aims.selected]
    moving = [(aim, image) for aim, image in wanted if str(image) != aim.container.image]
    version = _titled(wanted[0][1], wanted[0][0], ctx.app.name, aims.skipped)
    if former := await _former_repository(ctx, wanted[0][0], wanted[0][1]):
        version = str(wanted[0][1])
    if not moving:
        return _no_change(ctx, args, [aim.workload for aim in aims.selected], version)
    return Plan(
        summary=f"Deploy {args.app} {version}",
        steps=tuple(_step(aim, image, args.reason) for aim, image in moving),
        risk=Risk.CHANGE,
        follow=tuple(Followed(aim.workload.ref, version) for aim, _ in moving),
        notes=(
            *former,
            *dict.fromkeys(note for aim, image in moving for note in _notes(ctx, aim, image)),
            *_left(aims, args),
        ),
        done=describe_success(
            f"{args.app} {version} rolled out", f"{args.app} is set to {version}", (aim.workload for aim, _ in moving)
        ),
        undo=f"undo {args.app} --from {quote(_spoken(wanted[0][1], wanted[0][0]))} {ctx.at()}",
    )


def _no_change(ctx: Context, args: DeployArgs, workloads: Sequence[Workload], version: str) -> Reply:
    """Reply that the version is already set. Offer a restart if it runs, and the status otherwise."""
    stands = [status(workload) for workload in workloads]
    notes = tuple(Note(now.message, Tone.WARN) for now in stands if not now.rolled_out)
    if any(health(workload) in (Health.ROLLING, Health.STUCK) for workload in workloads):
        headline = f"{args.app} is already set to {version}; its rollout has not finished. Nothing was changed."
        button = Button("Status", f"status {args.app} {ctx.at()}")
    else:
        headline = f"{args.app} already runs {version}. Nothing was changed."
        button = Button("Restart it", f"rollout restart {args.app} {ctx.at()}")
    return Reply(headline, Tone.PLAIN, (*notes, Buttons((button,))), str(ctx.place))


async def _whole_digest(ctx: Context, args: DeployArgs, aim: DeployTarget) -> str:
    """The image that a short digest means, among those that are known here. Raises UsageError."""
    (elsewhere, _), revisions = await asyncio.gather(
        find_images_elsewhere(ctx, aim), ctx.reader.workloads.revisions(aim.workload)
    )
    past = [one.image for revision in revisions for one in revision.containers if one.name == aim.container.name]
    found = by_digest(args.version, [*past, *(image for _, image in elsewhere)])
    if len(found) == 1:
        return found[0]
    how_many = f"{len(found)} known images have" if found else "No known image has"
    raise UsageError(
        f"{how_many} a digest that begins with `{args.version}`.",
        hint="Give the whole digest: `sha256:` and 64 digits.",
        field="version",
    )


async def _former_repository(ctx: Context, aim: DeployTarget, image: Image) -> tuple[Note, ...]:
    """Warn where a tag is taken from a repository that the app has run for a short time only, perhaps by mistake."""
    named = {ctx.app.name, aim.workload.name, aim.container.name}
    if image.repository != repository_of(aim.container) or image.repository.rpartition("/")[2] in named:
        return ()
    try:
        revisions = await ctx.reader.workloads.revisions(aim.workload)
    except Forbidden:  # then nothing is known of the past
        return ()
    past = [one for revision in revisions for one in revision.containers if one.name == aim.container.name]
    others = [one.image for one in past if repository_of(one) != image.repository]
    if not others:
        return ()
    return (Note(f"The repository is `{image.repository}` now. Before, {ctx.app.name} ran `{others[-1]}`.", Tone.WARN),)


def _line_for(ctx: Context, args: DeployArgs) -> LineFor:
    def line(app: str, container: str) -> str:
        version = f" {quote(args.version)}" if args.version else ""
        chosen = f" --container {container}" if container else ""
        return f"deploy {app}{version}{chosen} {ctx.at()}"

    return line


def _image(version: str, aim: DeployTarget) -> Image:
    try:
        return Image.resolve(version, aim.container.image)
    except ValueError as error:
        raise UsageError(
            f"`{short(version)}` {error}.",
            hint=f"{aim.workload.label} runs `{aim.container.image}`. Say a tag such as `v2`, or a full image.",
            field="version",
        ) from error


def _spoken(image: Image, aim: DeployTarget) -> str:
    return version_beside(str(image), aim.container.image)


def _titled(image: Image, aim: DeployTarget, app: str, left: Iterable[Workload]) -> str:
    """Return the version, prefixed with its container if that is not the default one."""
    expected = aim.container == obvious(aim.workload, app) and app not in [workload.name for workload in left]
    return _spoken(image, aim) if expected else f"{aim.container.name} {_spoken(image, aim)}"


def _step(aim: DeployTarget, image: Image, reason: str) -> ClusterWrite:
    """`kubectl set image`: a strategic patch by the container's name, which was looked up in both lists.

    A name that is in neither would append a container. The reason goes where `kubectl annotate` puts a change cause;
    the controllers copy it to the new revision.
    """
    workload = aim.workload
    body: Json = {
        "spec": {"template": {"spec": {aim.list_name: [{"name": aim.container.name, "image": str(image)}]}}},
        **({"metadata": {"annotations": {"kubernetes.io/change-cause": reason}}} if reason else {}),
    }
    return patch_workload(workload, body, aim.path)


def _notes(ctx: Context, aim: DeployTarget, image: Image) -> Iterable[Note]:
    yield from change_warnings.held(aim.workload, ctx.prefix)
    yield from change_warnings.warn_of_no_history(aim.workload)
    yield from change_warnings.deployed(aim.container.image, image)
    if ctx.production:
        yield from new_dangers(aim, str(image), ctx.now)
    twins = [
        container.name
        for container in aim.workload.containers
        if container is not aim.container and container.image == aim.container.image
    ]
    if twins:
        again = f"`--container {twins[0]}`"
        yield Note(f"{aim.workload.label} runs this image in {listed(twins)} too, which stays: {again} changes it.")


def _left(aims: DeployTargets, args: DeployArgs) -> tuple[Note, ...]:
    if not aims.skipped:
        return ()
    why = f"without a container `{args.container}` of this image" if args.container else "running other images"
    named = [one.label if health(one).fine else f"{one.label} (it is {health(one).word})" for one in aims.skipped]
    return (Note(f"Left alone, {why}: {', '.join(named)}."),)


async def _offer(ctx: Context, args: DeployArgs, aim: DeployTarget) -> Reply:
    """The versions that are known: what the other clusters run, and the revisions of this workload.

    One that failed here when it ran last, and runs nowhere else, is listed but not offered.
    """
    (elsewhere, silent), revisions, fates = await asyncio.gather(
        find_images_elsewhere(ctx, aim),
        ctx.reader.workloads.revisions(aim.workload),
        ctx.ledger.fates(aim.workload.uid),
    )
    known: dict[str, list[str]] = {}
    bad: set[str] = set()
    for place, image in elsewhere:
        known.setdefault(image, []).append(f"runs in {place}")
    for revision in sorted(revisions, key=lambda revision: revision.number, reverse=True):
        container = next((c for c in revision.containers if c.name == aim.container.name), None)
        if container is not None:
            fate = last_fate(fates, revision.name)
            became = f", {fate_words(fate, ctx.now)}" if fate else ""
            if fate and not fate.fate.good and container.image not in known:
                bad.add(container.image)
            known.setdefault(container.image, []).append(f"revision {revision.number}{became}")
    known.pop(aim.container.image, None)
    runs = f"{args.app} runs {version_of(aim.container.image)}"
    notes = tuple(Note(message, Tone.WARN) for message in silent)
    if not known:
        say = Note(f"No other version is known here. Say one: `{ctx.prefix} deploy {args.app} v2`.")
        return Reply(f"Which version? {runs}.", Tone.WAIT, (*notes, say), str(ctx.place))
    offered = list(known.items())[:_MOST_OFFERED]
    table = Table(
        ("Version", "Known from"),
        tuple((_label(image, aim), "; ".join(sources)) for image, sources in offered),
        total=len(known),
    )
    buttons = Buttons(
        tuple(
            Button(f"Deploy {_label(image, aim)}", _offered_line(ctx, args, image, aim))
            for image, _ in offered
            if image not in bad
        )
    )
    parts: tuple[Part, ...] = (table, *notes, *((buttons,) if buttons.items else ()))
    return Reply(f"Which version? {runs}.", Tone.WAIT, parts, str(ctx.place))


def _label(image: str, aim: DeployTarget) -> str:
    try:
        return _spoken(Image.parse(image), aim)
    except ValueError:
        return image


def _offered_line(ctx: Context, args: DeployArgs, image: str, aim: DeployTarget) -> str:
    """The whole image where its version alone would mean another one: a digest, another repository, no tag."""
    word = _label(image, aim)
    try:
        resolved = str(Image.resolve(word, aim.container.image))
    except ValueError:
        resolved = ""
    chosen = args.model_copy(update={"version": word if resolved == image else image})
    return _line_for(ctx, chosen)(str(args.app), args.container or "")
