"""`steersman manifest`: what makes the app in Slack."""

from bot.runtime.wiring import load_registry
from bot.settings import read_settings
from bot.slack import manifest


def render_slack_manifest(command: str, address: str, *, link: bool) -> str:
    """The manifest of the app in Slack, or the link that makes the app. Raises UsageError."""
    app_manifest = manifest.build_manifest(load_registry(), command, address)
    if not link:
        return manifest.format_manifest(app_manifest)
    return f"{manifest.build_create_app_url(app_manifest, read_settings().slack_api_url)}\n"
