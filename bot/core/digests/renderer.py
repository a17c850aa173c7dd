"""Render a digest that is due, after checking again who may read it."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from bot.core.alerts.store import AlertsReader
from bot.core.clock import Clock
from bot.core.cluster import Clusters, NamespaceScope
from bot.core.command import CommandRegistry
from bot.core.digests.message import render_digest
from bot.core.digests.repeats import drop_repeats
from bot.core.digests.report import DigestReport, ReportSources, gather_report
from bot.core.digests.sections import PlaceSummary, summarize_report
from bot.core.digests.subscriptions import (
    check_readable,
    compute_period_start,
    decode_scope,
    is_declared,
    to_policy_place,
)
from bot.core.errors import Forbidden, RefusedBy, Unavailable
from bot.core.ledger import Ledger
from bot.core.lock_messages import format_lock_place
from bot.core.locks import LockReader
from bot.core.outbox import ChannelCheck, Message
from bot.core.people import Actor, Directory, Identity
from bot.core.plan import Place
from bot.core.policy.engine import Deny, Policy
from bot.core.policy.rules import get_min_risk
from bot.core.reply import Button, Buttons, Note, Reply, Text, Tone
from bot.core.responder import with_stored_buttons
from bot.core.samples import SamplesReader
from bot.core.sanitized_reply import sanitize_reply
from bot.core.schedules.slot_poster import RenderedSlot
from bot.core.schedules.subscriptions import Pause, Slot, Subscription
from bot.core.schedules.take_over import build_take_over_reply, describe_lost_access
from bot.core.text.calendar import parse_zone
from bot.core.text.durations import format_rounded_duration

_ACCESS_CHECK_TIMEOUT: Final = 5.0  # seconds; with reading the cluster it stays below what a slot may take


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
    locks: LockReader
    alerts: AlertsReader
    registry: CommandRegistry
    clock: Clock
    check_channel: ChannelCheck
    log: Callable[[str, str], None]
    observer: Identity

    async def __call__(self, slot: Slot) -> RenderedSlot:
        """Return the digest or, if it is no longer permitted, a pause and a message that says why.

        Raises Unavailable where it cannot be found out who may read it: then it is tried again.
        """
        subscription, scope = slot.subscription, decode_scope(slot.subscription)
        if reason := await self.check_channel(subscription.channel):
            return await self._pause_digest(slot, reason)
        read_errors: Sequence[str] = [""] * len(scope.places)
        if not is_declared(subscription):
            try:
                read_errors = await asyncio.gather(
                    *(self._check_owner_access(subscription.owner, place) for place in scope.places)
                )
            except Forbidden:
                return await self._ask_to_take_over(slot)
        summaries = await asyncio.gather(*map(partial(self._summarize_place, subscription), scope.places, read_errors))
        told = () if subscription.schedule.is_weekly else subscription.told
        shortened = [drop_repeats(summary, told) for summary in summaries]
        rendered = render_digest([summary for summary, _ in shortened])
        late = (
            (Note(f"This digest is {format_rounded_duration(slot.late)} late: I could not post it in time."),)
            if slot.late
            else ()
        )
        messages = [await self._build_message(slot, "", replace(rendered.main, parts=(*late, *rendered.main.parts)))]
        if rendered.details is not None:
            messages.append(await self._build_message(slot, "~details", rendered.details))
        return RenderedSlot(messages, told=frozenset().union(*(topics for _, topics in shortened)))

    async def _check_owner_access(self, owner: Actor, place: Place) -> str:
        """Check the owner's access to a place. Return "" if it is granted, or why it cannot be checked now.

        Raises Forbidden where they may not read all of it any more.
        """
        command = self.registry.find("digest")
        person = await self.directory.get_person(owner.id, fresh=True)
        policy = self.policy()
        if command is None or isinstance(
            policy.decide(person, command, to_policy_place(place), get_min_risk(command)), Deny
        ):
            raise Forbidden(f"The policy does not let you read all of {place} any more.", refused_by=RefusedBy.POLICY)
        identity = await self.directory.get_identity(person, place.cluster)
        reader = self.clusters.get_reader(
            place.cluster, identity, policy.find_visible_namespaces(person, place.cluster, command)
        )
        try:
            async with asyncio.timeout(_ACCESS_CHECK_TIMEOUT):
                await check_readable(reader, place)
        except Unavailable as error:
            return error.message
        except TimeoutError:
            return f"{place.cluster} does not answer."
        return ""

    async def _summarize_place(self, subscription: Subscription, place: Place, read_error: str) -> PlaceSummary:
        """Return what there is to tell of a place; of a cluster that is `read_error`, only that and why."""
        now, app = self.clock.now(), decode_scope(subscription).app
        since = compute_period_start(subscription, now)
        if read_error:
            report = DigestReport(place=place, now=now, since=since, health=None, app=app, read_error=read_error)
        else:
            reader = self.clusters.get_reader(place.cluster, self.observer, NamespaceScope((place.namespace or "*",)))
            sources = ReportSources(reader, self.samples, self.ledger, self.locks, self.alerts, subscription.channel)
            report = await gather_report(sources, place, since, now, app)
        hint = f"`steersman rbac --cluster {place.cluster}` prints the rights to apply."
        return summarize_report(report, parse_zone(subscription.schedule.zone), hint)

    async def _build_message(self, slot: Slot, key_suffix: str, reply: Reply) -> Message:
        key = f"{slot.key}{key_suffix}"
        stored_reply = await with_stored_buttons(sanitize_reply(reply), key, self.ledger)
        return Message(key, slot.subscription.channel, slot.subscription.owner.id, stored_reply)

    async def _ask_to_take_over(self, slot: Slot) -> RenderedSlot:
        """Tell the channel that the owner may no longer read its digest."""
        subscription, scope = slot.subscription, decode_scope(slot.subscription)
        reason = describe_lost_access(subscription.owner, *scope.places)
        name = f"the digest of {scope} that comes {subscription.schedule.description}"
        reply = build_take_over_reply(name, reason, subscription.place, _build_resume_line(subscription))
        message = replace(await self._build_message(slot, "", reply), actor="")
        return RenderedSlot([message], Pause(None, reason, needs_owner=True))

    async def _pause_digest(self, slot: Slot, reason: str) -> RenderedSlot:
        """Notify only the owner, because nothing may be posted to the channel.

        A digest from the policy file has none, so it is logged and retried at the next slot.
        """
        subscription = slot.subscription
        if is_declared(subscription):
            self.log(subscription.id, reason)
            return RenderedSlot(())
        resume = Button("Resume", _build_resume_line(subscription))
        parts = (Text(reason), Note("After that is corrected, it can go on."), Buttons((resume,)))
        reply = Reply(f"I paused the digest that comes {subscription.schedule.description}.", Tone.WARN, parts)
        message = await self._build_message(slot, "", replace(reply, place=str(subscription.place)))
        return RenderedSlot([replace(message, channel="", private=True)], Pause(None, reason))


def _build_resume_line(subscription: Subscription) -> str:
    return f"digest resume --id {subscription.id}{format_lock_place(subscription.place)}"
