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
class SpelledValue:
    """A value as the file spells it, what it reads as, and the name of its property."""

    source: str
    name: str
    reads: str


Pieces = Sequence[str | SpelledValue]


def join_pieces(pieces: Pieces) -> str:
    return "".join(piece if isinstance(piece, str) else piece.source for piece in pieces)


@st.composite
def draw_line_file(draw: Any, spelled: Any, separators: Sequence[str], prefixes: Sequence[str] = ("",)) -> Pieces:
    """Files of `key separator value` lines."""
    pieces: list[str | SpelledValue] = ["\ufeff" if draw(st.booleans()) else ""]
    for number in range(draw(st.integers(1, 6))):
        for comment in draw(st.lists(comments, max_size=2)):
            pieces += [comment, draw(breaks)]
        name = f"{draw(st.sampled_from(['a', 'app.b', 'app.c']))}{number}"
        source, reads = draw(spelled)
        pieces += [
            draw(st.sampled_from(prefixes)) + name + draw(st.sampled_from(separators)),
            SpelledValue(source, name, reads),
        ]
        pieces.append(draw(breaks))
    return pieces[:-1] if draw(st.booleans()) else pieces


def escape_java(text: str) -> str:
    escaped = text.replace("\\", "\\\\")
    return "\\" + escaped if escaped[:1] in tuple(" :=") else escaped


def make_pair_speller(spell: Any) -> Any:
    return lambda text: (spell(text), text)


property_values = (
    words.map(make_pair_speller(escape_java))
    | st.just(("one,\\\r\n    two", "one,two"))
    | st.just(("gr\\u00fcn", "grün"))
)
env_values = (
    plain.map(make_pair_speller(str))
    | words.filter(lambda text: "'" not in text).map(make_pair_speller(lambda text: f"'{text}'"))
    | st.just(('"say \\"hi\\" \n twice"', 'say "hi" \n twice'))
)
ini_values = plain.map(make_pair_speller(str)) | plain.map(make_pair_speller(lambda text: f'"{text}"'))
toml_values = (
    words.map(make_pair_speller(lambda text: json.dumps(text, ensure_ascii=False)))
    | plain.map(make_pair_speller(lambda text: f"'{text}'"))
    | st.sampled_from(["1_000", "true", "1.50", "2024-01-01"]).map(make_pair_speller(str))
    | st.just(("'''\nit's'''", "it's"))
)
yaml_scalars = (
    plain.map(make_pair_speller(str))
    | words.map(make_pair_speller(lambda text: json.dumps(text, ensure_ascii=False)))
    | words.map(make_pair_speller(lambda text: "'" + text.replace("'", "''") + "'"))
    | st.sampled_from(["12", "true", "~", "1.50", "no"]).map(make_pair_speller(str))
)


@st.composite
def draw_yaml_file(draw: Any) -> Pieces:
    """Mappings in mappings, with lists, mappings in braces, comments and blank lines."""
    pieces: list[str | SpelledValue] = ["\ufeff" if draw(st.booleans()) else ""]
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
                first_scalar, second_scalar = draw(yaml_scalars), draw(yaml_scalars)
                pieces.extend(
                    [f"{pad}{key}: {{p: ", SpelledValue(first_scalar[0], f"{name}.p", first_scalar[1]), ",  q: "]
                )
                pieces.extend([SpelledValue(second_scalar[0], f"{name}.q", second_scalar[1]), f" }}{newline}"])
            elif form == "list":
                item = draw(yaml_scalars)
                pieces.extend(
                    [
                        f"{pad}{key}:{newline}{' ' * (step * depth)}- ",
                        SpelledValue(item[0], f"{name}[0]", item[1]),
                        newline,
                    ]
                )
            elif form == "block":
                inner = " " * (step * (depth + 1))
                pieces.append(f"{pad}{key}: ")
                pieces.extend([SpelledValue(f"|{newline}{inner}one{newline}{inner} two", name, "one\n two\n"), newline])
            else:
                source, reads = draw(yaml_scalars)
                pieces.extend([f"{pad}{key}:{draw(st.sampled_from([' ', '   ']))}", SpelledValue(source, name, reads)])
                pieces.append(f"{draw(st.sampled_from(['', '  # why: it']))}{newline}")

    mapping("", 0, "")
    return pieces


