"""An answer of Slack that is not `ok`, raised wherever it is found."""

from __future__ import annotations

from rigs.slack.workspace import Json


class SlackRefusal(Exception):
    """`error` is Slack's word; `more` what the answer holds besides."""

    def __init__(self, error: str, **more: object) -> None:
        super().__init__(error)
        self.error = error
        self.more = more

    def answer(self) -> Json:
        return {"ok": False, "error": self.error, **self.more}

    @classmethod
    def of(cls, error: str, errors: list[str]) -> SlackRefusal:
        """With the sentences that Slack gives to blocks and views."""
        return cls(error, errors=errors, response_metadata={"messages": [f"[ERROR] {message}" for message in errors]})
