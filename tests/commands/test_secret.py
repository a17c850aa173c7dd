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
OPEN = replace(build_demo_policy(), gates=(), break_glass=(BreakGlassRule(("bob",)),))
GATED = replace(OPEN, gates=(Gate(approval_rule=ApprovalRule(("alice",))),))


@pytest.fixture
async def whole():
    async with run_small_world() as world, run_whole_bot(world, policy=OPEN) as made:
        yield made
        assert made.bugs == []
        assert FLOCK.find_in(repr((made.bot.recorder, vars(made.ledger)))) == []


def stored(whole):
    found = whole.world.clusters["dev"].store.list("secrets", "shop")
    return {key: base64.b64decode(it).decode() for one in found for key, it in one.get("data", {}).items()}


async def sets(whole, key="KEY", value=VALUE):
    await whole.bot.says(f"secret set vault {key}", by="bob")
    return await enters(whole, value)


async def enters(whole, value=VALUE, by="bob"):
    return await whole.bot.clicks("Enter value", by=by, filled=value)


@pytest.mark.parametrize("line", ["secret keys vault", "secret set vault KEY", "secret unset vault KEY"])
async def test_secret_commands_are_not_granted_by_a_wildcard_or_by_reads(whole, line):
    answer = await whole.bot.says(line, by="alice")

    assert "You may not `secret" in answer.text
    assert whole.dev.count(lambda call: "/secrets" in call.path) == 0


async def test_a_missing_secret_is_created_with_exactly_what_was_entered(whole):
    answer = await sets(whole, value=f" {VALUE}\n")

    assert answer.reply.headline == "KEY is set in secret/vault"
    assert stored(whole) == {"KEY": f" {VALUE}\n"}


async def test_api_server_answers_never_contain_a_secret_value(whole):
    answers = []

    async def listen(passage):
        async with passage.send_upstream() as answer:
            answers.append(await answer.text())
        return web.Response(status=answer.status, text=answers[-1], content_type="application/json")

    whole.dev.inject(lambda call: "/secrets" in call.path, listen, times=None)

    for key in ("KEY", "KEY", "OTHER"):
        await sets(whole, key)
    for line in ("secret keys vault", "show secret/vault", "get secret vault -o yaml", "secret unset vault OTHER"):
        await whole.bot.says(line, by="bob")

    assert stored(whole) == {"KEY": VALUE}
    assert any("f:OTHER" in answer for answer in answers)
    assert FLOCK.find_in("".join(answers)) == []


async def test_secret_value_is_requested_after_approval_and_only_from_the_requester(whole):
    whole.people.set_policy(GATED)
    asked = await whole.bot.says("secret set vault KEY", by="bob")
    assert "Enter value" not in get_labels(asked.reply.buttons())

    prompt = await whole.bot.clicks("Approve")
    other = await enters(whole, by="alice")
    assert (other.reply.tone, stored(whole)) == ("bad", {})
    done = await enters(whole)

    assert "approved by @alice" in done.text
    assert prompt.reply.buttons() == ()
    assert stored(whole) == {"KEY": VALUE}
    assert [one.kind for one in await whole.ledger.list_records() if one.action] == [
        "ASKED",
        "APPROVED",
        "STARTED",
        "DONE",
    ]


@pytest.mark.parametrize(
    "later",
    [
        replace(OPEN, gates=(Gate(approval_rule=ApprovalRule(("carol",))),)),
        replace(GATED, grants=(Grant(("bob",), "viewer"),)),
    ],
    ids=["other approvers", "no role"],
)
async def test_the_policy_is_asked_again_when_the_value_comes(whole, later):
    whole.people.set_policy(GATED)
    await whole.bot.says("secret set vault KEY", by="bob")
    await whole.bot.clicks("Approve")
    whole.people.set_policy(later)

    await enters(whole)

    assert (whole.ledger.states, stored(whole)) == ([ActionState.REFUSED], {})


async def test_break_glass_asks_for_the_value_at_once_and_needs_a_review(whole):
    whole.people.set_policy(GATED)

    asked = await whole.bot.says("secret set vault KEY --break-glass leaked", by="bob")
    await enters(whole)

    assert "BREAK-GLASS by @bob" in asked.all_text
    assert stored(whole) == {"KEY": VALUE}
    assert whole.ledger.last.review_is_due


async def test_without_its_value_nothing_is_written(whole):
    await whole.bot.says("secret set vault KEY", by="bob")

    typed = await whole.bot.says(f"confirm {whole.ledger.last.id}", by="bob")
    lost = await enters(whole, "")  # what another process finds in the inbox

    assert "Press Enter value" in typed.text
    assert "not written" in lost.text
    assert (whole.ledger.states, stored(whole)) == ([ActionState.STALE], {})


async def test_a_value_that_comes_late_or_twice_is_not_written(whole):
    await sets(whole, value="first")
    await enters(whole)
    prompt = await whole.bot.says("secret set vault KEY", by="bob")
    whole.clock.by = timedelta(minutes=31)

    await enters(whole)

    assert "no value was entered in time" in prompt.text
    assert stored(whole) == {"KEY": "first"}


async def test_undo_removes_a_new_key_and_asks_for_an_overwritten_value(whole):
    await sets(whole, value="first")
    outdated = whole.bot.button("Undo")
    await sets(whole)
    await whole.bot.clicks("Undo", by="bob")
    await enters(whole, "first")
    await sets(whole, "NEW")

    await whole.bot.clicks("Undo", by="bob")

    assert "was set again since" in (await whole.bot.presses(outdated.id, by="bob")).text
    assert stored(whole) == {"KEY": "first"}


async def test_a_workload_that_reads_the_key_is_restarted_but_not_into_a_missing_key(whole):
    await sets(whole, value="first")
    app = make_deployment("web", 1)
    reference = {"secretKeyRef": {"name": "vault", "key": "KEY"}}
    app["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "KEY", "valueFrom": reference}]
    await whole.bot.applies(app)

    changed = await sets(whole)
    removed = await whole.bot.says("secret unset vault KEY", by="bob")

    assert "is restarted" in changed.text
    assert "will not start without it" in removed.text
    assert len(whole.world.clusters["dev"].store.list("replicasets.apps", "shop")) == 2


@pytest.mark.parametrize("by", ["bob", "stranger"])
async def test_a_value_in_a_line_is_refused_with_the_advice_to_rotate_it(whole, by):
    for start in ("secret set vault KEY=", "Secret set vault KEY ", "k create secret generic x --from-literal=KEY="):
        answer = await whole.bot.says(start + VALUE, by=by)

        assert "rotate it" in answer.text


async def test_a_webhook_that_quotes_the_value_is_not_repeated(whole):
    whole.dev.inject(
        is_mutating, refuse_with(400, "", f'admission webhook "guard" denied the request: {VALUE} is weak')
    )

    answer = await sets(whole)

    assert "guard" in answer.text
    assert stored(whole) == {}
