"""A request to change something, on its way from the line to the plan."""

from dataclasses import dataclass, replace
from typing import Self

from bot.core.args import ChangeArgs
from bot.core.command import Action, Context
from bot.core.parsing import usage
from bot.core.parsing.command_parser import Parsed
from bot.core.parsing.forms import ON
from bot.core.plan import Plan
from bot.core.reply import COMMAND_FORM, Button
from bot.core.text.tokenizer import quote


@dataclass(frozen=True, slots=True)
class ActionRequest:
    """A request after it was read, its person identified and its place resolved."""

    request_id: str
    channel: str
    action: Action
    parsed: Parsed
    context: Context

    @property
    def line(self) -> str:
        """The command line in full, its place included."""
        return self.parsed.format_line_at(self.context.place.cluster, self.context.place.namespace)

    @property
    def change_options(self) -> ChangeArgs:
        """Return the reason, whether to use break-glass, and whether this is a dry run."""
        args = self.parsed.args
        return args if isinstance(args, ChangeArgs) else ChangeArgs()

    def add_change_options(self, button: Button) -> Button:
        """Add this request's reason, break-glass and dry run to a follow-up button: to its line, or to its form."""
        if button.form != COMMAND_FORM:
            return replace(button, line=self.with_change_options(button.line))
        options = self.change_options
        texts = (
            {"reason": options.reason, "break_glass": options.break_glass} if button.line == self.action.name else {}
        )
        answers = texts | {"dry_run": ON if options.dry_run else ""}
        return replace(button, answers=(*((name, text) for name, text in answers.items() if text), *button.answers))

    def with_change_options(self, line: str) -> str:
        """Add this request's reason, break-glass and dry run to the line of a follow-up button."""
        if self.change_options.dry_run and "--dry-run" not in line and self._is_change(line):
            line = f"{line} --dry-run"
        if not line.startswith(f"{self.action.name} "):
            return line
        options = (("--reason", self.change_options.reason), ("--break-glass", self.change_options.break_glass))
        return " ".join([line, *(f"{name} {quote(text)}" for name, text in options if text and name not in line)])

    def drop_dry_run(self) -> Self:
        """Return the request that makes the change which this one only shows."""
        args = self.parsed.args.model_copy(update={"dry_run": False})
        line = usage.format_line(self.action, args, self.context.registry.names)
        return replace(self, parsed=replace(self.parsed, args=args, line=line))

    def with_plan_place(self, plan: Plan) -> Self:
        """Return the request at a place that its plan changes: manifests may name other namespaces than the line."""
        places = [step.target.place for step in plan.steps if step.target.namespace and not step.target.is_internal]
        if not places or self.context.place in places:
            return self
        return replace(self, context=replace(self.context, place=places[0]))

    def _is_change(self, line: str) -> bool:
        words, registry = line.split(), self.context.registry
        command = registry.find(" ".join(words[:2])) or registry.find(" ".join(words[:1]))
        return command is not None and issubclass(command.args, ChangeArgs)
