"""What a front end needs for a command's form: its fields, suggestions for them, and the line of a filled one."""

import asyncio
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from itertools import islice
from typing import Final

from bot.core.apps import get_app_name, match_workloads
from bot.core.args import AppRef
from bot.core.cluster import Clusters, Reader
from bot.core.command import Command
from bot.core.errors import NotFound, Refused, SteersmanError, UsageError
from bot.core.fan_out import gather_both
from bot.core.image import Image, format_relative_version
from bot.core.masking import redact_line
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.forms import (
    PLACE,
    Answers,
    FieldKind,
    Form,
    Suggestion,
    Suggestions,
    compose_line,
    generate_form,
    name_fields,
)
from bot.core.people import Directory
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.reply import Button
from bot.core.requests.known_names import map_cluster_aliases
from bot.core.requests.message_subjects import find_subjects
from bot.core.requests.scope import RequestScope
from bot.core.requests.typed_secrets import refuse_secret, refuse_typed_secret
from bot.core.rollouts.deploy_targets import find_default_container
from bot.core.text.tokenizer import quote
from bot.core.workload import Workload

_CLUSTER_SECONDS: Final = 1.2
"""How long suggestions wait for the clusters. A read that takes longer goes on, and serves the next keystroke."""
_TOTAL_SECONDS: Final = 2.0  # Slack waits for three
_REVISION_SECONDS: Final = 0.6
_CACHE_SECONDS: Final = 20.0
_MOST_SUGGESTIONS: Final = 50
_MOST_HISTORIES: Final = 4


@dataclass(frozen=True, slots=True)
class _ClusterNames:
    """What one person may read of one cluster."""

    reader: Reader
    namespaces: Sequence[str]
    workloads: Sequence[Workload]


@dataclass(frozen=True, slots=True)
class _Read:
    """A read of one cluster. No keystroke waits for it beyond the `deadline`, in the event loop's time."""

    task: asyncio.Task[_ClusterNames | None]
    deadline: float


