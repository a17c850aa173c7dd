"""Checks of security: who may reach an app, and where its secrets are stored."""

import re
from collections.abc import Callable, Iterator
from typing import Final

from bot.core.config_maps.uses import config_maps_of
from bot.core.health.checks.check import Category, Check, Result, of_pods
from bot.core.health.checks.inventory import Application, Inventory
from bot.core.json_values import Json, items, mapping, text, words
from bot.core.masking import holds_secret
from bot.core.severity import Severity

_PLACEHOLDER: Final = re.compile(r"\$\{[A-Za-z_]\w*\}|\{\{[^{}]*\}\}|<[A-Z][A-Z_ -]+>", re.ASCII)
_CLASS: Final = "kubernetes.io/ingress.class"


def _literal(app: Application) -> str | None:
    found = [
        text(one, "name")
        for container in app.all_containers
        for one in items(container, "env")
        if holds_secret(text(one, "name"), text(one, "value"))
    ]
    return f"{', '.join(found)} has its value in the manifest" if found else ""


def _in_config_maps(inventory: Inventory) -> Iterator[Result]:
    users = inventory.users(lambda app: config_maps_of(app.workload))
    for name, one in inventory.objects.named("configmaps").items():
        if name in users:
            keys = words(one, "secrets")
            what = f"{', '.join(keys)} looks like a secret" if keys else ""
            yield Result(f"configmap/{name}", f"data.{keys[0]}" if keys else "", what, users[name])


def _placeholders(inventory: Inventory) -> Iterator[Result]:
    for app in inventory.applications:
        variables = [(text(one, "name"), text(one, "value")) for c in app.all_containers for one in items(c, "env")]
        yield _unresolved(app.label, "env", variables)
    users = inventory.users(lambda app: app.storage_classes)
    for one in inventory.objects["storageclasses"]:
        if (name := text(one, "metadata.name")) in users:
            found = [(key, text(value)) for key, value in mapping(one, "parameters").items()]
            yield _unresolved(f"storageclass/{name}", "parameters", found, users[name])


def _unresolved(label: str, field: str, values: list[tuple[str, str]], users: tuple[str, ...] = ()) -> Result:
    found = [name for name, value in values if _PLACEHOLDER.fullmatch(value.strip())]
    what = f"{', '.join(found)} is still a placeholder" if found else ""
    return Result(label, f"{field}.{found[0]}" if found else "", what, users)


def _no_tls(ingress: Json) -> str:
    covered = {host for one in items(ingress, "spec.tls") for host in words(one, "hosts")}
    wide = {host.partition(".")[2] for host in covered if host.startswith("*.")}
    open_ones = [
        host
        for one in items(ingress, "spec.rules")
        if (host := text(one, "host")) and host not in covered and host.partition(".")[2] not in wide
    ]
    return f"{', '.join(open_ones)} is served without TLS" if open_ones else ""


def _old_class(ingress: Json) -> str:
    annotations = mapping(ingress, "metadata.annotations")
    return f"the annotation {_CLASS} is deprecated" if _CLASS in annotations else ""


def _snippets(ingress: Json) -> str:
    found = [key for key in mapping(ingress, "metadata.annotations") if key.endswith(("-snippet", "-snippets"))]
    return f"it has {', '.join(found)}" if found else ""


def _retired(inventory: Inventory) -> Iterator[Result]:
    classes = inventory.objects.named("ingressclasses")

    def test(ingress: Json) -> str:
        annotations = mapping(ingress, "metadata.annotations")
        known = classes.get(text(ingress, "spec.ingressClassName") or text(annotations.get(_CLASS)))
        if known is not None:
            return "ingress-nginx serves it" if text(known, "spec.controller") == "k8s.io/ingress-nginx" else ""
        written_for = any(key.startswith("nginx.ingress.kubernetes.io/") for key in annotations)
        return "it has annotations of ingress-nginx" if written_for else ""

    return _ingresses(inventory, "spec.ingressClassName", test)


def _open(app: Application) -> str:
    closed = any("Ingress" in (words(one, "spec.policyTypes") or ("Ingress",)) for one in app.policies)
    return "" if closed else "no network policy limits what reaches it"


