"""In any file of any format one property changes, all others read as before, and every other byte stays."""

import json
import os
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st

from bot.core.config.files.changes import restore
from bot.core.config.files.editor import list_properties, set_property, unset_property
from bot.core.config.files.entries import ValueKind
from bot.core.errors import Refused

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
ANY = settings(max_examples=1_000 if SOAK else 40, derandomize=not SOAK, deadline=None)

LETTERS = "ab1 .,:;=#!'\"\\/$&*@%-_|>{}[]~<ü漢😀"
words = st.text(LETTERS, max_size=12)
plain = st.text("abcxyz/", min_size=1, max_size=8).filter(lambda word: word not in {"y", "x/y"})
breaks = st.sampled_from(["\n", "\r\n"])
comments = st.sampled_from(["", " ", "# über: 'it", "# a=1", '#x: "', "#\t tab"])


@dataclass(frozen=True)
class Value:
    """A value as the file spells it, what it reads as, and the name of its property."""

    source: str
    name: str
    reads: str


Pieces = Sequence[str | Value]


def joined(pieces: Pieces) -> str:
    return "".join(piece if isinstance(piece, str) else piece.source for piece in pieces)


@st.composite
def line_files(draw: Any, spelled: Any, separators: Sequence[str], prefixes: Sequence[str] = ("",)) -> Pieces:
    """Files of `key separator value` lines."""
    pieces: list[str | Value] = ["\ufeff" if draw(st.booleans()) else ""]
    for number in range(draw(st.integers(1, 6))):
        for comment in draw(st.lists(comments, max_size=2)):
            pieces += [comment, draw(breaks)]
        name = f"{draw(st.sampled_from(['a', 'app.b', 'app.c']))}{number}"
        source, reads = draw(spelled)
        pieces += [
            draw(st.sampled_from(prefixes)) + name + draw(st.sampled_from(separators)),
            Value(source, name, reads),
        ]
        pieces.append(draw(breaks))
    return pieces[:-1] if draw(st.booleans()) else pieces


def java(text: str) -> str:
    escaped = text.replace("\\", "\\\\")
    return "\\" + escaped if escaped[:1] in tuple(" :=") else escaped


def pair(spell: Any) -> Any:
    return lambda text: (spell(text), text)


property_values = words.map(pair(java)) | st.just(("one,\\\r\n    two", "one,two")) | st.just(("gr\\u00fcn", "grün"))
env_values = (
    plain.map(pair(str))
    | words.filter(lambda text: "'" not in text).map(pair(lambda text: f"'{text}'"))
    | st.just(('"say \\"hi\\" \n twice"', 'say "hi" \n twice'))
)
ini_values = plain.map(pair(str)) | plain.map(pair(lambda text: f'"{text}"'))
toml_values = (
    words.map(pair(lambda text: json.dumps(text, ensure_ascii=False)))
    | plain.map(pair(lambda text: f"'{text}'"))
    | st.sampled_from(["1_000", "true", "1.50", "2024-01-01"]).map(pair(str))
    | st.just(("'''\nit's'''", "it's"))
)
yaml_scalars = (
    plain.map(pair(str))
    | words.map(pair(lambda text: json.dumps(text, ensure_ascii=False)))
    | words.map(pair(lambda text: "'" + text.replace("'", "''") + "'"))
    | st.sampled_from(["12", "true", "~", "1.50", "no"]).map(pair(str))
)


@st.composite
def yaml_files(draw: Any) -> Pieces:
    """Mappings in mappings, with lists, mappings in braces, comments and blank lines."""
    pieces: list[str | Value] = ["\ufeff" if draw(st.booleans()) else ""]
    newline, step = draw(breaks), draw(st.sampled_from([2, 3, 4]))

    def mapping(around: str, depth: int, first: str) -> None:
        for number in range(draw(st.integers(1, 3))):
            pad = first if number == 0 else " " * (step * depth)
            name = f"{around}{draw(st.sampled_from(['a', 'bé', 'x-y']))}{number}"
            key = name.rpartition(".")[2]
            if pad.isspace() or not pad:
                pieces.append(f"{pad}{draw(comments)}{newline}")
            form = draw(st.sampled_from(["scalar", "scalar", "deeper", "braces", "list", "block"]))
            if form == "deeper" and depth < 3:
                pieces.append(f"{pad}{key}:{draw(st.sampled_from(['', '  # more']))}{newline}")
                mapping(f"{name}.", depth + 1, " " * (step * (depth + 1)))
                continue
            if form == "braces":
                one, two = draw(yaml_scalars), draw(yaml_scalars)
                pieces.extend([f"{pad}{key}: {{p: ", Value(one[0], f"{name}.p", one[1]), ",  q: "])
                pieces.extend([Value(two[0], f"{name}.q", two[1]), f" }}{newline}"])
            elif form == "list":
                item = draw(yaml_scalars)
                pieces.extend(
                    [f"{pad}{key}:{newline}{' ' * (step * depth)}- ", Value(item[0], f"{name}[0]", item[1]), newline]
                )
            elif form == "block":
                inner = " " * (step * (depth + 1))
                pieces.append(f"{pad}{key}: ")
                pieces.extend([Value(f"|{newline}{inner}one{newline}{inner} two", name, "one\n two\n"), newline])
            else:
                source, reads = draw(yaml_scalars)
                pieces.extend([f"{pad}{key}:{draw(st.sampled_from([' ', '   ']))}", Value(source, name, reads)])
                pieces.append(f"{draw(st.sampled_from(['', '  # why: it']))}{newline}")

    mapping("", 0, "")
    return pieces


