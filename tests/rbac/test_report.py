"""Who could do it without the bot, read from bindings."""

import commands
from bot.core.command import CommandRegistry
from bot.core.json_values import Json
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ClusterRule, Environment, Person
from bot.rbac.manifests import Account
from bot.rbac.report import DirectAccess, RbacObjects, find_direct_access

REGISTRY = CommandRegistry.of(commands)
POLICY = Policy(
    "test", (ClusterRule("dev", Environment.DEVELOPMENT),), (Person("U1", "alice", "alice@example.com"),), (), ()
)
PATCH_SCALE = {"apiGroups": ["apps"], "resources": ["deployments/scale"], "verbs": ["patch"]}


def make_role(name: str, *rules: Json, namespace: str = "") -> Json:
    return {"metadata": {"name": name, "namespace": namespace}, "rules": list(rules)}


def make_binding(to: str, *subjects: Json, kind: str = "ClusterRole", namespace: str = "") -> Json:
    return {
        "metadata": {"name": "b", "namespace": namespace},
        "roleRef": {"kind": kind, "name": to},
        "subjects": list(subjects),
    }


def make_subject(name: str, kind: str = "User") -> Json:
    return {"kind": kind, "name": name}


Several = tuple[Json, ...]


def find_access(
    roles: Several = (), bindings: Several = (), *, local: Several = (), inside: Several = ()
) -> tuple[DirectAccess, ...]:
    return find_direct_access(RbacObjects(roles, local, bindings, inside), POLICY, REGISTRY, Account())


def test_direct_right_is_reported_with_its_commands_and_subject() -> None:
    direct_accesses = find_access(
        (make_role("edit", PATCH_SCALE),),
        (make_binding("edit", make_subject("alice@example.com"), make_subject("devs", "Group")),),
    )

    assert direct_accesses == (
        DirectAccess("Group devs", "everywhere", ("scale",), "ClusterRole edit"),
        DirectAccess("User alice@example.com", "everywhere", ("scale",), "ClusterRole edit", "alice"),
    )


def test_wildcard_covers_every_right_and_allows_escalation() -> None:
    (direct_access,) = find_access(
        (make_role("admin", {"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}),),
        (make_binding("admin", make_subject("root")),),
    )

    assert {"deploy", "scale", "undo", "rollout restart", "impersonate groups"} <= set(direct_access.abilities)


def test_a_role_counts_in_its_own_namespace_only() -> None:
    local = (make_role("edit", PATCH_SCALE, namespace="shop"),)
    here = make_binding("edit", make_subject("ann"), kind="Role", namespace="shop")
    elsewhere = make_binding("edit", make_subject("ben"), kind="Role", namespace="data")

    assert [
        (direct_access.subject, direct_access.scope)
        for direct_access in find_access(local=local, inside=(here, elsewhere))
    ] == [("User ann", "shop")]


def test_a_cluster_role_that_is_bound_in_a_namespace_counts_there() -> None:
    direct_accesses = find_access(
        (make_role("edit", PATCH_SCALE),), inside=(make_binding("edit", make_subject("ann"), namespace="shop"),)
    )

    assert [access.scope for access in direct_accesses] == ["shop"]


def test_subjects_that_can_impersonate_the_bots_groups_are_reported() -> None:
    speaks = {"apiGroups": [""], "resources": ["groups"], "verbs": ["impersonate"], "resourceNames": ["steersman:sre"]}

    (direct_access,) = find_access(
        (make_role("speaker", speaks),), (make_binding("speaker", make_subject("other-bot")),)
    )

    assert direct_access.abilities == ("impersonate groups",)


def test_the_bot_its_groups_and_the_control_plane_are_left_out() -> None:
    bot = {"kind": "ServiceAccount", "namespace": "steersman", "name": "steersman"}
    controller = {"kind": "ServiceAccount", "namespace": "kube-system", "name": "deployment-controller"}
    other = {"kind": "ServiceAccount", "namespace": "ci", "name": "deployer"}
    subjects = (
        bot,
        controller,
        other,
        make_subject("steersman:sre", "Group"),
        make_subject("system:kube-controller-manager"),
    )

    direct_accesses = find_access(
        (make_role("edit", PATCH_SCALE),),
        (make_binding("edit", *subjects, make_subject("system:authenticated", "Group")),),
    )

    assert [access.subject for access in direct_accesses] == [
        "Group system:authenticated",
        "ServiceAccount ci/deployer",
    ]


def test_read_rights_and_deleted_roles_are_not_reported() -> None:
    read_rule = {"apiGroups": ["apps"], "resources": ["deployments"], "verbs": ["get", "list"]}

    assert (
        find_access(
            (make_role("view", read_rule),),
            (make_binding("view", make_subject("ann")), make_binding("gone", make_subject("ben"))),
        )
        == ()
    )


def test_rules_of_another_shape_than_the_apis_are_survived() -> None:
    odd: Json = {"metadata": {"name": "odd"}, "rules": None}
    path = make_role("paths", {"nonResourceURLs": ["*"], "verbs": ["*"]})

    assert (
        find_access((odd, path), (make_binding("odd", make_subject("ann")), make_binding("paths", make_subject("ann"))))
        == ()
    )
