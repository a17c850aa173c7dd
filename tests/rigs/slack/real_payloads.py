"""Complete the local Slack's payloads to match real ones: the rig's URLs and tickets, and user details."""

from __future__ import annotations

from rigs.slack.envelopes import EnvelopeKind
from rigs.slack.installation import Installation
from rigs.slack.local import LocalSlackClient
from rigs.slack.record import SlackRecord
from rigs.slack.tickets import Tickets
from rigs.slack.workspace import TEAM, Json


class PayloadCompleter:
    """`base` is the rig's own address."""

    def __init__(
        self, installation: Installation, record: SlackRecord, tickets: Tickets, local: LocalSlackClient, base: str
    ) -> None:
        self._installation, self._record, self._tickets = installation, record, tickets
        self._local, self._base = local, base

    def __call__(self, kind: EnvelopeKind, payload: Json) -> Json:
        self._issue_tickets(payload)
        match kind:
            case EnvelopeKind.COMMAND:
                if channel := self._installation.workspace.channel(payload["channel_id"]):
                    payload["channel_name"] = channel.name
            case EnvelopeKind.INTERACTIVE:
                self._complete_interactive(payload)
            case EnvelopeKind.EVENT:
                self._complete_event(payload)
        if self._installation.enterprise and kind is not EnvelopeKind.INTERACTIVE:
            payload["enterprise_id"] = self._installation.enterprise
        return payload

    def _issue_tickets(self, payload: Json) -> None:
        if trigger := payload.get("trigger_id"):
            self._tickets.issue_trigger(trigger)
        if url := payload.get("response_url"):
            self._tickets.issue_response(url.rpartition("/")[2])
            payload["response_url"] = url.replace(self._local.base, self._base)

    def _complete_interactive(self, payload: Json) -> None:
        payload["user"]["team_id"] = self._find_team(payload["user"]["id"])
        payload["enterprise"] = {"id": self._installation.enterprise} if self._installation.enterprise else None
        container = payload.get("container", {})
        message = self._record.message(container.get("channel_id", ""), container.get("message_ts", ""))
        if message is not None and message.seen_by:  # Slack does not keep what only one person saw
            container["is_ephemeral"] = True
            payload.pop("message", None)
        if message is not None and message.thread_ts:
            container["thread_ts"] = message.thread_ts
        elif message is not None and self._record.has_replies(message):
            container["thread_ts"] = payload["message"]["thread_ts"] = message.ts

    def _complete_event(self, payload: Json) -> None:
        event = payload["event"]
        channel = self._installation.workspace.channel(event.get("channel", ""))
        payload["is_ext_shared_channel"] = channel is not None and channel.shared
        event["team"] = self._find_team(event.get("user", ""))
        if event["team"] != TEAM:
            event |= {"user_team": event["team"], "source_team": event["team"]}
        if event["type"] == "app_home_opened" and (home := self._record.homes.get(event["user"])):
            event["view"] = home

    def _find_team(self, user: str) -> str:
        person = self._installation.workspace.person(user)
        return person.team if person else TEAM
