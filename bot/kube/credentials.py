"""The connection to one cluster: address, proxy, TLS, and a credential that is renewed.

Files are read again every minute, as in client-go (transport/token_source.go, cert_rotation.go, ca_rotation.go), and
at once after a refusal, together with the kubeconfig: kubectl reads that each time.
"""

import asyncio
import os
import ssl
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from pathlib import Path
from typing import Final, TypeAlias, assert_never

from bot.core.errors import Refused, SteersmanError
from bot.kube.credential_files import build_damaged_error, read_data_or_file
from bot.kube.kubeconfig import ContextEntry, load_context
from bot.kube.logins import Login, build_account_login, build_context_login
from bot.kube.proxies import Proxy, choose_proxy
from bot.kube.tls import Credential, Tls

Now: TypeAlias = Callable[[], datetime]

_REREAD: Final = timedelta(minutes=1)
_RENEW_MARGIN: Final = timedelta(minutes=1)
_RETRY_AFTER: Final = timedelta(seconds=10)
_ACCOUNT: Final = Path("/var/run/secrets/kubernetes.io/serviceaccount")


@dataclass(frozen=True, slots=True)
class Kubeconfig:
    """A context of a kubeconfig file (or files, as in KUBECONFIG); "" is the file's current context."""

    path: str
    context: str = ""


@dataclass(frozen=True, slots=True)
class InCluster:
    """The service account of the pod that this runs in."""


ClusterSource: TypeAlias = Kubeconfig | InCluster


@dataclass(frozen=True, slots=True)
class Server:
    """Where an API server is. `hostname` is the name that its certificate must have, None for the address's own."""

    url: str
    hostname: str | None = None
    proxy: Proxy | None = None
    compressed: bool = True


@dataclass(frozen=True, slots=True)
class AuthConfig:
    """How the server's certificate is checked, and how the caller logs in."""

    tls: Tls
    login: Login


class Credentials:
    """The credentials of one cluster.

    Call `get_authorization()` before each request: it renews them and `ssl` when due.

    `read_config` loads the current settings. It is called again after the cluster rejects them, because the kubeconfig
    may have changed.
    """

    ssl: ssl.SSLContext

    def __init__(self, server: Server, read_config: Callable[[], AuthConfig], now: Now) -> None:
        self.server = server
        self._read_config = read_config
        self._auth_config = read_config()
        self._now = now
        self._lock = asyncio.Lock()
        self._grant = Credential()
        self._refused = False
        self._expires: datetime | None = None
        self._login_due: datetime | None = now()
        self._due: datetime | None = now()

    def __repr__(self) -> str:
        return f"Credentials({self.server.url})"

    async def get_authorization(self) -> str:
        """Return the Authorization header, "" if a client certificate is used instead.

        Raises Unavailable or Refused where the credential has expired and no new one can be had.
        """
        if self._is_due():
            async with self._lock:
                if self._is_due():  # another request has renewed it meanwhile
                    await self._renew_or_keep()
        return self._grant.authorization

    def mark_rejected(self) -> None:
        """Log in again before the next request: the cluster answered 401."""
        self.mark_untrusted()
        self._login_due = self._expires = self._now()

    def mark_untrusted(self) -> None:
        """Read the certificate authority again before the next request: the cluster's certificate is not trusted."""
        self._refused = True
        self._due = self._now()

    async def renew(self) -> None:
        """Log in if that is due, and read the files again. Raises Refused or Unavailable."""
        if self._refused:
            with suppress(SteersmanError):  # a kubeconfig that is being written: what we have may do
                self._auth_config = await asyncio.to_thread(self._read_config)
            self._refused = False
        now, grant, auth_config = self._now(), self._grant, self._auth_config
        if self._login_due is not None and now >= self._login_due:
            grant = await auth_config.login.run()
        try:
            self.ssl = await asyncio.to_thread(auth_config.tls.get_context, grant)
        except (OSError, ValueError) as error:
            raise Refused(
                f"The certificates for {self.server.url} cannot be used: one is missing or damaged, or its key is."
            ) from error
        if grant is not self._grant:
            self._grant, self._expires = grant, grant.expires
            self._login_due = self._compute_next_login(now, grant.expires)
        reread = now + _REREAD if auth_config.tls.rereads else None
        self._due = min((due for due in (self._login_due, reread) if due), default=None)

    def _is_due(self) -> bool:
        return self._due is not None and self._now() >= self._due

    async def _renew_or_keep(self) -> None:
        try:
            await self.renew()
        except SteersmanError:
            if self._expires and self._now() >= self._expires:
                raise
            # What we hold is still good: go on with it, and ask again soon instead of at every request.
            self._due = self._now() + _RETRY_AFTER

    def _compute_next_login(self, now: datetime, expires: datetime | None) -> datetime | None:
        if expires is None:
            return now + _REREAD if self._auth_config.login.from_files else None
        # A minute early, or a tenth of a short life; but a plugin that prints its cached token until the very end is
        # not run for every request of the last minute.
        life = max(expires - now, timedelta(seconds=1))
        return now + max(life - min(_RENEW_MARGIN, life / 10), min(life, _RETRY_AFTER))


