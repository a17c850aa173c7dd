"""Short cluster names for the long context names that cloud tools write into a kubeconfig. Pure."""

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Final

from bot.core.args import name_cluster

_GENERATED: Final = tuple(
    re.compile(pattern, re.ASCII)
    for pattern in (
        r"arn:aws[-a-z]*:eks:(?P<region>[^:]+):(?P<account>\d+):cluster/(?P<name>.+)",  # aws eks update-kubeconfig
        r"(?:gke|connectgateway)_(?P<account>[^_]+)_(?P<region>[^_]+)_(?P<name>.+)",  # gcloud
        r"(?P<account>.+)@(?P<name>[^.@]+)\.(?P<region>[^.@]+)\.eksctl\.io",
    )
)


def shorten_contexts(contexts: Sequence[str]) -> Mapping[str, str]:
    """Return a different cluster name for each context: the cluster's own, with its region or account if needed."""
    candidates = {context: _list_candidates(context) for context in contexts}
    uses = Counter(name for names in candidates.values() for name in set(names))
    return {
        context: next((name for name in names if uses[name] == 1), names[-1]) for context, names in candidates.items()
    }


def _list_candidates(context: str) -> list[str]:
    match = next(filter(None, (pattern.fullmatch(context) for pattern in _GENERATED)), None)
    forms = ("{name}", "{name}-{region}", "{name}-{account}")
    short_names = [form.format_map(match.groupdict()) for form in forms] if match else []
    return [name_cluster(name) for name in (*short_names, context)]
