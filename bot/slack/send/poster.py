"""Deliver outbox messages to Slack, with direct copies for mentioned people who are not in the channel."""

from collections.abc import AsyncGenerator, Awaitable, Callable
from contextlib import aclosing
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from hashlib import sha256
from typing import Final, TypeVar

from bot.core.clock import Clock
from bot.core.errors import SteersmanError, StoreUnavailable, TimedOut, TooManyRequests, Unavailable
from bot.core.outbox import OutgoingMessage
from bot.core.reply import Link, Progress, Reply
from bot.core.requests.outbox_worker import PartlySent, Undeliverable
from bot.slack.api_client import SlackApi, SlackRefusal
from bot.slack.render.render import OverflowFile
from bot.slack.route import Route
from bot.slack.send.channel_members import ChannelMembers
from bot.slack.send.counters import SendCounters, SendEvent
from bot.slack.send.delivery import Delivery
from bot.slack.send.destination import is_direct
from bot.slack.send.message_api import MessageApi
from bot.slack.send.message_forms import MessageForms
from bot.slack.send.placement import Placement
from bot.slack.send.posted_copies import MessageCopy, PostedCopies
from bot.slack.send.rate_limits import RateLimits

T = TypeVar("T")

_MAX_DIRECT_COPIES: Final = 20  # most direct copies of one message; use a group for more
_GIVE_UP_AFTER: Final = timedelta(minutes=10)  # for a message that fails while Slack answers other calls
_MAX_AGE: Final = timedelta(days=1)  # for any message, also during an outage
_CLEANUP_THRESHOLD: Final = 10_000
_RETRY_DELAY: Final = 2.0


@dataclass(frozen=True, slots=True)
class StoreLookups:
    """What the bot keeps: the route of a request, and the handle of a message; "" where it knows none."""

    get_route: Callable[[str], Awaitable[str]]
    get_handle: Callable[[str], Awaitable[str]]


@dataclass(slots=True)
class _Failures:
    """When a message `first` failed, and `since` when it fails without an outage to explain it."""

    first: datetime
    since: datetime | None = None


