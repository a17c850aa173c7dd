"""Whole messages: the sentence beside the blocks, the levels that follow each other, and what is left to a file."""

import pytest
from inline_snapshot import snapshot
from rigs.slack.block_kit import find_block_errors
from rigs.slack.mentions import find_by_type, list_visible_texts
from rigs.slack.samples import CARD, FAILED, LOGS, PODS, PROGRESS, ROLLOUT_REPLY, SAMPLES

from bot.core.reply import Code, Reply, Text, Tone
from bot.slack.render import limits
from bot.slack.render.level import Level
from bot.slack.render.render import RenderedMessage, render, render_each_level


def list_levels(reply: Reply, since: Level = Level.NATIVE) -> list[str]:
    return [rendered.level.name for rendered in render_each_level(reply, since)]


def render_as_text(reply: Reply) -> RenderedMessage:
    return render(reply, Level.TEXT)


@pytest.mark.parametrize(
    ("reply", "sentence"),
    [
        (ROLLOUT_REPLY, "✓ myapp v2 rolled out (6 s) [dev/shop]."),
        (PROGRESS, "… Rolling out myapp v2 [dev/shop]."),
        (PODS, "! 5 pods: 3 Running, 1 ImagePullBackOff, 1 Pending [dev/shop]."),
        (CARD, "… Deploy myapp v2 [prod/shop]. <@U02BOB> <!subteam^S0SRE1234> please decide"),
        (Reply("Which one?", Tone.WAIT, place="dev"), "… Which one [dev]?"),
        (
            Reply("There is no app `myap` in dev/shop.", Tone.BAD, place="dev/shop"),
            "✗ There is no app `myap` in dev/shop.",
        ),
        (Reply("a < b", place="x&y"), "a &lt; b [x&amp;y]."),
    ],
)
def test_each_message_has_a_sentence_with_the_outcome_first(reply: Reply, sentence: str) -> None:
    assert render(reply).text.source == sentence


@pytest.mark.parametrize("name", SAMPLES)
def test_slack_accepts_each_level_of_the_sample_replies(name: str) -> None:
    for rendered in render_each_level(SAMPLES[name]):
        assert find_block_errors(list(rendered.blocks)) == []
        assert limits.find_violations(rendered.blocks) == ()
        assert rendered.overflow is None


def test_when_slack_refuses_a_form_the_next_is_a_weaker_one_and_none_comes_twice() -> None:
    assert list_levels(PODS) == ["NATIVE", "TABLE", "MONOSPACED", "TEXT"]
    assert list_levels(CARD) == ["NATIVE", "TABLE", "TEXT"]
    assert list_levels(ROLLOUT_REPLY) == ["NATIVE", "TEXT"]
    assert list_levels(PODS, Level.MONOSPACED) == ["MONOSPACED", "TEXT"]
    assert list_levels(Reply("")) == ["TEXT"]


def test_without_blocks_the_whole_is_in_the_text_and_buttons_are_lines_to_type() -> None:
    rendered = render_as_text(FAILED)

    assert rendered.blocks == ()
    assert rendered.text.source == snapshot("""\
✗ myapp v-crash is stuck: container crashes; v1 still serves 3/3 [dev/shop].
░░░░░░░░░░░░ 0/3 ready · 3 old pods left · 12 s
Container `myapp` crashed 2 times; its last exit code is 1.
Pod: myapp-556bc44fdd-58w7m
Container: myapp
Changed: the image changed from `myapp:v1` to `myapp:v-crash`
Next: Its last lines say why; mend it, or undo.
```
last lines of myapp
09:01:07.944 ERROR [main] Application failed to start
java.lang.IllegalStateException: Failed to connect to db.example.com:5432: connection refused
    at com.example.store.Database.connect(Database.java:87)
```
Undo: `undo myapp --cluster dev -n shop`
Logs: `logs myapp --cluster dev -n shop`
Pause: `rollout pause deploy/myapp --cluster dev -n shop`\
""")


