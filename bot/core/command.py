"""A command as one value: Query, Action or Decision; what a handler is given; and the registry that collects them.

Every module of `commands/` declares its commands beside their argument models; nothing is registered at import.
"""

import importlib
import inspect
import pkgutil
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from types import ModuleType, SimpleNamespace
from typing import Annotated, Any, Protocol, TypeAlias, TypeVar, get_type_hints

from bot.core.alerts.incident import Incident
from bot.core.alerts.store import AlertsReader
from bot.core.args import Arg, Args, Opt
from bot.core.cluster import Reader, Right
from bot.core.command_words import Keywords, Synonyms
from bot.core.errors import Refused
from bot.core.ledger import ActionRecord, AuditRecord, LedgerReader
from bot.core.locks import LockReader
from bot.core.people import Actor, Identity
from bot.core.plan import ClusterWrite, Json, Place, Plan, Risk
from bot.core.pod import PodOwner
from bot.core.reply import Diff, Reply
from bot.core.samples import SamplesReader
from bot.core.schedules.subscriptions import SubscriptionsReader
from bot.core.services import Services
from bot.core.workload import App

A = TypeVar("A", bound=Args)


@dataclass(frozen=True, slots=True)
class Permission:
    """What the policy says to one person about a command at a place.

    If the command is allowed, `words` is the condition ("once confirmed (…)") or "". Otherwise it is the reason for the
    refusal, and `hint` says who can help.
    """

    allowed: bool
    words: str = ""
    hint: str = ""
    caveat: str = ""
    """What an allowed command may still meet, depending on its plan."""


@dataclass(frozen=True, slots=True)
class Holder:
    """A person who may run a command at a place, by which role, and on what condition ("" without one).

    One who is not `listed` may through a group of the front end. For such a group, `name` is `anyone in sre`.
    """

    name: str
    role: str
    condition: str = ""
    id: str = ""
    caveat: str = ""
    listed: bool = True


class Permissions(Protocol):
    """What the policy says about one person, in words: for `whoami`, `can`, `who-can` and denials."""

    @property
    def policy_name(self) -> str: ...

    @property
    def owner_phrase(self) -> str:
        """Whom to ask for more, as the subject of a sentence."""
        ...

    @property
    def groups(self) -> tuple[str, ...]:
        """The names of the policy's groups."""
        ...

    def is_whole_workspace(self, group: str) -> bool:
        """Whether the policy's group of this name has all members of the front end."""
        ...

    def find_group_name(self, group_id: str) -> str:
        """Return what the policy calls the chat's user group with this id, "" if it does not name it."""
        ...

    def find_name_by_address(self, address: str) -> str:
        """Return the name of the person who is listed by this e-mail address or acts as it, "" if there is none."""
        ...

    def knows_person(self, name: str) -> bool:
        """Whether the policy lists or has admitted a person with this name or id, in any case."""
        ...

    def roles(self) -> tuple[tuple[str, str], ...]:
        """(role, where it holds) pairs."""
        ...

    def may_use(self, command: "Command") -> bool:
        """Tell whether one of the person's roles covers the command at any place."""
        ...

    def permission_for(self, command: "Command", place: Place, app: str = "") -> Permission:
        """Return the ruling for the command's default risk. A riskier plan may face a stricter condition."""
        ...

    def holders(self, command: "Command", place: Place, app: str = "") -> tuple[Holder, ...]:
        """Return all listed people who may, and the unlisted ones that are known, including the caller."""
        ...

    def list_holding_groups(self, command: "Command", place: Place, app: str = "") -> tuple[Holder, ...]:
        """Return the groups whose members may without being listed."""
        ...

    def may_approve(self, action: ActionRecord) -> bool:
        """Whether this person's vote on an action that waits would count, and is still missing."""
        ...

    def list_diffs(self, action: ActionRecord, entries: Sequence[AuditRecord]) -> tuple[Diff, ...]:
        """Return the complete diffs of an action, given its audit records."""
        ...

    def card(self, action: ActionRecord) -> Reply:
        """The card of an action that waits for approval, with its buttons."""
        ...

    def may_review(self, action: ActionRecord) -> bool:
        """Tell whether this person may review a break-glass action."""
        ...


