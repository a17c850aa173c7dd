"""What went wrong between us and a cluster, as the core's errors: each a sentence for a person.

The sources are the API server's `Status` bodies (k8s.io/apimachinery/pkg/api/errors) and aiohttp's exceptions.
Headers and bodies never appear in a message as they came; of Secrets not even the server's words do.
"""

import re

import aiohttp
import msgspec

from bot.core.errors import (
    BudgetExhausted,
    Expired,
    FieldConflict,
    Forbidden,
    Invalid,
    NotFound,
    Refused,
    RefusedBy,
    Stale,
    SteersmanError,
    TimedOut,
    TooManyRequests,
    Unavailable,
)
from bot.core.masking import redact
from bot.core.people import Identity
from bot.core.plan import Place
from bot.core.text.sanitize import to_one_line
from bot.kube.request import KubeRequest


class _Cause(msgspec.Struct, gc=False):
    reason: str | None = None
    message: str | None = None
    field: str | None = None


class _Details(msgspec.Struct, gc=False):
    name: str | None = None
    kind: str | None = None
    causes: list[_Cause] | None = None
    retry_after: int | None = msgspec.field(default=None, name="retryAfterSeconds")


class Status(msgspec.Struct, gc=False):
    """A metav1.Status: how the API server tells a failure, in a response or in a watch."""

    kind: str = ""
    message: str | None = None
    reason: str | None = None
    code: int | None = None
    details: _Details | None = None

    @property
    def causes(self) -> list[_Cause]:
        return (self.details and self.details.causes) or []


# The authorizer's sentence (k8s.io/apiserver/pkg/endpoints/handlers/responsewriters/errors.go); a 403 without it
# comes from an admission plugin.
_NO_RIGHT = re.compile(
    r'User "(?P<user>[^"]*)" cannot (?P<verb>\S+) (?:resource|path) "(?P<resource>[^"]*)"'
    r'(?: in API group "(?P<group>[^"]*)")?(?: in the namespace "(?P<namespace>[^"]*)")?'
)
_WEBHOOK = re.compile(r'admission webhook "(?P<name>[^"]*)" denied the request(?:: (?P<text>.*)| without explanation)')
_STRICT = re.compile(r"strict decoding error: (?P<text>.*)")
# Server-side apply answers an unknown field or a wrong type with HTTP 500.
_NOT_TYPED = re.compile(r"failed to (?:create typed patch|convert new) object \(.*?\)[^:]*: (?P<text>.*)", re.DOTALL)
_LONGEST_WAIT = 600.0


def sanitize_text(text: str, limit: int = 400) -> str:
    """Make external text safe for our messages: one line of printable characters, with secrets redacted."""
    return to_one_line(redact(text), limit)


def translate_response(
    code: int, body: bytes, request: KubeRequest, identity: Identity, *, cluster: str, retry_after: str = ""
) -> SteersmanError:
    """The error behind an answer that is not a success. `retry_after` is that header's value, in seconds."""
    try:
        status = msgspec.json.decode(body, type=Status)
    except (msgspec.DecodeError, UnicodeDecodeError):
        status = Status()
    if status.kind != "Status":
        return _translate_plain_response(code, body, request, cluster, retry_after)
    return translate_status(status, request, identity, cluster=cluster, code=code, retry_after=retry_after)


