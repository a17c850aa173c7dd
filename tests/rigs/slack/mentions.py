"""Find the live mentions and links in a Slack message, independently of the renderer.

After docs.slack.dev/messaging/formatting-message-text: within text that Slack parses, everything from `<` to the next
`>` is a mention or a link, and with `parse` other than `none` addresses become links too. Within blocks, elements of
certain types are alive, and so are texts of type `mrkdwn`. It knows nothing of how the renderer writes them.
"""

import re
from collections.abc import Iterator, Mapping, Sequence

_MARKED = re.compile(r"<([^<>]*)>")
_LIVE_ELEMENTS = {
    "user": "user_id",
    "usergroup": "usergroup_id",
    "broadcast": "range",
    "channel": "channel_id",
    "link": "url",
}
_OTHER_LIVE_TYPES = frozenset({"markdown", "image", "video", "date", "color", "team"})


def find_live_elements(payload: Mapping[str, object]) -> list[str]:
    """`@id` for each person and group that is notified, and everything else that is alive as it is written."""
    elements = list(_find_in_text(str(payload["text"])))
    if payload.get("parse") != "none":
        elements.append("addresses")
    if payload.get("link_names"):
        elements.append("names")
    return [*elements, *_find_in_blocks(payload.get("blocks", ()))]


def iter_strings(value: object) -> Iterator[str]:
    """Every string anywhere in a piece of JSON."""
    match value:
        case str():
            yield value
        case Mapping():
            for inner in value.values():
                yield from iter_strings(inner)
        case Sequence():
            for inner in value:
                yield from iter_strings(inner)


def find_by_type(value: object, kind: str) -> Iterator[Mapping[str, object]]:
    """Every object of this type anywhere in a piece of JSON, in order."""
    match value:
        case str():
            return
        case Mapping():
            if value.get("type") == kind:
                yield value
            for inner in value.values():
                yield from find_by_type(inner, kind)
        case Sequence():
            for inner in value:
                yield from find_by_type(inner, kind)


def list_visible_texts(value: object) -> list[str]:
    """The words of each `plain_text` and `text`, in order."""
    return [str(each["text"]) for kind in ("plain_text", "text") for each in find_by_type(value, kind)]


def _find_in_text(text: str) -> Iterator[str]:
    for inside in _MARKED.findall(text):
        yield f"@{inside.lstrip('@').removeprefix('!subteam^')}" if inside.startswith(("@", "!subteam^")) else inside


def _find_in_blocks(value: object) -> Iterator[str]:
    match value:
        case str():
            return
        case Mapping():
            kind = str(value.get("type", ""))
            if kind in _LIVE_ELEMENTS:
                mention = "@" if kind.startswith("user") else f"{kind} "
                yield f"{mention}{value.get(_LIVE_ELEMENTS[kind])}"
            elif kind == "mrkdwn":
                yield from _find_in_text(str(value.get("text")))
            elif kind in _OTHER_LIVE_TYPES or "url" in value or "image_url" in value:
                yield kind
            for inner in value.values():
                yield from _find_in_blocks(inner)
        case Sequence():
            for inner in value:
                yield from _find_in_blocks(inner)
