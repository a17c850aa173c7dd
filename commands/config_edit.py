"""`config edit`: the text of a ConfigMap's file in a form, saved as `config set` saves a setting."""

import asyncio
from collections.abc import Sequence
from typing import Annotated, Final

from bot.core.args import Arg, ChangeArgs, Opt
from bot.core.command import Context, action, get, list_, patch
from bot.core.command_words import CONFIG_WORDS, Keywords
from bot.core.config_maps.config_map import ConfigMap, settings
from bot.core.errors import Refused
from bot.core.plan import Plan, Risk
from bot.core.reply import Button, Buttons, Note, Part, Reply, Tone
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts.config_change import change_config, take_back
from bot.core.rollouts.config_copy import free_name
from bot.core.rollouts.config_edit import form_button, new_text, read_draft
from bot.core.rollouts.config_lookup import ConfigArgs, config_maps_meant, unknown_setting
from bot.core.text.suggest import listed
from bot.core.text.tokenizer import quote

_MOST_BUTTONS: Final = 10
_IMMUTABLE: Final = "{} is immutable: Kubernetes does not allow changes to it."
_COPY: Final = "A copy under a new name can have another text, and its workloads are pointed to it."


class ConfigEditArgs(ChangeArgs, ConfigArgs):
    """Edit a file of a ConfigMap in a form, and restart what needs it."""

    name: Annotated[str | None, Arg(help="a file, a key, or a property in the file", metavar="file")] = None
    draft: Annotated[str, Opt(help="the text that a form returned, by its id; the form sets it", metavar="id")] = ""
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
    take_back=take_back,
    keywords=(Keywords("{app} [{property}]", ("edit", (CONFIG_WORDS, "edit change update modify")), rank=260),),
)
async def config_edit(ctx: Context, args: ConfigEditArgs) -> Plan | Reply:
    """Offer a form for each file; with what a form returned, plan the change."""
    wanted = f" {quote(args.name)}" if args.name else ""
    found = await config_maps_meant(ctx, args.app, lambda name: f"config edit {name}{wanted} {ctx.at()}")
    if args.draft:
        return await _save(ctx, args, next((one for one in found if one.name == args.app.name), found[0]))
    texts = await asyncio.to_thread(_texts, found, args.name)
    if args.name and not texts:
        raise unknown_setting(ctx, found, args.name, f"config edit {args.app} {{}} {ctx.at()}")
    if not texts:
        raise Refused(f"{listed([one.name for one in found])} holds no text.", hint="`config set` adds a setting.")
    return await _forms(ctx, args, texts)


async def _save(ctx: Context, args: ConfigEditArgs, config_map: ConfigMap) -> Plan | Reply:
    draft = await read_draft(ctx, args.draft)
    if config_map.immutable:
        name = await free_name(ctx, config_map.name)
        copy = Button(f"Copy it as {name}", f"config copy {config_map.name} {name} --draft {args.draft} {ctx.at()}")
        return Reply(_IMMUTABLE.format(config_map.name), Tone.WARN, (Note(_COPY), Buttons((copy,))))
    text = await new_text(config_map, draft, _line(ctx, args, config_map, draft.name))
    match text:
        case None:
            return Plan(f"{draft.name} in {config_map.name} already has this text", (), Risk.CHANGE)
        case Reply():
            return text
    return await change_config(
        ctx,
        (text,),
        f"Edit {draft.name} in {config_map.name}",
        f"with the edited {draft.name}",
        restart=not args.no_restart,
    )


async def _forms(ctx: Context, args: ConfigEditArgs, texts: Sequence[tuple[ConfigMap, str]]) -> Reply:
    """Return a button with a form for each text; that of an immutable ConfigMap edits a copy."""
    fixed = {one.name: one for one, _ in texts if one.immutable}
    copies = {name: await free_name(ctx, name) for name in fixed}
    buttons: list[Button] = []
    notes: list[Part] = [Note(f"{_IMMUTABLE.format(name)} {_COPY}") for name in fixed]
    for config_map, key in texts[:_MOST_BUTTONS]:
        copy = copies.get(config_map.name)
        label = f"Edit {key} in a copy, {copy}" if copy else f"Edit {key}"
        line = f"config copy {config_map.name} {copy} {ctx.at()}" if copy else _line(ctx, args, config_map, key)
        try:
            buttons.append(await asyncio.to_thread(form_button, config_map, key, line, label))
        except Refused as error:
            notes.append(Note(f"{error.message} {error.hint}", Tone.WARN))
    if len(texts) > _MOST_BUTTONS:
        notes.append(Note(f"{len(texts) - _MOST_BUTTONS} more: `{ctx.prefix} config edit {args.app} name`."))
    names = listed(list(dict.fromkeys(config_map.name for config_map, _ in texts)))
    if not buttons:
        return Reply(f"Nothing in {names} can be edited in a form.", Tone.WARN, tuple(notes))
    [first, *more] = buttons
    headline = f"Which text of {names} do you want to edit?" if more else f"{texts[0][1]} of {names} is ready to edit."
    return Reply(headline, parts=(*notes, Buttons((first, *more))))


def _texts(found: Sequence[ConfigMap], name: str | None) -> list[tuple[ConfigMap, str]]:
    """Return the texts that are meant: all, those with several lines first, or those that hold a setting."""
    if name is None:
        texts = [(one, key) for one in found for key in one.data]
        return sorted(texts, key=lambda text: "\n" not in text[0].data[text[1]])
    meant = [(one.config_map, one.file or one.key) for one in settings(found, name)]
    return [(one, key) for at, (one, key) in enumerate(meant) if key in one.data and (one, key) not in meant[:at]]


def _line(ctx: Context, args: ConfigEditArgs, config_map: ConfigMap, key: str) -> str:
    stay = " --no-restart" if args.no_restart else ""
    return f"config edit {config_map.name} {quote(key)}{stay} {ctx.at()}"
