"""Blocks as a page that looks much as Slack shows them, and as pictures: those of the manual.

`PYTHONPATH=tests python -m scripts.slack_preview [NAME…]` redraws them with Chromium: all, or those with these names.
A reading of the Block Kit reference of its own, made beside the renderer and not with it: what it does not know is an
error.
"""

import asyncio
import html
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from types import SimpleNamespace
from typing import Final, TypeAlias

from rigs.bots.chat import Bot
from rigs.samples.digests import build_app_down_report, build_week_report, render_digest_text
from rigs.samples.incidents import make_open_and_resolved_replies
from rigs.slack.samples import CARD, FAILED, PODS, PROGRESS, ROLLOUT_REPLY

from bot.cli.chat import open_demo_bot
from bot.core.policy.directory import PolicyDirectory
from bot.core.reply import COMMAND_FORM
from bot.demo.controllers.delays import FAST
from bot.demo.policy import build_demo_policy
from bot.runtime.wiring import SystemClock, load_registry
from bot.settings import Settings
from bot.slack.home_tab import HomeTab
from bot.slack.render.command_form import build_command_modal
from bot.slack.render.render import render

Value: TypeAlias = object
Block: TypeAlias = Mapping[str, Value]

PICTURES: Final = {
    "approval": lambda: (CARD,),
    "rollout": lambda: (PROGRESS, ROLLOUT_REPLY),
    "stuck": lambda: (FAILED,),
    "pods": lambda: (PODS,),
    "digest": lambda: (render_digest_text(build_app_down_report()),),
    "alert": make_open_and_resolved_replies,
    "digest-of-a-week": lambda: (render_digest_text(build_week_report()),),
}
REPLIES: Final = {"help": "help", "nearest": "give search more memory"}
"""What alice types in the demo for a picture of the reply, at both widths."""
FORMS: Final = {"form-deploy": "deploy myapp", "form-scale": "scale myapp", "form-env": "env set myapp on prod"}
"""The same for a picture of the form that the reply offers."""
DESKTOP: Final = 740
MODAL: Final = 520
PHONE: Final = 390
_EMOJI: Final = {"white_check_mark": "✅", "x": "❌", "warning": "⚠️", "hourglass_flowing_sand": "⏳"}
_NAMES: Final = {"U01ALICE": "@alice", "U02BOB": "@bob", "S0SRE1234": "@sre"}
_HEIGHT: Final = re.compile(r"<title>(\d+)</title>")
_STYLE: Final = Path(__file__).with_suffix(".css")


def render_messages(messages: Iterable[Sequence[Block]]) -> str:
    """The markup of messages, as the channel would show them one below the other."""
    return "".join(
        '<div class="message"><div class="face">⎈</div><div class="body"><span class="who">Steersman</span>'
        f'<span class="app">APP</span><span class="when">09:00</span>{"".join(map(_render_block, blocks))}</div></div>'
        for blocks in messages
    )


def render_view(view: Block) -> str:
    """The markup of a modal or a Home tab."""
    blocks = "".join(map(_render_block, _list_objects(view, "blocks")))
    if view["type"] == "home":
        return f'<div class="title">Steersman</div><div class="tabs"><b>Home</b> Messages About</div>{blocks}'
    close, submit = _read_text(view, "close"), _read_text(view, "submit")
    buttons = f'<span class="button">{close}</span><span class="button primary">{submit}</span>'
    return f'<div class="title">{_read_text(view, "title")}</div>{blocks}<div class="actions footer">{buttons}</div>'


def draw_picture(markup: str, to: Path, *, width: int = DESKTOP) -> None:
    """A PNG of some markup, as high as it is. Raises CalledProcessError where Chromium fails, TimeoutExpired."""
    style = f"{_STYLE.read_text()} html {{ width: {width}px }}"  # Chromium lays out no window under 500 pixels
    script = "document.title = document.body.scrollHeight"
    with tempfile.TemporaryDirectory() as folder:
        source = Path(folder) / "page.html"
        source.write_text(
            f'<!doctype html><meta charset="utf-8"><style>{style}</style>{markup}<script>{script}</script>'
        )
        window = [f"--user-data-dir={folder}/profile", f"--window-size={width},100"]
        height = _HEIGHT.search(_run_chromium(*window, "--dump-dom", source.as_uri()))
        if height is None:
            raise ValueError("Chromium did not say how high the page is")
        window[1] = f"--window-size={width},{height[1]}"
        _run_chromium(*window, f"--screenshot={to}", source.as_uri())


