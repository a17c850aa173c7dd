"""Slack's side of HTTP delivery: requests signed with the app's secret, and those that a forger would send."""

from __future__ import annotations

import hashlib
import hmac
import json
import time
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final
from urllib.parse import urlencode

import aiohttp
from rigs.slack.envelopes import Ack, Envelope, EnvelopeKind
from rigs.slack.workspace import SIGNING_SECRET, Json

FORM: Final = "application/x-www-form-urlencoded"


@dataclass(frozen=True, slots=True)
class SignedRequest:
    """A request as it goes over the wire."""

    body: bytes
    headers: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class HttpAnswer:
    status: int
    body: str


def compute_signature(secret: str, timestamp: str, body: bytes) -> str:
    """Slack's v0: HMAC-SHA256 over `v0:timestamp:body`."""
    mac = hmac.new(secret.encode(), f"v0:{timestamp}:".encode() + body, hashlib.sha256)
    return f"v0={mac.hexdigest()}"


def sign_envelope(envelope: Envelope, *, secret: str = SIGNING_SECRET, skew: float = 0.0) -> SignedRequest:
    """The request for an envelope; `skew` seconds are added to its time, and another secret makes it a forgery."""
    body, content_type = _encode_body(envelope)
    timestamp = str(int(time.time() + skew))
    headers = {
        "Content-Type": content_type,
        "User-Agent": "Slackbot 1.0 (+https://api.slack.com/robots)",
        "X-Slack-Request-Timestamp": timestamp,
        "X-Slack-Signature": compute_signature(secret, timestamp, body),
    }
    if envelope.retry is not None:
        headers["X-Slack-Retry-Num"] = str(envelope.retry.attempt)
        headers["X-Slack-Retry-Reason"] = f"http_{envelope.retry.reason}"
    return SignedRequest(body, headers)


def _encode_body(envelope: Envelope) -> tuple[bytes, str]:
    match envelope.kind:
        case EnvelopeKind.COMMAND:
            return urlencode(envelope.payload).encode(), FORM
        case EnvelopeKind.INTERACTIVE:
            return urlencode({"payload": json.dumps(envelope.payload)}).encode(), FORM
        case EnvelopeKind.EVENT:
            return json.dumps(envelope.payload).encode(), "application/json"


class SignedHttp:
    """A route by signed requests to one address of the app."""

    def __init__(self, url: str, session: aiohttp.ClientSession) -> None:
        self.url = url
        self._session = session

    async def deliver(self, envelope: Envelope) -> Ack | None:
        try:
            answer = await self.send(sign_envelope(envelope))
        except aiohttp.ClientError:
            return None
        if answer.status != 200 or not answer.body:
            return Ack() if answer.status == 200 else None
        try:
            payload = json.loads(answer.body)
        except json.JSONDecodeError:
            return Ack({"text": answer.body})
        return Ack(payload if isinstance(payload, dict) else {})

    async def ready(self) -> None:
        """HTTP needs no connection beforehand."""

    async def send(self, request: SignedRequest) -> HttpAnswer:
        """Send it as it is: signed, forged, mutated or once more."""
        async with self._session.post(self.url, data=request.body, headers=request.headers) as response:
            return HttpAnswer(response.status, await response.text())

    async def verify_url(self, challenge: str) -> HttpAnswer:
        """What Slack asks of an address once, when it is entered into the app's settings."""
        payload: Json = {"type": "url_verification", "token": "verification-token", "challenge": challenge}
        return await self.send(sign_envelope(Envelope("", EnvelopeKind.EVENT, payload)))
