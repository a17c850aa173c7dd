"""A typed value is in the cluster byte for byte, or the line was refused: on every path that a text takes."""

import html
import os
import random
import re
from collections.abc import AsyncIterator, Callable

import pytest
from rigs.bots.chat import Bot
from rigs.bots.whole_bot import WholeBot, run_small_world, run_whole_bot
from rigs.clusters.config_maps import create_config_map, read_data

from bot.core.text.slack_text import encode_text
from bot.slack.receive import payloads

EXAMPLES = 1_000 if os.environ.get("STEERSMAN_SOAK") else 60
VISIBLE = (
    *"\"\"''`\\  =<>|&;.,!?:)(*_$#-ab1\u00e9\u6771",
    *"\u201c\u201d\u2018\u2019\u00ab\u00bb\u2014\u2013\u2011\u2026\u00a0\u202f\u3000",
    *("```", " && ", " please", " thanks", ":tada:", " --reason ", " --dry-run ", " in prod", "a@prod", "{}", "it's"),
    *("&lt;", "&amp;", "<@U1>", "<a:b|c>", "<!here>", " example.com ", " https://example.com/a/long/path/to?a=1&b=2 "),
    *(
        "\U0001f469\u200d\U0001f4bb",
        "\u2764\ufe0f",
        "1\ufe0f\u20e3",
        "\u0645\u06cc\u200c\u0631",
        "\U0001fae8",
        "e\u0301",
    ),
)
INVISIBLE = (
    "\t",
    "\n",
    "\r",
    "\0",
    "\x1b",
    "\x85",
    "\u00ad",
    "\u200b",
    "a\u200d",
    "\u202e",
    "\u2028",
    "\ufeff",
    "\u3164",
)


def type_value(value: str) -> str:
    """Quote as docs/typing.md says."""
    return '"' + value.replace('"', '""') + '"'


def send_command(line: str) -> str:
    return payloads.parse_command(
        {"user_id": "U1", "trigger_id": "1", "text": html.escape(line, quote=False)}
    ).event.text


def send_mention(line: str) -> str:
    text = re.sub(r"(?<= )https://example\S+(?= )", r"<\g<0>|example.com/…/to>", html.escape(line, quote=False))
    text = re.sub(r"(?<= )example\.com(?= )", r"<http://\g<0>|\g<0>>", text)
    event = {"type": "app_mention", "user": "U1", "text": f"<@UBOT> {text}"}
    return payloads.parse_event({"event_id": "1", "event": event}, "UBOT").event.text


@pytest.fixture
async def whole_bot() -> AsyncIterator[WholeBot]:
    async with run_small_world("myapp", replicas=1) as world, run_whole_bot(world) as made:
        create_config_map(world, "texts", {"TEXT": "before"})
        yield made


def read_variables(whole_bot: WholeBot, cluster: str = "dev") -> dict[str, str]:
    deployment = whole_bot.world.clusters[cluster].store.get("deployments.apps", "shop", "myapp")
    [container] = deployment["spec"]["template"]["spec"]["containers"]
    return {variable["name"]: variable.get("value", "") for variable in container.get("env", ())}


@pytest.mark.timeout(3600)
@pytest.mark.parametrize("send", [send_command, send_mention, encode_text])
async def test_values_of_any_text_are_written_exactly_or_refused(
    whole_bot: WholeBot, send: Callable[[str], str]
) -> None:
    chance = random.Random(send.__name__)  # noqa: S311 - examples, not secrets
    for _ in range(EXAMPLES):
        pieces = chance.choices(VISIBLE, k=chance.randint(0, 9))
        is_secret = chance.random() < 0.15
        pieces.insert(chance.randint(0, len(pieces)), chance.choice(INVISIBLE) if is_secret else "")
        value, before = "".join(pieces), read_data(whole_bot.world, "texts")

        answer = await whole_bot.bot.says(send(f"config set texts TEXT={type_value(value)}"))

        assert read_data(whole_bot.world, "texts") == (before if is_secret else {"TEXT": value}), answer.text
        assert ("in the value of `TEXT`" in answer.text) is is_secret