@st.composite
def json_files(draw: Any) -> Pieces:
    """Objects and lists, in one line or with any indentation."""
    pieces: list[str | Value] = []
    gap, colon = draw(st.sampled_from(["", " ", "\n\t", "\r\n    "])), draw(st.sampled_from([":", ": ", " : "]))
    scalars = words.map(lambda text: (json.dumps(text), text)) | st.sampled_from(["1", "true", "null"]).map(pair(str))

    def value(name: str, depth: int) -> None:
        form = draw(st.sampled_from(["{", "[", "", ""])) if depth else "{"
        if not form or depth > 3:
            source, reads = draw(scalars)
            pieces.append(Value(source, name, reads))
            return
        pieces.append(form + gap)
        for number in range(count := draw(st.integers(1, 3))):
            if form == "{":
                pieces.append(f'"k{number}"{colon}')
            value(f"{name}[{number}]" if form == "[" else f"{name}.k{number}".lstrip("."), depth + 1)
            pieces.append(f",{gap}" if number + 1 < count else gap)
        pieces.append("]" if form == "[" else "}")

    value("", 0)
    return pieces


FORMATS = {
    "a.properties": line_files(property_values, ["=", " = ", ": ", "\t"]),
    ".env": line_files(env_values, ["="], ["", "export "]),
    "a.ini": line_files(ini_values, ["=", " = ", " : "]),
    "a.toml": line_files(toml_values, ["=", " = "]),
    "a.yaml": yaml_files(),
    "a.json": json_files(),
}


@pytest.mark.parametrize("name", FORMATS)
def test_one_property_changes_and_every_other_byte_stays(name: str) -> None:
    @ANY
    @given(FORMATS[name], st.data(), words | plain | st.sampled_from(["true", "7", "no", "1.10", ""]))
    def holds(pieces: Pieces, data: st.DataObject, typed: str) -> None:
        text = joined(pieces)
        values = {place: piece for place, piece in enumerate(pieces) if isinstance(piece, Value)}
        place = data.draw(st.sampled_from(list(values)))
        key = values[place].name
        old = read(name, text)
        assert {each: value for each, (value, _) in old.items()} == {each.name: each.reads for each in values.values()}

        try:
            edit = set_property(name, text, key, typed)
        except Refused:
            assert name == "a.ini"  # which has no way to write some texts
            assume(False)

        assert edit.after
        assert edit.after.value == typed or (old[key][0], typed) == ("true", "no")
        assert read(name, edit.text) == old | {key: (edit.after.value, edit.after.kind)}
        assert edit.text.startswith(joined(pieces[:place]))
        assert edit.text.endswith(joined(pieces[place + 1 :]))
        assert restore(name, edit.text, edit.lines) == text

    holds()


@pytest.mark.parametrize("name", FORMATS)
def test_a_property_comes_and_goes_without_a_trace(name: str) -> None:
    @ANY
    @given(FORMATS[name], st.data(), plain | st.sampled_from(["true", "7", "a b"]))
    def holds(pieces: Pieces, data: st.DataObject, typed: str) -> None:
        text = joined(pieces)
        old = read(name, text)

        added = set_property(name, text, "new_one", typed)

        assert {each: value for each, (value, _) in read(name, added.text).items()} == {
            **{each: value for each, (value, _) in old.items()},
            "new_one": typed,
        }
        assert unset_property(name, added.text, "new_one").text == text
        assert restore(name, added.text, added.lines) == text

        removable = [key for key in old if not key.endswith("]")]
        assume(removable)
        gone = data.draw(st.sampled_from(removable))
        removed = unset_property(name, text, gone)

        assert read(name, removed.text) == {key: value for key, value in old.items() if key != gone}
        assert restore(name, removed.text, removed.lines) == text

    holds()


def read(name: str, text: str) -> dict[str, tuple[str, ValueKind]]:
    return {each.name: (each.value, each.kind) for each in list_properties(name, text)}
