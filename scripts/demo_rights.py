"""The rights in the demo's seeds, made as `steersman rbac` makes them; run as a script, this regenerates them."""

from pathlib import Path

import commands
from bot.core.command import CommandRegistry
from bot.demo.policy import build_demo_policy
from bot.demo.seed_people import CLUSTERS
from bot.rbac.manifests import build_manifests
from bot.rbac.render import render_manifests

SEEDS = Path(__file__).parents[1] / "bot/demo/seeds"


def render_demo_rights(cluster: str) -> str:
    policy = build_demo_policy()
    title = f"Rights on {cluster} for {policy.name}, as scripts/demo_rights.py writes them."
    return render_manifests(build_manifests(policy, CommandRegistry.of(commands), cluster), title)


def get_seed_path(cluster: str) -> Path:
    return SEEDS / f"rights-{cluster}.yaml"


if __name__ == "__main__":
    for cluster in CLUSTERS:
        get_seed_path(cluster).write_text(render_demo_rights(cluster))
