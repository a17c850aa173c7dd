"""An answer that covers only a part of what was asked says so, and is not green."""

from dataclasses import replace

from bot.core.args import Args, WidePlaceArgs
from bot.core.cluster import Reach
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.plan import Place
from bot.core.reply import Buttons, Note, Reply, Tone


def mark_partial(reply: Reply, args: Args, place: Place, reach: Reach) -> Reply:
    """Name the namespaces that an answer about a whole cluster is limited to, and take the green from a part."""
    if isinstance(args, WidePlaceArgs) and not place.namespace and "*" not in reach.patterns:
        limit = f"Of the namespaces of {place.cluster}, your roles cover only {', '.join(reach.patterns)}."
        first_buttons = next((at for at, part in enumerate(reply.parts) if isinstance(part, Buttons)), len(reply.parts))
        note = Note(f"{'' if _is_partial(reply) else f'{NOT_EVERYTHING} '}{limit}", Tone.WARN)
        reply = replace(reply, parts=(*reply.parts[:first_buttons], note, *reply.parts[first_buttons:]))
    return replace(reply, tone=Tone.PLAIN) if reply.tone is Tone.GOOD and _is_partial(reply) else reply


def _is_partial(reply: Reply) -> bool:
    return any(isinstance(part, Note) and part.text.startswith(NOT_EVERYTHING) for part in reply.parts)
