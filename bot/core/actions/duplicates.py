"""Detect duplicate requests, so that a change waits only once and an old approval cannot repeat an undone change."""

from typing import Final

from bot.core.ledger import ActionRecord, Ledger

_MAX_PENDING: Final = 1_000
_OVERRIDES: Final = frozenset({"--force", "--delete-emptydir-data", "--force-conflicts"})
"""The options that let a plan do more, and that its fingerprint does not cover."""


async def find_pending_duplicate(ledger: Ledger, record: ActionRecord) -> ActionRecord | None:
    """Return the action with the same change that waits for approval; None where there is none."""
    for other in await ledger.list_pending(_MAX_PENDING):
        same_plan = other.fingerprint == record.fingerprint and _list_overrides(other) == _list_overrides(record)
        if _is_same_change(other, record) and (same_plan or other.line == record.line):
            return other
    return None


async def find_later_duplicate(ledger: Ledger, record: ActionRecord) -> ActionRecord | None:
    """Return the action that made the same change after this one was requested, whatever became of it since."""
    changes = await ledger.list_changes(record.targets[0])
    others = (change for change in changes if _list_overrides(change) >= _list_overrides(record))
    return next(
        (
            action_record
            for action_record in others
            if _is_same_change(action_record, record) and action_record.wrote and action_record.ran_at > record.created
        ),
        None,
    )


def _list_overrides(action: ActionRecord) -> frozenset[str]:
    """The stored line has each option in its one full spelling, however it was typed."""
    return _OVERRIDES.intersection(action.line.split())


def _is_same_change(action: ActionRecord, other: ActionRecord) -> bool:
    """Whether two actions say the same to people, of the same objects."""
    return action.id != other.id and (action.summary, action.targets) == (other.summary, other.targets)
