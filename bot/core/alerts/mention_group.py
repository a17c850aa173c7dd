"""Find the policy group that a person means with `--mention`."""

from bot.core.command import Context
from bot.core.errors import UsageError
from bot.core.text.suggest import find_nearest, format_did_you_mean


async def resolve_group(ctx: Context, typed: str) -> str:
    """Return the policy's name of a group, "" for "". Raises UsageError if the policy has no such group.

    A group that was picked in Slack arrives as `@handle` or `@subteam^ID`, and the policy may call it something else.
    """
    group = typed if not typed or typed in ctx.permissions.groups else await _find_group(ctx, typed)
    if ctx.permissions.is_whole_workspace(group):
        message = f"`{group}` is the whole workspace, which alerts do not notify."
        raise UsageError(message, hint="Name a smaller group.", field="mention")
    return group


async def _find_group(ctx: Context, typed: str) -> str:
    name = typed.removeprefix("@").removeprefix("subteam^")
    by_lower_name = {group.lower(): group for group in ctx.permissions.groups}
    group = (
        by_lower_name.get(name.lower())
        or ctx.permissions.find_group_name(name)
        or ctx.permissions.find_group_name(await ctx.services.workspace.find_group_id(name))
    )
    if not group:
        near = format_did_you_mean(find_nearest(name, ctx.permissions.groups))
        hint = "" if near else "An owner of the policy can add it under `groups`."
        raise UsageError(f"The policy has no group `{name}`. {near}".strip(), hint=hint, field="mention")
    return group
