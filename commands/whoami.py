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
    group="Explain",
    synonyms=("who am i", "my roles", "my rights", "my permissions"),
    keywords=(Keywords("", ("role identity",), rank=1150),),
)
async def whoami(ctx: Context, args: WhoamiArgs) -> Reply:
    roles = "\n".join(f"{role}: {where}" for role, where in ctx.permissions.roles())
    facts = fields(
        [("You", f"@{ctx.actor.name} ({ctx.actor.id})"), ("Policy", ctx.permissions.policy_name), ("Roles", roles)]
    )
    rows = tuple((cluster, *_words(identity), _changes(ctx, cluster)) for cluster, identity in ctx.identities)
    if not rows:
        return Reply(f"You are @{ctx.actor.name}, and may see no cluster.", parts=(facts,), place=ctx.place.cluster)
    return Reply(
        f"You are @{ctx.actor.name}.",
        parts=(
            facts,
            Table(("Cluster", "As user", "With groups", "You may change"), rows),
            Note("The cluster's own rights count as well: the narrower of the two decides. `can deploy` explains."),
        ),
        place=", ".join(cluster for cluster, _ in ctx.identities),
    )


def _words(identity: Identity) -> tuple[str, str]:
    match identity:
        case Impersonated():
            spoken_for = [value for values in identity.extra.values() for value in values]
            user = f"{identity.user}, for {', '.join(spoken_for)}" if spoken_for else identity.user
            return user, ", ".join(identity.groups) or "none"
        case KubeconfigUser():
            return str(identity), "as the cluster knows them"
        case _:
            assert_never(identity)


def _changes(ctx: Context, cluster: str) -> str:
    """List the changing commands granted anywhere on a cluster, with the conditional ones listed separately."""
    actions = [command for command in ctx.registry if isinstance(command, Action)]
    rulings = [(command.name, ctx.permissions.ruling(command, Place(cluster, ""))) for command in actions]
    free = ", ".join(name for name, ruling in rulings if ruling.allowed and not ruling.words)
    bound = ", ".join(name for name, ruling in rulings if ruling.allowed and ruling.words)
    return "; ".join(words for words in (free, f"on conditions: {bound}" if bound else "") if words) or "nothing"