def test_payload_disables_automatic_links() -> None:
    payload = render(ROLLOUT_REPLY).to_payload()

    assert payload["parse"] == "none"
    assert [payload[name] for name in ("link_names", "unfurl_links", "unfurl_media")] == [False, False, False]
    assert payload["text"] == "✓ myapp v2 rolled out (6 s) [dev/shop]."
    assert payload["blocks"] == list(render(ROLLOUT_REPLY).blocks)


def test_a_long_log_shows_its_first_and_its_last_lines_and_the_file_has_it_all() -> None:
    log = "\n".join(f"line {n:05} {'x' * 40}" for n in range(2_000))

    rendered = render(Reply("2,000 lines of pod web-1.", parts=(Code(log), *LOGS.parts[2:]), place="dev/shop"))

    (code,) = find_by_type(rendered.blocks, "rich_text_preformatted")
    (text,) = list_visible_texts(code)
    first, middle, last = text.partition(" lines left out ⋯")
    left = int(first.rpartition("⋯ ")[2])
    assert middle
    assert text.startswith("line 00000")
    assert text.endswith(f"line 01999 {'x' * 40}")
    assert text.count("line 0") + left == 2_000
    assert last.count("line 0") > first.count("line 0") > 20
    assert rendered.overflow is not None
    assert log in rendered.overflow.content.decode()
    assert [block["type"] for block in rendered.blocks[-2:]] == ["rich_text", "actions"]


def test_short_parts_stay_whole_when_others_are_cut() -> None:
    short = "The autoscaler `myapp` owns the replicas."
    reply = Reply("A long one", parts=(Text("long " * 5_000), Text(short), Code("long " * 5_000)))

    words = "".join(list_visible_texts(render(reply).blocks))

    assert short.replace("`", "") in words
    assert words.count("long ") > 1_500
    assert "…" in words


def test_a_message_of_a_hundred_parts_says_that_there_is_more() -> None:
    reply = Reply("Many", parts=tuple(Text(f"part {n}") for n in range(100)))

    rendered = render(reply)

    assert len(rendered.blocks) <= 50
    assert "the full text is in the file" in "".join(list_visible_texts(rendered.blocks[-1]))
    assert rendered.overflow is not None
    assert b"part 99" in rendered.overflow.content


def test_the_file_is_the_reply_in_plain_words() -> None:
    reply = Reply(FAILED.headline, FAILED.tone, (*FAILED.parts, Text("x" * 20_000)), FAILED.place)

    rendered = render(reply)

    assert rendered.overflow is not None
    assert rendered.overflow.name == "dev-shop.txt"
    assert rendered.overflow.content.decode().replace("x" * 20_000, "x…x") == snapshot("""\
dev/shop  myapp v-crash is stuck: container crashes; v1 still serves 3/3

░░░░░░░░░░░░ 0/3 ready · 3 old pods left · 12 s

Container `myapp` crashed 2 times; its last exit code is 1.

Pod: myapp-556bc44fdd-58w7m
Container: myapp
Changed: the image changed from `myapp:v1` to `myapp:v-crash`
Next: Its last lines say why; mend it, or undo.

last lines of myapp
09:01:07.944 ERROR [main] Application failed to start
java.lang.IllegalStateException: Failed to connect to db.example.com:5432: connection refused
    at com.example.store.Database.connect(Database.java:87)

Undo: `undo myapp --cluster dev -n shop`
Logs: `logs myapp --cluster dev -n shop`
Pause: `rollout pause deploy/myapp --cluster dev -n shop`

x…x
""")


def test_overlong_plain_text_is_cut_and_the_file_has_it_all() -> None:
    rendered = render_as_text(Reply("Long", parts=(Text("a & b\n" * 2_000), Text("the end"))))

    assert len(rendered.text.source) <= limits.TEXT
    assert rendered.text.source.endswith("…")
    assert rendered.overflow is not None
    assert b"the end" in rendered.overflow.content


@pytest.mark.parametrize("level", list(Level))
def test_long_log_keeps_its_newest_lines(level: Level) -> None:
    log = "\n".join(f"line {n}: <a> & b {'x' * 100}" for n in range(500))

    rendered = render(Reply("500 lines.", parts=(Code(log),)), level)

    assert "line 499:" in (str(rendered.blocks) if rendered.blocks else rendered.text.source)
