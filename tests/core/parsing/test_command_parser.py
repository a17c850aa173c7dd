from collections.abc import Callable
from datetime import timedelta

import pytest
from rigs.samples.commands import (
    DeployArgs,
    LabelArgs,
    LogsArgs,
    ScaleArgs,
    Size,
    TopArgs,
    UndoArgs,
    make_sample_registry,
)

from bot.core.args import AppRef, Args, TypedPlace
from bot.core.command import CommandRegistry, Query
from bot.core.errors import HelpWanted, UsageError
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.workload import WorkloadKind


@pytest.fixture(scope="module")
def parser() -> CommandParser:
    return CommandParser(make_sample_registry())


@pytest.fixture(scope="module")
def refusal(parser: CommandParser) -> Callable[[str], UsageError]:
    def catch_usage_error(line: str) -> UsageError:
        with pytest.raises(UsageError) as caught:
            parser.parse(line)
        return caught.value

    return catch_usage_error


class TestCommand:
    def test_command_is_found_by_alias_and_shown_by_name(self, parser: CommandParser) -> None:
        assert parser.parse("ship myapp v2").line == "deploy myapp v2"

    def test_two_word_command_wins_over_its_first_word(self, parser: CommandParser) -> None:
        assert parser.parse("rollout status myapp").command.name == "rollout status"

    def test_empty_line_lists_the_apps(self, parser: CommandParser) -> None:
        assert parser.parse("").command.name == "apps"

    def test_single_unknown_word_is_read_as_an_app_card(self, parser: CommandParser) -> None:
        parsed = parser.parse("myapp in shop")

        assert (parsed.line, parsed.guessed, parsed.where.words) == ("app myapp", True, ("shop",))

    def test_named_command_is_not_marked_as_a_guess(self, parser: CommandParser) -> None:
        assert not parser.parse("app myapp").guessed

    def test_misspelt_command_is_offered_as_a_corrected_line(self, refusal: Callable[[str], UsageError]) -> None:
        error = refusal("sacle myapp 5 in shop")

        assert error.message == "There is no command `sacle`. Did you mean `scale`?"
        assert [choice.line for choice in error.choices] == ["scale myapp 5 in shop"]

    def test_correction_that_would_not_run_is_not_offered(self, refusal: Callable[[str], UsageError]) -> None:
        error = refusal("sacle myapp lots")

        assert (error.suggestions, error.choices) == (("scale",), ())

    def test_command_after_the_app_is_moved_first(self, refusal: Callable[[str], UsageError]) -> None:
        error = refusal("myapp rollout status on prod")

        assert error.message == "The command comes first: `rollout status`, then `myapp`."
        assert [choice.line for choice in error.choices] == ["rollout status myapp in prod"]

    def test_wrong_second_command_word_lists_the_valid_ones(self, refusal: Callable[[str], UsageError]) -> None:
        error = refusal("rollout staus myapp")

        assert error.message == "`rollout` must be followed by `status` or `undo`, not by `staus`."
        assert [choice.line for choice in error.choices] == ["rollout status myapp"]

    def test_two_word_command_may_have_a_misspelt_first_word(self, refusal: Callable[[str], UsageError]) -> None:
        assert [choice.line for choice in refusal("rolout status myapp").choices] == ["rollout status myapp"]

    def test_unknown_command_without_a_match_points_to_help(self, refusal: Callable[[str], UsageError]) -> None:
        error = refusal("xyzzy quux 12")

        assert (error.message, error.suggestions) == ("There is no command `xyzzy`.", ())
        assert error.hint == "`/k8s help` lists the commands."

    def test_wrong_guess_is_answered_with_commands_and_apps(self, parser: CommandParser) -> None:
        error = parser.explain_unknown_word("lgos", ["logstash", "shop"])

        assert error.message.startswith("There is no command or app `lgos`. Did you mean `logs`")

    def test_wrong_guess_offers_the_card_of_the_intended_app(self, parser: CommandParser) -> None:
        assert [choice.line for choice in parser.explain_unknown_word("myap", ["myapp"]).choices] == ["app myapp"]

    def test_quoted_word_is_not_a_command(self, parser: CommandParser, refusal: Callable[[str], UsageError]) -> None:
        assert parser.parse('"rollout"').line == "app rollout"
        assert refusal('"deploy" myapp v2').message.startswith("There is no command `deploy`")

    def test_command_with_duplicate_option_names_stops_the_start(self) -> None:
        class Twice(UndoArgs):
            """Say it twice."""

            to: int = 0

        twice = next(each for each in make_sample_registry() if each.name == "app")
        assert isinstance(twice, Query)

        with pytest.raises(ValueError, match="two options of `app` are called `--to`"):
            CommandParser(CommandRegistry([Query("app", Twice, (), (), (), twice.run)]))


