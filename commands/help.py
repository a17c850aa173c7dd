"""`help`: the commands, or one of them, in the words of the commands themselves."""

from typing import Annotated

from bot.core.args import Arg, Args
from bot.core.command import Context, query
from bot.core.command_words import Keywords
from bot.core.parsing.help import build_command_help, build_first_page, build_group_page, build_overview
from bot.core.reply import Reply


class HelpArgs(Args):
    """Show the daily commands, those of a task or all of them, or explain one."""

    command: Annotated[
        tuple[str, ...], Arg(help="a command such as deploy, a task such as release, or all", metavar="command")
    ] = ()


@query(
    "help",
    examples=("help", "help all", "help deploy", "help rollout undo", "help release"),
    aliases=("?",),
    open_to_all=True,
    group="Access",
    synonyms=("list commands", "show commands", "commands", "what can you do", "what do you do", "man", "halp"),
    keywords=(
        Keywords("cancel", (("drain", "stop cancel abort"),), rank=330),
        Keywords("", ("help command", ("bot", "can do")), rank=1210),
    ),
)
async def explain(ctx: Context, args: HelpArgs) -> Reply:
    name = " ".join(args.command)
    may_use = ctx.permissions.may_use
    if name.lower() == "all":
        return build_overview(ctx.registry, ctx.prefix, may_use)
    if not name:
        return build_first_page(ctx.registry, ctx.prefix, may_use, ctx.permissions.owner_phrase)
    is_command = ctx.registry.find(name.lower()) is not None
    if not is_command and (page := build_group_page(ctx.registry, name, ctx.prefix, may_use)):
        return page
    return build_command_help(ctx.registry, name, ctx.prefix)
