"""What people do in Slack, as a test says it: type a command, press a button, write, fill in a form, open the home."""

from __future__ import annotations

import asyncio
import html
from collections.abc import Callable, Coroutine, Iterator, Mapping
from itertools import count
from typing import Final
from uuid import uuid4

from rigs.slack.block_elements import INPUTS, check_element
from rigs.slack.checking import Validator
from rigs.slack.deliveries import Deliveries
from rigs.slack.envelopes import Delivery, Envelope, EnvelopeKind
from rigs.slack.local import LocalSlackClient
from rigs.slack.record import SlackMessage, SlackRecord
from rigs.slack.view_kit import build_form_state
from rigs.slack.workspace import APP, BOT_USER, TEAM, Json

_DELIVERY_SECONDS: Final = 30.0
_TICKET_COMMAND: Final = "/rig-ticket"
"""A command that never reaches the app: the trigger id and response URL of its payload serve for what is made here."""


class UserActions:
    """Each answers with what came of the delivery. `slash` is the app's command."""

    def __init__(self, local: LocalSlackClient, record: SlackRecord, deliveries: Deliveries) -> None:
        self.slash = "/k8s"
        self._local, self._record, self._deliveries = local, record, deliveries
        self._numbers = count(1)

    async def command(self, text: str, user: str, channel: str, *, copies: int = 1, encoded: bool = False) -> Delivery:
        """Type the slash command; `copies` of it reach the app. `encoded`: with Slack's own `&lt;`, `<@U…>` in it."""
        sent = text if encoded else _escape(text)

        def matches(kind: EnvelopeKind, payload: Json) -> bool:
            return kind is EnvelopeKind.COMMAND and (payload["user_id"], payload["channel_id"], payload["text"]) == (
                user,
                channel,
                sent,
            )

        acting = self._local.act("slash_command", user=user, channel=channel, command=self.slash, text=sent)
        return await self._wait_for_delivery(matches, acting, copies)

    async def mention(
        self, text: str, user: str, channel: str, *, thread_ts: str = "", copies: int = 1, encoded: bool = False
    ) -> Delivery:
        """Write `@app text` in a channel, or in a thread of it."""
        sent = f"<@{BOT_USER}> {text if encoded else _escape(text)}"
        return await self._post_message("app_mention", sent, user, channel, thread_ts, copies)

    async def dm(
        self, text: str, user: str, *, thread_ts: str = "", copies: int = 1, encoded: bool = False
    ) -> Delivery:
        """Write to the app directly."""
        channel = await self.direct_channel(user)
        return await self._post_message("message", text if encoded else _escape(text), user, channel, thread_ts, copies)

    async def say(self, text: str, user: str, channel: str) -> SlackMessage:
        """Write in a channel what is nothing to the app; the message."""
        before = len(self._record.messages(channel))
        await self._local.act("post_message", user=user, channel=channel, text=_escape(text))
        messages = await self._record.until(lambda: self._record.messages(channel)[before:])
        return messages[0]

    async def direct_channel(self, user: str) -> str:
        """The channel of a person's direct messages with the app."""
        channel = (await self._local.call_method("conversations.open", {"users": user}))["channel"]["id"]
        self._record.direct_channels[channel] = user
        return str(channel)

    def element(self, label: str, channel: str, ts: str = "", user: str = "") -> tuple[SlackMessage, Json]:
        """The newest thing to press that has this label (or action_id, or value), with its message.

        Of all in the channel or of message `ts` alone, and of what `user` sees, where one is named. AssertionError
        where there is none; it says which there are.
        """
        labels: list[str] = []
        for message in reversed(self._record.messages(channel)):
            is_visible = not message.deleted and (not message.seen_by or user in ("", message.seen_by))
            if message.by_bot and is_visible and ts in ("", message.ts):
                for element in _iter_pressable(message.blocks):
                    name = element.get("text", {}).get("text", "")
                    labels.append(name or element["action_id"])
                    if label in (name, element["action_id"], element.get("value")):
                        return message, element
        location = f"message {ts}" if ts else channel
        raise AssertionError(
            f"nobody could press {label!r} in {location}; there are: {', '.join(labels) or 'no buttons'}"
        )

    async def click(
        self, label: str, user: str, channel: str, ts: str = "", *, option: str = "", copies: int = 1
    ) -> Delivery:
        """Press it, and say yes to its dialog where it has one. `option`: the value to choose in a menu."""
        message, element = self.element(label, channel, ts, user)
        sent = ("type", "action_id", "block_id", "value", "text")
        action: Json = {name: value for name, value in element.items() if name in sent}
        if option:
            action["selected_option"] = next(choice for choice in element["options"] if choice["value"] == option)
        return await self.press(action, user, channel, message.ts, copies=copies)

    async def press(self, action: Json, user: str, channel: str, ts: str, *, copies: int = 1) -> Delivery:
        """Press what may be there no longer, or never was: an old client, or a forger."""

        def matches(kind: EnvelopeKind, payload: Json) -> bool:
            return (
                kind is EnvelopeKind.INTERACTIVE
                and payload["type"] == "block_actions"
                and payload["user"]["id"] == user
                and payload["container"].get("message_ts") == ts
                and all(payload["actions"][0].get(name) == action.get(name) for name in ("action_id", "value"))
            )

        acting = self._local.act("block_action", user=user, channel=channel, messageTs=ts, action=action)
        return await self._wait_for_delivery(matches, acting, copies)

    async def open_home(self, user: str) -> Delivery:
        """Open the app's home."""
        acting = self._local.act("open_home", user=user, appId=APP)
        return await self._wait_for_delivery(_match_event("app_home_opened", user), acting, 1)

    async def click_home(self, label: str, user: str) -> Delivery:
        """Press a button in one's home; the local Slack has no words for it, so the payload is made here."""
        home = self._record.homes[user]
        element = next(e for e in _iter_pressable(home["blocks"]) if label in (e["text"]["text"], e["action_id"]))
        action = {**element, "action_ts": "1700000000.000001"}
        channel = await self.direct_channel(user)
        payload = await self._build_payload("block_actions", user, channel, view=home, actions=[action])
        payload |= {"container": {"type": "view", "view_id": home["id"]}, "state": {"values": {}}}
        del payload["response_url"]
        return await self._deliveries.send(Envelope(str(uuid4()), EnvelopeKind.INTERACTIVE, payload))

    async def shortcut(self, callback_id: str, user: str, channel: str = "", ts: str = "") -> Delivery:
        """Use a shortcut: a global one, or with `channel` and `ts` one of a message."""
        if not ts:
            payload = await self._build_payload(
                "shortcut", user, await self.direct_channel(user), callback_id=callback_id
            )
            del payload["response_url"]
        else:
            message = self._record.message(channel, ts)
            assert message is not None, f"there is no message {ts} in {channel}"
            message_json = {
                "type": "message",
                "user": message.user,
                "ts": ts,
                "text": message.text,
                "blocks": message.blocks,
            }
            if message.thread_ts or self._record.has_replies(message):
                message_json["thread_ts"] = message.thread_ts or ts
            payload = await self._build_payload(
                "message_action", user, channel, callback_id=callback_id, message=message_json
            )
            payload |= {"message_ts": ts, "channel": {"id": channel, "name": channel}}
        del payload["api_app_id"]  # Slack does not say it with a shortcut
        return await self._deliveries.send(Envelope(str(uuid4()), EnvelopeKind.INTERACTIVE, payload))

    async def submit(self, user: str, answers: Mapping[str, object], *, copies: int = 1) -> Delivery:
        """Send the form on top, filled in: by action_id a text, or the value of what is chosen."""
        view = await self._wait_for_form()
        for block in view["blocks"]:
            element = block.get("element", {})
            if element.get("type") == "external_select" and (answer := answers.get(element["action_id"])):
                offered = await self.list_options(user, element["action_id"], str(answer))
                assert answer in offered, f"{answer!r} is not to be chosen; there are {', '.join(offered)}"
        values = build_form_state(view, dict(answers))
        acting = self._local.act("view_submit", user=user, values=values)
        return await self._wait_for_delivery(_match_form("view_submission", user, view), acting, copies)

    async def type_into_menu(self, user: str, action_id: str, typed: str = "") -> Delivery:
        """Type into a menu of the form on top. Slack may send none of the form's state, so none is sent."""
        view = await self._wait_for_form()
        payload = await self._build_payload(
            "block_suggestion",
            user,
            await self.direct_channel(user),
            view={**view, "state": {"values": {}}},
            container={"type": "view", "view_id": view["id"]},
            action_id=action_id,
            block_id=action_id,
            value=typed,
        )
        del payload["trigger_id"], payload["response_url"]
        delivery = await self._deliveries.send(Envelope(str(uuid4()), EnvelopeKind.INTERACTIVE, payload))
        assert delivery.acked, "the options did not come within three seconds"
        check = Validator()
        if any(delivery.payload.values()):
            check_element(check, "", {"type": "static_select", **delivery.payload}, INPUTS)
        assert not check.errors, check.errors
        return delivery

    async def list_options(self, user: str, action_id: str, typed: str = "") -> list[str]:
        """The values that a menu of the form on top offers for what is typed."""
        answer = (await self.type_into_menu(user, action_id, typed)).payload
        return [option["value"] for group in answer.get("option_groups", [answer]) for option in group["options"]]

    async def close(self, user: str) -> Delivery | None:
        """Close the forms; the app hears of it only where the form says so."""
        view = await self._wait_for_form()
        if not view.get("notify_on_close"):
            await self._local.act("view_close", user=user)
            await self._record.until(lambda: not self._record.views)
            return None
        return await self._wait_for_delivery(
            _match_form("view_closed", user, view), self._local.act("view_close", user=user), 1
        )

    async def _wait_for_form(self) -> Json:
        return (await self._record.until(lambda: self._record.views))[-1]

    async def _post_message(
        self, event: str, text: str, user: str, channel: str, thread_ts: str, copies: int
    ) -> Delivery:
        thread = {"thread_ts": thread_ts} if thread_ts else {}
        acting = self._local.act("post_message", user=user, channel=channel, text=text, **thread)
        return await self._wait_for_delivery(_match_event(event, user, channel, text), acting, copies)

    async def _build_payload(self, kind: str, user: str, channel: str, **more: object) -> Json:
        """A payload that the local Slack does not make, with its ticket for a trigger and a response."""
        number = str(next(self._numbers))

        def matches(kind: EnvelopeKind, payload: Json) -> bool:
            return kind is EnvelopeKind.COMMAND and (payload["command"], payload["text"]) == (_TICKET_COMMAND, number)

        future = self._deliveries.expect(matches, intercepted=True)
        await self._local.act("slash_command", user=user, channel=channel, command=_TICKET_COMMAND, text=number)
        ticket = (await asyncio.wait_for(future, _DELIVERY_SECONDS)).envelope.payload
        return {
            "type": kind,
            "api_app_id": APP,
            "token": "verification-token",
            "team": {"id": TEAM, "domain": ticket["team_domain"]},
            "enterprise": None,
            "is_enterprise_install": False,
            "user": {"id": user, "username": ticket["user_name"], "name": ticket["user_name"], "team_id": TEAM},
            "action_ts": "1700000000.000001",
            "trigger_id": ticket["trigger_id"],
            "response_url": ticket["response_url"],
            **more,
        }

    async def _wait_for_delivery(
        self, matches: Callable[[EnvelopeKind, Json], bool], acting: Coroutine[object, object, None], copies: int
    ) -> Delivery:
        future = self._deliveries.expect(matches, copies=copies)
        await acting
        return await asyncio.wait_for(future, _DELIVERY_SECONDS)


