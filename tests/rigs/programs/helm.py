"""Helm, run as a person would run it, on this repository's chart."""

import os
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Final

import pytest
import yaml

REPOSITORY: Final = Path(__file__).parents[3]
CHART: Final = "deploy/chart"
# What every installation must say.
REQUIRED: Final = (
    "--set",
    "image.repository=registry.example.com/steersman",
    "--set-file",
    "policy=deploy/policy.yaml",
)
_HELM: Final = shutil.which("helm")

needs_helm = pytest.mark.skipif(
    _HELM is None and "CI" not in os.environ, reason="There is no helm on this machine: the chart was not rendered."
)


def run_helm(*words: str) -> subprocess.CompletedProcess[str]:
    """Run a line of Helm in the repository's root."""
    return subprocess.run([_HELM or "helm", *words], cwd=REPOSITORY, capture_output=True, text=True, check=False)


def render_chart(*values: str, namespace: str = "steersman", release: str = "steersman") -> Sequence[dict[str, Any]]:
    """The chart's objects with these values besides the required ones."""
    result = run_helm("template", release, CHART, "--namespace", namespace, *REQUIRED, *values)
    assert result.returncode == 0, result.stderr
    return [document for document in yaml.safe_load_all(result.stdout) if document]
