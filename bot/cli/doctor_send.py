"""`steersman doctor --send`: post a sample of each kind of message on each surface, and say what Slack refused."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Final, TypeAlias

from bot.cli.doctor import CheckResult, CheckStatus, build_failure, print_results
from bot.cli.start_checks import read_slack_credentials
from bot.core.clock import Clock
from bot.core.errors import SteersmanError, TimedOut, TooManyRequests, UsageError
from bot.core.json_values import Json
from bot.core.people import Actor
from bot.core.reply import (
    Bullets,
    Button,
    Buttons,
    Chart,
    Code,
    Diff,
    DiffSign,
    Fields,
    Mention,
    Note,
    Part,
    Progress,
    Reply,
    Style,
    Table,
)
from bot.core.text.suggest import join_names
from bot.runtime.wiring import load_registry, read_policy
from bot.settings import read_settings
from bot.slack.addresses import fetch_address_owner
from bot.slack.api_client import SlackApi, SlackRefusal, open_slack_api
from bot.slack.render.escape import is_person
from bot.slack.render.level import Level
from bot.slack.render.render import OverflowFile, RenderedMessage, render, render_each_level
from bot.slack.render.views import build_form, build_home_view
from bot.slack.send.channel_members import ChannelMembers
from bot.slack.send.counters import SendCounters
from bot.slack.send.message_api import MessageApi
from bot.slack.send.message_forms import BAD_BLOCKS_CODES, FormLimits, MessageForms, Surface
from bot.slack.send.rate_limits import POST_EVERY, RateLimits

_Send: TypeAlias = Callable[[str, RenderedMessage], Awaitable[object]]
"""Sends the sample of a kind in one form."""

_SLACK_TIMEOUT: Final = timedelta(seconds=10)
_MAX_RATE_LIMIT_WAIT: Final = 60.0
_MESSAGE_SETTING: Final = "STEERSMAN_SLACK_MESSAGE_FORM"
_EPHEMERAL_SETTING: Final = "STEERSMAN_SLACK_EPHEMERAL_FORM"
_INTRODUCTION: Final = Reply("`steersman doctor --send` posts test messages here. They hold no cluster data.")


def run_send_check(
    policy_file: Path, channel: str, user: str, clock: Clock, print_line: Callable[[str], object]
) -> int:
    """Print a line for each surface. Returns 0 if Slack accepted everything that the settings allow, else 2."""
    return asyncio.run(print_results(send_samples(policy_file, channel, user, clock), print_line))


async def send_samples(policy_file: Path, channel: str, user: str, clock: Clock) -> AsyncIterator[CheckResult]:
    """Try every surface. `user` gets the private samples; by default the policy's first person in the channel does."""
    try:
        settings = read_settings()
        token = read_slack_credentials(settings).bot_token
        if user and not is_person(user):
            raise UsageError(f"`{user}` is not a member id.", hint="Copy it from the person's profile in Slack (U…).")
        limits = FormLimits(Level[settings.slack_message_form.name], Level[settings.slack_ephemeral_form.name])
        async with open_slack_api(token, time_limit=_SLACK_TIMEOUT, base_url=settings.slack_api_url) as api:
            channel_id, ts = await _post_introduction(api, channel)
            person = user or await _choose_person(policy_file, api, clock, channel_id)
            async for result in _SampleSender(api, clock, limits, channel_id, ts, person).try_surfaces():
                yield result
    except SteersmanError as error:
        yield build_failure("slack", error)


async def _post_introduction(api: SlackApi, channel: str) -> tuple[str, str]:
    """Post the first message, and return its channel's id and its `ts`."""
    try:
        posted = await api.call_once(
            "chat.postMessage", channel=channel, **render(_INTRODUCTION, Level.TEXT).to_payload()
        )
    except SlackRefusal as refusal:
        hint = "Invite the bot there with `/invite`, and name the channel by its id (C…)."
        if refusal.code.startswith("restricted_action"):
            hint = "Slack limits who may post there. Ask an admin to allow the bot, or name another channel."
        raise UsageError(f"I cannot post to {channel}: {refusal.code}.", hint=hint) from refusal
    return str(posted["channel"]), str(posted["ts"])


