"""Check the references in a policy: every name that is used is defined, and no person appears twice."""

from collections.abc import Collection, Iterator, Mapping
from fnmatch import fnmatchcase
from itertools import chain, islice

from bot.core.command import Action, Command, CommandRegistry, Decision
from bot.core.policy.rules import matches_any
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.policyfile.models import ApprovalPart, GatePart, PeoplePart, PolicyShape, is_user_group
from bot.policyfile.problem import PolicyProblem
from bot.policyfile.yaml_reader import Path, YamlDocument

_MOST = 100  # each unknown name is compared with all known ones
READS = "reads"
"""Among a role's commands: all that change nothing."""


def check_references(shape: PolicyShape, document: YamlDocument, registry: CommandRegistry) -> Iterator[PolicyProblem]:
    """Everything that does not fit together, each with its line."""
    errors = chain(
        _check_people(shape),
        _check_groups(shape),
        _check_commands(shape, registry),
        _check_grants(shape),
        _check_gates(shape),
        _check_break_glass(shape),
        _check_channels(shape),
    )
    for path, message in islice(errors, _MOST):
        yield PolicyProblem(document.find_line(path), message)
    if next(errors, None):
        yield PolicyProblem(0, f"the check stopped after {_MOST} problems; there are more")


def list_member_ids(shape: PolicyShape, members_part: PeoplePart) -> tuple[str, ...]:
    """Return the distinct ids of these people and group members. Each is a different person or a user group."""
    members = (member for group in members_part.groups for member in shape.groups.get(group, ()))
    return tuple(dict.fromkeys([*members_part.people, *members]))


_PathErrors = Iterator[tuple[Path, str]]


def _check_people(shape: PolicyShape) -> _PathErrors:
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
            item_path: Path = ("people", key, "accounts", at)
            if account in shape.people:
                yield item_path, f"`{account}` is under `people` already: each person is listed once"
            elif account in names:
                yield item_path, f"accounts are ids: `{account}` is a name, that of `{names[account]}`"
            elif (other := owners.setdefault(account, key)) != key:
                yield item_path, f"`{account}` is an account of `{other}` already"


def _check_groups(shape: PolicyShape) -> _PathErrors:
    group_names: dict[str, str] = {}
    for group, members in shape.groups.items():
        for at, member in enumerate(members):
            if not is_user_group(member):
                yield from _check_person(shape, member, ("groups", group, at))
            elif len(members) > 1:
                yield ("groups", group, at), f"a user group stands alone: `{group}: {member}`, and the others elsewhere"
            elif (other := group_names.setdefault(member, group)) != group:
                yield ("groups", group), f"`{member}` is called `{other}` already"


def _check_commands(shape: PolicyShape, registry: CommandRegistry) -> _PathErrors:
    for role, part in shape.roles.items():
        for at, pattern in enumerate(part.commands):
            if pattern != READS:
                yield from _check_command_pattern(pattern, ("roles", role, "commands", at), registry, registry)
    actions = [command for command in registry if isinstance(command, Action)]
    for number, gate in enumerate(shape.gates):
        for at, pattern in enumerate(gate.commands):
            yield from _check_command_pattern(pattern, ("gates", number, "commands", at), registry, actions)


def _check_command_pattern(
    pattern: str, path: Path, registry: CommandRegistry, candidates: Collection[Command] | CommandRegistry
) -> _PathErrors:
    if any(fnmatchcase(command.name, pattern) for command in candidates if not isinstance(command, Decision)):
        return
    command = registry.find(pattern)
    if command is None:
        near = find_nearest(pattern, [each.name for each in candidates])
        yield path, f"no command is called `{pattern}`. {format_did_you_mean(near)}".strip()
    elif command.name != pattern:
        yield path, f"`{pattern}` is another name of `{command.name}`: use that"
    elif isinstance(command, Decision):
        yield path, f"`{pattern}` needs no grant: the request determines who may use it"
    else:
        yield path, f"`{pattern}` changes nothing, and gates apply only to changes"


def _check_grants(shape: PolicyShape) -> _PathErrors:
    for number, grant in enumerate(shape.grants):
        at: Path = ("grants", number)
        yield from _check_defined(grant.role, shape.roles, "role", (*at, "role"))
        yield from _check_members(shape, grant, at)
        yield from _check_clusters(shape, grant.clusters, at)


