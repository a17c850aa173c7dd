"""`steersman secret`: the Secret that the chart's pod mounts."""

import base64
import json
from pathlib import Path

from bot.cli.start_checks import read_slack_credentials
from bot.core.errors import UsageError
from bot.kube.bot_login import flatten_kubeconfig
from bot.settings import PREFIX, Settings
from bot.signing import load_signer


def render_secret(settings: Settings, kubeconfig: Path | None) -> str:
    """Return the Secret as JSON, with the keys that the chart mounts. Raises SteersmanError for a wrong credential.

    The kubeconfig is never taken from the settings: there it may be an administrator's own.
    """
    slack = read_slack_credentials(settings)
    if settings.checkpoint_key is None:
        raise UsageError(
            f"{PREFIX}CHECKPOINT_KEY is not set, and the chart needs that key.",
            hint="Run this in the folder of `steersman init`, or make a key: `steersman audit key --new FILE`.",
        )
    load_signer(settings.checkpoint_key)
    database = settings.database_url.get_secret_value()
    texts = {
        "slack-bot-token": slack.bot_token,
        "slack-app-token": slack.app_token,
        "slack-signing-secret": slack.signing_secret,
        "checkpoint.pem": settings.checkpoint_key.read_text(),
        "database-url": "" if database.startswith("sqlite") else database,
        "kubeconfig": flatten_kubeconfig(str(kubeconfig)) if kubeconfig else "",
    }
    data = {key: base64.b64encode(text.encode()).decode() for key, text in texts.items() if text}
    return json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "steersman"}, "data": data})