class TestArguments:
    def test_arguments_are_typed(self, parser: CommandParser) -> None:
        args = parser.parse("scale sts/db 5 --current 3").args

        assert args == ScaleArgs(app=AppRef("db", WorkloadKind.STATEFUL_SET), replicas=5, current=3)

    def test_optional_arguments_may_be_left_out(self, parser: CommandParser) -> None:
        assert parser.parse("deploy myapp").args == DeployArgs(app=AppRef("myapp"))

    def test_arguments_may_be_durations_and_flags(self, parser: CommandParser) -> None:
        parsed = parser.parse("logs myapp --since 1h30m -p")

        assert parsed.args == LogsArgs(app=AppRef("myapp"), since=timedelta(minutes=90), previous=True)
        assert parsed.line == "logs myapp --since 1h30m --previous"

    def test_arguments_may_be_closed_choices(self, parser: CommandParser) -> None:
        assert parser.parse("top nodes --size large").args == TopArgs(what="nodes", size=Size.LARGE)

    def test_argument_may_take_many_values(self, parser: CommandParser) -> None:
        parsed = parser.parse("label web a=1 b=2 -o me -o you --why 'so it is'")

        assert parsed.args == LabelArgs(name="web", labels=("a=1", "b=2"), owner=("me", "you"), why="so it is")
        assert parsed.line == 'label web a=1 b=2 --owner me --owner you --why "so it is"'

    def test_arguments_after_two_dashes_are_plain_words(self, parser: CommandParser) -> None:
        assert parser.parse("label web --why so -- in -x").args == LabelArgs(name="web", labels=("in", "-x"), why="so")

    @pytest.mark.parametrize(
        ("line", "message"),
        [
            ("scale", "`scale` needs `<app>` and `<replicas>`."),
            ("scale myapp", "`scale` needs `<replicas>`."),
            ("label web a=1", "`label` needs `--why`."),
            ("label web --why so", "`label` needs `<labels>`."),
            ("scale myapp 5 6", "`scale` takes <app> <replicas>. Remove `6`."),
            ("nodes a b", "`nodes` takes nothing more. Remove `a` and `b`."),
            ("scale myapp five", "`five` is not valid for <replicas>: it must be a whole number."),
            ("scale myapp 1.5", "`1.5` is not valid for <replicas>: it must be a whole number."),
            ("scale myapp -3", "`-3` is not valid for <replicas>: it must be from 0 to 1000."),
            ("scale myapp to -3", "`-3` is not valid for <replicas>: it must be from 0 to 1000."),
            ("scale myapp 1001", "`1001` is not valid for <replicas>: it must be from 0 to 1000."),
            ("scale myapp 5 --current -1", "`-1` is not valid for --current: it must be 0 or more."),
            ("scale myapp 5 --current", "`--current` needs a value."),
            ("scale myapp 5 --current --cluster prod", "`--current` needs a value."),
            ('deploy myapp v2 --reason ""', "`--reason` cannot be empty."),
            ("deploy myapp v2 --reason=", "`--reason` cannot be empty."),
            ('deploy myapp ""', "`<version>` cannot be empty."),
            ('deploy "" v2', "`<app>` cannot be empty."),
            ('deploy myapp -n ""', "`--namespace` cannot be empty."),
            ("deploy myapp v2 -c a -c b", "`--container` is given twice."),
            ("logs myapp -p -p", "`--previous` is given twice."),
            ("logs myapp --previous=yes", "`--previous` is a switch and takes no value."),
            ("logs myapp --since 5", "`5` is not valid for --since: it must be a time such as 30s, 15m, 2h or 1d."),
            ("logs myapp --since -5m", "`-5m` is not valid for --since: it must be more than 0."),
            ("top pots", "`pots` is not valid for <what>: it must be `pods` or `nodes`."),
            (
                "deploy x/y v2",
                "`x/y` is not valid for <app>: it must be an app, or a workload as deploy/web, sts/db, ds/agent.",
            ),
            (
                "label web a=1 --why so -o Me",
                "`Me` is not valid for --owner: it must be lower-case letters, digits and dashes",
            ),
            ("deploy myapp --contaner web", "`deploy` has no option `--contaner`. Did you mean `--container`?"),
            ("deploy myapp -z", "`deploy` has no option `-z`."),
        ],
    )
    def test_wrong_arguments_get_one_sentence(
        self, refusal: Callable[[str], UsageError], line: str, message: str
    ) -> None:
        error = refusal(line)

        assert error.message.startswith(message)
        assert error.usage.startswith(f"/k8s {line.split()[0]} ")

    def test_argument_that_resembles_a_choice_suggests_it(self, refusal: Callable[[str], UsageError]) -> None:
        error = refusal("top pots")

        assert (error.hint, error.suggestions) == ("Did you mean `pods`?", ("pods",))

    def test_misspelt_option_is_offered_corrected(self, refusal: Callable[[str], UsageError]) -> None:
        error = refusal("deploy myapp v2 --contaner=web to prod")

        assert [choice.line for choice in error.choices] == ["deploy myapp v2 --container web in prod"]

    def test_argument_of_several_words_needs_quotes(self, refusal: Callable[[str], UsageError]) -> None:
        error = refusal("deploy myapp v2 --reason fix the cart")

        assert error.message == "`deploy` takes <app> [version]. Remove `the` and `cart`."
        assert error.hint == "Put text with spaces in double quotes."

    def test_line_with_hundreds_of_wrong_options_is_refused_normally(
        self, refusal: Callable[[str], UsageError]
    ) -> None:
        error = refusal("deploy myapp " + " ".join(f"--contane{at}" for at in range(280)))

        assert error.message == "`deploy` has no option `--contane0`. Did you mean `--container`?"
        assert error.choices == ()

    def test_error_never_repeats_a_whole_paste(self, refusal: Callable[[str], UsageError]) -> None:
        assert len(refusal(f"scale myapp {'9' * 3000}").message) < 200


