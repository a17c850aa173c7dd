"""`config edit`: a file's text in a form, and what comes back as one change."""

import pytest
from rigs.bots.chat import Bot, get_labels
from rigs.clusters.config_maps import create_config_map, read_data, read_restart_time

FLAGS = "feature.new-ui=true\nfeature.beta-api=true"
SECRETS = "\ufeffmode=on\r\ndb.password=hunter2\r\nurl=postgres://me:hunter2@db/x\r\n"  # pragma: allowlist secret


async def open_form(bot: Bot, line: str, label: str) -> str:
    """Ask for a form; what it shows."""
    await bot.says(line)
    draft = bot.button(label).draft
    assert draft is not None
    return draft.text


async def test_an_edited_file_is_saved_restarts_what_reads_it_and_can_be_undone(demo) -> None:
    bot, world = demo
    before = read_data(world)

    form_text = await open_form(bot, "config edit myapp", "Edit feature-flags.properties")
    saved = await bot.clicks("Edit feature-flags.properties", filled=FLAGS)

    assert form_text == "feature.new-ui=true\nfeature.beta-api=false"
    assert "- feature.beta-api=false\n+ feature.beta-api=true" in saved.all_text
    assert "myapp restarted with the edited feature-flags.properties" in saved.text
    assert read_data(world) == {**before, "feature-flags.properties": f"{FLAGS}\n"}
    await bot.clicks("Undo")
    assert read_data(world) == before


async def test_a_property_opens_the_file_that_it_is_in(demo) -> None:
    bot, _ = demo
    asked = await bot.says("config edit myapp server.port")

    assert get_labels(asked.reply.buttons()) == ["Edit application.properties"]


async def test_secrets_are_not_shown_and_stay_as_they_are(demo) -> None:
    bot, world = demo
    create_config_map(world, "old", {"app.properties": SECRETS})

    form_text = await open_form(bot, "config edit old", "Edit app.properties")
    saved = await bot.clicks("Edit app.properties", filled=form_text.replace("mode=on", "mode=off"))

    assert form_text == "mode=on\ndb.password=***1\nurl=postgres://me:***2@db/x"
    assert "hunter2" not in saved.all_text
    assert read_data(world, "old") == {"app.properties": SECRETS.replace("mode=on", "mode=off")}


@pytest.mark.parametrize(
    ("typed", "says"),
    [
        ("mode=on\ndb.password=***1\nurl=***2", "Line 3 has ***2, which stands for a hidden value."),
        ("mode=on\ndb.password=hunter3", "Line 2 looks like a secret"),
        ("mode=on\nkey=\\u12", "app.properties would not be valid. Line 2:"),
    ],
)
async def test_invalid_text_is_refused_and_changes_nothing(demo, typed: str, says: str) -> None:
    bot, world = demo
    create_config_map(world, "old", {"app.properties": SECRETS})
    await bot.says("config edit old")

    refused = await bot.clicks("Edit app.properties", filled=typed)

    assert says in refused.text
    assert "hunter" not in refused.text
    assert read_data(world, "old") == {"app.properties": SECRETS}


async def test_a_text_that_is_submitted_twice_is_one_change(demo) -> None:
    bot, world = demo
    await bot.says("config edit myapp")
    await bot.clicks("Edit feature-flags.properties", filled=FLAGS)
    first = read_restart_time(world)

    again = await bot.clicks("Edit feature-flags.properties", filled=FLAGS)

    assert "feature-flags.properties in myapp-config already has this text." in again.text
    assert read_restart_time(world) == first


async def test_a_change_of_other_lines_in_between_is_shown_and_joined(demo) -> None:
    bot, world = demo
    await bot.says("config edit myapp")
    await bot.says("config set myapp feature.new-ui=false", by="bob")

    asked = await bot.clicks("Edit feature-flags.properties", filled=FLAGS)
    joined = bot.button("Edit with both changes").draft
    await bot.clicks("Edit with both changes", filled=joined.text)

    assert "was changed while you edited it. Your text is not saved yet." in asked.text
    assert "- feature.new-ui=true\n+ feature.new-ui=false" in asked.text
    assert "- feature.beta-api=false\n+ feature.beta-api=true" in asked.text
    assert read_data(world)["feature-flags.properties"] == "feature.new-ui=false\nfeature.beta-api=true\n"


async def test_a_change_of_the_same_lines_in_between_leaves_the_choice(demo) -> None:
    bot, world = demo
    await bot.says("config edit myapp")
    await bot.says("config set myapp feature.beta-api=maybe", by="bob")

    asked = await bot.clicks("Edit feature-flags.properties", filled=FLAGS)

    assert "Both change the same lines" in asked.text
    assert bot.button("Edit my text").draft.text == FLAGS
    assert "feature.beta-api=maybe" in bot.button("Edit the present text").draft.text
    assert "feature.beta-api=maybe" in read_data(world)["feature-flags.properties"]


async def test_immutable_config_map_is_edited_in_a_copy(demo) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    store.update("configmaps", {**store.get("configmaps", "shop", "myapp-config"), "immutable": True})
    before = read_data(world)

    asked = await bot.says("config edit myapp feature-flags.properties")
    copied = await bot.clicks("Edit feature-flags.properties in a copy, myapp-config-2", filled=FLAGS)

    assert "myapp-config is immutable" in asked.text
    assert "deploy/myapp reads myapp-config-2" in copied.text
    assert read_data(world, "myapp-config-2") == {**before, "feature-flags.properties": f"{FLAGS}\n"}
    assert read_data(world) == before


async def test_config_map_that_became_immutable_keeps_the_typed_text_for_a_copy(demo) -> None:
    bot, world = demo
    await bot.says("config edit myapp")
    store = world.clusters["dev"].store
    store.update("configmaps", {**store.get("configmaps", "shop", "myapp-config"), "immutable": True})

    await bot.clicks("Edit feature-flags.properties", filled=FLAGS)
    await bot.clicks("Copy it as myapp-config-2")

    assert read_data(world, "myapp-config-2")["feature-flags.properties"] == f"{FLAGS}\n"


async def test_in_production_the_edited_text_waits_for_its_approval(demo) -> None:
    bot, world = demo
    await bot.says("config edit myapp on prod")
    asked = await bot.clicks("Edit feature-flags.properties", filled=FLAGS)
    line = next(record.line for record in await bot.pipeline._ledger.list_pending(5))
    stolen = await bot.says(line, by="bob")
    before = read_data(world, cluster="prod")

    await bot.clicks("Approve", by="bob")

    assert "needs approval" in asked.all_text
    assert "This text is no longer known." in stolen.text
    assert "feature.beta-api=false" in before["feature-flags.properties"]
    assert read_data(world, cluster="prod")["feature-flags.properties"] == f"{FLAGS}\n"
