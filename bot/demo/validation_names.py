"""Which names, labels and annotations the API server takes (k8s.io/apimachinery/pkg/util/validation)."""

from __future__ import annotations

import re

from bot.demo.fields import FieldErrors
from bot.demo.kinds import ServedKind
from bot.demo.objects import Json, get_labels

LABEL = r"[a-z0-9]([-a-z0-9]*[a-z0-9])?"
SUBDOMAIN = rf"{LABEL}(\.{LABEL})*"
SUBDOMAIN_MESSAGE = (
    "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and"
    f" end with an alphanumeric character (e.g. 'example.com', regex used for validation is '{SUBDOMAIN}')"
)
LABEL_MESSAGE = (
    "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with"
    f" an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is '{LABEL}')"
)
_VALUE = r"(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?"
_VALUE_MESSAGE = (
    "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and"
    f" end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is"
    f" '{_VALUE}')"
)
_QUALIFIED = r"([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]"
_QUALIFIED_MESSAGE = (
    "name part must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric"
    f" character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is '{_QUALIFIED}')"
)


def check_name(kind: ServedKind, obj: Json, problems: FieldErrors) -> None:
    """Collect what is wrong with a new object's name; each kind has one of four rules."""
    meta = obj.get("metadata", {})
    name = meta.get("name", "")
    if not name:
        if meta.get("generateName"):
            return
        problems.add_required("metadata.name", "name or generateName is required")
        return
    if kind.group == "rbac.authorization.k8s.io":
        if name in {".", ".."} or "/" in name or "%" in name:
            problems.add_invalid("metadata.name", name, "may not contain '/'" if "/" in name else "may not contain '%'")
        return
    pattern, detail, longest = SUBDOMAIN, SUBDOMAIN_MESSAGE, 253
    if kind.resource in {"services", "namespaces"}:
        pattern, detail, longest = LABEL, LABEL_MESSAGE, 63
    if not re.fullmatch(pattern, name):
        problems.add_invalid("metadata.name", name, detail)
    if len(name) > longest:
        problems.add_invalid("metadata.name", name, f"must be no more than {longest} characters")


def check_metadata(obj: Json, problems: FieldErrors) -> None:
    """Collect labels and annotations that the server does not take."""
    check_labels(get_labels(obj), "metadata.labels", problems)
    size = 0
    for key, value in (obj.get("metadata", {}).get("annotations") or {}).items():
        size += len(key) + len(value)
        check_key(key.lower(), "metadata.annotations", problems)
    if size > 256 * 1024:
        problems.add("metadata.annotations", "FieldValueTooLong", "Too long: may not be more than 262144 bytes")


def check_labels(labels: object, path: str, problems: FieldErrors) -> None:
    """Collect labels whose keys or values the server does not take; ``path`` is where they stand."""
    for key, value in labels.items() if isinstance(labels, dict) else ():
        check_key(key, path, problems)
        if len(value) > 63:
            problems.add_invalid(path, value, "must be no more than 63 bytes")
        if not re.fullmatch(_VALUE, value):
            problems.add_invalid(path, value, _VALUE_MESSAGE)


def check_key(key: str, path: str, problems: FieldErrors) -> None:
    """Collect what is wrong with a label's or an annotation's key."""
    prefix, slash, name = key.rpartition("/")
    if slash and not re.fullmatch(SUBDOMAIN, prefix):
        problems.add_invalid(path, key, f"prefix part {SUBDOMAIN_MESSAGE}")
    if len(name) > 63:
        problems.add_invalid(path, key, "name part must be no more than 63 bytes")
    if not re.fullmatch(_QUALIFIED, name):
        problems.add_invalid(path, key, _QUALIFIED_MESSAGE)


def check_subdomain(name: str, path: str, problems: FieldErrors) -> None:
    if not re.fullmatch(SUBDOMAIN, name):
        problems.add_invalid(path, name, SUBDOMAIN_MESSAGE)


def check_label(name: str, path: str, problems: FieldErrors) -> None:
    if not re.fullmatch(LABEL, name):
        problems.add_invalid(path, name, LABEL_MESSAGE)


def check_port(port: object, path: str, problems: FieldErrors) -> None:
    """Collect what is wrong with a port that is a number or the name of a container's port."""
    if isinstance(port, int):
        if not 1 <= port <= 65535:
            problems.add_invalid(path, port, "must be between 1 and 65535, inclusive")
        return
    name = str(port)
    rules = {
        "must be no more than 15 characters": len(name) <= 15,
        "must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)": re.fullmatch(r"[-a-z0-9]*", name),
        "must contain at least one letter (a-z)": re.search("[a-z]", name),
        "must not contain consecutive hyphens": "--" not in name,
        "must not begin or end with a hyphen": name.strip("-") == name,
    }
    for detail, is_met in rules.items():
        if not is_met:
            problems.add_invalid(path, name, detail)
