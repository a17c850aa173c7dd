"""Authentication, impersonation and the audit log of the embedded API server."""

from __future__ import annotations

from rigs.clusters.apiserver import ApiClient, make_pod

from bot.demo.objects import Json

PODS = "/api/v1/namespaces/shop/pods"
RBAC = "/apis/rbac.authorization.k8s.io/v1"


def _make_rule(verbs: list[str], group: str, resources: list[str], names: list[str] | None = None) -> Json:
    return {"verbs": verbs, "apiGroups": [group], "resources": resources, **({"resourceNames": names} if names else {})}


async def _grant_rules(api: ApiClient, name: str, rules: list[Json], *subjects: Json, namespace: str = "") -> None:
    role, path_prefix = ("roles", f"/namespaces/{namespace}") if namespace else ("clusterroles", "")
    kind = "Role" if namespace else "ClusterRole"
    assert (await api.post(f"{RBAC}{path_prefix}/{role}", {"metadata": {"name": name}, "rules": rules})).code == 201
    binding = {
        "metadata": {"name": name},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": name},
        "subjects": list(subjects),
    }
    bindings = "rolebindings" if namespace else "clusterrolebindings"
    assert (await api.post(f"{RBAC}{path_prefix}/{bindings}", binding)).code == 201


def _make_group(name: str) -> Json:
    return {"kind": "Group", "name": name}


def _make_user(name: str) -> Json:
    return {"kind": "User", "name": name}


def _impersonate(api: ApiClient, user: str, *groups: str) -> ApiClient:
    """The same token, speaking as somebody else."""
    user_headers = [("Impersonate-User", user)] if user else []
    return api.with_headers([*user_headers, *(("Impersonate-Group", group) for group in groups)])


async def test_a_wrong_token_is_401_and_none_is_anonymous(api: ApiClient) -> None:
    stranger = ApiClient(api.cluster, api.session, [("Authorization", "Bearer wrong")])
    reply = await stranger.get(PODS)
    assert (reply.code, reply.body["reason"], reply.body["message"]) == (401, "Unauthorized", "Unauthorized")
    nobody = await ApiClient(api.cluster, api.session).get(PODS)
    assert nobody.code == 403
    assert 'User "system:anonymous" cannot list resource "pods"' in nobody.body["message"]
    assert (await ApiClient(api.cluster, api.session).get("/readyz")).body == "ok"


async def test_rights_come_before_what_is_served(api: ApiClient) -> None:
    alice, scale = api.as_user("alice"), "/apis/apps/v1/namespaces/shop/daemonsets/web/scale"
    assert 'cannot patch resource "daemonsets/scale"' in (await alice.patch(scale, {})).body["message"]
    assert (await alice.get("/apis/example.com/v1/gadgets")).code == 403
    assert (await api.get("/apis/example.com/v1/gadgets")).code == 404


async def test_403_names_the_verb_resource_and_namespace(api: ApiClient) -> None:
    alice = api.as_user("alice")
    assert (await alice.get(PODS)).body["message"] == (
        'pods is forbidden: User "alice" cannot list resource "pods" in API group "" in the namespace "shop"'
    )
    assert (await alice.patch("/apis/apps/v1/namespaces/shop/deployments/web/scale", {})).body["message"] == (
        'deployments.apps "web" is forbidden: User "alice" cannot patch resource "deployments/scale" in API group '
        '"apps" in the namespace "shop"'
    )
    assert (await alice.get("/api/v1/nodes")).body["message"].endswith('in API group "" at the cluster scope')
    assert (await alice.get("/metrics")).body["message"] == 'forbidden: User "alice" cannot get path "/metrics"'


async def test_role_applies_in_its_namespace_only(api: ApiClient) -> None:
    await _grant_rules(
        api, "read-pods", [_make_rule(["get", "list"], "", ["pods"])], _make_group("viewers"), namespace="shop"
    )
    bob = api.as_user("bob", "viewers")
    assert (await bob.get(PODS)).code == 200
    assert (await bob.get("/api/v1/namespaces/default/pods")).code == 403
    assert (await bob.get("/api/v1/pods")).code == 403
    assert (await bob.get(f"{PODS}?watch=1")).code == 403
    assert (await bob.delete(f"{PODS}/x")).code == 403


async def test_subresources_and_names_are_granted_apart(api: ApiClient) -> None:
    rules = [_make_rule(["get"], "", ["pods"], ["mine"]), _make_rule(["get"], "", ["pods/log"])]
    await _grant_rules(api, "narrow", rules, _make_user("bob"))
    bob = api.as_user("bob")
    for name in ("mine", "yours"):
        api.cluster.store.create("pods", make_pod(name))
    assert (await bob.get(f"{PODS}/mine")).code == 200
    assert (await bob.get(f"{PODS}/yours")).code == 403
    assert (await bob.get(f"{PODS}/yours/log")).code == 400
    assert (await bob.get(PODS)).code == 403


async def test_a_list_of_one_name_is_authorised_as_that_name(api: ApiClient) -> None:
    await _grant_rules(api, "one", [_make_rule(["list", "watch"], "", ["pods"], ["mine"])], _make_user("bob"))
    bob = api.as_user("bob")
    assert (await bob.get(f"{PODS}?fieldSelector=metadata.name%3Dmine")).code == 200
    assert (await bob.get(f"{PODS}?fieldSelector=metadata.name%3Dyours")).code == 403


