"""The arguments of `undo`."""

from typing import Annotated, Self, TypeAlias

from pydantic import AfterValidator, model_validator

from bot.core.args import AppRef, Arg, ChangeArgs, Opt, PlaceArgs
from bot.core.errors import UsageError
from bot.core.undo.exact_option import ExactUndo


def _check_exact_undo(text: str) -> str:
    return str(ExactUndo.parse(text))


ExactUndos: TypeAlias = tuple[Annotated[str, AfterValidator(_check_exact_undo)], ...]


class UndoArgs(ChangeArgs, PlaceArgs):
    """Take back the newest change, or go back to a version."""

    app: Annotated[AppRef | None, Arg(help="app, or deploy/…, sts/…, ds/…", metavar="app")] = None
    to: Annotated[str, Opt("--to", help="go back to this version", metavar="v1")] = ""
    from_version: Annotated[str, Opt("--from", help="refuse unless this version runs now", metavar="v2")] = ""
    change: Annotated[
        str,
        Opt(
            help="take back exactly this action, by its id",
            metavar="id",
            excludes=("to", "from_version"),
            in_form=False,
        ),
    ] = ""
    mine: Annotated[
        bool, Opt(help="only your own newest change; needs no app", excludes=("to", "from_version", "change"))
    ] = False
    deploy: Annotated[
        bool, Opt(help="ask first if the change is no deploy", excludes=("to", "from_version", "change"), in_form=False)
    ] = False
    exactly: Annotated[
        ExactUndos,
        Opt(
            help="the revisions to leave and to return to; Undo sets it",
            metavar="id",
            excludes=("mine",),
            in_form=False,
        ),
    ] = ()

    @model_validator(mode="after")
    def _check_app(self) -> Self:
        # Reported like any missing argument, so that the thread's app or the last one can be filled in.
        if self.app is None and not self.mine:
            raise UsageError("`undo` needs <app>.", field="app")
        if (self.to or self.from_version or self.change) and any(
            ExactUndo.parse(text).revision_name for text in self.exactly
        ):
            raise UsageError("`--exactly` with a revision cannot be combined with `--to`, `--from` or `--change`.")
        return self
