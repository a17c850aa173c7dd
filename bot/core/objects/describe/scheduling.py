"""Where pods may run, in words: affinity, topology spread, tolerations, taints."""

from collections.abc import Iterator

from bot.core.json_values import Json, get_items, get_mapping, get_strings, get_text
from bot.core.objects.describe.formatting import format_expression, format_selector

_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"


def describe_affinity(rules: Json) -> Iterator[str]:
    """One line per rule: `away from pods with app in (myapp), per kubernetes.io/hostname (preferred, weight 100)`."""
    for key, verb in (("podAffinity", "near"), ("podAntiAffinity", "away from")):
        for term in get_items(rules, f"{key}.{_REQUIRED}"):
            yield f"{_format_pod_term(verb, term)} (required)"
        for item in get_items(rules, f"{key}.{_PREFERRED}"):
            yield f"{_format_pod_term(verb, get_mapping(item, 'podAffinityTerm'))} ({_format_weight(item)})"
    for term in get_items(rules, f"nodeAffinity.{_REQUIRED}.nodeSelectorTerms"):
        yield f"{_format_node_term(term)} (required)"
    for item in get_items(rules, f"nodeAffinity.{_PREFERRED}"):
        yield f"{_format_node_term(get_mapping(item, 'preference'))} ({_format_weight(item)})"


def describe_spread(spec: Json) -> Iterator[str]:
    """Return one line per topology spread constraint."""
    for item in get_items(spec, "topologySpreadConstraints"):
        yield (
            f"over {get_text(item, 'topologyKey')}, {get_text(item, 'maxSkew')} apart at most"
            f" ({get_text(item, 'whenUnsatisfiable')}) for "
            f"{format_selector(get_mapping(item, 'labelSelector')) or 'all pods'}"
        )


def describe_tolerations(spec: Json) -> Iterator[str]:
    """One line per toleration, as kubectl writes them: `key=value:NoSchedule op=Exists for 300 s`."""
    for item in get_items(spec, "tolerations"):
        limit = get_text(item, "tolerationSeconds")
        exists = " exists" if get_text(item, "operator") == "Exists" else ""
        yield f"{_format_taint(item) or 'everything'}{exists}{f' for {limit} s' if limit else ''}"


def describe_taints(spec: Json) -> Iterator[str]:
    """One line per taint of a node: `key=value:NoSchedule`."""
    for item in get_items(spec, "taints"):
        yield _format_taint(item)


def describe_node_terms(terms: Json) -> Iterator[str]:
    """One line per required term of a node selector (a PersistentVolume's node affinity)."""
    for term in get_items(terms, "nodeSelectorTerms"):
        yield _format_node_term(term)


def _format_pod_term(verb: str, term: Json) -> str:
    namespaces = ", ".join(get_strings(term, "namespaces"))
    return (
        f"{verb} pods with {format_selector(get_mapping(term, 'labelSelector')) or 'any labels'}"
        f"{f' in {namespaces}' if namespaces else ''}, per {get_text(term, 'topologyKey')}"
    )


def _format_node_term(term: Json) -> str:
    expressions = [
        format_expression(item) for key in ("matchExpressions", "matchFields") for item in get_items(term, key)
    ]
    return f"on nodes with {', '.join(expressions) or 'any labels'}"


def _format_weight(item: Json) -> str:
    return f"preferred, weight {get_text(item, 'weight')}"


def _format_taint(item: Json) -> str:
    value, effect = get_text(item, "value"), get_text(item, "effect")
    return f"{get_text(item, 'key')}{f'={value}' if value else ''}{f':{effect}' if effect else ''}"