class TestPlace:
    def test_place_may_appear_anywhere_in_the_line(self, parser: CommandParser) -> None:
        lines = (
            "deploy myapp v2 to prod",
            "deploy to prod myapp v2",
            "deploy myapp to prod v2",
            "deploy myapp@prod v2",
        )

        assert {parser.parse(line).where for line in lines} == {TypedPlace(words=("prod",))}

    def test_place_is_never_taken_from_an_option_value(self, parser: CommandParser) -> None:
        parsed = parser.parse("deploy myapp v2 --reason in --container to")

        assert parsed.args == DeployArgs(app=AppRef("myapp"), version="v2", reason="in", container="to")

    def test_place_can_be_given_by_options(self, parser: CommandParser) -> None:
        assert parser.parse("apps --context prod -n shop").where == TypedPlace("prod", "shop")

    def test_place_may_be_everywhere(self, parser: CommandParser) -> None:
        assert parser.parse("apps -A on prod").where == TypedPlace(words=("prod",), everywhere=True)

    @pytest.mark.parametrize(
        ("line", "message"),
        [
            ("deploy myapp v2 to", "`to` needs a place."),
            ("deploy myapp v2 to prod to dev in shop", "The place is given several times: `prod`, `dev` and `shop`."),
            ("apps -n shop --cluster prod in other", "The place is given several times: `prod`, `shop` and `other`."),
            ("nodes on prod on dev", "The place is given several times: `prod` and `dev`."),
            ("nodes -n shop", "`nodes` has no `-n`: it takes no namespace."),
            ("deploy myapp -A", "`deploy` has no `-A`: it is about one place at a time."),
            ("help in shop", "This command takes no place, but you gave `shop`."),
            ("help --cluster prod", "`help` has no `--cluster`: it takes no place."),
            ("apps -A -n shop", "`-A` means all namespaces, and `shop` is one of them."),
            ("apps -n Shop", "`Shop` is not a valid place: it must be lower-case letters"),
            ("apps in _", "`_` is not a valid place"),
            ("apps -n a -n a", "`--namespace` is given twice."),
        ],
    )
    def test_ambiguous_place_is_refused(self, refusal: Callable[[str], UsageError], line: str, message: str) -> None:
        assert refusal(line).message.startswith(message)

    def test_place_may_be_a_context_with_slashes_and_colons(self, parser: CommandParser) -> None:
        arn = "arn:aws:eks:eu-central-1:1:cluster/prod"

        assert parser.parse(f"apps on {arn} in shop").where == TypedPlace(words=(arn, "shop"))


