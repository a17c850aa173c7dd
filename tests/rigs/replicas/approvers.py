"""People who decide, at random, on what replicas ask: they approve, deny, cancel, confirm, review, or let it lapse.

They see what was posted and press the buttons in it, so what they may not press they press too. `POLICY` is theirs.
"""

from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from datetime import timedelta
from pathlib import Path
from random import Random
from typing import Final

from rigs.replicas.fleet import Fleet, Post
from rigs.replicas.records import read_records, wait_until_quiet
from sqlalchemy import make_url, select, update
from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.codec import dumps, loads
from bot.core.ledger import ActionRecord, ActionState
from bot.store import postgres, sqlite
from bot.store.tables import actions, to_micros

APPROVERS: Final = ("bob", "carol", "dave")
QUORUM: Final = {**{f"app{number}": 1 for number in range(4)}, **{f"app{number}": 2 for number in range(4, 8)}}
"""How many of them must agree to a change of an app; to the others nobody must."""
APPS: Final = tuple(f"app{number}" for number in range(10))

POLICY: Final = """\
version: 1
name: the council's policy
clusters: {dev: {environment: production}}
people:
  alice: {name: alice, user: alice, accounts: [alice-2]}
  dora: {name: dora, user: dora}
  bob: {name: bob, user: bob}
  carol: {name: carol, user: carol}
  dave: {name: dave, user: dave}
groups: {council: [bob, carol, dave]}
roles:
  viewer: {commands: [reads]}
  deployer: {commands: [reads, "*"]}
grants:
  - {people: [alice, dora], groups: [council], role: deployer, clusters: [dev], namespaces: [shop]}
gates:
  - {apps: [app0, app1, app2, app3], ask: {groups: [council]}, reason: It is production.}
  - {apps: [app4, app5, app6, app7], ask: {groups: [council], quorum: 2}, reason: It is where the money is.}
  - {risk: danger, confirm: true, reason: This takes something out of service.}
break-glass:
  - {people: [alice], clusters: [dev], namespaces: [shop]}
channels:
  shop: {cluster: dev, namespace: shop}
  night: {cluster: dev, namespace: shop}
  sre: {cluster: dev, namespace: shop}
  web: {cluster: dev, namespace: shop}
"""

_MAX_ROUNDS: Final = 6  # rounds: each has everybody press once, and waits


@dataclass(frozen=True, slots=True)
class Press:
    """A press of a button: on which card (its message's key), who presses, and what is filled into its form."""

    card: str
    label: str
    by: str
    text: str = ""


