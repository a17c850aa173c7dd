"""The questions of `steersman init`. An answer that cannot be right is explained and asked for again."""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final, TypeAlias, TypeVar

from bot.core.errors import UsageError
from bot.core.plan import Place
from bot.core.policy.context_names import shorten_contexts
from bot.core.policy.rules import ClusterRule, Environment
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.kube.kubeconfig import KubeContext
from bot.policyfile.first_policy import EVERYBODY, ROLES, Member, Team, write_first_policy
from bot.policyfile.load import load_policy
from bot.policyfile.problem import BadPolicy
from bot.runtime.wiring import load_registry
from bot.slack.render.escape import is_group, is_person

T = TypeVar("T")
Prompt: TypeAlias = Callable[[str, str], str | None]
"""Ask a question with the answer that Enter gives. Returns None when piped answers have ended."""
PrintLine: TypeAlias = Callable[[str], object]

EXAMPLE_IMAGE: Final = "registry.example.com/steersman"
_ALL: Final = "all"
_ENVIRONMENTS: Final = {
    "prod": Environment.PRODUCTION,
    "live": Environment.PRODUCTION,
    "stag": Environment.STAGING,
    "test": Environment.DEVELOPMENT,
    "dev": Environment.DEVELOPMENT,
    "kind": Environment.DEVELOPMENT,
    "minikube": Environment.DEVELOPMENT,
}
"""What a cluster is for, by a part of its name."""
_ADDRESS: Final = re.compile(r"[^@\s]+@[^@\s]+\.[^@\s]+")
_CLUSTER_NAME: Final = re.compile(r"[a-z0-9][-a-z0-9]*")
_CHANNEL: Final = re.compile(r"(?:https://\S+/)?([CG][A-Z0-9]{2,20})(?:[/?]\S*)?")
_IMAGE: Final = re.compile(
    r"(?P<repository>(?:[\w.-]+:\d+/)?[a-z0-9][a-z0-9._/-]*(?<!/))(?::(?P<tag>\w[\w.-]*))?"
    r"(?:@(?P<digest>sha256:[0-9a-f]{64}))?",
    re.ASCII,
)


@dataclass(frozen=True, slots=True)
class Hosting:
    """The cluster that Helm installs the bot on, and its image. `tag` and `digest` may be ""."""

    cluster: ClusterRule
    repository: str
    tag: str
    digest: str


