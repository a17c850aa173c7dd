"""`alerts`, `ack`, `silence` and `why` of an alert: text in, text and stored settings out."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.bots.lock_rig import LockRig
from rigs.fakes.planning import NOW
from rigs.samples.incidents import CRASHES, DEV, NODE, SHOP, make_alert_state, make_incident

from bot.core.alerts.incident import UNREACHABLE, AlertFinding, AlertSubject, IncidentPost
from bot.core.alerts.settings import AlertRoute, Silence, build_put_write
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.reply import Tone
from bot.core.severity import Severity


@pytest.fixture
async def chat() -> LockRig:
    """A chat in dev/shop, where an app crashes, and a node is lost that another app ran on."""
    chat = LockRig()
    node_incident = make_incident(NODE, "node/worker-1", DEV, affects=(AlertSubject(SHOP, "deploy/cart-web"),))
    payroll_incident = make_incident("4fa91d", "deploy/salaries", Place("dev", "payroll"))
    await chat.alerts.save_state(make_alert_state(make_incident(), node_incident, payroll_incident), [])
    return chat


async def test_alerts_lists_problems_of_this_place_only(chat: LockRig) -> None:
    reply_text = await chat.says("alerts")

    assert "2 open alerts in dev/shop, 2 critical." in reply_text
    assert f"{CRASHES} deploy/myapp crashes on start 12 min critical" in " ".join(reply_text.split())
    assert f"{NODE}  node/worker-1 (deploy/cart-web)" in reply_text
    assert "salaries" not in reply_text


async def test_namespace_reader_sees_no_alerts_of_other_namespaces_or_nodes(chat: LockRig) -> None:
    reply_text = await chat.says("alerts on dev", by="dave")

    assert "deploy/myapp" in reply_text
    assert "node/worker-1" not in reply_text
    assert "salaries" not in reply_text
    assert "You may not" in await chat.says(f"why {NODE}", by="dave")


async def test_a_cluster_that_cannot_be_read_is_not_called_well(chat: LockRig) -> None:
    finding = AlertFinding(UNREACHABLE, Severity.CRITICAL, "cannot be read", "I cannot read dev.", "nodes", NOW)
    cluster_incident = replace(make_incident("5ca91d", "cluster/dev", DEV), findings=(finding,))
    await chat.alerts.save_state(replace(make_alert_state(cluster_incident), version=1), [])

    answer = await chat.answer("alerts in shop")

    assert "I cannot read dev." in answer.text
    assert answer.reply.tone is Tone.BAD


async def test_a_cluster_that_was_never_looked_at_is_not_called_well() -> None:
    assert "I have not looked at dev for alerts yet." in await LockRig().says("alerts")


async def test_a_channel_gets_alerts_until_they_are_turned_off(chat: LockRig) -> None:
    reply_text = await chat.says("alerts here critical")

    assert "This channel gets critical alerts of dev/shop" in reply_text
    assert "2 alerts of it are open now." in reply_text
    [route] = await chat.alerts.list_settings()
    assert (route.channel, route.place, route.min_severity, route.owner.name) == (
        "shop",
        SHOP,
        Severity.CRITICAL,
        "alice",
    )
    assert "already" in await chat.says("alerts here critical")
    assert "This channel gets critical alerts of dev/shop." in await chat.says("alerts")
    await chat.says("alerts off")
    assert await chat.alerts.list_settings() == ()
    await chat.clicks("Undo")
    [again] = await chat.alerts.list_settings()
    assert again.min_severity is Severity.CRITICAL


async def test_partial_reader_cannot_subscribe_to_all_alerts(chat: LockRig) -> None:
    assert "You may not `alerts here`" in await chat.says("alerts here on dev", by="dave")
    assert await chat.alerts.list_settings() == ()


async def test_alerts_that_were_paused_go_on_when_they_are_asked_for_again(chat: LockRig) -> None:
    await chat.says("alerts here")
    [route] = await chat.alerts.list_settings()
    paused = AlertRoute(route.id, SHOP, route.owner, NOW, "shop", paused="The policy does not let you read it.")
    await chat.alerts.apply(build_put_write(paused, route), "observer")
    assert "no more: The policy does not let you read it." in await chat.says("alerts")

    await chat.says("alerts here", by="bob")

    [again] = await chat.alerts.list_settings()
    assert (again.paused, again.owner.name) == ("", "bob")


async def test_declared_alerts_cannot_be_turned_off_in_the_chat(chat: LockRig) -> None:
    await chat.alerts.apply(
        build_put_write(AlertRoute("r1", SHOP, Actor("", "policy.yaml"), NOW, "shop", declared=True)), "policy"
    )

    assert "declared in the policy's file" in await chat.says("alerts off")
    assert len(await chat.alerts.list_settings()) == 1


async def test_an_alert_is_acknowledged_by_its_id_from_anywhere_and_taken_over_by_its_app(chat: LockRig) -> None:
    assert "You take care of deploy/myapp" in await chat.says(f"ack {CRASHES} on prod")
    assert "critical, acknowledged by @alice" in await chat.says("alerts")

    assert "@alice took care of it until now." in await chat.says("ack myapp", by="bob")

    [care] = await chat.alerts.list_settings()
    assert (care.id, care.owner.name, care.place) == (CRASHES, "bob", SHOP)
    await chat.clicks("Undo", by="bob")
    assert await chat.alerts.list_settings() == ()


async def test_resolved_or_unknown_alert_cannot_be_acknowledged(chat: LockRig) -> None:
    await chat.alerts.save_state(replace(make_alert_state(make_incident(resolved=NOW)), version=1), [])

    assert "has recovered" in await chat.says(f"ack {CRASHES}")
    assert "There is no alert `111111`" in await chat.says("ack 111111")
    assert "myapp has no open alert in dev/shop" in await chat.says("ack myapp")


@pytest.mark.parametrize(
    ("line", "labels", "reason"),
    [
        ('silence 2h "database migration" for myapp', ["deploy/myapp"], "database migration"),
        ("silence myapp 2h", ["deploy/myapp"], ""),
        ("silence myapp for 2h migration", ["deploy/myapp"], "migration"),
        ("silence cart 2h", ["deploy/cart-web", "deploy/cart-worker"], ""),
        (f"silence {CRASHES} 2h --cluster dev", ["deploy/myapp"], ""),
        ("silence 2h --reason moving", [""], "moving"),
    ],
)
async def test_silence_accepts_everyday_phrasing(chat: LockRig, line: str, labels: list[str], reason: str) -> None:
    reply_text = await chat.says(line)

    silences = await chat.alerts.list_settings()
    assert "until 11:00 UTC" in reply_text
    assert sorted(silence.label for silence in silences) == labels
    assert {(silence.place, silence.until - NOW, silence.reason) for silence in silences} == {
        (SHOP, timedelta(hours=2), reason)
    }
    await chat.clicks("Undo")
    assert await chat.alerts.list_settings() == ()


async def test_a_node_is_silenced_by_its_alert_and_the_silence_ended_from_the_list(chat: LockRig) -> None:
    await chat.says(f"silence {NODE} 1h")
    [silence] = await chat.alerts.list_settings()
    assert isinstance(silence, Silence)
    assert (silence.place, silence.label) == (DEV, "node/worker-1")

    assert "node/worker-1 is silent until 10:00 UTC by @alice" in await chat.says("alerts on dev")

    await chat.clicks("Unsilence node/worker-1")
    assert await chat.alerts.list_settings() == ()


async def test_ending_an_unknown_silence_offers_the_existing_ones(chat: LockRig) -> None:
    await chat.says("silence 1h")

    reply_text = await chat.says("unsilence myapp")

    assert "This is not silenced." in reply_text
    assert "[all of dev/shop]" in reply_text


@pytest.mark.parametrize("line", ["silence", "silence myapp", "silence 60d", "silence 2h why --reason why"])
async def test_a_silence_that_makes_no_sense_is_refused(chat: LockRig, line: str) -> None:
    assert "silence" in (await chat.says(line)).lower()
    assert await chat.alerts.list_settings() == ()


async def test_why_tells_the_rule_its_values_and_why_this_channel_gets_it(chat: LockRig) -> None:
    assert "This channel does not get it" in await chat.says(f"why {CRASHES}")
    await chat.says("alerts here")

    reply_text = await chat.says(f"why {CRASHES}")

    assert "Rule: crash-loop, once it lasts 2 min" in reply_text
    assert "restarts: 17" in reply_text
    assert "This channel gets alerts of dev/shop: @alice set it up." in reply_text
    assert "[Acknowledge]" in reply_text


async def test_why_still_answers_for_an_app(chat: LockRig) -> None:
    assert "Rule: crash-loop" not in await chat.says("why myapp")


async def test_in_the_thread_of_an_alert_its_app_is_meant(chat: LockRig) -> None:
    post = IncidentPost("shop", f"alert-{CRASHES}@shop", NOW, Severity.CRITICAL)
    await chat.alerts.save_state(replace(make_alert_state(make_incident(posts=(post,))), version=1), [])

    async def says(line: str) -> str:
        return (await chat.bot.says(line, thread_key=post.key)).all_text

    assert "You take care of deploy/myapp" in await says("ack")
    assert "No new alerts of deploy/myapp until" in await says("silence 2h")
    assert "No new alerts of all of dev/shop until" in await says("silence 2h in shop")


async def test_in_the_thread_of_a_nodes_alert_the_alert_is_meant(chat: LockRig) -> None:
    post = IncidentPost("shop", f"alert-{NODE}@shop", NOW, Severity.CRITICAL)
    await chat.alerts.save_state(
        replace(make_alert_state(make_incident(NODE, "node/worker-1", DEV, posts=(post,))), version=1), []
    )

    assert "You take care of node/worker-1" in (await chat.bot.says("ack", thread_key=post.key)).all_text


async def test_ack_of_an_app_finds_the_alert_that_it_shares(chat: LockRig) -> None:
    assert "You take care of node/worker-1" in await chat.says("ack cart-web")


async def test_ack_of_an_app_needs_the_whole_cluster_for_the_alert_of_a_node(chat: LockRig) -> None:
    assert "You may not" in await chat.says("ack cart-web", by="dave")
    assert await chat.alerts.list_settings() == ()


@pytest.mark.parametrize(
    ("line", "answer"),
    [
        ("ack old", "You take care of ingress/old"),
        ("silence 1h for ingress/old", "No new alerts of ingress/old until"),
        ("why old", "ingress/old crashes"),
        ("ack node/worker-1", "You take care of node/worker-1"),
        ("ack other", "There is no app `other`"),
    ],
)
async def test_alert_of_what_is_no_app_goes_by_its_name(line: str, answer: str) -> None:
    chat = LockRig()
    elsewhere = make_incident("4fa91d", "ingress/other", Place("dev", "payroll"))
    incidents = make_incident(label="ingress/old"), make_incident(NODE, "node/worker-1", DEV), elsewhere
    await chat.alerts.save_state(make_alert_state(*incidents), [])

    assert answer in await chat.says(line)


async def test_alerts_calls_a_shared_alert_silent_once_all_its_apps_are(chat: LockRig) -> None:
    await chat.says("silence 1h for cart-web")

    assert "critical, silent until 10:00 UTC" in await chat.says("alerts")
    assert "silent" not in await chat.says("alerts for myapp")
