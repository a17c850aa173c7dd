"""`whoami`: who a person is here, and their identity on each cluster."""

from typing import assert_never

from bot.core.args import Args
from bot.core.command import Action, Context, query
from bot.core.command_words import Keywords
from bot.core.people import Identity, Impersonated, KubeconfigUser
from bot.core.plan import Place
from bot.core.reply import Note, Reply, Table, fields


class WhoamiArgs(Args):
    """Show who you are here, your roles, and your Kubernetes user on each cluster."""


@query(
    "whoami",
    examples=("whoami",),
    open_to_all=True,
    group="Access",
    synonyms=("who am i", "my roles", "my rights", "my permissions"),
    keywords=(Keywords("", ("role identity",), rank=1150),),
)
async def whoami(ctx: Context, args: WhoamiArgs) -> Reply:
    roles = "\n".join(f"{role}: {scope}" for role, scope in ctx.permissions.roles())
    detail_fields = fields(
        [("You", f"@{ctx.actor.name} ({ctx.actor.id})"), ("Policy", ctx.permissions.policy_name), ("Roles", roles)]
    )
    rows = tuple(
        (cluster, *_describe_identity(identity), _describe_change_rights(ctx, cluster))
        for cluster, identity in ctx.identities
    )
    if not rows:
        return Reply(
            f"You are @{ctx.actor.name}, and may see no cluster.", parts=(detail_fields,), place=ctx.place.cluster
        )
    return Reply(
        f"You are @{ctx.actor.name}.",
        parts=(
            detail_fields,
            Table(("Cluster", "As user", "With groups", "You may change"), rows),
            Note("The cluster's own rights count as well: the narrower of the two decides. `can deploy` explains."),
        ),
        place=", ".join(cluster for cluster, _ in ctx.identities),
    )


def _describe_identity(identity: Identity) -> tuple[str, str]:
    match identity:
        case Impersonated():
            on_behalf_of = [value for values in identity.extra.values() for value in values]
            user = f"{identity.user}, for {', '.join(on_behalf_of)}" if on_behalf_of else identity.user
            return user, ", ".join(identity.groups) or "none"
        case KubeconfigUser():
            return str(identity), "as the cluster knows them"
        case _:
            assert_never(identity)


def _describe_change_rights(ctx: Context, cluster: str) -> str:
    """List the changing commands granted anywhere on a cluster, with the conditional ones listed separately."""
    actions = [command for command in ctx.registry if isinstance(command, Action)]
    permissions = [(command.name, ctx.permissions.permission_for(command, Place(cluster, ""))) for command in actions]
    unconditional = ", ".join(name for name, permission in permissions if permission.allowed and not permission.words)
    conditional = ", ".join(name for name, permission in permissions if permission.allowed and permission.words)
    return (
        "; ".join(words for words in (unconditional, f"on conditions: {conditional}" if conditional else "") if words)
        or "nothing"
    )
