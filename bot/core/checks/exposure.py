"""Checks of security: who may reach an app, and where its secrets are stored."""

import re
from collections.abc import Callable, Iterator, Mapping
from typing import Final

from bot.core.checks.check import Category, Check, ObjectResult, build_workload_check
from bot.core.checks.inventory import Application, Inventory
from bot.core.config.maps.uses import list_config_map_names
from bot.core.json_values import Json, get_items, get_mapping, get_strings, get_text
from bot.core.masking import contains_secret
from bot.core.severity import Severity

_PLACEHOLDER: Final = re.compile(r"\$\{[A-Za-z_]\w*\}|\{\{[^{}]*\}\}|<[A-Z][A-Z_ -]+>", re.ASCII)
_CLASS_ANNOTATION: Final = "kubernetes.io/ingress.class"
_CERTIFICATE_ANNOTATIONS: Final = (
    "alb.ingress.kubernetes.io/certificate-arn",
    "alb.ingress.kubernetes.io/ssl-redirect",
    "networking.gke.io/managed-certificates",
    "ingress.gcp.kubernetes.io/pre-shared-cert",
    "appgw.ingress.kubernetes.io/appgw-ssl-certificate",
    "traefik.ingress.kubernetes.io/router.tls.certresolver",
    "route.openshift.io/termination",
)
"""With one of these the controller serves TLS without `spec.tls`."""
_EVERY_ADDRESS: Final = ("0.0.0.0/0", "::/0")


def _check_literal_secrets(app: Application) -> str | None:
    secret_names = [
        get_text(variable, "name")
        for container in app.all_containers
        for variable in get_items(container, "env")
        if contains_secret(get_text(variable, "name"), get_text(variable, "value"))
    ]
    return f"{', '.join(secret_names)} has its value in the manifest" if secret_names else ""


def _check_config_map_secrets(inventory: Inventory) -> Iterator[ObjectResult]:
    users = inventory.index_users(lambda app: list_config_map_names(app.workload))
    for name, config_map in inventory.objects.index_by_name("configmaps").items():
        if name in users:
            keys = get_strings(config_map, "secrets")
            problem = f"{', '.join(keys)} looks like a secret" if keys else ""
            yield ObjectResult(f"configmap/{name}", f"data.{keys[0]}" if keys else "", problem, users[name])


def _check_placeholders(inventory: Inventory) -> Iterator[ObjectResult]:
    for app in inventory.applications:
        variables = [
            (get_text(variable, "name"), get_text(variable, "value"))
            for c in app.all_containers
            for variable in get_items(c, "env")
        ]
        yield _find_placeholders(app.label, "env", variables)
    users = inventory.index_users(lambda app: app.storage_classes)
    for storage_class in inventory.objects["storageclasses"]:
        if (name := get_text(storage_class, "metadata.name")) in users:
            parameters = [(key, get_text(value)) for key, value in get_mapping(storage_class, "parameters").items()]
            yield _find_placeholders(f"storageclass/{name}", "parameters", parameters, users[name])


def _find_placeholders(
    label: str, field: str, values: list[tuple[str, str]], users: tuple[str, ...] = ()
) -> ObjectResult:
    names = [name for name, value in values if _PLACEHOLDER.fullmatch(value.strip())]
    problem = f"{', '.join(names)} is still a placeholder" if names else ""
    return ObjectResult(label, f"{field}.{names[0]}" if names else "", problem, users)


def _has_controller_tls(ingress: Json) -> bool:
    """Tell whether the controller has a certificate of its own. An ALB that listens for HTTPS looks one up by host."""
    annotations = get_mapping(ingress, "metadata.annotations")
    return (
        any(annotations.get(key) for key in _CERTIFICATE_ANNOTATIONS)
        or "HTTPS" in get_text(annotations.get("alb.ingress.kubernetes.io/listen-ports"))
        or annotations.get("traefik.ingress.kubernetes.io/router.tls") == "true"
    )


