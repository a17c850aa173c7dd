"""One request as the API server understands it: which verb on what, read from method, URL and headers."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass

import msgspec
import yaml

from bot.demo import protobuf
from bot.demo.access import ANONYMOUS, Attributes, User
from bot.demo.kinds import ServedKind, find_kind
from bot.demo.objects import Json
from bot.demo.status import BadRequest, Invalid, MethodNotAllowed, NotFound, UnsupportedMediaType

JSON = "application/json"
PROTOBUF = "application/vnd.kubernetes.protobuf"
APPLY = "application/apply-patch+yaml"
JSON_PATCH = "application/json-patch+json"
MERGE = "application/merge-patch+json"
STRATEGIC = "application/strategic-merge-patch+json"
PATCHES = (JSON_PATCH, MERGE, APPLY, STRATEGIC)


@dataclass(frozen=True, slots=True)
class ApiRequest:
    """A request for a resource. ``name`` is "" for a collection, ``namespace`` "" for all of them or for none."""

    verb: str
    kind: ServedKind
    namespace: str
    name: str
    subresource: str
    query: Mapping[str, str]
    body: bytes = b""
    content_type: str = JSON
    accept: str = JSON
    agent: str = ""
    user: User = ANONYMOUS

    @property
    def is_dry_run(self) -> bool:
        """Whether nothing may be stored; raises Invalid for anything but ``All``."""
        text = self.query.get("dryRun", "")
        if text not in {"", "All"}:
            raise Invalid(f' "" is invalid: dryRun: Unsupported value: "{text}": supported values: "All"')
        return text == "All"

    @property
    def manager(self) -> str:
        """The field manager: the one said, or the client's name (fieldmanager.prefixFromUserAgent)."""
        return self.query.get("fieldManager") or (self.agent.partition("/")[0] or "unknown")[:128]

    def get_flag(self, name: str) -> bool:
        return self.query.get(name, "").lower() in {"true", "1"}

    def get_int(self, name: str) -> int | None:
        """Return a whole number of the query; raises BadRequest for anything else, None when it is not said."""
        text = self.query.get(name)
        if text is None or text == "":
            return None
        if not re.fullmatch(r"-?\d{1,18}", text):
            raise BadRequest(f'strconv.ParseInt: parsing "{text}": invalid syntax')
        return int(text)

    def parse_object(self) -> Json:
        """Return the body as an object; raises BadRequest, UnsupportedMediaType."""
        value = self.parse_body()
        if not isinstance(value, dict):
            raise BadRequest(f"the object provided is unrecognized (must be of type {self.kind.kind})")
        return value

    def parse_body(self) -> object:
        media = self.content_type.partition(";")[0].strip()
        try:
            if media in {"application/yaml", APPLY}:
                return _parse_yaml(self.body)
            if media == PROTOBUF:
                return protobuf.decode(self.body)
            if media == JSON or media in PATCHES or not media:
                return msgspec.json.decode(self.body) if self.body else {}
        except (msgspec.DecodeError, yaml.YAMLError, UnicodeDecodeError) as error:
            prefix = "error decoding patch" if media in PATCHES else "couldn't get version/kind; json parse error"
            raise BadRequest(f"{prefix}: {error}") from None
        raise UnsupportedMediaType(
            "the body of the request was in an unknown format - accepted media types include: application/json, "
            f"application/yaml, {PROTOBUF}"
        )


def _parse_yaml(body: bytes) -> object:
    """Read YAML; kubectl and others send JSON as such, which is read fifty times as fast."""
    try:
        return msgspec.json.decode(body)
    except msgspec.DecodeError:
        return yaml.load(body, Loader=yaml.CSafeLoader)


_PATH = re.compile(
    r"/(?:api/(?P<core>v1)|apis/(?P<group>[^/]+)/(?P<version>[^/]+))"
    r"(?:/namespaces/(?P<namespace>[^/]+)(?=/(?!status$)))?"
    r"/(?P<plural>[^/]+)(?:/(?P<name>[^/]+)(?:/(?P<subresource>[^/]+))?)?/?"
)
_VERBS = {"POST": "create", "PUT": "update", "PATCH": "patch", "HEAD": "get"}


def parse_attributes(method: str, path: str, query: Mapping[str, str]) -> Attributes | None:
    """Return the attributes to authorise for a URL, even one that is not served. None for a non-resource URL."""
    path_match = _PATH.fullmatch(path)
    if path_match is None:
        return None
    verb, name = _resolve_verb(method, path_match["name"], query), path_match["name"] or ""
    if not name and verb in {"list", "watch", "deletecollection"}:
        # A collection narrowed to one name is authorised like that one object (apiserver, RequestInfo).
        only = re.fullmatch(r"metadata\.name==?([^,=]+)", query.get("fieldSelector", ""))
        name = only[1] if only else ""
    group, namespace, subresource = (
        path_match["group"] or "",
        path_match["namespace"] or "",
        path_match["subresource"] or "",
    )
    return Attributes(verb, group, path_match["plural"], subresource, namespace, name)


def parse_request(method: str, path: str, query: Mapping[str, str]) -> ApiRequest:
    """Return the call that a URL means; raises NotFound, MethodNotAllowed for what is not served."""
    path_match = _PATH.fullmatch(path)
    if path_match is None:
        raise NotFound("the server could not find the requested resource")
    kind = find_kind(path_match["group"] or "", path_match["core"] or path_match["version"], path_match["plural"])
    namespace, name, subresource = (
        path_match["namespace"] or "",
        path_match["name"] or "",
        path_match["subresource"] or "",
    )
    if kind is None or (namespace and not kind.namespaced) or (name and kind.namespaced and not namespace):
        raise NotFound("the server could not find the requested resource")
    if subresource and subresource not in kind.subresources:
        raise NotFound("the server could not find the requested resource")
    verb = _resolve_verb(method, name, query)
    is_possible = bool(verb) and (bool(name) is (verb not in {"create", "list", "watch", "deletecollection"}))
    is_possible = is_possible or (verb == "create" and bool(subresource))
    if not is_possible or (not subresource and verb not in kind.verbs):
        raise MethodNotAllowed("the server does not allow this method on the requested resource")
    return ApiRequest(verb, kind, namespace, name, subresource, query)


def _resolve_verb(method: str, name: str | None, query: Mapping[str, str]) -> str:
    match method:
        case "GET" if not name:
            return "watch" if query.get("watch", "").lower() in {"true", "1"} else "list"
        case "GET" | "HEAD":
            return "get"
        case "DELETE":
            return "delete" if name else "deletecollection"
        case _:
            return _VERBS.get(method, "")
