"""`can` answers exactly policy ∩ access review, for everybody, every command and every place, in both modes.

The embedded clusters have the rights that `steersman rbac` makes, and no others.
"""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest
from rigs.bots.chat import Answer, Bot
from rigs.models.policy import NAMESPACES, VARIED_POLICY, is_granted

import commands
from bot.cli.chat import open_demo_pipeline
from bot.cli.demo_policy import grant_policy_rights
from bot.core.command import Action, Command, CommandRegistry
from bot.core.plan import Place
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import Mode, Person, Role
from bot.core.reply import Table
from bot.core.rights import is_cluster_scoped, list_required_rights
from bot.demo.access import Access, Attributes, User
from bot.demo.clusters import DemoClusters
from bot.demo.controllers.delays import FAST
from bot.settings import Settings

REGISTRY = CommandRegistry.of(commands)
ASKED = [command for command in REGISTRY if list_required_rights(command)]
PLACES = [Place(cluster, namespace) for cluster in ("dev", "prod") for namespace in NAMESPACES]


@asynccontextmanager
async def open_chat(mode: Mode) -> AsyncIterator[tuple[Bot, DemoClusters, Policy]]:
    policy = replace(VARIED_POLICY, mode=mode)
    async with open_demo_pipeline(Settings.model_construct(), FAST, PolicyDirectory(policy)) as (pipeline, world):
        grant_policy_rights(world, policy, REGISTRY)
        yield Bot(pipeline, channel="nowhere"), world, policy


def is_allowed_by_rbac(world: DemoClusters, policy: Policy, person: Person, command: Command, place: Place) -> bool:
    """What the cluster's RBAC says to the person's identity: every right that the command needs."""
    granted_roles = {
        grant.role
        for grant in policy.grants
        if person.id in grant.people and {"*", place.cluster} & set(grant.clusters)
    }
    access = Access(world.clusters[place.cluster].store)
    user = User("whoever", tuple(f"steersman:{role}" for role in granted_roles))
    return all(
        access.decide(
            user,
            Attributes(
                right.verb,
                right.group,
                right.resource,
                right.subresource,
                "" if is_cluster_scoped(right) else place.namespace,
            ),
        ).allowed
        for right in list_required_rights(command)
    )


def list_allowed_commands(answer: Answer) -> set[str]:
    tables = [part for part in answer.reply.parts if isinstance(part, Table)]
    return {name for table in tables for name, policy, cluster in table.rows if policy != "no" and cluster == "yes"}


@pytest.mark.parametrize("mode", list(Mode))
async def test_can_matches_policy_and_rbac_for_every_person_command_and_place(mode: Mode) -> None:
    decisions = runnable = 0
    async with open_chat(mode) as (bot, world, policy):
        for person in policy.people:
            for place in PLACES:
                answer = await bot.says(f"can -n {place.namespace} --cluster {place.cluster}", by=person.id)

                both = {
                    command.name
                    for command in ASKED
                    if is_granted(policy, person.id, command, place)
                    and is_allowed_by_rbac(world, policy, person, command, place)
                }
                assert list_allowed_commands(answer) == both, f"{person.id} in {place}: {answer.text}"
                decisions, runnable = decisions + len(ASKED), runnable + len(both)

    assert decisions >= 1_000  # 2,000 with both modes
    assert decisions / 5 < runnable < decisions * 4 / 5  # neither answer is the exception


@pytest.mark.parametrize("mode", list(Mode))
async def test_generated_rights_suffice_for_all_policy_grants(mode: Mode) -> None:
    async with open_chat(mode) as (_, world, policy):
        for person in policy.people:
            for place in PLACES:
                for command in ASKED:
                    if is_granted(policy, person.id, command, place):
                        assert is_allowed_by_rbac(world, policy, person, command, place), (
                            f"{person.id}: {command.name} in {place}"
                        )


async def test_people_act_through_the_bot_in_both_modes_and_the_audit_names_them() -> None:
    for mode, user in ((Mode.PERSON, "ben@example.com"), (Mode.ROLE, "steersman:sre")):
        async with open_chat(mode) as (bot, world, _):
            answer = await bot.says("scale myapp 4 in shop on dev", by="ben")

            assert "myapp has 4 replicas" in answer.text
            patched = next(entry for entry in world.clusters["dev"].audit if entry.verb == "patch")
            assert patched.impersonated_user == user
            assert "steersman:sre" in patched.impersonated_groups


@pytest.mark.forbidden("patch deployments")
async def test_refusal_names_the_cluster_when_only_the_policy_grants() -> None:
    async with open_chat(Mode.PERSON) as (bot, world, policy):
        narrower = replace(policy, roles=(*policy.roles[:2], Role("shipper", ("scale",)), *policy.roles[3:]))
        grant_policy_rights(world, narrower, REGISTRY)

        explained = await bot.says("can deploy -n shop --cluster dev", by="ann")
        tried = await bot.says("deploy myapp v2 -n shop --cluster dev", by="ann")

    assert "No: the policy lets you `deploy` in dev/shop, the cluster does not." in explained.text
    assert "It refuses patch deployments.apps" in explained.text
    assert "dev" in tried.text
    assert "may not patch deployments" in tried.text


async def test_refusal_names_the_policy_when_only_the_cluster_grants() -> None:
    async with open_chat(Mode.PERSON) as (bot, world, policy):
        wider = replace(policy, roles=(*policy.roles[:1], Role("viewer", ("*",)), *policy.roles[2:]))
        grant_policy_rights(world, wider, REGISTRY)

        explained = await bot.says("can deploy -n data --cluster prod", by="ann")
        tried = await bot.says("deploy db 17 -n data --cluster prod", by="ann")

    assert "No: the policy does not let you `deploy` in prod/data." in explained.text
    assert "The role sre may: ask @ben." in explained.text
    assert "The cluster itself would let you." in explained.text
    assert "You may not `deploy` in prod/data." in tried.text
    assert "ask @ben" in tried.text


def test_every_changing_command_is_among_those_asked() -> None:
    assert {command.name for command in REGISTRY if isinstance(command, Action)} <= {command.name for command in ASKED}
