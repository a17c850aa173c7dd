"""`apply`: create and change objects from YAML, by server-side apply."""

import asyncio
from typing import Annotated

from bot.core.args import ChangeArgs, Opt, PlaceArgs
from bot.core.command import Context, action, create, delete_, get, list_, patch
from bot.core.command_words import Keywords
from bot.core.errors import NotFound, UsageError
from bot.core.manifests.apply import plan_apply, propose_partial_apply
from bot.core.manifests.kinds import APPLIED_KINDS
from bot.core.manifests.reader import read_contents
from bot.core.manifests.undo import plan_undo
from bot.core.plan import Plan, Risk
from bot.core.reply import MANIFESTS_FORM, NO_MANIFESTS, Button, Buttons, Reply, Style, Text, Tone
from bot.core.rights import FOLLOW


class ApplyArgs(ChangeArgs, PlaceArgs):
    """Create and change objects from YAML."""

    filename: Annotated[
        str, Opt("-f", help="in the console: a file, or - for standard input", metavar="file", in_form=False)
    ] = ""
    server_side: Annotated[bool, Opt(help="as with kubectl; every apply is server-side", in_form=False)] = False
    force_conflicts: Annotated[bool, Opt(help="overwrite fields that other tools have set")] = False
    skip_unsupported: Annotated[bool, Opt(help="leave out the kinds of objects that I do not apply")] = False
    draft: Annotated[
        str, Opt(help="the YAML that was sent, by its id; the form sets it", metavar="id", in_form=False)
    ] = ""
    undo: Annotated[
        str,
        Opt(
            help="take this apply back; its Undo button sets it",
            metavar="id",
            excludes=("draft", "filename", "force_conflicts", "skip_unsupported"),
            in_form=False,
        ),
    ] = ""
    only: Annotated[str, Opt(help="with --undo: only this object", metavar="what", in_form=False)] = ""
    delete: Annotated[bool, Opt(help="with --undo: agree to delete the objects that it created", in_form=False)] = False


@action(
    "apply",
    risk=Risk.CHANGE,
    needs=(
        *FOLLOW,
        *(verb(kind.full_name) for kind in APPLIED_KINDS for verb in (get, create, patch, delete_)),
        list_("horizontalpodautoscalers.autoscaling"),
    ),
    examples=("apply", "apply to prod", "apply -f myapp.yaml -n shop"),
    plan_undo=plan_undo,
    group="Objects",
    keywords=(Keywords("", (("yaml manifest", "apply deploy upload paste"),), rank=100),),
)
async def apply(ctx: Context, args: ApplyArgs) -> Plan | Reply:
    flags = f"{' --force-conflicts' * args.force_conflicts}{' --skip-unsupported' * args.skip_unsupported}"
    if args.undo:
        return await plan_undo(ctx, await ctx.ledger.get_action(args.undo), args.only.lower(), delete=args.delete)
    if args.only or args.delete:
        raise UsageError("`--only` and `--delete` work only with `--undo`.", hint="`delete` deletes one object.")
    if not args.draft:
        line = f"apply{flags} {ctx.at()}"
        form = Button("Enter YAML", line, Style.PRIMARY, form=MANIFESTS_FORM, draft=NO_MANIFESTS)
        instructions = Text(
            "Use the form, or mention me with `apply` and attach the file. In the console: `apply -f FILE`."
        )
        return Reply("Send the YAML to apply.", Tone.WAIT, (instructions, Buttons((form,))))
    stored = await ctx.ledger.get_button(args.draft)
    if stored.draft is None or stored.only != ctx.actor.id:
        raise NotFound("Only the person who sent this YAML can apply it.", hint=f"Send it with `{ctx.prefix} apply`.")
    contents = await asyncio.to_thread(read_contents, stored.draft.text)
    line = f"apply --draft {args.draft}{flags} {ctx.at()}"
    if contents.skipped and not args.skip_unsupported:
        return propose_partial_apply(contents, f"{line} --skip-unsupported")
    return await plan_apply(ctx, contents, line, force=args.force_conflicts)
