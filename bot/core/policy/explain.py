"""What a policy would decide about a line: the decision, the rule behind it, and who else may.

Pure: nothing is asked of a cluster, so an app's namespace is what the policy, the channel or the line says.
"""

from dataclasses import dataclass, replace
from typing import assert_never

from bot.core.args import AppRef, ClusterArgs, PlaceArgs, TypedPlace
from bot.core.command import Action, Command, Decision
from bot.core.errors import NotFound, UsageError
from bot.core.listing import pluralize
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.place_words import split_place
from bot.core.people import Actor
from bot.core.plan import Place, Risk
from bot.core.policy.context_names import shorten_contexts
from bot.core.policy.engine import Allow, Confirm, Deny, NeedsApproval, Policy, PolicyDecision, describe_members
from bot.core.policy.rules import WORKSPACE, Gate, Grant, Person, get_min_risk, widen_place
from bot.core.policy.user_groups import with_sample_member
from bot.core.policy.wording import (
    describe_break_glass,
    describe_caveats,
    describe_condition,
    describe_gate,
    describe_gate_scope,
    describe_stricter_changes,
    list_bypass_options,
)
from bot.core.reply import Note, Part, Reply, Tone, fields
from bot.core.rights import describe_who_may_decide
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names


@dataclass(frozen=True, slots=True)
class ExplainInput:
    """The input to explain: a person by id or name (or a group), the line, and their channel ("" for none)."""

    person: str
    line: str
    channel: str = ""


def explain_line(policy: Policy, parser: CommandParser, explain_input: ExplainInput) -> Reply:
    """Explain one line. Raises UsageError for a line or a place that cannot be read, NotFound for unknown names."""
    policy, person = _find_person(policy, explain_input.person)
    subject = f"@{person.name}" if person.listed else f"An unlisted member of {person.name}"
    parsed = parser.parse(explain_input.line)
    command = parsed.command
    app: object = getattr(parsed.args, "app", None)
    if isinstance(command, Decision):
        return Reply(describe_who_may_decide(command))
    if not isinstance(parsed.args, ClusterArgs):
        return Reply(f"{subject} may `{command.name}`: everyone in the policy may.", Tone.GOOD)
    app_namespace = policy.find_app_namespace(app.name) if isinstance(app, AppRef) else ""
    place = _resolve_place(policy, parsed.where, app_namespace, explain_input.channel, args=parsed.args)
    actor = Actor(person.id, person.name)
    scope = widen_place(place) if isinstance(command, Action) else place
    policy_query = _PolicyQuery(policy, actor, command, scope, (app.name,) if isinstance(app, AppRef) else ())
    decision = policy_query.decide()
    identity = policy.get_identity(actor, place.cluster)
    others = policy.format_permitted(command, scope, person.id)
    tone, headline = _describe_decision(decision, subject, command, place)
    granted = policy.list_grants(person.id, scope, command)
    rows: tuple[tuple[str, str | None], ...] = (
        ("Granted by", _describe_grant(granted[0]) if granted else None),
        ("Held up by", "\n".join(_describe_gate(gate, policy) for gate in policy_query.list_applying_gates()) or None),
        ("Exempt from", "\n".join(_describe_gate(gate, policy) for gate in policy_query.list_exempted_gates()) or None),
        ("As user", identity.user),
        ("With groups", ", ".join(identity.groups) or "none"),
        ("For", ", ".join(value for values in identity.extra.values() for value in values)),
        ("Who else may", ", ".join(others) or "nobody"),
    )
    notes = (*_build_notes(policy_query, decision, granted=bool(granted)), *_build_user_group_note(policy))
    return Reply(headline, tone, (fields(rows), *notes), str(place))


def describe_people(policy: Policy) -> str:
    """`9 people`, or `2 people, the members of 3 Slack groups`."""
    listed = pluralize(len(policy.people), "person", "people")
    if not policy.admission.unlisted or not policy.user_groups:
        return listed
    whole = any(group.id == WORKSPACE for group in policy.user_groups)
    groups = "the workspace" if whole else pluralize(len(policy.user_groups), "Slack group")
    return f"{listed}, the members of {groups}" if policy.people else f"the members of {groups}"


