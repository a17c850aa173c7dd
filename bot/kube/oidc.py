"""Keep an OpenID Connect login fresh: a kubeconfig's `auth-provider` called `oidc`, as client-go has it.

New tokens stay in this process: the kubeconfig is never written.
"""

import asyncio
import base64
import os
import ssl
from collections.abc import Callable, Mapping
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final, TypeVar
from urllib.parse import quote_plus

import aiohttp
import msgspec

from bot.core.errors import Refused, Unavailable
from bot.kube.credential_files import read_data_or_file
from bot.kube.errors import sanitize_text
from bot.kube.proxies import choose_proxy, is_loopback, split_address
from bot.kube.socks import build_connector, build_proxy_arguments
from bot.kube.tls import Credential, Tls

T = TypeVar("T")

_SKEW: Final = timedelta(seconds=10)


class _Claims(msgspec.Struct, gc=False):
    exp: float = 0.0


class _Provider(msgspec.Struct, gc=False):
    token_endpoint: str


class _Tokens(msgspec.Struct, gc=False):
    id_token: str
    refresh_token: str = ""


class OidcLogin:
    """One login. `config` is the provider's section in the kubeconfig; `seconds` is how long a refresh may take."""

    def __init__(self, context: str, config: Mapping[str, str], now: Callable[[], datetime], *, seconds: float) -> None:
        self._context = context
        self._config = config
        self._now = now
        self._seconds = seconds
        self._id_token = config.get("id-token", "")
        self._refresh_token = config.get("refresh-token", "")

    async def run(self) -> Credential:
        """Return the present token, or a new one where it has expired.

        Raises Refused where a login by hand is needed, Unavailable where the provider does not answer.
        """
        if not self._id_token or self._read_expiry(self._id_token) <= self._now() + _SKEW:
            await self._refresh()
        return Credential(f"Bearer {self._id_token}", expires=self._read_expiry(self._id_token))

    def _read_expiry(self, token: str) -> datetime:
        """Read when a token ends, which its middle part says."""
        try:
            _, claims, _ = token.split(".")
            padded = claims + "=" * (-len(claims) % 4)
            return datetime.fromtimestamp(msgspec.json.decode(base64.urlsafe_b64decode(padded), type=_Claims).exp, UTC)
        except (ValueError, OverflowError, msgspec.DecodeError):
            raise Refused(f"The id-token of the context {self._context} is not a JSON web token.") from None

    async def _refresh(self) -> None:
        issuer = self._config.get("idp-issuer-url", "")
        if not self._refresh_token or not issuer:
            raise Refused(
                f"The login of the context {self._context} has expired, and it has no refresh-token.",
                hint="Log in again, as you do for kubectl.",
            )
        form = {"grant_type": "refresh_token", "refresh_token": self._refresh_token}
        client, secret = self._config.get("client-id", ""), self._config.get("client-secret", "")
        # Written as in a form (RFC 6749, 2.3.1): an id may hold a colon.
        headers = {"Authorization": aiohttp.encode_basic_auth(quote_plus(client), quote_plus(secret))} if secret else {}
        if not secret:
            form["client_id"] = client
        try:
            async with asyncio.timeout(self._seconds):
                provider = await self._fetch_json(f"{issuer.rstrip('/')}/.well-known/openid-configuration", _Provider)
                tokens = await self._fetch_json(provider.token_endpoint, _Tokens, form, headers)
        except (aiohttp.ClientError, OSError, ValueError, msgspec.DecodeError) as error:
            # Not chained: an answer that cannot be read may hold tokens.
            status = f" (HTTP {error.status})" if isinstance(error, aiohttp.ClientResponseError) else ""
            raise Unavailable(
                f"The login of the context {self._context} has expired, and {sanitize_text(issuer, 100)} gives no new "
                f"token{status}.",
                hint="Log in again, as you do for kubectl.",
            ) from None
        self._id_token = tokens.id_token
        self._refresh_token = tokens.refresh_token or self._refresh_token

    async def _fetch_json(
        self, url: str, kind: type[T], form: Mapping[str, str] | None = None, headers: Mapping[str, str] | None = None
    ) -> T:
        address = split_address(url)
        if address is None or (address.scheme != "https" and not is_loopback(address.hostname or "")):
            raise ValueError("tokens are sent over https only")
        proxy = choose_proxy(url, "", os.environ)
        trusted = await asyncio.to_thread(self._build_tls_context)
        async with (
            aiohttp.ClientSession(connector=build_connector(proxy), raise_for_status=True) as session,
            session.request(
                "GET" if form is None else "POST",
                url,
                data=form,
                headers=headers,
                ssl=trusted,
                allow_redirects=form is None,
                **build_proxy_arguments(proxy),
            ) as answer,
        ):
            return msgspec.json.decode(await answer.read(), type=kind)

    def _build_tls_context(self) -> ssl.SSLContext:
        data, file = (self._config.get(f"idp-certificate-authority{end}", "") for end in ("-data", ""))
        owner = f"login provider of the context {self._context}"
        return Tls(read_data_or_file(data, file, Path(), "certificate authority", owner)).get_context(Credential())