class TestLineWithItsPlace:
    @pytest.mark.parametrize(
        ("line", "namespace", "expected"),
        [
            ("deploy myapp v2 to prod", "shop", "deploy myapp v2 --cluster dev -n shop"),
            ("apps", "", "apps --cluster dev -A"),
            ("apps in shop", "shop", "apps --cluster dev -n shop"),
            ("nodes on prod", "", "nodes --cluster dev"),
            ("help", "shop", "help"),
        ],
    )
    def test_line_with_its_place_reads_back_the_same(
        self, parser: CommandParser, line: str, namespace: str, expected: str
    ) -> None:
        parsed = parser.parse(line)

        assert parsed.format_line_at("dev", namespace) == expected
        assert self.without_place(parser.parse(expected)) == self.without_place(parsed)

    def without_place(self, parsed: Parsed) -> Args:
        return parsed.args.model_copy(update={"where": TypedPlace()})


class TestHelp:
    @pytest.mark.parametrize(
        ("line", "command"),
        [
            ("scale --help", "scale"),
            ("scale -h", "scale"),
            ("scale myapp 5 --help", "scale"),
            ("rollout status --help", "rollout status"),
            ("rollout", "rollout"),
            ("rollout --help", "rollout"),
            ("sacle --help", "sacle"),
        ],
    )
    def test_help_after_a_command_is_a_help_request(self, parser: CommandParser, line: str, command: str) -> None:
        with pytest.raises(HelpWanted) as help_wanted:
            parser.parse(line)

        assert help_wanted.value.command == command

    @pytest.mark.parametrize("line", ["help", "?", "--help", "-h"])
    def test_help_alone_is_a_command(self, parser: CommandParser, line: str) -> None:
        assert parser.parse(line).line == "help"


class TestCompletion:
    @pytest.mark.parametrize(
        ("typed", "words"),
        [
            ("sc", ("scale",)),
            ("/k8s sc", ("scale",)),
            ("rollout ", ("status", "undo")),
            ("rollout s", ("status",)),
            ("scale myapp --c", ("--cluster", "--context", "--current")),
            (
                "logs myapp -p -",
                ("--cluster", "--context", "--help", "--namespace", "--previous", "--since", "-h", "-n", "-p"),
            ),
            ("top ", ("nodes", "pods")),
            ("top n", ("nodes",)),
            ("top pods --size ", ("large", "small")),
            ("top pods ", ()),
            ("help rollout ", ("status", "undo")),
            ('deploy "never closed', ()),
            ("xyzzy ", ()),
        ],
    )
    def test_completion_offers_what_may_follow(self, parser: CommandParser, typed: str, words: tuple[str, ...]) -> None:
        assert parser.complete(typed) == words

    def test_completion_begins_with_every_command(self, parser: CommandParser) -> None:
        assert set(parser.complete("")) == {name.split()[0] for name in parser.registry.names}
