"""Run credential plugins: the command of a kubeconfig's `exec:` that prints a token or a certificate.

The protocol is client.authentication.k8s.io/v1 (and v1beta1, which has the same fields).
"""

import asyncio
import base64
import os
import re
import signal
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Annotated, Final

import msgspec

from bot.core.errors import Refused, Unavailable
from bot.kube.converting import convert
from bot.kube.errors import sanitize_text
from bot.kube.kubeconfig import ClusterSection, ContextEntry
from bot.kube.tls import Credential

_VERSIONS: Final = ("client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1")
_LIKE_A_TOKEN = re.compile(r"[A-Za-z0-9+/=_.-]{24,}")


class _Variable(msgspec.Struct, gc=False):
    name: str
    value: str


class _Exec(msgspec.Struct, rename="camel", gc=False):
    command: str = ""
    api_version: str = ""
    args: list[str] | None = None
    env: list[_Variable] | None = None
    install_hint: str = ""
    interactive_mode: str = ""
    provide_cluster_info: bool = False


class _Status(msgspec.Struct, rename="camel", gc=False):
    token: str | None = None
    client_certificate_data: str | None = None
    client_key_data: str | None = None
    expiration_timestamp: Annotated[datetime, msgspec.Meta(tz=True)] | None = None


class _Credential(msgspec.Struct, rename="camel", gc=False):
    kind: str = ""
    api_version: str = ""
    status: _Status | None = None


@dataclass(frozen=True, slots=True)
class ExecPlugin:
    """One exec plugin, ready to run. `seconds` is how long it may take."""

    context: str
    command: Sequence[str]
    environment: Mapping[str, str]
    api_version: str
    install_hint: str
    seconds: float

    async def run(self) -> Credential:
        """Run the command once. Raises Unavailable where it fails, hangs, or prints no credential."""
        try:
            process = await asyncio.create_subprocess_exec(
                *self.command,
                env={**os.environ, **self.environment},
                stdin=asyncio.subprocess.DEVNULL,
                stdout=asyncio.subprocess.PIPE,
                stderr=asyncio.subprocess.PIPE,
                start_new_session=True,
            )
        except (OSError, ValueError) as error:
            raise self._build_error("cannot be started", hint=self.install_hint) from error
        try:
            async with asyncio.timeout(self.seconds):
                stdout, stderr = await process.communicate()
        except TimeoutError as error:
            raise self._build_error(f"did not end within {self.seconds:g} s") from error
        finally:
            if process.returncode is None:
                # Its children too: a helper that waits for a browser would hold the pipes open.
                os.killpg(process.pid, signal.SIGKILL)
                await process.wait()
        if process.returncode:
            last = stderr.decode(errors="replace").strip().rpartition("\n")[2]
            words = sanitize_text(_LIKE_A_TOKEN.sub("…", last), 200)
            raise self._build_error(f"ended with code {process.returncode}" + (f": {words}" if words else ""))
        return self._parse_credential(stdout)

    def _parse_credential(self, stdout: bytes) -> Credential:
        try:
            credential = msgspec.json.decode(stdout, type=_Credential)
        except (msgspec.DecodeError, UnicodeDecodeError):
            # Not chained: the decoder's message may quote what was printed.
            raise self._build_error("did not print a credential") from None
        if credential.kind != "ExecCredential" or credential.api_version != self.api_version:
            raise self._build_error(f"printed no ExecCredential of {self.api_version}")
        status = credential.status or _Status()
        token = (status.token or "").strip()
        grant = Credential(
            authorization=f"Bearer {token}" if token else "",
            certificate=status.client_certificate_data or "",
            key=status.client_key_data or "",
            expires=status.expiration_timestamp,
        )
        if bool(grant.certificate) != bool(grant.key) or not (token or grant.certificate):
            raise self._build_error("printed neither a token nor a certificate with its key")
        return grant

    def _build_error(self, problem: str, *, hint: str = "") -> Unavailable:
        return Unavailable(
            f"The credential plugin {sanitize_text(Path(self.command[0]).name, 60)} of the context "
            f"{self.context} {problem}.",
            hint=sanitize_text(hint) or "Run the same kubectl command by hand: it calls this plugin too.",
        )


def build_exec_plugin(entry: ContextEntry, authority: str, *, seconds: float) -> ExecPlugin:
    """Return the plugin of a context. `authority` are the certificates (PEM) that its cluster is trusted by.

    A command with a slash is relative to the kubeconfig's folder, as kubectl reads it.
    Raises Refused where the section cannot be used.
    """
    context = entry.context.name
    try:
        config = convert(entry.user.exec, _Exec)
    except msgspec.ValidationError as error:
        raise Refused(
            f"The exec section of the context {context} cannot be read: {sanitize_text(str(error))}."
        ) from error
    if not config.command or config.api_version not in _VERSIONS:
        raise Refused(
            f"The exec section of the context {context} needs a command and an apiVersion that is known here.",
            hint=f"Known: {', '.join(_VERSIONS)}.",
        )
    if config.interactive_mode == "Always":
        raise Refused(
            f"The credential plugin of the context {context} wants a terminal, and Steersman gives it none.",
            hint="Use a service account's token, or a plugin that can log in without asking.",
        )
    command = str(entry.user_folder / config.command) if "/" in config.command else config.command
    info: dict[str, object] = {"interactive": False}
    if config.provide_cluster_info:
        info["cluster"] = _build_cluster_info(entry.cluster, authority)
    exec_info = {"apiVersion": config.api_version, "kind": "ExecCredential", "spec": info}
    return ExecPlugin(
        context=context,
        command=(command, *(config.args or [])),
        environment={
            **{variable.name: variable.value for variable in config.env or []},
            "KUBERNETES_EXEC_INFO": msgspec.json.encode(exec_info).decode(),
        },
        api_version=config.api_version,
        install_hint=config.install_hint,
        seconds=seconds,
    )


def _build_cluster_info(cluster: ClusterSection, authority: str) -> dict[str, object]:
    """Return what client-go tells a plugin about the cluster (rest/exec.go), without empty fields, as Go writes it."""
    info = {
        "tls-server-name": cluster.tls_server_name,
        "insecure-skip-tls-verify": cluster.insecure_skip_tls_verify,
        "certificate-authority-data": base64.b64encode(authority.encode()).decode(),
        "proxy-url": cluster.proxy_url,
        "disable-compression": cluster.disable_compression,
        "config": cluster.find_extension("client.authentication.k8s.io/exec"),
    }
    return {"server": cluster.server, **{name: value for name, value in info.items() if value}}