def translate_status(
    status: Status, request: KubeRequest, identity: Identity, *, cluster: str, code: int = 0, retry_after: str = ""
) -> SteersmanError:
    """The error behind a Status; a watch brings them in ERROR events too, where the code is in the body."""
    code = code or status.code or 500
    target = describe_target(request, cluster)
    details = _describe_causes(status, request)
    reasons = {cause.reason for cause in status.causes}
    match code:
        case 401:
            return _build_unauthorized_error(cluster)
        case _ if denied := _WEBHOOK.search(status.message or ""):
            words = sanitize_text(denied["text"] or "without saying why")
            if request.resource == "secrets":
                words = "its reason is not shown, because it may quote a value."
            return Invalid(
                f"The admission webhook {sanitize_text(denied['name'], 100)} of {cluster} refuses {target}: {words}"
            )
        case 403 if "NamespaceTerminating" in reasons:
            return Refused(f"The namespace {request.namespace} on {cluster} is being deleted.")
        case 403:
            return _translate_forbidden(status, request, identity, cluster, details)
        case 404:
            return _translate_not_found(status, request, cluster, reasons)
        case 409 if status.reason == "AlreadyExists":
            return Refused(f"There is already {target}.")
        case 409 if "FieldManagerConflict" in reasons:
            return FieldConflict(
                f"Others manage the same fields of {target}: {details}.",
                fields=[_parse_conflict(cause) for cause in status.causes],
                hint="Change them where they are managed, or leave those fields out.",
            )
        case 409:
            return Stale(f"Another user changed {target} in the meantime.", hint="Look again, then repeat the command.")
        case 410:
            return Expired(f"{cluster} no longer keeps that state of {request.resource}.", hint="Ask again.")
        case 413:
            return Invalid(f"{target} is too large for {cluster}.")
        case 415:
            return Invalid(f"{cluster} does not take this sort of patch for {request.resource}.")
        case 429:
            seconds = _parse_retry_after(retry_after, status)
            if "DisruptionBudget" in reasons:
                budget = details.partition("disruption budget ")[2].partition(" ")[0]
                message = f"{target} may not be evicted now: {details}"
                return BudgetExhausted(message, retry_after=seconds, budget=budget, why=details)
            return _build_busy_error(cluster, seconds)
        case 500 if type_error := _NOT_TYPED.match(status.message or ""):
            return Invalid(f"{cluster} does not accept {target}: {sanitize_text(type_error['text'])}")
        case _ if code >= 500:
            return _build_server_error(
                code, details, request, cluster, is_certain="failed calling webhook" in (status.message or "")
            )
        case _:
            return Invalid(f"{cluster} does not accept {target}: {details}")


def translate_exception(error: BaseException, request: KubeRequest, cluster: str) -> SteersmanError:
    """Translate a transport exception. The outcome is certain only if the request was never sent."""
    match error:
        case aiohttp.ConnectionTimeoutError():
            return Unavailable(f"{cluster} cannot be reached: no connection in time.", hint=_NETWORK_HINT)
        case TimeoutError() if request.changes:
            return TimedOut(
                f"{cluster} did not answer in time; "
                f"whether {describe_target(request, cluster)} was changed is not known yet."
            )
        case TimeoutError():
            return TimedOut(f"{cluster} did not answer in time.", hint="Try again in a moment.")
        case aiohttp.ClientConnectorCertificateError() | aiohttp.ClientSSLError():
            return Unavailable(
                f"{cluster} shows a certificate that is not trusted, or does not speak TLS.",
                hint="Compare the certificate authority and the server's address in the kubeconfig with the cluster.",
            )
        case aiohttp.ClientConnectorDNSError():
            return Unavailable(
                f"{cluster} cannot be reached: the name {sanitize_text(error.host, 100)} is not known here.",
                hint=_NETWORK_HINT,
            )
        case aiohttp.ClientProxyConnectionError(os_error=OSError(errno=None, strerror=str(reason))):
            return Unavailable(
                f"{cluster} cannot be reached: its proxy says: {sanitize_text(reason)}.", hint=_NETWORK_HINT
            )
        case aiohttp.ClientProxyConnectionError():
            return Unavailable(
                f"{cluster} cannot be reached: its proxy {sanitize_text(error.host, 100)} does not answer.",
                hint=_NETWORK_HINT,
            )
        case aiohttp.ClientHttpProxyError():
            return Unavailable(
                f"{cluster} cannot be reached: its proxy refuses the connection (HTTP {error.status}).",
                hint=_NETWORK_HINT,
            )
        case aiohttp.ClientConnectorError():
            return Unavailable(
                f"{cluster} cannot be reached: {sanitize_text(error.host, 100)}:{error.port} refuses the connection.",
                hint=_NETWORK_HINT,
            )
        case _ if request.changes:
            return TimedOut(
                f"The connection to {cluster} broke before its answer came; "
                f"whether {describe_target(request, cluster)} "
                "was changed is not known yet."
            )
        case _:
            return Unavailable(f"The connection to {cluster} broke before its answer came.", hint=_NETWORK_HINT)


