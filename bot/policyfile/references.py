"""Check the references in a policy: every name that is used is defined, and no person appears twice."""

from collections.abc import Collection, Iterator, Mapping
from fnmatch import fnmatchcase
from itertools import chain, islice

from bot.core.command import Action, Command, CommandRegistry, Decision
from bot.core.policy.rules import matches
from bot.core.text.suggest import did_you_mean, listed, nearest
from bot.policyfile.models import AskPart, GatePart, PolicyShape, WhoPart, is_user_group
from bot.policyfile.problem import Problem
from bot.policyfile.yaml_reader import Document, Path

_MOST = 100  # each unknown name is compared with all known ones
READS = "reads"
"""Among a role's commands: all that change nothing."""


def check(shape: PolicyShape, document: Document, registry: CommandRegistry) -> Iterator[Problem]:
    """Everything that does not fit together, each with its line."""
    found = chain(
        _people(shape),
        _groups(shape),
        _commands(shape, registry),
        _grants(shape),
        _gates(shape),
        _glass(shape),
        _channels(shape),
    )
    for path, message in islice(found, _MOST):
        yield Problem(document.line(path), message)
    if next(found, None):
        yield Problem(0, f"the check stopped after {_MOST} problems; there are more")


def everybody(shape: PolicyShape, who: WhoPart) -> tuple[str, ...]:
    """Return the distinct ids of these people and group members. Each is a different person or a user group."""
    members = (member for group in who.groups for member in shape.groups.get(group, ()))
    return tuple(dict.fromkeys([*who.people, *members]))


_Found = Iterator[tuple[Path, str]]


def _people(shape: PolicyShape) -> _Found:
    names: dict[str, str] = {}
    users: dict[str, str] = {}
    for key, person in shape.people.items():
        if (other := names.setdefault(person.name, key)) != key:
            yield ("people", key, "name"), f"`{key}` and `{other}` are both called `{person.name}`"
        if (other := users.setdefault(person.user, key)) != key:
            both = f"`{key}` and `{other}` both act as the Kubernetes user `{person.user}`"
            yield ("people", key, "user"), f"{both}: each needs their own"
    owners: dict[str, str] = {}
    for key, person in shape.people.items():
        for at, account in enumerate(person.accounts):
            here: Path = ("people", key, "accounts", at)
            if account in shape.people:
                yield here, f"`{account}` is under `people` already: each person is listed once"
            elif account in names:
                yield here, f"accounts are ids: `{account}` is a name, that of `{names[account]}`"
            elif (other := owners.setdefault(account, key)) != key:
                yield here, f"`{account}` is an account of `{other}` already"


def _groups(shape: PolicyShape) -> _Found:
    called: dict[str, str] = {}
    for group, members in shape.groups.items():
        for at, member in enumerate(members):
            if not is_user_group(member):
                yield from _person(shape, member, ("groups", group, at))
            elif len(members) > 1:
                yield ("groups", group, at), f"a user group stands alone: `{group}: {member}`, and the others elsewhere"
            elif (other := called.setdefault(member, group)) != group:
                yield ("groups", group), f"`{member}` is called `{other}` already"


def _commands(shape: PolicyShape, registry: CommandRegistry) -> _Found:
    for role, part in shape.roles.items():
        for at, pattern in enumerate(part.commands):
            if pattern != READS:
                yield from _pattern(pattern, ("roles", role, "commands", at), registry, registry)
    actions = [command for command in registry if isinstance(command, Action)]
    for number, gate in enumerate(shape.gates):
        for at, pattern in enumerate(gate.commands):
            yield from _pattern(pattern, ("gates", number, "commands", at), registry, actions)


def _pattern(
    pattern: str, path: Path, registry: CommandRegistry, meant: Collection[Command] | CommandRegistry
) -> _Found:
    if any(fnmatchcase(command.name, pattern) for command in meant if not isinstance(command, Decision)):
        return
    command = registry.find(pattern)
    if command is None:
        near = nearest(pattern, [each.name for each in meant])
        yield path, f"no command is called `{pattern}`. {did_you_mean(near)}".strip()
    elif command.name != pattern:
        yield path, f"`{pattern}` is another name of `{command.name}`: use that"
    elif isinstance(command, Decision):
        yield path, f"`{pattern}` needs no grant: the request determines who may use it"
    else:
        yield path, f"`{pattern}` changes nothing, and gates apply only to changes"