async def _choose_person(policy_file: Path, api: SlackApi, clock: Clock, channel: str) -> str:
    """Return the member id of the policy's first person who is in the channel, "" if there is none."""
    with suppress(SteersmanError):  # `doctor` without `--send` explains a bad policy
        policy = read_policy(policy_file, load_registry())
        member_ids = await ChannelMembers(api, clock).get_member_ids(channel)
        for person in policy.people:
            member_id = person.id
            if person.id in policy.admission.addresses:
                with suppress(SteersmanError):  # it also explains an address that Slack does not find
                    member_id = str((await fetch_address_owner(api, person.id)).get("id"))
            if member_id in member_ids:
                return member_id
    return ""


def _build_samples(person: str) -> Mapping[str, Reply]:
    """Return one message of each kind, by the kind's name."""
    people = (person,) if person else ()
    rows = (("web-1", "Running", "0"), ("web-2", "Pending", "3"))
    button = Button("Test button", "help", Style.PRIMARY, ask="This button does nothing.", id="test", shown_to=people)
    parts: Mapping[str, tuple[Part, ...]] = {
        "text": (Fields((("App", "web"),)), Bullets("A list", ("one", "two")), Code("a log line"), Note("A note.")),
        "table": (Table(("Pod", "State", "Restarts"), rows),),
        "chart": (Chart("Restarts", ("Mon", "Tue"), (("web", (1, 3)),)),),
        "diff": (Diff("deploy/web", ((DiffSign.GONE, "image: web:v1"), (DiffSign.NEW, "image: web:v2"))),),
        "progress": (Progress(2, 3, "2 of 3 pods are ready"),),
        "buttons": (Mention(tuple(Actor(member, member) for member in people), (), "a mention"), Buttons((button,))),
    }
    return {kind: Reply(f"Test message: {kind}.", parts=kind_parts) for kind, kind_parts in parts.items()}