async def test_values_without_quotes_are_written_exactly_or_refused(whole_bot: WholeBot) -> None:
    chance = random.Random(26)  # noqa: S311 - examples, not secrets
    solid = [piece for piece in (*VISIBLE, *INVISIBLE) if piece.split() == [piece]]
    for _ in range(EXAMPLES):
        value, before = (
            "x" + "".join(chance.choices(solid, k=chance.randint(1, 4))),
            read_data(whole_bot.world, "texts"),
        )

        await whole_bot.bot.says(send_mention(f"config set texts TEXT={value}"))

        assert read_data(whole_bot.world, "texts") in (before, {"TEXT": value})


@pytest.mark.parametrize(
    ("line", "value"),
    [
        ('env set myapp TEXT="Thanks for your order."', "Thanks for your order."),
        ("please env set myapp TEXT=wow! thanks :tada:", "wow!"),
        ('can you set env TEXT="a; b :x: please" on myapp', "a; b :x: please"),
        ("kubectl set env deploy/myapp TEXT=db.local.", "db.local."),
        ("kubectl set env deploy/myapp TEXT='a\u00a0b --wait'", "a\u00a0b --wait"),
    ],
)
async def test_values_in_sentences_and_kubectl_lines_are_kept(whole_bot: WholeBot, line: str, value: str) -> None:
    answer = await whole_bot.bot.says(line)

    assert read_variables(whole_bot) == {"TEXT": value}, answer.text


@pytest.mark.parametrize("value", ["2g", "9am", "maximum", "ten"])
async def test_values_in_a_suggested_line_are_kept(bot: Bot, value: str) -> None:
    answer = await bot.says(f"change HEAP={value} for myapp")

    assert f"HEAP={value} " in answer.reply.buttons()[0].line + " "


async def test_values_before_a_comma_and_a_polite_word_are_not_written(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("please env set myapp TEXT=debug, thanks")

    assert read_variables(whole_bot) == {}


async def test_values_survive_a_button(whole_bot: WholeBot) -> None:
    value = 'a "b" `c` {} &lt; \u201cd\u201d\u202f\U0001f469\u200d\U0001f4bb.'
    await whole_bot.bot.says(send_command(f"config set textz TEXT={type_value(value)}"))

    await whole_bot.bot.clicks("texts")

    assert read_data(whole_bot.world, "texts") == {"TEXT": value}


async def test_values_and_reasons_survive_an_approval(whole_bot: WholeBot) -> None:
    value = 'me@prod "b" `c` &lt; <a:b> \u2019.'
    await whole_bot.bot.says(send_command(f"env set myapp A={type_value(value)} on prod --reason {type_value(value)}"))

    await whole_bot.bot.clicks("Approve", by="bob")

    assert read_variables(whole_bot, "prod") == {"A": value}
    assert whole_bot.ledger.actions[0].reason == value


async def test_values_from_a_form_are_kept_as_one_line(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("env set myapp A=1 on prod --reason test")

    await whole_bot.bot.clicks("Deny", by="bob", filled='Use `B`, not "A".\n&lt; 5!')

    assert 'Use `B`, not "A". &lt; 5!' in str(whole_bot.ledger.actions[0])


async def test_values_with_the_name_of_the_bot_are_refused(whole_bot: WholeBot) -> None:
    event = {"type": "app_mention", "user": "U1", "text": '<@UBOT> config set texts TEXT="ask <@UBOT> first"'}

    answer = await whole_bot.bot.says(payloads.parse_event({"event_id": "1", "event": event}, "UBOT").event.text)

    assert "Slack replaced a name in the value of `TEXT`" in answer.text
    assert read_data(whole_bot.world, "texts") == {"TEXT": "before"}
