"""What commands usually do besides what they are called, for questions that come before a plan: `can`, `explain`.

Only `ALWAYS_NEEDS` is enforced. A plan is judged by its own effects (`actions/effects.py`).
"""

from dataclasses import replace
from typing import Final

from bot.core.command import Action

_CONFIGURES: Final = ("rollout restart", "env set")
_CHANGES_PODS: Final = ("deploy", "env set", "resources", "rollout restart")

ALWAYS_MAKES: Final = {
    "autoscale": ("scale",),
    "config copy": ("config set", "config unset", "config edit"),
    "config edit": ("config set", "config unset"),
    "config undo": ("config set",),
    "config unset": ("config set",),
    "env unset": ("env set",),
    "image pin": ("deploy",),
    "promote": ("deploy",),
    "rollout undo": ("deploy",),
    "secret unset": ("secret set",),
}
"""The commands whose gates every plan of a command meets."""

MAY_MAKE: Final = {
    "apply": (*_CHANGES_PODS, "scale", "autoscale", "config set", "expand", "job run"),
    "check fix": ("resources", "scale", "rollout restart"),
    "config copy": _CONFIGURES,
    "config edit": _CONFIGURES,
    "config set": _CONFIGURES,
    "config undo": _CONFIGURES,
    "config unset": _CONFIGURES,
    "delete": ("scale", "autoscale", "config set", *_CONFIGURES),
    "drain": ("cordon", "delete", "rollout restart"),
    "rollout undo": _CHANGES_PODS,
    "secret set": _CONFIGURES,
    "secret unset": _CONFIGURES,
    "undo": (*_CHANGES_PODS, "scale", "autoscale", "config set"),
}
"""Those that some of its plans meet."""

ALWAYS_NEEDS: Final = {"autoscale": "scale"}
"""The command that a role must cover too, for every plan of a command."""

MAY_NEED_OTHERS: Final = frozenset({"check fix", "config undo", "undo"})
"""Those that need the role for the change that they make, whichever that is."""

CONCERNS_NO_APP: Final = frozenset({"freeze", "unfreeze"})
"""Those whose plans never meet the gate of an app."""


def find_needed(action: Action, makes: str) -> Action:
    """Return the command that a role must cover for a plan that makes another's change. A version needs no other."""
    return replace(action, name=makes) if makes not in ("", "deploy") else action