def _check_tls(ingress: Json) -> str:
    # An entry without hosts is the certificate for all of them.
    if _has_controller_tls(ingress) or any(not get_strings(tls, "hosts") for tls in get_items(ingress, "spec.tls")):
        return ""
    covered = {host for tls in get_items(ingress, "spec.tls") for host in get_strings(tls, "hosts")}
    wildcard_domains = {host.partition(".")[2] for host in covered if host.startswith("*.")}
    plain_hosts = [
        host
        for rule in get_items(ingress, "spec.rules")
        if (host := get_text(rule, "host")) and host not in covered and host.partition(".")[2] not in wildcard_domains
    ]
    return f"{', '.join(plain_hosts)} is served without TLS" if plain_hosts else ""


def _check_class_annotation(ingress: Json) -> str:
    annotations = get_mapping(ingress, "metadata.annotations")
    return f"the annotation {_CLASS_ANNOTATION} is deprecated" if _CLASS_ANNOTATION in annotations else ""


def _check_snippets(ingress: Json) -> str:
    snippets = [key for key in get_mapping(ingress, "metadata.annotations") if key.endswith(("-snippet", "-snippets"))]
    return f"it has {', '.join(snippets)}" if snippets else ""


def _check_retired_controller(inventory: Inventory) -> Iterator[ObjectResult]:
    classes = inventory.objects.index_by_name("ingressclasses")

    def test(ingress: Json) -> str:
        annotations = get_mapping(ingress, "metadata.annotations")
        ingress_class = classes.get(
            get_text(ingress, "spec.ingressClassName") or get_text(annotations.get(_CLASS_ANNOTATION))
        )
        if ingress_class is not None:
            return (
                "ingress-nginx serves it"
                if get_text(ingress_class, "spec.controller") == "k8s.io/ingress-nginx"
                else ""
            )
        has_nginx_annotations = any(key.startswith("nginx.ingress.kubernetes.io/") for key in annotations)
        return "it has annotations of ingress-nginx" if has_nginx_annotations else ""

    return _check_ingresses(inventory, "spec.ingressClassName", test)


def _check_network_policy(app: Application) -> str:
    policies = [
        policy for policy in app.policies if "Ingress" in (get_strings(policy, "spec.policyTypes") or ("Ingress",))
    ]
    for policy in policies:  # policies add up, so one that allows everything undoes the others
        if any(map(_allows_everything, get_items(policy, "spec.ingress"))):
            return f"the network policy {get_text(policy, 'metadata.name')} allows every pod on every port"
    return "" if policies else "no network policy limits what reaches it"


def _allows_everything(rule: Json) -> bool:
    peers = get_items(rule, "from")
    every_port = not get_items(rule, "ports")
    return every_port and (not peers or any(map(_is_everyone, peers)))


def _is_everyone(peer: Json) -> bool:
    if "ipBlock" in peer:
        return get_text(peer, "ipBlock.cidr") in _EVERY_ADDRESS and not get_strings(peer, "ipBlock.except")
    selectors = (get_mapping(peer, "namespaceSelector"), get_mapping(peer, "podSelector"))
    return peer.get("namespaceSelector") is not None and not any(any(selector.values()) for selector in selectors)


def _check_ingresses(inventory: Inventory, field: str, test: Callable[[Json], str]) -> Iterator[ObjectResult]:
    users = inventory.index_users(lambda app: app.service_names)
    for ingress in inventory.objects["ingresses"]:
        if backends := sorted(_list_backends(ingress) & users.keys()):
            problem, workloads = test(ingress), dict.fromkeys(label for name in backends for label in users[name])
            yield ObjectResult(
                f"ingress/{get_text(ingress, 'metadata.name')}", field if problem else "", problem, tuple(workloads)
            )


def _list_backends(ingress: Json) -> frozenset[str]:
    paths = [path for rule in get_items(ingress, "spec.rules") for path in get_items(rule, "http.paths")]
    names = [get_text(path, "backend.service.name") for path in paths]
    return frozenset(filter(None, (*names, get_text(ingress, "spec.defaultBackend.service.name"))))


def _needs_node_port(ingress: Json, service: Json, classes: Mapping[str, Json]) -> bool:
    """Tell whether a cloud's load balancer reaches the Service through the nodes, as an ALB does by default."""
    annotations, own = get_mapping(ingress, "metadata.annotations"), get_mapping(service, "metadata.annotations")
    name = get_text(ingress, "spec.ingressClassName") or get_text(annotations.get(_CLASS_ANNOTATION))
    if name == "alb" or get_text(classes.get(name), "spec.controller") == "ingress.k8s.aws/alb":
        return {**annotations, **own}.get("alb.ingress.kubernetes.io/target-type") != "ip"
    return name in ("gce", "gce-internal") and "cloud.google.com/neg" not in own


