"""What commands usually do besides what they are called, for questions that come before a plan: `can`, `explain`.

Only `ALWAYS_NEEDS` is enforced. A plan is judged by its own effects (`actions/effects.py`).
"""

from dataclasses import replace
from typing import Final

from bot.core.command import Action

_CONFIG_EFFECTS: Final = ("rollout restart", "env set")
_POD_EFFECTS: Final = ("deploy", "env set", "resources", "rollout restart")

ALWAYS_GATED_AS: Final = {
    "alerts ignore": ("silence",),
    "alerts unignore": ("unsilence",),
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

SOMETIMES_GATED_AS: Final = {
    "apply": (*_POD_EFFECTS, "scale", "autoscale", "config set", "expand", "job run"),
    "check fix": ("resources", "scale", "rollout restart"),
    "config copy": _CONFIG_EFFECTS,
    "config edit": _CONFIG_EFFECTS,
    "config set": _CONFIG_EFFECTS,
    "config undo": _CONFIG_EFFECTS,
    "config unset": _CONFIG_EFFECTS,
    "delete": ("scale", "autoscale", "config set", *_CONFIG_EFFECTS),
    "drain": ("cordon", "delete", "rollout restart"),
    "rollout undo": _POD_EFFECTS,
    "secret set": _CONFIG_EFFECTS,
    "secret unset": _CONFIG_EFFECTS,
    "undo": (*_POD_EFFECTS, "scale", "autoscale", "config set"),
}
"""Those that some of its plans meet."""

ALWAYS_NEEDS: Final = {"alerts ignore": "silence", "alerts unignore": "unsilence", "autoscale": "scale"}
"""The command that a role must cover too, for every plan of a command."""

MAY_NEED_OTHERS: Final = frozenset({"check fix", "config undo", "undo"})
"""Those that need the role for the change that they make, whichever that is."""

CONCERNS_NO_APP: Final = frozenset({"freeze", "unfreeze"})
"""Those whose plans never meet the gate of an app."""


def find_required_command(action: Action, equivalent_command: str) -> Action:
    """Return the command that a role must cover for a plan that makes another's change. A version needs no other."""
    return replace(action, name=equivalent_command) if equivalent_command not in ("", "deploy") else action
