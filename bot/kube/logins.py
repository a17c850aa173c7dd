"""How the user of a context logs in: by token, password or certificate, in the kubeconfig or in files, or by a program.

What counts where several are given is client-go's order: a plugin is not asked where there is another credential.
"""

import asyncio
import base64
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Final

from bot.core.errors import Refused
from bot.kube.credential_files import build_damaged_error, read_data_or_file
from bot.kube.exec_plugin import build_exec_plugin
from bot.kube.kubeconfig import ContextEntry
from bot.kube.oidc import OidcLogin
from bot.kube.tls import Credential

LOGIN_SECONDS: Final = 20.0
"""How long a program or a login provider may take."""


@dataclass(frozen=True, slots=True)
class Login:
    """One way to log in. `run` raises Refused where that fails for good, Unavailable where it may succeed later.

    With `from_files` it only reads files that others renew, so it runs often, not only before expiry.
    """

    run: Callable[[], Awaitable[Credential]]
    from_files: bool = False


def build_context_login(entry: ContextEntry, authority: str, now: Callable[[], datetime]) -> Login:
    """Return the login of a context whose cluster has this certificate authority (PEM). Raises Refused."""
    user, name = entry.user, entry.context.name
    header = user.token or user.token_file or user.username
    if user.exec and not (header or user.client_certificate or user.client_certificate_data):
        return Login(build_exec_plugin(entry, authority, seconds=LOGIN_SECONDS).run)
    if user.auth_provider and not header:
        return Login(OidcLogin(name, user.auth_provider.config, now, seconds=LOGIN_SECONDS).run)

    async def read() -> Credential:
        return await asyncio.to_thread(_read_credential, entry)

    return Login(read, from_files=bool(user.token_file or user.client_certificate or user.client_key))


def build_account_login(token: Path) -> Login:
    """Return the login of a pod's service account, whose token is renewed in its file."""

    def read() -> Credential:
        return Credential(
            _format_bearer(read_data_or_file("", token.name, token.parent, "token", _ACCOUNT).strip(), _ACCOUNT)
        )

    async def run() -> Credential:
        return await asyncio.to_thread(read)

    return Login(run, from_files=True)


def _read_credential(entry: ContextEntry) -> Credential:
    user, folder, owner = entry.user, entry.user_folder, f"context {entry.context.name}"
    certificate = read_data_or_file(
        user.client_certificate_data, user.client_certificate, folder, "client certificate", owner
    )
    key = read_data_or_file(user.client_key_data, user.client_key, folder, "client key", owner)
    # The file wins: the token beside it is a copy from when the kubeconfig was written.
    token = (read_data_or_file("", user.token_file, folder, "token", owner) if user.token_file else user.token).strip()
    if token:
        return Credential(_format_bearer(token, owner), certificate, key)
    if user.username:
        password = base64.b64encode(f"{user.username}:{user.password}".encode()).decode()
        return Credential(f"Basic {password}", certificate, key)
    if not certificate:
        raise Refused(
            f"The {owner} has no credential: the cluster would see an anonymous caller.",
            hint="Its token or token file is empty.",
        )
    return Credential("", certificate, key)


def _format_bearer(token: str, owner: str) -> str:
    if not token or not token.isascii() or not token.isprintable() or " " in token:  # no header may hold it
        raise build_damaged_error("token", owner)
    return f"Bearer {token}"


_ACCOUNT: Final = "service account of this pod"
