"""`steersman init`: a few questions, then the files of a first bot, and the steps that are left to a person."""

import json
import os
from collections.abc import Iterable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit

from bot import signing
from bot.cli.init_questions import Hosting, Interview, PrintLine, Prompt
from bot.cli.init_steps import describe_local_clusters, list_steps, name_rights_file, name_token_file
from bot.cli.manifest import render_slack_manifest
from bot.cli.rbac import render_rights
from bot.core.errors import NotFound, UsageError
from bot.core.text.suggest import join_names
from bot.kube.bot_login import render_bot_kubeconfig
from bot.kube.kubeconfig import list_contexts, load_context
from bot.kube.proxies import is_loopback
from bot.policyfile.first_policy import Team, write_first_policy
from bot.rbac.login import build_login_manifests
from bot.rbac.manifests import Account
from bot.rbac.render import render_manifests
from bot.runtime.wiring import find_kubeconfig
from bot.settings import PREFIX, Settings

_FILES: Final = ("policy.yaml", "login.yaml", "values.yaml", "kubeconfig", "checkpoint.pem", "checkpoint.pub", ".env")
_IGNORED: Final = (".env", "*.token", "kubeconfig", "checkpoint*.pem", "steersman*.db*")
_KEPT_SETTINGS: Final = ("command", "slack_api_url")
"""Settings that describe the app in Slack. The bot needs them wherever it runs."""
_ENV: Final = f"""\
# Steersman reads these settings when it starts in this folder. Its .env.example lists all of them.

# On the app's page in Slack: OAuth & Permissions, Bot User OAuth Token (xoxb-...)
{PREFIX}SLACK_BOT_TOKEN=

# Basic Information, App-Level Tokens: generate one with the scope connections:write (xapp-...)
{PREFIX}SLACK_APP_TOKEN=

{PREFIX}KUBECONFIG=kubeconfig
{PREFIX}CHECKPOINT_KEY=checkpoint.pem
{PREFIX}DATABASE_URL=sqlite:///steersman.db
"""


def run_init(settings: Settings, folder: Path, prompt: Prompt, print_line: PrintLine) -> None:
    """Ask, write the files, and say what is left. Raises UsageError, and NotFound or Refused for the kubeconfig."""
    _refuse_existing(folder, _FILES)
    path = find_kubeconfig(settings)
    if not (contexts := list_contexts(path)):
        raise NotFound(f"{path} has no context.", hint="Set KUBECONFIG to the file that you use with kubectl.")
    interview = Interview(prompt, print_line)
    team = interview.ask_team(contexts)
    hosting = interview.ask_hosting(team.clusters)
    team = interview.ask_cluster_names(team, contexts)
    home = next(cluster for cluster in team.clusters if cluster.context_name == hosting.cluster.context_name)
    hosting = replace(hosting, cluster=home)
    try:
        _write_files(settings, folder, team, hosting)
    except OSError as error:
        raise UsageError(
            f"{error.filename or folder} cannot be written: {error.strerror}.",
            hint="Name another folder: `steersman init FOLDER`.",
        ) from error
    app_link = render_slack_manifest(settings.command, "", link=True).strip()
    for line in list_steps(folder, team, hosting, app_link, settings.command):
        print_line(line)
    servers = {cluster.name: load_context(path, cluster.context_name).cluster.server for cluster in team.clusters}
    local = [name for name, server in servers.items() if is_loopback(urlsplit(server).hostname or "")]
    if local and len(servers) > 1:
        print_line(describe_local_clusters(local))


def _refuse_existing(folder: Path, names: Iterable[str]) -> None:
    if existing := [name for name in names if (folder / name).exists()]:
        raise UsageError(
            f"{folder.absolute()} has {join_names(existing)} already, and nothing is overwritten.",
            hint="Name another folder: `steersman init FOLDER`.",
        )


def _write_files(settings: Settings, folder: Path, team: Team, hosting: Hosting) -> None:
    tokens = {cluster.context_name: name_token_file(cluster) for cluster in team.clusters}
    rights = {cluster.name: name_rights_file(cluster) for cluster in team.clusters}
    if len(set(rights.values())) < len(rights):
        raise UsageError(
            "The names of two clusters differ only in punctuation, so their files would have the same name.",
            hint="Rename one: `kubectl config rename-context OLD NEW`.",
        )
    _refuse_existing(folder, [*tokens.values(), *rights.values()])
    kubeconfig = render_bot_kubeconfig(find_kubeconfig(settings), tokens)  # may refuse, so before the first file
    kept = {
        f"{PREFIX}{name.upper()}": getattr(settings, name)
        for name in _KEPT_SETTINGS
        if getattr(settings, name) != Settings.model_fields[name].default
    }
    folder.mkdir(parents=True, exist_ok=True)
    _extend_gitignore(folder / ".gitignore")
    _write_new_file(folder / "policy.yaml", write_first_policy(team))
    for name, file in rights.items():
        _write_new_file(
            folder / file, render_rights(folder / "policy.yaml", name, None, str(Account()), constrained=False)
        )
    for file in tokens.values():
        _write_new_file(folder / file, "", secret=True)
    _write_new_file(
        folder / "login.yaml", render_manifests(build_login_manifests(Account()), "The bot's login on a cluster.")
    )
    _write_new_file(folder / "kubeconfig", kubeconfig, secret=True)
    _write_new_file(folder / "values.yaml", _render_values(hosting, kept, has_kubeconfig=len(tokens) > 1))
    _write_new_file(folder / "checkpoint.pub", signing.create_key(folder / "checkpoint.pem"))
    _write_new_file(folder / ".env", _ENV + "".join(f"{name}={value}\n" for name, value in kept.items()), secret=True)


def _render_values(hosting: Hosting, settings: Mapping[str, str], *, has_kubeconfig: bool) -> str:
    image = {"repository": hosting.repository, "tag": hosting.tag, "digest": hosting.digest}
    lines = [
        '# The values of the Helm chart. `helm show values "$(steersman chart)"` lists all of them.',
        "image:",
        *(f"  {key}: {json.dumps(value)}" for key, value in image.items() if value),
        "kubeconfig: true # the logins on the clusters are in the Secret"
        if has_kubeconfig
        else f"serviceAccount: {{existing: {Account().name}}} # login.yaml creates it",
        *(["settings:"] if settings else []),
        *(f"  {name}: {json.dumps(value)}" for name, value in settings.items()),
    ]
    return "\n".join([*lines, ""])


def _extend_gitignore(path: Path) -> None:
    with path.open("a") as file:
        file.write("\n" if file.tell() else "")
        file.write("\n".join(["# Steersman's tokens, private key and database", *_IGNORED, ""]))


def _write_new_file(path: Path, content: str, *, secret: bool = False) -> None:
    with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600 if secret else 0o644), "w") as file:
        file.write(content)
