"""An answer that covers only a part of what was asked says so, and is not green."""

from dataclasses import replace

from bot.core.args import Args, WidePlaceArgs
from bot.core.cluster import NamespaceScope
from bot.core.command import Context, Query
from bot.core.errors import NotFound
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.plan import Place
from bot.core.reply import Buttons, Note, Reply, Tone
from bot.core.unread import RefusedReads, collect_unread


async def run_query(query: Query, context: Context, args: Args, visible_namespaces: NamespaceScope) -> Reply:
    """Return a query's answer with what it could not read. What it did not find may be there, so that is said too."""
    with collect_unread() as unread:
        try:
            reply = await query.run(context, args)
        except NotFound as error:
            if unread.refused:
                error.hint = f"{NOT_EVERYTHING} {unread.describe()} {error.hint}".strip()
            raise
    return mark_partial(reply, args, context.place, visible_namespaces, unread)


def mark_partial(
    reply: Reply, args: Args, place: Place, visible_namespaces: NamespaceScope, unread: RefusedReads
) -> Reply:
    """Name what the policy and the cluster's RBAC left out of an answer, and take the green from a part."""
    limits = [unread.describe()] if unread.refused else []
    if isinstance(args, WidePlaceArgs) and not place.namespace and "*" not in visible_namespaces.patterns:
        limits.append(
            f"Of the namespaces of {place.cluster}, your roles cover only {', '.join(visible_namespaces.patterns)}."
        )
    if limits:
        first_buttons = next(
            (index for index, part in enumerate(reply.parts) if isinstance(part, Buttons)), len(reply.parts)
        )
        note = Note(" ".join(limits if _is_partial(reply) else (NOT_EVERYTHING, *limits)), Tone.WARN)
        reply = replace(reply, parts=(*reply.parts[:first_buttons], note, *reply.parts[first_buttons:]))
    return replace(reply, tone=Tone.PLAIN) if reply.tone is Tone.GOOD and _is_partial(reply) else reply


def _is_partial(reply: Reply) -> bool:
    return any(isinstance(part, Note) and part.text.startswith(NOT_EVERYTHING) for part in reply.parts)
