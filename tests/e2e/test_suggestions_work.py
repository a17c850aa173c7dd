"""Whatever a reply suggests, as a button or as a line in its text, can be done: it parses, and its names exist."""

import os
import random
import re
from collections.abc import Iterator

import pytest
from rigs.bots.chat import Answer, Bot, as_text
from rigs.bots.interpreted_lines import interpret_line, read_rows

from bot.core.command import Query
from bot.core.parsing.free_text.phrase_matcher import split_tokens
from bot.core.policy.engine import Confirm

CHANGES = (
    "deploy myapp", "deploy myapp v2", "scale myapp 4", "undo myapp", "restart cart", "deploy myapp v-bad", "why myapp",
    "undo myapp", "rollout pause cart", "status cart", "deploy myapp v2 to prod", "approvals", "lock cart", "locks",
    "freeze in data --for 1h --reason x", "silence 1h for myapp", "env set myapp A=b", "env get myapp", "versions",
)  # fmt: skip
MISTAKES = (
    "status mailr", "get deplyo", "show svc/myap", "show ingres myapp", "logs myapp -c x", "scale myapp --replcas 4",
    "delete pod/x", "can deplo", "who-can deplo", "help deplo", "digst", "logs grafana", "restart payments", "logs",
    "job run x", "cordon dev-worker-9", "undo myapp in prd", "pods -n shp", "stop cart", "who changed it", "exec myapp",
    "config get myapp colour", "audit prdo", "unlock search", "apps in nowhere", "rollout", "myap", "deploy cart prod",
)  # fmt: skip
LINE = re.compile(r"`(?:/k8s )?([a-z][^`<[…]* [^`<[…]*)`")


def iter_suggestions(bot: Bot, answer: Answer) -> Iterator[tuple[str, str]]:
    """The buttons of a reply with their ids, and the whole commands that its text names."""
    command_parser = bot.pipeline._interpreter.parser
    for reply in answer.versions:
        yield from ((button.line, button.id) for button in reply.buttons() if not button.form)
        yield from (
            (line, "") for line in LINE.findall(as_text(reply)) if command_parser.find_command(split_tokens(line))[0]
        )


@pytest.mark.forbidden("get secrets")
async def test_every_suggestion_works(bot: Bot) -> None:
    registry = bot.pipeline._registry
    examples = [line for command in registry if isinstance(command, Query) for line in command.examples]
    tried: dict[str, str] = {}

    for typed in (*examples, *CHANGES, *MISTAKES):
        by = "bob" if typed.startswith("secret ") else "alice"
        for line, button in list(iter_suggestions(bot, await bot.says(typed, by=by))):
            if line in tried:
                continue
            tried[line] = await interpret_line(bot, line, button=button)
            command, _ = bot.pipeline._interpreter.parser.find_command(
                bot.pipeline._interpreter.parser.split_words(line)
            )
            if button and isinstance(command, Query):
                answer = await bot.presses(button)
                if re.match("There is no |No ", answer.reply.headline):
                    tried[line] = f"SAY {answer.reply.headline}"

    assert len(tried) > 100
    assert {line: outcome for line, outcome in tried.items() if outcome.startswith("SAY ")} == {}


def add_typo(line: str, chance: random.Random) -> str:
    """The line with a letter left out of one word, or with an unknown name for it."""
    words = line.split()
    at = chance.randrange(len(words))
    cut = chance.randrange(len(words[at]))
    words[at] = chance.choice([words[at][:cut] + words[at][cut + 1 :], "nosuch", "no-such-1"])
    return " ".join(words)


@pytest.mark.parametrize("seed", range(40 if os.environ.get("STEERSMAN_SOAK") else 1))
async def test_no_button_after_a_mistake_leads_to_a_name_that_does_not_exist(bot: Bot, monkeypatch, seed) -> None:
    monkeypatch.setattr(
        bot.pipeline._submitter, "evaluate_policy", lambda *_: Confirm("so that the cluster stays as it is")
    )
    lines = [typed for name in ("people_lines.tsv", "model_lines.tsv") for typed, _ in read_rows(name)]
    lines += [line for command in bot.pipeline._registry for line in command.examples if "--break-glass" not in line]
    chance, pressed = random.Random(seed), {}  # noqa: S311 - seeded test data

    for typed in [add_typo(line, chance) for line in chance.sample(lines, 200)]:
        for button in (await bot.says(typed, by="bob")).reply.buttons():
            if button.line not in pressed and not button.form and button.label != "Confirm":
                pressed[button.line] = typed, (await bot.presses(button.id, by="bob")).text

    dead_end = re.compile(r"^\S+ \S* (There is no |Something went wrong|.* has no \w+ `)|\nUsage: ")
    assert len(pressed) > 50
    assert {line: outcome for line, outcome in pressed.items() if dead_end.search(outcome[1])} == {}


async def test_unknown_name_is_reported_and_no_other_change_is_offered(bot: Bot) -> None:
    for typed, headline, buttons in (
        ("grow data-db-9 to 50Gi", "There is no persistentvolumeclaim `data-db-9`", []),
        ("kill pod search-6c8d9f7b5-k2p9x", "There is no pod `search-6c8d9f7b5-k2p9x`", ["pods"]),
        ("freeze prdo for 2h", "There is no cluster `prdo`", ["freeze --for 2h --cluster prod"]),
        ("lgtm 2w7j5n", "There is no action `2w7j5n`", []),
        ("pls restart nosuch thing", "There is no app `nosuch`", []),
        ("mute nosuch for 2h", "There is no app `nosuch`", []),
        ("mute myap for 2h", "There is no app `myap`", ["silence 2h --app myapp"]),
        ("deplyo myap v2", "There is no command `deplyo`", ["deploy myapp v2"]),
        ("exec myapp-7d9f8b6c5d-x2x4z", "I do not open a shell", ["logs myapp"]),
    ):
        answer = await bot.says(typed, by="bob")

        assert headline in answer.reply.headline
        assert [button.line for button in answer.reply.buttons() if not button.form] == buttons
        assert len([button for button in answer.reply.buttons() if button.form]) <= 1


async def test_request_to_stop_a_drain_is_not_offered_a_drain(bot: Bot) -> None:
    answer = await bot.says("cancel the drain of dev-worker-1", by="bob")

    assert "[drain " not in answer.text
    assert "stop a drain" in (await bot.clicks("help cancel", by="bob")).text
