"""What limits a namespace, in words: ResourceQuota, PodDisruptionBudget and NetworkPolicy."""

from collections.abc import Iterator
from datetime import datetime

from bot.core.json_values import Json, get_int, get_items, get_mapping, get_strings, get_text
from bot.core.objects.describe.formatting import format_selector
from bot.core.objects.describe.metadata import describe_conditions, describe_metadata
from bot.core.objects.quantity import parse_quantity
from bot.core.reply import Bullets, Note, Part, Table, Tone, fields


def describe_quota(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Describe the usage of each limit, and point out those that are reached."""
    hard, used = (
        get_mapping(manifest, "status.hard") or get_mapping(manifest, "spec.hard"),
        get_mapping(manifest, "status.used"),
    )
    rows = tuple((name, get_text(used.get(name)) or "0", get_text(limit)) for name, limit in hard.items())
    full = [name for name, usage, limit in rows if _is_exhausted(usage, limit)]
    note = (Note(f"Full: {', '.join(full)}. Pods that need more of it are refused.", Tone.WARN),) if full else ()
    return (Table(("Resource", "Used", "Limit"), rows), *note, describe_metadata(manifest, now))


def describe_budget(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """How many pods may be evicted now, as a drain of a node does."""
    spec, status = get_mapping(manifest, "spec"), get_mapping(manifest, "status")
    min_available, max_unavailable = get_text(spec, "minAvailable"), get_text(spec, "maxUnavailable")
    allowed, expected = get_int(status, "disruptionsAllowed"), get_int(status, "expectedPods")
    head = fields(
        [
            ("Pods", format_selector(get_mapping(spec, "selector")) or "all of the namespace"),
            (
                "Rule",
                f"at least {min_available} stay available"
                if min_available
                else f"at most {max_unavailable or 1} unavailable",
            ),
            (
                "Healthy",
                f"{get_int(status, 'currentHealthy')} of {expected}, {get_int(status, 'desiredHealthy')} needed",
            ),
            ("May be evicted now", str(allowed)),
        ]
    )
    warning = "No pod may be evicted now: draining a node waits." if expected else "It protects no pod: none matches."
    return (
        head,
        *((Note(warning, Tone.WARN),) if not allowed else ()),
        describe_metadata(manifest, now),
        *describe_conditions(manifest, now),
    )


def describe_network_policy(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Describe which pods a NetworkPolicy selects, and which connections it allows."""
    spec = get_mapping(manifest, "spec")
    kinds = get_strings(spec, "policyTypes") or ("Ingress",)
    parts: list[Part] = [
        fields([("Pods", format_selector(get_mapping(spec, "podSelector")) or "all of the namespace")])
    ]
    for kind, key, peers, title in (
        ("Ingress", "ingress", "from", "Connections to them are allowed"),
        ("Egress", "egress", "to", "Connections from them are allowed"),
    ):
        if kind in kinds:
            rules = tuple(_describe_rule(rule, peers) for rule in get_items(spec, key))
            parts.append(Bullets(title, rules or ("none",)))
    return (*parts, describe_metadata(manifest, now))


def _is_exhausted(used: str, limit: str) -> bool:
    try:
        return parse_quantity(used) >= parse_quantity(limit) > 0
    except ValueError:
        return False


def _describe_rule(rule: Json, peers: str) -> str:
    """`from pods with app=web; from 10.0.0.0/8, on TCP 8080`."""
    peer_text = "; ".join(f"{peers} {_describe_peer(peer)}" for peer in get_items(rule, peers)) or f"{peers} everywhere"
    ports = ", ".join(_describe_ports(rule))
    return f"{peer_text}{f', on {ports}' if ports else ''}"


def _describe_peer(peer: Json) -> str:
    if block := get_mapping(peer, "ipBlock"):
        exceptions = ", ".join(get_strings(block, "except"))
        return f"{get_text(block, 'cidr')}{f' without {exceptions}' if exceptions else ''}"
    pods = format_selector(get_mapping(peer, "podSelector"))
    scope = ""
    if "namespaceSelector" in peer:
        namespaces = format_selector(get_mapping(peer, "namespaceSelector"))
        scope = f" in namespaces with {namespaces}" if namespaces else " in all namespaces"
    return f"{f'pods with {pods}' if pods else 'all pods'}{scope}"


def _describe_ports(rule: Json) -> Iterator[str]:
    for port in get_items(rule, "ports"):
        last = get_text(port, "endPort")
        yield (
            f"{get_text(port, 'protocol') or 'TCP'} "
            f"{get_text(port, 'port') or 'all ports'}{f' to {last}' if last else ''}"
        )
