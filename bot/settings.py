"""Settings: read once from the environment and `.env`, and passed down as a value.

Here belong the settings' names, defaults and limits, and the sentences about wrong ones. Each is an environment
variable `STEERSMAN_<NAME>`; `.env.example` lists them all (a test keeps it equal). Nobody below the root imports this.
"""

import difflib
import os
import re
from collections.abc import Mapping
from enum import StrEnum
from pathlib import Path
from typing import Annotated, Final, TypeAlias

from pydantic import AfterValidator, BeforeValidator, Field, SecretStr, StringConstraints, TypeAdapter, ValidationError
from pydantic_settings import BaseSettings, EnvSettingsSource, PydanticBaseSettingsSource, SettingsConfigDict

from bot import env_file
from bot.core.errors import UsageError

PREFIX = "STEERSMAN_"
ENV_FILE = Path(".env")
# Read by the test suite (`make soak`); the processes that a test starts inherit it.
_IGNORED_NAMES = frozenset({"STEERSMAN_SOAK"})


# For a Service called steersman Kubernetes sets these in every pod beside it, as Docker's links once did
# (https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables).
_SERVICE_LINK: Final = re.compile(
    rf"{PREFIX}(\w+_)?(SERVICE_HOST|SERVICE_PORT(_\w+)?|PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)"
)
_SERVICE_ADDRESS: Final = re.compile(r"(tcp|udp|sctp)://")

_SecretFile: TypeAlias = Annotated[Path | None, AfterValidator(lambda path: path and path.expanduser())]


class LogLevel(StrEnum):
    DEBUG = "debug"
    INFO = "info"
    WARNING = "warning"
    ERROR = "error"


class LogFormat(StrEnum):
    TEXT = "text"
    JSON = "json"


class MessageForm(StrEnum):
    NATIVE = "native"
    TABLE = "table"
    MONOSPACED = "monospaced"
    TEXT = "text"


class SlackMode(StrEnum):
    SOCKET = "socket"
    HTTP = "http"


class _Environment(EnvSettingsSource):
    """The environment, without the variables of Services."""

    def _load_env_vars(self) -> Mapping[str, str | None]:
        return {
            name: value for name, value in super()._load_env_vars().items() if not _is_service_variable(name, value)
        }