@dataclass
class Approvers:
    """Those who decide. `presses` are by the ids of their requests, `lapsed` the cards whose time was let run out."""

    fleet: Fleet
    rng: Random
    presses: dict[str, Press] = field(default_factory=dict)
    lapsed: set[str] = field(default_factory=set)

    def cards(self) -> list[Post]:
        """The newest version of each message that still asks for a decision.

        What `approvals` shows of one again is private, and its `actor` is not who asked for the change.
        """
        newest = {post["key"]: post for post in self.fleet.posts if not post["private"]}
        return [post for post in newest.values() if {"Approve", "Confirm"} & set(post["buttons"])]

    async def decide(self, toward: str = "", *, first: int | None = None) -> None:
        """Do one thing to a card by chance; half of the time what leads `toward` a crash point."""
        if self.rng.random() < 1 / 3 or toward == "ledger.review":
            self._review(first)
        cards = self.cards()
        if not cards:
            return
        card = self.rng.choice(cards)
        presses = list(self._list_presses(card))
        preferred = [press for press in presses if toward in _CRASH_POINTS_BY_LABEL.get(press.label, ())]
        press = self.rng.choice(preferred if preferred and self.rng.random() < 1 / 2 else presses)
        if press.label == _LAPSE:
            await self._expire_card(card["key"])
        else:
            self._press(card, press, first)

    async def decide_all(self) -> None:
        """Agree to all that waits, each as an eligible approver, until nothing waits any more."""
        waiting: dict[str, ActionRecord] = {}
        for _ in range(_MAX_ROUNDS):
            records = await read_records(self.fleet.config.database)
            waiting = {action.card: action for action in records.actions if action.state.is_undecided}
            if not waiting:
                return
            for card in self.cards():
                if (action := waiting.get(card["key"])) is None:
                    continue
                if action.state is ActionState.WAITING:
                    self._press(card, Press(card["key"], "Confirm", card["actor"]), None)
                    continue
                voted = {vote.actor.id for vote in action.votes}
                for by in APPROVERS:
                    if by != action.actor.id and by not in voted:
                        self._press(card, Press(card["key"], "Approve", by), None)
            await wait_until_quiet(self.fleet, undecided=True)
        raise AssertionError(
            f"nobody could decide on {[action_record.line for action_record in waiting.values()]}\n{self.fleet.logs}"
        )

    def _list_presses(self, card: Post) -> Iterator[Press]:
        """What may be done to a card, the usual more often; what may not be done, once for each and each of them."""
        key, requester = card["key"], card["actor"]
        others = [by for by in APPROVERS if by != requester]
        wrong = [Press(key, "Cancel", by) for by in others]
        if "Approve" in card["buttons"]:
            yield from (Press(key, "Approve", by) for by in others * 3)
            yield from (Press(key, "Deny", by, "not on a Friday") for by in others)
            strangers = ("eve", requester, *(("alice-2",) if requester == "alice" else ()))
            wrong += [Press(key, "Approve", by) for by in strangers]
            wrong += [Press(key, "Deny", by, "no") for by in strangers]
        else:
            yield from (Press(key, "Confirm", requester) for _ in range(4))
            wrong += [Press(key, "Confirm", by) for by in others]
        yield Press(key, "Cancel", requester)
        yield Press(key, _LAPSE, "")
        done = set(self.presses.values())
        if untried := [press for press in wrong if press not in done]:
            yield self.rng.choice(untried)

    def _review(self, first: int | None) -> None:
        """The person who listed the open reviews marks one as reviewed."""
        newest = {post["key"]: post for post in self.fleet.posts}
        review_buttons = [
            (post, label) for post in newest.values() for label in post["buttons"] if label.startswith("Reviewed")
        ]
        done = set(self.presses.values())
        left = [
            (post, press) for post, label in review_buttons if (press := Press("", label, post["actor"])) not in done
        ]
        if left:
            post, press = self.rng.choice(left)
            self._press(post, press, first)

    def _press(self, post: Post, press: Press, first: int | None) -> None:
        name = f"press{len(self.presses)}-{post['key']}"
        self.presses[name] = press
        self.fleet.ask(press.text, by=press.by, button=post["buttons"][press.label], first=first, name=name)

    async def _expire_card(self, card: str) -> None:
        """Let the time of a card be over, unless an approver decides at the same moment."""
        async with _open_transaction(self.fleet.config.database) as transaction:
            query = select(actions).where(actions.c.request == card, actions.c.expires > 0).with_for_update()
            row = (await transaction.execute(query)).first()
            action = loads(ActionRecord, row.content) if row is not None else None
            if row is None or action is None or not action.state.is_undecided:
                return
            expired = replace(action, expires=action.created)
            late = update(actions).where(actions.c.seq == row.seq)
            await transaction.execute(late.values(expires=to_micros(action.created), content=dumps(expired)))
        self.lapsed.add(card)


@asynccontextmanager
async def _open_transaction(database: str) -> AsyncIterator[AsyncConnection]:
    """A transaction beside those of the replicas, also where a file is only one process's to open."""
    address = make_url(database)
    if address.get_backend_name() == "sqlite":
        engine = sqlite.create_engine(Path(address.database or ""), readonly=False)
    else:
        engine = postgres.create_engine(address, readonly=False, timeout=timedelta(seconds=10))
    try:
        async with engine.begin() as transaction:
            yield transaction
    finally:
        await engine.dispose()


_LAPSE: Final = "lapse"
_CRASH_POINTS_BY_LABEL: Final = {
    "Approve": ("ledger.advance pending", "ledger.advance executing", "ledger.advance following"),
    "Confirm": ("ledger.advance executing",),
    "Deny": ("ledger.advance denied",),
    "Cancel": ("ledger.advance cancelled",),
    _LAPSE: ("ledger.advance expired",),
}
