"""What people who know kubectl type works as it does there, and without secrets."""

import json

from rigs.bots.chat import Bot


async def test_get_takes_several_kinds_and_all(bot: Bot) -> None:
    several = await bot.says("get deploy,svc")
    everything = await bot.says("kubectl get all -n shop")

    assert several.reply.headline == "`deployments` and `services`."
    assert "LoadBalancer" in several.text
    assert everything.reply.headline == "`deployments`, `pods` and `services`."


async def test_an_object_is_written_as_yaml_json_or_its_name(bot: Bot) -> None:
    as_yaml = await bot.says("k get deploy myapp -o yaml")
    as_json = await bot.says("get deploy myapp -o json")
    names = await bot.says("get deploy -o name")

    assert "kind: Deployment" in as_yaml.text
    assert "managedFields" not in as_yaml.text
    assert json.loads(as_json.reply.parts[0].text)["metadata"]["name"] == "myapp"
    assert "deployment.apps/myapp" in names.text


async def test_no_value_of_a_secret_is_written(demo) -> None:
    bot, world = demo
    [secret, *_] = [candidate for candidate in world.clusters["dev"].store.list("secrets") if candidate.get("data")]
    place = f"--cluster dev -n {secret['metadata']['namespace']}"

    answer = await bot.says(f"get secret {secret['metadata']['name']} -o yaml {place}", by="bob")

    assert not any(value in answer.text for value in secret["data"].values())


async def test_more_replicas_are_counted_from_those_that_there_are(demo) -> None:
    bot, world = demo

    answer = await bot.says("scale myapp +2")

    assert "Scale myapp from 3 to 5" in answer.all_text
    assert world.clusters["dev"].store.get("deployments.apps", "shop", "myapp")["spec"]["replicas"] == 5


async def test_unsupported_command_names_an_alternative(bot: Bot) -> None:
    answer = await bot.says("kubectl exec -it deploy/myapp -- sh")

    assert answer.reply.headline == "I do not open a shell in a pod."
    assert [button.line for button in answer.reply.buttons()] == ["logs myapp"]


async def test_freeze_lasts_for_the_given_duration(bot: Bot) -> None:
    frozen = await bot.says("freeze in shop --for 2h --reason sale")
    unclear = await bot.says("freeze in shop")

    assert "is frozen" in frozen.all_text
    assert "needs `--until` or `--for`" in unclear.text


async def test_a_drain_and_an_apply_are_understood_with_the_options_of_kubectl(bot: Bot) -> None:
    drain = await bot.says("kubectl drain node/dev-worker-1 --ignore-daemonsets --delete-emptydir-data")
    apply = await bot.says("kubectl apply --server-side -f app.yaml")

    assert drain.reply.headline == "Drain dev-worker-1"
    assert apply.reply.headline == "Send the YAML to apply."


async def test_a_field_selector_narrows_a_list(bot: Bot) -> None:
    answer = await bot.says("kubectl get pods --field-selector spec.nodeName=dev-worker-1 -o wide")

    assert "pods with spec.nodeName=dev-worker-1" in answer.text
    assert "dev-worker-2" not in answer.text
