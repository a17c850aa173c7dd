"""`config edit`: the text of a ConfigMap's file in a form, saved as `config set` saves a setting."""

import asyncio
from collections.abc import Sequence
from typing import Annotated, Final

from bot.core.args import Arg, ChangeArgs, Opt
from bot.core.command import Context, action, get, list_, patch
from bot.core.command_words import CONFIG_WORDS, Keywords
from bot.core.config.changes.copying import find_free_name
from bot.core.config.changes.edit_form import build_form_button, read_draft, resolve_draft
from bot.core.config.changes.lookup import ConfigArgs, report_unknown_setting, resolve_config_maps
from bot.core.config.changes.planning import plan_config_change, plan_config_undo
from bot.core.config.maps.config_map import ConfigMap, find_settings
from bot.core.errors import Refused
from bot.core.plan import Plan, Risk
from bot.core.reply import Button, Buttons, Note, Part, Reply, Tone
from bot.core.rights import CHANGE_PODS
from bot.core.text.suggest import join_names
from bot.core.text.tokenizer import quote

_MAX_BUTTONS: Final = 10
_IMMUTABLE: Final = "{} is immutable: Kubernetes does not allow changes to it."
_COPY_HINT: Final = "A copy under a new name can have another text, and its workloads are pointed to it."


class ConfigEditArgs(ChangeArgs, ConfigArgs):
    """Edit a file of a ConfigMap in a form, and restart what needs it."""

    name: Annotated[str | None, Arg(help="a file, a key, or a property in the file", metavar="file")] = None
    draft: Annotated[
        str, Opt(help="the text that a form returned, by its id; the form sets it", metavar="id", in_form=False)
    ] = ""
    no_restart: Annotated[bool, Opt(help="leave the workloads that read it as they are")] = False


@action(
    "config edit",
    risk=Risk.CHANGE,
    needs=(
        *CHANGE_PODS,
        get("configmaps"),
        list_("configmaps"),
        patch("configmaps"),
    ),
    examples=("config edit myapp", "config edit myapp-config nginx.conf"),
    plan_undo=plan_config_undo,
    group="Settings",
    keywords=(Keywords("{app} [{property}]", ("edit", (CONFIG_WORDS, "edit change update modify")), rank=260),),
)
async def config_edit(ctx: Context, args: ConfigEditArgs) -> Plan | Reply:
    """Offer a form for each file; with what a form returned, plan the change."""
    name_argument = f" {quote(args.name)}" if args.name else ""
    config_maps = await resolve_config_maps(ctx, args.app, lambda name: f"config edit {name}{name_argument} {ctx.at()}")
    if args.draft:
        return await _plan_save(
            ctx,
            args,
            next((config_map for config_map in config_maps if config_map.name == args.app.name), config_maps[0]),
        )
    texts = await asyncio.to_thread(_list_editable_texts, config_maps, args.name)
    if args.name and not texts:
        raise report_unknown_setting(ctx, config_maps, args.name, f"config edit {args.app} {{}} {ctx.at()}")
    if not texts:
        raise Refused(
            f"{join_names([config_map.name for config_map in config_maps])} holds no text.",
            hint="`config set` adds a setting.",
        )
    return await _offer_edit_forms(ctx, args, texts)


async def _plan_save(ctx: Context, args: ConfigEditArgs, config_map: ConfigMap) -> Plan | Reply:
    draft = await read_draft(ctx, args.draft)
    if config_map.immutable:
        name = await find_free_name(ctx, config_map.name)
        copy = Button(f"Copy it as {name}", f"config copy {config_map.name} {name} --draft {args.draft} {ctx.at()}")
        return Reply(_IMMUTABLE.format(config_map.name), Tone.WARN, (Note(_COPY_HINT), Buttons((copy,))))
    text = await resolve_draft(config_map, draft, _build_line(ctx, args, config_map, draft.name))
    match text:
        case None:
            return Plan(f"{draft.name} in {config_map.name} already has this text", (), Risk.CHANGE)
        case Reply():
            return text
    return await plan_config_change(
        ctx,
        (text,),
        f"Edit {draft.name} in {config_map.name}",
        f"with the edited {draft.name}",
        restart=not args.no_restart,
    )


async def _offer_edit_forms(ctx: Context, args: ConfigEditArgs, texts: Sequence[tuple[ConfigMap, str]]) -> Reply:
    """Return a button with a form for each text; that of an immutable ConfigMap edits a copy."""
    immutable = {config_map.name: config_map for config_map, _ in texts if config_map.immutable}
    copies = {name: await find_free_name(ctx, name) for name in immutable}
    buttons: list[Button] = []
    notes: list[Part] = [Note(f"{_IMMUTABLE.format(name)} {_COPY_HINT}") for name in immutable]
    for config_map, key in texts[:_MAX_BUTTONS]:
        copy = copies.get(config_map.name)
        label = f"Edit {key} in a copy, {copy}" if copy else f"Edit {key}"
        line = f"config copy {config_map.name} {copy} {ctx.at()}" if copy else _build_line(ctx, args, config_map, key)
        try:
            buttons.append(await asyncio.to_thread(build_form_button, config_map, key, line, label))
        except Refused as error:
            notes.append(Note(f"{error.message} {error.hint}", Tone.WARN))
    if len(texts) > _MAX_BUTTONS:
        notes.append(Note(f"{len(texts) - _MAX_BUTTONS} more: `{ctx.prefix} config edit {args.app} name`."))
    names = join_names(list(dict.fromkeys(config_map.name for config_map, _ in texts)))
    if not buttons:
        return Reply(f"Nothing in {names} can be edited in a form.", Tone.WARN, tuple(notes))
    [first, *more] = buttons
    headline = f"Which text of {names} do you want to edit?" if more else f"{texts[0][1]} of {names} is ready to edit."
    return Reply(headline, parts=(*notes, Buttons((first, *more))))


def _list_editable_texts(config_maps: Sequence[ConfigMap], name: str | None) -> list[tuple[ConfigMap, str]]:
    """Return the texts that are meant: all, those with several lines first, or those that hold a setting."""
    if name is None:
        texts = [(config_map, key) for config_map in config_maps for key in config_map.data]
        return sorted(texts, key=lambda text: "\n" not in text[0].data[text[1]])
    matches = [(setting.config_map, setting.file or setting.key) for setting in find_settings(config_maps, name)]
    return [
        (config_map, key)
        for index, (config_map, key) in enumerate(matches)
        if key in config_map.data and (config_map, key) not in matches[:index]
    ]


def _build_line(ctx: Context, args: ConfigEditArgs, config_map: ConfigMap, key: str) -> str:
    restart_option = " --no-restart" if args.no_restart else ""
    return f"config edit {config_map.name} {quote(key)}{restart_option} {ctx.at()}"
