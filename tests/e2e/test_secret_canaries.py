"""No secret gets out: canaries in Secrets, in variables, flags and files that look like secrets, and in error texts.

What is searched are surfaces: replies, logs at DEBUG, and all that the ledger keeps. `logs` shows what somebody asked
to read and may read, so a container's own output is no canary here; the lines that a follow quotes from it are.
"""

import asyncio
import json
import logging
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass, replace
from typing import Any, TypeAlias

import pytest
import structlog
from rigs.bots.chat import as_text
from rigs.bots.whole_bot import WholeBot, run_small_world, run_whole_bot
from rigs.network.faulty_proxy import ProxiedCall, answer_with, is_any_call, is_dry_run, is_mutating, refuse_with
from rigs.samples.app_with_secrets import (
    CANARIES,
    CHANGE_COMMANDS,
    NEW,
    READ_COMMANDS,
    change_password,
    create_app_with_secrets,
    create_event,
)
from rigs.samples.canaries import list_encodings

from bot.core.ledger import ActionRecord
from bot.demo.policy import build_demo_policy
from bot.runtime.wiring import log_to_stderr, report_bug
from bot.settings import LogFormat, LogLevel, Settings

Surface: TypeAlias = tuple[str, Callable[[], str]]


@dataclass(frozen=True)
class CanaryRig:
    """The bot, and everything that is searched for canaries."""

    whole_bot: WholeBot
    surfaces: tuple[Surface, ...]

    async def says(self, line: str, by: str = "bob") -> str:
        return (await self.whole_bot.bot.says(line, by=by)).all_text

    def assert_nothing_got_out(self) -> None:
        texts = [(surface_name, read()) for surface_name, read in self.surfaces]
        lines = {(surface_name, line) for surface_name, text in texts for line in text.splitlines()}
        leaking_lines = [(surface_name, line[:400]) for surface_name, line in lines if CANARIES.find_in(line)]
        assert leaking_lines == []
        assert [(surface_name, names) for surface_name, text in texts if (names := CANARIES.find_in(text))] == []


@pytest.fixture
async def canary_rig(caplog: pytest.LogCaptureFixture, capfd: pytest.CaptureFixture[str]) -> AsyncIterator[CanaryRig]:
    caplog.set_level(logging.DEBUG)
    async with run_small_world() as world:
        for cluster in world.clusters.values():
            create_app_with_secrets(cluster.store)
        async with run_whole_bot(world) as whole_bot:
            (answer,) = [await whole_bot.bot.says("deploy bank v2", by="bob")]
            assert "v2 rolled out" in answer.reply.headline
            change_password(world)
            yield CanaryRig(whole_bot, build_surfaces(whole_bot, caplog, capfd))


def build_surfaces(
    whole_bot: WholeBot, caplog: pytest.LogCaptureFixture, capfd: pytest.CaptureFixture[str]
) -> tuple[Surface, ...]:
    def replies() -> str:
        recorded_replies = whole_bot.bot.recorder.replies
        lines = [f"{button.line} {button.ask}" for reply in recorded_replies for button in reply.buttons()]
        return "\n".join([*map(as_text, recorded_replies), *lines])

    def ledger() -> str:
        return "\n".join(f"{name}: {value!r}" for name, value in vars(whole_bot.ledger).items())

    return (
        ("replies", replies),
        ("ledger", ledger),
        ("logs", lambda: caplog.text),
        ("output", lambda: "".join(capfd.readouterr())),
        ("bugs", lambda: repr(whole_bot.bugs)),
    )


async def test_no_query_shows_a_secret_even_to_a_permitted_reader(canary_rig: CanaryRig) -> None:
    roles = tuple(replace(role, commands=role.commands[:1]) for role in build_demo_policy().roles)  # without `secret *`
    assert "pin" in await canary_rig.says("secret keys bank") + await canary_rig.says("secret set bank pin")
    canary_rig.whole_bot.people.set_policy(replace(build_demo_policy(), roles=roles))
    reply_texts = [await canary_rig.says(line) for line in READ_COMMANDS]
    pod = next(line for line in reply_texts[READ_COMMANDS.index("pods")].split() if line.startswith("bank-"))
    await canary_rig.says(f"show pod/{pod}")
    revision = next(
        word for word in reply_texts[READ_COMMANDS.index("get replicasets")].split() if word.startswith("bank-")
    )
    await canary_rig.says(f"show replicaset/{revision}")

    assert "pin" in reply_texts[READ_COMMANDS.index("show secret/bank")]  # it was read, and its keys are shown
    assert "DB_PASSWORD" in reply_texts[READ_COMMANDS.index("show bank")]
    assert "--db-password" in reply_texts[READ_COMMANDS.index("rollout history bank --revision 1")]
    canary_rig.assert_nothing_got_out()


