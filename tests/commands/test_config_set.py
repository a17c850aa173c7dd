"""`config set`, `unset` and `undo`: one change with the restart that it needs, and its exact way back."""

import pytest
from rigs.bots.chat import get_labels
from rigs.clusters.config_maps import create_config_map, read_data, read_restart_time


async def test_a_property_changes_in_its_file_and_what_reads_it_restarts(demo) -> None:
    bot, world = demo
    before = read_data(world)

    changed = await bot.says("config set myapp feature.beta-api=true")

    assert "myapp restarted with feature.beta-api=true" in changed.text
    assert read_restart_time(world)
    flags = "feature.new-ui=true\nfeature.beta-api=true\n"
    assert read_data(world) == {**before, "feature-flags.properties": flags}


@pytest.mark.parametrize("undo", ["click", "config undo myapp", "config undo myapp-config", "undo myapp"])
async def test_every_undo_takes_back_the_text_and_restarts_again(demo, undo: str) -> None:
    bot, world = demo
    before = read_data(world)
    await bot.says("config set myapp feature.beta-api=true server.port=9090")
    first = read_restart_time(world)

    undone = await (bot.clicks("Undo") if undo == "click" else bot.says(undo))

    assert "myapp restarted with the settings from before @alice's change" in undone.text
    assert read_data(world) == before
    assert read_restart_time(world) >= first


async def test_an_undo_is_not_repeated_and_can_be_taken_back(demo) -> None:
    bot, world = demo
    await bot.says("config set myapp feature.beta-api=true")
    await bot.says("config undo myapp")

    assert "Already undone by @alice" in (await bot.says("config undo myapp")).text
    await bot.clicks("Bring it back")

    assert "feature.beta-api=true" in read_data(world)["feature-flags.properties"]


async def test_change_without_a_restart_keeps_the_pods_and_says_so(demo) -> None:
    bot, world = demo
    changed = await bot.says("config set myapp feature.beta-api=true --no-restart")

    assert "Its running pods keep the values that they have until `/k8s restart deploy/myapp`." in changed.text
    assert read_restart_time(world) == ""
    await bot.says("undo myapp")
    assert "feature.beta-api=false" in read_data(world)["feature-flags.properties"]


async def test_a_new_setting_asks_where_it_belongs(demo) -> None:
    bot, world = demo

    asked = await bot.says("config set myapp LOG_LEVEL=debug")
    assert get_labels(asked.reply.buttons()) == [
        "Add it to application.properties",
        "Add it to feature-flags.properties",
        "Add it as a key of myapp-config",
    ]
    await bot.clicks("Add it as a key of myapp-config")

    assert read_data(world)["LOG_LEVEL"] == "debug"
    await bot.says("config unset myapp LOG_LEVEL")
    assert "LOG_LEVEL" not in read_data(world)


async def test_a_setting_in_several_places_is_chosen_by_a_button(demo) -> None:
    bot, world = demo
    create_config_map(world, "two", {"a.properties": "mode=on\n", "b.yaml": "mode: on\n---\nmode: off\n"})

    asked = await bot.says("config set two mode=auto")
    assert get_labels(asked.reply.buttons()) == [
        "a.properties of two", "b.yaml (document 1) of two", "b.yaml (document 2) of two",
    ]  # fmt: skip
    await bot.clicks("b.yaml (document 2) of two")

    assert read_data(world, "two") == {"a.properties": "mode=on\n", "b.yaml": "mode: on\n---\nmode: auto\n"}


