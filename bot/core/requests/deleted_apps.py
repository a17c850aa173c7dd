"""Explain a missing app by its deletion, if that went through the bot."""

from datetime import datetime

from bot.core.ledger import LedgerReader
from bot.core.objects.past_deletions import list_deletions
from bot.core.plan import Place
from bot.core.requests.scope import RequestScope
from bot.core.resolving.place_resolver import UnknownApp
from bot.core.text.durations import format_ago
from bot.core.workload import WORKLOAD_API_VERSIONS


async def explain_deletion(error: UnknownApp, scope: RequestScope, ledger: LedgerReader, now: datetime) -> None:
    """Add to the error who deleted the app, where the requester may run this command."""
    name = error.name.rpartition("/")[2]
    for cluster in scope.clusters:
        visible_namespaces = scope.policy.find_visible_namespaces(scope.actor, cluster, scope.command)
        for deletion in await list_deletions(ledger, Place(cluster, ""), now):
            action, target = deletion.action, deletion.action.targets[0]
            if (
                target.api_version in WORKLOAD_API_VERSIONS
                and name in action.names
                and visible_namespaces.covers(target.namespace)
            ):
                error.message += (
                    f" @{action.actor.name} deleted {target} in {target.place} {format_ago(action.ran_at, now)}."
                )
                return
