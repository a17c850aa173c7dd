"""Authentication and authorisation: bearer tokens, impersonation, and RBAC from the cluster's own roles."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from urllib.parse import unquote

from bot.demo.objects import Json, get_name
from bot.demo.status import ApiError, Forbidden, Unauthorized
from bot.demo.store import ObjectStore

_RBAC = "rbac.authorization.k8s.io"
_SERVICE_ACCOUNT = "system:serviceaccount:"
AUTHENTICATED = "system:authenticated"
UNAUTHENTICATED = "system:unauthenticated"
MASTERS = "system:masters"


@dataclass(frozen=True, slots=True)
class User:
    name: str
    groups: tuple[str, ...] = ()
    uid: str = ""
    extra: Mapping[str, tuple[str, ...]] = field(default_factory=dict)


ANONYMOUS = User("system:anonymous", (UNAUTHENTICATED,))


@dataclass(frozen=True, slots=True)
class Attributes:
    """What a request wants to do: a verb on a resource, or on a non-resource ``path``."""

    verb: str
    group: str = ""
    resource: str = ""
    subresource: str = ""
    namespace: str = ""
    name: str = ""
    path: str = ""

    @property
    def full_resource(self) -> str:
        return f"{self.resource}/{self.subresource}" if self.subresource else self.resource


@dataclass(frozen=True, slots=True)
class AccessDecision:
    allowed: bool
    reason: str = ""


def _build_rule(
    verbs: Sequence[str], groups: Sequence[str] = (), resources: Sequence[str] = (), **more: object
) -> Json:
    return {"verbs": [*verbs], "apiGroups": [*groups], "resources": [*resources], **more}


# What every cluster grants at its start (system:discovery, system:basic-user, system:public-info-viewer).
_AUTHENTICATED_RULES: tuple[Json, ...] = (
    _build_rule(["create"], ["authorization.k8s.io"], ["selfsubjectaccessreviews", "selfsubjectrulesreviews"]),
    _build_rule(["create"], ["authentication.k8s.io"], ["selfsubjectreviews"]),
    {"verbs": ["get"], "nonResourceURLs": ["/api", "/api/*", "/apis", "/apis/*", "/openapi", "/openapi/*"]},
)
_PUBLIC_RULES: tuple[Json, ...] = (
    {"verbs": ["get"], "nonResourceURLs": ["/healthz", "/livez", "/readyz", "/version", "/version/"]},
)


class Access:
    """One cluster's tokens and its RBAC."""

    def __init__(self, store: ObjectStore) -> None:
        self._store = store
        self._tokens: dict[str, User] = {}

    def register(self, token: str, user: User) -> None:
        self._tokens[token] = user

    # -- who -----------------------------------------------------------------------------------------------------------

    def authenticate(self, authorization: str | None) -> User:
        """Return who a request's Authorization header names; raises Unauthorized for an unknown token."""
        if not authorization:
            return ANONYMOUS
        scheme, _, token = authorization.partition(" ")
        user = self._tokens.get(token.strip())
        if scheme.lower() != "bearer" or user is None:
            raise Unauthorized("Unauthorized")
        groups = (*user.groups, *(group for group in (AUTHENTICATED,) if group not in user.groups))
        return User(user.name, groups, user.uid, user.extra)

    def impersonate(self, user: User, headers: Sequence[tuple[str, str]]) -> User:
        """Return the identity that the ``Impersonate-*`` headers (name, value; repeated ones repeat) give the caller.

        Each of user, group, uid and extra is checked by itself against the verb ``impersonate``. Raises Forbidden.
        """
        impersonation_headers = [
            (name.lower(), value) for name, value in headers if name.lower().startswith("impersonate-")
        ]
        if not impersonation_headers:
            return user
        name = next((value for key, value in impersonation_headers if key == "impersonate-user"), "")
        groups = tuple(value for key, value in impersonation_headers if key == "impersonate-group")
        uid = next((value for key, value in impersonation_headers if key == "impersonate-uid"), "")
        extra: dict[str, tuple[str, ...]] = {}
        for key, value in impersonation_headers:
            if key.startswith("impersonate-extra-"):
                extra_key = unquote(key.removeprefix("impersonate-extra-")).lower()
                extra[extra_key] = (*extra.get(extra_key, ()), value)
        if not name:
            raise ApiError("Internal Server Error: requested impersonation without impersonating a user")
        for attributes in _iter_impersonation_attributes(name, groups, uid, extra):
            self.require(user, attributes)
        if name.startswith(_SERVICE_ACCOUNT) and not groups:
            groups = ("system:serviceaccounts", f"system:serviceaccounts:{name.split(':')[2]}")
        implied = UNAUTHENTICATED if name == ANONYMOUS.name else AUTHENTICATED
        return User(name, groups if implied in groups else (*groups, implied), uid, extra)

    # -- what ----------------------------------------------------------------------------------------------------------

    def require(self, user: User, attributes: Attributes) -> None:
        """Raise Forbidden in the server's words unless RBAC allows it."""
        decision = self.decide(user, attributes)
        if decision.allowed:
            return
        because = f": {decision.reason}" if decision.reason else ""
        if attributes.path:
            message = f'forbidden: User "{user.name}" cannot {attributes.verb} path "{attributes.path}"{because}'
            raise Forbidden(message)
        scope_text = f' in the namespace "{attributes.namespace}"' if attributes.namespace else " at the cluster scope"
        qualified = f"{attributes.resource}.{attributes.group}" if attributes.group else attributes.resource
        subject = f'{qualified} "{attributes.name}"' if attributes.name else qualified
        raise Forbidden(
            f'{subject} is forbidden: User "{user.name}" cannot {attributes.verb} resource '
            f'"{attributes.full_resource}" in API '
            f'group "{attributes.group}"{scope_text}{because}',
            resource=qualified,
            name=attributes.name,
        )

    def decide(self, user: User, attributes: Attributes) -> AccessDecision:
        if MASTERS in user.groups:
            return AccessDecision(allowed=True)
        missing: list[str] = []
        for rule, granted_by in self._iter_granted_rules(user, attributes.namespace, missing):
            if _rule_allows(rule, attributes):
                return AccessDecision(allowed=True, reason=granted_by)
        return AccessDecision(allowed=False, reason=f"RBAC: {', '.join(missing)}" if missing else "")

    def list_rules(self, user: User, namespace: str) -> list[Json]:
        """Return every rule that holds for a user in a namespace, as SelfSubjectRulesReview lists them."""
        if MASTERS in user.groups:
            return [_build_rule(["*"], ["*"], ["*"]), {"verbs": ["*"], "nonResourceURLs": ["*"]}]
        return [rule for rule, _ in self._iter_granted_rules(user, namespace, [])]

    def _iter_granted_rules(self, user: User, namespace: str, missing: list[str]) -> Iterator[tuple[Json, str]]:
        for rule in _PUBLIC_RULES:
            yield rule, ""
        if AUTHENTICATED in user.groups:
            for rule in _AUTHENTICATED_RULES:
                yield rule, ""
        bindings = [("ClusterRoleBinding", candidate) for candidate in self._store.list(f"clusterrolebindings.{_RBAC}")]
        if namespace:
            bindings += [
                ("RoleBinding", candidate) for candidate in self._store.list(f"rolebindings.{_RBAC}", namespace)
            ]
        for kind, binding in bindings:
            subject = next(
                (
                    candidate
                    for candidate in binding.get("subjects") or ()
                    if _matches_subject(candidate, user, namespace)
                ),
                None,
            )
            if subject is None:
                continue
            role = binding["roleRef"]
            is_local = role["kind"] == "Role"
            role_object = self._store.find(
                f"{'roles' if is_local else 'clusterroles'}.{_RBAC}", namespace if is_local else "", role["name"]
            )
            if role_object is None:
                missing.append(f'{role["kind"].lower()}.{_RBAC} "{role["name"]}" not found')
                continue
            namespace_suffix = f"/{namespace}" if kind == "RoleBinding" else ""
            source = (
                f'RBAC: allowed by {kind} "{get_name(binding)}{namespace_suffix}" of {role["kind"]} '
                f'"{role["name"]}" to '
                f'{subject["kind"]} "{subject["name"]}"'
            )
            for rule in role_object.get("rules") or ():
                yield rule, source


