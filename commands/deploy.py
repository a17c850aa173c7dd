"""`deploy`: a new version for every workload of an app that runs the same image."""

import asyncio
from collections.abc import Iterable, Sequence
from typing import Annotated, Final

from bot.core.args import AppArgs, Arg, ChangeArgs, Label, Opt
from bot.core.checks.deploy_warnings import find_new_dangers
from bot.core.command import Context, action
from bot.core.command_words import Keywords
from bot.core.errors import Forbidden, UsageError
from bot.core.image import Image, find_by_digest, format_relative_version, format_version, is_short_digest
from bot.core.json_values import Json
from bot.core.ledger import find_last_revision_record
from bot.core.parsing.forms import PLACE, build_form_button
from bot.core.plan import ClusterWrite, FollowTarget, Plan, Risk
from bot.core.reply import Button, Buttons, Note, Reply, Table, Tone
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts import change_warnings
from bot.core.rollouts.app_state import WorkloadHealth, assess_workload
from bot.core.rollouts.deploy_targets import (
    DeployTarget,
    DeployTargets,
    LineFor,
    choose_deploy_targets,
    find_default_container,
    parse_repository,
)
from bot.core.rollouts.idle_workloads import describe_success
from bot.core.rollouts.known_images import find_images_elsewhere
from bot.core.rollouts.status import compute_rollout_status
from bot.core.text.suggest import join_names
from bot.core.text.tokenizer import quote, shorten
from bot.core.undo.target_revision import describe_revision_outcome
from bot.core.workload import Workload, patch_workload

_MAX_OFFERED: Final = 8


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
    group="Release",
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
    targets = choose_deploy_targets(ctx.app, args.container or "", _make_line_builder(ctx, args), args.version)
    if not args.version:
        return await _offer_versions(ctx, args, targets.selected[0])
    requested_version = (
        await _expand_short_digest(ctx, args, targets.selected[0]) if is_short_digest(args.version) else args.version
    )
    target_images = [(target, _resolve_image(requested_version, target)) for target in targets.selected]
    changing = [(target, image) for target, image in target_images if str(image) != target.container.image]
    version = _format_version_title(target_images[0][1], target_images[0][0], ctx.app.name, targets.skipped)
    if repository_notes := await _warn_of_repository_change(ctx, target_images[0][0], target_images[0][1]):
        version = str(target_images[0][1])
    if not changing:
        return _reply_no_change(ctx, args, [target.workload for target in targets.selected], version)
    return Plan(
        summary=f"Deploy {args.app} {version}",
        steps=tuple(_build_image_write(target, image, args.reason) for target, image in changing),
        risk=Risk.CHANGE,
        follow=tuple(FollowTarget(target.workload.ref, version) for target, _ in changing),
        notes=(
            *repository_notes,
            *dict.fromkeys(note for target, image in changing for note in _list_warnings(ctx, target, image)),
            *_note_skipped_workloads(targets, args),
        ),
        done=describe_success(
            f"{args.app} {version} rolled out",
            f"{args.app} is set to {version}",
            (target.workload for target, _ in changing),
        ),
        undo=f"undo {args.app} --from {quote(_format_version_label(target_images[0][1], target_images[0][0]))} "
        f"{ctx.at()}",
    )


def _reply_no_change(ctx: Context, args: DeployArgs, workloads: Sequence[Workload], version: str) -> Reply:
    """Reply that the version is already set. Offer a restart if it runs, and the status otherwise."""
    statuses = [compute_rollout_status(workload) for workload in workloads]
    notes = tuple(Note(rollout.message, Tone.WARN) for rollout in statuses if not rollout.rolled_out)
    if any(assess_workload(workload) in (WorkloadHealth.ROLLING, WorkloadHealth.STUCK) for workload in workloads):
        headline = f"{args.app} is already set to {version}; its rollout has not finished. Nothing was changed."
        button = Button("Status", f"status {args.app} {ctx.at()}")
    else:
        headline = f"{args.app} already runs {version}. Nothing was changed."
        button = Button("Restart it", f"rollout restart {args.app} {ctx.at()}")
    return Reply(headline, Tone.PLAIN, (*notes, Buttons((button,))), str(ctx.place))


