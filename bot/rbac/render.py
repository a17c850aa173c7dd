"""Manifests as YAML that people read: a note above each that has one, short lists on one line."""

import textwrap
from collections.abc import Sequence
from typing import Final

import yaml

from bot.rbac.manifests import RbacManifest

_WIDTH: Final = 120


def render_manifests(manifests: Sequence[RbacManifest], title: str) -> str:
    """A stream of documents for `kubectl apply -f -`, with a title on top."""
    documents = [
        _format_comment(manifest.note)
        + yaml.safe_dump(manifest.body, sort_keys=False, default_flow_style=None, width=_WIDTH, allow_unicode=True)
        for manifest in manifests
    ]
    return _format_comment(title) + "---\n".join(documents)


def _format_comment(note: str) -> str:
    return "".join(f"# {line}\n" for line in textwrap.wrap(note, _WIDTH - 2))
