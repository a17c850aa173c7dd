"""A private reply is never visible to others, unless the person asked in public."""

from itertools import product

from rigs.slack.workspace import ALICE, SHOP

from bot.core.outbox import Message
from bot.core.reply import Reply
from bot.slack.route import Route, Source
from bot.slack.send.destination import DirectMessage, Ephemeral, InChannel, choose_destination

DIRECT_CHANNEL = "D01ALICE"
WAYS = [
    Route(origin, user, channel, thread, message)
    for origin, user, channel, thread, message in product(
        Source, (ALICE.id, "alice", ""), (SHOP.id, DIRECT_CHANNEL, ""), ("", "1.1"), ("", "2.2")
    )
]


def make_message(route: Route | None, *, private: bool) -> Message:
    channel = route.channel if route else SHOP.id
    return Message("r1", channel, ALICE.id, Reply("Two pods."), private)


def test_a_private_answer_is_for_its_person_alone() -> None:
    for route in (*WAYS, None):
        match choose_destination(make_message(route, private=True), route, ""):
            case InChannel(channel):
                assert route is not None
                assert channel == DIRECT_CHANNEL or route.source in (Source.MENTION, Source.DIRECT)
            case Ephemeral(_, _, person):
                assert person == ALICE.id
            case DirectMessage(person):
                assert person in (ALICE.id, "")  # "" is nobody, and Slack says so


def test_public_reply_goes_where_it_was_requested() -> None:
    for route in WAYS:
        here = choose_destination(make_message(route, private=False), route, "")

        if route.channel:
            assert here == InChannel(route.channel, route.thread or route.message)
        else:
            assert isinstance(here, DirectMessage)
