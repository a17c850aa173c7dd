"""`help`: the commands, or one of them, in the words of the commands themselves."""

from typing import Annotated

from bot.core.args import Arg, Args
from bot.core.command import Context, query
from bot.core.command_words import Keywords
from bot.core.parsing.help import build_command_help, build_overview
from bot.core.reply import Reply


class HelpArgs(Args):
    """List the commands, or explain one."""

    command: Annotated[tuple[str, ...], Arg(help="a command, such as deploy or rollout undo", metavar="command")] = ()


@query(
    "help",
    examples=("help", "help deploy", "help rollout undo"),
    aliases=("?",),
    open_to_all=True,
    group="Explain",
    synonyms=("list commands", "show commands", "commands", "what can you do", "what do you do", "man", "halp"),
    keywords=(
        Keywords("cancel", (("drain", "stop cancel abort"),), rank=330),
        Keywords("", ("help command", ("bot", "can do")), rank=1210),
    ),
)
async def explain(ctx: Context, args: HelpArgs) -> Reply:
    if not args.command:
        return build_overview(ctx.registry, ctx.prefix)
    return build_command_help(ctx.registry, " ".join(args.command), ctx.prefix)
