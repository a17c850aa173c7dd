"""The impersonation headers of a call. They are made here, from an Identity, and nowhere else."""

from typing import assert_never
from urllib.parse import quote

from multidict import CIMultiDict

from bot.core.errors import Refused
from bot.core.people import Identity, Impersonated, KubeconfigUser


def build_impersonation_headers(identity: Identity) -> CIMultiDict[str]:
    """Return an identity's Impersonate-* headers, one per group: a joined header would be read as a single group.

    Raises Refused for a name that a header would change on its way: Go trims blanks, so "sre " would arrive as "sre".
    """
    headers: CIMultiDict[str] = CIMultiDict()
    match identity:
        case KubeconfigUser():
            return headers
        case Impersonated(user, groups, extra):
            headers.add("Impersonate-User", _check_name(user))
            for group in groups:
                headers.add("Impersonate-Group", _check_name(group))
            for key, values in extra.items():
                for value in values:
                    headers.add(f"Impersonate-Extra-{quote(key.lower(), safe='')}", _check_name(value))
            return headers
        case _:
            assert_never(identity)


def _check_name(name: str) -> str:
    if not name or name != name.strip() or not name.isprintable():
        raise Refused(
            f"The name {name!r} cannot be sent to a cluster.",
            hint="Correct the person's user and groups in the policy.",
        )
    return name
