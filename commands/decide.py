"""Decisions on a waiting action: `confirm` and `cancel` by its requester, `approve` and `deny` by others.

And `review` of a change made with break-glass.
"""

from bot.core.command import Decision, DecisionArgs, DecisionKind
from bot.core.command_words import Keywords


class ConfirmArgs(DecisionArgs):
    """Carry out a change of yours that waits for your confirmation."""


class CancelArgs(DecisionArgs):
    """Drop a change of yours that waits, or stop a drain."""


class ApproveArgs(DecisionArgs):
    """Approve another person's change. It runs with the last approval that it needs."""


class DenyArgs(DecisionArgs):
    """Deny another person's change, and say why."""


class ReviewArgs(DecisionArgs):
    """Record that you reviewed a change that was made with break-glass."""


confirm = Decision(
    "confirm",
    ConfirmArgs,
    ("confirm 7k2m4q",),
    DecisionKind.CONFIRM,
    group="Teamwork",
    keywords=(Keywords("{id}", ("confirm yes", ("go", "ahead")), rank=500),),
)
cancel = Decision(
    "cancel",
    CancelArgs,
    ("cancel 7k2m4q",),
    DecisionKind.CANCEL,
    group="Teamwork",
    keywords=(Keywords("{id}", ("cancel withdraw abort drop",), rank=510),),
    fillers=("request",),
)
approve = Decision(
    "approve",
    ApproveArgs,
    ("approve 7k2m4q",),
    DecisionKind.APPROVE,
    group="Teamwork",
    keywords=(
        Keywords("{id}", ("approve lgtm ok accept", ("ship", "it"), ("look", "good"), ("sign", "off")), rank=480),
    ),
    fillers=("request",),
)
deny = Decision(
    "deny",
    DenyArgs,
    ("deny 7k2m4q --reason 'not on a Friday'",),
    DecisionKind.DENY,
    group="Teamwork",
    keywords=(Keywords("{id} [--reason={rest}]", ("deny reject decline refuse veto",), rank=490),),
    fillers=("request",),
)
review = Decision(
    "review",
    ReviewArgs,
    ("review 7k2m4q", "review 7k2m4q --reason 'was needed'"),
    DecisionKind.REVIEW,
    group="Teamwork",
    keywords=(Keywords("{id}", ("review",), rank=520),),
    fillers=("mark",),
)
