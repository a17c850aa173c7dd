"""`logs` names one number of lines, and that many are shown, at the console and in Slack."""

import re
from dataclasses import replace

import pytest
from rigs.fakes.reading import FakeCluster, make_app_workload, make_container, make_pod, make_reading_bot

from bot.core.reply import Buttons, Code, Note
from bot.slack.render.level import Level
from bot.slack.render.render import render

LINES = {
    "plain": "GET /api/orders 200 " + "x" * 80,
    "short": "ok",
    "JSON": '{"level":"info","path":"C:\\\\a","tags":["a","b","c","d","e","f"]}',
    "Japanese": "注文を受け付けました" * 8,
    "emoji": "🙂" * 900,
    "very long": "x" * 11_000,
    "secret": "password=hunter2",  # pragma: allowlist secret
}


def find_shown_log(reply) -> Code:
    return next(part for part in reply.parts if isinstance(part, Code))


@pytest.mark.parametrize("count", [1, 70, 1000])
@pytest.mark.parametrize("kind", LINES)
async def test_logs_headline_counts_the_lines_that_slack_shows(kind: str, count: int) -> None:
    log = "".join(f"{number} {LINES[kind]}\n" for number in range(count))
    pods = [make_pod(f"{'long-' * 11}{number}", make_container(restarts=2)) for number in range(5)]
    bot = make_reading_bot(FakeCluster(all_workloads=[make_app_workload()], all_pods=pods, log=log))

    reply = (await bot.says("logs myapp --tail 1000")).reply

    code = find_shown_log(reply)
    lines = code.text.split("\n")
    assert re.findall(r"(\d+) lines?", f"{reply.headline} {code.cut}") == [str(len(lines))]
    assert [int(line.split()[0]) for line in lines] == list(range(count - len(lines), count))
    assert ("Older lines are left out" in code.cut) == (len(lines) < count)
    *parts, buttons = reply.parts
    stored = Buttons(tuple(replace(button, id="i" * 100) for button in buttons.items))
    in_slack = replace(reply, parts=(*parts, stored)).plus(Note("Requested by @alice."))
    assert [level for level in Level if level is not Level.TEXT and render(in_slack, level).overflow] == []


@pytest.mark.parametrize(("log", "headline"), [("a\n\nb\n\n\n", "3 lines of"), ("no line end", "1 line of")])
async def test_logs_count_empty_lines_only_where_they_are_shown(log: str, headline: str) -> None:
    bot = make_reading_bot(FakeCluster(all_workloads=[make_app_workload()], all_pods=[make_pod()], log=log))

    assert (await bot.says("logs myapp")).reply.headline.startswith(headline)


@pytest.mark.parametrize(("tail", "cut"), [(5, "`--tail` asks for more lines."), (1000, "Older lines are left out")])
async def test_logs_of_the_demo_show_as_many_lines_as_they_say(bot, tail: int, cut: str) -> None:
    reply = (await bot.says(f"logs myapp --tail {tail}")).reply

    code = find_shown_log(reply)
    assert reply.headline.startswith(f"{len(code.text.splitlines())} lines of pod myapp-")
    assert code.cut.startswith(cut)
