"""A private reply is never visible to others, unless the person asked in public."""

from itertools import product

from rigs.slack.workspace import ALICE, SHOP

from bot.core.outbox import Message
from bot.core.reply import Reply
from bot.slack.route import Route, Source
from bot.slack.send.destination import DirectMessage, Ephemeral, InChannel, choose_destination

DIRECT = "D01ALICE"
WAYS = [
    Route(way, user, channel, thread, message)
    for way, user, channel, thread, message in product(
        Source, (ALICE.id, "alice", ""), (SHOP.id, DIRECT, ""), ("", "1.1"), ("", "2.2")
    )
]


def message(route: Route | None, *, private: bool) -> Message:
    channel = route.channel if route else SHOP.id
    return Message("r1", channel, ALICE.id, Reply("Two pods."), private)


def test_a_private_answer_is_for_its_person_alone() -> None:
    for route in (*WAYS, None):
        match choose_destination(message(route, private=True), route, ""):
            case InChannel(channel):
                assert route is not None
                assert channel == DIRECT or route.source in (Source.MENTION, Source.DIRECT)
            case Ephemeral(_, _, person):
                assert person == ALICE.id
            case DirectMessage(person):
                assert person in (ALICE.id, "")  # "" is nobody, and Slack says so


def test_public_reply_goes_where_it_was_requested() -> None:
    for route in WAYS:
        here = choose_destination(message(route, private=False), route, "")

        if route.channel:
            assert here == InChannel(route.channel, route.thread or route.message)
        else:
            assert isinstance(here, DirectMessage)