@st.composite
def draw_json_file(draw: Any) -> Pieces:
    """Objects and lists, in one line or with any indentation."""
    pieces: list[str | SpelledValue] = []
    gap, colon = draw(st.sampled_from(["", " ", "\n\t", "\r\n    "])), draw(st.sampled_from([":", ": ", " : "]))
    scalars = words.map(lambda text: (json.dumps(text), text)) | st.sampled_from(["1", "true", "null"]).map(
        make_pair_speller(str)
    )

    def value(name: str, depth: int) -> None:
        form = draw(st.sampled_from(["{", "[", "", ""])) if depth else "{"
        if not form or depth > 3:
            source, reads = draw(scalars)
            pieces.append(SpelledValue(source, name, reads))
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
    "a.properties": draw_line_file(property_values, ["=", " = ", ": ", "\t"]),
    ".env": draw_line_file(env_values, ["="], ["", "export "]),
    "a.ini": draw_line_file(ini_values, ["=", " = ", " : "]),
    "a.toml": draw_line_file(toml_values, ["=", " = "]),
    "a.yaml": draw_yaml_file(),
    "a.json": draw_json_file(),
}


@pytest.mark.parametrize("name", FORMATS)
def test_one_property_changes_and_every_other_byte_stays(name: str) -> None:
    @ANY
    @given(FORMATS[name], st.data(), words | plain | st.sampled_from(["true", "7", "no", "1.10", ""]))
    def check_edit(pieces: Pieces, data: st.DataObject, typed: str) -> None:
        text = join_pieces(pieces)
        values = {place: piece for place, piece in enumerate(pieces) if isinstance(piece, SpelledValue)}
        place = data.draw(st.sampled_from(list(values)))
        key = values[place].name
        old = read_properties(name, text)
        assert {each: value for each, (value, _) in old.items()} == {each.name: each.reads for each in values.values()}

        try:
            edit = set_property(name, text, key, typed)
        except Refused:
            assert name == "a.ini"  # which has no way to write some texts
            assume(False)

        assert edit.after
        assert edit.after.value == typed or (old[key][0], typed) == ("true", "no")
        assert read_properties(name, edit.text) == old | {key: (edit.after.value, edit.after.kind)}
        assert edit.text.startswith(join_pieces(pieces[:place]))
        assert edit.text.endswith(join_pieces(pieces[place + 1 :]))
        assert restore(name, edit.text, edit.lines) == text

    check_edit()


@pytest.mark.parametrize("name", FORMATS)
def test_a_property_comes_and_goes_without_a_trace(name: str) -> None:
    @ANY
    @given(FORMATS[name], st.data(), plain | st.sampled_from(["true", "7", "a b"]))
    def check_edit(pieces: Pieces, data: st.DataObject, typed: str) -> None:
        text = join_pieces(pieces)
        old = read_properties(name, text)

        added = set_property(name, text, "new_one", typed)

        assert {each: value for each, (value, _) in read_properties(name, added.text).items()} == {
            **{each: value for each, (value, _) in old.items()},
            "new_one": typed,
        }
        assert unset_property(name, added.text, "new_one").text == text
        assert restore(name, added.text, added.lines) == text

        removable = [key for key in old if not key.endswith("]")]
        assume(removable)
        gone = data.draw(st.sampled_from(removable))
        removed = unset_property(name, text, gone)

        assert read_properties(name, removed.text) == {key: value for key, value in old.items() if key != gone}
        assert restore(name, removed.text, removed.lines) == text

    check_edit()


def read_properties(name: str, text: str) -> dict[str, tuple[str, ValueKind]]:
    return {each.name: (each.value, each.kind) for each in list_properties(name, text)}
