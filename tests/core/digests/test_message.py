"""Digests of whole situations, word by word, each within what Slack takes; and every button has a line that runs."""

from dataclasses import replace
from datetime import timedelta
from textwrap import fill

import pytest
from inline_snapshot import snapshot
from rigs.clusters.health import HOUR, build_snapshot, copy_objects
from rigs.clusters.virtual_cluster import NAMESPACE
from rigs.fakes.store_values import BOB
from rigs.samples.digests import SITUATIONS, build_digest, build_report, make_healthy_cluster, with_history
from rigs.samples.incidents import make_incident

import commands
from bot.core.alerts.settings import Acknowledgement, IncidentView, Silence
from bot.core.command import CommandRegistry
from bot.core.digests.report import compute_health
from bot.core.parsing.command_parser import CommandParser
from bot.core.reply import Reply, Tone
from bot.core.samples import SampledProblem
from bot.slack.render import limits
from bot.slack.render.plain_text import format_reply
from bot.slack.render.render import render

PARSER = CommandParser(CommandRegistry.of(commands))


def format_wrapped(reply: Reply | None) -> str:
    """Return all the words, in lines that are not too long for this file."""
    return "\n".join(fill(line, 110) for line in format_reply(reply).rstrip("\n").split("\n")) if reply else ""


def render_main(name: str) -> str:
    return format_wrapped(build_digest(SITUATIONS[name]()).main)


def render_details(name: str) -> str:
    return format_wrapped(build_digest(SITUATIONS[name]()).details)


def test_a_green_day_is_one_line() -> None:
    assert render_main("green") == snapshot("lab/shop  All is well: all 3 workloads have all replicas.")
    assert render_details("green") == ""


def test_changes_of_a_green_day_are_counted_and_listed_in_the_thread() -> None:
    assert render_main("busy and green") == snapshot(
        "lab/shop  All is well: all 3 workloads have all replicas. 2 changes since Sun 11:00 Europe/Berlin."
    )
    assert render_details("busy and green") == snapshot("""\
lab/shop  Details since Sun 11:00 Europe/Berlin

Changed
• 09:00 @alice: Deploy api v7
• 06:00 @alice: Deploy api v4\
""")


def test_digest_lists_outages_first_then_worsened_and_resolved_problems() -> None:
    assert render_main("one app down") == snapshot("""\
lab/shop  2 problems, 1 of them critical. 3 of 4 workloads have all replicas.

Broken now
• `deploy/payments`: image cannot be pulled, for 3 h
• `deploy/cart`: image cannot be pulled, for 3 h

Got worse
• `deploy/api`: 31 restarts (before: 0), some for lack of memory

Recovered
• `deploy/web`: crashes again and again, for about 35 min until 09:00

Changed
• 11:00 @alice: Deploy cart v-bad (failed)

Since Sun 14:00 Europe/Berlin.

Status: payments: `status deploy/payments --cluster lab -n shop`
Undo: cart: `undo deploy/cart --exactly deploy/cart:06f5f2a030 --cluster lab -n shop`
Changes: `changes 24h --cluster lab -n shop`\
""")
    assert render_details("one app down") == snapshot("""\
lab/shop  Details since Sun 14:00 Europe/Berlin

Broken now
• `deploy/payments`: The registry has no image `payments:v-bad`. The rollout has passed its progress deadline;
0 of 3 pods are ready.
• `deploy/cart`: The registry has no image `cart:v-bad`. The rollout has passed its progress deadline; 3 of 3
pods are ready.

Got worse
• `deploy/api`: 31 restarts (before: 0), some for lack of memory

Recovered
• `deploy/web`: crashes again and again, for about 35 min until 09:00

Changed
• 11:00 @alice: Deploy cart v-bad (failed)\
""")


def test_a_lost_node_is_one_problem_with_what_it_takes_down() -> None:
    assert render_main("node lost") == snapshot("""\
lab/shop  1 critical problem. 0 of 5 workloads have all replicas.

Broken now
• `node/lab-worker-1`: node is not ready, for 20 min; 5 workloads in trouble because of it

Since Sun 11:20 Europe/Berlin.

Show: lab-worker-1: `show node/lab-worker-1 --cluster lab`
Changes: `changes 24h --cluster lab -n shop`\
""")
    assert render_details("node lost") == snapshot("""\
lab/shop  Details since Sun 11:20 Europe/Berlin

Broken now
• `node/lab-worker-1`: Node lab-worker-1 is not ready: no news. In trouble because of it: `deploy/api`,
`deploy/cart`, `deploy/mailer`, `deploy/search`, `deploy/web`.\
""")


def test_quota_and_certificate_are_reported_before_they_break_something() -> None:
    assert render_main("quota full") == snapshot("""\
lab/shop  No problem now, 2 coming up. 3 of 3 workloads have all replicas.

Coming up
• `certificate/shop-tls`: certificate expires in 6 d
• `resourcequota/team`: quota is nearly full

Since Sun 11:00 Europe/Berlin.

Show: shop-tls: `show certificate/shop-tls --cluster lab -n shop`
Show: team: `show quota/team --cluster lab -n shop`
Changes: `changes 24h --cluster lab -n shop`\
""")