def _ingresses(inventory: Inventory, field: str, test: Callable[[Json], str]) -> Iterator[Result]:
    users = inventory.users(lambda app: app.service_names)
    for ingress in inventory.objects["ingresses"]:
        if behind := sorted(_backends(ingress) & users.keys()):
            what, theirs = test(ingress), dict.fromkeys(label for name in behind for label in users[name])
            yield Result(f"ingress/{text(ingress, 'metadata.name')}", field if what else "", what, tuple(theirs))


def _backends(ingress: Json) -> frozenset[str]:
    paths = [path for rule in items(ingress, "spec.rules") for path in items(rule, "http.paths")]
    names = [text(path, "backend.service.name") for path in paths]
    return frozenset(filter(None, (*names, text(ingress, "spec.defaultBackend.service.name"))))


def _two_ways(inventory: Inventory) -> Iterator[Result]:
    behind = {name for one in inventory.objects["ingresses"] for name in _backends(one)}
    users = inventory.users(lambda app: app.service_names)
    for service in inventory.objects["services"]:
        if (name := text(service, "metadata.name")) in behind & users.keys():
            kind = text(service, "spec.type")
            what = f"it is also reachable as {kind}, past the Ingress" if kind in ("LoadBalancer", "NodePort") else ""
            yield Result(f"service/{name}", "spec.type" if what else "", what, users[name])


CHECKS: Final = (
    Check(
        "network-policy",
        Category.SECURITY,
        Severity.WARNING,
        "Every pod of the cluster may reach it",
        "An attacker in one pod can attack all others.",
        "Create a NetworkPolicy that allows the pods that need it.",
        of_pods(_open, "spec.template.metadata.labels"),
        ("networkpolicies",),
    ),
    Check(
        "secret-in-manifest",
        Category.SECURITY,
        Severity.CRITICAL,
        "A secret is stored in the manifest",
        "Everyone who may read the workload reads it.",
        "Move it to a Secret, and replace it: it is known now.",
        of_pods(_literal, "spec.template.spec.containers"),
    ),
    Check(
        "secret-in-config",
        Category.SECURITY,
        Severity.CRITICAL,
        "A secret is stored in a ConfigMap",
        "Everyone who may read the ConfigMap reads it.",
        "Move it to a Secret, and replace it: it is known now.",
        _in_config_maps,
        ("configmaps",),
    ),
    Check(
        "placeholder",
        Category.SECURITY,
        Severity.CRITICAL,
        "A placeholder was never filled in",
        "The app gets the placeholder as its value.",
        "Apply the manifest again after the values are filled in.",
        _placeholders,
        ("persistentvolumeclaims", "storageclasses"),
    ),
    Check(
        "ingress-tls",
        Category.SECURITY,
        Severity.WARNING,
        "Served without TLS",
        "Others on the way can read and change what is sent.",
        "Add the host under `tls` of the Ingress.",
        lambda inventory: _ingresses(inventory, "spec.tls", _no_tls),
        ("ingresses", "services"),
    ),
    Check(
        "ingress-class",
        Category.SECURITY,
        Severity.WARNING,
        "Ingress with a deprecated annotation",
        "A later controller may ignore it.",
        "Use `spec.ingressClassName`.",
        lambda inventory: _ingresses(inventory, "metadata.annotations", _old_class),
        ("ingresses", "services"),
    ),
    Check(
        "two-ways-in",
        Category.SECURITY,
        Severity.WARNING,
        "Reachable past its Ingress",
        "Requests can avoid TLS and the rules of the Ingress.",
        "Make the Service a `ClusterIP`.",
        _two_ways,
        ("ingresses", "services"),
    ),
    Check(
        "ingress-controller",
        Category.SECURITY,
        Severity.WARNING,
        "Ingress of a retired controller",
        "ingress-nginx gets no security fixes since March 2026.",
        "Move to another controller, or to the Gateway API.",
        _retired,
        ("ingresses", "ingressclasses", "services"),
    ),
    Check(
        "ingress-snippet",
        Category.SECURITY,
        Severity.CRITICAL,
        "Ingress with raw configuration",
        "A snippet runs in the controller, which can read the Secrets of other apps.",
        "Replace it with ordinary annotations.",
        lambda inventory: _ingresses(inventory, "metadata.annotations", _snippets),
        ("ingresses", "services"),
    ),
)