@dataclass(slots=True)
class _SampleSender:
    """Sends the samples to `channel`, to the thread of its message `ts`, and to `person` unless that is ""."""

    api: SlackApi
    clock: Clock
    limits: FormLimits
    channel: str
    ts: str
    person: str
    _posted: dict[str, str] = field(default_factory=dict)  # the `ts` of each kind in the channel
    _cures: dict[str, Level] = field(default_factory=dict)  # by setting

    async def try_surfaces(self) -> AsyncIterator[CheckResult]:
        yield await self._try_surface("channel", Surface.MESSAGE, self._post_in_channel)
        yield await self._try_surface("edit", Surface.MESSAGE, self._edit_in_channel)
        yield await self._try_surface("thread", Surface.MESSAGE, partial(self._post, thread_ts=self.ts))
        yield await _try_once("file", self._upload_file(), "Slack accepted a file in the thread.")
        yield await self._validate_form()
        if self.person:
            yield await self._try_surface("ephemeral", Surface.EPHEMERAL, self._post_ephemeral)
            if self.limits.message is Level.NATIVE and self.limits.ephemeral is Level.TABLE and not self._cures:
                yield await self._try_native_ephemeral()
            yield await self._try_surface("direct", Surface.MESSAGE, partial(self._post, channel=self.person))
            home = build_home_view(list(_build_samples(self.person).values()))
            publish = self.api.call("views.publish", user_id=self.person, view=home)
            yield await _try_once("home", publish, f"Slack accepted a Home tab for {self.person}.")
        else:
            text = "Ephemeral messages, direct messages and the Home tab were not tried. Name a person: `--user U…`."
            yield CheckResult(CheckStatus.NOTE, "private", text)
        text = "Response URLs were not tried: only a person's command makes one. Type one where the bot is not invited."
        yield CheckResult(CheckStatus.NOTE, "response", text)
        if self._cures:
            message_level = self._cures.get(_MESSAGE_SETTING, Level.NATIVE)  # it limits ephemeral messages too
            cures = [
                f"{setting}={level.name.lower()}"
                for setting, level in self._cures.items()
                if setting == _MESSAGE_SETTING or level > message_level
            ]
            yield CheckResult(CheckStatus.NOTE, "cure", f"Set {join_names(cures)}, and restart the bot.")
        text = f"Look at the messages in Slack. If one is empty or broken, choose a simpler {_MESSAGE_SETTING}."
        yield CheckResult(CheckStatus.NOTE, "look", text)

    async def _try_surface(self, name: str, surface: Surface, send: _Send) -> CheckResult:
        """Send each kind in the richest form that the settings allow, and after a refusal in the simpler ones."""
        richest, samples = self.limits.get_richest(surface), _build_samples(self.person)
        needed, refusals = richest, dict[str, str]()
        try:
            for kind, reply in samples.items():
                for rendered in render_each_level(reply, richest):
                    if not (reason := await self._find_refusal(send, kind, rendered)):
                        needed = max(needed, rendered.level)
                        break
                    refusals.setdefault(kind, reason)
        except SteersmanError as error:
            return build_failure(name, error)
        if not refusals:
            text = f"Slack accepted all {len(samples)} kinds in the {richest.name.lower()} form."
            return CheckResult(CheckStatus.OK, name, text)
        setting = _MESSAGE_SETTING if surface is Surface.MESSAGE else _EPHEMERAL_SETTING
        self._cures[setting] = max(needed, self._cures.get(setting, needed))
        refused = ", ".join(f"{kind} ({reason})" for kind, reason in refusals.items())
        return CheckResult(CheckStatus.WRONG, name, f"Slack refused {refused}. The {needed.name.lower()} form works.")

    async def _find_refusal(self, send: _Send, kind: str, rendered: RenderedMessage, *, is_retry: bool = False) -> str:
        """Return why Slack refuses these blocks, "" if it takes them. Raises what no simpler form would cure."""
        await self.clock.sleep(POST_EVERY)
        try:
            await send(kind, rendered)
        except SlackRefusal as refusal:
            if refusal.code not in BAD_BLOCKS_CODES or rendered.level is Level.TEXT:
                raise
            return f"{refusal.code} {refusal.explanation}".strip()
        except TooManyRequests as error:
            if is_retry:
                raise
            await self.clock.sleep(min(error.retry_after, _MAX_RATE_LIMIT_WAIT))
        except TimedOut as error:
            if is_retry and rendered.level is Level.TEXT:
                raise
            if is_retry:
                return error.message.rstrip(".")
        else:
            return ""
        return await self._find_refusal(send, kind, rendered, is_retry=True)

    async def _try_native_ephemeral(self) -> CheckResult:
        sample = render(Reply("Test message: sortable table.", parts=_build_samples("")["table"].parts))
        try:
            await self._post_ephemeral("table", sample)
        except SteersmanError:
            text = f"Slack did not take a sortable table here. Leave {_EPHEMERAL_SETTING} as it is."
        else:
            text = f"Slack also took a sortable table. If {self.person} can see it, set {_EPHEMERAL_SETTING}=native."
        return CheckResult(CheckStatus.NOTE, "ephemeral", text)

    async def _validate_form(self) -> CheckResult:
        """Have Slack validate a form: only a person's click can open one."""
        view = build_form(Button("Deny", "deny", form="reason"), "Test form", "Reason", "test")
        try:
            await self.api.call("blocks.validate", view=view)
        except SteersmanError as error:
            if isinstance(error, SlackRefusal) and error.code == "invalid_view":
                return build_failure("form", error)
            return CheckResult(CheckStatus.NOTE, "form", f"Forms were not checked. {error.message}")
        return CheckResult(CheckStatus.OK, "form", "Slack validated a form.")

    async def _post(self, _kind: str, rendered: RenderedMessage, **target: str) -> Json:
        return await self.api.call_once(
            "chat.postMessage", **{"channel": self.channel, **target}, **rendered.to_payload()
        )

    async def _post_in_channel(self, kind: str, rendered: RenderedMessage) -> None:
        self._posted[kind] = str((await self._post(kind, rendered))["ts"])

    async def _edit_in_channel(self, kind: str, rendered: RenderedMessage) -> None:
        ts = self._posted.get(kind, self.ts)
        await self.api.call("chat.update", channel=self.channel, ts=ts, **rendered.to_payload())

    async def _post_ephemeral(self, _kind: str, rendered: RenderedMessage) -> None:
        await self.api.call_once("chat.postEphemeral", channel=self.channel, user=self.person, **rendered.to_payload())

    async def _upload_file(self) -> None:
        counters = SendCounters()
        message_api = MessageApi(self.api, RateLimits(self.clock), MessageForms(self.clock, counters), counters)
        await message_api.upload_file(self.channel, self.ts, OverflowFile("test.txt", b"A test file.\n"), "a test.")


async def _try_once(name: str, call: Awaitable[object], success: str) -> CheckResult:
    try:
        await call
    except SteersmanError as error:
        return build_failure(name, error)
    return CheckResult(CheckStatus.OK, name, success)