async def render_demo_screens() -> dict[str, str]:
    """The markup of the demo's replies, forms and Home tab, by the names of their pictures."""
    screens: dict[str, str] = {}
    directory = PolicyDirectory(build_demo_policy())
    async with open_demo_bot(Settings.model_construct(), FAST, directory) as demo:
        bot = Bot(demo.pipeline)
        for name, line in REPLIES.items():
            screens[name] = render_messages([render((await bot.says(line)).reply).blocks])
        for name, line in FORMS.items():
            button = next(button for button in (await bot.says(line)).reply.buttons() if button.form == COMMAND_FORM)
            form = demo.pipeline.forms.build_form(button, bot.channel)
            screens[name] = render_view(build_command_modal(form, "", menus_load=True))

        async def keep_home(_method: str, *, view: Block, **_: object) -> None:
            screens["home"] = render_view(view)

        await bot.says("deploy myapp v2 to prod")  # so that a request waits for bob
        api = SimpleNamespace(call=keep_home)
        home = HomeTab(
            api, directory, demo.store.ledger, lambda: directory.policy, load_registry(), SystemClock(), "/k8s"
        )
        await home.publish("bob")
    return screens


def _run_chromium(*arguments: str) -> str:
    quiet = ("--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update")
    command = ["chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-sync", "--hide-scrollbars", *quiet]
    return subprocess.run([*command, *arguments], check=True, capture_output=True, text=True, timeout=60).stdout


def _render_block(block: Block) -> str:
    match block.get("type"):
        case "rich_text":
            texts = "".join(_render_rich_text(each) for each in _list_objects(block, "elements"))
            return f'<div class="block">{texts}</div>'
        case "actions":
            buttons = "".join(_render_button(each) for each in _list_objects(block, "elements"))
            return f'<div class="block actions">{buttons}</div>'
        case "table" | "data_table":
            return f'<div class="block">{_render_table(block)}</div>'
        case "data_visualization":
            return f'<div class="block">{_render_chart(block)}</div>'
        case "divider":
            return "<hr>"
        case "section":
            return f'<div class="block">{_read_text(block, "text")}</div>'
        case "input":
            optional = ' <span class="hint">(optional)</span>' if block.get("optional") else ""
            label, hint = f"<b>{_read_text(block, 'label')}</b>{optional}", _read_text(block, "hint")
            return f'<div class="input">{label}{_render_input(block["element"])}<div class="hint">{hint}</div></div>'
        case other:
            raise ValueError(f"this preview knows no block {other}")


def _render_input(element: Block) -> str:
    kind = element["type"]
    if kind == "checkboxes":
        checked = _list_objects(element, "initial_options")
        return "".join(
            f'<div class="check"><input type="checkbox" {"checked" * (option in checked)}>'
            f'<div>{_read_text(option, "text")}<div class="hint">{_read_text(option, "description")}</div></div></div>'
            for option in _list_objects(element, "options")
        )
    if kind not in ("plain_text_input", "static_select", "external_select"):
        raise ValueError(f"this preview knows no input {kind}")
    value = html.escape(str(element.get("initial_value", ""))) or _read_text(element.get("initial_option", {}), "text")
    placeholder = f'<span class="placeholder">{_read_text(element, "placeholder")}</span>'
    look = "menu" if kind != "plain_text_input" else "lines" if element.get("multiline") else ""
    return f'<div class="field {look}">{value or placeholder}</div>'


def _read_text(owner: Block, name: str) -> str:
    """The markup of a plain text object; "" where there is none."""
    text = owner.get(name)
    return html.escape(str(text["text"])) if isinstance(text, Mapping) else ""


def _render_rich_text(element: Block) -> str:
    if element.get("type") == "rich_text_list":
        return (
            f"<ul>{''.join(f'<li>{_render_rich_text(each)}</li>' for each in _list_objects(element, 'elements'))}</ul>"
        )
    inner = "".join(_render_inline(each) for each in _list_objects(element, "elements"))
    match element.get("type"):
        case "rich_text_section":
            return f"<div>{inner}</div>"
        case "rich_text_quote":
            return f"<blockquote>{inner}</blockquote>"
        case "rich_text_preformatted":
            return f"<pre>{_colour_diff(inner) if element.get('language') == 'diff' else inner}</pre>"
        case other:
            raise ValueError(f"this preview knows no rich text {other}")


