"""Identity and access reviews: who the caller is, and what a user may do."""

from __future__ import annotations

from bot.demo.access import Access, Attributes, User
from bot.demo.objects import Json
from bot.demo.status import ApiError, BadRequest, Invalid


def answer_review(access: Access, resource: str, namespace: str, body: Json, user: User) -> Json:
    """Return the review with its status; ``resource`` is one of the review kinds. Raises BadRequest, Invalid."""
    spec = body.get("spec") or {}
    status: Json
    match resource:
        case "selfsubjectreviews.authentication.k8s.io":
            status = {"userInfo": _build_user_info(user)}
        case "selfsubjectaccessreviews.authorization.k8s.io":
            status = _review_access(access, user, spec, body)
        case "subjectaccessreviews.authorization.k8s.io" | "localsubjectaccessreviews.authorization.k8s.io":
            if not spec.get("user") and not spec.get("groups"):
                raise Invalid("at least one of user or group must be specified")
            requested_namespace = (spec.get("resourceAttributes") or {}).get("namespace", "")
            if resource.startswith("local") and requested_namespace != namespace:
                raise BadRequest(
                    f"spec.resourceAttributes.namespace must match metadata.namespace: {requested_namespace}"
                )
            extra = {key: tuple(values) for key, values in (spec.get("extra") or {}).items()}
            reviewed_user = User(spec.get("user", ""), tuple(spec.get("groups") or ()), spec.get("uid", ""), extra)
            status = _review_access(access, reviewed_user, spec, body)
        case "selfsubjectrulesreviews.authorization.k8s.io":
            if not spec.get("namespace"):
                raise BadRequest("no namespace on request")
            status = _review_rules(access, user, spec["namespace"])
        case _:
            raise ApiError(f"no review: {resource}")
    return {**body, "metadata": body.get("metadata") or {}, "status": status}


def _build_user_info(user: User) -> Json:
    info: Json = {"username": user.name, "groups": list(user.groups)}
    if user.uid:
        info["uid"] = user.uid
    if user.extra:
        info["extra"] = {key: list(values) for key, values in user.extra.items()}
    return info


def _review_access(access: Access, user: User, spec: Json, body: Json) -> Json:
    resource_attributes, path = spec.get("resourceAttributes"), spec.get("nonResourceAttributes")
    if (resource_attributes is None) == (path is None):
        raise Invalid(
            f'{body.get("kind")}.authorization.k8s.io "" is invalid: spec.resourceAttributes: Invalid value: null: '
            "exactly one of nonResourceAttributes or resourceAttributes must be specified"
        )
    if resource_attributes is not None:
        attributes = Attributes(
            resource_attributes.get("verb", ""),
            resource_attributes.get("group", ""),
            resource_attributes.get("resource", ""),
            resource_attributes.get("subresource", ""),
            resource_attributes.get("namespace", ""),
            resource_attributes.get("name", ""),
        )
    else:
        path = path or {}
        attributes = Attributes(path.get("verb", ""), path=path.get("path", "") or "/")
    decision = access.decide(user, attributes)
    return {"allowed": decision.allowed, **({"reason": decision.reason} if decision.reason else {})}


def _review_rules(access: Access, user: User, namespace: str) -> Json:
    rules = access.list_rules(user, namespace)
    return {
        "resourceRules": [rule for rule in rules if rule.get("resources")],
        "nonResourceRules": [rule for rule in rules if rule.get("nonResourceURLs")],
        "incomplete": False,
    }
