"""Only an order changes anything: a question, a quotation, a condition or a time gets a button or a true refusal."""

import pytest
from rigs.bots.chat import Answer, Bot
from rigs.bots.interpreted_lines import interpret_line

from bot.core.command import Query

KINDS = ("deployments.apps", "statefulsets.apps", "configmaps", "cronjobs.batch", "jobs.batch", "nodes")


def read_objects(world) -> list[object]:
    return [
        (manifest["metadata"]["name"], manifest.get("spec"), manifest.get("data"))
        for cluster in world.clusters.values()
        for kind in KINDS
        for manifest in cluster.store.list(kind)
    ]


def read_deployment(world, name: str):
    return next(
        manifest
        for manifest in world.clusters["dev"].store.list("deployments.apps")
        if manifest["metadata"]["name"] == name
    )


def read_container(world, name: str):
    return read_deployment(world, name)["spec"]["template"]["spec"]["containers"][0]


def list_changes(bot: Bot, answer: Answer) -> list[str]:
    """Return the lines of the buttons that would change something. One that opens a form changes nothing yet."""
    command_parser = bot.pipeline._interpreter.parser
    lines = [button.line for button in answer.reply.buttons() if not button.form]
    return [line for line in lines if not isinstance(command_parser.parse(line).command, Query)]


async def test_questions_and_quotations_get_a_button_with_the_exact_line(demo) -> None:
    bot, world = demo
    before = read_objects(world)

    for typed, kind, line in (
        ("restart myapp?", "question", "rollout restart myapp"),
        ("restart myapp ?!", "question", "rollout restart myapp"),
        ("restart myapp? thanks", "question", "rollout restart myapp"),
        ("`restart myapp?`", "question", "rollout restart myapp"),
        ("restart myapp :question:", "question", "rollout restart myapp"),
        ("can we restart myapp", "question", "rollout restart myapp"),
        ("deploy myapp v3 ok?", "question", "deploy myapp v3"),
        ('env set myapp A="b"?', "question", "env set myapp A=b"),
        ("> scale search to 1", "quotation", "scale search 1"),
        ("&gt; /k8s scale search 1", "quotation", "scale search 1"),
        ("&gt;&gt;&gt;deploy mailer latest", "quotation", "deploy mailer latest"),
        ("\u201crestart myapp\u201d", "quotation", "rollout restart myapp"),
    ):
        answer = await bot.says(typed)

        assert answer.reply.headline == f"This is a {kind}, so I changed nothing.", typed
        assert list_changes(bot, answer) == [f"{line} --cluster dev -n shop"]
    assert read_objects(world) == before


async def test_questions_quotations_and_conditions_run_no_example_of_any_change(demo) -> None:
    bot, world = demo
    before = read_objects(world)
    examples = [command.examples[0] for command in bot.pipeline._registry if not isinstance(command, Query)]
    forms = ("{}?", "&gt; {}", "{} tomorrow", "{} if it is down", "{} in 10 minutes")

    for typed in (form.format(line) for line in examples for form in forms if line != "resources myapp"):
        await bot.says(typed, by="bob")

        assert read_objects(world) == before, typed
    assert await bot.pipeline._ledger.list_pending(10) == ()
    assert [reply.headline for reply in bot.recorder.replies if reply.tone == "good"] == []


async def test_question_runs_when_its_button_is_pressed(demo) -> None:
    bot, world = demo

    [button] = (await bot.says("scale search to 4?")).reply.buttons()
    await bot.presses(button.id)

    assert read_deployment(world, "search")["spec"]["replicas"] == 4


async def test_question_about_an_unknown_app_gets_no_button_for_it(bot: Bot) -> None:
    answer = await bot.says("restart nosuch?")

    assert "There is no app `nosuch`" in answer.text
    assert list_changes(bot, answer) == []


async def test_question_asks_no_approver_and_decides_nothing(bot: Bot) -> None:
    await bot.says("deploy myapp v2 to prod?")
    assert not await bot.pipeline._ledger.list_pending(10)
    await bot.says("deploy myapp v2 to prod")
    [waiting] = await bot.pipeline._ledger.list_pending(10)

    for typed, by in (("approve {}?", "bob"), ("&gt; deny {}", "bob"), ("cancel {} ?", "alice")):
        answer = await bot.says(typed.format(waiting.id), by=by)

        assert [line.split()[1] for line in list_changes(bot, answer)] == [waiting.id]
    assert list(await bot.pipeline._ledger.list_pending(10)) == [waiting]


