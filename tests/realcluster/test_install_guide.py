"""The commands that `steersman init`, the chart and docs/install.md print, run as printed on two new control planes."""

import asyncio
import json
import os
import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from pathlib import Path

import pytest
from rigs.clusters.real import RealCluster, open_real_cluster, write_login
from rigs.controlplane.credentials import ADMIN
from rigs.controlplane.location import FRESH, SOCKET, ask_rig, locate_cluster
from rigs.oracle.kubectl import KUBECTL
from rigs.programs.helm import needs_helm
from rigs.programs.installed import Shell, install_wheel, list_guide_blocks
from rigs.programs.local_pod import unpack_pod
from rigs.slack.channel import ChannelView
from rigs.slack.rig import SlackRig
from rigs.slack.scopes import MANIFEST
from rigs.slack.workspace import ALICE, APP_TOKEN, BOB, BOT_TOKEN, CAROL, DEVELOPERS, SHOP

pytestmark = [pytest.mark.real, pytest.mark.slow, pytest.mark.timeout(600), needs_helm]

DEV_CONTEXT = "arn:aws:eks:eu-west-1:123456789012:cluster/dev"
ANSWERS = [
    *("all", "", ""),  # the clusters, and what each is for
    *(ALICE.email, ""),
    *(BOB.email, "", "admin"),
    *(DEVELOPERS.id, "developers", "", ""),
    "",  # the approvers: both admins
    *(f"https://acme.slack.com/archives/{SHOP.id}", "", "shop"),
    *("", "registry.example.com/steersman"),
]


@asynccontextmanager
async def open_fresh_cluster(name: str, folder: Path) -> AsyncIterator[RealCluster]:
    async with open_real_cluster(f"{FRESH}{name}", folder) as cluster:
        try:
            await cluster.seed_myapp()
            yield cluster
        finally:
            await ask_rig(os.environ[SOCKET], "stop", cluster.at.cluster)


@dataclass
class Engineer:
    """Pastes commands into a shell. `docker` is left out, and what would run in the pod runs as a local process."""

    shell: Shell
    home: RealCluster
    pod_root: Path

    async def pastes(self, *blocks: str) -> str:
        printed = ""
        for line in "\n".join(blocks).splitlines():
            if " exec deployment/steersman -- " in line:
                await self.shell.run(line.partition(" exec ")[0].replace("kubectl", "kubectl get deployment/steersman"))
                pod = await unpack_pod(self.home, self.pod_root, self.shell.variables["PATH"])
                printed += await pod.shell.run(line.partition(" -- ")[2])
            elif line == "steersman run":
                async with self.shell.serve(line):
                    pass
            elif line and not line.startswith("docker "):
                printed += await self.shell.run(line)
        return printed


def find_commands(text: str) -> list[str]:
    """The indented lines, but for links."""
    return re.findall(r"^ {3,}((?:cd|kubectl|helm|docker|steersman) .+)$", text, re.MULTILINE)


async def test_printed_commands_lead_to_a_deploy_that_a_second_person_approves(slack: SlackRig, tmp_path: Path) -> None:
    slack.installation.scopes = MANIFEST  # the app was made with the printed link
    starting = (locate_cluster(os.environ[SOCKET], f"{FRESH}{name}") for name in ("dev", "prod"))
    programs, *_ = await asyncio.gather(asyncio.to_thread(install_wheel, tmp_path / "installed"), *starting)
    async with open_fresh_cluster("dev", tmp_path) as dev, open_fresh_cluster("prod", tmp_path) as prod:
        contexts = [replace(dev.at, cluster=DEV_CONTEXT), replace(prod.at, cluster="prod")]
        variables = {
            "PATH": os.pathsep.join([str(programs), str(Path(KUBECTL).parent), os.environ["PATH"]]),
            "HOME": str(tmp_path),
            "KUBECONFIG": str(write_login(tmp_path / "mine", contexts, ADMIN, "default")),
            "STEERSMAN_SLACK_API_URL": slack.api_url,
            "STEERSMAN_HEALTH_PORT": "0",
        }
        shell, room = Shell(tmp_path, variables), ChannelView(slack)
        engineer = Engineer(shell, prod, tmp_path / "pod")
        assert (await shell.run("steersman chart")).startswith(str(tmp_path / "installed"))

        start, login = list_guide_blocks("Write the files")
        init, change_folder = start.splitlines()
        steps = await shell.run(init, "\n".join([*ANSWERS, ""]))
        await shell.run(change_folder)
        settings = shell.folder / ".env"  # the only edit by hand
        settings.write_text(
            settings.read_text()
            .replace("BOT_TOKEN=", f"BOT_TOKEN={BOT_TOKEN}")
            .replace("APP_TOKEN=", f"APP_TOKEN={APP_TOKEN}")
        )
        printed = await engineer.pastes(*find_commands(steps))
        assert printed.count("Everything is in order.") == 2  # on this machine, and in the pod
        *apply_rights, _doctor = find_commands(printed.partition("NOTES:")[2])
        assert len(apply_rights) == 2
        await engineer.pastes(*apply_rights)

        # The guide has the same commands for `prod`. They also work a second time.
        assert set(f"{login}{list_guide_blocks('On your machine')[0]}".splitlines()) <= set(find_commands(steps))
        assert set("".join(list_guide_blocks("With Helm")).splitlines()) <= set(find_commands(steps))
        await engineer.pastes(login, *list_guide_blocks("Change the policy"))

        pod = await unpack_pod(prod, engineer.pod_root, variables["PATH"])
        async with pod.shell.serve(pod.command):
            await room.types("status myapp", CAROL.id)
            await room.sees("dev/shop", "myapp")
            await room.types("deploy myapp v2 to prod", CAROL.id)  # only her user group is in the policy
            card = await room.sees("Deploy myapp v2 needs approval")
            assert await fetch_version(prod) == "v1"
            await room.presses("Approve", BOB.id, card.ts)
            await room.sees("myapp v2 rolled out", "approved by @bob")
        assert (await fetch_version(dev), await fetch_version(prod)) == ("v1", "v2")

        await switch_to_cloud_identity(engineer)


async def fetch_version(cluster: RealCluster) -> str:
    (myapp,) = await cluster.api.list("deployments.apps", "shop")
    return myapp["spec"]["template"]["spec"]["containers"][0]["image"].rpartition(":")[2]


async def switch_to_cloud_identity(engineer: Engineer) -> None:
    """Follow the guide, with a script as the plugin. It prints the token of `alice`, who has no rights here."""
    heading = "A second cluster by cloud identity"
    with (engineer.shell.folder / "values.yaml").open("a") as values:
        values.write(list_guide_blocks(heading, "yaml")[0])
    status = {"token": engineer.home.at.tokens["alice"]}
    credential = {"apiVersion": "client.authentication.k8s.io/v1beta1", "kind": "ExecCredential", "status": status}
    plugin = engineer.pod_root / "plugins" / "argocd-k8s-auth"
    plugin.parent.mkdir()
    plugin.write_text(f"#!/bin/sh\ntest \"$*\" = 'aws --cluster-name prod' && echo '{json.dumps(credential)}'\n")
    plugin.chmod(0o755)

    commands = list_guide_blocks(heading)[0].replace("steersman-bot", "alice")
    printed = await engineer.pastes(commands, *list_guide_blocks("With Helm"))

    assert "Everything is in order." in printed
    accounts = {
        account["metadata"]["name"]: account for account in await engineer.home.api.list("serviceaccounts", "steersman")
    }
    assert "eks.amazonaws.com/role-arn" in accounts["steersman-pod"]["metadata"]["annotations"]