@pytest.mark.parametrize(
    ("line", "says"),
    [
        ("config set myapp DB_PASSWORD=hunter2", "DB_PASSWORD looks like a secret"),
        (
            "config set myapp server.url=postgres://me:hunter2@db",  # pragma: allowlist secret
            "server.url looks like a secret",
        ),
        ("config set myapp feature.beta-api", "`feature.beta-api` sets nothing."),
        ("config set myapp feature.beta-api=false", "already has feature.beta-api=false"),
        ("config set myapp feature.beta-ap=true", "Did you mean `feature.beta-api`? Or is it new?"),
        ("config set myapp nginx.conf=off", "`nginx.conf` is a file of 3 lines"),
        ("config unset myapp feature.nope", "`myapp-config` has no `feature.nope`."),
        ("config set fixed MODE=loud", "fixed is immutable"),
        ("config undo myapp", "I have not changed `myapp-config`, so there is nothing to undo."),
    ],
)
async def test_invalid_setting_is_refused_and_changes_nothing(demo, line: str, says: str) -> None:
    bot, world = demo
    create_config_map(world, "fixed", {"MODE": "quiet"}, immutable=True)
    before = read_data(world), read_data(world, "fixed"), read_restart_time(world)

    answer = await bot.says(line)

    assert says in answer.text
    assert "hunter2" not in answer.text
    assert (read_data(world), read_data(world, "fixed"), read_restart_time(world)) == before


async def test_an_undo_stops_where_others_changed_the_same_line_and_shows_both(demo) -> None:
    bot, world = demo
    await bot.says("config set myapp feature.beta-api=true")
    await bot.says("config set myapp feature.beta-api=maybe", by="bob")
    await bot.says("config undo myapp", by="bob")
    await bot.says("config set myapp feature.beta-api=maybe", by="bob")

    change = next(reply for reply in bot.recorder.replies for button in reply.buttons() if button.label == "Undo")
    line = next(button.line for button in change.buttons() if button.label == "Undo")
    refused = await bot.says(line)

    assert "It was `feature.beta-api=true`, and is `feature.beta-api=maybe` now." in refused.text
    assert "feature.beta-api=maybe" in read_data(world)["feature-flags.properties"]


async def test_a_removed_secret_is_neither_shown_nor_stored_and_has_no_undo(demo) -> None:
    bot, world = demo
    create_config_map(
        world,
        "old",
        {
            "app.properties": "mode=on\ndb.password=hunter2-file\n",
            "DB_PASSWORD": "hunter2-key",  # pragma: allowlist secret
        },
    )

    answers = [await bot.says(f"config unset old {name}") for name in ("db.password", "DB_PASSWORD")]

    for answer in answers:
        assert "There will be no undo" in answer.all_text
        assert "Undo" not in get_labels(answer.reply.buttons())
        assert "hunter2" not in answer.all_text
    assert read_data(world, "old") == {"app.properties": "mode=on\n"}


async def test_a_key_that_new_pods_need_is_not_removed_without_a_warning(demo) -> None:
    bot, world = demo
    create_config_map(world, "modes", {"MODE": "quiet"})
    store = world.clusters["dev"].store
    source = {"name": "MODE", "valueFrom": {"configMapKeyRef": {"name": "modes", "key": "MODE"}}}
    deployment = store.get("deployments.apps", "shop", "myapp")
    deployment["spec"]["template"]["spec"]["containers"][0]["env"].append(source)
    store.update("deployments.apps", deployment)

    asked = await bot.says("config unset modes MODE")

    assert "deploy/myapp names the key `MODE`: its new pods will not start without it." in asked.text
    assert read_data(world, "modes") == {"MODE": "quiet"}


async def test_immutable_config_map_is_copied_and_its_workloads_read_the_copy(demo) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    store.update("configmaps", {**store.get("configmaps", "shop", "myapp-config"), "immutable": True})
    before = read_data(world)

    asked = await bot.says("config set myapp feature.beta-api=true")
    copied = await bot.clicks("Copy it as myapp-config-2")

    assert "myapp-config is immutable" in asked.text
    assert "deploy/myapp reads myapp-config-2" in copied.text
    assert "feature.beta-api=true" in read_data(world, "myapp-config-2")["feature-flags.properties"]
    assert read_data(world) == before
    assert "`true`" in (await bot.says("config get myapp feature.beta-api")).text
    spec = store.get("deployments.apps", "shop", "myapp")["spec"]["template"]["spec"]
    assert "'myapp-config'" not in str(spec)
    assert "'myapp-secrets'" in str(spec)

    await bot.clicks("Undo")
    assert "`false`" in (await bot.says("config get myapp feature.beta-api")).text