async def test_no_action_shows_or_stores_a_secret(canary_rig: CanaryRig) -> None:
    reply_texts = [await canary_rig.says(line) for line in CHANGE_COMMANDS]

    assert "*** (before)" in reply_texts[0]  # the variable's change is told, its values are not
    assert "cannot be pulled" in reply_texts[CHANGE_COMMANDS.index("deploy bank v-bad")]
    await canary_rig.says("scale bank 0")
    await canary_rig.whole_bot.bot.clicks("Cancel", by="bob")
    for line in ("audit", "audit --csv", "why bank", "changes bank"):
        await canary_rig.says(line)
    canary_rig.assert_nothing_got_out()


async def test_no_secret_is_stored_while_an_action_runs(canary_rig: CanaryRig, monkeypatch: pytest.MonkeyPatch) -> None:
    ledger = canary_rig.whole_bot.ledger
    begin, advance = ledger.add_action, ledger.advance_action
    stored_texts: list[str] = []

    async def begun(*what: Any, **more: Any) -> ActionRecord:
        stored_texts.append(repr(what))
        return await begin(*what, **more)

    async def advanced(*what: Any) -> ActionRecord:
        stored_texts.append(repr(what))
        return await advance(*what)

    monkeypatch.setattr(ledger, "add_action", begun)
    monkeypatch.setattr(ledger, "advance_action", advanced)
    for line in CHANGE_COMMANDS:
        await canary_rig.says(line)

    assert len(stored_texts) > len(CHANGE_COMMANDS)
    assert CANARIES.find_in("\n".join(stored_texts)) == []


@pytest.mark.parametrize("form", list(list_encodings(NEW)))
async def test_refusal_that_quotes_a_variable_does_not_leak_it(
    canary_rig: CanaryRig, form: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        canary_rig.whole_bot.clock, "sleep", lambda _: asyncio.sleep(0.001)
    )  # between tries of a conflict
    echo = list_encodings(NEW)[form]
    api_errors = (
        (422, "Invalid", f'Deployment.apps "bank" is invalid: spec.env[0].value: Invalid value: "{echo}": too odd'),
        (403, "Forbidden", f'admission webhook "odd.example" denied the request: the value {echo} is forbidden'),
        (400, "BadRequest", f"strict decoding error: unknown field {echo}"),
        (409, "Conflict", f"the object has been modified: {echo}"),
        (500, "InternalError", f'failed calling webhook "odd.example": {echo}'),
        (422, "Invalid", f"{'x' * 370} {echo}"),  # cut off in the middle of it
    )
    for place, (when, line) in enumerate(((is_dry_run, "deploy bank v3"), (is_mutating, "scale bank 3"))):
        for code, reason, message in api_errors:
            canary_rig.whole_bot.dev.inject(when, refuse_with(code, reason, message), times=None)
            answer = await canary_rig.says(line)
            canary_rig.whole_bot.dev.clear()
            assert answer, (place, code)
    canary_rig.whole_bot.dev.inject(is_dry_run, answer_with(502, echo))
    await canary_rig.says("deploy bank v3")
    deployment_json = json.dumps(
        canary_rig.whole_bot.world.clusters["dev"].store.get("deployments.apps", "shop", "bank")
    )
    warning = f'299 - "{strip_unsafe_characters(echo)} is deprecated"'
    canary_rig.whole_bot.dev.inject(
        is_dry_run, answer_with(200, deployment_json, Warning=warning, Content_Type="application/json")
    )
    assert "The API server warns" in await canary_rig.says("deploy bank v3")
    canary_rig.assert_nothing_got_out()