async def _refuse_dry_run(write: ClusterWrite) -> Json:
    raise TypeError(f"only an action may ask for a dry run of {write.target}")


@dataclass(frozen=True, slots=True)
class Context:
    """What a handler is given: who asks, where, and readers bound to that person. Nothing in it can write.

    `place` is resolved (its namespace is "" for cluster-wide commands and for `-A`); `now` is the action's creation
    time, so that planning twice gives one fingerprint; `prefix` is the slash command ("/k8s"), and `channel` is where
    the command was typed; `identities` are the person's on every cluster that they may see. `zone` is the person's time
    zone, "" where it is not known. `incident` is what the line names by its id. `owners` stand in the place of
    `target` where the name is that of an operator's object, a CronJob or another owner of pods.
    """

    actor: Actor
    identity: Identity
    place: Place
    target: App | None
    reader: Reader
    everywhere: tuple[Reader, ...]
    services: Services
    permissions: Permissions
    registry: "CommandRegistry"
    now: datetime
    prefix: str = "/k8s"
    channel: str = ""
    identities: tuple[tuple[str, Identity], ...] = ()
    zone: str = ""
    incident: Incident | None = None
    production: bool = False
    dry_run: Callable[[ClusterWrite], Awaitable[Json]] = _refuse_dry_run
    """Return an object as a write would leave it, for plans that depend on how the API server merges."""
    owners: tuple[PodOwner, ...] = ()

    @property
    def ledger(self) -> LedgerReader:
        return self.services.ledger

    @property
    def locks(self) -> LockReader:
        return self.services.locks

    @property
    def subscriptions(self) -> SubscriptionsReader:
        return self.services.subscriptions

    @property
    def alerts(self) -> AlertsReader:
        return self.services.alerts

    @property
    def samples(self) -> SamplesReader:
        return self.services.samples

    @property
    def holds(self) -> LockReader:
        """The former name of `locks`."""
        return self.services.locks

    @property
    def app(self) -> App:
        """The app of a command whose model is an `AppArgs`."""
        if self.target is None:
            raise LookupError("this command's arguments name no app")
        return self.target

    @property
    def subject_labels(self) -> tuple[str, ...]:
        """The names that alerts have for what the line names: `deploy/web`, `kafka/main`."""
        if self.target is not None:
            return tuple(workload.label for workload in self.target.workloads)
        return tuple(label for owner in self.owners for label in (owner.label, *owner.lower_labels))

    @property
    def namespace(self) -> str | None:
        """The namespace for a list; None with `-A`."""
        return self.place.namespace or None

    def at(self) -> str:
        """The options that say this place on a command line, for buttons: `--cluster dev -n shop`."""
        namespace = f" -n {self.place.namespace}" if self.place.namespace else ""
        return f"--cluster {self.place.cluster}{namespace}"


@dataclass(frozen=True, slots=True, kw_only=True)
class _Findable:
    """How people find a command without knowing its name. Every kind of command has these fields."""

    group: str = ""
    """The task under which `help` lists it: one of `GROUPS` in `parsing/help.py`, or a new one. Default: "Other"."""
    synonyms: tuple[str | Synonyms, ...] = ()
    """Phrases of up to five words that stand for its name in a sentence: `roll back`."""
    keywords: tuple[Keywords, ...] = ()
    """Rules for sentences that cannot be read word by word. A change that they find is only offered as a button."""
    fillers: tuple[str, ...] = ()
    """Words that such a sentence may also have, because they say no more than the change itself."""


