"""Rows of roles, bindings, accounts and leases."""

from __future__ import annotations

from datetime import datetime

from bot.demo.cells import Printer, format_age, join_items, parse_columns
from bot.demo.objects import Json, get_name


def _print_role(obj: Json, _now: datetime) -> list[object]:
    return [get_name(obj), obj["metadata"].get("creationTimestamp", "")]


def _print_binding(obj: Json, now: datetime) -> list[object]:
    def join_subjects(kind: str) -> str:
        subjects = [subject for subject in obj.get("subjects") or () if subject.get("kind") == kind]
        return ", ".join(
            f"{subject['namespace']}/{subject['name']}" if subject.get("namespace") else subject["name"]
            for subject in subjects
        )

    role = f"{obj['roleRef']['kind']}/{obj['roleRef']['name']}"
    return [
        get_name(obj),
        role,
        format_age(obj, now),
        join_subjects("User"),
        join_subjects("Group"),
        join_subjects("ServiceAccount"),
    ]


def _print_account(obj: Json, now: datetime) -> list[object]:
    return [get_name(obj), len(obj.get("secrets") or ()), format_age(obj, now)]


def _print_lease(obj: Json, now: datetime) -> list[object]:
    return [
        get_name(obj),
        join_items(filter(None, [(obj.get("spec") or {}).get("holderIdentity")]), ""),
        format_age(obj, now),
    ]


def _print_priority_class(obj: Json, now: datetime) -> list[object]:
    is_default = str(bool(obj.get("globalDefault"))).lower()
    policy = obj.get("preemptionPolicy", "PreemptLowerPriority")
    return [get_name(obj), obj.get("value", 0), is_default, format_age(obj, now), policy]


_RBAC = "rbac.authorization.k8s.io"
_BINDING_COLUMNS = parse_columns("Name", "Role", "Age", "+Users", "+Groups", "+ServiceAccounts")

ACCESS: dict[str, Printer] = {
    f"roles.{_RBAC}": Printer(parse_columns("Name", "Created At"), _print_role),
    f"clusterroles.{_RBAC}": Printer(parse_columns("Name", "Created At"), _print_role),
    "limitranges": Printer(parse_columns("Name", "Created At"), _print_role),
    f"rolebindings.{_RBAC}": Printer(_BINDING_COLUMNS, _print_binding),
    f"clusterrolebindings.{_RBAC}": Printer(_BINDING_COLUMNS, _print_binding),
    "serviceaccounts": Printer(parse_columns("Name", "#Secrets", "Age"), _print_account),
    "leases.coordination.k8s.io": Printer(parse_columns("Name", "Holder", "Age"), _print_lease),
    "priorityclasses.scheduling.k8s.io": Printer(
        parse_columns("Name", "#Value", "Global-Default", "Age", "PreemptionPolicy"), _print_priority_class
    ),
}