@pytest.mark.parametrize("form", list(list_encodings(NEW)))
async def test_event_that_quotes_a_variable_is_shown_without_it(canary_rig: CanaryRig, form: str) -> None:
    create_event(canary_rig.whole_bot.world, "odd", f"The password {list_encodings(NEW)[form]} was not taken")

    reply_texts = [await canary_rig.says(line) for line in ("bank", "events bank", "show deploy/bank", "status bank")]

    assert "was not taken" in reply_texts[1]
    canary_rig.assert_nothing_got_out()


@pytest.mark.parametrize(
    "words",
    [
        "env DB_PASSWORD={} is not allowed",
        'exec: ["run","--db-password","{}"]',
        "started with --api-token={} in its command",
        "Env:[]EnvVar{{EnvVar{{Name:DB_PASSWORD,Value:{},}}}}",
        '{{"name": "DB_PASSWORD", "value": "{}"}}',
        "Get https://bank:{}@registry.example/v2/: unauthorized",
        "authorization: Bearer {}",
    ],
)
async def test_value_marked_as_secret_is_hidden_wherever_it_is_quoted(canary_rig: CanaryRig, words: str) -> None:
    """Nobody can know these values: not the app's, but those of the Secret."""
    plain = "".join(letter for letter in CANARIES.values["of the Secret"] if letter.isascii() and letter.isalnum())
    create_event(canary_rig.whole_bot.world, "odd", words.format(plain), workload="something-else")
    whole_bot = canary_rig.whole_bot

    for line in ("events", "get events", "events -A"):
        await canary_rig.says(line)
    whole_bot.dev.inject(is_dry_run, refuse_with(422, "Invalid", words.format(plain)))
    await canary_rig.says("deploy bank v3")

    output = "\n".join(read() for surface_name, read in canary_rig.surfaces if surface_name in ("replies", "ledger"))
    assert not [plain[at : at + 8] for at in range(len(plain) - 7) if plain[at : at + 8] in output]


async def test_unparsable_response_body_is_not_quoted(canary_rig: CanaryRig) -> None:
    def listing(proxied_call: ProxiedCall) -> bool:
        return proxied_call.method == "GET" and proxied_call.path.endswith("/deployments")

    for body in (
        f'{{"items": [{{"metadata": {{"name": 5}}, "x": "{strip_unsafe_characters(NEW)}"',
        f"<html>{NEW}</html>",
        NEW,
    ):
        canary_rig.whole_bot.dev.inject(listing, answer_with(200, body), times=None)
        await canary_rig.says("apps")
        canary_rig.whole_bot.dev.clear()
        canary_rig.whole_bot.dev.inject(is_any_call, answer_with(403, body), times=None)
        await canary_rig.says("pods")
        canary_rig.whole_bot.dev.clear()
    canary_rig.assert_nothing_got_out()


@pytest.mark.parametrize("form", list(LogFormat))
def test_log_line_hides_values_that_look_like_secrets(form: LogFormat, capsys: pytest.CaptureFixture[str]) -> None:
    log_to_stderr(Settings.model_construct(log_level=LogLevel.DEBUG, log_format=form))
    try:
        login = "postgres://bob:hunter2-x@db/x"  # pragma: allowlist secret
        report_bug("r1", ValueError(f"cannot read DB_PASSWORD=hunter2-x from {login}"))
        structlog.get_logger().debug("asked", header="authorization: Bearer hunter2-x-hunter2-x")
    finally:
        structlog.reset_defaults()

    stderr = capsys.readouterr().err
    assert "hunter2" not in stderr
    assert "cannot read DB_PASSWORD=***" in stderr


def strip_unsafe_characters(text: str) -> str:
    """As a header or a JSON string can hold it."""
    return "".join(letter for letter in text if letter.isascii() and letter.isprintable() and letter not in '"\\')


def test_the_search_itself_finds_every_form() -> None:
    for form, encoded in list_encodings(NEW).items():
        assert CANARIES.find_in(f"Something said {encoded} here."), form
        assert CANARIES.find_in(f"cut off: {encoded[:12]}…"), form
    assert CANARIES.find_in("Nothing of that sort is said here, in so many words and at some length.") == []
