"""Rights made from a policy: exact names, nothing more than commands need, one text for one policy."""

from dataclasses import replace
from pathlib import Path

import pytest
import yaml

import commands
from bot.core.command import CommandRegistry
from bot.core.errors import NotFound
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ClusterRule, Environment, Grant, Mode, Person, Role
from bot.demo.objects import Json
from bot.demo.policy import build_demo_policy
from bot.demo.seed_people import CLUSTERS, PEOPLE
from bot.policyfile.load import load_policy
from bot.rbac.manifests import Account, build_manifests
from bot.rbac.render import render_manifests
from scripts.demo_rights import get_seed_path, render_demo_rights

REGISTRY = CommandRegistry.of(commands)
EXAMPLE = load_policy((Path(__file__).parents[2] / "deploy/policy.yaml").read_bytes(), REGISTRY)


def made(policy: Policy, cluster: str = "dev", *, constrained: bool = False) -> dict[tuple[str, str, str], Json]:
    """The objects by kind, namespace and name, through the very text that is printed."""
    printed = render_manifests(build_manifests(policy, REGISTRY, cluster, constrained=constrained), "Rights.")
    return {
        (one["kind"], one["metadata"].get("namespace", ""), one["metadata"]["name"]): one
        for one in yaml.safe_load_all(printed)
    }


def rules(objects: dict[tuple[str, str, str], Json], *key: str) -> list[Json]:
    found = objects[key[0], key[1], key[2]]["rules"]
    assert isinstance(found, list)
    return found


def policy(*grants: Grant, mode: Mode = Mode.PERSON) -> Policy:
    return Policy(
        "test",
        (ClusterRule("dev", Environment.DEVELOPMENT), ClusterRule("prod", environment=Environment.PRODUCTION)),
        tuple(Person(name.upper(), name, f"{name}@example.com") for name in ("ann", "ben", "cat")),
        (Role("viewer"), Role("shipper", ("deploy",), reads=False)),
        grants,
        mode=mode,
    )


def test_namespace_role_stays_there_and_cluster_scoped_kinds_are_read_only() -> None:
    objects = made(policy(Grant(("ANN",), "shipper", ("dev",), ("shop",))))

    assert ("ClusterRole", "", "steersman:shipper") not in objects
    assert rules(objects, "Role", "shop", "steersman:shipper") == [
        {"apiGroups": [""], "resources": ["pods/log"], "verbs": ["get"]},
        {"apiGroups": [""], "resources": ["events", "pods", "services"], "verbs": ["list"]},
        {"apiGroups": ["apps"], "resources": ["daemonsets", "deployments", "statefulsets"]}
        | {"verbs": ["get", "list", "patch", "watch"]},
        {"apiGroups": ["apps"], "resources": ["controllerrevisions", "replicasets"], "verbs": ["list"]},
        {"apiGroups": ["batch"], "resources": ["cronjobs"], "verbs": ["list"]},
    ]
    assert rules(objects, "ClusterRole", "", "steersman:shipper:cluster") == [
        {"apiGroups": [""], "resources": ["namespaces"], "verbs": ["list"]}
    ]


def test_a_binding_is_to_the_bots_group_and_never_to_a_person() -> None:
    objects = made(EXAMPLE)
    subjects = [subject for one in objects.values() for subject in one.get("subjects", ())]

    assert {subject["kind"] for subject in subjects} == {"Group", "ServiceAccount"}
    names = {subject["name"] for subject in subjects if subject["kind"] == "Group"}
    assert names == {"steersman:viewer", "steersman:deployer", "steersman:sre", "steersman:observer"}


def test_no_role_gets_secrets_or_a_wildcard() -> None:
    for cluster in ("dev", "prod"):
        for one in made(EXAMPLE, cluster).values():
            for rule in one.get("rules", ()):
                assert not {"*", "secrets"} & {*rule["resources"], *rule["verbs"], *rule["apiGroups"]}


@pytest.mark.parametrize("mode", list(Mode))
@pytest.mark.parametrize("cluster", ["dev", "prod"])
def test_bot_may_impersonate_exactly_the_policys_identities(mode: Mode, cluster: str) -> None:
    wanted = replace(EXAMPLE, mode=mode)
    people = [Actor(person.id, person.name) for person in wanted.people]
    identities = [
        wanted.get_identity(actor, cluster) for actor in people if wanted.list_grants(actor.id, Place(cluster, ""))
    ]

    users, groups, *extra = rules(made(wanted, cluster), "ClusterRole", "", "steersman-impersonator")

    assert {identity.user for identity in identities} <= set(users["resourceNames"])
    assert {name for identity in identities for name in identity.groups} | {"steersman:observer"} == set(
        groups["resourceNames"]
    )
    assert bool(extra) == (mode is Mode.ROLE)
    if mode is Mode.PERSON:
        assert set(users["resourceNames"]) == {identity.user for identity in identities} | {"steersman:observer"}
    else:
        assert all(name.startswith("steersman:") for name in users["resourceNames"])
        assert extra[0]["resources"] == ["userextras/steersman/person"]


