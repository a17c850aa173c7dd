"""What a policy would decide about a line: the decision, the rule behind it, and who else may.

Pure: nothing is asked of a cluster, so an app's namespace is what the policy, the channel or the line says.
"""

from dataclasses import dataclass, replace
from typing import assert_never

from bot.core.args import AppRef, ClusterArgs, PlaceArgs, Where
from bot.core.command import Action, Command, Decision
from bot.core.errors import NotFound, UsageError
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.place_words import split_place
from bot.core.people import Actor
from bot.core.plan import Place, Risk
from bot.core.policy.engine import Allow, Ask, Confirm, Deny, Policy, PolicyDecision
from bot.core.policy.rules import Gate, Grant, Person, least_risk, widen_place
from bot.core.policy.wording import (
    bypass_options,
    describe_stricter_changes,
    describe_unknown,
    gate_reach,
    gate_words,
    glass_words,
    terms,
)
from bot.core.reply import Note, Part, Reply, Tone, fields
from bot.core.rights import for_whom
from bot.core.text.suggest import did_you_mean, listed, nearest


@dataclass(frozen=True, slots=True)
class Asked:
    """The input to explain: a person by id or name, the line, and their channel ("" for none)."""

    person: str
    line: str
    channel: str = ""


def explain(policy: Policy, grammar: CommandParser, asked: Asked) -> Reply:
    """Explain one line. Raises UsageError for a line or a place that cannot be read, NotFound for unknown names."""
    person = _person(policy, asked.person)
    parsed = grammar.parse(asked.line)
    command = parsed.command
    named: object = getattr(parsed.args, "app", None)
    if isinstance(command, Decision):
        return Reply(for_whom(command))
    if not isinstance(parsed.args, ClusterArgs):
        return Reply(f"@{person.name} may `{command.name}`: everyone in the policy may.", Tone.GOOD)
    home = policy.home(named.name) if isinstance(named, AppRef) else ""
    place = _place(policy, parsed.where, home, asked.channel, args=parsed.args)
    actor = Actor(person.id, person.name)
    scope = widen_place(place) if isinstance(command, Action) else place
    asked_of = _Case(policy, actor, command, scope, (named.name,) if isinstance(named, AppRef) else ())
    decision = asked_of.decision()
    identity = policy.identity(actor, place.cluster)
    others = [f"@{one.name}" for one, _ in policy.holders(command, scope) if one.id != person.id]
    tone, sentence = _verdict(decision, person, command, place)
    granted = policy.grants_of(person.id, scope, command)
    facts: tuple[tuple[str, str | None], ...] = (
        ("Granted by", _grant(granted[0]) if granted else None),
        ("Held up by", "\n".join(_gate(gate, policy) for gate in asked_of.standing()) or None),
        ("Exempt from", "\n".join(_gate(gate, policy) for gate in asked_of.lifted()) or None),
        ("As user", identity.user),
        ("With groups", ", ".join(identity.groups) or "none"),
        ("For", ", ".join(value for values in identity.extra.values() for value in values)),
        ("Who else may", ", ".join(others) or "nobody"),
    )
    more = (*_more(asked_of, decision, granted=bool(granted)), *_unknown(policy))
    return Reply(sentence, tone, (fields(facts), *more), str(place))


def standing_rules(policy: Policy) -> tuple[str, ...]:
    """Return a line for each gate of a policy, and for each group of people who may use break-glass."""
    gates = [f"{_line(gate.line)}{gate_reach(gate)}: {gate_words(gate, policy)}" for gate in policy.gates]
    return (*gates, *(f"{_line(glass.line)}{glass_words(glass, policy)}" for glass in policy.glass))


@dataclass(frozen=True, slots=True)
class _Case:
    """One person, one command and one place, put to the policy in several ways."""

    policy: Policy
    actor: Actor
    command: Command
    place: Place
    names: tuple[str, ...]

    def decision(self, risk: Risk = Risk.LOW) -> PolicyDecision:
        """Return the decision, at no less than the command's own risk."""
        risk = max(risk, least_risk(self.command))
        # The gates of every namespace stand before a change of the whole cluster.
        place = Place(self.place.cluster, "") if self.place.namespace == "*" else self.place
        denial = self.policy.check_grant(self.actor, self.command, self.place)
        return denial or self.policy.decide(self.actor, self.command, place, risk, names=self.names)

    def standing(self, risk: Risk = Risk.LOW) -> tuple[Gate, ...]:
        """Return the gates that apply, testing each one separately."""
        return tuple(gate for gate in self.policy.gates if self._holds_up(gate, risk))

    def lifted(self) -> tuple[Gate, ...]:
        """Return the gates that apply to other people."""
        return tuple(
            gate
            for gate in self.policy.gates
            if self.actor.id in gate.exempt and self._holds_up(replace(gate, exempt=()), Risk.LOW)
        )

    def _holds_up(self, gate: Gate, risk: Risk) -> bool:
        alone = replace(self, policy=replace(self.policy, gates=(gate,)))
        free = replace(self, policy=replace(self.policy, gates=()))
        return alone.decision(risk) != free.decision(risk)


