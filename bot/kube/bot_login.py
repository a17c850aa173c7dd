"""Write kubeconfigs for the bot's own login: a first one from a person's, and one that needs no other file."""

import base64
from collections.abc import Mapping
from pathlib import Path
from typing import Any, TypeAlias

import msgspec
import yaml

from bot.core.errors import Refused
from bot.kube.credential_files import read_data_or_file
from bot.kube.kubeconfig import list_contexts, load_context

_Section: TypeAlias = dict[str, Any]


def render_bot_kubeconfig(path: str, tokens: Mapping[str, str]) -> str:
    """Write the contexts that `tokens` names, each with its file, as YAML. Reads files: blocking.

    Nothing of the person's own login is copied. Raises NotFound, and Refused for a context that cannot be used.
    """
    sections = {}
    for context, token_file in tokens.items():
        entry = load_context(path, context)
        cluster = _convert_section(entry.cluster)
        cluster.pop("extensions", None)
        if authority := entry.cluster.certificate_authority:
            cluster["certificate-authority"] = str(entry.cluster_folder / authority)
            if (entry.cluster_folder / authority).is_file():  # a service cannot read the person's home folder
                _embed_file(cluster, "certificate-authority", entry.cluster_folder, context)
        sections[context] = (cluster, {"tokenFile": token_file})
    return _render_kubeconfig(sections)


def flatten_kubeconfig(path: str) -> str:
    """Write a kubeconfig with the tokens and certificates in place of their files' names. Reads files: blocking.

    Raises NotFound, and Refused for a context that cannot be used or a file that is missing or empty.
    """
    sections = {}
    for context in (context.name for context in list_contexts(path)):
        entry = load_context(path, context)
        cluster, user = _convert_section(entry.cluster), _convert_section(entry.user)
        _embed_file(cluster, "certificate-authority", entry.cluster_folder, context)
        _embed_file(user, "client-certificate", entry.user_folder, context)
        _embed_file(user, "client-key", entry.user_folder, context)
        if token_file := user.pop("tokenFile", ""):
            user["token"] = read_data_or_file("", token_file, entry.user_folder, "token", f"context {context}").strip()
            if not user["token"]:
                raise Refused(
                    f"{token_file} is empty, so the bot has no login on {context}.",
                    hint="Run the kubectl commands that `steersman init` printed (docs/install.md has them too).",
                )
        sections[context] = (cluster, user)
    return _render_kubeconfig(sections)


def _convert_section(section: msgspec.Struct) -> _Section:
    return {key: value for key, value in msgspec.to_builtins(section).items() if value}


def _embed_file(section: _Section, key: str, folder: Path, context: str) -> None:
    if file := section.pop(key, ""):
        text = read_data_or_file(
            section.get(f"{key}-data", ""), file, folder, key.replace("-", " "), f"context {context}"
        )
        section[f"{key}-data"] = base64.b64encode(text.encode()).decode()


def _render_kubeconfig(sections: Mapping[str, tuple[_Section, _Section]]) -> str:
    """Write each context with its cluster and its user, all three under one name."""
    document = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": name, "cluster": cluster} for name, (cluster, _) in sections.items()],
        "users": [{"name": name, "user": user} for name, (_, user) in sections.items()],
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}} for name in sections],
    }
    return yaml.safe_dump(document, sort_keys=False)
