"""`expand`: make the volume behind a claim larger, and follow it until it is."""

import asyncio
from typing import Annotated

from bot.core.args import Arg, ChangeArgs, PlaceArgs
from bot.core.command import Context, action, get, list_, patch
from bot.core.command_words import Keywords
from bot.core.errors import NotFound, Refused, UsageError
from bot.core.json_values import Json, get_path, get_text
from bot.core.objects.amounts import check_amount
from bot.core.objects.claims import CLAIMS, CLASSES, list_mounting_pods, read_resize_progress
from bot.core.objects.lookup import PermittedReads, suggest_similar_names
from bot.core.objects.quantity import parse_quantity
from bot.core.parsing.kind_words import ClaimName
from bot.core.plan import ClusterWrite, FollowTarget, PatchType, Plan, Risk, Verb, expect_unchanged
from bot.core.reply import Note, Reply, Tone

_LIKELY_MISTAKE = 500  # times the size: about one unit too large, and there is no way back
_SIZE_PATH = "spec.resources.requests.storage"


class ExpandArgs(ChangeArgs, PlaceArgs):
    """Make a volume larger."""

    claim: Annotated[ClaimName, Arg(help="the volume claim: `get pvc` lists them")]
    size: Annotated[str, Arg(help="its new size, such as 20Gi", metavar="20Gi")]


@action(
    "expand",
    risk=Risk.CHANGE,
    needs=(
        get("persistentvolumeclaims"),
        list_("persistentvolumeclaims"),
        patch("persistentvolumeclaims"),
        get("storageclasses.storage.k8s.io"),
        list_("pods"),
    ),
    examples=("expand myapp-data 20Gi", "expand data-db-0 50Gi in data"),
    group="Capacity",
    keywords=(
        Keywords("{name} {size}", ("expand grow resize increase extend bump bigger larger volume disk pvc",), rank=300),
    ),
)
async def expand(ctx: Context, args: ExpandArgs) -> Plan | Reply:
    check_amount("storage", args.size, lambda size: f"expand {args.claim} {size} {ctx.at()}")
    try:
        new_bytes = parse_quantity(args.size)
    except ValueError:
        raise UsageError(f"`{args.size}` is not a valid size.", hint="Write it as `20Gi`.", field="size") from None
    ref = CLAIMS.ref(ctx.place.cluster, ctx.place.namespace, args.claim)
    try:
        claim = await ctx.reader.objects.get(ref)
    except NotFound as error:
        raise await suggest_similar_names(
            ctx.reader, CLAIMS, ref.namespace, ref.name, error, lambda name: f"expand {name} {args.size} {ctx.at()}"
        ) from error
    requested_size, capacity = get_text(claim, _SIZE_PATH), get_text(claim, "status.capacity.storage")
    if new_bytes == parse_quantity(requested_size):
        if capacity and not (progress := read_resize_progress(claim)).done:
            error_notes = (Note(f"The last attempt failed: {progress.error}", Tone.WARN),) if progress.error else ()
            return Reply(
                f"{ref.name} already asks for {requested_size}, but it still has {capacity}.", Tone.WARN, error_notes
            )
        return Plan(f"{ref.name} already asks for {requested_size}", (), Risk.CHANGE)
    if get_text(claim, "status.phase") != "Bound":
        raise Refused(f"{ref.name} has no volume yet, so there is nothing to expand.", hint="Nothing was changed.")
    if new_bytes <= parse_quantity(capacity or requested_size):
        raise Refused(
            f"{ref.name} has {capacity or requested_size}, and a volume cannot shrink to {args.size}.",
            hint="For a smaller one create a new claim and copy the data. Sizes are written as `20Gi`.",
        )
    reads = PermittedReads()
    storage, users = await asyncio.gather(
        reads.get(_read_expandable_class(ctx, claim), None),
        reads.get(list_mounting_pods(ctx.reader, ref.namespace, ref.name), None),
    )
    times = new_bytes // parse_quantity(requested_size)
    return Plan(
        summary=f"Expand {ref.name} from {requested_size} to {args.size}",
        steps=(
            ClusterWrite(
                ref,
                Verb.PATCH,
                {"spec": {"resources": {"requests": {"storage": args.size}}}},
                PatchType.MERGE,
                expect_unchanged(str(get_path(claim, "metadata.uid")), claim, _SIZE_PATH),
            ),
        ),
        risk=Risk.CHANGE,
        follow=(FollowTarget(ref),),
        notes=(*_build_notes(storage, users), *reads.notes),
        done=f"{ref.name} has {args.size}",
        question=f"That is {times:,} times its size. Is the unit right?" if times >= _LIKELY_MISTAKE else "",
    )


async def _read_expandable_class(ctx: Context, claim: Json) -> Json | None:
    """Return the class of a claim. Raises Refused where it does not let volumes grow."""
    name = get_text(claim, "spec.storageClassName")
    if not name:
        raise Refused(
            f"{get_text(claim, 'metadata.name')} has no storage class, and only a class can let a volume grow.",
            hint="Nothing was changed.",
        )
    storage_class = await ctx.reader.objects.get(CLASSES.ref(ctx.place.cluster, "", name))
    if storage_class.get("allowVolumeExpansion") is not True:
        raise Refused(
            f"The storage class {name} does not let volumes grow.",
            hint="The people who run the cluster can set `allowVolumeExpansion: true` on it, if its driver can.",
        )
    return storage_class


def _build_notes(storage: Json | None, users: tuple[str, ...] | None) -> tuple[Note, ...]:
    """Return what to know before: whether pods keep running, and that there is no undo."""
    allowed = f"The storage class {get_text(storage, 'metadata.name')} lets volumes grow. " if storage else ""
    if users is None:
        pods_text = ""
    elif users:
        pods_text = "The pods that use the volume keep running. If the driver needs a restart, you are told."
    else:
        pods_text = "No pod uses the volume now: its file system grows when one starts."
    plan = (Note(f"{allowed}{pods_text}".strip()),) if allowed or pods_text else ()
    return (*plan, Note("A volume cannot shrink again, so there is no undo.", Tone.WARN))
