"""`secret`: who has it, when the value is asked for, and where the value never goes."""

import base64
from dataclasses import replace
from datetime import timedelta
from random import Random

import pytest
from aiohttp import web
from rigs.bots.chat import get_labels
from rigs.bots.whole_bot import make_deployment, run_small_world, run_whole_bot
from rigs.network.faulty_proxy import is_mutating, refuse_with
from rigs.samples.canaries import Canaries, make_canary

from bot.core.ledger import ActionState
from bot.core.policy.rules import ApprovalRule, BreakGlassRule, Gate, Grant
from bot.demo.policy import build_demo_policy

VALUE = make_canary(Random(19))  # noqa: S311 - the same at every run
FLOCK = Canaries({"value": VALUE})
UNGATED_POLICY = replace(build_demo_policy(), gates=(), break_glass=(BreakGlassRule(("bob",)),))
GATED = replace(UNGATED_POLICY, gates=(Gate(approval_rule=ApprovalRule(("alice",))),))


@pytest.fixture
async def whole_bot():
    async with run_small_world() as world, run_whole_bot(world, policy=UNGATED_POLICY) as made:
        yield made
        assert made.bugs == []
        assert FLOCK.find_in(repr((made.bot.recorder, vars(made.ledger)))) == []


def read_secret_values(whole_bot):
    secrets = whole_bot.world.clusters["dev"].store.list("secrets", "shop")
    return {key: base64.b64decode(it).decode() for secret in secrets for key, it in secret.get("data", {}).items()}


async def set_secret(whole_bot, key="KEY", value=VALUE):
    await whole_bot.bot.says(f"secret set vault {key}", by="bob")
    return await enter_value(whole_bot, value)


async def enter_value(whole_bot, value=VALUE, by="bob"):
    return await whole_bot.bot.clicks("Enter value", by=by, filled=value)


@pytest.mark.parametrize("line", ["secret keys vault", "secret set vault KEY", "secret unset vault KEY"])
async def test_secret_commands_are_not_granted_by_a_wildcard_or_by_reads(whole_bot, line):
    answer = await whole_bot.bot.says(line, by="alice")

    assert "You may not `secret" in answer.text
    assert whole_bot.dev.count(lambda request: "/secrets" in request.path) == 0


async def test_a_missing_secret_is_created_with_exactly_what_was_entered(whole_bot):
    answer = await set_secret(whole_bot, value=f" {VALUE}\n")

    assert answer.reply.headline == "KEY is set in secret/vault"
    assert read_secret_values(whole_bot) == {"KEY": f" {VALUE}\n"}


async def test_api_server_answers_never_contain_a_secret_value(whole_bot):
    answers = []

    async def listen(passage):
        async with passage.send_upstream() as answer:
            answers.append(await answer.text())
        return web.Response(status=answer.status, text=answers[-1], content_type="application/json")

    whole_bot.dev.inject(lambda request: "/secrets" in request.path, listen, times=None)

    for key in ("KEY", "KEY", "OTHER"):
        await set_secret(whole_bot, key)
    for line in ("secret keys vault", "show secret/vault", "get secret vault -o yaml", "secret unset vault OTHER"):
        await whole_bot.bot.says(line, by="bob")

    assert read_secret_values(whole_bot) == {"KEY": VALUE}
    assert any("f:OTHER" in answer for answer in answers)
    assert FLOCK.find_in("".join(answers)) == []


async def test_secret_value_is_requested_after_approval_and_only_from_the_requester(whole_bot):
    whole_bot.people.set_policy(GATED)
    asked = await whole_bot.bot.says("secret set vault KEY", by="bob")
    assert "Enter value" not in get_labels(asked.reply.buttons())

    prompt = await whole_bot.bot.clicks("Approve")
    other = await enter_value(whole_bot, by="alice")
    assert (other.reply.tone, read_secret_values(whole_bot)) == ("bad", {})
    done = await enter_value(whole_bot)

    assert "approved by @alice" in done.text
    assert prompt.reply.buttons() == ()
    assert read_secret_values(whole_bot) == {"KEY": VALUE}
    assert [record.kind for record in await whole_bot.ledger.list_records() if record.action] == [
        "ASKED",
        "APPROVED",
        "STARTED",
        "DONE",
    ]


