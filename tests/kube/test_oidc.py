"""An OpenID Connect login of a kubeconfig is refreshed as kubectl refreshes it, over trusted connections."""

import base64
import json
from collections.abc import AsyncIterator
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs

import aiohttp
import pytest
from aiohttp import web
from rigs.controlplane.credentials import PlaneCredentials
from rigs.fakes.clock import FakeClock
from rigs.network.forward_proxy import make_credentials, make_server_tls
from rigs.network.recording_server import RecordingServer, write_config

from bot.core.errors import Refused, Unavailable
from bot.kube.credentials import Credentials, Kubeconfig, open_credentials

HERE = "https://127.0.0.1:6443"


def make_token(name: str, ends: datetime) -> str:
    """A JSON web token, as far as a client reads it."""
    parts = ({"alg": "none"}, {"sub": name, "exp": ends.timestamp()})
    return ".".join(
        [*(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") for part in parts), "x"]
    )


@pytest.fixture
def provider_credentials(tmp_path: Path) -> PlaneCredentials:
    return make_credentials(tmp_path / "idp", "idp")


@pytest.fixture
async def provider(provider_credentials: PlaneCredentials) -> AsyncIterator[RecordingServer]:
    async with RecordingServer().listen(tls=make_server_tls(provider_credentials)) as wire:
        wire.serve("/.well-known/openid-configuration", {"token_endpoint": f"{wire.url}/token"})
        yield wire


async def open_oidc_credentials(
    folder: Path, provider: RecordingServer, clock: FakeClock, **config: str
) -> Credentials:
    given = {"idp-issuer-url": provider.url, "client-id": "kube", "client-secret": "s", **config}
    user = {"auth-provider": {"name": "oidc", "config": given}}
    return await open_credentials(Kubeconfig(str(write_config(folder / "config", HERE, user=user))), clock.now)


async def test_a_login_is_refreshed_before_it_expires_with_the_newest_refresh_token(
    tmp_path: Path, provider: RecordingServer, provider_credentials: PlaneCredentials
) -> None:
    clock = FakeClock()
    first, second, third = (make_token(str(hour), clock.at + timedelta(hours=hour)) for hour in (1, 2, 3))

    async def answer(request: web.BaseRequest) -> web.StreamResponse:
        asked = parse_qs(provider.received[-1].body.decode())["refresh_token"]
        fresh: dict[str, Any] = {"id_token": second, "refresh_token": "r2"} if asked == ["r1"] else {"id_token": third}
        return web.json_response(fresh)

    provider.script("/token", answer)
    credentials = await open_oidc_credentials(
        tmp_path,
        provider,
        clock,
        **{"id-token": first, "refresh-token": "r1", "idp-certificate-authority": str(provider_credentials.ca)},
    )
    authorizations = []
    for _ in range(3):
        authorizations.append(await credentials.get_authorization())
        clock.at += timedelta(hours=1)

    assert authorizations == [f"Bearer {each}" for each in (first, second, third)]
    asked = [parse_qs(heard.body.decode()) for heard in provider.received if heard.path == "/token"]
    assert asked == [{"grant_type": ["refresh_token"], "refresh_token": [each]} for each in ("r1", "r2")]
    assert provider.received[-1].headers["Authorization"] == "Basic a3ViZTpz"


async def test_a_client_id_may_be_an_address(
    tmp_path: Path, provider: RecordingServer, provider_credentials: PlaneCredentials
) -> None:
    clock = FakeClock()
    provider.serve("/token", {"id_token": make_token("alice", clock.at + timedelta(hours=1))})

    await open_oidc_credentials(
        tmp_path,
        provider,
        clock,
        **{"client-id": "urn:kube", "refresh-token": "r1", "idp-certificate-authority": str(provider_credentials.ca)},
    )

    assert provider.received[-1].headers["Authorization"] == aiohttp.encode_basic_auth("urn%3Akube", "s")


async def test_a_provider_that_is_not_trusted_is_sent_no_token(tmp_path: Path, provider: RecordingServer) -> None:
    with pytest.raises(Unavailable, match="gives no new token"):
        await open_oidc_credentials(tmp_path, provider, FakeClock(), **{"refresh-token": "r1"})
    assert provider.received == []


async def test_tokens_are_never_sent_unencrypted(
    tmp_path: Path, provider: RecordingServer, provider_credentials: PlaneCredentials
) -> None:
    provider.serve("/.well-known/openid-configuration", {"token_endpoint": "http://login.corp/token"})

    with pytest.raises(Unavailable, match="gives no new token"):
        await open_oidc_credentials(
            tmp_path,
            provider,
            FakeClock(),
            **{"refresh-token": "r1", "idp-certificate-authority": str(provider_credentials.ca)},
        )


@pytest.mark.parametrize(
    ("config", "words"),
    [
        ({}, "has expired, and it has no refresh-token"),
        ({"id-token": "no.token"}, "is not a JSON web token"),
        ({"id-token": "a.b!.c"}, "is not a JSON web token"),
    ],
)
async def test_a_login_that_needs_a_person_is_refused(
    tmp_path: Path, provider: RecordingServer, config: dict[str, str], words: str
) -> None:
    with pytest.raises(Refused, match=words):
        await open_oidc_credentials(tmp_path, provider, FakeClock(), **config)


async def test_provider_refusal_is_reported_without_its_text(
    tmp_path: Path, provider: RecordingServer, provider_credentials: PlaneCredentials
) -> None:
    provider.serve("/token", {"error": "hunter2"}, code=400)

    with pytest.raises(Unavailable, match=r"gives no new token \(HTTP 400\)") as raised:
        await open_oidc_credentials(
            tmp_path,
            provider,
            FakeClock(),
            **{"refresh-token": "r1", "idp-certificate-authority": str(provider_credentials.ca)},
        )
    assert "hunter2" not in f"{raised.value}"
