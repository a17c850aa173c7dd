"""What Slack accepts as blocks, checked here because the local Slack takes anything: limits, properties, identifiers.

Written from research and from docs.slack.dev/reference/block-kit alone, not from the bot's own limits: it is the second
opinion on them.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Final, Literal, TypeAlias

from rigs.slack.block_elements import (
    ACCESSORIES,
    ACTIONS,
    CONTEXT_ACTIONS,
    INPUTS,
    check_context,
    check_element,
    check_image,
)
from rigs.slack.checking import Validator
from rigs.slack.data_blocks import check_chart, check_data_table, check_table, iter_cell_texts
from rigs.slack.rich_text import check_rich_text
from rigs.slack.workspace import Json

Surface: TypeAlias = Literal["message", "modal", "home"]
_Checker: TypeAlias = Callable[[Validator, str, object], None]

MAX_CHARACTERS: Final = 13_200
"""Of all blocks of a message together: undocumented, answered with `msg_blocks_too_long` (bolt-js issue 2509)."""

_MAX_BLOCKS: Final[Mapping[Surface, int]] = {"message": 50, "modal": 100, "home": 100}
_MAX_MARKDOWN: Final = 12_000
_MAX_CELL_CHARACTERS: Final = 10_000
_MAX_CHARTS: Final = 2
_TABLES: Final = ("table", "data_table")


def find_block_errors(blocks: object, surface: Surface = "message", refused: Collection[str] = ()) -> list[str]:
    """All that Slack would say against these blocks. `refused`: types that this workspace does not have (yet)."""
    check = Validator()
    items = check.items("/blocks", blocks, _MAX_BLOCKS[surface], 0)
    for number, block in enumerate(items):
        _check_block(check, f"/blocks/{number}", block, surface, refused)
    objects = [block for block in items if isinstance(block, dict)]
    for name, count in Counter(block.get("block_id") for block in objects if block.get("block_id")).items():
        if count > 1:
            check.add_error("/blocks", f"`block_id` {name} already exists; must be unique")
    _check_sums(check, objects)
    return check.errors


def is_too_long(blocks: Sequence[object]) -> bool:
    """Whether all blocks together hold more characters than a message may; those of tables have a sum of their own."""
    others = [block for block in blocks if not (isinstance(block, dict) and block.get("type") in _TABLES)]
    return sum(len(text) for text in iter_texts(others)) > MAX_CHARACTERS


def iter_texts(value: object) -> Iterator[str]:
    """Every string in a piece of JSON that a user could see, values of buttons and identifiers left out."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping):
        for name, inner in value.items():
            if not (isinstance(inner, str) and (name == "type" or name.endswith("_id") or name == "value")):
                yield from iter_texts(inner)
    elif isinstance(value, Sequence):
        for inner in value:
            yield from iter_texts(inner)


def _check_sums(check: Validator, blocks: Sequence[Json]) -> None:
    kinds = Counter(block.get("type") for block in blocks)
    if sum(kinds[name] for name in _TABLES) > 1:
        check.add_error("/blocks", "only one table is allowed in a message")
    if kinds["data_visualization"] > _MAX_CHARTS:
        check.add_error("/blocks", f"no more than {_MAX_CHARTS} data_visualization blocks allowed")
    if sum(len(str(block.get("text"))) for block in blocks if block.get("type") == "markdown") > _MAX_MARKDOWN:
        check.add_error("/blocks", f"markdown must be less than {_MAX_MARKDOWN + 1} characters in all")
    cells = (text for block in blocks if block.get("type") in _TABLES for text in iter_cell_texts(block))
    if sum(map(len, cells)) > _MAX_CELL_CHARACTERS:
        check.add_error(
            "/blocks", f"the cells of tables must be less than {_MAX_CELL_CHARACTERS + 1} characters in all"
        )


def _check_block(check: Validator, at: str, block: object, surface: Surface, refused: Collection[str]) -> None:
    kind = block.get("type") if isinstance(block, dict) else None
    rule = _BLOCKS.get(str(kind))
    if not isinstance(block, dict) or rule is None or kind in refused or surface not in rule.where:
        check.add_error(at, f"unsupported type: {kind}")
        return
    check.check_object(at, block, rule.needed, f"block_id {rule.optional}")
    check.string(f"{at}/block_id", block.get("block_id"), 255)
    rule.of(check, at, block)


def _check_section(check: Validator, at: str, block: Json) -> None:
    if block.get("text") is None and not block.get("fields"):
        check.add_error(at, "missing required field: text or fields")
    check.text(f"{at}/text", block.get("text"), 3000)
    if "fields" in block:
        for number, field in enumerate(check.items(f"{at}/fields", block["fields"], 10)):
            check.text(f"{at}/fields/{number}", field, 2000)
    if "accessory" in block:
        check_element(check, f"{at}/accessory", block["accessory"], ACCESSORIES)