@pytest.mark.parametrize(
    "later",
    [
        replace(UNGATED_POLICY, gates=(Gate(approval_rule=ApprovalRule(("carol",))),)),
        replace(GATED, grants=(Grant(("bob",), "viewer"),)),
    ],
    ids=["other approvers", "no role"],
)
async def test_the_policy_is_asked_again_when_the_value_comes(whole_bot, later):
    whole_bot.people.set_policy(GATED)
    await whole_bot.bot.says("secret set vault KEY", by="bob")
    await whole_bot.bot.clicks("Approve")
    whole_bot.people.set_policy(later)

    await enter_value(whole_bot)

    assert (whole_bot.ledger.states, read_secret_values(whole_bot)) == ([ActionState.REFUSED], {})


async def test_break_glass_asks_for_the_value_at_once_and_needs_a_review(whole_bot):
    whole_bot.people.set_policy(GATED)

    asked = await whole_bot.bot.says("secret set vault KEY --break-glass leaked", by="bob")
    await enter_value(whole_bot)

    assert "BREAK-GLASS by @bob" in asked.all_text
    assert read_secret_values(whole_bot) == {"KEY": VALUE}
    assert whole_bot.ledger.last.review_is_due


async def test_without_its_value_nothing_is_written(whole_bot):
    await whole_bot.bot.says("secret set vault KEY", by="bob")

    typed = await whole_bot.bot.says(f"confirm {whole_bot.ledger.last.id}", by="bob")
    empty_answer = await enter_value(whole_bot, "")  # what another process finds in the inbox

    assert "Press Enter value" in typed.text
    assert "not written" in empty_answer.text
    assert (whole_bot.ledger.states, read_secret_values(whole_bot)) == ([ActionState.STALE], {})


async def test_a_value_that_comes_late_or_twice_is_not_written(whole_bot):
    await set_secret(whole_bot, value="first")
    await enter_value(whole_bot)
    prompt = await whole_bot.bot.says("secret set vault KEY", by="bob")
    whole_bot.clock.by = timedelta(minutes=31)

    await enter_value(whole_bot)

    assert "no value was entered in time" in prompt.text
    assert read_secret_values(whole_bot) == {"KEY": "first"}


async def test_undo_removes_a_new_key_and_asks_for_an_overwritten_value(whole_bot):
    await set_secret(whole_bot, value="first")
    outdated = whole_bot.bot.button("Undo")
    await set_secret(whole_bot)
    await whole_bot.bot.clicks("Undo", by="bob")
    await enter_value(whole_bot, "first")
    await set_secret(whole_bot, "NEW")

    await whole_bot.bot.clicks("Undo", by="bob")

    assert "was set again since" in (await whole_bot.bot.presses(outdated.id, by="bob")).text
    assert read_secret_values(whole_bot) == {"KEY": "first"}


async def test_a_workload_that_reads_the_key_is_restarted_but_not_into_a_missing_key(whole_bot):
    await set_secret(whole_bot, value="first")
    app = make_deployment("web", 1)
    reference = {"secretKeyRef": {"name": "vault", "key": "KEY"}}
    app["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "KEY", "valueFrom": reference}]
    await whole_bot.bot.applies(app)

    changed = await set_secret(whole_bot)
    removed = await whole_bot.bot.says("secret unset vault KEY", by="bob")

    assert "is restarted" in changed.text
    assert "will not start without it" in removed.text
    assert len(whole_bot.world.clusters["dev"].store.list("replicasets.apps", "shop")) == 2


@pytest.mark.parametrize("by", ["bob", "stranger"])
async def test_a_value_in_a_line_is_refused_with_the_advice_to_rotate_it(whole_bot, by):
    for start in ("secret set vault KEY=", "Secret set vault KEY ", "k create secret generic x --from-literal=KEY="):
        answer = await whole_bot.bot.says(start + VALUE, by=by)

        assert "rotate it" in answer.text


async def test_a_webhook_that_quotes_the_value_is_not_repeated(whole_bot):
    whole_bot.dev.inject(
        is_mutating, refuse_with(400, "", f'admission webhook "guard" denied the request: {VALUE} is weak')
    )

    answer = await set_secret(whole_bot)

    assert "guard" in answer.text
    assert read_secret_values(whole_bot) == {}
