"""A chat from standard input: plain text, one line after the other, each run to its verdict before the next."""

from collections.abc import AsyncIterator
from typing import Final, assert_never

from bot.console.attachments import STANDARD_INPUT, find_file_option
from bot.console.session import ButtonPress, Quit, Session, SwitchUser, TypedCommand
from bot.core.manifests.reader import LIMITS
from bot.core.masking import MASK
from bot.core.reply import COMMAND_FORM, SECRET_FORM
from bot.core.requests.typed_secrets import mask_secret_value
from bot.core.text.sanitize import to_one_line

_MAX_ECHO_LENGTH: Final = 300  # characters of a line that are repeated before its answer


async def run_script(session: Session, lines: AsyncIterator[str], *, needs_confirmation: bool = False) -> None:
    """Run each line until `quit`, the end, or nobody reads the answers any more.

    Each line waits until the previous line's rollout is stuck or has ended. With `needs_confirmation`, a write that
    needs confirmation is reported as not applied.
    """
    async for line in lines:
        if session.output.pipe_closed:
            return
        if not line.strip() or line.lstrip().startswith("#"):
            continue
        console_input = session.parse_line(line)
        match console_input:
            case Quit():
                return
            case SwitchUser(person):
                session.current_person = person
                continue
            case ButtonPress(by, word, form_text):
                button = session.output.find_button(word)
                masked_text = (
                    mask_secret_value(form_text)
                    if button is not None and button.form not in ("", SECRET_FORM)
                    else MASK
                )
                is_echoed_later = button is not None and button.form == COMMAND_FORM  # as its line, if that is valid
                echo = f"click {word}: {masked_text}" if form_text and not is_echoed_later else f"click {word}"
            case TypedCommand(by, text):
                echo = f"{session.setup.prefix} {mask_secret_value(text)}"
                if find_file_option(text) == STANDARD_INPUT:
                    console_input = TypedCommand(by, text.removesuffix("<<EOF"), await _read_heredoc(lines))
            case _:
                assert_never(console_input)
        session.output.note(f"\n{to_one_line(by, _MAX_ECHO_LENGTH)} ▸ {to_one_line(echo, _MAX_ECHO_LENGTH)}")
        key = session.create_key()
        reply = await session.send(console_input, key)
        await session.wait_until_settled(key)
        if needs_confirmation and session.find_confirm_button(reply) is not None:
            session.output.note("  Not applied: a script confirms nothing by itself. Run it with --yes.")


async def _read_heredoc(lines: AsyncIterator[str]) -> str:
    """Return the lines up to one that says `EOF`, or to the end; of too many, enough to be refused."""
    text = ""
    async for line in lines:
        if line.rstrip() == "EOF":
            break
        if len(text) <= LIMITS.size:
            text += line.removesuffix("\n") + "\n"
    return text or "\n"
