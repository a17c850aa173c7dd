"""The form of `config edit` at a terminal: the text is edited in place until it can be saved."""

from rigs.bots.terminal import open_terminal

ENTER, BACKSPACE, CTRL_C, SAVE = "\r", "\x7f", "\x03", "\x1b\r"


def test_a_text_is_edited_in_place_until_it_can_be_saved(steersman) -> None:
    with open_terminal([*steersman, "demo"], {}) as screen:
        screen.sees("Press Enter to run")
        screen.types("config edit myapp" + ENTER)
        screen.sees("[2] Edit feature-flags.properties")

        screen.types("2" + ENTER)
        screen.sees("feature-flags.properties: Esc, then Enter saves it.")
        screen.sees("feature.beta-api=false")
        screen.types(BACKSPACE * 5 + "\\u12" + SAVE)
        screen.sees("feature-flags.properties would not be valid. Line 2:")
        screen.sees("beta-api=\\u12")  # keys typed before the text is there again are dropped
        screen.types(BACKSPACE * 4 + "true" + SAVE)
        screen.sees("+ feature.beta-api=true")
        screen.sees("myapp restarted with the edited feature-flags.properties")


def test_ctrl_c_leaves_the_text_as_it_is(steersman) -> None:
    with open_terminal([*steersman, "demo"], {}) as screen:
        screen.sees("Press Enter to run")
        screen.types("config edit myapp nginx.conf" + ENTER)
        screen.sees("[1] Edit nginx.conf")

        screen.types("1" + ENTER)
        screen.sees("proxy_pass")
        screen.types(BACKSPACE + CTRL_C)
        screen.sees("Press Enter to run")
        screen.types("quit" + ENTER)

        assert screen.ends() == 0, screen.text[-3000:]
        assert "dry run" not in screen.text