def _iter_impersonation_attributes(
    name: str, groups: Sequence[str], uid: str, extra: Mapping[str, Sequence[str]]
) -> Iterator[Attributes]:
    if name.startswith(_SERVICE_ACCOUNT) and name.count(":") == 3:
        _, _, namespace, account = name.split(":")
        yield Attributes("impersonate", "", "serviceaccounts", namespace=namespace, name=account)
    else:
        yield Attributes("impersonate", "", "users", name=name)
    for group in groups:
        yield Attributes("impersonate", "", "groups", name=group)
    if uid:
        yield Attributes("impersonate", "authentication.k8s.io", "uids", name=uid)
    for key, values in extra.items():
        for value in values:
            yield Attributes("impersonate", "authentication.k8s.io", "userextras", key, name=value)


def _matches_subject(subject: Json, user: User, namespace: str) -> bool:
    match subject.get("kind"):
        case "User":
            return bool(subject["name"] == user.name)
        case "Group":
            return subject["name"] in user.groups
        case "ServiceAccount":
            return user.name == f"{_SERVICE_ACCOUNT}{subject.get('namespace') or namespace}:{subject['name']}"
        case _:
            return False


def _rule_allows(rule: Json, attributes: Attributes) -> bool:
    verbs = rule.get("verbs") or ()
    if "*" not in verbs and attributes.verb not in verbs:
        return False
    if attributes.path:
        return any(_matches_path(pattern, attributes.path) for pattern in rule.get("nonResourceURLs") or ())
    groups, resources = rule.get("apiGroups") or (), rule.get("resources") or ()
    if "*" not in groups and attributes.group not in groups:
        return False
    anywhere = f"*/{attributes.subresource}" if attributes.subresource else ""
    if not {"*", attributes.full_resource, anywhere} & set(resources):
        return False
    names = rule.get("resourceNames") or ()
    return not names or attributes.name in names


def _matches_path(pattern: str, path: str) -> bool:
    return pattern in {"*", path} or (pattern.endswith("*") and path.startswith(pattern[:-1]))
