"""Varied policies, and a simple independent reading of what they grant: the oracle for `Policy.decide`."""

from dataclasses import replace
from random import Random

from bot.core.command import Command, CommandRegistry, Query
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ClusterRule, Environment, Gate, Grant, Mode, Person, Role

NAMES = ("ann", "ben", "cat", "dan", "eva", "fay")
NAMESPACES = ("shop", "payments", "data", "ops")
_PEOPLE = tuple(Person(name, name, f"{name}@example.com") for name in NAMES)

VARIED_POLICY = Policy(
    name="of many shapes",
    clusters=(ClusterRule("dev", Environment.DEVELOPMENT), ClusterRule("prod", environment=Environment.PRODUCTION)),
    people=_PEOPLE,
    roles=(
        Role("support", ("can", "who-can", "pods", "logs"), reads=False),
        Role("viewer"),
        Role("shipper", ("deploy", "scale")),
        Role("restarter", ("rollout *", "can"), reads=False),
        Role("sre", ("*",)),
    ),
    grants=(
        Grant(("ann",), "shipper", ("dev",), ("shop",)),
        Grant(("ann",), "viewer", ("*",), ("*",)),
        Grant(("ben",), "sre"),
        Grant(("cat",), "support", ("prod",), ("shop", "data")),
        Grant(("dan",), "shipper", ("dev",), ("data",)),  # the same role as ann's, elsewhere
        Grant(("dan",), "restarter", ("*",), ("da*", "ops")),
        Grant(("eva",), "viewer", ("prod",), ("pay*",)),
    ),
    gates=(Gate(("prod",), ("scale",), reason="It is production."),),
)


def make_random_policy(rng: Random, suffix: str, cluster: str, registry: CommandRegistry, mode: Mode) -> Policy:
    """Another one at each call. Its roles end in `suffix`, its namespaces begin with it: no other test has them."""
    names = [command.name for command in registry]
    roles = tuple(
        # Everybody may ask: what is tried are the answers.
        Role(f"role{n}-{suffix}", ("can", *_pick_patterns(rng, names)), reads=rng.random() < 0.4)
        for n in range(5)
    )
    spaces = [f"{suffix}-{space}" for space in NAMESPACES]
    grants = tuple(
        Grant(
            tuple(rng.sample(NAMES, rng.randint(1, 2))),
            rng.choice(roles).name,
            (cluster,),
            tuple(rng.sample([*spaces, *spaces, "*", f"{suffix}-*a*"], rng.randint(1, 2))),
        )
        for _ in range(8)
    )
    people = tuple(replace(person, user=f"{person.name}-{suffix}@example.com") for person in _PEOPLE)
    return Policy(
        f"random {suffix}", (ClusterRule(cluster, Environment.DEVELOPMENT),), people, roles, grants, mode=mode
    )


def is_granted(policy: Policy, person: str, command: Command, place: Place) -> bool:
    also = {"autoscale": "scale", "alerts ignore": "silence", "alerts unignore": "unsilence"}.get(command.name)
    if also and not is_granted(policy, person, replace(command, name=also), place):
        return False
    for grant in policy.grants:
        role = next(role for role in policy.roles if role.name == grant.role)
        is_listed = any(_matches_pattern(command.name, pattern) for pattern in role.commands)
        spaces = any(_matches_pattern(place.namespace, space) for space in grant.namespaces)
        clusters = "*" in grant.clusters or place.cluster in grant.clusters
        reading = role.reads and isinstance(command, Query)
        if command.name.startswith("secret "):
            is_listed, reading = command.name in role.commands, False
        covers_scope = "*" in grant.namespaces or not _changes_nodes(command)
        if person in grant.people and clusters and spaces and covers_scope and (is_listed or reading):
            return True
    return False


def _changes_nodes(command: Command) -> bool:
    return any(right.resource == "nodes" and right.verb not in ("get", "list", "watch") for right in command.needs)


def _pick_patterns(rng: Random, names: list[str]) -> tuple[str, ...]:
    patterns = rng.sample(names, rng.randint(1, len(names) // 3))
    return (*patterns, *rng.sample(["rollout *", "un*", "*"], rng.choice((0, 0, 1))))


def _matches_pattern(name: str, pattern: str) -> bool:
    """Whether a name fits a pattern of which every part stands in it, in order."""
    start, *rest = pattern.split("*")
    if not rest:
        return name == pattern
    if not name.startswith(start):
        return False
    at = len(start)
    for part in rest[:-1]:
        at = name.find(part, at)
        if at < 0:
            return False
        at += len(part)
    return name.endswith(rest[-1]) and len(name) - len(rest[-1]) >= at
