"""Lines as people type them mean the commands that they stand for, at the place that was meant and at no other."""

import re

import pytest
from rigs.bots.chat import Bot
from rigs.bots.interpreted_lines import find_misread_lines, interpret_line, read_rows

from bot.core.command import Query
from bot.kube.transport import Transport

KINDS = {
    word: spellings.split()[0]
    for spellings in (
        "po pod pods", "ing ingress ingresses", "netpol networkpolicies", "sts statefulset statefulsets",
        "cm configmap configmaps", "rs replicasets", "cj cronjob cronjobs", "svc service services",
        "pvc persistentvolumeclaim persistentvolumeclaims", "deploy deployment deployments", "ds daemonset daemonsets",
        "no node nodes", "ns namespaces", "pdb poddisruptionbudgets", "hpa horizontalpodautoscalers", "ep endpoints",
        "sa serviceaccounts", "sc storageclasses", "pv persistentvolumes", "quota resourcequota resourcequotas",
    )
    for word in spellings.split()
}  # fmt: skip


@pytest.fixture
def remembered_reads(monkeypatch) -> None:
    """Send each read once: a thousand lines look up the same names, and none of them is run."""
    send, answers = Transport.send, {}

    async def remembered(transport, request, identity):
        key = transport.cluster, request.target, request.accept, request.body, repr(identity)
        answers[key] = answers.get(key) or await send(transport, request, identity)
        return answers[key]

    monkeypatch.setattr(Transport, "send", remembered)


async def test_lines_as_people_type_them_are_understood(bot: Bot) -> None:
    assert await find_misread_lines(bot, "typed_lines.tsv") == []


@pytest.mark.usefixtures("remembered_reads")
async def test_nearly_all_typed_lines_are_understood(bot: Bot) -> None:
    """At least 95 of 100 lines run, or are answered with a button for what was meant; the others change nothing."""
    lines = [means for _, means in read_rows("people_lines.tsv")]

    assert await find_misread_lines(bot, "people_lines.tsv") == []
    assert len(lines) >= 300
    assert sum(not means.startswith(("SAY ", "MISS ")) for means in lines) / len(lines) >= 0.95


@pytest.mark.usefixtures("remembered_reads")
async def test_nearly_all_lines_of_other_writers_are_understood_and_none_makes_a_wrong_change(bot: Bot) -> None:
    known: dict[str, str] = {}

    async def meaning(line: str) -> str:
        """Reasons are free text, `deploy/web` is the app web, and `po` is `pod`."""
        known[line] = known.get(line) or await interpret_line(bot, line)
        normalized = re.sub(
            r"^(get|show|delete) (\w+)",
            lambda kind_match: f"{kind_match[1]} {KINDS.get(kind_match[2], kind_match[2])}",
            known[line],
        )
        return re.sub(r' --reason ("[^"]*"|\S+)|\b(deploy|deployment|sts|ds)/', "", normalized).replace(
            "--output wide", "--wide"
        )

    command_parser, lines, missed = bot.pipeline._interpreter.parser, list(read_rows("model_lines.tsv")), {}
    for typed, means in lines:
        got = await meaning(typed)
        offered = [await meaning(line) for line in got[4:].split(" | ")] if got.startswith("ASK ") else []
        if {await meaning(line) for line in means.split(" | ")}.isdisjoint([got, *offered]):
            missed[typed] = got

    runs = [got for got in missed.values() if not got.startswith(("ASK ", "SAY "))]
    assert [line for line in runs if not isinstance(command_parser.parse(line).command, Query)] == []
    assert len(missed) <= 0.05 * len(lines), missed


async def test_the_name_of_a_place_is_never_shipped_as_a_version_on_a_guess(demo) -> None:
    bot, world = demo
    before = [deployment["spec"] for deployment in world.clusters["dev"].store.list("deployments.apps")]

    asked = [(await bot.says(line)).text for line in ("deploy myapp prod", "deploy myapp production")]
    offered = await bot.says("deploy myapp pls")

    assert all("the place or the version?" in question for question in asked)
    assert "Which version?" in offered.text
    assert [deployment["spec"] for deployment in world.clusters["dev"].store.list("deployments.apps")] == before


async def test_a_mistyped_name_is_offered_as_it_was_meant(bot: Bot) -> None:
    for line, meant in (
        ("logs myap", "logs myapp"),
        ("logs myapp in prd", "logs myapp in prod"),
        ("logs myapp -n shp", "logs myapp -n shop"),
        ("undo myapp prdo", "undo myapp --cluster prod"),
    ):
        answer = await bot.says(line)

        assert [button.line for button in answer.reply.buttons()] == [meant]


async def test_a_request_is_approved_by_its_app_once_it_was_seen(bot: Bot) -> None:
    await bot.says("deploy myapp v2 to prod")

    answer = await bot.says("approve myapp", by="bob")
    approved = await bot.clicks("Approve", by="bob")

    assert "Deploy myapp v2" in answer.text
    assert "rolled out" in bot.recorder.replies[-1].headline or "rolled out" in approved.all_text


async def test_a_greeting_says_what_this_person_may_do_here(bot: Bot) -> None:
    developer, guest = await bot.says("hi"), await bot.says("hi", by="eve")

    assert "prod (once another person approves" in developer.text
    assert len(developer.reply.buttons()) == 3
    assert "You may not see any cluster yet." in guest.text
