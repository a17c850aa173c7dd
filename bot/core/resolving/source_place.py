"""A second place that a command reads, besides its own: what `--with prod` and `--from dev` mean."""

from bot.core.cluster import Reader
from bot.core.command import Context
from bot.core.errors import Forbidden, NotFound, RefusedBy
from bot.core.plan import Place
from bot.core.text.suggest import join_names


def resolve_source_place(ctx: Context, text: str, command: str) -> tuple[Place, Reader]:
    """Return the place that `cluster` or `cluster/namespace` names, with its reader.

    A cluster alone means the same namespace there. Raises NotFound, and Forbidden for people who may not run `command`
    there.
    """
    cluster, _, namespace = text.rpartition("/") if "/" in text else (text, "", ctx.place.namespace)
    place = Place(cluster, namespace)
    reader = next((candidate for candidate in ctx.everywhere if candidate.cluster == cluster), None)
    if reader is None:
        cluster_list = join_names([candidate.cluster for candidate in ctx.everywhere])
        raise NotFound(f"There is no cluster `{cluster}` that you may see.", hint=f"There are {cluster_list}.")
    required_command = ctx.registry.find(command)
    permission = ctx.permissions.permission_for(required_command, place) if required_command else None
    if permission is None or not permission.allowed:
        hint = permission.hint if permission else ""
        raise Forbidden(f"You may not read {place}.", refused_by=RefusedBy.POLICY, hint=hint, at=(cluster, namespace))
    return place, reader
