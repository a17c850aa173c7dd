"""`steersman manifest`: what makes the app in Slack."""

from bot.app import load_registry
from bot.slack import manifest


def slack_manifest(command: str, address: str, *, link: bool) -> str:
    """The manifest of the app in Slack, or the link that makes the app. Raises UsageError."""
    made = manifest.manifest(load_registry(), command, address)
    return f"{manifest.link(made)}\n" if link else manifest.written(made)
