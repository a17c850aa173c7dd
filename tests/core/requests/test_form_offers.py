"""A change without its arguments offers its form, and a line that is not understood the nearest commands."""

from rigs.bots.chat import Answer, Bot
from rigs.bots.interpreted_lines import read_rows
from rigs.bots.reached_commands import Reach, measure_line

from bot.core.args import AppArgs
from bot.core.command import Action
from bot.core.parsing.usage import list_parameters
from bot.core.reply import COMMAND_FORM
from bot.core.requests.last_apps import LastApps


def list_forms(answer: Answer) -> dict[str, dict[str, str]]:
    return {button.line: dict(button.answers) for button in answer.reply.buttons() if button.form == COMMAND_FORM}


async def say_first(bot: Bot, line: str, by: str = "bob") -> Answer:
    """Say a line with no app in mind."""
    bot.pipeline._interpreter._last_apps = LastApps()
    return await bot.says(line, by=by)


async def test_every_change_that_needs_arguments_offers_its_form(bot: Bot) -> None:
    changes = [
        command
        for command in bot.pipeline._registry
        if isinstance(command, Action) and any(parameter.required for parameter in list_parameters(command.args))
    ]

    missing = [
        command.name for command in changes if command.name not in list_forms(await say_first(bot, command.name))
    ]

    assert any(issubclass(command.args, AppArgs) for command in changes)
    assert missing == []


async def test_form_keeps_what_was_typed(bot: Bot) -> None:
    for line, name, answers in (
        ("scale myapp on prod --dry-run", "scale", {"app": "myapp", "where": "prod", "dry_run": "yes"}),
        ("promote myapp --reason 'a b'", "promote", {"app": "myapp", "reason": "a b"}),
        ("scale nosuch 3", "scale", {"replicas": "3"}),
        ("secret set myapp-secrets", "secret set", {"name": "myapp-secrets"}),
        ("freeze", "freeze", {"where": "dev/shop"}),
        ("freeze --until", "freeze", {}),
        ("autoscale myapp --min --max 5", "autoscale", {"app": "myapp", "max_": "5"}),
        ("deploy myapp --dry-run", "deploy", {"app": "myapp", "where": "dev/shop", "dry_run": "yes"}),
    ):
        assert list_forms(await say_first(bot, line)) == {name: answers}


async def test_nearest_commands_are_filled_with_the_names_of_the_sentence(bot: Bot) -> None:
    for line, name, answers in (
        (
            "customers want mailer 3.0.2 shipped over to production",
            "deploy",
            {"app": "mailer", "version": "3.0.2", "where": "prod"},
        ),
        ("traffic spike, search needs 7 replicas badly", "scale", {"app": "search", "replicas": "7"}),
        ("hands off, lock cart down 2 hours --dry-run", "lock", {"app": "cart", "for_": "2h", "dry_run": "yes"}),
        ("kernel patching means we evict dev-worker-1", "drain", {"node": "dev-worker-1"}),
    ):
        answer = await say_first(bot, line)

        assert list_forms(answer).get(name) == answers, answer.text
        assert len(answer.reply.buttons()) <= 3


async def test_query_that_needs_nothing_more_runs_at_the_tap(bot: Bot) -> None:
    answer = await say_first(bot, "what would be sensible requests for mailer")

    assert "`vpa`: Show what an app should request" in answer.text
    assert "mailer" in (await bot.clicks("vpa mailer", by="bob")).text


async def test_no_command_is_offered_that_the_person_may_not_use_or_did_not_ask_for(bot: Bot) -> None:
    for line, by in (
        ("blorp fizz", "bob"),
        ("secret set", "alice"),
        ("drain", "carol"),
        ("scale", "eve"),
        ("don't restart cart", "bob"),
    ):
        assert (await say_first(bot, line, by)).reply.buttons() == ()
    assert "drain" not in list_forms(await say_first(bot, "kernel patching means we evict dev-worker-1", "carol"))
    assert [button.label for button in (await say_first(bot, "scale myapp 5 6")).reply.buttons()] == ["scale myapp…"]


async def test_button_of_a_form_runs_nothing_by_itself(bot: Bot) -> None:
    await say_first(bot, "freeze")

    assert "opens a form, so I ran nothing" in (await bot.clicks("freeze…", by="bob")).text


async def test_value_that_may_be_a_secret_fills_no_form(bot: Bot) -> None:
    for line in ("config set nosuch env[0].value=canary", "pls set DB_PASSWORD=canary-1234 somehow"):
        assert "canary" not in repr((await say_first(bot, line)).reply.buttons())


async def test_most_loose_sentences_are_two_taps_from_their_command_and_none_makes_a_wrong_change(bot: Bot) -> None:
    reaches = [
        (await measure_line(bot, typed, meant)).reach for typed, meant in list(read_rows("loose_lines.tsv"))[::2]
    ]

    assert Reach.WRONG_CHANGE not in reaches
    assert reaches.count(Reach.MISSED) <= 0.25 * len(reaches)


async def test_nine_in_ten_lines_of_a_new_reader_are_two_taps_from_their_command(bot: Bot) -> None:
    reaches = [(await measure_line(bot, typed, meant)).reach for typed, meant in read_rows("readme_lines.tsv")]

    assert len(reaches) == 100
    assert Reach.WRONG_CHANGE not in reaches
    assert reaches.count(Reach.MISSED) <= 10
