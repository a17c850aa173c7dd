"""After any change from the chat and after its undo, the next run of Helm or `kubectl apply` works and has its way."""

import pytest
from rigs.bots.chat import as_yaml
from rigs.clusters.real import eventually
from rigs.programs.guest_chart import find_helm, make_objects

pytestmark = [pytest.mark.real, pytest.mark.timeout(300)]

CHANGES = (
    "restart web",  # not after `config set`, which restarts too: a second restart within a second is refused
    "deploy web v2",
    "scale web 3",
    "env set web COLOR=blue NEW=1",
    "env unset web OLD",
    "resources web cpu=200m",
    "config set web LEVEL=debug",
    "job suspend tidy",
    "rollout pause web",
)
UNDONE = (
    ("deploy web v5", "undo web"),
    ("scale web 3", "Undo"),
    ("config set web LEVEL=trace", "config undo web"),
    ("deploy web v-bad", "Undo"),
    ("deploy web v6", "rollout undo web"),
)
FIRST = {"tag": "v1", "replicas": 2, "level": "info", "color": "red", "cpu": "100m"}
SECOND = {"tag": "v3", "replicas": 1, "level": "warn", "color": "green", "cpu": "150m"}
THIRD = {"tag": "v4", "replicas": 2, "level": "error", "color": "gray", "cpu": "50m"}


async def make_change(bot, space, line, *objects):
    if objects:
        answer = await bot.applies(*objects, line=f"{line} -n {space}", by="bob")
    else:
        answer = await (bot.clicks(line, by="bob") if line == "Undo" else bot.says(f"{line} -n {space}", by="bob"))
    for label in ("Overwrite", "Confirm"):
        if any(button.label == label for button in answer.reply.buttons()):
            answer = await bot.clicks(label, by="bob")
    assert answer.text.startswith("[good]") or "v-bad" in line, answer.text
    assert "conflict" not in answer.text
    return answer


async def read_values(dev, space) -> dict:
    """Wait for the rollout, and return what the app has of the owner's values."""

    async def is_rolled_out() -> bool:
        web = await dev.api.get("deployments.apps", space, "web")
        counts = {web["status"].get(name) for name in ("replicas", "updatedReplicas", "availableReplicas")}
        return web["status"].get("observedGeneration") == web["metadata"]["generation"] and counts == {
            web["spec"]["replicas"]
        }

    await eventually(is_rolled_out, within=60)
    spec = (await dev.api.get("deployments.apps", space, "web"))["spec"]
    [container] = spec["template"]["spec"]["containers"]
    variables = {variable["name"]: variable["value"] for variable in container["env"]}
    assert variables["OLD"] == "yes"
    assert not (await dev.api.get("cronjobs.batch", space, "tidy"))["spec"]["suspend"]
    return {
        "tag": container["image"].partition(":")[2],
        "replicas": spec["replicas"],
        "level": (await dev.api.get("configmaps", space, "web"))["data"]["LEVEL"],
        "color": variables["COLOR"],
        "cpu": container["resources"]["requests"]["cpu"],
    }


async def change_between_runs(dev, bot, space, run_owner) -> list[str]:
    """Let the owner run three times with changes and undos in between, and return the replies to the changes."""
    await run_owner(make_objects(**FIRST))
    await read_values(dev, space)
    replies = [(await make_change(bot, space, line)).text for line in CHANGES]
    await run_owner(make_objects(**SECOND))
    assert await read_values(dev, space) == SECOND

    for line, undo in UNDONE:
        await make_change(bot, space, line)
        await make_change(bot, space, undo)
    await make_change(bot, space, "apply", *make_objects(**{**SECOND, "color": "pink", "level": "all"})[:2])
    await make_change(bot, space, "delete svc/web")
    await run_owner(make_objects(**THIRD))
    assert await read_values(dev, space) == THIRD
    assert await dev.api.get("services", space, "web")
    return replies


@pytest.mark.parametrize("major", [4, 3])
async def test_helm_upgrades_and_rolls_back_after_every_kind_of_change(dev, bot, tmp_path, major) -> None:
    space = await dev.namespace()
    release = await find_helm(major, dev.kubeconfig("admin", space), tmp_path)

    replies = await change_between_runs(dev, bot, space, release.upgrade)
    await make_change(bot, space, "deploy web v7")
    await make_change(bot, space, "scale web 3")
    await release.run("rollback", "web", "2")

    assert await read_values(dev, space) == SECOND
    assert [reply.count("Helm (`web`) owns") for reply in replies] == [1] * len(CHANGES)
    await dev.api.clear(space)


@pytest.mark.parametrize("options", ["--server-side", ""])
async def test_kubectl_applies_after_every_kind_of_change(dev, bot, options) -> None:
    space = await dev.namespace()
    kubectl = dev.kubectl(namespace=space)

    async def apply(objects):
        await kubectl.run(f"apply {options} -f -", text=as_yaml(*objects))

    replies = await change_between_runs(dev, bot, space, apply)

    assert "was made by `kubectl apply`: the next apply may revert this" in replies[CHANGES.index("deploy web v2")]
    await dev.api.clear(space)


async def test_helm_removes_and_replaces_fields_that_the_bot_has_changed(dev, bot, tmp_path) -> None:
    space = await dev.namespace()
    release = await find_helm(4, dev.kubeconfig("admin", space), tmp_path)
    await release.upgrade(make_objects())
    await read_values(dev, space)
    for line in ("env set web COLOR=blue", "Undo", "config set web LEVEL=debug"):
        await make_change(bot, space, line)
    config_map, web, *rest = make_objects()
    source = {"name": "COLOR", "valueFrom": {"configMapKeyRef": {"name": "web", "key": "COLOR"}}}
    web["spec"]["template"]["spec"]["containers"][0]["env"] = [source]

    await release.upgrade([{**config_map, "data": {"COLOR": "red"}}, web, *rest])

    [container] = (await dev.api.get("deployments.apps", space, "web"))["spec"]["template"]["spec"]["containers"]
    assert container["env"] == [source]
    assert (await dev.api.get("configmaps", space, "web"))["data"] == {"COLOR": "red"}
    await dev.api.clear(space)


@pytest.mark.parametrize("major", [4, 3])
async def test_reply_warns_that_helm_will_fail_after_an_undo_restores_another_probe(dev, bot, tmp_path, major) -> None:
    space = await dev.namespace()
    release = await find_helm(major, dev.kubeconfig("admin", space), tmp_path)
    for tag, handler in (("v1", "tcpSocket"), ("v2", "httpGet")):
        objects = make_objects(tag=tag)
        objects[1]["spec"]["template"]["spec"]["containers"][0]["readinessProbe"] = {handler: {"port": 80}}
        await release.upgrade(objects)
        await read_values(dev, space)

    undone = await make_change(bot, space, "rollout undo web")
    with pytest.raises(AssertionError, match="more than 1 handler"):
        await release.upgrade(objects)
    cured = await make_change(bot, space, "rollout undo web")
    await release.upgrade(objects)

    assert "The next run of Helm fails unless its source has `tcpSocket` too, in place of `httpGet`" in undone.text
    assert "fails" not in cured.text
    await dev.api.clear(space)