async def _expand_short_digest(ctx: Context, args: DeployArgs, target: DeployTarget) -> str:
    """The image that a short digest means, among those that are known here. Raises UsageError."""
    (elsewhere, _), revisions = await asyncio.gather(
        find_images_elsewhere(ctx, target), ctx.reader.workloads.list_revisions(target.workload)
    )
    past_images = [
        container.image
        for revision in revisions
        for container in revision.containers
        if container.name == target.container.name
    ]
    matches = find_by_digest(args.version, [*past_images, *(image for _, image in elsewhere)])
    if len(matches) == 1:
        return matches[0]
    how_many = f"{len(matches)} known images have" if matches else "No known image has"
    raise UsageError(
        f"{how_many} a digest that begins with `{args.version}`.",
        hint="Give the whole digest: `sha256:` and 64 digits.",
        field="version",
    )


async def _warn_of_repository_change(ctx: Context, target: DeployTarget, image: Image) -> tuple[Note, ...]:
    """Warn where a tag is taken from a repository that the app has run for a short time only, perhaps by mistake."""
    names = {ctx.app.name, target.workload.name, target.container.name}
    if image.repository != parse_repository(target.container) or image.repository.rpartition("/")[2] in names:
        return ()
    try:
        revisions = await ctx.reader.workloads.list_revisions(target.workload)
    except Forbidden:  # then nothing is known of the past
        return ()
    past_containers = [
        container
        for revision in revisions
        for container in revision.containers
        if container.name == target.container.name
    ]
    others = [container.image for container in past_containers if parse_repository(container) != image.repository]
    if not others:
        return ()
    return (Note(f"The repository is `{image.repository}` now. Before, {ctx.app.name} ran `{others[-1]}`.", Tone.WARN),)


def _make_line_builder(ctx: Context, args: DeployArgs) -> LineFor:
    def build_line(app: str, container: str) -> str:
        version = f" {quote(args.version)}" if args.version else ""
        chosen = f" --container {container}" if container else ""
        return f"deploy {app}{version}{chosen} {ctx.at()}"

    return build_line


def _resolve_image(version: str, target: DeployTarget) -> Image:
    try:
        return Image.resolve(version, target.container.image)
    except ValueError as error:
        raise UsageError(
            f"`{shorten(version)}` {error}.",
            hint=f"{target.workload.label} runs `{target.container.image}`. Say a tag such as `v2`, or a full image.",
            field="version",
        ) from error


def _format_version_label(image: Image, target: DeployTarget) -> str:
    return format_relative_version(str(image), target.container.image)


def _format_version_title(image: Image, target: DeployTarget, app: str, skipped: Iterable[Workload]) -> str:
    """Return the version, prefixed with its container if that is not the default one."""
    expected = target.container == find_default_container(target.workload, app) and app not in [
        workload.name for workload in skipped
    ]
    return (
        _format_version_label(image, target)
        if expected
        else f"{target.container.name} {_format_version_label(image, target)}"
    )


def _build_image_write(target: DeployTarget, image: Image, reason: str) -> ClusterWrite:
    """`kubectl set image`: a strategic patch by the container's name, which was looked up in both lists.

    A name that is in neither would append a container. The reason goes where `kubectl annotate` puts a change cause;
    the controllers copy it to the new revision.
    """
    workload = target.workload
    body: Json = {
        "spec": {"template": {"spec": {target.list_name: [{"name": target.container.name, "image": str(image)}]}}},
        **({"metadata": {"annotations": {"kubernetes.io/change-cause": reason}}} if reason else {}),
    }
    return patch_workload(workload, body, target.path)


