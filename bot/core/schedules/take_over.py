"""A subscription belongs to its channel: when its owner may no longer read it, the channel is asked to take it over."""

from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.reply import Button, Buttons, Reply, Text, Tone


def describe_lost_access(owner: Actor, *places: Place) -> str:
    """Return why a subscription is paused, for a whole channel to read. What became of the owner is not its concern."""
    return f"@{owner.name} set this up and can no longer read all of {' and '.join(map(str, places))}."


def build_take_over_reply(subscription: str, reason: str, place: Place, line: str) -> Reply:
    """Tell a channel that it no longer gets `subscription`. `line` sets it up again, as the person who runs it."""
    text = Text(f"{reason} Anyone who may read it can take over: it then goes on as before, with their rights.")
    parts = (text, Buttons((Button("Take over", line),)))
    return Reply(f"This channel no longer gets {subscription}.", Tone.WARN, parts, str(place))
