"""The manifest, the scopes and the code agree: every call has its scope, and every scope is used."""

import ast
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest
from click.testing import CliRunner, Result
from rigs.slack import scopes
from rigs.slack.manifest_errors import find_manifest_errors

import commands
from bot.__main__ import cli
from bot.core.command import CommandRegistry
from bot.core.errors import UsageError
from bot.slack.manifest import EVENTS, build_manifest
from bot.slack.receive.payloads import INVESTIGATE, parse_event
from bot.slack.scopes import OPTIONAL_SCOPES, REQUIRED_SCOPES

ROOT = Path(__file__).parents[2]
REGISTRY = CommandRegistry.of(commands)

SCOPES_OF_EVENTS = {
    "app_home_opened": set[str](),
    "app_mention": {"app_mentions:read"},
    "app_uninstalled": set[str](),
    "channel_shared": {"channels:read", "groups:read"},
    "channel_unshared": {"channels:read", "groups:read"},
    "message.im": {"im:history"},
    "tokens_revoked": set[str](),
}
"""docs.slack.dev/reference/events: what each asks for."""

FAMILIES = {
    "conversations.history": ("channels", "groups", "im"),
    "conversations.info": ("channels", "groups", "im", "mpim"),
}
"""Of which kinds of conversation we ask what; all else we ask of channels."""


def run_manifest_command(*words: str) -> Result:
    return CliRunner().invoke(cli, ["manifest", *words])


def read_manifest(*words: str) -> dict[str, Any]:
    result = run_manifest_command(*words)
    assert result.exit_code == 0
    made: dict[str, Any] = json.loads(result.output)
    return made


def list_called_methods() -> set[str]:
    """Every method of the Web API whose name stands somewhere in the door."""
    return {
        node.value
        for path in (ROOT / "bot/slack").rglob("*.py")
        for node in ast.walk(ast.parse(path.read_text()))
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and scopes.is_known_method(node.value)
    }


def iter_scopes(method: str) -> Iterator[str]:
    for family in FAMILIES.get(method, ("channels", "groups")):
        if scope := scopes.get_needed_scope(method, family):
            yield scope


def test_the_methods_that_are_called_are_those_that_we_know_of() -> None:
    assert {"chat.postMessage", "chat.update", "users.info", "views.open", "views.publish"} <= list_called_methods()


@pytest.mark.parametrize("method", sorted(list_called_methods()))
def test_every_method_that_is_called_has_its_scope_in_the_manifest(method: str) -> None:
    asked = read_manifest()["oauth_config"]["scopes"]["bot"]

    assert set(iter_scopes(method)) <= set(asked)


def test_every_requested_scope_is_used() -> None:
    used = {scope for method in list_called_methods() for scope in iter_scopes(method)}
    used |= {scope for event in EVENTS for scope in SCOPES_OF_EVENTS[event]}

    assert {*REQUIRED_SCOPES, *OPTIONAL_SCOPES} == {
        *used,
        "commands",
        "files:read",
        "users:read.email",
    }  # these belong to no method that is called


def test_optional_scopes_may_be_declined() -> None:
    asked = read_manifest()["oauth_config"]["scopes"]

    assert set(asked["bot_optional"]) == set(OPTIONAL_SCOPES)
    assert set(asked["bot_optional"]) < set(asked["bot"])


@pytest.mark.parametrize("name", EVENTS)
def test_every_event_that_is_subscribed_to_is_understood(name: str) -> None:
    kind, _, channel_type = name.partition(".")
    inner = {
        "type": kind,
        "channel_type": channel_type,
        "tab": "home",
        "user": "U01ALICE",
        "channel": "C1",
        "text": "x",
    }

    assert parse_event({"event_id": "Ev1", "team_id": "T1", "event": inner}, "U0BOT") is not None


def test_the_shortcut_is_the_one_that_is_understood() -> None:
    [shortcut] = read_manifest()["features"]["shortcuts"]

    assert shortcut["callback_id"] == INVESTIGATE


@pytest.mark.parametrize("address", ["", "https://bot.example.com"])
def test_slack_takes_the_manifest(address: str) -> None:
    assert find_manifest_errors(build_manifest(REGISTRY, "/k8s", address)) == ()


def test_invalid_manifest_is_detected() -> None:
    made = json.loads(json.dumps(build_manifest(REGISTRY, f"/{'k' * 40}")))
    made["display_information"] |= {"name": "S" * 36, "long_description": "short"}
    made["features"]["bot_user"]["display_name"] = "Steersman!"
    made["features"]["shortcuts"][0]["name"] = "Investigate with Steersman"
    made["settings"]["event_subscriptions"]["bot_events"].append("app_mention")
    made["settings"]["interactivity"]["request_url"] = "https://bot.example.com"

    assert len(find_manifest_errors(made)) == 7


def test_the_command_is_that_of_the_settings(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("STEERSMAN_COMMAND", "/kube")

    made = read_manifest()

    assert made["features"]["slash_commands"][0]["command"] == "/kube"
    assert "/kube help" in made["display_information"]["long_description"]


def test_without_an_address_nothing_is_opened_to_the_internet() -> None:
    made = read_manifest()

    assert made["settings"]["socket_mode_enabled"] is True
    assert "https://" not in json.dumps(made)


def test_with_an_address_everything_is_sent_there() -> None:
    made = read_manifest("--address", "https://bot.example.com/")

    at = "https://bot.example.com/slack/events"
    assert made["settings"]["socket_mode_enabled"] is False
    assert made["features"]["slash_commands"][0]["url"] == at
    assert made["settings"]["interactivity"]["request_url"] == at
    assert made["settings"]["interactivity"]["message_menu_options_url"] == at
    assert made["settings"]["event_subscriptions"]["request_url"] == at


@pytest.mark.parametrize("address", ["http://bot.example.com", "bot.example.com", "https://", "https://a/b?c=d"])
def test_an_address_that_slack_cannot_send_to_is_refused_with_the_right_form(address: str) -> None:
    with pytest.raises(UsageError, match="cannot send"):
        build_manifest(REGISTRY, "/k8s", address)

    result = run_manifest_command("--address", address)
    assert result.exit_code == 2
    assert "https://bot.example.com" in result.output


def test_the_link_opens_slack_with_the_same_manifest() -> None:
    link = urlsplit(run_manifest_command("--url").output.strip())

    assert (link.scheme, link.netloc, link.path) == ("https", "api.slack.com", "/apps")
    assert json.loads(parse_qs(link.query)["manifest_json"][0]) == read_manifest()


def test_the_file_for_the_deployment_is_what_the_program_prints() -> None:
    """`steersman manifest > deploy/slack-manifest.json` brings it up to date."""
    assert (ROOT / "deploy/slack-manifest.json").read_text() == run_manifest_command().output
