"""How much of Block Kit a message uses, richest first: when Slack answers `invalid_blocks`, the next one is tried."""

from enum import IntEnum


class Level(IntEnum):
    """`NATIVE`: `data_table` and coloured diffs. `TABLE`: the older `table`.

    `MONOSPACED`: rich text and buttons only.
    `TEXT` has no blocks at all: buttons are shown as commands to type.
    """

    NATIVE = 1
    TABLE = 2
    MONOSPACED = 3
    TEXT = 4
