"""`steersman demo` as a person meets it: on a real pseudo-terminal, by Enter alone and by whatever else is typed."""

import sys
from collections.abc import Iterator

import pytest
from rigs.bots.terminal import Terminal, open_terminal

from bot.console.tour import TOUR, TOUR_END

DEMO = [sys.executable, "-m", "bot", "demo"]
ENTER, TAB, CTRL_C, CTRL_D, CTRL_U = "\r", "\t", "\x03", "\x04", "\x15"


@pytest.fixture
def demo_terminal(steersman) -> Iterator[Terminal]:
    """Somebody who sees the first step of the tour."""
    with open_terminal([*steersman, "demo"], {}) as screen:
        screen.sees("Press Enter to run ▸ /k8s")
        yield screen


def test_enter_alone_goes_through_the_whole_tour() -> None:
    with open_terminal(DEMO, {}) as screen:
        for stop in TOUR:
            screen.sees(stop.explanation)
            screen.sees(f"@{stop.by} · Press Enter to run ▸ {stop.line}")
            screen.types(ENTER)
            screen.sees(f"@{stop.by} ▸ {stop.line}")
        screen.sees(TOUR_END)
        last = screen.sees("@bob ▸")
        screen.types(CTRL_D)

        assert screen.ends() == 0, screen.text[-3000:]
        assert "Press Enter" not in screen.text[screen.text.index(TOUR_END) :]
        assert TOUR[-1].line not in last
        for words in (
            "rolled out",
            "image cannot be pulled",
            "runs v2 again",
            "another person has to approve it",
            "approved by @bob",
            "runs v2 everywhere",
        ):
            assert words in screen.text


def test_only_the_steps_own_line_advances_the_tour(demo_terminal: Terminal) -> None:
    demo_terminal.types("whoami" + ENTER)
    demo_terminal.sees("You are @alice.")
    demo_terminal.sees("Press Enter to run ▸ /k8s")

    demo_terminal.types("/k8s" + ENTER)
    demo_terminal.sees("6 apps")
    demo_terminal.sees(f"Press Enter to run ▸ {TOUR[1].line}")


def test_tab_on_an_empty_line_changes_who_speaks_and_enter_still_runs_the_step(demo_terminal: Terminal) -> None:
    demo_terminal.types(TAB)
    # The prompt is redrawn by its differences: what both names begin with may not be written again.
    demo_terminal.sees("Enter, as @alice: /k8s")
    demo_terminal.types("whoami" + ENTER)
    demo_terminal.sees("You are @bob.")

    demo_terminal.types(ENTER)
    demo_terminal.sees("@alice ▸ /k8s")
    demo_terminal.sees("6 apps")


def test_tab_completes_commands_apps_and_people(demo_terminal: Terminal) -> None:
    # What was typed is on the screen already; the rest is what completion adds.
    demo_terminal.types("/k8s vers" + TAB)
    demo_terminal.sees("ions")
    demo_terminal.types(" mya" + TAB)
    demo_terminal.sees("pp")
    demo_terminal.types(ENTER)
    demo_terminal.sees("myapp runs v1 everywhere.")

    demo_terminal.types("@car" + TAB)
    demo_terminal.sees("ol")
    demo_terminal.types("whoami" + ENTER)
    demo_terminal.sees("You are @carol.")


def test_ctrl_c_stops_watching_a_rollout_and_its_result_is_printed_once(demo_terminal: Terminal) -> None:
    demo_terminal.types("deploy myapp v2" + ENTER)
    demo_terminal.sees("0/3 ready")
    demo_terminal.types(CTRL_C)
    demo_terminal.sees("It continues in the background; the result will appear here.")
    demo_terminal.types("whoami" + ENTER)
    demo_terminal.sees("You are @alice.")

    demo_terminal.sees("↑ deploy myapp v2")
    demo_terminal.sees("rolled out")
    demo_terminal.types("myapp" + ENTER)
    demo_terminal.sees("v2, 3/3 ready")
    demo_terminal.types("quit" + ENTER)

    assert demo_terminal.ends() == 0, demo_terminal.text[-3000:]
    assert demo_terminal.text.count("rolled out (") == 1


def test_ctrl_c_at_the_prompt_drops_the_line_and_says_how_to_leave(demo_terminal: Terminal) -> None:
    demo_terminal.types("scale myapp 0" + CTRL_C)
    demo_terminal.sees("`quit` or Ctrl-D leaves.")
    demo_terminal.sees("Press Enter to run")
    demo_terminal.types(CTRL_D)

    assert demo_terminal.ends() == 0, demo_terminal.text[-3000:]
    assert "Confirm" not in demo_terminal.text


def test_a_paste_of_several_lines_is_so_many_commands_without_its_escapes(demo_terminal: Terminal) -> None:
    demo_terminal.types("\x1b[200~who\u202eami\x07\r\nversions myapp\n\x1b[201~")
    demo_terminal.types(ENTER)

    demo_terminal.sees("You are @alice.")
    demo_terminal.sees("myapp runs v1 everywhere.")
    assert "\u202e" not in demo_terminal.text


def test_leaving_names_what_is_not_followed_any_further(demo_terminal: Terminal) -> None:
    demo_terminal.types("deploy myapp v-slow" + ENTER)
    demo_terminal.sees("0/3 ready")
    demo_terminal.types(CTRL_C)
    demo_terminal.sees("It continues in the background")
    demo_terminal.types("quit" + ENTER)

    assert demo_terminal.ends() == 0, demo_terminal.text[-3000:]
    assert "Not followed any further: deploy myapp v-slow" in demo_terminal.text


def test_dumb_terminal_gets_plain_lines(steersman) -> None:
    with open_terminal([*steersman, "demo"], {"TERM": "dumb"}) as screen:
        screen.types("whoami\n")
        screen.sees("You are @alice.")
        screen.types(CTRL_D)

        assert screen.ends() == 0, screen.text[-3000:]
        assert "\x1b" not in screen.text


def test_colours_can_be_turned_off(steersman) -> None:
    with open_terminal([*steersman, "demo"], {"NO_COLOR": "1"}) as screen:
        screen.sees("Press Enter to run")
        screen.types(ENTER)
        screen.sees("6 apps")
        screen.types(CTRL_D)

        assert screen.ends() == 0, screen.text[-3000:]
        assert screen.colours() == []