def test_cluster_without_grants_still_names_the_identities_to_impersonate() -> None:
    impersonator = rules(
        made(policy(Grant(("ANN",), "viewer", ("dev",))), "prod"), "ClusterRole", "", "steersman-impersonator"
    )

    assert [rule["resourceNames"] for rule in impersonator] == [["steersman:observer"], ["steersman:observer"]]


def test_pattern_becomes_a_cluster_role_with_a_note_that_only_the_policy_limits_it() -> None:
    printed = render_manifests(
        build_manifests(policy(Grant(("ANN",), "viewer", ("dev",), ("team-*",))), REGISTRY, "dev"), "Rights."
    )

    assert "# The policy alone keeps ann to their namespaces" in printed
    assert "kind: Role\n" not in printed


def test_role_of_two_people_at_two_places_notes_that_the_cluster_cannot_separate_them() -> None:
    both = policy(Grant(("ANN",), "viewer", ("dev",), ("shop",)), Grant(("BEN",), "viewer", ("dev",), ("data",)))
    printed = render_manifests(build_manifests(both, REGISTRY, "dev"), "Rights.").split("---\n")
    notes = {one["metadata"]["namespace"]: said for said in printed if (one := yaml.safe_load(said))["kind"] == "Role"}

    assert "# The policy alone keeps ben out of here" in notes["shop"]
    assert "# The policy alone keeps ann out of here" in notes["data"]


def test_get_rights_cover_built_in_kinds_and_those_of_the_policy() -> None:
    more = replace(policy(Grant(("ANN",), "viewer")), kinds=("certificates.cert-manager.io",))

    assert {"apiGroups": ["cert-manager.io"], "resources": ["certificates"], "verbs": ["get", "list"]} in rules(
        made(more), "ClusterRole", "", "steersman:viewer"
    )


def test_observer_is_read_only() -> None:
    verbs = {verb for rule in rules(made(EXAMPLE), "ClusterRole", "", "steersman:observer") for verb in rule["verbs"]}

    assert verbs <= {"get", "list", "watch"}


def test_constrained_rights_limit_what_may_be_done_as_others_and_name_no_plain_impersonate() -> None:
    found = rules(made(EXAMPLE, constrained=True), "ClusterRole", "", "steersman-impersonator")
    said = {verb: rule for rule in found for verb in rule["verbs"]}

    assert "impersonate" not in said
    assert said["impersonate:user-info"]["apiGroups"] == ["authentication.k8s.io"]
    patched = [rule for rule in found if "impersonate-on:user-info:patch" in rule["verbs"]]
    assert {name for rule in patched for name in rule["resources"]} == {
        "configmaps",
        "cronjobs",
        "daemonsets",
        "deployments",
        "deployments/scale",
        "horizontalpodautoscalers",
        "ingresses",
        "jobs",
        "networkpolicies",
        "nodes",
        "persistentvolumeclaims",
        "poddisruptionbudgets",
        "services",
        "statefulsets",
        "statefulsets/scale",
        "storageclasses",
    }
    assert not [rule for rule in found if "secrets" in rule.get("resources", ())]


def test_one_policy_makes_one_text_whatever_the_order_of_its_grants() -> None:
    turned = replace(EXAMPLE, grants=EXAMPLE.grants[::-1])

    assert render_manifests(build_manifests(EXAMPLE, REGISTRY, "dev"), "x") == render_manifests(
        build_manifests(turned, REGISTRY, "dev"), "x"
    )


def test_manifests_use_the_given_account() -> None:
    bound = build_manifests(EXAMPLE, REGISTRY, "dev", Account("bots", "steer"))[-1].body

    assert bound["subjects"] == [{"kind": "ServiceAccount", "name": "steer", "namespace": "bots"}]


def test_an_unknown_cluster_is_refused_with_the_nearest() -> None:
    with pytest.raises(NotFound) as refused:
        build_manifests(EXAMPLE, REGISTRY, "prd")

    assert refused.value.hint == "Did you mean `prod`?"


@pytest.mark.parametrize("cluster", CLUSTERS)
def test_the_demos_rights_are_what_its_policy_makes(cluster: str) -> None:
    assert get_seed_path(cluster).read_text() == render_demo_rights(cluster), "run scripts/demo_rights.py"


@pytest.mark.parametrize("cluster", CLUSTERS)
def test_the_demos_people_are_in_the_groups_of_their_roles(cluster: str) -> None:
    for person in PEOPLE:
        groups = build_demo_policy().get_identity(Actor(person.name, person.name), cluster).groups
        assert set(person.groups.get(cluster, ())) == set(groups)
