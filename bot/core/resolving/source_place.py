"""A second place that a command reads, besides its own: what `--with prod` and `--from dev` mean."""

from bot.core.cluster import Reader
from bot.core.command import Context
from bot.core.errors import Forbidden, Judge, NotFound
from bot.core.plan import Place
from bot.core.text.suggest import listed


def other_place(ctx: Context, said: str, command: str) -> tuple[Place, Reader]:
    """Return the place that `cluster` or `cluster/namespace` names, with its reader.

    A cluster alone means the same namespace there. Raises NotFound, and Forbidden for people who may not run `command`
    there.
    """
    cluster, _, namespace = said.rpartition("/") if "/" in said else (said, "", ctx.place.namespace)
    place = Place(cluster, namespace)
    reader = next((one for one in ctx.everywhere if one.cluster == cluster), None)
    if reader is None:
        known = listed([one.cluster for one in ctx.everywhere])
        raise NotFound(f"There is no cluster `{cluster}` that you may see.", hint=f"There are {known}.")
    needed = ctx.registry.find(command)
    ruling = ctx.permissions.ruling(needed, place) if needed else None
    if ruling is None or not ruling.allowed:
        way_out = ruling.way_out if ruling else ""
        raise Forbidden(f"You may not read {place}.", judge=Judge.POLICY, hint=way_out, at=(cluster, namespace))
    return place, reader
