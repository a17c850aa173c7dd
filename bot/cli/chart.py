"""`steersman chart`: where the Helm chart is."""

from pathlib import Path


def find_chart() -> Path:
    """Return the chart's folder: inside the installed package, or under `deploy` in a checkout."""
    package = Path(__file__).absolute().parents[1]
    return package / "chart" if (package / "chart").is_dir() else package.parent / "deploy" / "chart"
