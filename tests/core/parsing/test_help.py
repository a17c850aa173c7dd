from dataclasses import replace

import pytest
from rigs.samples.commands import make_sample_registry

import commands
from bot.core.command import CommandRegistry
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.help import DAILY_COMMANDS, GROUPS, build_command_help, build_overview
from bot.core.parsing.usage import format_usage, get_summary, list_parameters
from bot.core.reply import COMMAND_FORM, Bullets, Code, Fields, Note, Reply, Table, Tone


@pytest.fixture(scope="module")
def sample_registry() -> CommandRegistry:
    return make_sample_registry()


@pytest.fixture(scope="module")
def real_registry() -> CommandRegistry:
    return CommandRegistry.of(commands)


def _read_rows(reply: Reply) -> dict[str, str]:
    return {row[0]: row[1] for part in reply.parts if isinstance(part, Table) for row in part.rows}


def _read_lists(reply: Reply) -> dict[str, tuple[str, ...]]:
    return {part.title: part.lines for part in reply.parts if isinstance(part, Bullets)}


def _read_groups(reply: Reply) -> dict[str, list[str]]:
    return {group: names.split(", ") for part in reply.parts if isinstance(part, Fields) for group, names in part.items}


class TestOverview:
    def test_overview_names_every_command_once(self, real_registry: CommandRegistry) -> None:
        names = [name for names in _read_groups(build_overview(real_registry)).values() for name in names]

        assert sorted(names) == [command.name for command in real_registry]

    def test_a_command_declares_its_group_and_a_new_group_comes_last(self, sample_registry: CommandRegistry) -> None:
        groups = {"help": "Access", "label": "Billing"}
        registry = CommandRegistry(
            [replace(command, group=groups.get(command.name, "Release")) for command in sample_registry]
        )

        listed = _read_groups(build_overview(registry))

        assert list(listed) == ["Release", "Access", "Billing"]
        assert listed["Billing"] == ["label"]

    def test_a_command_without_a_group_is_listed_under_other(self, sample_registry: CommandRegistry) -> None:
        assert "nodes" in _read_groups(build_overview(sample_registry))["Other"]

    def test_overview_uses_the_configured_slash_command(self, sample_registry: CommandRegistry) -> None:
        notes = [part.text for part in build_overview(sample_registry, "/ops").parts if isinstance(part, Note)]

        assert any("`/ops help scale`" in note for note in notes)


class TestOneCommand:
    def test_command_help_shows_usage_arguments_options_and_examples(self, sample_registry: CommandRegistry) -> None:
        reply = build_command_help(sample_registry, "scale")

        assert reply.headline == "Change the number of replicas."
        assert reply.parts[0] == Code("/k8s scale <app> <replicas> [--current <n>] [in <place>]")
        assert _read_rows(reply)["replicas"] == "how many"
        assert _read_rows(reply)["--current"] == "refuse unless it is this now"
        assert _read_rows(reply)["--namespace, -n"] == "the namespace"
        assert Code("/k8s scale myapp", "For example") in reply.parts

    def test_command_help_names_the_choices(self, sample_registry: CommandRegistry) -> None:
        assert _read_rows(build_command_help(sample_registry, "top"))["what"] == "of what; one of pods, nodes"

    def test_command_help_names_the_aliases_and_is_found_by_them(self, sample_registry: CommandRegistry) -> None:
        assert build_command_help(sample_registry, "Ship") == build_command_help(sample_registry, "deploy")
        assert Note("Also called `ship`.") in build_command_help(sample_registry, "deploy").parts

    def test_command_help_makes_buttons_of_read_only_examples(self, sample_registry: CommandRegistry) -> None:
        assert [button.line for button in build_command_help(sample_registry, "logs").buttons()] == ["logs myapp"]
        assert [button.form for button in build_command_help(sample_registry, "scale").buttons()] == [COMMAND_FORM]

    def test_help_for_a_first_word_lists_its_subcommands(self, sample_registry: CommandRegistry) -> None:
        reply = build_command_help(sample_registry, "rollout")

        assert {line.split("`")[1] for line in _read_lists(reply)[""]} == {"rollout undo <app>", "rollout status <app>"}

    def test_help_for_an_unknown_word_offers_the_nearest(self, sample_registry: CommandRegistry) -> None:
        reply = build_command_help(sample_registry, "sacle")

        assert (reply.headline, reply.tone) == ("There is no command `sacle`. Did you mean `scale`?", Tone.BAD)
        assert [button.line for button in reply.buttons()] == ["help scale"]

    def test_help_for_a_misspelt_first_word_offers_the_correct_one(self, sample_registry: CommandRegistry) -> None:
        assert [button.line for button in build_command_help(sample_registry, "rolout").buttons()] == ["help rollout"]

    def test_help_for_a_word_without_a_match_offers_the_lists(self, sample_registry: CommandRegistry) -> None:
        assert [button.line for button in build_command_help(sample_registry, "zzz").buttons()] == ["help", "help all"]


class TestRealCommands:
    def test_every_command_belongs_to_a_task(self, real_registry: CommandRegistry) -> None:
        assert [command.name for command in real_registry if command.group not in GROUPS] == []

    def test_no_command_hides_the_page_of_a_task(self, real_registry: CommandRegistry) -> None:
        assert {"all", *map(str.lower, GROUPS)} & {name.split()[0] for name in real_registry.names} == set()

    def test_every_daily_line_runs_its_command(self, real_registry: CommandRegistry) -> None:
        for name, text in DAILY_COMMANDS.items():
            line = text.split("`")[1].replace("<app>", "myapp").replace("<version>", "v2")

            assert CommandParser(real_registry).parse(line).command.name == name

    def test_every_command_has_a_one_sentence_summary(self, real_registry: CommandRegistry) -> None:
        for command in real_registry:
            assert get_summary(command).endswith("."), command.name
            assert len(get_summary(command)) <= 100, command.name

    def test_every_command_explains_each_argument(self, real_registry: CommandRegistry) -> None:
        for command in real_registry:
            for parameter in list_parameters(command.args):
                assert parameter.help, f"{command.name} {parameter.name}"

    def test_every_command_has_examples_and_a_usage_that_fits_a_line(self, real_registry: CommandRegistry) -> None:
        for command in real_registry:
            assert command.examples, command.name
            assert len(format_usage(command)) <= 200, command.name

    def test_every_command_has_help_buttons_that_run(self, real_registry: CommandRegistry) -> None:
        command_parser = CommandParser(real_registry)
        for command in real_registry:
            for button in build_command_help(real_registry, command.name).buttons():
                assert button.form or command_parser.parse(button.line)
