"""Which of a policy's rights a cluster does not give, asked of the cluster itself as each role."""

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import product
from typing import Final

from bot.core.cluster import Clusters, Reach, Reader, Right
from bot.core.json_values import Json, items, text, words
from bot.core.people import Impersonated, KubeconfigUser
from bot.core.policy.rules import GROUP_PREFIX, THE_OBSERVER
from bot.rbac.manifests import IMPERSONATOR, Manifest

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
    return (await bot.can(_CONSTRAINED, "", THE_OBSERVER.user)).allowed


async def find_gaps(clusters: Clusters, cluster: str, made: Sequence[Manifest]) -> tuple[Gap, ...]:
    """Compare what `steersman rbac` prints with what the cluster allows. The reader's errors propagate.

    Without the right to act as others nothing more can be asked, so that gap is returned alone.
    """
    bot = clusters.reader(cluster, KubeconfigUser(), Reach(("*",)))
    roles = [one.body for one in made if "rules" in one.body]
    own = [body for body in roles if text(body, "metadata.name") == IMPERSONATOR]
    gaps = await asyncio.gather(*(_gap(bot, body) for body in own))
    if not any(gap.rights for gap in gaps):
        gaps = await asyncio.gather(
            *(_gap(_as_role(clusters, cluster, body), body) for body in roles if body not in own)
        )
    return tuple(gap for gap in gaps if gap.rights)


def _as_role(clusters: Clusters, cluster: str, body: Json) -> Reader:
    """A reader with the rights of one role alone: the observer's user has none, unlike a person's."""
    return clusters.reader(cluster, Impersonated(THE_OBSERVER.user, (_group(body),)), Reach(("*",)))


async def _gap(reader: Reader, body: Json) -> Gap:
    namespace = text(body, "metadata.namespace")
    gate = asyncio.Semaphore(_AT_ONCE)

    async def lacks(right: Right, only: str) -> bool:
        async with gate:
            return not (await reader.can(right, namespace, only)).allowed

    asked = list(list_rights(body))
    lacking = await asyncio.gather(*(lacks(*one) for one in asked))
    missing = tuple(one for one, missed in zip(asked, lacking, strict=True) if missed)
    return Gap(_group(body).removeprefix(GROUP_PREFIX).removeprefix(IMPERSONATOR), namespace, missing)


def _group(body: Json) -> str:
    """The group that a role of `manifests` is bound to; the bot's own has the role's name."""
    return text(body, "metadata.name").removesuffix(":cluster")


def list_rights(role: Json) -> Iterator[tuple[Right, str]]:
    """Yield each right of a role, with the name that it is limited to, or ""."""
    for rule in items(role, "rules"):
        names = words(rule, "resourceNames") or ("",)
        for group, resource in product(words(rule, "apiGroups"), words(rule, "resources")):
            kind, _, subresource = resource.partition("/")
            for verb, name in product(words(rule, "verbs"), names):
                yield Right(verb, group, kind, subresource), name
