"""Random policies with user groups, against a plain reading of who counts: listed, admitted, or trusted people."""

from dataclasses import replace
from random import Random

import pytest
from rigs.models.policy import NAMES, NAMESPACES, is_granted, make_random_policy

from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.policy.rules import WORKSPACE, Admission, ApprovalRule, BreakGlassRule, Gate, Group, Mode, UserGroup
from bot.core.policy.user_groups import build_unlisted_person, map_people, with_members
from bot.runtime.wiring import load_registry

UNLISTED = ("uma", "vic", "wim", "xia")
EVERYBODY = (*NAMES, *UNLISTED)
LOOKED_UP = {name: build_unlisted_person(name, name) for name in UNLISTED} | {"guest": None}


def make_policy(rng: Random, *, unlisted: bool) -> tuple[Policy, dict[str, frozenset[str]]]:
    """A policy whose rules name people and groups, and who is in each group."""
    members = {key: frozenset(rng.sample([*EVERYBODY, "guest"], 4)) for key in ("S1", "S2", "S3")}
    keys = [*members, *([WORKSPACE] if unlisted else [])]
    policy = replace(
        make_random_policy(rng, "x", "dev", load_registry(), Mode.ROLE),
        gates=(Gate(approval_rule=ApprovalRule(("ann",), undo_alone=("ben",)), exempt=("cat",)),),
        break_glass=(BreakGlassRule(("dan",)),),
        user_groups=tuple(UserGroup(key, key.lower()) for key in keys),
        admission=Admission(unlisted, tuple(rng.sample(keys, rng.randint(0, 2))) if unlisted else ()),
    )
    return map_people(policy, lambda ids: (*ids, *rng.sample(keys, rng.randint(0, 1)))), members


def list_counting(ids: tuple[str, ...], members: dict[str, frozenset[str]], open_groups: tuple[str, ...]) -> set[str]:
    groups = members | {WORKSPACE: frozenset(EVERYBODY)}
    return {
        name
        for name in EVERYBODY
        for key in ids
        if key == name or (name in groups.get(key, ()) and (name in NAMES or key in open_groups))
    }


@pytest.mark.parametrize("unlisted", [False, True])
def test_grants_count_for_unlisted_members_only_with_members_slack(unlisted: bool) -> None:
    commands = [command for command in load_registry() if command.name in ("pods", "deploy", "drain", "autoscale")]
    for seed in range(30):
        policy, members = make_policy(Random(seed), unlisted=unlisted)  # noqa: S311
        open_groups = (*members, WORKSPACE) if unlisted else ()
        grants = (
            replace(grant, people=tuple(list_counting(grant.people, members, open_groups))) for grant in policy.grants
        )
        model = replace(policy, grants=tuple(grants))

        filled = with_members(policy, members, LOOKED_UP)

        assert filled.find_person("guest") is None
        assert unlisted or filled.people == policy.people
        for command in commands:
            for place in (Place("dev", f"x-{namespace}") for namespace in NAMESPACES):
                permitted = {person.id for person, _ in filled.list_permitted_people(command, place)}
                assert permitted == {name for name in EVERYBODY if is_granted(model, name, command, place)}, seed


@pytest.mark.parametrize("unlisted", [False, True])
def test_unlisted_members_approve_or_skip_approvals_only_through_trusted_groups(unlisted: bool) -> None:
    def list_privileged(policy: Policy) -> list[tuple[str, ...]]:
        [gate] = policy.gates
        assert gate.approval_rule
        return [gate.exempt, gate.approval_rule.approvers, gate.approval_rule.undo_alone, policy.break_glass[0].people]

    for seed in range(100):
        policy, members = make_policy(Random(seed), unlisted=unlisted)  # noqa: S311

        filled = with_members(policy, members, LOOKED_UP)

        for written, counting in zip(list_privileged(policy), list_privileged(filled), strict=True):
            expected = list_counting(written, members, policy.admission.trusted_groups)
            assert {*EVERYBODY, "guest"}.intersection(counting) == expected, seed


def test_version_is_the_same_whoever_was_looked_up() -> None:
    policy, members = make_policy(Random(1), unlisted=True)  # noqa: S311

    assert with_members(policy, members, LOOKED_UP).version == with_members(policy, members).version == policy.version
    assert replace(policy, admission=Admission(True, ("S1", "S2", "S3"))).version != policy.version


def test_mention_of_a_group_reaches_no_untrusted_member() -> None:
    policy, members = make_policy(Random(1), unlisted=True)  # noqa: S311
    policy = replace(policy, groups=(Group("s1", ("S1",)), Group("all", (WORKSPACE,))), admission=Admission(True))
    policy = replace(policy, grants=(replace(policy.grants[0], people=(WORKSPACE,)),))

    filled = with_members(policy, members | {"S1": frozenset({"ann", "uma"})}, LOOKED_UP)

    assert filled.build_group_mention("s1").members == (Actor("ann", "ann"),)
    assert {actor.id for actor in filled.build_group_mention("all").people} == set(NAMES)
