"""Check the Slack tokens at startup: their workspace, their app and their scopes.

Each error is one sentence plus the fix, because new users see these first.
"""

import json
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from datetime import datetime
from email.utils import parsedate_to_datetime
from typing import Final

import aiohttp

from bot.core.errors import NotFound, Refused, SteersmanError, TooManyRequests, Unavailable, UsageError
from bot.core.json_values import Json, JsonValue, get_path
from bot.slack.receive.workspace_check import Installation
from bot.slack.scopes import REQUIRED_SCOPES

_TIMEOUT: Final = aiohttp.ClientTimeout(total=10)
_DEFAULT_RETRY_AFTER: Final = 30.0
_REINSTALL_HINT: Final = (
    "Add what is missing under OAuth & Permissions (`steersman manifest` has all), then press Reinstall to Workspace: "
    "until the app is installed again, its token may do no more than before."
)
_BOT_KEY_HINT: Final = "On the app's page: OAuth & Permissions, Bot User OAuth Token (xoxb-…)."
_APP_KEY_HINT: Final = (
    "On the app's page: Basic Information, App-Level Tokens, with the scope connections:write (xapp-…)."
)


@dataclass(frozen=True, slots=True)
class TokenInfo:
    """Where the bot token belongs, and what it may do; `scopes` is empty where Slack does not say.

    `slack_time` is when Slack answered, by its own clock, if it said so.
    """

    installation: Installation
    scopes: frozenset[str]
    slack_time: datetime | None = None


def check_tokens(
    bot_token: str, *, app_token: str | None = None, signing_secret: str | None = None, search_hint: str = ""
) -> None:
    """Check the tokens' format without calling Slack. Pass None for one that is not needed. Raises UsageError.

    `search_hint` tells where a token that is not set was looked for.
    """
    if not bot_token:
        raise UsageError("STEERSMAN_SLACK_BOT_TOKEN is not set.", hint=f"{_BOT_KEY_HINT} {search_hint}".strip())
    if bot_token.startswith("xapp-"):
        raise UsageError("STEERSMAN_SLACK_BOT_TOKEN holds an app-level token (xapp-…).", hint=_BOT_KEY_HINT)
    if not bot_token.startswith("xoxb-"):
        raise UsageError("STEERSMAN_SLACK_BOT_TOKEN holds no bot token.", hint=_BOT_KEY_HINT)
    if app_token is not None and not app_token.startswith("xapp-"):
        state = "holds no app-level token" if app_token else "is not set"
        hint = f"{_APP_KEY_HINT} {'' if app_token else search_hint}".strip()
        raise UsageError(f"STEERSMAN_SLACK_APP_TOKEN {state}, and Socket Mode needs it.", hint=hint)
    if signing_secret is not None and not signing_secret:
        raise UsageError(
            "STEERSMAN_SLACK_SIGNING_SECRET is not set, and HTTP mode needs it.",
            hint=f"On the app's page: Basic Information, App Credentials, Signing Secret. {search_hint}".strip(),
        )


async def fetch_installation(bot_token: str, base_url: str) -> TokenInfo:
    """Fetch the bot token's identity and scopes. Raises SteersmanError if it is invalid or Slack is unreachable."""
    async with aiohttp.ClientSession(timeout=_TIMEOUT, trust_env=True) as session:
        identity, headers = await _call_method(session, base_url, "auth.test", bot_token)
        bot = str(get_path(identity, "bot_id") or "")
        bot_info, _ = await _call_method(session, base_url, "bots.info", bot_token, bot=bot)
    installation = Installation(
        workspace=str(get_path(identity, "team_id") or ""),
        enterprise=str(get_path(identity, "enterprise_id") or ""),
        app=str(get_path(bot_info, "bot.app_id") or ""),
        bot=str(get_path(identity, "user_id") or ""),
        workspace_name=str(get_path(identity, "team") or ""),
        bot_name=str(get_path(identity, "user") or ""),
    )
    if not (bot and installation.workspace and installation.app and installation.bot):
        raise Refused("The bot token does not belong to an app.", hint=_BOT_KEY_HINT)
    scopes = frozenset(scope.strip() for scope in headers.get("X-OAuth-Scopes", "").split(",") if scope.strip())
    return TokenInfo(installation, scopes, _parse_date_header(headers.get("Date", "")))


