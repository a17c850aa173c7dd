"""Fill a command's form with the names and values that a sentence has.

Which field takes a version, a number or a size is learnt from the command's examples and the samples in its usage.
"""

from collections import defaultdict
from collections.abc import Mapping
from contextlib import suppress
from typing import Final

from bot.core.command import Command
from bot.core.errors import SteersmanError
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.forms import ON, PLACE, FieldKind, format_answer, get_field_kind
from bot.core.parsing.free_text.entities import Sentence, find_shape
from bot.core.parsing.free_text.word_classifier import KnownNames
from bot.core.parsing.usage import EVERYWHERE, Parameter, list_parameters

_SEPARATORS: Final = {FieldKind.LINES: "\n", FieldKind.WORDS: " "}


class FormFiller:
    """Finds the fields for the values of a sentence."""

    def __init__(self, parser: CommandParser) -> None:
        self._parser = parser
        self._shapes: dict[str, Mapping[Parameter, set[str]]] = {}

    def fill_form(self, command: Command, sentence: Sentence, names: KnownNames) -> dict[str, str]:
        """Return the answers that a sentence gives. Where it has two values for one field, the field stays empty."""
        entities, answers = sentence.entities, self.match_values(command, sentence)
        apps = entities.get("app") or [names.find_pod_owner(pod) for pod in entities.get("pod", ())]
        for parameter in list_parameters(command.args):
            if get_field_kind(parameter) is FieldKind.APP and len(apps) == 1:
                answers[parameter.field] = apps[0]
            elif "app" in parameter.metavar and parameter.repeated and not parameter.required:
                answers[parameter.field] = " ".join((*apps, answers.get(parameter.field, ""))).strip()
            elif parameter.field == "reason" and "reason" in entities:
                answers["reason"] = entities["reason"][0]
        clusters = entities.get("cluster", ())
        namespaces = entities.get("namespace", ()) if command.args.takes_namespace else ()
        if command.args.takes_cluster and len(clusters) <= 1 and len(namespaces) <= 1:
            answers[PLACE] = "/".join((*clusters, *namespaces))
        if command.args.takes_everywhere and "everywhere" in entities:
            answers[EVERYWHERE.field] = ON
        return {name: value for name, value in answers.items() if value}

    def match_values(self, command: Command, sentence: Sentence) -> dict[str, str]:
        """Give each kind of value to the first field that takes it."""
        answers: dict[str, str] = {}
        unused = dict(sentence.entities)
        for parameter, shapes in self._learn_shapes(command).items():
            values = [value for shape in list(unused) if shape in shapes for value in unused.pop(shape)]
            separator = _SEPARATORS.get(get_field_kind(parameter), "")
            if len(values) == 1 or (values and separator):
                answers[parameter.field] = separator.join(values)
        return answers

    def _learn_shapes(self, command: Command) -> Mapping[Parameter, set[str]]:
        if command.name in self._shapes:
            return self._shapes[command.name]
        examples = []
        for line in command.examples:
            with suppress(SteersmanError):
                examples += [parsed.args for parsed in [self._parser.parse(line)] if parsed.command is command]
        shapes: defaultdict[Parameter, set[str]] = defaultdict(set)
        for parameter in list_parameters(command.args):
            if parameter.in_form and get_field_kind(parameter) not in (FieldKind.APP, FieldKind.SWITCH):
                given = [
                    getattr(args, parameter.field) for args in examples if parameter.field in args.model_fields_set
                ]
                samples = " ".join((parameter.metavar, *(format_answer(parameter, value) for value in given)))
                labelled = parameter.field.rstrip("_").removeprefix("to_")  # `min 2`, `revision 3`
                own = {labelled} if parameter.number and parameter.spellings else set(map(find_shape, samples.split()))
                own -= set() if parameter.required else {"name"}  # any word with a dash looks like one
                shapes[parameter] = own | ({"number"} if parameter.number and parameter.positional else set())
        self._shapes[command.name] = dict(shapes)
        return shapes
