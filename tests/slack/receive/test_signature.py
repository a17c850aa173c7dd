"""HTTP mode takes what Slack signed, now, once; everything else is the same refusal, and no log holds a word of it."""

import json
import logging
import os
from collections.abc import Mapping
from datetime import UTC, datetime
from io import BytesIO
from random import Random

import aiohttp
import pytest
from rigs.slack.receiver_rig import make_command_envelope, receive_by_http
from rigs.slack.rig import SlackRig
from rigs.slack.signed_http import compute_signature, sign_envelope
from rigs.slack.workspace import SIGNING_SECRET

from bot.slack.receive.signature import Verifier

NOW = datetime(2026, 11, 24, 9, 0, tzinfo=UTC)
TIMESTAMP = str(int(NOW.timestamp()))
BODY = b"command=/k8s&text=pods"
MANY = 100_000 if os.environ.get("STEERSMAN_SOAK") else 5_000
CANARY = "canary-words-of-a-body"


def is_accepted(times: list[str], signatures: list[str], body: bytes = BODY, secret: str = SIGNING_SECRET) -> bool:
    return Verifier(secret).is_valid(times, signatures, body, NOW)


def test_signed_request_is_accepted_for_five_minutes_either_way() -> None:
    for skew in (-300, 0, 300):
        timestamp = str(int(NOW.timestamp()) + skew)
        assert is_accepted([timestamp], [compute_signature(SIGNING_SECRET, timestamp, BODY)])
    for skew in (-301, 301):
        timestamp = str(int(NOW.timestamp()) + skew)
        assert not is_accepted([timestamp], [compute_signature(SIGNING_SECRET, timestamp, BODY)])


@pytest.mark.parametrize(
    "stamp",
    [
        "",
        "abc",
        f" {TIMESTAMP}",
        f"{TIMESTAMP} ",
        f"{TIMESTAMP}\n",
        f"+{TIMESTAMP}",
        "1_795512000",
        TIMESTAMP[:-1],
        f"0{TIMESTAMP}",
        "".join(chr(0xFF10 + int(digit)) for digit in TIMESTAMP),
    ],
)
def test_malformed_timestamp_is_refused_even_if_signed(stamp: str) -> None:
    assert not is_accepted([stamp], [compute_signature(SIGNING_SECRET, stamp, BODY)])


def test_a_signature_of_another_form_is_refused() -> None:
    good = compute_signature(SIGNING_SECRET, TIMESTAMP, BODY)

    for bad in (
        "",
        good[3:],
        good.upper(),
        good.replace("v0", "v1"),
        good[:-1],
        f"{good} ",
        f"{good}\n",
        "v0=ä",
        "v0=" + "é" * 64,
    ):
        assert not is_accepted([TIMESTAMP], [bad])


def test_a_header_that_is_missing_or_comes_twice_is_refused() -> None:
    good = compute_signature(SIGNING_SECRET, TIMESTAMP, BODY)

    assert not is_accepted([], [good])
    assert not is_accepted([TIMESTAMP], [])
    assert not is_accepted([TIMESTAMP, TIMESTAMP], [good])
    assert not is_accepted([TIMESTAMP], [good, good])


def test_without_a_secret_there_is_no_verifier() -> None:
    with pytest.raises(ValueError, match="signing secret"):
        Verifier("")


async def test_signed_url_verification_is_answered(slack: SlackRig) -> None:
    async with receive_by_http(slack) as receiver_rig:
        route = slack.deliver_to(receiver_rig.at)

        answer = await route.verify_url("a-challenge")

    assert (answer.status, json.loads(answer.body)) == (200, {"challenge": "a-challenge"})