def check_token_info(token_info: TokenInfo, *, workspace: str, app: str) -> None:
    """Refuse another workspace or app than the ones that are pinned, and a missing scope. Raises Refused."""
    installation = token_info.installation
    if workspace and installation.workspace != workspace:
        raise Refused(
            f"The bot token belongs to the workspace {installation.workspace_name} ({installation.workspace}), "
            f"and STEERSMAN_SLACK_WORKSPACE says {workspace}.",
            hint="One of the two is wrong; nothing was started.",
        )
    if app and installation.app != app:
        raise Refused(
            f"The bot token belongs to the app {installation.app}, and STEERSMAN_SLACK_APP says {app}.",
            hint="One of the two is wrong; nothing was started.",
        )
    missing = sorted(REQUIRED_SCOPES - token_info.scopes)
    if token_info.scopes and missing:
        raise Refused(
            f"The bot token lacks the scope{'s' * (len(missing) > 1)} {', '.join(missing)}.", hint=_REINSTALL_HINT
        )


def build_socket_url_fetcher(app_token: str, base_url: str) -> Callable[[], Awaitable[str]]:
    """Provide a function that fetches a single-use socket URL. It raises SteersmanError if the token is wrong."""

    async def fetch_socket_url() -> str:
        async with aiohttp.ClientSession(timeout=_TIMEOUT, trust_env=True) as session:
            answer, _ = await _call_method(session, base_url, "apps.connections.open", app_token)
        return str(answer.get("url", ""))

    return fetch_socket_url


async def _call_method(
    session: aiohttp.ClientSession, base_url: str, method: str, token: str, **arguments: str
) -> tuple[Json, Mapping[str, str]]:
    """The answer, and its headers."""
    try:
        headers = {"Authorization": f"Bearer {token}"}
        async with session.post(f"{base_url}{method}", data=arguments, headers=headers) as response:
            if response.status == 429:
                wait = response.headers.get("Retry-After", "")
                seconds = float(wait) if wait.isascii() and wait.isdigit() else _DEFAULT_RETRY_AFTER
                raise TooManyRequests(
                    "Slack's rate limit is reached.", retry_after=seconds, hint=f"Try again in {seconds:.0f} seconds."
                )
            answer: JsonValue = json.loads(await response.text())
    except (aiohttp.ClientError, TimeoutError, ValueError) as error:
        raise Unavailable(
            f"Slack cannot be reached at {base_url} ({type(error).__name__}).",
            hint="Check the network, the proxy (HTTPS_PROXY) and STEERSMAN_SLACK_API_URL.",
        ) from error
    if not isinstance(answer, dict):
        raise Unavailable(f"What answers at {base_url} is not Slack.", hint="Check STEERSMAN_SLACK_API_URL.")
    if answer.get("ok") is not True:
        raise _translate_error_code(method, str(answer.get("error")), str(answer.get("needed", "")))
    return answer, response.headers


def _parse_date_header(header: str) -> datetime | None:
    try:
        return parsedate_to_datetime(header)
    except ValueError:
        return None


def _translate_error_code(method: str, code: str, needed: str) -> SteersmanError:
    """Translate Slack's error code into a message and a hint."""
    is_app_token = method == "apps.connections.open"
    name = "STEERSMAN_SLACK_APP_TOKEN" if is_app_token else "STEERSMAN_SLACK_BOT_TOKEN"
    hint = _APP_KEY_HINT if is_app_token else _BOT_KEY_HINT
    match code:
        case "invalid_auth" | "not_authed" | "token_expired" | "token_revoked" | "account_inactive":
            return Refused(f"Slack does not know the token in {name} ({code}).", hint=hint)
        case "not_allowed_token_type":
            return Refused(f"{name} holds a token of another kind.", hint=hint)
        case "missing_scope" | "no_permission" if is_app_token:
            return Refused("The app-level token lacks the scope connections:write.", hint=hint)
        case "missing_scope":
            return Refused(f"The bot token lacks the scope {needed or 'that is needed'}.", hint=_REINSTALL_HINT)
        case "socket_mode_not_enabled" | "socket_mode_disabled" | "access_denied" if is_app_token:
            return Refused(
                "Socket Mode is switched off in the app's settings.",
                hint="Switch it on (Settings, Socket Mode), or set STEERSMAN_SLACK_MODE=http.",
            )
        case "bot_not_found":
            return NotFound("Slack does not know the bot of this token.", hint=_REINSTALL_HINT)
        case _:
            return Refused(f"Slack refuses {method}: {code}.", hint="Its documentation of the method says why.")