@dataclass(frozen=True, slots=True)
class Query(_Findable):
    """A command that only reads.

    `then` is the command to try if this one cannot parse its arguments: `digest daily 09:00`. With `open_to_all` every
    role has it, also one without `reads`.
    """

    name: str
    args: type[Args]
    needs: tuple[Right, ...]
    examples: tuple[str, ...]
    aliases: tuple[str, ...]
    run: Callable[[Context, Any], Awaitable[Reply]]
    then: str = ""
    open_to_all: bool = False
    optional: tuple[Right, ...] = ()
    """Those of `needs` without which the command still works, and only says less."""


@dataclass(frozen=True, slots=True)
class Action(_Findable):
    """A command that changes something: it returns a Plan, the pipeline does the rest.

    `plan_undo` plans the undo of an action of this command, from the former values that were stored with it. Commands
    that only change pod templates need none: the cluster keeps the revisions.
    """

    name: str
    args: type[Args]
    needs: tuple[Right, ...]
    examples: tuple[str, ...]
    aliases: tuple[str, ...]
    risk: Risk
    plan: Callable[[Context, Any], Awaitable[Plan | Reply]]
    plan_undo: "PlanUndo | None" = None
    optional: tuple[Right, ...] = ()
    """Those of `needs` without which the command still works, and only says less."""


PlanUndo: TypeAlias = Callable[[Context, ActionRecord], Awaitable[Plan]]


class DecisionKind(StrEnum):
    """A decision on a waiting action, or, with REVIEW, on a break-glass action."""

    CONFIRM = "confirm"
    CANCEL = "cancel"
    APPROVE = "approve"
    DENY = "deny"
    REVIEW = "review"


class DecisionArgs(Args):
    """Decide on an action."""

    id: Annotated[str, Arg(help="the action's id, as its message shows it")]
    reason: Annotated[str, Opt(help="why; the requester reads it, and the audit keeps it")] = ""


@dataclass(frozen=True, slots=True)
class Decision(_Findable):
    """A command that decides on a waiting action; never itself confirmed or approved."""

    name: str
    args: type[DecisionArgs]
    examples: tuple[str, ...]
    kind: DecisionKind
    aliases: tuple[str, ...] = ()
    needs: tuple[Right, ...] = ()


Command: TypeAlias = Query | Action | Decision


def query(
    name: str,
    *,
    needs: Sequence[Right] = (),
    examples: Sequence[str] = (),
    aliases: Sequence[str] = (),
    then: str = "",
    open_to_all: bool = False,
    optional: Sequence[Right] = (),
    group: str = "",
    synonyms: Sequence[str | Synonyms] = (),
    keywords: Sequence[Keywords] = (),
    fillers: Sequence[str] = (),
) -> Callable[[Callable[[Context, A], Awaitable[Reply]]], Query]:
    """Declare a reading command. The args model is read from the handler's second annotation."""

    def declare(handler: Callable[[Context, A], Awaitable[Reply]]) -> Query:
        extra = tuple(right for right in dict.fromkeys(optional) if right not in needs)
        return Query(
            name,
            _find_args_model(handler),
            (*needs, *extra),
            tuple(examples),
            tuple(aliases),
            handler,
            then,
            open_to_all,
            extra,
            group=group,
            synonyms=tuple(synonyms),
            keywords=tuple(keywords),
            fillers=tuple(fillers),
        )

    return declare


def action(
    name: str,
    *,
    risk: Risk,
    needs: Sequence[Right],
    examples: Sequence[str] = (),
    aliases: Sequence[str] = (),
    plan_undo: PlanUndo | None = None,
    optional: Sequence[Right] = (),
    group: str = "",
    synonyms: Sequence[str | Synonyms] = (),
    keywords: Sequence[Keywords] = (),
    fillers: Sequence[str] = (),
) -> Callable[[Callable[[Context, A], Awaitable[Plan | Reply]]], Action]:
    """Declare a changing command. A handler may answer with a Reply where it must ask back (a choice of versions)."""

    def declare(handler: Callable[[Context, A], Awaitable[Plan | Reply]]) -> Action:
        rights = (*needs, *optional)
        return Action(
            name,
            _find_args_model(handler),
            rights,
            tuple(examples),
            tuple(aliases),
            risk,
            handler,
            plan_undo,
            tuple(optional),
            group=group,
            synonyms=tuple(synonyms),
            keywords=tuple(keywords),
            fillers=tuple(fillers),
        )

    return declare


