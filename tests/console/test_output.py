"""Messages on a terminal: posted once, edited by what is new, named where an edit would not be understood; buttons."""

import pytest
from rich.console import RenderableType
from rigs.bots.captured_output import CapturedOutput

from bot.core.reply import Button, Buttons, Diff, DiffSign, Progress, Reply, Text, Tone

DIFF = Diff("deployment/myapp", ((DiffSign.GONE, "image: myapp:v1"), (DiffSign.NEW, "image: myapp:v2")))
UNDO = Button("Undo", "undo myapp", id="a.1")
LOGS = Button("Logs", "logs myapp", id="a.2")


def make_progress_reply(done: int, seconds: int) -> Reply:
    text = f"{done}/3 ready · {3 - done} old pods left · {seconds} s"
    return Reply("Rolling out v2", Tone.WAIT, (DIFF, Progress(done, 3, text), Buttons((UNDO,))), "dev/shop")


DONE = Reply("v2 rolled out (5 s)", Tone.GOOD, (DIFF, Buttons((UNDO, LOGS))), "dev/shop")


@pytest.fixture
def piped_output() -> CapturedOutput:
    return CapturedOutput()


@pytest.fixture
def terminal_output() -> CapturedOutput:
    """A terminal, where somebody watches one message at a time."""
    return CapturedOutput(terminal=True)


async def test_an_edit_prints_only_what_is_new(piped_output: CapturedOutput) -> None:
    await piped_output.output.show_reply("a", make_progress_reply(0, 1))
    piped_output.take_text()

    await piped_output.output.show_reply("a", make_progress_reply(1, 3))
    assert piped_output.take_text() == "  ▓▓▓▓░░░░░░░░ 1/3 ready · 2 old pods left · 3 s\n"

    await piped_output.output.show_reply("a", DONE)
    assert piped_output.take_text() == "dev/shop  ✓ v2 rolled out (5 s)\n  [1] Undo  [2] Logs\n"


async def test_the_mere_passing_of_time_prints_nothing(piped_output: CapturedOutput) -> None:
    await piped_output.output.show_reply("a", make_progress_reply(0, 1))
    piped_output.take_text()

    await piped_output.output.show_reply("a", make_progress_reply(0, 4))

    assert piped_output.text == ""


async def test_two_workloads_show_separate_progress(piped_output: CapturedOutput) -> None:
    def both(web: int, worker: int) -> Reply:
        bars = (Progress(web, 3, f"web: {web}/3 ready · 1 s"), Progress(worker, 3, f"worker: {worker}/3 ready · 1 s"))
        return Reply("Rolling out", Tone.WAIT, bars)

    await piped_output.output.show_reply("a", both(1, 0))
    piped_output.take_text()

    await piped_output.output.show_reply("a", both(1, 1))

    assert "worker: 1/3" in piped_output.text
    assert "web" not in piped_output.text


async def test_an_edit_of_an_older_message_says_which_it_speaks_of(piped_output: CapturedOutput) -> None:
    piped_output.output.open_message("a", "deploy myapp v-bad")
    await piped_output.output.show_reply("a", Reply("v-bad is stuck", Tone.BAD))
    piped_output.output.open_message("b", "undo myapp")
    await piped_output.output.show_reply("b", Reply("Undo myapp", Tone.WAIT))
    piped_output.take_text()

    await piped_output.output.show_reply("a", Reply("v-bad was superseded", Tone.WARN))
    await piped_output.output.show_reply("b", Reply("Back on v1", Tone.GOOD))

    assert piped_output.text == "↑ deploy myapp v-bad\n! v-bad was superseded\n↑ undo myapp\n✓ Back on v1\n"


async def test_at_a_terminal_a_message_that_is_watched_is_redrawn_and_not_printed(
    terminal_output: CapturedOutput,
) -> None:
    drawn: list[RenderableType] = []
    terminal_output.output.redraw, terminal_output.output.live_key = drawn.append, "a"

    await terminal_output.output.show_reply("a", make_progress_reply(0, 1))
    await terminal_output.output.show_reply("a", make_progress_reply(1, 2))

    assert len(drawn) == 2
    assert terminal_output.text == ""