def _person(policy: Policy, said: str) -> Person:
    wanted = said.removeprefix("@")
    for person in policy.people:
        if wanted in (person.id, person.name, *person.accounts):
            return person
    known = [person.name for person in policy.people]
    hint = did_you_mean(nearest(wanted, known)) or f"There are {listed(known)}."
    raise NotFound(f"The policy names no person called `{wanted}`.", hint=hint)


def _place(policy: Policy, where: Where, home: str, channel: str, *, args: ClusterArgs) -> Place:
    """A word is a cluster where the policy has one of that name, else a namespace."""
    names = [rule.name for rule in policy.clusters]
    default = policy.default_place(channel)
    if channel and default is None:
        known = [rule.channel for rule in policy.channels]
        raise NotFound(f"The policy knows no channel `{channel}`.", hint=did_you_mean(nearest(channel, known)))
    cluster, namespace = where.cluster, where.namespace
    for word in where.words:
        if word in names or "/" in word:
            cluster, said = split_place(word, names)
            namespace = said or namespace
        else:
            namespace = word
    whole = args.cluster_is_whole and bool(cluster) and not namespace and not getattr(args, "app", None)
    cluster = cluster or (default.cluster if default else "") or (names[0] if len(names) == 1 else "")
    if not cluster:
        raise UsageError("On which cluster?", hint=f"Say for example `on {names[0]}`, or name a --channel.")
    if cluster not in names:
        hint = did_you_mean(nearest(cluster, names)) or f"There are {listed(names)}."
        raise NotFound(f"The policy knows no cluster `{cluster}`.", hint=hint)
    if not isinstance(args, PlaceArgs) or where.everywhere or whole:
        return Place(cluster, "")
    namespace = namespace or home or (default.namespace if default else "")
    if not namespace:
        raise UsageError(
            "In which namespace?", hint="Say for example `in shop`, name a --channel, or give the app a home in `apps`."
        )
    return Place(cluster, namespace)


def _verdict(decision: PolicyDecision, person: Person, command: Command, place: Place) -> tuple[Tone, str]:
    what = f"`{command.name}` in {place}"
    match decision:
        case Allow():
            return Tone.GOOD, f"@{person.name} may {what}."
        case Confirm():
            return Tone.WAIT, f"@{person.name} may {what} once they confirm it."
        case Ask():
            return Tone.WAIT, f"@{person.name} may {what} {terms(decision)}."
        case Deny():
            return Tone.BAD, f"@{person.name} may not {what}."
        case _:
            assert_never(decision)


def _more(asked_of: _Case, decision: PolicyDecision, *, granted: bool) -> tuple[Part, ...]:
    if isinstance(decision, Deny):
        why = decision.reason if granted else "No grant gives this here: what is not granted is denied."
        return Note(why), Note(decision.way_out)
    policy, actor, command, place = asked_of.policy, asked_of.actor, asked_of.command, asked_of.place
    ways = bypass_options(policy, actor, command, place, least_risk(command), asked_of.names)
    usual = asked_of.standing()
    stricter = describe_stricter_changes(policy, actor, command, place, asked_of.names)
    worse = [_gate(gate, policy) for gate in asked_of.standing(Risk.DANGER) if gate not in usual]
    there = Place(place.cluster, "") if place.namespace == "*" else place
    caveat = describe_unknown(policy, actor, command, there, asked_of.names)
    return (
        *(Note(f"At once {way}.") for way in ways),
        *(Note(f"{words[0].upper()}{words[1:]}.") for words in stricter),
        *(Note(f"If the change is dangerous: {words}") for words in worse),
        *((Note(caveat),) if caveat else ()),
        Note("The cluster's own rights count as well: `can` asks it."),
    )


def _unknown(policy: Policy) -> tuple[Note, ...]:
    if not policy.user_groups:
        return ()
    names = listed([group.name for group in policy.user_groups])
    return (Note(f"Who is in {names} is known only to Slack: here those groups count as empty."),)


def _grant(grant: Grant) -> str:
    where = f"on {', '.join(grant.clusters)} in {', '.join(grant.namespaces)}"
    return f"{_line(grant.line)}the role {grant.role}, {where}"


def _gate(gate: Gate, policy: Policy) -> str:
    return f"{_line(gate.line)}{gate_words(gate, policy)}. {gate.reason}"


def _line(line: int) -> str:
    return f"line {line}: " if line else ""
