"""Check the references in a policy: every name that is used is defined, and no person appears twice."""

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from fnmatch import fnmatchcase
from itertools import chain, islice

from bot.core.command import Action, Command, CommandRegistry, Decision
from bot.core.policy.rules import WORKSPACE, Mode, Person, matches_any
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.policyfile.models import ApprovalPart, GatePart, PeoplePart, PolicyShape, is_user_group
from bot.policyfile.problem import PolicyProblem
from bot.policyfile.yaml_reader import Path, YamlDocument

_MOST = 100  # each unknown name is compared with all known ones
_MAILBOX = re.compile(r"[-a-z0-9_.+']+", re.ASCII)
_SLACK_ID = re.compile(r"[UWS][A-Z0-9]{8,}", re.ASCII)
READS = "reads"
"""Among a role's commands: all that change nothing."""


def check_references(shape: PolicyShape, document: YamlDocument, registry: CommandRegistry) -> Iterator[PolicyProblem]:
    """Everything that does not fit together, each with its line."""
    errors = chain(
        _check_admission(shape),
        _check_contexts(shape),
        _check_people(shape),
        _check_groups(shape),
        _check_commands(shape, registry),
        _check_grants(shape),
        _check_gates(shape),
        _check_break_glass(shape),
        _check_channels(shape),
        _check_holds(shape),
    )
    for path, message in islice(errors, _MOST):
        yield PolicyProblem(document.find_line(path), message)
    if next(errors, None):
        yield PolicyProblem(0, f"the check stopped after {_MOST} problems; there are more")


def list_member_ids(shape: PolicyShape, members_part: PeoplePart) -> tuple[str, ...]:
    """Return the distinct ids of these people and group members. Each is a different person or a user group."""
    members = (member for group in members_part.groups for member in shape.groups.get(group, ()))
    return tuple(dict.fromkeys([*members_part.people, *members]))


def is_address(shape: PolicyShape, key: str) -> bool:
    """Whether a person is named by e-mail address. Without `email-domains`, everything is an id."""
    return bool(shape.email_domains) and "@" in key


def list_people(shape: PolicyShape) -> tuple[Person, ...]:
    """Return those under `people`, then those who are only named by address in a group or a rule."""
    listed = [Person(key, part.name, part.user, part.accounts) for key, part in shape.people.items()]
    asks = [gate.ask for gate in shape.gates if gate.ask]
    parts = (*shape.grants, *shape.break_glass, *asks, *(gate.exempt for gate in shape.gates))
    rules = (part.people for part in (*parts, *(ask.undo_alone for ask in asks)) if part)
    keys = dict.fromkeys(chain(*shape.groups.values(), *rules))
    mailboxes = {key: key.partition("@")[0] for key in keys if is_address(shape, key) and key not in shape.people}
    uses = Counter([*mailboxes.values(), *(person.name for person in listed)])
    return (*listed, *(Person(key, name if uses[name] == 1 else key, key) for key, name in mailboxes.items()))


_PathErrors = Iterator[tuple[Path, str]]


def _check_admission(shape: PolicyShape) -> _PathErrors:
    if shape.members == "slack":
        if shape.identity is not Mode.ROLE:
            yield ("members",), "`members: slack` needs `identity: role`: an unlisted person has no Kubernetes user"
    elif not list_people(shape):
        yield (), "`people` is missing: list them, or add `members: slack` to admit the members of Slack's groups"
    elif shape.trusted_groups:
        yield ("trusted-groups",), "`trusted-groups` is about unlisted people, so it needs `members: slack`"
    for at, group in enumerate(shape.trusted_groups):
        yield from _check_defined(group, shape.groups, "group", ("trusted-groups", at))
        if group in shape.groups and not is_user_group(shape.groups[group][0]):
            yield (
                ("trusted-groups", at),
                f"`{group}` is no group of Slack: its people are listed, so they count already",
            )
    if shape.owner and _SLACK_ID.fullmatch(shape.owner) and shape.owner not in shape.people:
        yield ("owner",), f"`{shape.owner}` is not under `people`: write whom to ask, such as `Dave in #platform`"


def _check_contexts(shape: PolicyShape) -> _PathErrors:
    names: dict[str, str] = {}
    for name, part in shape.clusters.items():
        if (other := names.setdefault(part.context or name, name)) != name:
            yield ("clusters", name), f"`{name}` and `{other}` have the same context: each cluster has one name"