def _check_gates(shape: PolicyShape) -> _PathErrors:
    for number, gate in enumerate(shape.gates):
        at: Path = ("gates", number)
        yield from _check_clusters(shape, gate.clusters, at)
        yield from _check_environments(shape, gate, at)
        if gate.exempt is not None:
            yield from _check_members(shape, gate.exempt, (*at, "exempt"))
        if gate.ask is not None:
            exempt = list_member_ids(shape, gate.exempt) if gate.exempt else ()
            yield from _check_approvers(shape, gate.ask, exempt, (*at, "ask"))


def _check_environments(shape: PolicyShape, gate: GatePart, at: Path) -> _PathErrors:
    """What is named must exist, and on the clusters that are named beside it."""
    covered = {part.environment for name, part in shape.clusters.items() if matches_any(gate.clusters, name)}
    for number, environment in enumerate(gate.environments):
        if "environments" in gate.model_fields_set and covered and environment not in covered:
            yield (*at, "environments", number), f"none of the clusters that this gate covers is `{environment}`"


def _check_approvers(shape: PolicyShape, ask: ApprovalPart, exempt: Collection[str], at: Path) -> _PathErrors:
    """Check the approvers. A sole approver must be exempt, or their own requests could never be approved."""
    yield from (unknown := list(_check_members(shape, ask, at)))
    if ask.undo_alone is not None:
        yield from _check_members(shape, ask.undo_alone, (*at, "undo-alone"))
    approvers = list_member_ids(shape, ask)
    if unknown or any(
        is_user_group(approver) for approver in approvers
    ):  # members change, so they are checked at request time
        return
    if len(approvers) < ask.quorum:
        yield (
            (*at, "quorum"),
            f"{ask.quorum} must approve, and only {len(approvers)} could: name more people, or ask fewer",
        )
    elif len(approvers) == 1 and approvers[0] not in exempt:
        yield (
            at,
            f"only `{approvers[0]}` could approve, and nobody could approve their own request: name another person too",
        )


def _check_break_glass(shape: PolicyShape) -> _PathErrors:
    for number, break_glass in enumerate(shape.break_glass):
        yield from _check_members(shape, break_glass, ("break-glass", number))
        yield from _check_clusters(shape, break_glass.clusters, ("break-glass", number))


def _check_channels(shape: PolicyShape) -> _PathErrors:
    for channel, place in shape.channels.items():
        yield from _check_defined(place.cluster, shape.clusters, "cluster", ("channels", channel, "cluster"))
        if place.mention:
            yield from _check_defined(place.mention, shape.groups, "group", ("channels", channel, "mention"))


def _check_members(shape: PolicyShape, members_part: PeoplePart, path: Path) -> _PathErrors:
    for at, person in enumerate(members_part.people):
        yield from _check_person(shape, person, (*path, "people", at))
    for at, group in enumerate(members_part.groups):
        yield from _check_defined(group, shape.groups, "group", (*path, "groups", at))


def _check_clusters(shape: PolicyShape, clusters: Collection[str], path: Path) -> _PathErrors:
    for at, pattern in enumerate(clusters):
        item_path: Path = (*path, "clusters", at)
        if "*" not in pattern:
            yield from _check_defined(pattern, shape.clusters, "cluster", item_path)
        elif not any(fnmatchcase(cluster, pattern) for cluster in shape.clusters):
            yield (
                item_path,
                f"no cluster of this policy matches `{pattern}`. There are {join_names(list(shape.clusters))}",
            )


def _check_person(shape: PolicyShape, name: str, path: Path) -> _PathErrors:
    if name in shape.people:
        return
    if is_user_group(name) and name not in shape.people:
        yield path, f"`{name}` is a user group of Slack: give it a name under `groups`, and use that"
    elif ids := [key for key, person in shape.people.items() if name == person.name and name not in shape.people]:
        yield path, f"people are named by their id here: `{name}` is {join_names(ids)}"
    elif owner := next((key for key, person in shape.people.items() if name in person.accounts), None):
        yield path, f"`{name}` is another account of `{owner}`: use that"
    else:
        yield from _check_defined(name, shape.people, "person", path)


def _check_defined(name: str, defined: Mapping[str, object], noun: str, path: Path) -> _PathErrors:
    if name not in defined:
        yield (
            path,
            f"there is no {noun} `{name}` in this policy. {format_did_you_mean(find_nearest(name, defined))}".strip(),
        )