def _list_warnings(ctx: Context, target: DeployTarget, image: Image) -> Iterable[Note]:
    yield from change_warnings.warn_of_held_rollout(target.workload, ctx.prefix)
    yield from change_warnings.warn_of_no_history(target.workload)
    yield from change_warnings.warn_of_image(target.container.image, image)
    if ctx.production:
        yield from find_new_dangers(target, str(image), ctx.now)
    same_image_containers = [
        container.name
        for container in target.workload.containers
        if container is not target.container and container.image == target.container.image
    ]
    if same_image_containers:
        option = f"`--container {same_image_containers[0]}`"
        yield Note(
            f"{target.workload.label} runs this image in {join_names(same_image_containers)} too, which stays: "
            f"{option} changes it."
        )


def _note_skipped_workloads(targets: DeployTargets, args: DeployArgs) -> tuple[Note, ...]:
    if not targets.skipped:
        return ()
    reason = f"without a container `{args.container}` of this image" if args.container else "running other images"
    labels = [
        workload.label
        if assess_workload(workload).is_ok
        else f"{workload.label} (it is {assess_workload(workload).label})"
        for workload in targets.skipped
    ]
    return (Note(f"Left alone, {reason}: {', '.join(labels)}."),)


async def _offer_versions(ctx: Context, args: DeployArgs, target: DeployTarget) -> Reply:
    """The versions that are known: what the other clusters run, and the revisions of this workload.

    One that failed here when it ran last, and runs nowhere else, is listed but not offered.
    """
    (elsewhere, read_errors), revisions, outcomes = await asyncio.gather(
        find_images_elsewhere(ctx, target),
        ctx.reader.workloads.list_revisions(target.workload),
        ctx.ledger.list_revision_records(target.workload.uid),
    )
    sources_by_image: dict[str, list[str]] = {}
    failed_images: set[str] = set()
    for place, image in elsewhere:
        sources_by_image.setdefault(image, []).append(f"runs in {place}")
    for revision in sorted(revisions, key=lambda revision: revision.number, reverse=True):
        container = next((c for c in revision.containers if c.name == target.container.name), None)
        if container is not None:
            record = find_last_revision_record(outcomes, revision.name)
            outcome_text = f", {describe_revision_outcome(record, ctx.now)}" if record else ""
            if record and not record.outcome.is_good and container.image not in sources_by_image:
                failed_images.add(container.image)
            sources_by_image.setdefault(container.image, []).append(f"revision {revision.number}{outcome_text}")
    sources_by_image.pop(target.container.image, None)
    runs = f"{args.app} runs {format_version(target.container.image)}"
    notes = tuple(Note(message, Tone.WARN) for message in read_errors)
    answers = {"app": str(args.app), PLACE: str(ctx.place), "container": args.container or ""}
    form = build_form_button(deploy, answers, "Another version…")
    if not sources_by_image:
        hint = Note(f"No other version is known here. Say one: `{ctx.prefix} deploy {args.app} v2`.")
        return Reply(f"Which version? {runs}.", Tone.WAIT, (*notes, hint, Buttons((form,))), str(ctx.place))
    offered = list(sources_by_image.items())[:_MAX_OFFERED]
    table = Table(
        ("Version", "Known from"),
        tuple((_format_image_label(image, target), "; ".join(sources)) for image, sources in offered),
        total=len(sources_by_image),
    )
    buttons = [
        Button(f"Deploy {_format_image_label(image, target)}", _build_offered_line(ctx, args, image, target))
        for image, _ in offered
        if image not in failed_images
    ]
    return Reply(f"Which version? {runs}.", Tone.WAIT, (table, *notes, Buttons((*buttons, form))), str(ctx.place))


def _format_image_label(image: str, target: DeployTarget) -> str:
    try:
        return _format_version_label(Image.parse(image), target)
    except ValueError:
        return image


def _build_offered_line(ctx: Context, args: DeployArgs, image: str, target: DeployTarget) -> str:
    """The whole image where its version alone would mean another one: a digest, another repository, no tag."""
    word = _format_image_label(image, target)
    try:
        resolved = str(Image.resolve(word, target.container.image))
    except ValueError:
        resolved = ""
    chosen = args.model_copy(update={"version": word if resolved == image else image})
    return _make_line_builder(ctx, chosen)(str(args.app), args.container or "")