def describe_unlisted(policy: Policy) -> tuple[str, ...]:
    """Return a line for each grant that counts for people who are not listed."""
    groups = policy.user_groups if policy.admission.unlisted else ()
    return tuple(
        f"{_format_line_prefix(grant.line)}{describe_members(group)} is {grant.role}: {grant.scope_text}"
        for grant in policy.grants
        for group in groups
        if group.id in grant.people
    )


def describe_cluster_names(policy: Policy) -> tuple[str, ...]:
    """Return advice for each cluster that has the long name of its context, or the name of a namespace."""
    short_names = shorten_contexts([rule.name for rule in policy.clusters])
    namespaces = {
        *(rule.place.namespace for rule in policy.channels),
        *(rule.namespace for rule in policy.apps),
        *(namespace for grant in policy.grants for namespace in grant.namespaces),
    }
    long_names = (
        f'Messages would be shorter with `{short_name}: {{context: "{name}"}}` under `clusters`; see docs/policy.md.'
        for name, short_name in short_names.items()
        if short_name != name
    )
    shared_names = (
        f"{name} names a cluster and a namespace, so `in {name}` could mean both. "
        "Give the cluster another name; see docs/policy.md."
        for name in short_names
        if name in namespaces
    )
    return (*long_names, *shared_names)


def describe_rules(policy: Policy) -> tuple[str, ...]:
    """Return a line for each gate of a policy, and for each group of people who may use break-glass."""
    gates = [
        f"{_format_line_prefix(gate.line)}{describe_gate_scope(gate)}: {describe_gate(gate, policy)}"
        for gate in policy.gates
    ]
    return (
        *gates,
        *(f"{_format_line_prefix(rule.line)}{describe_break_glass(rule, policy)}" for rule in policy.break_glass),
    )


@dataclass(frozen=True, slots=True)
class _PolicyQuery:
    """One person, one command and one place, put to the policy in several ways."""

    policy: Policy
    actor: Actor
    command: Command
    place: Place
    names: tuple[str, ...]

    def decide(self, risk: Risk = Risk.LOW) -> PolicyDecision:
        """Return the decision, at no less than the command's own risk."""
        risk = max(risk, get_min_risk(self.command))
        # The gates of every namespace stand before a change of the whole cluster.
        place = Place(self.place.cluster, "") if self.place.namespace == "*" else self.place
        denial = self.policy.check_grant(self.actor, self.command, self.place)
        return denial or self.policy.decide(self.actor, self.command, place, risk, names=self.names)

    def list_applying_gates(self, risk: Risk = Risk.LOW) -> tuple[Gate, ...]:
        """Return the gates that apply, testing each one separately."""
        return tuple(gate for gate in self.policy.gates if self._gate_applies(gate, risk))

    def list_exempted_gates(self) -> tuple[Gate, ...]:
        """Return the gates that apply to other people."""
        return tuple(
            gate
            for gate in self.policy.gates
            if self.actor.id in gate.exempt and self._gate_applies(replace(gate, exempt=()), Risk.LOW)
        )

    def _gate_applies(self, gate: Gate, risk: Risk) -> bool:
        with_gate = replace(self, policy=replace(self.policy, gates=(gate,)))
        without_gates = replace(self, policy=replace(self.policy, gates=()))
        return with_gate.decide(risk) != without_gates.decide(risk)


def _find_person(policy: Policy, typed: str) -> tuple[Policy, Person]:
    """Return a listed person, or an unlisted member of the group of this name with a policy that has them."""
    name = typed.removeprefix("@")
    for person in policy.people:
        if name in (person.id, person.name, *person.accounts):
            return policy, person
    groups = {group.name: group for group in policy.user_groups if policy.admission.unlisted}
    if name in groups:
        return with_sample_member(policy, groups[name])
    known_names = [*(person.name for person in policy.people), *groups]
    hint = format_did_you_mean(find_nearest(name, known_names)) or f"There are {join_names(known_names)}."
    if groups:
        hint = f"For an unlisted person, name their group. {hint}"
    raise NotFound(f"The policy names no person called `{name}`.", hint=hint)