def _check_address(shape: PolicyShape, address: str, path: Path) -> _PathErrors:
    mailbox, _, domain = address.partition("@")
    if not _MAILBOX.fullmatch(mailbox) or address != address.lower():
        yield path, f"`{address}` must be an e-mail address in lower-case ASCII"
    elif domain not in shape.email_domains:
        yield path, f"`{address}` is not of a domain under `email-domains`: {join_names(shape.email_domains)}"


def _check_trust(shape: PolicyShape, part: PeoplePart, path: Path) -> _PathErrors:
    """Refuse a group that could never count: only listed people count in an untrusted one, and there are none."""
    for at, group in enumerate(part.groups):
        if (
            shape.members == "slack"
            and group in shape.groups
            and group not in shape.trusted_groups
            and not list_people(shape)
        ):
            yield (
                (*path, "groups", at),
                f"nobody in `{group}` counts here, because nobody is listed: list them under `people`, or add "
                f"`trusted-groups: [{group}]` if you trust everyone who can change that group in Slack",
            )


def _check_people(shape: PolicyShape) -> _PathErrors:
    names: dict[str, str] = {}
    users: dict[str, str] = {}
    for key, person in shape.people.items():
        if is_address(shape, key):
            yield from _check_address(shape, key, ("people", key))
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
            elif is_address(shape, account):
                yield item_path, f"accounts are member ids: `{account}` is an e-mail address"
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
            elif member == WORKSPACE and shape.members != "slack":
                yield ("groups", group), "`workspace` admits people who are not listed, so it needs `members: slack`"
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
            yield from _check_trust(shape, gate.exempt, (*at, "exempt"))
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
    yield from _check_trust(shape, ask, at)
    if ask.undo_alone is not None:
        yield from _check_trust(shape, ask.undo_alone, (*at, "undo-alone"))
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
        yield from _check_trust(shape, break_glass, ("break-glass", number))
        yield from _check_clusters(shape, break_glass.clusters, ("break-glass", number))


def _check_channels(shape: PolicyShape) -> _PathErrors:
    for channel, place in shape.channels.items():
        yield from _check_defined(place.cluster, shape.clusters, "cluster", ("channels", channel, "cluster"))
        if place.mention:
            yield from _check_mention(shape, place.mention, ("channels", channel, "mention"))
        routes = [(route.namespace or place.namespace, route.app, route.labels) for route in place.alerts or ()]
        for at, route in enumerate(place.alerts or ()):
            path: Path = ("channels", channel, "alerts", at)
            if route.mention:
                yield from _check_mention(shape, route.mention, (*path, "mention"))
            if routes[at] in routes[:at]:
                yield path, "an earlier entry selects the same alerts: keep one of the two"


def _check_holds(shape: PolicyShape) -> _PathErrors:
    for at, hold in enumerate(shape.holds):
        yield from _check_clusters(shape, hold.clusters, ("holds", at))


def _check_mention(shape: PolicyShape, group: str, path: Path) -> _PathErrors:
    yield from _check_defined(group, shape.groups, "group", path)
    if WORKSPACE in shape.groups.get(group, ()):
        yield path, f"`{group}` is the whole workspace, which alerts do not notify: name a smaller group"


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
    if is_address(shape, name):
        yield from _check_address(shape, name, path)
        if other := next((key for key, person in shape.people.items() if person.user == name), None):
            yield path, f"`{name}` is the Kubernetes user of `{other}`: use that id"
    elif "@" in name:
        yield (
            path,
            f"`{name}` is an e-mail address: add `email-domains: [{name.rpartition('@')[2]}]`, or use the member id",
        )
    elif is_user_group(name):
        yield path, f"`{name}` is a user group of Slack: give it a name under `groups`, and use that"
    elif ids := [key for key, person in shape.people.items() if name == person.name and name not in shape.people]:
        yield path, f"people are named by their id here: `{name}` is {join_names(ids)}"
    elif owner := next((key for key, person in shape.people.items() if name in person.accounts), None):
        yield path, f"`{name}` is another account of `{owner}`: use that"
    elif shape.email_domains and name.isupper():
        entry = f"`{name}: {{name: NAME, user: KUBERNETES-USER}}`"
        yield path, f"there is no person `{name}` in this policy. A member id needs an entry under `people`: {entry}"
    else:
        yield from _check_defined(name, shape.people, "person", path)


def _check_defined(name: str, defined: Mapping[str, object], noun: str, path: Path) -> _PathErrors:
    if name not in defined:
        yield (
            path,
            f"there is no {noun} `{name}` in this policy. {format_did_you_mean(find_nearest(name, defined))}".strip(),
        )
