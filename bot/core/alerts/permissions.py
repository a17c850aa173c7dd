"""Whether a person may read the alerts of a place: all that the observer sees there."""

from bot.core.command import Context
from bot.core.digests.subscriptions import check_readable, to_policy_place
from bot.core.errors import Forbidden, RefusedBy
from bot.core.plan import Place


def may_read_all(ctx: Context, place: Place) -> bool:
    """Tell whether the policy lets this person read all of a place."""
    command = ctx.registry.find("digest")
    return command is not None and ctx.permissions.permission_for(command, to_policy_place(place)).allowed


async def check_all_readable(ctx: Context, place: Place) -> None:
    """Raise Forbidden where the policy or the cluster lets this person read only a part of a place."""
    if not may_read_all(ctx, place):
        hint = "" if place.namespace else "Name a namespace: `in shop`."
        message = f"Alerts cover all of {place}, and the policy lets you read only a part of it."
        raise Forbidden(message, refused_by=RefusedBy.POLICY, hint=hint, at=(place.cluster, place.namespace))
    await check_readable(ctx.reader, place)
