"""How things stand in the workspace and with the app's installation: what a test may change at any time."""

from __future__ import annotations

from dataclasses import dataclass, field, replace

from rigs.slack import scopes
from rigs.slack.faults import FaultPlan, RateBuckets
from rigs.slack.workspace import APP_TOKEN, BOT_TOKEN, WORKSPACE, Channel, Group, Person, Workspace


@dataclass(slots=True)
class Installation:
    """`refused`: block types that are answered with `refusal`, and `refused_privately` in ephemeral messages only.

    Slack also refuses blocks as `internal_error` (SlackNet #246); a response URL then answers 500 (bolt-js #1125).
    `revoked`: the error for the bot token, if any. `enterprise`: the workspace's Enterprise Grid, if any.
    `file_redirects`: how often the address of a file redirects.
    """

    workspace: Workspace = WORKSPACE
    scopes: frozenset[str] = scopes.DEFAULT
    refused: frozenset[str] = frozenset()
    refused_privately: frozenset[str] = frozenset()
    refusal: str = "invalid_blocks"
    enterprise: str = ""
    file_redirects: int = 1
    revoked: str = ""
    faults: FaultPlan = field(default_factory=FaultPlan)
    rates: RateBuckets = field(default_factory=RateBuckets)

    def change(self, *new: Person | Channel | Group) -> None:
        """These facts are new; the ids are known to the local Slack already (groups need not be)."""
        self.workspace = self.workspace.with_entries(*new)

    def set_paid(self, *, paid: bool) -> None:
        """On a plan that has user groups, or not."""
        self.workspace = replace(self.workspace, paid=paid)

    def find_token_error(self, token: str, method: str) -> str:
        """Slack's error for this token and method, or nothing."""
        if not token:
            return "not_authed"
        if token not in (BOT_TOKEN, APP_TOKEN):
            return "invalid_auth"
        if (token == APP_TOKEN) != (method in scopes.APP_TOKEN_METHODS) and method != "api.test":
            return "not_allowed_token_type"
        return self.revoked if token == BOT_TOKEN else ""