def _resolve_place(
    policy: Policy, typed_place: TypedPlace, app_namespace: str, channel: str, *, args: ClusterArgs
) -> Place:
    """A word is a cluster where the policy has one of that name, else a namespace."""
    names = [rule.name for rule in policy.clusters]
    default = policy.find_default_place(channel)
    if channel and default is None:
        known_names = [rule.channel for rule in policy.channels]
        raise NotFound(
            f"The policy knows no channel `{channel}`.", hint=format_did_you_mean(find_nearest(channel, known_names))
        )
    cluster, namespace = typed_place.cluster, typed_place.namespace
    for word in typed_place.words:
        if word in names or "/" in word:
            cluster, typed_namespace = split_place(word, names)
            namespace = typed_namespace or namespace
        else:
            namespace = word
    is_whole_cluster = args.cluster_is_whole and bool(cluster) and not namespace and not getattr(args, "app", None)
    cluster = cluster or (default.cluster if default else "") or (names[0] if len(names) == 1 else "")
    if not cluster:
        raise UsageError("On which cluster?", hint=f"Say for example `on {names[0]}`, or name a --channel.")
    if cluster not in names:
        hint = format_did_you_mean(find_nearest(cluster, names)) or f"There are {join_names(names)}."
        raise NotFound(f"The policy knows no cluster `{cluster}`.", hint=hint)
    if not isinstance(args, PlaceArgs) or typed_place.everywhere or is_whole_cluster:
        return Place(cluster, "")
    namespace = namespace or app_namespace or (default.namespace if default else "")
    if not namespace:
        raise UsageError(
            "In which namespace?", hint="Say for example `in shop`, name a --channel, or give the app a home in `apps`."
        )
    return Place(cluster, namespace)


def _describe_decision(decision: PolicyDecision, who: str, command: Command, place: Place) -> tuple[Tone, str]:
    subject = f"`{command.name}` in {place}"
    match decision:
        case Allow():
            return Tone.GOOD, f"{who} may {subject}."
        case Confirm():
            return Tone.WAIT, f"{who} may {subject} once they confirm it."
        case NeedsApproval():
            return Tone.WAIT, f"{who} may {subject} {describe_condition(decision)}."
        case Deny():
            return Tone.BAD, f"{who} may not {subject}."
        case _:
            assert_never(decision)


def _build_notes(policy_query: _PolicyQuery, decision: PolicyDecision, *, granted: bool) -> tuple[Part, ...]:
    if isinstance(decision, Deny):
        reason = decision.reason if granted else "No grant gives this here: what is not granted is denied."
        return Note(reason), Note(decision.hint)
    policy, actor, command, place = policy_query.policy, policy_query.actor, policy_query.command, policy_query.place
    bypasses = list_bypass_options(policy, actor, command, place, get_min_risk(command), policy_query.names)
    usual = policy_query.list_applying_gates()
    stricter = describe_stricter_changes(policy, actor, command, place, policy_query.names)
    danger_gates = [
        _describe_gate(gate, policy) for gate in policy_query.list_applying_gates(Risk.DANGER) if gate not in usual
    ]
    checked_place = Place(place.cluster, "") if place.namespace == "*" else place
    caveat = describe_caveats(policy, actor, command, checked_place, policy_query.names)
    return (
        *(Note(f"At once {bypass}.") for bypass in bypasses),
        *(Note(f"{text[0].upper()}{text[1:]}.") for text in stricter),
        *(Note(f"If the change is dangerous: {text}") for text in danger_gates),
        *((Note(caveat),) if caveat else ()),
        Note("The cluster's own rights count as well: `can` asks it."),
    )


def _build_user_group_note(policy: Policy) -> tuple[Note, ...]:
    names = [group.name for group in policy.user_groups if group.id != WORKSPACE]
    if not names:
        return ()
    effect = "no further membership is assumed" if policy.admission.unlisted else "those groups count as empty"
    return (Note(f"Who is in {join_names(names)} is known only to Slack: here {effect}."),)


def _describe_grant(grant: Grant) -> str:
    where = f"on {', '.join(grant.clusters)} in {', '.join(grant.namespaces)}"
    return f"{_format_line_prefix(grant.line)}the role {grant.role}, {where}"


def _describe_gate(gate: Gate, policy: Policy) -> str:
    return f"{_format_line_prefix(gate.line)}{describe_gate(gate, policy)}. {gate.reason}"


def _format_line_prefix(line: int) -> str:
    return f"line {line}: " if line else ""
