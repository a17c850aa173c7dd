"""A small app as a Helm chart and as plain manifests, for tests in which another tool owns what the bot changes."""

import asyncio
import os
import shutil
from dataclasses import dataclass
from pathlib import Path

import pytest
from rigs.bots.chat import as_yaml
from rigs.oracle.manifests import make_workload


def make_objects(*, tag="v1", replicas=2, level="info", color="red", cpu="100m") -> list[dict]:
    """Return the app `web`: a ConfigMap with a single key, a Deployment that reads it, a CronJob and a Service."""
    container = {
        "name": "web",
        "image": f"web:{tag}",
        "env": [{"name": "COLOR", "value": color}, {"name": "OLD", "value": "yes"}],
        "envFrom": [{"configMapRef": {"name": "web"}}],
        "resources": {"requests": {"cpu": cpu}},
    }
    job = {"template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "tidy", "image": "tidy:v1"}]}}}
    cron = {"schedule": "0 3 29 2 *", "suspend": False, "jobTemplate": {"spec": job}}
    service = {"selector": {"app": "web"}, "ports": [{"port": 80}]}
    return [
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "web"}, "data": {"LEVEL": level}},
        make_workload("deploy", container, replicas=replicas, paused=False),
        {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "tidy"}, "spec": cron},
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": service},
    ]


@dataclass(frozen=True)
class Release:
    """The release `web` in one namespace, managed by one Helm program."""

    program: str
    kubeconfig: Path
    folder: Path

    async def upgrade(self, objects: list[dict]) -> None:
        """Install or upgrade the release to a chart with these objects."""
        chart = self.folder / "chart"
        (chart / "templates").mkdir(parents=True, exist_ok=True)
        (chart / "Chart.yaml").write_text("apiVersion: v2\nname: web\nversion: 1.0.0\n")
        (chart / "templates" / "all.yaml").write_text(as_yaml(*objects))
        await self.run("upgrade", "--install", "web", str(chart))

    async def run(self, *words: str) -> str:
        """Run Helm and return what it printed. Fails the test if Helm fails."""
        env = {"HOME": str(self.folder), "KUBECONFIG": str(self.kubeconfig)}
        process = await asyncio.create_subprocess_exec(
            self.program, *words, env=env, stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.STDOUT
        )
        printed = (await process.communicate())[0].decode()
        assert process.returncode == 0, f"helm {' '.join(words)}\n{printed}"
        return printed


async def find_helm(major: int, kubeconfig: Path, folder: Path) -> Release:
    """Return a release that this major version of Helm manages. Outside CI, skip the test if there is none."""
    for program in filter(None, map(shutil.which, ("helm", f"helm{major}"))):
        release = Release(program, kubeconfig, folder)
        if (await release.run("version", "--short")).startswith(f"v{major}."):
            return release
    assert "CI" not in os.environ, f"CI must install Helm {major}"
    pytest.skip(f"There is no Helm {major} on this machine, as `helm` or `helm{major}`.")
