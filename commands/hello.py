"""`hello`: what the bot does, and what this person may do with it here."""

from typing import Final

from bot.core.args import Args
from bot.core.command import Action, Context, query
from bot.core.plan import Place
from bot.core.reply import Button, Buttons, Note, Reply, Tone, fields

_CHANGE: Final = "deploy"  # who may deploy may nearly always do the rest


class HelloArgs(Args):
    """Say what I can do for you here."""


@query("hello", examples=("hello",), aliases=("hi", "hey"), open_to_all=True, group="Explain")
async def hello(ctx: Context, args: HelloArgs) -> Reply:
    clusters = [cluster for cluster, _ in ctx.identities]
    greeting = f"Hello @{ctx.actor.name}. I show what runs on Kubernetes, and I change it for you."
    if not clusters:
        note = Note("You may not see any cluster yet. The owner of the policy can give you a role.", Tone.WARN)
        return Reply(greeting, parts=(note, Buttons((Button("Who am I here?", "whoami"), Button("Commands", "help")))))
    facts = fields((("You may look at", ", ".join(clusters)), ("You may change", _changes(ctx, clusters))))
    there = f", and `in {clusters[-1]}` for another place" if len(clusters) > 1 else ""
    how = Note(f"Say what you want: `status`, `logs`, `restart` or `undo` with the name of an app{there}.")
    at = f" {ctx.at()}" if ctx.place.namespace else ""
    buttons = (
        Button("What runs here?", f"apps{at}"),
        Button("Is anything broken?", f"digest{at}"),
        Button("All commands", "help"),
    )
    return Reply(greeting, parts=(facts, how, Buttons(buttons)))


def _changes(ctx: Context, clusters: list[str]) -> str:
    """Describe where the person may deploy: `dev, and prod once @bob agrees`."""
    deploy = ctx.registry.find(_CHANGE)
    if not isinstance(deploy, Action):
        return ""
    rulings = [(cluster, ctx.permissions.ruling(deploy, Place(cluster, ""))) for cluster in clusters]
    terms = [(cluster, ruling.words.partition(";")[0]) for cluster, ruling in rulings if ruling.allowed]
    return ", ".join(f"{cluster} ({term})" if term else cluster for cluster, term in terms) or "nothing"
