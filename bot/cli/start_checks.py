"""What `steersman run` looks at before it serves, and `steersman doctor` without serving."""

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from bot.core.errors import NotFound, Unavailable
from bot.core.policy.engine import Policy
from bot.core.policy.rules import WORKSPACE
from bot.core.text.suggest import join_names
from bot.kube.credentials import ClusterSource, InCluster, Kubeconfig
from bot.kube.kubeconfig import list_contexts
from bot.runtime.wiring import find_kubeconfig
from bot.settings import Settings, SlackMode, describe_searched_places, read_secret
from bot.slack.api_client import SlackApi
from bot.slack.directory import fetch_user_groups
from bot.slack.scopes import OPTIONAL_SCOPES
from bot.slack.token_check import TokenInfo, check_tokens


@dataclass(frozen=True, slots=True)
class SlackCredentials:
    """The Slack credentials. Of the last two, the one that the mode does not need is ""."""

    bot_token: str
    app_token: str = ""
    signing_secret: str = ""


def read_slack_credentials(settings: Settings) -> SlackCredentials:
    """Raises UsageError for a token that is missing, or of another kind."""
    bot_token = read_secret(settings, "slack_bot_token")
    if settings.slack_mode is SlackMode.HTTP:
        signing_secret = read_secret(settings, "slack_signing_secret")
        check_tokens(bot_token, signing_secret=signing_secret, search_hint=describe_searched_places())
        return SlackCredentials(bot_token, signing_secret=signing_secret)
    app_token = read_secret(settings, "slack_app_token")
    check_tokens(bot_token, app_token=app_token, search_hint=describe_searched_places())
    return SlackCredentials(bot_token, app_token)


def find_clusters(settings: Settings, policy: Policy) -> tuple[Mapping[str, ClusterSource], tuple[str, ...]]:
    """Return the connection for each cluster of the policy, and the clusters that have none.

    Without a kubeconfig, a policy with one cluster means the one that this runs in. Raises NotFound where none is
    reached.
    """
    contexts = {rule.name: rule.context_name for rule in policy.clusters}
    names = list(contexts)
    path = find_kubeconfig(settings)
    try:
        context_names = {context.name for context in list_contexts(path)}
    except NotFound as error:
        if "KUBERNETES_SERVICE_HOST" not in os.environ:
            raise
        if len(names) == 1:
            return {names[0]: InCluster()}, ()
        raise NotFound(
            f"The policy has the clusters {join_names(names)}, but without a kubeconfig a pod reaches only its own.",
            hint="Add one to the Secret (`steersman secret --kubeconfig FILE`), and set `kubeconfig: true` in the "
            "chart's values, or STEERSMAN_KUBECONFIG.",
        ) from error
    if not context_names.intersection(contexts.values()):
        raise NotFound(
            f"{path} has no context called {join_names(list(contexts.values()), 'or')}, which the policy names.",
            hint="Give each cluster its `context` in the policy; STEERSMAN_KUBECONFIG says which file is read.",
        )
    sources: dict[str, ClusterSource] = {
        name: Kubeconfig(path, context) for name, context in contexts.items() if context in context_names
    }
    return sources, tuple(name for name in names if name not in sources)


async def find_missing(
    settings: Settings, token_info: TokenInfo, missing_contexts: Sequence[str], api: SlackApi, policy: Policy
) -> Sequence[str]:
    """List the optional things that are missing, each with its effect or its fix."""
    try:
        user_groups = [group for group in policy.user_groups if group.id != WORKSPACE]
        slack_groups = await fetch_user_groups(api) if user_groups else {}
        groups = [
            f"the user group {group.name}: Slack knows no {group.id}, so nobody counts as being in it"
            for group in user_groups
            if group.id not in slack_groups
        ]
    except Unavailable as error:
        groups = [f"a look at the user groups: {error.message}"]
    key = "a checkpoint key: the length of the audit is not signed; `steersman audit key --new FILE`"
    return [
        *(f"{name}: the kubeconfig has no context of that name, so nobody can use it" for name in missing_contexts),
        *groups,
        *([key] if settings.checkpoint_key is None else []),
        *(f"the scope {scope}: {loss}" for scope, loss in OPTIONAL_SCOPES.items() if scope not in token_info.scopes),
    ]
