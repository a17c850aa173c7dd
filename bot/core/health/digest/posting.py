"""Render a digest that is due, after checking again who may read it."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final, TypeAlias

from bot.core.alerts.store import AlertsReader
from bot.core.clock import Clock
from bot.core.cluster import Clusters, Reach
from bot.core.command import CommandRegistry
from bot.core.errors import Forbidden, Judge, Unavailable
from bot.core.health.digest.findings import Findings, findings
from bot.core.health.digest.message import digest_message
from bot.core.health.digest.report import Report, Sources, gather
from bot.core.health.digest.subscribed import check_readable, is_declared, scope_of, since_last, whole
from bot.core.ledger import Ledger
from bot.core.lock_messages import at
from bot.core.locks import HoldsReader
from bot.core.message import Message
from bot.core.people import Actor, Directory, Identity
from bot.core.plain_reply import plain_reply
from bot.core.plan import Place
from bot.core.policy.engine import Deny, Policy
from bot.core.policy.rules import least_risk
from bot.core.reply import Button, Buttons, Note, Reply, Text, Tone
from bot.core.responder import with_stored_buttons
from bot.core.samples import SamplesReader
from bot.core.schedules.posting import Rendered
from bot.core.schedules.subscriptions import Pause, Slot, Subscription
from bot.core.text.calendar import zone_named
from bot.core.text.durations import span

_ASKED_WITHIN: Final = 5.0  # seconds; with reading the cluster it stays below what a slot may take

ChannelCheck: TypeAlias = Callable[[str], Awaitable[str]]
"""Says why nothing may be posted to a channel, "" where it may. Raises Unavailable where that cannot be found out."""


@dataclass(frozen=True, slots=True)
class DigestRenderer:
    """Render the slots of digests: what `SlotPoster` calls.

    `policy` gives the one in force, and `observer` is the identity that reads the clusters. `log` is told of digests
    without an owner that may not be posted: the id, and why.
    """

    policy: Callable[[], Policy]
    directory: Directory
    clusters: Clusters
    samples: SamplesReader
    ledger: Ledger
    holds: HoldsReader
    alerts: AlertsReader
    registry: CommandRegistry
    clock: Clock
    objection: ChannelCheck
    log: Callable[[str, str], None]
    observer: Identity

    async def __call__(self, slot: Slot) -> Rendered:
        """Return the digest or, if it is no longer permitted, a pause and a message to its owner.

        Raises Unavailable where it cannot be found out who may read it: then it is tried again.
        """
        subscription, scope = slot.subscription, scope_of(slot.subscription)
        why = await self.objection(subscription.channel)
        silent: Sequence[str] = [""] * len(scope.places)
        if not why and not is_declared(subscription):
            try:
                silent = await asyncio.gather(*(self._silent(subscription.owner, place) for place in scope.places))
            except Forbidden as error:
                why = error.message
        if why:
            return await self._paused(slot, why)
        told = map(partial(self._findings, subscription), scope.places, silent)
        shown = digest_message(await asyncio.gather(*told))
        late = (Note(f"This digest is {span(slot.late)} late: I could not post it in time."),) if slot.late else ()
        messages = [await self._message(slot, "", replace(shown.main, parts=(*late, *shown.main.parts)))]
        if shown.details is not None:
            messages.append(await self._message(slot, "~details", shown.details))
        return Rendered(messages)

    async def _silent(self, owner: Actor, place: Place) -> str:
        """Check the owner's access to a place. Return "" if it is granted, or why it cannot be checked now.

        Raises Forbidden where they may not read all of it any more.
        """
        command = self.registry.find("digest")
        person = await self.directory.person(owner.id, fresh=True)
        policy = self.policy()
        if command is None or isinstance(policy.decide(person, command, whole(place), least_risk(command)), Deny):
            raise Forbidden(f"The policy does not let you read all of {place} any more.", judge=Judge.POLICY)
        identity = await self.directory.identity(person, place.cluster)
        reader = self.clusters.reader(place.cluster, identity, policy.reach(person, place.cluster, command))
        try:
            async with asyncio.timeout(_ASKED_WITHIN):
                await check_readable(reader, place)
        except Unavailable as error:
            return error.message
        except TimeoutError:
            return f"{place.cluster} does not answer."
        return ""

    async def _findings(self, subscription: Subscription, place: Place, silent: str) -> Findings:
        """Return what there is to tell of a place; of a cluster that is `silent`, only that and why."""
        now, app = self.clock.now(), scope_of(subscription).app
        since = since_last(subscription, now)
        if silent:
            report = Report(place=place, now=now, since=since, health=None, app=app, unread=silent)
        else:
            reader = self.clusters.reader(place.cluster, self.observer, Reach((place.namespace or "*",)))
            sources = Sources(reader, self.samples, self.ledger, self.holds, self.alerts, subscription.channel)
            report = await gather(sources, place, since, now, app)
        cure = f"`steersman rbac --cluster {place.cluster}` prints the rights to apply."
        return findings(report, zone_named(subscription.schedule.zone), cure)

    async def _message(self, slot: Slot, behind: str, reply: Reply) -> Message:
        key = f"{slot.key}{behind}"
        shown = await with_stored_buttons(plain_reply(reply), key, self.ledger)
        return Message(key, slot.subscription.channel, slot.subscription.owner.id, shown)

    async def _paused(self, slot: Slot, why: str) -> Rendered:
        """Notify only the owner.

        A digest from the policy file has none, so it is logged and retried at the next slot.
        """
        subscription = slot.subscription
        if is_declared(subscription):
            self.log(subscription.id, why)
            return Rendered(())
        resume = Button("Resume", f"digest resume --id {subscription.id}{at(subscription.place)}")
        parts = (Text(why), Note("After that is corrected, it can go on."), Buttons((resume,)))
        reply = Reply(f"I paused the digest that comes {subscription.schedule.words}.", Tone.WARN, parts)
        message = await self._message(slot, "", replace(reply, place=str(subscription.place)))
        return Rendered([replace(message, channel="", private=True)], Pause(None, why))