class SlackPoster:
    """`bot.core.requests.outbox_worker.Poster` for Slack.

    After `time_limit`, a post starts no further call; that plus one call must be shorter than the outbox's lease.
    `report` gets undeliverable messages. `publish_home` republishes a person's Home tab after they pressed a button
    there, to remove the button.
    """

    def __init__(
        self,
        message_api: MessageApi,
        placement: Placement,
        channel_members: ChannelMembers,
        lookups: StoreLookups,
        clock: Clock,
        counters: SendCounters,
        report: Callable[[str, Exception], None],
        publish_home: Callable[[str], Awaitable[None]],
        *,
        time_limit: timedelta,
    ) -> None:
        self._api = message_api
        self._placement = placement
        self._channel_members = channel_members
        self._lookups = lookups
        self._clock = clock
        self._counters = counters
        self._report = report
        self._publish_home = publish_home
        self._time_limit = time_limit
        self._failures: dict[str, _Failures] = {}  # by message key

    async def post(self, outgoing: OutgoingMessage) -> str:
        """Post a message to all its destinations. After a partial failure, PartlySent carries the progress."""
        key = outgoing.message.key
        try:
            handle = await self._post_copies(outgoing)
        except Undeliverable:
            self._failures.pop(key, None)
            raise
        except Exception as error:
            await self._give_up_if_overdue(key, (error.__cause__ if isinstance(error, PartlySent) else error))
            raise
        self._failures.pop(key, None)
        return handle

    async def _post_copies(self, outgoing: OutgoingMessage) -> str:
        started_at, key = self._clock.now(), outgoing.message.key
        posted = self._parse_or_report(key, PostedCopies.from_handle, outgoing.handle) or PostedCopies()
        try:
            delivery = await self._build_delivery(outgoing)
            async with aclosing(self._deliver_in_steps(delivery, posted)) as steps:
                async for posted in steps:
                    if self._clock.now() - started_at > self._time_limit:
                        raise PartlySent("There is more of this message.", handle=posted.to_handle(), retry_in=0)
        except Unavailable as error:
            if not posted.copies:
                raise
            wait = error.retry_after if isinstance(error, TooManyRequests) else _RETRY_DELAY
            raise PartlySent(error.message, handle=posted.to_handle(), retry_in=wait) from error
        if delivery.from_home and not outgoing.handle:
            await self._refresh_home_tab(delivery)
        return posted.to_handle()

    async def _refresh_home_tab(self, delivery: Delivery) -> None:
        try:
            await self._publish_home(delivery.requester_id)
        except SteersmanError as error:  # it is published again when they next open it
            self._report(delivery.tag.key, error)

    async def _give_up_if_overdue(self, key: str, error: BaseException | None) -> None:
        """Raise Undeliverable after a message's deadline, so that the next ones of its channel can go out."""
        now = self._clock.now()
        if len(self._failures) > _CLEANUP_THRESHOLD:  # those that another replica has posted
            self._failures = {name: kept for name, kept in self._failures.items() if now - kept.first < _MAX_AGE}
        failures = self._failures.setdefault(key, _Failures(now))
        if now - failures.first <= _MAX_AGE:
            if error is None or isinstance(error, TooManyRequests | StoreUnavailable):  # it only waits for its turn
                return
            failures.since = failures.since or now
            if now - failures.since <= _GIVE_UP_AFTER:
                return
            if not await self._api.is_slack_up():
                failures.since = now
                return
        del self._failures[key]
        self._counters.add(SendEvent.GIVEN_UP)
        reason = error.message if isinstance(error, SteersmanError) else type(error).__name__
        raise Undeliverable(f"A message could not be delivered. {reason}") from error

    async def _build_delivery(self, outgoing: OutgoingMessage) -> Delivery:
        key = outgoing.message.key
        request, _, key_suffix = key.partition("~")
        stored = await self._lookups.get_route(request)
        route = self._parse_or_report(key, Route.from_json, stored) if stored else None
        first = (
            self._parse_or_report(key, PostedCopies.from_handle, await self._lookups.get_handle(request))
            if key_suffix
            else None
        )
        parent = first.find_copy("") if first else None
        message = replace(outgoing.message, reply=await self._resolve_links(outgoing.message.reply))
        return Delivery(replace(outgoing, message=message), route, parent.ts if parent else "")

    async def _resolve_links(self, reply: Reply) -> Reply:
        """Fill in the addresses of the messages that a reply links to."""
        parts = [
            replace(part, url=await self._find_permalink(part.key)) if isinstance(part, Link) else part
            for part in reply.parts
        ]
        return replace(reply, parts=tuple(parts))

    async def _find_permalink(self, key: str) -> str:
        """Return where others can read a message, "" where they cannot."""
        posted = self._parse_or_report(key, PostedCopies.from_handle, await self._lookups.get_handle(key))
        copy = posted.find_copy("") if posted else None
        if copy is None or not copy.ts or is_direct(copy.channel):
            return ""
        try:
            return await self._api.get_permalink(copy.channel, copy.ts)
        except SteersmanError as error:  # a missing link must not delay the message
            self._report(key, error)
            return ""

    def _parse_or_report(self, key: str, parse: Callable[[str], T], stored: str) -> T | None:
        """Parse a handle. Return None for another version's format, so that the message is posted as new."""
        try:
            return parse(stored)
        except ValueError as error:
            self._report(key, error)
            return None

    async def _deliver_in_steps(self, delivery: Delivery, posted: PostedCopies) -> AsyncGenerator[PostedCopies, None]:
        """Run each delivery step, and yield the progress after it."""
        copy = posted.find_copy("")
        if copy is not None and copy.version == delivery.tag.version:
            overflow = self._api.find_overflow(delivery.reply)
        else:
            copy, overflow = await self._placement.post_or_edit(delivery, copy)
            posted = posted.with_copy(copy)
            yield posted
        for person in await self._list_non_members(delivery, copy):
            posted = (
                posted
                if posted.find_copy(person)
                else posted.with_copy(MessageCopy("", "", 0, person, doubtful=delivery.may_have_arrived))
            )
        for direct_copy in posted.copies[1:]:
            if direct_copy.version != delivery.tag.version:
                try:
                    posted = posted.with_copy(await self._update_direct_copy(delivery, direct_copy))
                except TimedOut:
                    yield posted.with_copy(replace(direct_copy, doubtful=not direct_copy.ts))
                    raise
                yield posted
        if overflow is not None and not any(isinstance(part, Progress) for part in delivery.reply.parts):
            digest = sha256(overflow.content).hexdigest()[:16]
            if digest != posted.file:
                await self._upload_overflow(delivery, copy, overflow)
                yield replace(posted, file=digest)

    async def _list_non_members(self, delivery: Delivery, copy: MessageCopy) -> tuple[str, ...]:
        """Return the mentioned people who cannot see the main copy."""
        if not delivery.mentioned_ids:
            return ()
        member_ids = (
            frozenset[str]() if is_direct(copy.channel) else await self._channel_members.get_member_ids(copy.channel)
        )
        return tuple(person_id for person_id in delivery.mentioned_ids if person_id not in member_ids)[
            :_MAX_DIRECT_COPIES
        ]

    async def _update_direct_copy(self, delivery: Delivery, direct_copy: MessageCopy) -> MessageCopy:
        """Update one person's copy. A permanent refusal by Slack does not stop the other copies."""
        try:
            if direct_copy.ts:
                copy, _ = await self._placement.edit(delivery, direct_copy)
            else:
                copy, _ = await self._placement.post_direct(
                    delivery, direct_copy.person, may_have_arrived=direct_copy.doubtful
                )
        except SlackRefusal as refusal:
            self._counters.add(SendEvent.GIVEN_UP)
            self._report(delivery.tag.key, refusal)
            return replace(direct_copy, version=delivery.tag.version)
        return replace(copy, person=direct_copy.person)

    async def _upload_overflow(self, delivery: Delivery, copy: MessageCopy, file: OverflowFile) -> None:
        """Upload the overflow: to the message's thread, or by direct message if the message is private."""
        try:
            if delivery.private and delivery.requester_id and not is_direct(copy.channel):
                channel, thread = await self._placement.get_direct_channel(delivery.requester_id), ""
            else:
                channel, thread = copy.channel, delivery.thread or copy.ts
            await self._api.upload_file(channel, thread, file, delivery.reply.headline)
        except SlackRefusal as refusal:  # the message was sent, and says that it was cut
            self._counters.add(SendEvent.GIVEN_UP)
            self._report(delivery.tag.key, refusal)


def build_slack_poster(
    api: SlackApi,
    lookups: StoreLookups,
    clock: Clock,
    counters: SendCounters,
    report: Callable[[str, Exception], None],
    *,
    lease: timedelta,
    name: str,
    publish_home: Callable[[str], Awaitable[None]],
    rates: RateLimits | None = None,
    forms: MessageForms | None = None,
) -> SlackPoster:
    """`name` is how people invite it ("@steersman"), `publish_home` publishes a person's Home tab again.

    `api` must time out within a third of the outbox's `lease`. `rates` default to Slack's limits.
    """
    message_api = MessageApi(api, rates or RateLimits(clock), forms or MessageForms(clock, counters), counters)
    placement = Placement(message_api, clock, counters, name)
    return SlackPoster(
        message_api,
        placement,
        ChannelMembers(api, clock),
        lookups,
        clock,
        counters,
        report,
        publish_home,
        time_limit=lease / 3,
    )