def build_unreadable_error(cluster: str, request: KubeRequest) -> Unavailable:
    """A success whose body is not what the API promises: something else answered."""
    if request.changes:
        return TimedOut(
            f"What answered for {cluster} is not the Kubernetes API; "
            f"whether {describe_target(request, cluster)} was changed "
            "is not known yet."
        )
    return Unavailable(
        f"What answered for {cluster} is not what the Kubernetes API sends for {request.resource}.",
        hint="A proxy or a login page may be in front of the cluster: check the server's address.",
    )


def describe_target(request: KubeRequest, cluster: str) -> str:
    """What a request is about: `deployments/web in prod/shop`."""
    resource, _, subresource = request.resource.partition("/")
    plural = resource.partition(".")[0]
    name = f"{plural}/{request.name}" if request.name else plural
    target = f"{subresource} of {name}" if subresource else name
    return f"{target} in {Place(cluster, request.namespace)}" if request.namespace else f"{target} on {cluster}"


_NETWORK_HINT = "Check that the cluster is up and that this machine can reach it."


def _build_unauthorized_error(cluster: str) -> Unavailable:
    return Unavailable(
        f"{cluster} does not accept the credentials that it is called with (401).",
        hint="The token or certificate has expired or was revoked: log in again, or renew it.",
    )


def _translate_forbidden(
    status: Status, request: KubeRequest, identity: Identity, cluster: str, details: str
) -> Forbidden | Invalid | Unavailable:
    missing = _NO_RIGHT.search(status.message or "")
    if missing is None:
        return Invalid(f"{cluster} refuses {describe_target(request, cluster)}: {details}")
    verb, resource, group = missing["verb"], missing["resource"], missing["group"]
    namespace = missing["namespace"]
    scope_text = f"in the namespace {namespace}" if namespace else "in the whole cluster"
    right = f"{verb} {resource}.{group}" if group else f"{verb} {resource}"
    if verb.startswith("impersonate"):
        return Forbidden(
            f"{cluster} does not let Steersman act as {sanitize_text(str(identity), 100)}.",
            refused_by=RefusedBy.CLUSTER,
            hint=f"Steersman's own role there lacks: {sanitize_text(right, 200)}.",
        )
    name = f" {request.name}" if request.name else ""
    return Forbidden(
        f"{sanitize_text(missing['user'] or str(identity), 100)} may not {verb} {resource}{name} "
        f"{f'in {Place(cluster, namespace)}' if namespace else f'on {cluster}'}.",
        refused_by=RefusedBy.CLUSTER,
        hint=f"An administrator of {cluster} can grant it: {sanitize_text(right, 200)} {scope_text}.",
    )


def _translate_not_found(status: Status, request: KubeRequest, cluster: str, reasons: set[str | None]) -> NotFound:
    details = status.details
    if status.reason != "NotFound" or "UnexpectedServerResponse" in reasons or not (details and details.name):
        return _build_not_served_error(request, cluster)
    if details.name == request.name:
        plural = request.resource.partition("/")[0].partition(".")[0]
        return NotFound(
            f"There is no {describe_target(request, cluster)}.", hint=f"`get {plural}` lists what is there."
        )
    return NotFound(
        f"There is no {sanitize_text(details.kind or 'object', 60)}/{sanitize_text(details.name, 100)} on {cluster}."
    )