class Settings(BaseSettings):
    """The settings of the process. Build them with `read_settings`, which explains invalid values."""

    model_config = SettingsConfigDict(
        env_prefix=PREFIX,
        env_file=ENV_FILE,
        env_ignore_empty=True,
        dotenv_filtering="match_prefix",
        extra="forbid",
        frozen=True,
    )

    @classmethod
    def settings_customise_sources(
        cls,
        settings_cls: type[BaseSettings],
        init_settings: PydanticBaseSettingsSource,
        env_settings: PydanticBaseSettingsSource,
        dotenv_settings: PydanticBaseSettingsSource,
        file_secret_settings: PydanticBaseSettingsSource,
    ) -> tuple[PydanticBaseSettingsSource, ...]:
        """Read the environment without what Kubernetes sets for a Service of our name."""
        return _Environment(settings_cls), dotenv_settings

    log_level: Annotated[
        LogLevel,
        BeforeValidator(str.lower),
        Field(description="The least important log line to write, on standard error: debug, info, warning, error"),
    ] = LogLevel.WARNING
    log_format: Annotated[
        LogFormat, BeforeValidator(str.lower), Field(description="What a log line looks like: text or json")
    ] = LogFormat.TEXT
    kubeconfig: Annotated[
        Path | None,
        AfterValidator(lambda path: path and path.expanduser()),
        Field(description="Kubeconfig of the clusters to steer; unset: KUBECONFIG, then ~/.kube/config, as in kubectl"),
    ] = None
    request_timeout_seconds: Annotated[
        float, Field(gt=0, le=300, description="How long one request to a cluster may take")
    ] = 10
    command: Annotated[
        str,
        BeforeValidator(lambda typed: typed if typed.startswith("/") else f"/{typed}"),
        StringConstraints(pattern=r"^/[a-z0-9_-]{1,31}$"),
        Field(description="The slash command that people type"),
    ] = "/k8s"
    commands_per_minute: Annotated[
        int, Field(ge=1, description="How many commands one person may type a minute, in each process")
    ] = 120
    field_manager: Annotated[
        str,
        StringConstraints(pattern=r"^[ -~]{1,128}$"),
        Field(description="The name under which the clusters record our changes (managedFields)"),
    ] = "steersman"
    follow_limit_seconds: Annotated[
        float, Field(gt=0, le=86_400, description="How long a rollout is followed before its verdict is left open")
    ] = 3600
    allow_overprivileged: Annotated[
        bool,
        Field(description="Start although the bot's own login may do too much on a cluster: true or false"),
    ] = False
    database_url: Annotated[
        SecretStr,
        Field(description="Where everything is kept: a SQLite file, or postgresql://user:[password]@host/name"),
    ] = SecretStr("sqlite:///~/.local/state/steersman/steersman.db")
    lease_seconds: Annotated[
        float, Field(ge=2, le=300, description="How long a process may miss heartbeats before another takes over")
    ] = 15
    checkpoint_key: Annotated[
        Path | None,
        AfterValidator(lambda path: path and path.expanduser()),
        Field(description="The key that signs the audit's checkpoints; `steersman audit key --new FILE` makes one"),
    ] = None
    console_state: Annotated[
        Path,
        Field(description="The folder where `steersman console` keeps a database of its changes, one per context"),
    ] = Path("~/.local/state/steersman/console")
    slack_mode: Annotated[
        SlackMode,
        BeforeValidator(str.lower),
        Field(description="How Slack delivers requests: socket (nothing is opened to the internet), or http"),
    ] = SlackMode.SOCKET
    slack_bot_token: Annotated[
        SecretStr | None, Field(description="xoxb-…: the app's page, OAuth & Permissions, Bot User OAuth Token")
    ] = None
    slack_bot_token_file: _SecretFile = Field(None, description="A file that holds it, in place of the setting above")
    slack_app_token: Annotated[
        SecretStr | None,
        Field(description="xapp-…, with socket: Basic Information, App-Level Tokens, with the scope connections:write"),
    ] = None
    slack_app_token_file: _SecretFile = Field(None, description="A file that holds it, in place of the setting above")
    slack_signing_secret: Annotated[
        SecretStr | None, Field(description="With http: the app's page, Basic Information, Signing Secret")
    ] = None
    slack_signing_secret_file: _SecretFile = Field(
        None, description="A file that holds it, in place of the setting above"
    )
    slack_sockets: Annotated[
        int, Field(ge=2, le=5, description="Sockets of each process; Slack gives an app ten in all")
    ] = 2
    slack_workspace: Annotated[
        str,
        StringConstraints(pattern=r"^(T[A-Z0-9]{2,20})?$"),
        Field(description="The one workspace to serve (T…); a token of another one is refused; unset: the token's own"),
    ] = ""
    slack_app: Annotated[
        str,
        StringConstraints(pattern=r"^(A[A-Z0-9]{2,20})?$"),
        Field(description="The id of this app (A…); a token of another one is refused; unset: the token's own"),
    ] = ""
    slack_api_url: Annotated[
        str,
        BeforeValidator(lambda typed: typed if typed.endswith("/") else f"{typed}/"),
        StringConstraints(pattern=r"^https?://[^\s/]+/(\S*/)?$"),
        Field(description="Slack's Web API; another one for GovSlack, or a local Slack"),
    ] = "https://slack.com/api/"
    slack_message_form: Annotated[
        MessageForm,
        BeforeValidator(str.lower),
        Field(description="The richest form of messages: native, table, monospaced or text; see `doctor --send`"),
    ] = MessageForm.NATIVE
    slack_ephemeral_form: Annotated[
        MessageForm,
        BeforeValidator(str.lower),
        Field(description="A further limit for answers that only one person sees in a channel"),
    ] = MessageForm.TABLE
    http_port: Annotated[
        int, Field(ge=0, le=65_535, description="With http: where Slack's requests come in, at /slack/events")
    ] = 3000
    health_port: Annotated[int, Field(ge=0, le=65_535, description="Where /healthz, /readyz and /metrics answer")] = (
        8080
    )
    listen_host: Annotated[
        str, Field(min_length=1, description="The address that both listen on; in a container 0.0.0.0")
    ] = "127.0.0.1"