async def test_bot_may_impersonate_only_allowed_identities(api: ApiClient) -> None:
    allowed = [
        _make_rule(["impersonate"], "", ["users"], ["alice"]),
        _make_rule(["impersonate"], "", ["groups"], ["steersman:viewer", "steersman:deployer"]),
    ]
    await _grant_rules(api, "speak", allowed, {"kind": "ServiceAccount", "name": "steersman", "namespace": "steersman"})
    await _grant_rules(api, "view", [_make_rule(["list"], "", ["pods"])], _make_group("steersman:viewer"))
    bot = api.as_user("system:serviceaccount:steersman:steersman")
    assert (await bot.get(PODS)).code == 403
    assert (await _impersonate(bot, "alice", "steersman:deployer", "steersman:viewer").get(PODS)).code == 200
    assert (await _impersonate(bot, "alice", "steersman:deployer").get(PODS)).code == 403
    refused = await _impersonate(bot, "eve", "steersman:viewer").get(PODS)
    assert refused.body["message"] == (
        'users "eve" is forbidden: User "system:serviceaccount:steersman:steersman" cannot impersonate resource '
        '"users" in API group "" at the cluster scope'
    )
    masters = await _impersonate(bot, "alice", "steersman:viewer", "system:masters").get(PODS)
    assert masters.code == 403
    assert 'groups "system:masters" is forbidden' in masters.body["message"]
    assert (await _impersonate(bot, "", "steersman:viewer").get(PODS)).code == 500


async def test_audit_names_the_bot_and_the_impersonated_user(api: ApiClient) -> None:
    await _impersonate(api, "alice", "steersman:viewer").get(PODS)
    entry = api.cluster.audit[-1]
    assert (entry.user, entry.impersonated_user, entry.code, entry.verb) == ("admin", "alice", 403, "list")
    assert entry.impersonated_groups == ("steersman:viewer", "system:authenticated")
    async with api.raw("GET", PODS, headers={"Audit-ID": "mine-1", "User-Agent": "steersman/1"}) as response:
        assert response.headers["Audit-Id"] == "mine-1"
    entry = api.cluster.audit[-1]
    assert (entry.audit_id, entry.user_agent, entry.uri, entry.code) == ("mine-1", "steersman/1", PODS, 200)


async def test_a_binding_to_a_role_that_is_gone_says_so(api: ApiClient) -> None:
    await _grant_rules(api, "gone", [_make_rule(["list"], "", ["pods"])], _make_user("bob"))
    await api.delete(f"{RBAC}/clusterroles/gone")
    message = (await api.as_user("bob").get(PODS)).body["message"]
    assert message.endswith(': RBAC: clusterrole.rbac.authorization.k8s.io "gone" not found')


# -- reviews -----------------------------------------------------------------------------------------------------------


async def _is_allowed(api: ApiClient, **wanted: str) -> bool:
    body = {"spec": {"resourceAttributes": wanted}}
    reply = await api.post("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", body)
    assert reply.code == 201
    return bool(reply.body["status"]["allowed"])


async def test_a_self_review_answers_for_the_impersonated(api: ApiClient) -> None:
    await _grant_rules(api, "scale", [_make_rule(["patch"], "apps", ["deployments/scale"])], _make_user("alice"))
    asked = {"verb": "patch", "group": "apps", "resource": "deployments", "subresource": "scale", "namespace": "shop"}
    assert await _is_allowed(_impersonate(api, "alice"), **asked)
    assert not await _is_allowed(_impersonate(api, "bob"), **asked)
    assert not await _is_allowed(_impersonate(api, "alice"), **{**asked, "subresource": ""})


async def test_review_of_another_user_needs_its_own_right(api: ApiClient) -> None:
    path = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
    body = {"spec": {"user": "alice", "resourceAttributes": {"verb": "get", "resource": "pods"}}}
    assert (await api.as_user("bob").post(path, body)).code == 403
    assert (await api.post(path, body)).body["status"] == {"allowed": False}
    assert (await api.post(path, {"spec": {"user": "alice"}})).code == 422


async def test_rules_review_lists_the_rules_of_the_namespace(api: ApiClient) -> None:
    await _grant_rules(api, "read", [_make_rule(["get"], "", ["pods"])], _make_user("bob"), namespace="shop")
    path = "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews"
    here = (await api.as_user("bob").post(path, {"spec": {"namespace": "shop"}})).body["status"]
    assert _make_rule(["get"], "", ["pods"]) in here["resourceRules"]
    there = (await api.as_user("bob").post(path, {"spec": {"namespace": "default"}})).body["status"]
    assert _make_rule(["get"], "", ["pods"]) not in there["resourceRules"]


async def test_self_subject_review_returns_name_and_groups(api: ApiClient) -> None:
    reply = await _impersonate(api, "alice", "a", "b").post("/apis/authentication.k8s.io/v1/selfsubjectreviews", {})
    info = reply.body["status"]["userInfo"]
    assert info == {"username": "alice", "groups": ["a", "b", "system:authenticated"]}