class FormAssistant:
    """Serves the forms of buttons whose `form` is `COMMAND_FORM`. It reads as the person, and changes nothing."""

    def __init__(
        self, parser: CommandParser, policy: Callable[[], Policy], directory: Directory, clusters: Clusters
    ) -> None:
        self._parser = parser
        self._policy = policy
        self._directory = directory
        self._clusters = clusters
        self._reads: dict[str, _Read] = {}

    def build_form(self, button: Button, channel: str) -> Form:
        """Return the form that a button opens in a channel. Raises NotFound if its command is gone."""
        command, place = self._find_command(button), self._policy().find_default_place(channel)
        default_place = "" if place is None else str(place) if command.args.takes_namespace else place.cluster
        return generate_form(command, dict(button.answers), default_place)

    def compose_line(self, button: Button, answers: Answers) -> str:
        """Return the line of a filled form, to be sent as a typed one. It holds no secret.

        Raises UsageError, with the field where that is known; NotFound if the command is gone.
        """
        command = self._find_command(button)
        for name, answer in answers.items():
            try:
                for value in answer.splitlines():
                    refuse_secret(value)
            except Refused as error:
                raise UsageError(error.message, hint=error.hint, field=name) from None
        line = compose_line(command, answers)
        try:
            refuse_typed_secret(self._parser, line)
            refuse_secret(line)
        except Refused as error:
            kept = redact_line(line)
            masked = (name for name, answer in answers.items() if any(word not in kept for word in answer.split()))
            field = next(masked, "") if kept != line else ""
            raise UsageError(error.message, hint=error.hint, field=field) from None
        try:
            self._parser.parse_as(command, self._parser.split_words(line)[len(command.name.split()) :])
        except UsageError as error:
            raise UsageError(name_fields(command, error.message), hint=error.hint, field=error.field) from None
        return line

    async def suggest_values(
        self, button: Button, actor_id: str, channel: str, field_name: str, typed: str, answers: Answers
    ) -> Suggestions:
        """Return the known values for a field that contain what is `typed`, given the form's other answers.

        It takes at most two seconds, and leaves out what cannot be read in that time.
        """
        fields = self.build_form(button, channel).fields
        kind = next((field.kind for field in fields if field.name == field_name), FieldKind.TEXT)
        apps_command = self._parser.registry.find("apps")
        if not kind.has_suggestions or apps_command is None:
            return Suggestions()
        try:
            async with asyncio.timeout(_TOTAL_SECONDS):
                actor = await self._directory.get_person(actor_id)
                scope = RequestScope(self._policy(), self._clusters, self._directory, actor, apps_command, channel)
                names = await self._read_clusters(scope)
                # Another place than the command's own, such as the source of `promote`, is only read.
                command = self._find_command(button)
                needed = apps_command if kind is FieldKind.PLACE and field_name != PLACE else command
                values = await _list_values(kind, needed, scope, names, answers)
        except (SteersmanError, TimeoutError):
            return Suggestions()
        wanted = typed.strip().lower()
        matching = (
            suggestion
            for suggestion in values
            if wanted in suggestion.value.lower() and redact_line(suggestion.value) == suggestion.value
        )
        ordered = sorted(
            islice(matching, _MOST_SUGGESTIONS), key=lambda suggestion: not suggestion.value.lower().startswith(wanted)
        )
        return Suggestions(tuple(ordered), tuple(cluster for cluster in scope.clusters if cluster not in names))

    async def suggest_why_lines(self, actor_id: str, channel: str, message: str) -> Suggestions:
        """Return a `why` line for each of the person's apps that a message names, at the place that it names."""
        command, policy = self._parser.registry.find("why"), self._policy()
        actor = await self._directory.get_person(actor_id)
        if command is None or not policy.list_clusters(actor, command):
            return Suggestions((Suggestion("why"),))  # its refusal gives the reason
        scope = RequestScope(policy, self._clusters, self._directory, actor, command, channel)
        names = await self._read_clusters(scope)
        homes: dict[str, set[Place]] = {}
        for cluster_names in names.values():
            for workload in cluster_names.workloads:
                homes.setdefault(get_app_name(workload), set()).add(workload.place)
        # A cluster out of reach stays as it was written: the line is refused, and not answered for another cluster.
        as_written = {word: (word,) for word in map_cluster_aliases(policy, self._clusters.names)}
        clusters = {
            word: meant
            for word, meant in (as_written | map_cluster_aliases(policy, scope.clusters)).items()
            if word not in homes
        }
        lines = (
            f"why {quote(app)} in {quote(place)}" if place else f"why {quote(app)}"
            for app, place in find_subjects(message, clusters, homes)
        )
        return Suggestions(tuple(map(Suggestion, lines)), tuple(name for name in scope.clusters if name not in names))

    async def close(self) -> None:
        tasks = [read.task for read in self._reads.values()]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    def _find_command(self, button: Button) -> Command:
        command = self._parser.registry.find(button.line)
        if command is None:
            raise NotFound(f"There is no command `{button.line}` any more.", hint="`help` lists the commands.")
        return command

    async def _read_clusters(self, scope: RequestScope) -> dict[str, _ClusterNames]:
        """Return what the clusters have answered in time. Keystrokes with the same rights share one read."""
        loop, reads = asyncio.get_running_loop(), {}
        for cluster in scope.clusters:
            identity = await self._directory.get_identity(scope.actor, cluster)
            key = repr((cluster, identity, scope.policy.find_visible_namespaces(scope.actor, cluster, scope.command)))
            reader = await scope.get_reader(cluster)
            if key not in self._reads:
                task = asyncio.create_task(_read_names(reader), name=f"names of {cluster}")
                self._reads[key] = _Read(task, loop.time() + _CLUSTER_SECONDS)
                loop.call_later(_CACHE_SECONDS, self._forget_read, key)
            reads[cluster] = self._reads[key]
        if pending := [read for read in reads.values() if not read.task.done()]:
            time_left = max(read.deadline for read in pending) - loop.time()
            await asyncio.wait([read.task for read in pending], timeout=max(0, time_left))
        done = {cluster: read.task for cluster, read in reads.items() if read.task.done() and not read.task.cancelled()}
        return {cluster: names for cluster, task in done.items() if (names := task.result()) is not None}

    def _forget_read(self, key: str) -> None:
        self._reads.pop(key).task.cancel()