def test_a_week_is_compared_with_the_one_before() -> None:
    assert render_main("week") == snapshot("""\
lab/shop  All is well: all 3 workloads have all replicas.

Week over week
• 99.9 % of all replicas were ready on average (before: 99.9 %)
• 42 restarts (before: 2)
• 3 of them for lack of memory (before: 0)
• 1 object had problems (before: 0)

Failed deploys
• `api`: 2 of 5 deploys

Noisiest    In trouble  Restarts
deploy/api  2 h         35
deploy/web              7

Restarts by day
             Mon  Tue  Wed  Thu  Fri  Sat  Sun
This week    3    4    5    6    7    8    9
Week before  0    0    0    0    0    0    2

Since Mon 2026-11-16 11:00 Europe/Berlin.

Changes: `changes 7d --cluster lab -n shop`\
""")


def test_autoscaler_at_its_maximum_for_most_of_the_day_is_reported_afterwards() -> None:
    lab = make_healthy_cluster()
    begin, end, rule = lab.now - 15 * HOUR, lab.now - HOUR, "autoscaler-at-maximum"
    some = [
        SampledProblem(NAMESPACE, f"deploy/{name}", rule, "is at its maximum", 2, begin, end, 12 * length)
        for name, length in (("api", 14), ("web", 5))
    ]

    reply = build_digest(with_history(lab, build_report(lab), problems=tuple(some))).main

    assert "Coming up\n• `deploy/api`: autoscaler was at its maximum for 14 h\n\nSince" in format_wrapped(reply)


def test_a_cluster_that_does_not_answer_is_named() -> None:
    assert render_main("unreachable") == snapshot("""\
lab/shop  I could not read lab, so I do not know how it is.

lab cannot be reached: the connection was refused.\
""")


def test_the_first_digest_says_that_there_is_no_history() -> None:
    assert render_main("first day") == snapshot("""\
lab/shop  1 critical problem. 3 of 4 workloads have all replicas.

Broken now
• `deploy/payments`: image cannot be pulled, for 10 min

Since Sun 11:10 Europe/Berlin. There is not enough history yet to compare with.

Status: payments: `status deploy/payments --cluster lab -n shop`
Changes: `changes 24h --cluster lab -n shop`\
""")


def test_first_problems_are_listed_and_the_rest_counted() -> None:
    assert render_main("large") == snapshot("""\
lab  20 critical problems. 480 of 500 workloads have all replicas.

Broken now
• `team00` `deploy/api-0`: image cannot be pulled, for 30 min
• `team01` `deploy/api-0`: image cannot be pulled, for 30 min
• `team02` `deploy/api-0`: image cannot be pulled, for 30 min
• `team03` `deploy/api-0`: image cannot be pulled, for 30 min
• `team04` `deploy/api-0`: image cannot be pulled, for 30 min
• and 15 more

Since Sun 10:30 Europe/Berlin. There is not enough history yet to compare with.

Status: team00/api-0: `status deploy/api-0 --cluster lab -n team00`
Status: team01/api-0: `status deploy/api-0 --cluster lab -n team01`
Status: team02/api-0: `status deploy/api-0 --cluster lab -n team02`
Changes: `changes 24h --cluster lab -A`\
""")


@pytest.mark.parametrize("name", SITUATIONS)
def test_digest_fits_a_slack_message_and_its_buttons_run(name: str) -> None:
    digest = build_digest(SITUATIONS[name]())

    for reply in filter(None, (digest.main, digest.details)):
        rendered = render(reply)
        assert not limits.find_violations(rendered.blocks)
        assert rendered.overflow is None
        assert len(rendered.blocks) <= 16
        for button in reply.buttons():
            PARSER.parse(button.line)


def test_a_list_that_may_not_be_read_is_named_and_the_digest_is_not_green() -> None:
    lab = make_healthy_cluster()
    partly = replace(build_snapshot(copy_objects(lab.store)), nodes=None)

    reply = build_digest(build_report(lab, health=compute_health(partly, lab.now, {NAMESPACE}))).main

    assert reply.tone is Tone.PLAIN
    assert "Not checked, for lack of rights: nodes." in format_wrapped(reply)


def test_alerts_are_listed_with_who_takes_care_of_them_and_counted() -> None:
    lab = make_healthy_cluster()
    place = build_report(lab).place
    incident_view, other, third = (
        IncidentView(make_incident(f"{number}fa91c", f"deploy/{name}", place))
        for number, name in enumerate(("api", "cart", "web"))
    )
    cared = replace(other, acknowledged=Acknowledgement("1fa91c", place, BOB, lab.now))
    quiet = replace(third, silence=Silence("s1", place, BOB, lab.now, lab.now + timedelta(hours=2), reason="migration"))

    recorded_report = build_report(lab, alerts=(incident_view, cared, quiet), alert_message_count=21)

    assert format_wrapped(build_digest(recorded_report).main) == snapshot("""\
lab/shop  Nothing is broken now, but 3 alerts are open. 3 of 3 workloads have all replicas.

Alerts
• 1 open: `deploy/api`
• `deploy/cart`: acknowledged by @Bob
• `deploy/web`: silent until 13:00: migration

This channel got 21 alert messages since Sun 11:00 Europe/Berlin. `alerts here critical` posts fewer.

Since Sun 11:00 Europe/Berlin. There is not enough history yet to compare with.

Changes: `changes 24h --cluster lab -n shop`\
""")