def _escape(text: str) -> str:
    """As Slack sends what was typed: these three characters, and no others."""
    return html.escape(text, quote=False)


def _iter_pressable(blocks: object) -> Iterator[Json]:
    for block in blocks if isinstance(blocks, list | tuple) else ():
        inside = block["elements"] if block["type"] == "actions" else [block.get("accessory")]
        for element in inside:
            if element and element["type"] != "image":
                yield {**element, "block_id": block.get("block_id")}


def _match_event(name: str, user: str, channel: str = "", text: str = "") -> Callable[[EnvelopeKind, Json], bool]:
    def matches(kind: EnvelopeKind, payload: Json) -> bool:
        if kind is not EnvelopeKind.EVENT:
            return False
        event = payload["event"]
        actual = (event["type"], event.get("user"), *((event.get("channel"), event.get("text")) if channel else ()))
        return actual == (name, user, *((channel, text) if channel else ()))

    return matches


def _match_form(name: str, user: str, view: Json) -> Callable[[EnvelopeKind, Json], bool]:
    def matches(kind: EnvelopeKind, payload: Json) -> bool:
        return (
            kind is EnvelopeKind.INTERACTIVE
            and payload["type"] == name
            and payload["user"]["id"] == user
            and payload["view"]["id"] == view["id"]
        )

    return matches
