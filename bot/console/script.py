"""A chat from standard input: plain text, one line after the other, each run to its verdict before the next."""

from collections.abc import AsyncIterator
from typing import Final, assert_never

from bot.console.attachments import STANDARD_INPUT, named_file
from bot.console.session import Become, Leave, Press, Say, Session
from bot.core.manifests.reader import LIMITS
from bot.core.masking import MASK
from bot.core.reply import SECRET_FORM
from bot.core.requests.typed_secrets import without_value
from bot.core.text.sanitize import one_line

_SHOWN: Final = 300  # characters of a line that are repeated before its answer


async def run_script(session: Session, lines: AsyncIterator[str], *, confirms: bool = False) -> None:
    """Run each line until `quit`, the end, or nobody reads the answers any more.

    Each line waits until the previous line's rollout is stuck or has ended. With `confirms`, a write that needs
    confirmation is reported as not applied.
    """
    async for line in lines:
        if session.board.gone:
            return
        if not line.strip() or line.lstrip().startswith("#"):
            continue
        wish = session.read(line)
        match wish:
            case Leave():
                return
            case Become(person):
                session.speaker = person
                continue
            case Press(by, word, filled):
                button = session.board.button(word)
                shown = without_value(filled) if button is not None and button.form not in ("", SECRET_FORM) else MASK
                said = f"click {word}{filled and f': {shown}'}"
            case Say(by, text):
                said = f"{session.speaking.prefix} {without_value(text)}"
                if named_file(text) == STANDARD_INPUT:
                    wish = Say(by, text.removesuffix("<<EOF"), await _attachment(lines))
            case _:
                assert_never(wish)
        session.board.note(f"\n{one_line(by, _SHOWN)} ▸ {one_line(said, _SHOWN)}")
        key = session.new_key()
        reply = await session.send(wish, key)
        await session.settled(key)
        if confirms and session.waits(reply) is not None:
            session.board.note("  Not applied: a script confirms nothing by itself. Run it with --yes.")


async def _attachment(lines: AsyncIterator[str]) -> str:
    """Return the lines up to one that says `EOF`, or to the end; of too many, enough to be refused."""
    text = ""
    async for line in lines:
        if line.rstrip() == "EOF":
            break
        if len(text) <= LIMITS.size:
            text += line.removesuffix("\n") + "\n"
    return text or "\n"
