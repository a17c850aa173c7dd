"""Which of a policy's rights a cluster does not give, asked of the cluster itself as each role."""

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import product
from typing import Final

from bot.core.cluster import Clusters, NamespaceScope, Reader, Right
from bot.core.json_values import Json, get_items, get_strings, get_text
from bot.core.people import Impersonated, KubeconfigUser
from bot.core.policy.rules import GROUP_PREFIX, OBSERVER_IDENTITY
from bot.rbac.manifests import IMPERSONATOR, RbacManifest

_AT_ONCE: Final = 8
_CONSTRAINED: Final = Right("impersonate:user-info", "authentication.k8s.io", "users")


@dataclass(frozen=True, slots=True)
class Gap:
    """What a role lacks, in one namespace or ("") on the whole cluster. `role` is "" for the bot's own login.

    `rights` are (right, name) pairs, with a name only where the right is limited to it.
    """

    role: str
    namespace: str
    rights: tuple[tuple[Right, str], ...]


async def is_constrained(bot: Reader) -> bool:
    """Tell whether the bot's login has the rights of `steersman rbac --constrained`."""
    return (await bot.review_access(_CONSTRAINED, "", OBSERVER_IDENTITY.user)).allowed


async def find_gaps(clusters: Clusters, cluster: str, printed: Sequence[RbacManifest]) -> tuple[Gap, ...]:
    """Compare what `steersman rbac` prints with what the cluster allows. The reader's errors propagate.

    Without the right to act as others nothing more can be asked, so that gap is returned alone.
    """
    bot = clusters.get_reader(cluster, KubeconfigUser(), NamespaceScope(("*",)))
    roles = [rbac_manifest.body for rbac_manifest in printed if "rules" in rbac_manifest.body]
    bot_roles = [body for body in roles if get_text(body, "metadata.name") == IMPERSONATOR]
    gaps = await asyncio.gather(*(_find_gap(bot, body) for body in bot_roles))
    if not any(gap.rights for gap in gaps):
        gaps = await asyncio.gather(
            *(_find_gap(_build_role_reader(clusters, cluster, body), body) for body in roles if body not in bot_roles)
        )
    return tuple(gap for gap in gaps if gap.rights)


def _build_role_reader(clusters: Clusters, cluster: str, body: Json) -> Reader:
    """A reader with the rights of one role alone: the observer's user has none, unlike a person's."""
    return clusters.get_reader(
        cluster, Impersonated(OBSERVER_IDENTITY.user, (_get_role_group(body),)), NamespaceScope(("*",))
    )


async def _find_gap(reader: Reader, body: Json) -> Gap:
    namespace = get_text(body, "metadata.namespace")
    gate = asyncio.Semaphore(_AT_ONCE)

    async def lacks_right(right: Right, resource_name: str) -> bool:
        async with gate:
            return not (await reader.review_access(right, namespace, resource_name)).allowed

    rights = list(list_rights(body))
    denied = await asyncio.gather(*(lacks_right(*named_right) for named_right in rights))
    missing = tuple(named_right for named_right, missed in zip(rights, denied, strict=True) if missed)
    return Gap(_get_role_group(body).removeprefix(GROUP_PREFIX).removeprefix(IMPERSONATOR), namespace, missing)


def _get_role_group(body: Json) -> str:
    """The group that a role of `build_manifests` is bound to; the bot's own has the role's name."""
    return get_text(body, "metadata.name").removesuffix(":cluster")


def list_rights(role: Json) -> Iterator[tuple[Right, str]]:
    """Yield each right of a role, with the name that it is limited to, or ""."""
    for rule in get_items(role, "rules"):
        names = get_strings(rule, "resourceNames") or ("",)
        for group, resource in product(get_strings(rule, "apiGroups"), get_strings(rule, "resources")):
            kind, _, subresource = resource.partition("/")
            for verb, name in product(get_strings(rule, "verbs"), names):
                yield Right(verb, group, kind, subresource), name
