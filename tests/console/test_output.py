"""Messages on a terminal: posted once, edited by what is new, named where an edit would not be understood; buttons."""

import pytest
from rich.console import RenderableType
from rigs.bots.captured_output import CapturedOutput

from bot.core.reply import Button, Buttons, Diff, DiffSign, Progress, Reply, Text, Tone

DIFF = Diff("deployment/myapp", ((DiffSign.GONE, "image: myapp:v1"), (DiffSign.NEW, "image: myapp:v2")))
UNDO = Button("Undo", "undo myapp", id="a.1")
LOGS = Button("Logs", "logs myapp", id="a.2")


def moving(done: int, seconds: int) -> Reply:
    text = f"{done}/3 ready · {3 - done} old pods left · {seconds} s"
    return Reply("Rolling out v2", Tone.WAIT, (DIFF, Progress(done, 3, text), Buttons((UNDO,))), "dev/shop")


DONE = Reply("v2 rolled out (5 s)", Tone.GOOD, (DIFF, Buttons((UNDO, LOGS))), "dev/shop")


@pytest.fixture
def paper() -> CapturedOutput:
    return CapturedOutput()


@pytest.fixture
def screen() -> CapturedOutput:
    """A terminal, where somebody watches one message at a time."""
    return CapturedOutput(terminal=True)


async def test_an_edit_prints_only_what_is_new(paper: CapturedOutput) -> None:
    await paper.output.show_reply("a", moving(0, 1))
    paper.take_text()

    await paper.output.show_reply("a", moving(1, 3))
    assert paper.take_text() == "  ▓▓▓▓░░░░░░░░ 1/3 ready · 2 old pods left · 3 s\n"

    await paper.output.show_reply("a", DONE)
    assert paper.take_text() == "dev/shop  ✓ v2 rolled out (5 s)\n  [1] Undo  [2] Logs\n"


async def test_the_mere_passing_of_time_prints_nothing(paper: CapturedOutput) -> None:
    await paper.output.show_reply("a", moving(0, 1))
    paper.take_text()

    await paper.output.show_reply("a", moving(0, 4))

    assert paper.text == ""


async def test_two_workloads_show_separate_progress(paper: CapturedOutput) -> None:
    def both(web: int, worker: int) -> Reply:
        bars = (Progress(web, 3, f"web: {web}/3 ready · 1 s"), Progress(worker, 3, f"worker: {worker}/3 ready · 1 s"))
        return Reply("Rolling out", Tone.WAIT, bars)

    await paper.output.show_reply("a", both(1, 0))
    paper.take_text()

    await paper.output.show_reply("a", both(1, 1))

    assert "worker: 1/3" in paper.text
    assert "web" not in paper.text


async def test_an_edit_of_an_older_message_says_which_it_speaks_of(paper: CapturedOutput) -> None:
    paper.output.open_message("a", "deploy myapp v-bad")
    await paper.output.show_reply("a", Reply("v-bad is stuck", Tone.BAD))
    paper.output.open_message("b", "undo myapp")
    await paper.output.show_reply("b", Reply("Undo myapp", Tone.WAIT))
    paper.take_text()

    await paper.output.show_reply("a", Reply("v-bad was superseded", Tone.WARN))
    await paper.output.show_reply("b", Reply("Back on v1", Tone.GOOD))

    assert paper.text == "↑ deploy myapp v-bad\n! v-bad was superseded\n↑ undo myapp\n✓ Back on v1\n"


async def test_at_a_terminal_a_message_that_is_watched_is_redrawn_and_not_printed(screen: CapturedOutput) -> None:
    drawn: list[RenderableType] = []
    screen.output.redraw, screen.output.live_key = drawn.append, "a"

    await screen.output.show_reply("a", moving(0, 1))
    await screen.output.show_reply("a", moving(1, 2))

    assert len(drawn) == 2
    assert screen.text == ""