def _grants(shape: PolicyShape) -> _Found:
    for number, grant in enumerate(shape.grants):
        at: Path = ("grants", number)
        yield from _named(grant.role, shape.roles, "role", (*at, "role"))
        yield from _who(shape, grant, at)
        yield from _on(shape, grant.clusters, at)


def _gates(shape: PolicyShape) -> _Found:
    for number, gate in enumerate(shape.gates):
        at: Path = ("gates", number)
        yield from _on(shape, gate.clusters, at)
        yield from _environments(shape, gate, at)
        if gate.exempt is not None:
            yield from _who(shape, gate.exempt, (*at, "exempt"))
        if gate.ask is not None:
            exempt = everybody(shape, gate.exempt) if gate.exempt else ()
            yield from _ask(shape, gate.ask, exempt, (*at, "ask"))


def _environments(shape: PolicyShape, gate: GatePart, at: Path) -> _Found:
    """What is named must exist, and on the clusters that are named beside it."""
    meant = {part.environment for name, part in shape.clusters.items() if matches(gate.clusters, name)}
    for number, environment in enumerate(gate.environments):
        if "environments" in gate.model_fields_set and meant and environment not in meant:
            yield (*at, "environments", number), f"none of the clusters that this gate covers is `{environment}`"


def _ask(shape: PolicyShape, ask: AskPart, exempt: Collection[str], at: Path) -> _Found:
    """Check the approvers. A sole approver must be exempt, or their own requests could never be approved."""
    yield from (unknown := list(_who(shape, ask, at)))
    if ask.undo_alone is not None:
        yield from _who(shape, ask.undo_alone, (*at, "undo-alone"))
    able = everybody(shape, ask)
    if unknown or any(is_user_group(one) for one in able):  # members change, so they are checked at request time
        return
    if len(able) < ask.quorum:
        yield (*at, "quorum"), f"{ask.quorum} must approve, and only {len(able)} could: name more people, or ask fewer"
    elif len(able) == 1 and able[0] not in exempt:
        yield at, f"only `{able[0]}` could approve, and nobody could approve their own request: name another person too"


def _glass(shape: PolicyShape) -> _Found:
    for number, glass in enumerate(shape.break_glass):
        yield from _who(shape, glass, ("break-glass", number))
        yield from _on(shape, glass.clusters, ("break-glass", number))


def _channels(shape: PolicyShape) -> _Found:
    for channel, place in shape.channels.items():
        yield from _named(place.cluster, shape.clusters, "cluster", ("channels", channel, "cluster"))
        if place.mention:
            yield from _named(place.mention, shape.groups, "group", ("channels", channel, "mention"))


def _who(shape: PolicyShape, who: WhoPart, path: Path) -> _Found:
    for at, person in enumerate(who.people):
        yield from _person(shape, person, (*path, "people", at))
    for at, group in enumerate(who.groups):
        yield from _named(group, shape.groups, "group", (*path, "groups", at))


def _on(shape: PolicyShape, clusters: Collection[str], path: Path) -> _Found:
    for at, pattern in enumerate(clusters):
        here: Path = (*path, "clusters", at)
        if "*" not in pattern:
            yield from _named(pattern, shape.clusters, "cluster", here)
        elif not any(fnmatchcase(cluster, pattern) for cluster in shape.clusters):
            yield here, f"no cluster of this policy matches `{pattern}`. There are {listed(list(shape.clusters))}"


def _person(shape: PolicyShape, said: str, path: Path) -> _Found:
    if said in shape.people:
        return
    if is_user_group(said) and said not in shape.people:
        yield path, f"`{said}` is a user group of Slack: give it a name under `groups`, and use that"
    elif called := [key for key, person in shape.people.items() if said == person.name and said not in shape.people]:
        yield path, f"people are named by their id here: `{said}` is {listed(called)}"
    elif owner := next((key for key, person in shape.people.items() if said in person.accounts), None):
        yield path, f"`{said}` is another account of `{owner}`: use that"
    else:
        yield from _named(said, shape.people, "person", path)


def _named(said: str, known: Mapping[str, object], what: str, path: Path) -> _Found:
    if said not in known:
        yield path, f"there is no {what} `{said}` in this policy. {did_you_mean(nearest(said, known))}".strip()
