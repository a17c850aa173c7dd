"""Say in an answer about all clusters that the reader's roles cover only a part of some."""

from bot.core.command import Command, Context
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.plan import Place
from bot.core.reply import Note, Tone


def note_limited_clusters(ctx: Context, command: Command) -> tuple[Note, ...]:
    """Name the clusters on which this person may run the command in only some namespaces."""
    clusters = [reader.cluster for reader in ctx.everywhere]
    limited = [name for name in clusters if not ctx.permissions.permission_for(command, Place(name, "*")).allowed]
    note = Note(f"{NOT_EVERYTHING} Your roles cover only some namespaces of {' and '.join(limited)}.", Tone.WARN)
    return (note,) if limited else ()