def _build_not_served_error(request: KubeRequest, cluster: str) -> NotFound:
    return NotFound(f"{cluster} does not serve {request.resource}.", hint="The API is not installed there, or too old.")


def _translate_plain_response(
    code: int, body: bytes, request: KubeRequest, cluster: str, retry_after: str
) -> SteersmanError:
    # The API server itself answers some failures in plain text: the unknown path, overload, an aggregated API away.
    if code == 404 and body.startswith(b"404 page not found"):
        return _build_not_served_error(request, cluster)
    if code == 429:
        return _build_busy_error(cluster, _parse_retry_after(retry_after, Status()))
    if code == 401:
        return _build_unauthorized_error(cluster)
    if code >= 500:
        return _build_server_error(code, "", request, cluster, is_certain=False)
    return Unavailable(
        f"What answered for {cluster} is not a Kubernetes API server (HTTP {code}).",
        hint="A proxy, load balancer or login page may be in front of it: check the server's address.",
    )


def _build_server_error(
    code: int, details: str, request: KubeRequest, cluster: str, *, is_certain: bool
) -> Unavailable:
    suffix = f": {details}" if details else "."
    if request.changes and not is_certain:
        # Behind a proxy, or with etcd slow, an error may follow an effect: only reading the object can tell.
        return TimedOut(
            f"{cluster} failed (HTTP {code}) and it is not known yet whether {describe_target(request, cluster)} "
            f"was changed{suffix}"
        )
    return Unavailable(f"{cluster} failed (HTTP {code}){suffix}", hint="Try again in a moment.")


def _build_busy_error(cluster: str, seconds: float) -> TooManyRequests:
    return TooManyRequests(
        f"{cluster} is too busy to answer (429).", retry_after=seconds, hint=f"Try again in {seconds:g} s."
    )


def _parse_retry_after(header: str, status: Status) -> float:
    """Retry-After as kube-apiserver sends it, in whole seconds; without one, a second."""
    if header.isascii() and header.isdigit():
        return min(float(header), _LONGEST_WAIT)
    seconds = status.details.retry_after if status.details else None
    return min(max(float(seconds), 0.0), _LONGEST_WAIT) if seconds is not None else 1.0


def _describe_causes(status: Status, request: KubeRequest) -> str:
    """The server's own causes, shortened; for a Secret the fields alone, for a message may quote a value."""
    causes = [cause for cause in status.causes if cause.field or cause.message]
    if request.resource.partition("/")[0] == "secrets":
        named = [sanitize_text(f"{cause.field or 'it'} ({cause.reason or 'invalid'})", 100) for cause in causes]
        return ", ".join(named[:3]) or sanitize_text(status.reason or "invalid content", 100)
    if not causes:
        message = status.message or status.reason or "no reason given"
        strict = _STRICT.search(message)
        return sanitize_text(strict["text"] if strict else message)
    words = [sanitize_text(_describe_cause(cause), 200) for cause in causes[:3]]
    more = len(causes) - len(words)
    return "; ".join(words) + (f"; and {more} more" if more else "")


def _describe_cause(cause: _Cause) -> str:
    message = cause.message or cause.reason or ""
    if len(message) > 160 and message.startswith("Invalid value: "):
        # The value itself may be the whole object, printed by Go; what is wrong with it comes after it.
        message = message.rpartition("}: ")[2] or message
    return f"{cause.field}: {message}" if cause.field and cause.field != "<nil>" else message


def _parse_conflict(cause: _Cause) -> tuple[str, str]:
    """Return the field and its manager from a cause such as `conflict with "helm" using apps/v1`."""
    manager = (cause.message or "").partition('"')[2].partition('"')[0]
    return sanitize_text(cause.field or "", 200).removeprefix(".").replace('"', ""), sanitize_text(manager, 100)
