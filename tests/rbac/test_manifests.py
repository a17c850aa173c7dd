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


def render_objects(
    policy: Policy, cluster: str = "dev", *, constrained: bool = False
) -> dict[tuple[str, str, str], Json]:
    """The objects by kind, namespace and name, through the very text that is printed."""
    printed = render_manifests(build_manifests(policy, REGISTRY, cluster, constrained=constrained), "Rights.")
    return {
        (manifest["kind"], manifest["metadata"].get("namespace", ""), manifest["metadata"]["name"]): manifest
        for manifest in yaml.safe_load_all(printed)
    }


def get_rules(objects: dict[tuple[str, str, str], Json], *key: str) -> list[Json]:
    role_rules = objects[key[0], key[1], key[2]]["rules"]
    assert isinstance(role_rules, list)
    return role_rules


def make_policy(*grants: Grant, mode: Mode = Mode.PERSON) -> Policy:
    return Policy(
        "test",
        (ClusterRule("dev", Environment.DEVELOPMENT), ClusterRule("prod", environment=Environment.PRODUCTION)),
        tuple(Person(name.upper(), name, f"{name}@example.com") for name in ("ann", "ben", "cat")),
        (Role("viewer"), Role("shipper", ("deploy",), reads=False)),
        grants,
        mode=mode,
    )


def test_namespace_role_stays_there_and_cluster_scoped_kinds_are_read_only() -> None:
    objects = render_objects(make_policy(Grant(("ANN",), "shipper", ("dev",), ("shop",))))

    assert ("ClusterRole", "", "steersman:shipper") not in objects
    assert get_rules(objects, "Role", "shop", "steersman:shipper") == [
        {"apiGroups": [""], "resources": ["pods/log"], "verbs": ["get"]},
        {"apiGroups": [""], "resources": ["events", "pods", "services"], "verbs": ["list"]},
        {"apiGroups": ["apps"], "resources": ["daemonsets", "deployments", "statefulsets"]}
        | {"verbs": ["get", "list", "patch", "watch"]},
        {"apiGroups": ["apps"], "resources": ["controllerrevisions", "replicasets"], "verbs": ["list"]},
        {"apiGroups": ["batch"], "resources": ["cronjobs"], "verbs": ["list"]},
    ]
    assert get_rules(objects, "ClusterRole", "", "steersman:shipper:cluster") == [
        {"apiGroups": [""], "resources": ["namespaces"], "verbs": ["list"]}
    ]


def test_a_binding_is_to_the_bots_group_and_never_to_a_person() -> None:
    objects = render_objects(EXAMPLE)
    subjects = [subject for manifest in objects.values() for subject in manifest.get("subjects", ())]

    assert {subject["kind"] for subject in subjects} == {"Group", "ServiceAccount"}
    names = {subject["name"] for subject in subjects if subject["kind"] == "Group"}
    assert names == {"steersman:viewer", "steersman:deployer", "steersman:sre", "steersman:observer"}


def test_no_role_gets_secrets_or_a_wildcard() -> None:
    for cluster in ("dev", "prod"):
        for manifest in render_objects(EXAMPLE, cluster).values():
            for rule in manifest.get("rules", ()):
                assert not {"*", "secrets"} & {*rule["resources"], *rule["verbs"], *rule["apiGroups"]}


@pytest.mark.parametrize("mode", list(Mode))
@pytest.mark.parametrize("cluster", ["dev", "prod"])
def test_bot_may_impersonate_exactly_the_policys_identities(mode: Mode, cluster: str) -> None:
    wanted = replace(EXAMPLE, mode=mode)
    people = [Actor(person.id, person.name) for person in wanted.people]
    identities = [
        wanted.get_identity(actor, cluster) for actor in people if wanted.list_grants(actor.id, Place(cluster, ""))
    ]

    users, groups, *extra = get_rules(render_objects(wanted, cluster), "ClusterRole", "", "steersman-impersonator")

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
    impersonator = get_rules(
        render_objects(make_policy(Grant(("ANN",), "viewer", ("dev",))), "prod"),
        "ClusterRole",
        "",
        "steersman-impersonator",
    )

    assert [rule["resourceNames"] for rule in impersonator] == [["steersman:observer"], ["steersman:observer"]]


def test_pattern_becomes_a_cluster_role_with_a_note_that_only_the_policy_limits_it() -> None:
    printed = render_manifests(
        build_manifests(make_policy(Grant(("ANN",), "viewer", ("dev",), ("team-*",))), REGISTRY, "dev"), "Rights."
    )

    assert "# The policy alone keeps ann to their namespaces" in printed
    assert "kind: Role\n" not in printed


def test_role_of_two_people_at_two_places_notes_that_the_cluster_cannot_separate_them() -> None:
    both = make_policy(Grant(("ANN",), "viewer", ("dev",), ("shop",)), Grant(("BEN",), "viewer", ("dev",), ("data",)))
    printed = render_manifests(build_manifests(both, REGISTRY, "dev"), "Rights.").split("---\n")
    notes = {
        manifest["metadata"]["namespace"]: document
        for document in printed
        if (manifest := yaml.safe_load(document))["kind"] == "Role"
    }

    assert "# The policy alone keeps ben out of here" in notes["shop"]
    assert "# The policy alone keeps ann out of here" in notes["data"]


def test_get_rights_cover_built_in_kinds_and_those_of_the_policy() -> None:
    more = replace(make_policy(Grant(("ANN",), "viewer")), kinds=("certificates.cert-manager.io",))

    assert {"apiGroups": ["cert-manager.io"], "resources": ["certificates"], "verbs": ["get", "list"]} in get_rules(
        render_objects(more), "ClusterRole", "", "steersman:viewer"
    )


def test_observer_is_read_only() -> None:
    verbs = {
        verb
        for rule in get_rules(render_objects(EXAMPLE), "ClusterRole", "", "steersman:observer")
        for verb in rule["verbs"]
    }

    assert verbs <= {"get", "list", "watch"}


def test_constrained_rights_limit_what_may_be_done_as_others_and_name_no_plain_impersonate() -> None:
    role_rules = get_rules(render_objects(EXAMPLE, constrained=True), "ClusterRole", "", "steersman-impersonator")
    rules_by_verb = {verb: rule for rule in role_rules for verb in rule["verbs"]}

    assert "impersonate" not in rules_by_verb
    assert rules_by_verb["impersonate:user-info"]["apiGroups"] == ["authentication.k8s.io"]
    patched = [rule for rule in role_rules if "impersonate-on:user-info:patch" in rule["verbs"]]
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
    assert not [rule for rule in role_rules if "secrets" in rule.get("resources", ())]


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
