"""`steersman secret`: the Secret that the chart's pod mounts."""

import base64
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from bot.cli.start_checks import read_slack_credentials
from bot.core.errors import UsageError
from bot.core.json_values import JsonValue, get_path
from bot.kube.bot_login import flatten_kubeconfig
from bot.policyfile.problem import BadPolicy
from bot.policyfile.yaml_reader import read_policy_yaml
from bot.settings import PREFIX, Settings, parse_setting
from bot.signing import load_signer

_IN_SECRET: Final = ("slack_bot_token", "slack_app_token", "slack_signing_secret", "checkpoint_key", "database_url")
_OF_THIS_MACHINE: Final = ("kubeconfig", "console_state", "listen_host", "health_port", "http_port")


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


def describe_missing_settings(settings: Settings, values_file: Path) -> Iterator[str]:
    """Name each setting that is made here, and that neither the Secret nor the chart's values give to the pod."""
    values = _read_values(values_file)
    for name, field in Settings.model_fields.items():
        value, variable = getattr(settings, name), f"{PREFIX}{name.upper()}"
        if value == field.default or name.removesuffix("_file") in (*_IN_SECRET, *_OF_THIS_MACHINE):
            continue
        is_mode = name == "slack_mode"
        pod_value = get_path(values, "slackMode" if is_mode else f"settings.{variable}")
        if parse_setting(name, str(pod_value)) == value:
            continue
        where = "as `slackMode`" if is_mode else "under `settings`"
        yield f"Note: the Secret does not hold {variable}. For the pod, put its value {where} in {values_file}."


def _read_values(path: Path) -> JsonValue:
    try:
        return read_policy_yaml(path.read_bytes()).value
    except (OSError, BadPolicy):  # Helm explains a bad file
        return None
