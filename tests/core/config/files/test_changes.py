"""A change is taken back with nothing but its own lines, also after others have edited the file."""

import pytest

from bot.core.config.files.changes import ChangedSince, diff_lines, restore
from bot.core.config.files.editor import set_property, unset_property

FLAGS = "# Flags\r\nfeature.ui=true\r\npassword=hunter2\r\nfeature.api=false\r\nlast=1"


def test_only_the_changed_line_is_kept() -> None:
    edit = set_property("flags.properties", FLAGS, "feature.api", "true")

    (line,) = edit.lines
    assert (line.old_line, line.old_lines) == (4, ("feature.api=false",))
    assert (line.new_line, line.new_lines) == (4, ("feature.api=true",))
    assert "hunter2" not in repr(edit.lines)


def test_a_value_that_is_there_already_changes_no_line() -> None:
    edit = set_property("flags.properties", FLAGS, "feature.api", "false")

    assert (edit.text, edit.lines) == (FLAGS, ())


@pytest.mark.parametrize("key", ["feature.ui", "feature.api", "last"])
def test_a_change_is_taken_back_after_other_lines_came_and_went(key: str) -> None:
    changed = set_property("flags.properties", FLAGS, key, "new")
    removed = unset_property("flags.properties", FLAGS, key)

    for edit in (changed, removed):
        meanwhile = edit.text.replace("# Flags", "# Flags\r\n# of the shop\r\nfirst=1").replace("hunter2", "other")

        assert restore("flags.properties", meanwhile, edit.lines) == FLAGS.replace(
            "# Flags", "# Flags\r\n# of the shop\r\nfirst=1"
        ).replace("hunter2", "other")


def test_equal_lines_are_distinguished_by_their_property() -> None:
    text = "a:\n  on: true\nb:\n  on: true\n"
    edit = set_property("app.yaml", text, "b.on", "false")

    assert restore("app.yaml", "new: 1\n" + edit.text, edit.lines) == "new: 1\n" + text


def test_a_line_that_was_changed_again_is_a_conflict_that_has_both_sides() -> None:
    edit = set_property("flags.properties", FLAGS, "password", "secret1")

    with pytest.raises(ChangedSince, match=r"flags.properties was changed again near `password`") as conflict:
        restore("flags.properties", edit.text.replace("secret1", "secret2"), edit.lines)

    assert conflict.value.expected == ("password=secret1",)
    assert conflict.value.actual == ("password=secret2",)
    assert "secret" not in conflict.value.message


def test_a_removed_property_that_was_written_again_is_a_conflict() -> None:
    edit = unset_property("app.yaml", "a: 1\nb: 2\nc: 3\n", "b")

    with pytest.raises(ChangedSince):
        restore("app.yaml", edit.text + "b: 5\n", edit.lines)


def test_a_removed_property_does_not_return_into_the_text_of_another() -> None:
    edit = unset_property("app.yaml", "a: 1\n# why\nb: 2\nc: 3\n", "b")

    with pytest.raises(ChangedSince):
        restore("app.yaml", edit.text.replace("a: 1", "a: |\n  one\n  two\n  three"), edit.lines)


def test_a_whole_file_is_taken_back_by_the_lines_that_differ() -> None:
    before = "\n".join(f"line {number}" for number in range(40))
    after = before.replace("line 5\n", "").replace("line 20", "line twenty").replace("line 30", "line 30\nmore")

    changes = diff_lines("notes.txt", before, after)

    assert [(each.old_lines, each.new_lines) for each in changes] == [
        (("line 5",), ()),
        (("line 20",), ("line twenty",)),
        ((), ("more",)),
    ]
    assert restore("notes.txt", after, changes) == before


def test_a_text_without_properties_that_has_moved_is_a_conflict_if_a_line_was_removed() -> None:
    changes = diff_lines("nginx.conf", "a;\nb;\nc;\n", "a;\nc;\n")

    with pytest.raises(ChangedSince, match="near line 2"):
        restore("nginx.conf", "new;\na;\nc;\n", changes)


@pytest.mark.parametrize("text", ["\ufeffa=1\r\nb=2", "a=1\rb=2\r", "a=1\n\r\nb=2\n", "a=1\nb=2\r\n\n"])
def test_marks_and_line_breaks_of_any_kind_come_back(text: str) -> None:
    for edit in (unset_property("a.properties", text, "a"), unset_property("a.properties", text, "b")):
        assert restore("a.properties", edit.text, edit.lines) == text
