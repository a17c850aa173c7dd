"""`steersman init`: a few questions, then the files of a first bot, and the steps that are left to a person."""

import os
import re
import shlex
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final, TypeAlias

from bot import signing
from bot.cli.manifest import render_slack_manifest
from bot.cli.rbac import render_rights
from bot.core.errors import UsageError
from bot.core.policy.rules import Environment
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.kube.bot_login import render_bot_kubeconfig
from bot.kube.kubeconfig import list_contexts
from bot.policyfile.first_policy import ROLES, Member, write_first_policy
from bot.policyfile.load import load_policy
from bot.policyfile.problem import BadPolicy
from bot.rbac.login import build_login_manifests, name_login_secret
from bot.rbac.manifests import Account
from bot.rbac.render import render_manifests
from bot.runtime.wiring import find_kubeconfig, load_registry
from bot.settings import PREFIX, Settings
from bot.slack.render.escape import is_person

Prompt: TypeAlias = Callable[[str, str], str]
"""Ask a question with the answer that Enter gives."""
PrintLine: TypeAlias = Callable[[str], object]

_ALL: Final = "all"
_ENVIRONMENTS: Final = {
    "prod": Environment.PRODUCTION,
    "live": Environment.PRODUCTION,
    "stag": Environment.STAGING,
    "test": Environment.DEVELOPMENT,
    "dev": Environment.DEVELOPMENT,
    "kind": Environment.DEVELOPMENT,
    "minikube": Environment.DEVELOPMENT,
}
"""What a cluster is for, by a part of its name."""
_ACCOUNT: Final = f"{Account().namespace}/{Account().name}"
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


def run_init(settings: Settings, folder: Path, ask: Prompt, print_line: PrintLine) -> None:
    """Ask, write the files, and say what is left. Raises UsageError, and NotFound without a kubeconfig."""
    _refuse_existing(folder)
    path = find_kubeconfig(settings)
    clusters = _ask_clusters([context.name for context in list_contexts(path)], ask, print_line)
    people = _ask_people(clusters, ask, print_line)
    files = {name: re.sub(r"[^\w.-]", "-", name) for name in clusters}
    folder.mkdir(parents=True, exist_ok=True)
    _write_new_file(folder / "policy.yaml", write_first_policy(clusters, people))
    for name, file in files.items():
        _write_new_file(
            folder / f"rights-{file}.yaml",
            render_rights(folder / "policy.yaml", name, None, _ACCOUNT, constrained=False),
        )
        _write_new_file(folder / f"{file}.token", "", secret=True)
    _write_new_file(
        folder / "login.yaml", render_manifests(build_login_manifests(Account()), "The bot's login on a cluster.")
    )
    _write_new_file(
        folder / "kubeconfig", render_bot_kubeconfig(path, {name: f"{file}.token" for name, file in files.items()})
    )
    _write_new_file(folder / "checkpoint.pub", signing.create_key(folder / "checkpoint.pem"))
    _write_new_file(folder / ".env", _ENV, secret=True)
    for line in _list_next_steps(folder, files, render_slack_manifest(settings.command, "", link=True).strip()):
        print_line(line)


def _refuse_existing(folder: Path) -> None:
    names = ("policy.yaml", "login.yaml", "kubeconfig", "checkpoint.pem", "checkpoint.pub", ".env")
    if existing := [name for name in names if (folder / name).exists()]:
        raise UsageError(
            f"{folder.absolute()} has {join_names(existing)} already, and nothing is overwritten.",
            hint="Name another folder: `steersman init FOLDER`.",
        )


def _ask_clusters(context_names: Sequence[str], ask: Prompt, print_line: PrintLine) -> Mapping[str, Environment]:
    print_line(f"The kubeconfig has the contexts {join_names(context_names)}.")
    while True:
        answer = ask("Which clusters shall the bot serve (names with spaces between)", _ALL)
        chosen = list(context_names) if answer == _ALL else answer.replace(",", " ").split()
        unknown = [name for name in chosen if name not in context_names]
        if chosen and not unknown:
            return {name: _ask_environment(name, ask, print_line) for name in chosen}
        print_line(
            f"There is no context {join_names(unknown, 'or')}. "
            f"{format_did_you_mean(find_nearest(unknown[0], context_names) or context_names)}"
        )


def _ask_environment(cluster: str, ask: Prompt, print_line: PrintLine) -> Environment:
    guess = next((kind for part, kind in _ENVIRONMENTS.items() if part in cluster.lower()), Environment.PRODUCTION)
    return Environment(_ask_choice(f"What is {cluster} for", list(Environment), guess, ask, print_line))


def _ask_people(clusters: Mapping[str, Environment], ask: Prompt, print_line: PrintLine) -> Sequence[Member]:
    """Ask until there are no more people. Each answer is checked as the policy that it makes."""
    print_line("Who may use it? Slack shows a member id in a person's profile, under ⋮, Copy member ID.")
    people: list[Member] = []
    while True:
        member = ask("The member id of another person, or Enter" if people else "Your member id", "")
        if not member and people:
            return people
        if not is_person(member):
            print_line(f"{member or 'Nothing'} is not a member id. They look like U0123ABCD.")
            continue
        name = ask("Their name, in one word" if people else "Your name, in one word", "")
        role = _ask_choice("Their role", list(ROLES), "deployer", ask, print_line) if people else "admin"
        new = Member(member, name, role)
        try:
            load_policy(write_first_policy(clusters, [*people, new]).encode(), load_registry())
            people.append(new)
        except BadPolicy as error:
            print_line(re.sub("`people[^`]*`", "A name", error.problems[0].message))


def _ask_choice(question: str, choices: Sequence[str], default: str, ask: Prompt, print_line: PrintLine) -> str:
    while True:
        answer = ask(f"{question} ({', '.join(choices)})", default).lower()
        if matches := [choice for choice in choices if answer and choice.startswith(answer)]:
            return matches[0]
        print_line(f"It must be {join_names(choices, 'or')}.")


def _write_new_file(path: Path, content: str, *, secret: bool = False) -> None:
    with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600 if secret else 0o644), "w") as file:
        file.write(content)


def _list_next_steps(folder: Path, files: Mapping[str, str], link: str) -> Iterator[str]:
    template = "-o go-template='{{.data.token | base64decode}}'"
    secret = f"-n {Account().namespace} get secret {name_login_secret(Account())} {template}"
    yield f"\nThe files are in {folder.absolute()}. What is left to do there:\n"
    yield "1. Give the bot its login and its rights on each cluster, as an administrator:"
    for name, file in files.items():
        context = f"kubectl --context {shlex.quote(name)}"
        yield f"     {context} apply -f login.yaml -f rights-{file}.yaml"
        yield f"     {context} {secret} > {file}.token"
    yield "2. Make the app in Slack with this link, and install it to the workspace:"
    yield f"     {link}"
    yield "3. Copy its two tokens into .env, which says where they are."
    yield "4. Check everything, then start the bot:"
    yield "     steersman doctor"
    yield "     steersman run"