async def test_unwatched_message_is_printed_at_a_terminal_when_it_has_a_result(screen: CapturedOutput) -> None:
    screen.output.open_message("a", "deploy myapp v2")
    await screen.output.show_reply("a", moving(0, 1))
    screen.output.flush_message("a")
    screen.take_text()

    await screen.output.show_reply("a", moving(1, 3))
    await screen.output.show_reply("a", moving(2, 5))
    assert screen.text == ""

    await screen.output.show_reply("a", DONE)
    screen.output.flush_message("a")
    assert screen.text == "dev/shop  ✓ v2 rolled out (5 s)\n  [1] Undo  [2] Logs\n"


async def test_problem_is_not_reprinted_at_a_terminal_when_only_details_change(screen: CapturedOutput) -> None:
    await screen.output.show_reply("a", Reply("v-bad is stuck", Tone.BAD, (Text("ErrImagePull"),)))
    screen.take_text()

    await screen.output.show_reply("a", Reply("v-bad is stuck", Tone.BAD, (Text("ImagePullBackOff"),)))

    assert screen.text == ""


async def test_a_message_that_never_came_settles_to_nothing(screen: CapturedOutput) -> None:
    screen.output.open_message("a", "deploy myapp v2")

    screen.output.flush_message("a")
    screen.output.flush_message("b")

    assert screen.text == ""


async def test_a_button_is_found_by_number_in_the_newest_message_that_has_any(paper: CapturedOutput) -> None:
    await paper.output.show_reply("a", DONE)
    await paper.output.show_reply("b", Reply("Pods", parts=(Buttons((Button("Refresh", "pods", id="b.1"),)),)))
    await paper.output.show_reply("c", Reply("Nothing to press."))

    assert paper.output.list_button_labels() == ("[1] Refresh",)
    assert getattr(paper.output.find_button("1"), "line", "") == "pods"
    assert paper.output.find_button("2") is None


async def test_a_button_is_found_by_label_in_the_newest_message_that_has_it(paper: CapturedOutput) -> None:
    await paper.output.show_reply("a", DONE)
    await paper.output.show_reply("b", Reply("v3", parts=(Buttons((Button("Undo", "undo myapp in b", id="b.1"),)),)))

    assert getattr(paper.output.find_button("uNdO"), "line", "") == "undo myapp in b"
    assert paper.output.find_button("Logs") == LOGS
    assert paper.output.find_button("Frob") is None


async def test_an_edit_of_an_older_message_takes_no_number_away(paper: CapturedOutput) -> None:
    await paper.output.show_reply("a", moving(0, 1))
    await paper.output.show_reply("b", Reply("Scale?", parts=(Buttons((Button("Confirm", "confirm b", id="b.1"),)),)))
    paper.take_text()

    await paper.output.show_reply("a", DONE)

    assert "[Undo]  [Logs]" in paper.text
    assert getattr(paper.output.find_button("1"), "line", "") == "confirm b"


async def test_while_the_newest_message_is_under_way_an_older_one_gets_no_numbers(paper: CapturedOutput) -> None:
    await paper.output.show_reply("a", DONE)
    await paper.output.show_reply("b", Reply("Undo myapp", Tone.WAIT))

    assert paper.output.find_button("1") is None
    assert paper.output.find_button("Undo") == UNDO


async def test_a_button_that_an_edit_took_away_is_gone(paper: CapturedOutput) -> None:
    await paper.output.show_reply("a", moving(0, 1))
    await paper.output.show_reply("a", Reply("Over.", Tone.GOOD))

    assert paper.output.find_button("Undo") is None


async def test_an_old_message_is_forgotten_in_the_end(paper: CapturedOutput) -> None:
    for number in range(201):
        await paper.output.show_reply(str(number), Reply("Hello."))

    assert paper.output.get_last_reply("0") is None
    assert paper.output.get_last_reply("1") is not None


async def test_chats_own_text_is_sanitized_too(paper: CapturedOutput) -> None:
    paper.output.print_note("\x1b[31m[red]evil\u202e")

    assert paper.text == "[red]evil\n"