def get(resource: str) -> Right:
    return _parse_right("get", resource)


def list_(resource: str) -> Right:
    return _parse_right("list", resource)


def watch(resource: str) -> Right:
    return _parse_right("watch", resource)


def create(resource: str) -> Right:
    return _parse_right("create", resource)


def patch(resource: str) -> Right:
    return _parse_right("patch", resource)


def delete_(resource: str) -> Right:
    return _parse_right("delete", resource)


def _parse_right(verb: str, resource: str) -> Right:
    """Parse a resource such as `deployments.apps/scale` into a Right."""
    name, _, subresource = resource.partition("/")
    plural, _, group = name.partition(".")
    return Right(verb, group, plural, subresource)


def _find_args_model(handler: Callable[..., object]) -> type[Args]:
    annotations = {key: value for key, value in handler.__annotations__.items() if key != "return"}
    model = list(annotations.values())[-1]
    if is_postponed := isinstance(model, str):
        # `from __future__ import annotations`. The other annotations may name what only a type checker imports.
        last_argument = SimpleNamespace(__annotations__={"args": model})
        model = get_type_hints(last_argument, inspect.unwrap(handler).__globals__)["args"]
    if not (isinstance(model, type) and issubclass(model, Args)):
        raise TypeError(f"{handler.__name__} must take (ctx: Context, args: SomeArgs)")
    if is_postponed:
        model.model_rebuild()  # else a field whose type is defined after the model silently lacks its `Opt`
    return model


class CommandRegistry:
    """All commands by name and alias. A duplicate name is an error at startup."""

    def __init__(self, commands: Sequence[Command]) -> None:
        by_name: dict[str, Command] = {}
        for command in commands:
            for name in (command.name, *command.aliases):
                if name in by_name:
                    raise ValueError(f"two commands are called {name!r}")
                by_name[name] = command
        self._by_name: Mapping[str, Command] = dict(sorted(by_name.items()))

    @classmethod
    def of(cls, package: ModuleType) -> "CommandRegistry":
        """The command values of every module in a package."""
        commands_by_id: dict[int, Command] = {}
        for info in pkgutil.iter_modules(package.__path__):
            try:
                module = importlib.import_module(f"{package.__name__}.{info.name}")
            except (ImportError, SyntaxError) as error:
                message = f"The command file {package.__name__}/{info.name}.py cannot be loaded: {error}."
                raise Refused(message, hint="Correct the file, or take it out of the folder.") from error
            for value in vars(module).values():
                if isinstance(value, Query | Action | Decision):
                    commands_by_id[id(value)] = value
        try:
            return cls(sorted(commands_by_id.values(), key=lambda command: command.name))
        except ValueError as error:
            message = f"The command files cannot be loaded: {error}."
            raise Refused(message, hint="Give your own command another name.") from error

    def __iter__(self) -> Iterator[Command]:
        """Each command once, by name."""
        return iter(sorted({id(c): c for c in self._by_name.values()}.values(), key=lambda command: command.name))

    def find(self, name: str) -> Command | None:
        return self._by_name.get(name)

    @property
    def names(self) -> tuple[str, ...]:
        """Names and aliases, sorted."""
        return tuple(self._by_name)


# Former names, which command files may import.
Ruling = Permission
TakeBack = PlanUndo
Verdict = DecisionKind
Registry = CommandRegistry