@dataclass(frozen=True, slots=True)
class Interview:
    """Asks the questions. New questions go last and have a default, so that piped answers keep their meaning."""

    prompt: Prompt
    print_line: PrintLine

    def ask_team(self, contexts: Sequence[KubeContext]) -> Team:
        """Ask for the clusters, people, approvers and channel. Raises UsageError if piped answers end too early."""
        team = self._ask_members(Team(self._ask_clusters([context.name for context in contexts])))
        if any(cluster.environment is Environment.PRODUCTION for cluster in team.clusters):
            team = self._ask_approvers(team)
        return self._ask_channel(team, contexts)

    def ask_hosting(self, clusters: Sequence[ClusterRule]) -> Hosting:
        """Ask what the chart's values need. The bot holds every cluster's login, so production is its default home."""
        home = max(clusters, key=lambda cluster: cluster.environment is Environment.PRODUCTION)
        self.print_line("The rest is for Helm. To run the bot only on this machine, press Enter.")
        if len(clusters) > 1:
            by_name = {cluster.name: cluster for cluster in clusters}
            home = by_name[self._ask_choice("On which cluster shall the bot run", list(by_name), home.name)]
        return self._ask("The name of its image in your registry", EXAMPLE_IMAGE, lambda text: _parse_image(text, home))

    def ask_cluster_names(self, team: Team, contexts: Sequence[KubeContext]) -> Team:
        """Ask for another name for each cluster that is named like a namespace of the channel or the kubeconfig."""
        served = {cluster.context_name for cluster in team.clusters}
        namespaces = {context.namespace for context in contexts if context.name in served}
        namespaces |= {team.place.namespace} if team.place else set()
        for cluster in [cluster for cluster in team.clusters if cluster.name in namespaces]:
            self.print_line(f"{cluster.name} names a cluster and a namespace, so `in {cluster.name}` could mean both.")
            suffix = "prod" if cluster.environment is Environment.PRODUCTION else "cluster"
            question = f"What shall people call the cluster {cluster.name}"
            team = self._ask(question, f"{cluster.name}-{suffix}", partial(_rename_cluster, team, cluster))
        return team

    def _ask(self, question: str, default: str, parse: Callable[[str], T]) -> T:
        while True:
            answer = self.prompt(question, default)
            try:
                return parse(answer or default)
            except UsageError as error:
                if answer is None:
                    raise UsageError(
                        f"The answers ended at the question “{question}”. No file was written.",
                        hint="Run `steersman init` in a terminal, or add the missing lines.",
                    ) from error
                self.print_line(f"{error.message} {error.hint}".strip())

    def _ask_choice(self, question: str, choices: Sequence[str], default: str) -> str:
        def parse(answer: str) -> str:
            matches = [choice for choice in choices if choice.lower().startswith(answer.lower())]
            if answer not in choices and len(matches) != 1:
                raise UsageError(f"It must be {join_names(choices, 'or')}.")
            return answer if answer in choices else matches[0]

        return self._ask(f"{question} ({', '.join(choices)})", default, parse)

    def _ask_clusters(self, contexts: Sequence[str]) -> tuple[ClusterRule, ...]:
        by_name = {name: context for context, name in shorten_contexts(contexts).items()}
        shown = [context if name == context else f"{name} ({context})" for name, context in by_name.items()]
        self.print_line(f"The kubeconfig has the contexts {join_names(shown)}.")

        def parse(answer: str) -> Sequence[str]:
            words = contexts if answer == _ALL else _split_words(answer)
            chosen = [word if word in contexts else by_name.get(word, word) for word in words]
            if unknown := [word for word in chosen if word not in contexts]:
                nearest = find_nearest(unknown[0], by_name) or list(by_name)
                raise UsageError(f"There is no context {join_names(unknown, 'or')}.", hint=format_did_you_mean(nearest))
            return list(dict.fromkeys(chosen))

        chosen = self._ask("Which clusters shall the bot serve (names with spaces between)", _ALL, parse)
        return tuple(
            ClusterRule(name, self._ask_environment(name, context), "" if name == context else context)
            for context, name in shorten_contexts(chosen).items()
        )

    def _ask_environment(self, name: str, context: str) -> Environment:
        guess = next((kind for part, kind in _ENVIRONMENTS.items() if part in context.lower()), Environment.PRODUCTION)
        return Environment(self._ask_choice(f"What is {name} for", list(Environment), guess.value))

    def _ask_members(self, nobody: Team) -> Team:
        self.print_line("Who may use it? Name people by their e-mail address in Slack, or by their member id.")
        team = self._ask("Your e-mail address or member id", "", lambda answer: self._add_members(nobody, answer))
        self.print_line(
            "Add the others. You can also add a Slack user group by its id (in its menu: Copy group ID), "
            "or `everybody` for all full members of the workspace."
        )

        def parse(answer: str) -> Team | None:
            return self._add_members(team, answer) if answer else None

        while larger := self._ask("Another person or group, or Enter", "", parse):
            team = larger
        return team

    def _add_members(self, team: Team, answer: str) -> Team:
        """Add each person or group of an answer. All of them are checked before the first is asked about."""
        if not (ids := list(dict.fromkeys(map(_parse_member_id, answer.replace(",", " ").split())))):
            raise UsageError("Type an e-mail address or a member id.")
        if known := [member.id for member in team.members if member.id in ids]:
            raise UsageError(f"{known[0]} was added already.")
        for member_id in ids:
            if len(ids) > 1:
                self.print_line(f"{member_id}:")
            team = self._add_member(team, member_id)
        return team

    def _add_member(self, team: Team, member_id: str) -> Team:
        """Ask for the name and the role of a person or group. The first member is an admin."""
        member = Member(member_id, "everybody", "admin")
        if member.is_group and not team.members:
            raise UsageError("Name yourself first. Groups come next.")

        def parse_name(name: str) -> Member:
            if not name:
                raise UsageError("Type a name.")
            if any(other.name == name for other in team.members):
                raise UsageError(f"The name {name} is taken.")
            return _check_team(replace(team, members=(*team.members, replace(member, name=name)))).members[-1]

        if member.id == EVERYBODY:
            member = parse_name(member.name)
        else:
            question = "The group's name" if member.is_group else "Their name" if team.members else "Your name"
            mailbox = re.sub(r"[^a-z0-9]+", "-", member.id.partition("@")[0]).strip("-") if "@" in member.id else ""
            member = self._ask(f"{question}, in one word", mailbox, parse_name)
        if team.members:
            role = self._ask_choice("Their role", list(ROLES), "viewer" if member.id == EVERYBODY else "deployer")
            member = replace(member, role=role)
        return replace(team, members=(*team.members, member))

    def _ask_approvers(self, team: Team) -> Team:
        def parse(answer: str) -> Team:
            larger, approvers = team, []
            for word in _split_words(answer):
                if _find_member(larger, word) is None:
                    if not (_ADDRESS.fullmatch(word) or is_person(word) or is_group(word)):
                        names = join_names([member.name for member in team.members], "or")
                        raise UsageError(f"{word} was not added above.", hint=f"Name {names}, or an e-mail address.")
                    self.print_line(f"{word} is new.")
                    larger = self._add_members(larger, word)
                approvers.append(_find_member(larger, word))
            chosen = tuple(dict.fromkeys(filter(None, approvers)))
            for group in (approver for approver in chosen if approver.is_group):
                circle = (
                    "Every full member of the workspace"
                    if group.id == EVERYBODY
                    else f"Everyone who can join {group.name} in Slack"
                )
                question = f"{circle} can then approve. Is that what you want"
                if self._ask_choice(question, ["yes", "no"], "no") == "no":
                    raise UsageError("Name people instead.")
            return _check_team(replace(larger, approvers=chosen))

        # The widest roles that have two people: nobody approves their own request.
        circles = ([person for person in team.people if person.role in list(ROLES)[start:]] for start in (2, 1))
        default = " ".join(person.name for person in next((c for c in circles if len(c) > 1), list(team.people)))
        if len(team.people) == 1:
            self.print_line(f"If only {default} approves, {default} changes production without a second person.")
        count = "two or more" if len(team.people) > 1 else "names or e-mail addresses"
        return self._ask(f"Who approves changes to production ({count}, with spaces between)", default, parse)

    def _ask_channel(self, team: Team, contexts: Sequence[KubeContext]) -> Team:
        channel = self._ask("The team's Slack channel (right-click it, Copy link), or Enter", "", _parse_channel)
        if not channel:
            return team
        safest = min(team.clusters, key=lambda cluster: cluster.environment is Environment.PRODUCTION)
        by_name = {cluster.name: cluster for cluster in team.clusters}
        name = safest.name
        if len(by_name) > 1:
            name = self._ask_choice("Which cluster does a command there mean if it names none", list(by_name), name)
        usual = next(context.namespace for context in contexts if context.name == by_name[name].context_name)
        return self._ask(
            "And which namespace",
            usual or "default",
            lambda namespace: _check_team(replace(team, channel=channel, place=Place(name, namespace))),
        )


