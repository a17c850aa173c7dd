"""Open a command's form, answer the keystrokes in its menus, and turn a submitted one into its line."""

from typing import Protocol

from bot.core.errors import UsageError
from bot.core.json_values import Json
from bot.core.parsing.forms import Answers, Form, Suggestions
from bot.core.reply import Button
from bot.slack.receive.payloads import CommandFormSubmitted, OptionsWanted, encode_form_metadata
from bot.slack.render.command_form import SWITCHES, TYPED, build_command_modal, build_menu_options
from bot.slack.route import Route


class FormBackend(Protocol):
    """`bot.core.requests.form_assistant.FormAssistant`."""

    def build_form(self, button: Button, channel: str) -> Form: ...

    def compose_line(self, button: Button, answers: Answers) -> str: ...

    async def suggest_values(
        self, button: Button, actor_id: str, channel: str, field_name: str, typed: str, answers: Answers
    ) -> Suggestions: ...


class CommandModals:
    """`menus_load`: Slack is known to ask for the options of menus.

    It always does over a socket. Over HTTP it needs an Options Load URL, which an older app lacks and no API reports.
    The first request for options proves it.
    """

    def __init__(self, forms: FormBackend, *, menus_load: bool) -> None:
        self._forms = forms
        self._menus_load = menus_load

    def build_modal(self, button: Button, route: Route) -> Json:
        form = self._forms.build_form(button, route.channel)
        return build_command_modal(form, encode_form_metadata(button.id, route), menus_load=self._menus_load)

    async def list_options(self, button: Button, route: Route, wanted: OptionsWanted) -> Json:
        self._menus_load = True
        answers = dict(button.answers) | wanted.answers  # Slack does not always send the form's state
        suggestions = await self._forms.suggest_values(
            button, route.user, route.channel, wanted.name, wanted.typed, answers
        )
        return build_menu_options(suggestions, wanted.typed)

    def compose_line(self, button: Button, submission: CommandFormSubmitted) -> str:
        """Return the line of a submitted form. Raises UsageError, whose `field` is the block to show it at, if any."""
        try:
            return self._forms.compose_line(button, submission.answers)
        except UsageError as error:
            blocks = submission.blocks
            switches = (block for block in blocks if error.field and block.startswith(SWITCHES))
            candidates = (f"{error.field}{TYPED}", error.field, *switches, *blocks)
            error.field = next((block for block in candidates if block in blocks), "")
            raise