async def _read_names(reader: Reader) -> _ClusterNames | None:
    try:
        namespaces, workloads = await gather_both(
            reader.list_namespaces(), reader.workloads.list(None, manifest_if=lambda _: False)
        )
    except SteersmanError:
        return None
    return _ClusterNames(reader, sorted(namespaces), sorted(workloads, key=get_app_name))


async def _list_values(
    kind: FieldKind, command: Command, scope: RequestScope, names: dict[str, _ClusterNames], answers: Answers
) -> Sequence[Suggestion]:
    """Return apps, places or versions, those of the chosen place first. Only places that allow `command` count."""
    chosen_place, app = answers.get(PLACE, "").strip(), answers.get("app", "")

    def is_chosen(place: Place) -> bool:
        return (
            chosen_place in (str(place), place.cluster, place.namespace)
            if chosen_place
            else place == scope.default_place
        )

    @cache
    def may_use(place: Place) -> bool:
        return bool(scope.policy.list_grants(scope.actor.id, place, command))

    workloads = sorted(
        (workload for cluster in names.values() for workload in cluster.workloads),
        key=lambda workload: not is_chosen(workload.place),
    )
    if kind is FieldKind.APP:
        usable = (workload for workload in workloads if may_use(workload.place))
        return _merge_suggestions((get_app_name(workload), str(workload.place)) for workload in usable)
    if kind is FieldKind.VERSION:
        return await _list_versions(_match_app(app, workloads), names) if app else _list_running(workloads)
    homes = {workload.place for workload in _match_app(app, workloads)}
    places = [Place(cluster, "") for cluster in scope.clusters]
    if command.args.takes_namespace:
        places += [Place(name, namespace) for name, cluster in names.items() for namespace in cluster.namespaces]
    return [
        Suggestion(str(place), f"{app} runs here" if place in homes else "")
        for place in sorted(filter(may_use, places), key=lambda place: (place not in homes, not is_chosen(place)))
    ]


def _match_app(app: str, workloads: Sequence[Workload]) -> Sequence[Workload]:
    try:
        return match_workloads(AppRef.parse(app.strip()), workloads)
    except ValueError:
        return ()


def _list_running(workloads: Sequence[Workload]) -> list[Suggestion]:
    """Return the versions of all apps, for a form that does not tell which app is chosen."""
    images = ((workload, _get_main_image(workload)) for workload in workloads)
    return _merge_suggestions(
        (_format_version(image, image), f"{get_app_name(workload)} in {workload.place}")
        for workload, image in images
        if image
    )


async def _list_versions(workloads: Sequence[Workload], names: dict[str, _ClusterNames]) -> list[Suggestion]:
    """Return the versions that an app runs anywhere, then those of its revisions. The first workload is the target."""

    async def list_past(workload: Workload) -> list[tuple[str, str]]:
        main = find_default_container(workload, get_app_name(workload))
        with suppress(SteersmanError, TimeoutError):
            async with asyncio.timeout(_REVISION_SECONDS):
                revisions = await names[workload.place.cluster].reader.workloads.list_revisions(workload)
            return [
                (container.image, f"revision {revision.number} in {workload.place}")
                for revision in sorted(revisions, key=lambda revision: -revision.number)
                for container in revision.containers
                if main and container.name == main.name and container.image != main.image
            ]
        return []

    running = [(image, f"runs in {workload.place}") for workload in workloads if (image := _get_main_image(workload))]
    histories = await asyncio.gather(*map(list_past, workloads[:_MOST_HISTORIES]))
    images = [*running, *(entry for history in histories for entry in history)]
    return _merge_suggestions((_format_version(image, images[0][0]), source) for image, source in images)


def _get_main_image(workload: Workload) -> str:
    container = find_default_container(workload, get_app_name(workload))
    return container.image if container else ""


def _format_version(image: str, running: str) -> str:
    """Return the version of an image, or the whole image where the version alone would mean another one."""
    version = format_relative_version(image, running)
    with suppress(ValueError):
        if str(Image.resolve(version, running)) == image:
            return version
    return image


def _merge_suggestions(entries: Iterable[tuple[str, str]]) -> list[Suggestion]:
    sources: dict[str, dict[str, None]] = {}
    for value, source in entries:
        sources.setdefault(value, {})[source] = None
    return [Suggestion(value, ", ".join(known_from)) for value, known_from in sources.items()]