def read_settings() -> Settings:
    """The settings of this process: the environment over `.env` over the defaults.

    Raises UsageError for an invalid value, an unknown `STEERSMAN_` name or an unreadable `.env`. A silent fallback to
    the default would go unnoticed until it caused an incident.
    """
    env_file.check_env_file(ENV_FILE, PREFIX)
    for name, value in sorted(os.environ.items()):
        if (
            name.upper().startswith(PREFIX)
            and name.upper() not in _IGNORED_NAMES
            and not _is_service_variable(name, value)
        ):
            _refuse_unknown(name)
    try:
        return Settings()
    except ValidationError as error:
        first_error = error.errors(include_url=False)[0]
        field_name = str(first_error["loc"][0])
        if first_error["type"] == "extra_forbidden":
            _refuse_unknown(field_name)
        name = f"{PREFIX}{field_name.upper()}"
        raise UsageError(
            f"{name} is {first_error['input']!r} {_describe_source(name)}: {first_error['msg']}",
            hint=f"{Settings.model_fields[field_name].description} (.env.example has them all)",
        ) from error


def parse_setting(name: str, text: str) -> object:
    """Return the value that a setting would have with this text, None if the text is invalid."""
    try:
        return TypeAdapter(Settings.model_fields[name].rebuild_annotation()).validate_python(text)
    except ValidationError:
        return None


def is_json_logging() -> bool:
    """Whether the log is to be JSON, for errors that end the start before all settings were read."""
    name = f"{PREFIX}LOG_FORMAT"
    values = [value for env_name, value in os.environ.items() if env_name.upper() == name and value]
    return (values[0] if values else env_file.read_value(ENV_FILE, name)).lower() == LogFormat.JSON


def describe_searched_places() -> str:
    """Where a setting that is not set was looked for."""
    state = "" if ENV_FILE.is_file() else ", which does not exist"
    return f"I looked in the environment and in {ENV_FILE.absolute()}{state}."


def _describe_source(name: str) -> str:
    """Where a setting's value came from."""
    if any(env_name.upper() == name and value for env_name, value in os.environ.items()):
        return "in the environment"
    return f"in line {env_file.find_line(ENV_FILE, name)} of {ENV_FILE.absolute()}"


def _is_service_variable(name: str, value: str | None) -> bool:
    """Whether Kubernetes set a variable for a Service: `STEERSMAN_PORT=tcp://10.0.0.7:8080`, and those beside it."""
    name = name.upper()
    address = name.startswith(PREFIX) and name.endswith("_PORT") and _SERVICE_ADDRESS.match(value or "")
    return bool(address or _SERVICE_LINK.fullmatch(name))


def read_secret(settings: Settings, name: str) -> str:
    """Return a secret from its setting or from the file that `<name>_file` names; "" if neither is set.

    Raises UsageError if both are set, or if the file cannot be read.
    """
    value: SecretStr | None = getattr(settings, name)
    file: Path | None = getattr(settings, f"{name}_file")
    if file is None:
        return value.get_secret_value().strip() if value else ""
    variable = f"{PREFIX}{name.upper()}"
    if value is not None:
        raise UsageError(f"{variable} and {variable}_FILE are both set.", hint="Keep one of the two.")
    try:
        return file.read_text().strip()
    except (OSError, UnicodeDecodeError) as error:
        reason = error.strerror if isinstance(error, OSError) else "it is not text"
        raise UsageError(
            f"{variable}_FILE names {file}, which cannot be read: {reason}.", hint="Mount it, or set the token itself."
        ) from error


def _refuse_unknown(name: str) -> None:
    fields = list(Settings.model_fields)
    setting = name.lower().removeprefix(PREFIX.lower())
    if setting in fields:
        return
    similar = difflib.get_close_matches(setting, fields, n=1) or fields
    names = ", ".join(PREFIX + field.upper() for field in similar)
    raise UsageError(
        f"There is no setting {PREFIX}{setting.upper()}",
        hint=f"Did you mean {names}?" if similar is not fields else f"There are {names}",
    )