def _split_words(answer: str) -> Sequence[str]:
    if words := answer.replace(",", " ").split():
        return words
    raise UsageError("Name at least one.")


def _find_member(team: Team, word: str) -> Member | None:
    typed = word.lower().removeprefix("@")
    return next((member for member in team.members if typed in (member.name, member.id.lower())), None)


def _parse_member_id(answer: str) -> str:
    if answer.lower() in ("everybody", "everyone", EVERYBODY):
        return EVERYBODY
    if _ADDRESS.fullmatch(answer):
        return answer.lower()
    if is_person(answer) or is_group(answer):
        return answer
    raise UsageError(
        f"{answer} is not a member id. They look like U0123ABCD.",
        hint="An e-mail address works too, and so does the id of a user group (S0123ABCD).",
    )


def _parse_channel(answer: str) -> str:
    match = _CHANNEL.fullmatch(answer)
    if answer and not match:
        raise UsageError(
            f"{answer} is not the link or the id of a channel.",
            hint="A link looks like https://example.slack.com/archives/C0123ABCD.",
        )
    return match[1] if match else ""


def _parse_image(answer: str, cluster: ClusterRule) -> Hosting:
    if match := _IMAGE.fullmatch(answer):
        return Hosting(cluster, **match.groupdict(""))
    raise UsageError(f"{answer} is not the name of an image.", hint=f"It looks like {EXAMPLE_IMAGE}.")


def _rename_cluster(team: Team, old: ClusterRule, name: str) -> Team:
    if name == old.name:
        return team
    if any(cluster.name == name for cluster in team.clusters):
        raise UsageError(f"The name {name} is taken.")
    if not _CLUSTER_NAME.fullmatch(name):
        raise UsageError("A name must be lower-case letters, digits and dashes.")
    renamed = replace(old, name=name, context=old.context_name)
    clusters = tuple(renamed if cluster == old else cluster for cluster in team.clusters)
    place = replace(team.place, cluster=name) if team.place and team.place.cluster == old.name else team.place
    return _check_team(replace(team, clusters=clusters, place=place))


def _check_team(team: Team) -> Team:
    """Return the team if it makes a valid policy. Raises UsageError with the first problem."""
    try:
        load_policy(write_first_policy(team).encode(), load_registry())
    except BadPolicy as error:
        problem = re.sub(r"^`(people|groups|channels)\b[^`]*`", "A name", error.problems[0].message)
        raise UsageError(f"{problem[0].upper()}{problem[1:].rstrip('.')}.") from error
    return team
