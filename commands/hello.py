"""`hello`: what the bot does, and what this person may do with it here."""

from typing import Final

from bot.core.args import Args
from bot.core.command import Action, Context, query
from bot.core.plan import Place
from bot.core.reply import Button, Buttons, Note, Reply, Tone, fields

_SAMPLE_COMMAND: Final = "deploy"  # who may deploy may nearly always do the rest


class HelloArgs(Args):
    """Say what I can do for you here."""


@query("hello", examples=("hello",), aliases=("hi", "hey"), open_to_all=True, group="Access")
async def hello(ctx: Context, args: HelloArgs) -> Reply:
    clusters = [cluster for cluster, _ in ctx.identities]
    greeting = f"Hello @{ctx.actor.name}. I show what runs on Kubernetes, and I change it for you."
    if not clusters:
        note = Note(f"You may not see any cluster yet. {ctx.permissions.owner_phrase} can give you a role.", Tone.WARN)
        return Reply(greeting, parts=(note, Buttons((Button("Who am I here?", "whoami"), Button("Commands", "help")))))
    detail_fields = fields(
        (("You may look at", ", ".join(clusters)), ("You may change", _describe_deploy_rights(ctx, clusters)))
    )
    place_hint = f", and `in {clusters[-1]}` for another place" if len(clusters) > 1 else ""
    usage_note = Note(f"Say what you want: `status`, `logs`, `restart` or `undo` with the name of an app{place_hint}.")
    place_options = f" {ctx.at()}" if ctx.place.namespace else ""
    buttons = (
        Button("What runs here?", f"apps{place_options}"),
        Button("Is anything broken?", f"digest{place_options}"),
        Button("Commands", "help"),
    )
    return Reply(greeting, parts=(detail_fields, usage_note, Buttons(buttons)))


def _describe_deploy_rights(ctx: Context, clusters: list[str]) -> str:
    """Describe where the person may deploy: `dev, and prod once @bob agrees`."""
    deploy = ctx.registry.find(_SAMPLE_COMMAND)
    if not isinstance(deploy, Action):
        return ""
    permissions = [(cluster, ctx.permissions.permission_for(deploy, Place(cluster, ""))) for cluster in clusters]
    terms = [(cluster, permission.words.partition(";")[0]) for cluster, permission in permissions if permission.allowed]
    return ", ".join(f"{cluster} ({term})" if term else cluster for cluster, term in terms) or "nothing"