def _check_ingress_bypass(inventory: Inventory) -> Iterator[ObjectResult]:
    classes = inventory.objects.index_by_name("ingressclasses")
    backends = [(ingress, _list_backends(ingress)) for ingress in inventory.objects["ingresses"]]
    users = inventory.index_users(lambda app: app.service_names)
    for service in inventory.objects["services"]:
        name, kind = get_text(service, "metadata.name"), get_text(service, "spec.type")
        if name in users and (ingresses := [ingress for ingress, names in backends if name in names]):
            needed = any(_needs_node_port(ingress, service, classes) for ingress in ingresses)
            exposed = kind == "LoadBalancer" or (kind == "NodePort" and not needed)
            hint = " (the Ingress needs a `NodePort`)" if needed else ""
            problem = f"it is also reachable as {kind}, past the Ingress{hint}" if exposed else ""
            yield ObjectResult(f"service/{name}", "spec.type" if problem else "", problem, users[name])


CHECKS: Final = (
    Check(
        "network-policy",
        Category.SECURITY,
        Severity.WARNING,
        "Every pod of the cluster may reach it",
        "An attacker in one pod can attack all others.",
        "Create a NetworkPolicy that allows the pods that need it.",
        build_workload_check(_check_network_policy, "spec.template.metadata.labels"),
        ("networkpolicies",),
    ),
    Check(
        "secret-in-manifest",
        Category.SECURITY,
        Severity.CRITICAL,
        "A secret is stored in the manifest",
        "Everyone who may read the workload reads it.",
        "Move it to a Secret, and replace it: it is known now.",
        build_workload_check(_check_literal_secrets, "spec.template.spec.containers"),
    ),
    Check(
        "secret-in-config",
        Category.SECURITY,
        Severity.CRITICAL,
        "A secret is stored in a ConfigMap",
        "Everyone who may read the ConfigMap reads it.",
        "Move it to a Secret, and replace it: it is known now.",
        _check_config_map_secrets,
        ("configmaps",),
    ),
    Check(
        "placeholder",
        Category.SECURITY,
        Severity.CRITICAL,
        "A placeholder was never filled in",
        "The app gets the placeholder as its value.",
        "Apply the manifest again after the values are filled in.",
        _check_placeholders,
        ("persistentvolumeclaims", "storageclasses"),
    ),
    Check(
        "ingress-tls",
        Category.SECURITY,
        Severity.WARNING,
        "Served without TLS",
        "Others on the way can read and change what is sent.",
        "Add the host under `tls` of the Ingress.",
        lambda inventory: _check_ingresses(inventory, "spec.tls", _check_tls),
        ("ingresses", "services"),
    ),
    Check(
        "ingress-class",
        Category.SECURITY,
        Severity.WARNING,
        "Ingress with a deprecated annotation",
        "A later controller may ignore it.",
        "Use `spec.ingressClassName`.",
        lambda inventory: _check_ingresses(inventory, "metadata.annotations", _check_class_annotation),
        ("ingresses", "services"),
    ),
    Check(
        "two-ways-in",
        Category.SECURITY,
        Severity.WARNING,
        "Reachable past its Ingress",
        "Requests can avoid TLS and the rules of the Ingress.",
        "Make the Service a `ClusterIP`, unless the Ingress needs a `NodePort`.",
        _check_ingress_bypass,
        ("ingresses", "services"),
    ),
    Check(
        "ingress-controller",
        Category.SECURITY,
        Severity.WARNING,
        "Ingress of a retired controller",
        "ingress-nginx gets no security fixes since March 2026.",
        "Move to another controller, or to the Gateway API.",
        _check_retired_controller,
        ("ingresses", "ingressclasses", "services"),
    ),
    Check(
        "ingress-snippet",
        Category.SECURITY,
        Severity.CRITICAL,
        "Ingress with raw configuration",
        "A snippet runs in the controller, which can read the Secrets of other apps.",
        "Replace it with ordinary annotations.",
        lambda inventory: _check_ingresses(inventory, "metadata.annotations", _check_snippets),
        ("ingresses", "services"),
    ),
)