def _render_inline(element: Block) -> str:
    match element.get("type"):
        case "text":
            style = element.get("style", {})
            markup = html.escape(str(element["text"]))
            if isinstance(style, Mapping):
                markup = f"<code>{markup}</code>" if style.get("code") else markup
                markup = f"<b>{markup}</b>" if style.get("bold") else markup
            return markup
        case "emoji":
            return _EMOJI[str(element["name"])]
        case "user" | "usergroup":
            mention_id = str(element.get("user_id") or element.get("usergroup_id"))
            return f'<span class="mention">{html.escape(_NAMES.get(mention_id, mention_id))}</span>'
        case other:
            raise ValueError(f"this preview knows no element {other}")


def _colour_diff(text: str) -> str:
    signs = {"-": "gone", "+": "new"}
    lines = (
        f'<span class="{signs[line[:1]]}">{line}</span>' if line[:1] in signs else f"{line}\n"
        for line in text.split("\n")
    )
    return "".join(lines)


def _render_button(element: Block) -> str:
    text = element["text"]
    label = str(text["text"]) if isinstance(text, Mapping) else ""
    return f'<span class="button {element.get("style", "")}">{html.escape(label)}</span>'


def _render_table(block: Block) -> str:
    rows = block["rows"]
    if not isinstance(rows, Sequence):
        raise TypeError("a table without rows")
    settings = [str(each.get("align", "")) for each in _list_objects(block, "column_settings")]
    head, *others = [[_render_cell(cell) for cell in row] for row in rows]
    top = "".join(f"<th>{text}</th>" for text, _ in head)
    aligned = [
        "".join(
            f'<td class="{"right" if number or settings[at : at + 1] == ["right"] else ""}">{text}</td>'
            for at, (text, number) in enumerate(row)
        )
        for row in others
    ]
    caption = f"<caption>{html.escape(str(block['caption']))}</caption>" if "caption" in block else ""
    return f"<table>{caption}<tr>{top}</tr>{''.join(f'<tr>{row}</tr>' for row in aligned)}</table>"


def _render_chart(block: Block) -> str:
    chart = block["chart"]
    if not isinstance(chart, Mapping) or chart["type"] != "bar":
        raise ValueError("this preview draws bars alone")
    series = {str(entry["name"]): _list_objects(entry, "data") for entry in _list_objects(chart, "series")}
    highest = max(int(str(point["value"])) for points in series.values() for point in points) or 1
    columns = [
        "".join(f'<i style="height:{90 * int(str(point["value"])) // highest}px"></i>' for point in points)
        + f"<br>{html.escape(str(points[0]['label']))}"
        for points in zip(*series.values(), strict=True)
    ]
    markup = "".join(f"<span>{column}</span>" for column in columns)
    names = " ".join(f"<span><i></i> {html.escape(name)}</span>" for name in series)
    title = f"<b>{html.escape(str(block['title']))}</b>"
    return f'{title}<div class="chart">{markup}</div><div class="legend">{names}</div>'


def _render_cell(cell: Block) -> tuple[str, bool]:
    return html.escape(str(cell["text"])), cell["type"] == "raw_number"


def _list_objects(owner: Block, name: str) -> list[Block]:
    value = owner.get(name, ())
    return [each for each in value if isinstance(each, Mapping)] if isinstance(value, Sequence) else []


def main(folder: Path, names: Sequence[str] = ()) -> None:
    """Redraw the pictures of the documentation, or only those with these names."""
    folder.mkdir(parents=True, exist_ok=True)
    for name, replies in PICTURES.items():
        if name in names or not names:
            draw_picture(render_messages(render(reply).blocks for reply in replies()), folder / f"{name}.png")
    for name, markup in asyncio.run(render_demo_screens()).items():
        if name in names or not names:
            draw_picture(markup, folder / f"{name}.png", width=MODAL if name in FORMS else DESKTOP)
            draw_picture(markup, folder / f"{name}-phone.png", width=PHONE)


if __name__ == "__main__":
    main(Path(__file__).parents[1] / "docs" / "slack", sys.argv[1:])
