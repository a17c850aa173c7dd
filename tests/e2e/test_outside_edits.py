"""`why` and `changes` name the fields that another tool changed, not all that it manages."""

import pytest
from rigs.bots.whole_bot import make_deployment, run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually
from rigs.controlplane.api import login

from bot.demo.access import MASTERS
from bot.demo.clusters import ADMIN


@pytest.mark.parametrize("line", ["why web", "changes web"])
async def test_upgrade_is_described_by_the_fields_it_changed(line):
    async with run_small_world() as world, run_whole_bot(world) as whole_bot:
        dev, web = world.clusters["dev"], make_deployment("web", 1)
        containers = web["spec"]["template"]["spec"]["containers"]
        containers.append({"name": "proxy", "image": "proxy:v1"})
        path = "/apis/apps/v1/namespaces/shop/deployments"
        async with login(dev.url, dev.ca_pem, dev.issue_token(ADMIN, (MASTERS,))) as api:
            await api.ask("POST", f"{path}?fieldManager=helm", web)
            await eventually(lambda: len(dev.store.list("replicasets.apps")) == 1)
            containers[0]["image"] = "web:v2"
            await api.ask("PUT", f"{path}/web?fieldManager=helm", web)
            await eventually(lambda: len(dev.store.list("replicasets.apps")) == 2)

        answer = await whole_bot.bot.says(line)

    assert "changed image of web (revision 2)" in answer.text
    assert "image of proxy" not in answer.text