@pytest.mark.parametrize(
    "body", [b"", b"{", b"[1]", b"\xff\xfe", b"payload=%5B", b"payload=x", b"ssl_check=1&token=x", b"[" * 5000]
)
@pytest.mark.parametrize("kind", ["application/json", "application/x-www-form-urlencoded", "text/plain"])
async def test_a_signed_body_that_means_nothing_is_acknowledged(slack: SlackRig, body: bytes, kind: str) -> None:
    timestamp = str(int(datetime.now(UTC).timestamp()))
    headers = {
        "Content-Type": kind,
        "X-Slack-Request-Timestamp": timestamp,
        "X-Slack-Signature": compute_signature(SIGNING_SECRET, timestamp, body),
    }
    async with (
        receive_by_http(slack) as receiver_rig,
        aiohttp.ClientSession() as session,
        session.post(receiver_rig.at, data=body, headers=headers) as answer,
    ):
        assert (answer.status, await answer.read()) == (200, b"")

    assert not receiver_rig.backend.accepted
    assert not receiver_rig.backend.bugs


async def test_a_body_that_is_too_large_is_refused_like_any_other(slack: SlackRig) -> None:
    async with (
        receive_by_http(slack) as receiver_rig,
        aiohttp.ClientSession() as session,
        session.post(receiver_rig.at, data=BytesIO(b"x" * (1024**2 + 1))) as answer,
    ):
        assert (answer.status, await answer.text()) == (401, "unauthorized")

    assert not receiver_rig.backend.bugs


async def test_a_replayed_request_has_no_second_effect(slack: SlackRig) -> None:
    async with receive_by_http(slack) as receiver_rig:
        request = sign_envelope(make_command_envelope("pods"))
        route = slack.deliver_to(receiver_rig.at)
        answers = [await route.send(request) for _ in range(5)]

    assert [answer.status for answer in answers] == [200] * 5
    assert len(receiver_rig.backend.accepted) == 1


async def test_forged_requests_are_neither_accepted_nor_logged(
    slack: SlackRig, caplog: pytest.LogCaptureFixture
) -> None:
    random = Random(11)  # noqa: S311 - the same case at every run
    caplog.set_level(logging.DEBUG)
    statuses: dict[int, int] = {}
    async with receive_by_http(slack) as receiver_rig, aiohttp.ClientSession() as session:
        for _ in range(MANY):
            body, headers = forge_request(random)
            async with session.post(receiver_rig.at, data=body, headers=headers) as answer:
                statuses[answer.status] = statuses.get(answer.status, 0) + 1
                assert await answer.text() == "unauthorized"

    assert statuses == {401: MANY}
    assert not receiver_rig.backend.accepted
    assert not receiver_rig.backend.bugs
    assert CANARY not in caplog.text
    assert receiver_rig.read_metric("steersman_slack_refused_signatures_total") == MANY
    print(f"{MANY:,} forged requests: none accepted, none answered otherwise than 401")  # noqa: T201 - the figure


def forge_request(random: Random) -> tuple[bytes, Mapping[str, str]]:
    """A good request with something wrong in it."""
    envelope = make_command_envelope(CANARY)
    secret = "another" if random.random() < 0.2 else SIGNING_SECRET  # pragma: allowlist secret
    skew = random.choice((-1, 1)) * random.uniform(302, 1e6) if random.random() < 0.2 else 0.0
    made = sign_envelope(envelope, secret=secret, skew=skew)
    body, headers = bytearray(made.body), dict(made.headers)
    if secret == SIGNING_SECRET and not skew:
        match random.randrange(6):
            case 0:  # a bit of the body
                body[random.randrange(len(body))] ^= 1 << random.randrange(7)
            case 1:  # a digit of the signature
                at = random.randrange(3, 67)
                old = headers["X-Slack-Signature"]
                new = random.choice([digit for digit in "0123456789abcdef" if digit != old[at]])
                headers["X-Slack-Signature"] = old[:at] + new + old[at + 1 :]
            case 2:
                del headers[random.choice(("X-Slack-Signature", "X-Slack-Request-Timestamp"))]
            case 3:
                headers["X-Slack-Request-Timestamp"] = random.choice(("abc", "1e9", "-1", "1_79551200", "\u00b2" * 10))
            case 4:
                headers["X-Slack-Signature"] = headers["X-Slack-Signature"].replace(
                    "v0=", random.choice(("v1=", "", "V0=", "\u00e9="))
                )
            case _:
                body += b"&text=" + CANARY.encode()
    return bytes(body), headers
