"""Parse the scope of a digest: `digest myapp`, `digest daily 9:00 for myapp`, `digest on dev and prod`."""

from collections.abc import Mapping, Sequence
from typing import Annotated, Any, ClassVar, Final, Literal

from pydantic import BeforeValidator, model_validator

from bot.core.args import ANY_OWNER, AppRef, Arg, ChangeArgs, Duration, Opt, WidePlaceArgs
from bot.core.cluster import Reader
from bot.core.command import Context
from bot.core.digests.scope import DigestScope
from bot.core.errors import Forbidden, NotFound, RefusedBy, Unavailable, UsageError
from bot.core.parsing.place_words import split_place
from bot.core.plan import Place
from bot.core.schedules.parser import SCHEDULE_EXAMPLES, is_schedule_word, parse_schedule
from bot.core.text.suggest import find_nearest, format_did_you_mean

_MAX_PLACES: Final = 10


class ScopeArgs(WidePlaceArgs):
    """For commands about one place or several."""

    names_owner: ClassVar[bool] = True
    takes_schedule: ClassVar[bool] = True  # so that `digest on monday at 9:00` is understood as one

    also: Annotated[tuple[str, ...], Opt(help="more places: `on dev and prod` says the same", metavar="place")] = ()


def _reject_time_word(value: object) -> object:
    if isinstance(value, str) and is_schedule_word(value):
        raise ValueError("is a time, not an app")
    return None if value == "now" else value


DigestApp = Annotated[AppRef | None, ANY_OWNER, BeforeValidator(_reject_time_word)]
"""An app; `daily` is none, so that `digest daily 9:00` is a schedule, and `now` says nothing."""


class TimedScopeArgs(ScopeArgs):
    """For a digest on a schedule."""

    when: Annotated[tuple[str, ...], Arg(help=f"{SCHEDULE_EXAMPLES}; without a time zone it is yours", metavar="when")]
    app: Annotated[AppRef | None, ANY_OWNER, Opt(help="only this app: `for myapp` says the same", metavar="app")] = None

    @model_validator(mode="before")
    @classmethod
    def _parse_app_first(cls, values: Mapping[str, Any]) -> Mapping[str, Any]:
        """Read `myapp daily 9:00` as `daily 9:00 for myapp`."""
        when: tuple[str, ...] = values.get("when", ())
        if "app" in values or _is_schedule(when) or not _is_schedule(when[1:]):
            return values
        return {**values, "app": when[0], "when": when[1:]}


class OneDigestArgs(ChangeArgs, WidePlaceArgs):
    """Change a digest of this channel."""

    id: Annotated[str, Opt(help="which, where this channel has several: `digests` shows the ids")] = ""
    which: Annotated[Literal["daily", "weekly"] | None, Arg(help="where this channel has both", metavar="weekly")] = (
        None
    )


class DigestPauseArgs(OneDigestArgs):
    """Pause a digest of this channel, for a time or until it is resumed."""

    length: Annotated[Duration | None, Arg(help="for how long", metavar="3d")] = None

    @model_validator(mode="before")
    @classmethod
    def _parse_length_first(cls, values: Mapping[str, Any]) -> Mapping[str, Any]:
        """Read `3d` and `3d weekly` as well as `weekly 3d`."""
        if not str(values.get("which", ""))[:1].isdecimal():
            return values
        return {**values, "which": values.get("length"), "length": values["which"]}


def _is_schedule(words: Sequence[str]) -> bool:
    try:
        parse_schedule(" ".join(words))
    except UsageError:
        return False
    return True


async def resolve_digest_scope(ctx: Context, args: ScopeArgs, app: AppRef | None) -> DigestScope:
    """Return what a line is about. Raises NotFound for a place that is not there, Forbidden for one out of reach."""
    if len(args.also) >= _MAX_PLACES:
        raise UsageError(f"A digest is about {_MAX_PLACES} places at most.", hint="Set up several.", field="also")
    more = [await _resolve_place(ctx, word) for word in args.also]
    return DigestScope(tuple(dict.fromkeys((ctx.place, *more))), app)


def get_reader_for(ctx: Context, place: Place) -> Reader:
    """Return the reader for one of the places that `resolve_digest_scope` found."""
    return next(reader for reader in (ctx.reader, *ctx.everywhere) if reader.cluster == place.cluster)


async def _resolve_place(ctx: Context, word: str) -> Place:
    """Decide what a further place is: a cluster (then the namespace is that of the first place), or a namespace."""
    clusters = {ctx.place.cluster, *(reader.cluster for reader in ctx.everywhere)}
    cluster, namespace = split_place(word, clusters)
    place = Place(cluster, namespace or ctx.place.namespace) if cluster in clusters else Place(ctx.place.cluster, word)
    command = ctx.registry.find("digest")
    if (
        place.cluster in clusters
        and command
        and not (permission := ctx.permissions.permission_for(command, place)).allowed
    ):
        raise Forbidden(
            permission.words, refused_by=RefusedBy.POLICY, hint=permission.hint, at=(place.cluster, place.namespace)
        )
    try:
        namespaces = await get_reader_for(ctx, place).list_namespaces() if place.namespace else ()
    except Unavailable:
        return place  # the digest names a cluster that does not answer
    if place.namespace and place.namespace not in namespaces:
        near = format_did_you_mean(find_nearest(word, (*clusters, *namespaces)))
        raise NotFound(f"There is no cluster or namespace `{word}` that you may see.", hint=near)
    return place