def _make_elements_check(of: _Checker, most: int) -> Callable[[Validator, str, Json], None]:
    def check_all(check: Validator, at: str, block: Json) -> None:
        elements = check.items(f"{at}/elements", block.get("elements"), most)
        for number, element in enumerate(elements):
            of(check, f"{at}/elements/{number}", element)
        ids = Counter(e["action_id"] for e in elements if isinstance(e, dict) and e.get("action_id"))
        for name, count in ids.items():
            if count > 1:
                check.add_error(f"{at}/elements", f"`action_id` {name} already exists; must be unique")

    return check_all


def _check_input(check: Validator, at: str, block: Json) -> None:
    check.plain(f"{at}/label", block.get("label"), 2000)
    check.plain(f"{at}/hint", block.get("hint"), 2000)
    check_element(check, f"{at}/element", block.get("element"), INPUTS)


def _check_image_block(check: Validator, at: str, block: Json) -> None:
    check.plain(f"{at}/title", block.get("title"), 2000)
    check_image(check, at, block)


def _check_container(check: Validator, at: str, block: Json) -> None:
    check.text(f"{at}/title", block.get("title"), 150)
    for number, child in enumerate(check.items(f"{at}/child_blocks", block.get("child_blocks"), 10)):
        _check_block(check, f"{at}/child_blocks/{number}", child, "message", ("container", *_TABLES))


def _check_alert(check: Validator, at: str, block: Json) -> None:
    check.text(f"{at}/text", block.get("text"), 3000)
    check.check_choice(f"{at}/level", block.get("level"), ("default", "info", "warning", "error", "success"))


def _check_header(check: Validator, at: str, block: Json) -> None:
    check.plain(f"{at}/text", block.get("text"), 150)


def _check_markdown(check: Validator, at: str, block: Json) -> None:
    check.string(f"{at}/text", block.get("text"), _MAX_MARKDOWN)


def _check_nothing(_check: Validator, _at: str, _block: object) -> None:
    """Checked for its properties alone."""


@dataclass(frozen=True, slots=True)
class _Rule:
    """What a block must and may hold besides its block_id, what else holds for it, and where it may stand."""

    needed: str = ""
    optional: str = ""
    of: Callable[[Validator, str, Json], None] = _check_nothing
    where: Collection[Surface] = ("message", "modal", "home")


_MESSAGE: Final[tuple[Surface, ...]] = ("message",)
_MODAL: Final[tuple[Surface, ...]] = ("modal",)
_BLOCKS: Final[Mapping[str, _Rule]] = {
    "actions": _Rule("elements", of=_make_elements_check(partial(check_element, allowed=ACTIONS), 25)),
    "alert": _Rule("text", "level", _check_alert, _MODAL),
    "card": _Rule("", "title subtitle body icon hero_image actions", where=_MESSAGE),
    "carousel": _Rule("elements", of=_make_elements_check(_check_nothing, 10), where=_MESSAGE),
    "container": _Rule("title child_blocks", "is_collapsible default_collapsed subtitle", _check_container, _MESSAGE),
    "context": _Rule("elements", of=_make_elements_check(check_context, 10)),
    "context_actions": _Rule(
        "elements", of=_make_elements_check(partial(check_element, allowed=CONTEXT_ACTIONS), 5), where=_MESSAGE
    ),
    "data_table": _Rule("rows caption", "page_size row_header_column_index", check_data_table, _MESSAGE),
    "data_visualization": _Rule("title chart", of=check_chart, where=_MESSAGE),
    "divider": _Rule(),
    "file": _Rule("external_id source", where=_MESSAGE),
    "header": _Rule("text", "level", _check_header),
    "image": _Rule("alt_text", "image_url slack_file title", _check_image_block),
    "input": _Rule("label element", "hint optional dispatch_action", _check_input),
    "markdown": _Rule("text", of=_check_markdown, where=_MESSAGE),
    "plan": _Rule("title", "tasks", where=_MESSAGE),
    "rich_text": _Rule("elements", of=check_rich_text),
    "section": _Rule("", "text fields accessory expand", _check_section),
    "table": _Rule("rows", "column_settings", check_table, _MESSAGE),
    "task_card": _Rule("task_id title", "status details output sources", where=_MESSAGE),
    "video": _Rule(
        "alt_text title video_url thumbnail_url",
        "author_name description provider_icon_url provider_name title_url",
    ),
}


def with_ids(blocks: Sequence[Json]) -> list[Json]:
    """The blocks as Slack keeps them: with a block_id and action_ids where the app gave none."""
    copies: list[Json] = json.loads(json.dumps(blocks))
    for number, block in enumerate(copies):
        block.setdefault("block_id", f"b{number}")
        inside = block["elements"] if block.get("type") == "actions" else [block.get("accessory"), block.get("element")]
        for place, element in enumerate(inside):
            if isinstance(element, dict) and element.get("type") != "image":
                element.setdefault("action_id", f"a{number}.{place}")
    return copies