async def open_credentials(source: ClusterSource, now: Now) -> Credentials:
    """Load what one cluster needs; what blocks runs in a thread.

    Raises NotFound for a file or context that is not there, Refused for one that cannot be used safely or at all,
    Unavailable where its plugin fails.
    """
    match source:
        case Kubeconfig(path, context):
            credentials = await asyncio.to_thread(_load_from_context, path, context, now)
        case InCluster():
            credentials = await asyncio.to_thread(_load_in_cluster, now)
        case _:
            assert_never(source)
    await credentials.renew()
    return credentials


def _load_in_cluster(now: Now) -> Credentials:
    # Only a bot that runs in a pod pays for loading the package.
    from kubernetes.aio.client import Configuration
    from kubernetes.aio.config import ConfigException
    from kubernetes.aio.config.incluster_config import InClusterConfigLoader

    settings = Configuration()
    token, authority = _ACCOUNT / "token", _ACCOUNT / "ca.crt"
    try:
        # Renewing is ours: the loader reads the token by the wall clock.
        InClusterConfigLoader(str(token), str(authority), try_refresh_token=False).load_and_set(settings)  # type: ignore[no-untyped-call]  # the package carries no types
    except (ConfigException, OSError) as error:
        raise Refused(
            "This does not run in a pod with a service account.",
            hint="Name a kubeconfig, or mount the account's token.",
        ) from error
    auth_config = AuthConfig(Tls(authority), build_account_login(token))
    # Never through a proxy: the address belongs to the cluster's own network.
    return Credentials(Server(str(settings.host)), lambda: auth_config, now)


def _load_from_context(path: str, context: str, now: Now) -> Credentials:
    current_entry = load_context(path, context)
    auth_config = _build_auth_config(current_entry, now)
    cluster = current_entry.cluster
    server = Server(
        cluster.server.rstrip("/"),
        cluster.tls_server_name or None,
        choose_proxy(cluster.server, cluster.proxy_url, os.environ),
        compressed=not cluster.disable_compression,
    )

    def read_config() -> AuthConfig:
        nonlocal current_entry, auth_config
        latest_entry = load_context(path, current_entry.context.name)
        # Keep a login that this process has refreshed, and never send one server's credential to another.
        changed = (latest_entry.cluster, latest_entry.user) != (current_entry.cluster, current_entry.user)
        if changed and latest_entry.cluster.server == current_entry.cluster.server:
            current_entry, auth_config = latest_entry, _build_auth_config(latest_entry, now)
        return auth_config

    return Credentials(server, read_config, now)


def _build_auth_config(entry: ContextEntry, now: Now) -> AuthConfig:
    cluster, owner = entry.cluster, f"context {entry.context.name}"
    data, file = cluster.certificate_authority_data, cluster.certificate_authority
    authority = read_data_or_file(data, file, entry.cluster_folder, _AUTHORITY, owner)
    if (data or file) and not authority.strip():
        raise build_damaged_error(_AUTHORITY, owner)
    trusted = entry.cluster_folder / file if file and not data else authority
    return AuthConfig(
        Tls(trusted, verify=not cluster.insecure_skip_tls_verify),
        build_context_login(entry, authority, now),
    )


_AUTHORITY: Final = "certificate authority"
