"""Whether an HTTP request is Slack's: its v0 signature, looked at before anything of the body is read.

The rule is Slack's (docs.slack.dev, verifying requests): HMAC-SHA256 over `v0:timestamp:body` with the signing secret,
at most five minutes old. All is compared as bytes, so no header can make it fail in another way than by refusing.
"""

import hashlib
import hmac
import re
from collections.abc import Sequence
from datetime import datetime
from typing import Final

_MAX_AGE: Final = 300  # seconds, either way
_TIMESTAMP: Final = re.compile(r"[0-9]{10}", re.ASCII)
_SIGNATURE: Final = re.compile(r"v0=[0-9a-f]{64}", re.ASCII)


class Verifier:
    """Checks signatures with the signing secret. Raises ValueError for an empty one: anyone could sign with that."""

    def __init__(self, secret: str) -> None:
        if not secret:
            raise ValueError("a signing secret is needed")
        self._secret = secret.encode()

    def __repr__(self) -> str:
        return "Verifier()"

    def is_valid(self, timestamps: Sequence[str], signatures: Sequence[str], body: bytes, now: datetime) -> bool:
        """Judge by all values of the two headers: there must be one of each."""
        match list(timestamps), list(signatures):
            case [timestamp], [signature] if _TIMESTAMP.fullmatch(timestamp) and _SIGNATURE.fullmatch(signature):
                pass
            case _:
                return False
        if abs(now.timestamp() - int(timestamp)) > _MAX_AGE:
            return False
        expected = hmac.new(self._secret, b"v0:%s:%s" % (timestamp.encode(), body), hashlib.sha256).hexdigest()
        return hmac.compare_digest(f"v0={expected}".encode(), signature.encode())
