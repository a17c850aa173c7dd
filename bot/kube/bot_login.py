"""A kubeconfig for the bot's own login: the same clusters as in a person's, each with a token from a file."""

from collections.abc import Mapping

import msgspec
import yaml

from bot.kube.kubeconfig import load_context


def render_bot_kubeconfig(path: str, tokens: Mapping[str, str]) -> str:
    """Write the contexts that `tokens` names, each with its file, as YAML. Reads files: blocking.

    Nothing of the person's own login is copied. Raises NotFound, and Refused for a context that cannot be used.
    """
    clusters = []
    for context in tokens:
        entry = load_context(path, context)
        cluster = {key: value for key, value in msgspec.to_builtins(entry.cluster).items() if value}
        cluster.pop("extensions", None)
        if authority := entry.cluster.certificate_authority:
            cluster["certificate-authority"] = str(entry.cluster_folder / authority)
        clusters.append({"name": context, "cluster": cluster})
    document = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": clusters,
        "users": [{"name": context, "user": {"tokenFile": file}} for context, file in tokens.items()],
        "contexts": [{"name": context, "context": {"cluster": context, "user": context}} for context in tokens],
    }
    return yaml.safe_dump(document, sort_keys=False)