async def test_unwatched_message_is_printed_at_a_terminal_when_it_has_a_result(terminal_output: CapturedOutput) -> None:
    terminal_output.output.open_message("a", "deploy myapp v2")
    await terminal_output.output.show_reply("a", make_progress_reply(0, 1))
    terminal_output.output.flush_message("a")
    terminal_output.take_text()

    await terminal_output.output.show_reply("a", make_progress_reply(1, 3))
    await terminal_output.output.show_reply("a", make_progress_reply(2, 5))
    assert terminal_output.text == ""

    await terminal_output.output.show_reply("a", DONE)
    terminal_output.output.flush_message("a")
    assert terminal_output.text == "dev/shop  ✓ v2 rolled out (5 s)\n  [1] Undo  [2] Logs\n"


async def test_problem_is_not_reprinted_at_a_terminal_when_only_details_change(terminal_output: CapturedOutput) -> None:
    await terminal_output.output.show_reply("a", Reply("v-bad is stuck", Tone.BAD, (Text("ErrImagePull"),)))
    terminal_output.take_text()

    await terminal_output.output.show_reply("a", Reply("v-bad is stuck", Tone.BAD, (Text("ImagePullBackOff"),)))

    assert terminal_output.text == ""


async def test_a_message_that_never_came_settles_to_nothing(terminal_output: CapturedOutput) -> None:
    terminal_output.output.open_message("a", "deploy myapp v2")

    terminal_output.output.flush_message("a")
    terminal_output.output.flush_message("b")

    assert terminal_output.text == ""


async def test_a_button_is_found_by_number_in_the_newest_message_that_has_any(piped_output: CapturedOutput) -> None:
    await piped_output.output.show_reply("a", DONE)
    await piped_output.output.show_reply("b", Reply("Pods", parts=(Buttons((Button("Refresh", "pods", id="b.1"),)),)))
    await piped_output.output.show_reply("c", Reply("Nothing to press."))

    assert piped_output.output.list_button_labels() == ("[1] Refresh",)
    assert getattr(piped_output.output.find_button("1"), "line", "") == "pods"
    assert piped_output.output.find_button("2") is None


async def test_a_button_is_found_by_label_in_the_newest_message_that_has_it(piped_output: CapturedOutput) -> None:
    await piped_output.output.show_reply("a", DONE)
    await piped_output.output.show_reply(
        "b", Reply("v3", parts=(Buttons((Button("Undo", "undo myapp in b", id="b.1"),)),))
    )

    assert getattr(piped_output.output.find_button("uNdO"), "line", "") == "undo myapp in b"
    assert piped_output.output.find_button("Logs") == LOGS
    assert piped_output.output.find_button("Frob") is None


async def test_an_edit_of_an_older_message_takes_no_number_away(piped_output: CapturedOutput) -> None:
    await piped_output.output.show_reply("a", make_progress_reply(0, 1))
    await piped_output.output.show_reply(
        "b", Reply("Scale?", parts=(Buttons((Button("Confirm", "confirm b", id="b.1"),)),))
    )
    piped_output.take_text()

    await piped_output.output.show_reply("a", DONE)

    assert "[Undo]  [Logs]" in piped_output.text
    assert getattr(piped_output.output.find_button("1"), "line", "") == "confirm b"


async def test_while_the_newest_message_is_under_way_an_older_one_gets_no_numbers(piped_output: CapturedOutput) -> None:
    await piped_output.output.show_reply("a", DONE)
    await piped_output.output.show_reply("b", Reply("Undo myapp", Tone.WAIT))

    assert piped_output.output.find_button("1") is None
    assert piped_output.output.find_button("Undo") == UNDO


async def test_a_button_that_an_edit_took_away_is_gone(piped_output: CapturedOutput) -> None:
    await piped_output.output.show_reply("a", make_progress_reply(0, 1))
    await piped_output.output.show_reply("a", Reply("Over.", Tone.GOOD))

    assert piped_output.output.find_button("Undo") is None


async def test_an_old_message_is_forgotten_in_the_end(piped_output: CapturedOutput) -> None:
    for number in range(201):
        await piped_output.output.show_reply(str(number), Reply("Hello."))

    assert piped_output.output.get_last_reply("0") is None
    assert piped_output.output.get_last_reply("1") is not None


async def test_chats_own_text_is_sanitized_too(piped_output: CapturedOutput) -> None:
    piped_output.output.note("\x1b[31m[red]evil\u202e")

    assert piped_output.text == "[red]evil\n"
