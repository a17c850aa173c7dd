"""Checks of security: what the service account of a workload may ask of the Kubernetes API."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Final

from bot.core.checks.check import Category, Check, CheckFunction, ObjectResult, build_workload_check
from bot.core.checks.inventory import Application, Inventory, ObjectLists
from bot.core.json_values import Json, get_items, get_mapping, get_strings, get_text
from bot.core.severity import Severity

_RBAC: Final = ("roles", "rolebindings", "clusterroles", "clusterrolebindings")
_ESCALATING_VERBS: Final = frozenset({"impersonate", "bind", "escalate"})
_EXEC_RESOURCES: Final = frozenset({"pods/exec", "nodes/proxy"})


def _index_bindings(objects: ObjectLists) -> Callable[[Application], Sequence[Json]]:
    """Return a lookup of the bindings that name the service account of a workload."""
    by_account: defaultdict[tuple[str, str], list[Json]] = defaultdict(list)
    for binding in (*objects["rolebindings"], *objects["clusterrolebindings"]):
        for subject in get_items(binding, "subjects"):
            if get_text(subject, "kind") == "ServiceAccount":
                by_account[
                    get_text(subject, "namespace") or get_text(binding, "metadata.namespace"), get_text(subject, "name")
                ].append(binding)
    return lambda app: by_account.get((app.workload.place.namespace, app.account), ())


def _build_rule_check(test: Callable[[Json, bool], str]) -> CheckFunction:
    """Return a check of each rule of an account: `test` also gets whether the rule holds in the whole cluster."""

    def examine(inventory: Inventory) -> Iterable[ObjectResult]:
        bindings = _index_bindings(inventory.objects)
        roles: Mapping[str, Mapping[str, Json]] = {
            "Role": inventory.objects.index_by_name("roles"),
            "ClusterRole": inventory.objects.index_by_name("clusterroles"),
        }

        def check_roles(app: Application) -> str | None:
            for binding in bindings(app):
                name, cluster_wide = get_text(binding, "roleRef.name"), not get_text(binding, "metadata.namespace")
                for rule in get_items(roles.get(get_text(binding, "roleRef.kind"), {}).get(name), "rules"):
                    if not rule.get("resourceNames") and (problem := test(rule, cluster_wide)):
                        return f"the role {name} lets its account {app.account} {problem}"
            return "" if bindings(app) else None

        return build_workload_check(check_roles, "spec.template.spec.serviceAccountName")(inventory)

    return examine


def _check_unlimited_rights(rule: Json, cluster_wide: bool) -> str:
    unlimited = all("*" in get_strings(rule, field) for field in ("apiGroups", "resources", "verbs"))
    return f"do everything in the {'cluster' if cluster_wide else 'namespace'}" if unlimited else ""


def _check_sensitive_rights(rule: Json, cluster_wide: bool) -> str:
    verbs = set(get_strings(rule, "verbs"))
    core = set(get_strings(rule, "resources")) if {"", "*"} & set(get_strings(rule, "apiGroups")) else set()
    if cluster_wide and core & {"secrets", "*"} and verbs & {"get", "list", "watch", "*"}:
        return "read all Secrets"
    sensitive = sorted(verbs & _ESCALATING_VERBS | core & _EXEC_RESOURCES)
    return f"use {', '.join(sensitive)}" if sensitive else ""


def _check_service_token(inventory: Inventory) -> Iterable[ObjectResult]:
    accounts, bindings = inventory.objects.index_by_name("serviceaccounts"), _index_bindings(inventory.objects)
    field = "automountServiceAccountToken"

    def check_unused_token(app: Application) -> str:
        mounted = app.pod.get(field, get_mapping(accounts.get(app.account)).get(field))
        unused = app.account == "default" and mounted is not False and not bindings(app)
        return "it gets a token of the default account" if unused else ""

    return build_workload_check(check_unused_token, f"spec.template.spec.{field}")(inventory)


CHECKS: Final = (
    Check(
        "service-token",
        Category.SECURITY,
        Severity.WARNING,
        "Gets a token that it does not need",
        "An attacker can ask the Kubernetes API as this account.",
        "Set `automountServiceAccountToken: false`.",
        _check_service_token,
        ("serviceaccounts", "rolebindings"),
    ),
    Check(
        "all-rights",
        Category.SECURITY,
        Severity.CRITICAL,
        "Its service account may do everything",
        "An attacker in one of its pods is an administrator.",
        "Bind a role that names the resources and verbs that the app uses.",
        _build_rule_check(_check_unlimited_rights),
        _RBAC,
    ),
    Check(
        "sensitive-rights",
        Category.SECURITY,
        Severity.WARNING,
        "Its service account can gain more rights",
        "An attacker in one of its pods can take over other accounts.",
        "Remove the rule, or limit it with `resourceNames`.",
        _build_rule_check(_check_sensitive_rights),
        _RBAC,
    ),
)