async def test_question_marks_inside_values_are_text(demo) -> None:
    bot, world = demo

    await bot.says('env set search Q="why? &gt; x?" URL=http://a/?b --reason "why not?"')

    variables = {variable["name"]: variable.get("value") for variable in read_container(world, "search")["env"]}
    assert (variables["Q"], variables["URL"]) == ("why? > x?", "http://a/?b")


async def test_question_mark_after_an_unquoted_value_offers_both_meanings(bot: Bot) -> None:
    answer = await bot.says("env set search LEVEL=debug?")

    assert [line.partition(" --")[0] for line in list_changes(bot, answer)] == [
        "env set search LEVEL=debug",
        'env set search "LEVEL=debug?"',
    ]


async def test_words_are_not_deployed_as_tags(demo) -> None:
    bot, world = demo
    before = read_objects(world)

    for word in ("tomorrow", "later", "status", "staging", "no", "next-week", "5pm", "17:00", "10m"):
        answer = await bot.says(f"deploy mailer {word}")

        assert f"`{word}`" in answer.reply.headline
    assert read_objects(world) == before


@pytest.mark.parametrize("version", ["latest", "stable", "v-bad", "abc1234", '"canary"', "registry.example.com/x"])
async def test_versions_that_are_evident_need_no_button(bot: Bot, version: str) -> None:
    assert (await interpret_line(bot, f"deploy mailer {version}")).startswith("deploy mailer ")


async def test_word_as_tag_is_deployed_by_its_button_and_then_known(demo) -> None:
    bot, world = demo
    await bot.says("deploy mailer canary")
    await bot.clicks("Deploy the tag canary")
    await bot.says("deploy mailer v9")

    await bot.says("deploy mailer canary")

    assert read_container(world, "mailer")["image"].endswith(":canary")


async def test_word_as_tag_runs_once_it_is_approved(bot: Bot) -> None:
    await bot.says("deploy myapp canary to prod")
    await bot.clicks("Deploy the tag canary")

    await bot.clicks("Approve", by="bob")

    assert any("canary rolled out" in reply.headline for reply in bot.recorder.replies)


async def test_buttons_for_a_change_leave_no_word_unexplained(demo) -> None:
    bot, world = demo
    before = read_objects(world)

    for typed in (
        "scale search x2", "scale search by 2x", "scale search 9 on friday", "turn off autoscaling for myapp",
        "augment search with 1 replica", "stop logging for myapp", "restart the search cache", "restart mailer dry run",
        "undo bob's change to myapp", "drain dev-worker-1 at 5pm", "freeze myapp for 2h", "mute search 2h after lunch",
        "undo my config change on myapp", "kill failing search pods", "if it fails restart search",
    ):  # fmt: skip
        assert list_changes(bot, await bot.says(typed, by="bob")) == [], typed
    assert read_objects(world) == before


async def test_refusals_give_the_true_reason(bot: Bot) -> None:
    for typed, reason in (
        ("restart search in 10 minutes", "a time or a condition such as `in 10 minutes`"),
        ("deploy mailer v2 in an hour", "a time or a condition such as `in an hour`"),
        ("deploy mailer at 5pm", "a time or a condition such as `at 5pm`"),
        ("scale search at 5", "a time or a condition such as `at 5`"),
        ("restart search if it is down", "a time or a condition such as `if it is down`"),
        ("lock myapp for 2h at 5pm", "I did not understand `at 5pm`"),
        ("silence myapp 2h if it fires", "`if it fires` may be a time or a condition"),
        ("restart search, it is down", "I did not understand `is`"),
        ("scale up search", "`scale` needs `<n>`"),
        ("restart the search cache", "I did not understand `cache`"),
        ("scale deploy/mailer --replicas=2 --bogus", "has no option `--bogus`"),
        ("can I scale mailer to 0", "Yes, you may `scale` in dev/shop"),
        ("can I frobnicate mailer", "There is no command `frobnicate`"),
    ):
        assert reason in (await bot.says(typed)).reply.headline, typed


async def test_place_is_not_answered_with_the_last_app(bot: Bot) -> None:
    await bot.says("deploy mailer v9-bad")

    for typed in ("is dev ok", "dev status", "is the cluster ok", "what is wrong with dev", "how is dev/shop"):
        await bot.says("search")

        assert "mailer" in (await bot.says(typed)).text, typed
    await bot.says("search")
    assert "search" in (await bot.says("is it ok in dev")).reply.headline


