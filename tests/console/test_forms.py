"""A command's form in the console: `click` with `field=value` in a script, and prompts at a terminal."""

from rigs.bots.captured_output import CapturedOutput, make_session, play_script
from rigs.bots.chat import Bot
from rigs.bots.terminal import open_terminal

ENTER, TAB, BACKSPACE, CTRL_C = "\r", "\t", "\x7f", "\x03"


async def test_script_shows_fills_and_sends_a_form(bot: Bot) -> None:
    captured = CapturedOutput()
    lines = (
        "env set myapp",
        "click env set myapp",
        "click 1: colour=blue",
        "click 1: variables=API_TOKEN=canary-1234",
        'click 1: variables="A=b, c" variables=D=&amp; dry-run=yes',
    )

    await play_script(make_session(bot.pipeline, captured), "\n".join(lines))

    _, shown, unknown, secret, sent = captured.text.split("alice ▸ ")[1:]
    assert "`click env set myapp: variables=…` sends it." in shown
    assert "Its fields are `app`, `variables`, `place`" in unknown
    assert "API_TOKEN looks like a secret" in secret
    assert "canary" not in captured.text
    assert "Dry run: Set `A` and `D` of myapp" in sent
    assert '"b, c"' in sent
    assert "&amp;" in sent.partition("Dry run")[2]


def test_terminal_asks_for_each_field_and_again_for_a_wrong_one(steersman) -> None:
    with open_terminal([*steersman, "demo"], {}) as screen:
        screen.sees("Press Enter to run")
        screen.types("scale" + ENTER)
        screen.sees("[1] scale…")

        screen.types("1" + ENTER)
        screen.sees("App:")
        screen.types("mail" + TAB)
        screen.sees("er")
        screen.types(ENTER)
        for question, answer in (("Replicas:", "x"), ("Place [dev/shop]:", ""), ("More options?", "")):
            screen.sees(question)
            screen.types(answer + ENTER)
        screen.sees("must be a whole number")
        screen.sees("Replicas: x")
        screen.types(BACKSPACE + "3" + ENTER)
        screen.sees("Scale mailer from")
