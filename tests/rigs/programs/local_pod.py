"""The chart's pod without a container engine: its volumes as folders, and its command as a local process."""

import base64
import json
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from rigs.clusters.real import RealCluster
from rigs.controlplane.api import Json, build_path
from rigs.programs.helm import REPOSITORY
from rigs.programs.installed import Shell

_DOCKERFILE: Final = (REPOSITORY / "deploy" / "Dockerfile").read_text().rpartition("\nFROM ")[2]


@dataclass(frozen=True)
class LocalPod:
    """A shell inside the container, and the line that the container starts."""

    shell: Shell
    command: str


async def unpack_pod(cluster: RealCluster, root: Path, path: str) -> LocalPod:
    """Lay out the Deployment `steersman` under `root`, from the objects on the cluster. `path` is its PATH.

    Mount paths move below `root`, also where a variable or a mounted file names them. It listens on loopback only.
    """
    pod = (await _fetch(cluster, "deployments.apps", "steersman"))["spec"]["template"]["spec"]
    (container,) = pod["containers"]
    mounts = {mount["name"]: mount["mountPath"] for mount in container["volumeMounts"]}
    mounted = re.compile(rf"(?<![\w+.-])({'|'.join(mounts.values())})(?=/|$)")

    def relocate(text: str) -> str:
        return mounted.sub(lambda match: f"{root}{match[1]}", text)

    for volume in pod["volumes"]:
        folder = Path(relocate(mounts[volume["name"]]))
        folder.mkdir(parents=True, exist_ok=True)  # noqa: ASYNC240
        for name, text in (await _fetch_files(cluster, volume)).items():
            (folder / name).write_text(relocate(text))
    variables = dict(pair.split("=", 1) for line in _list_instructions("ENV") for pair in line.split())
    variables |= {variable["name"]: variable["value"] for variable in container["env"]}
    local = {"PATH": path, "STEERSMAN_LISTEN_HOST": "127.0.0.1", "STEERSMAN_HEALTH_PORT": "0"}
    entrypoint, arguments = (json.loads(_list_instructions(word)[-1]) for word in ("ENTRYPOINT", "CMD"))
    return LocalPod(
        Shell(
            Path(relocate(_list_instructions("WORKDIR")[-1])),
            {name: relocate(value) for name, value in variables.items()} | local,
        ),
        " ".join([*container.get("command", entrypoint), *container.get("args", arguments)]),
    )


def _list_instructions(word: str) -> list[str]:
    return re.findall(rf"^{word} (.+)$", _DOCKERFILE, re.MULTILINE)


async def _fetch(cluster: RealCluster, resource: str, name: str) -> Json:
    return await cluster.api.ask("GET", f"{build_path(resource, 'steersman')}/{name}")


async def _fetch_files(cluster: RealCluster, volume: Json) -> dict[str, str]:
    match volume:
        case {"configMap": {"name": name}}:
            return (await _fetch(cluster, "configmaps", name))["data"]
        case {"projected": {"sources": [{"secret": {"name": name}}]}}:
            data = (await _fetch(cluster, "secrets", name))["data"]
            return {key: base64.b64decode(value).decode() for key, value in data.items()}
        case _:
            return {}
