"""The TLS context to one server, made again whenever a file behind it has changed."""

import ssl
import tempfile
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from bot.kube.credential_files import read_text_file


@dataclass(frozen=True, slots=True)
class Credential:
    """A caller's credential: an Authorization header, a client certificate with its key (PEM), or both.

    It is good until `expires`, None where nothing says when it ends.
    """

    authorization: str = ""
    certificate: str = ""
    key: str = ""
    expires: datetime | None = None

    def __repr__(self) -> str:
        return f"Grant(expires={self.expires})"


class Tls:
    """Trusts `read_authority` (a file, PEM, or with "" what this machine trusts), or with `verify` off every server.

    A new context means new connections: aiohttp never uses one again that was opened with another context.
    """

    def __init__(self, authority: Path | str, *, verify: bool = True) -> None:
        self._authority = authority
        self._verify = verify
        self._cached: tuple[tuple[str, str, str], ssl.SSLContext] | None = None

    @property
    def rereads(self) -> bool:
        return isinstance(self._authority, Path)

    def read_authority(self) -> str:
        """Return the certificates that are trusted, "" for this machine's own. Reads a file: blocking.

        Raises OSError for a file that cannot be read, ValueError for an empty one.
        """
        if isinstance(self._authority, str):
            return self._authority
        content = read_text_file(self._authority)
        if not content.strip():  # half written, perhaps: it must not mean that every public authority is trusted
            raise ValueError("the file of the certificate authority is empty")
        return content

    def get_context(self, grant: Credential) -> ssl.SSLContext:
        """Return the context that shows this grant's certificate; the same one while nothing has changed. Blocking.

        Raises OSError for a file that cannot be read, ValueError for an invalid certificate or key.
        """
        cache_key = (self.read_authority(), grant.certificate, grant.key)
        if self._cached is None or self._cached[0] != cache_key:
            self._cached = cache_key, self._build_context(*cache_key)
        return self._cached[1]

    def _build_context(self, authority: str, certificate: str, key: str) -> ssl.SSLContext:
        try:
            # Comments in a bundle may hold any letters.
            trusted = authority.encode("ascii", "ignore").decode()
            context = ssl.create_default_context(cadata=trusted or None)
            if certificate:
                with tempfile.TemporaryDirectory(prefix="steersman-") as folder:  # OpenSSL reads them from files only
                    chain = Path(folder, "chain.pem")
                    chain.write_text(f"{certificate}\n{key}\n")
                    context.load_cert_chain(chain, password=_refuse_password)
        except ssl.SSLError as error:
            raise ValueError("not a certificate, or not its key") from error
        # As Go does: the trusted certificate need not be a root, and may lack extensions that Python 3.13 asks for.
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        if not self._verify:
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
        return context


def _refuse_password() -> str:
    """Refuse an encrypted key: OpenSSL would ask for its password at the terminal otherwise."""
    raise ValueError("the key is encrypted")