async def test_undo_of_my_change_is_never_of_anothers(demo) -> None:
    bot, world = demo
    await bot.says("scale search 3", by="bob")

    for typed, line in (("undo my last change", "undo"), ("please revert my change to search", "undo search")):
        await bot.says("search")

        assert (await bot.says(typed)).text == (await bot.says(f"{line} --mine")).text
    assert read_deployment(world, "search")["spec"]["replicas"] == 3


async def test_dry_run_is_read_in_the_spellings_of_kubectl(demo) -> None:
    bot, world = demo
    before = read_objects(world)

    for typed in (
        "scale deploy/mailer --replicas=5 --dry-run=server",
        "kubectl --dry-run=client scale deploy mailer --replicas 5",
        "kubectl --dry-run rollout restart deploy/mailer",
        "k set image deploy/myapp myapp=myapp:v2 --dry-run=server",
        'env set mailer A="b c" \u2014dry-run=server',
        "deploy mailer latest --dry-run=client",
        "cordon dev-worker-1 --dry-run=server",
    ):
        assert (await bot.says(typed, by="bob")).reply.headline.startswith("Dry run: "), typed
    assert read_objects(world) == before


async def test_dry_run_none_makes_the_change_and_a_value_keeps_the_words(demo) -> None:
    bot, world = demo

    await bot.says('env set search ARGS="x --dry-run=server" --dry-run=none')

    assert {"name": "ARGS", "value": "x --dry-run=server"} in read_container(world, "search")["env"]


async def test_dry_run_stays_on_every_button_for_a_change(bot: Bot) -> None:
    for typed in (
        "restart mailr --dry-run", "restart --dry-run=server", "stop mailer --dry-run", "restart mailer --dry-run?",
        "deploy mailer --dry-run", "deploy mailer canary --dry-run", "scale search 1; restart mailer --dry-run",
        "scale cart 2 --dry-run", "restart mailer in prdo --dry-run",
    ):  # fmt: skip
        lines = list_changes(bot, await bot.says(typed))

        assert all("--dry-run" in line for line in lines), typed
        assert lines or typed == "deploy mailer --dry-run", typed


async def test_set_env_with_a_dash_removes_variables(bot: Bot) -> None:
    assert (
        await interpret_line(bot, "set env deploy/search A- b-") == "env unset deploy/search A b --cluster dev -n shop"
    )


async def test_sentence_keeps_a_value_as_it_was_typed(bot: Bot) -> None:
    assert (await interpret_line(bot, "change HEAP=2g for myapp")).startswith("ASK env set myapp HEAP=2g")


async def test_amount_that_kubectl_is_given_twice_is_not_dropped(bot: Bot) -> None:
    interpreted_line = await interpret_line(bot, "set resources deploy/search --requests=cpu=1 --requests=cpu=2")

    assert "cpu=1" in interpreted_line
    assert "cpu=2" in interpreted_line


@pytest.mark.parametrize(("typed", "relative"), [("scale up search 1", 4), ("scale search down to 5", 0)])
async def test_scale_against_its_direction_asks(demo, typed: str, relative: int) -> None:
    bot, world = demo
    await bot.says("scale search 3")

    asked = await bot.says(typed)
    replicas = read_deployment(world, "search")["spec"]["replicas"]
    dry_run_answer = await bot.says(f"{asked.reply.buttons()[0].line} --dry-run")

    assert replicas == 3
    assert f"from 3 to {relative}" in dry_run_answer.text
    assert "search has 4 replicas" in (await bot.says("scale up search to 4")).text


async def test_silence_keeps_its_app_before_further_words(bot: Bot) -> None:
    asked = await bot.says("silence 2h for cart after 18:00")
    silenced = await bot.says("silence 2h for search db migration")

    assert "--app cart" in asked.reply.buttons()[0].line
    assert "No new alerts of deploy/search" in silenced.text


async def test_deploy_asks_about_a_number_with_a_unit(bot: Bot) -> None:
    for word in ("1h30m", "5p.m.", "26th", "2morrow"):
        assert "an image tag?" in (await bot.says(f"deploy mailer {word} --dry-run")).text, word
    for word in ("3fa91c7", "1.2b", "rc1", "2026-12"):
        assert "Dry run" in (await bot.says(f"deploy mailer {word} --dry-run")).text, word


async def test_expand_by_a_thousand_times_asks_about_the_unit(bot: Bot) -> None:
    answer = await bot.says("expand myapp-data 20Ti")

    assert "That is 2,048 times its size." in answer.text
    assert [button.label for button in answer.reply.buttons()] == ["Confirm", "Cancel"]
