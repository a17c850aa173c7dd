"""Read kubeconfig files as kubectl does, and refuse contexts that cannot be used safely.

The rules are client-go's (tools/clientcmd/loader.go): of several files the first that sets a value wins, and paths are
relative to the file that names them.
"""

import os
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final, Generic, TypeVar

import msgspec
import yaml

from bot.core.errors import NotFound, Refused
from bot.core.json_values import JsonValue
from bot.core.text.suggest import find_nearest
from bot.kube.converting import convert
from bot.kube.errors import sanitize_text
from bot.kube.proxies import is_loopback, split_address

T = TypeVar("T")

_MAX_FILE_BYTES: Final = 16 * 1024 * 1024


class _Extension(msgspec.Struct, gc=False):
    name: str = ""
    extension: Any = None


class ClusterSection(msgspec.Struct, rename="kebab", gc=False):
    """The `cluster` section: where the API server is and how its certificate is checked."""

    server: str = ""
    tls_server_name: str = ""
    insecure_skip_tls_verify: bool = False
    certificate_authority: str = ""
    certificate_authority_data: str = ""
    proxy_url: str = ""
    disable_compression: bool = False
    extensions: list[_Extension] = []

    def __repr__(self) -> str:
        return f"Cluster({self.server})"

    def find_extension(self, name: str) -> JsonValue:
        """What another program stored here under this name, None for nothing."""
        return next((each.extension for each in self.extensions if each.name == name), None)


class AuthProvider(msgspec.Struct, gc=False):
    name: str = ""
    config: dict[str, str] = {}


class UserSection(msgspec.Struct, rename="kebab", gc=False):
    """The `user` section: the caller's credentials."""

    token: str = ""
    token_file: str = msgspec.field(default="", name="tokenFile")
    client_certificate: str = ""
    client_certificate_data: str = ""
    client_key: str = ""
    client_key_data: str = ""
    username: str = ""
    password: str = ""
    exec: dict[str, Any] = {}
    auth_provider: AuthProvider | None = None
    impersonated: str = msgspec.field(default="", name="as")
    as_uid: str = ""
    as_groups: list[str] = []
    as_user_extra: dict[str, list[str]] = {}

    def __repr__(self) -> str:
        return "User(…)"


class _Context(msgspec.Struct, gc=False):
    cluster: str = ""
    user: str = ""
    namespace: str = ""


class _NamedCluster(msgspec.Struct, gc=False):
    name: str = ""
    cluster: ClusterSection = msgspec.field(default_factory=ClusterSection)


class _NamedUser(msgspec.Struct, gc=False):
    name: str = ""
    user: UserSection = msgspec.field(default_factory=UserSection)


class _NamedContext(msgspec.Struct, gc=False):
    name: str = ""
    context: _Context = msgspec.field(default_factory=_Context)


class _File(msgspec.Struct, rename="kebab", gc=False):
    current_context: str = ""
    clusters: list[_NamedCluster] = []
    users: list[_NamedUser] = []
    contexts: list[_NamedContext] = []


@dataclass(frozen=True, slots=True)
class _SectionInFolder(Generic[T]):
    """A section, with the folder that its relative paths begin in."""

    section: T
    folder: Path


@dataclass(frozen=True, slots=True)
class _Merged:
    current: str
    clusters: dict[str, _SectionInFolder[ClusterSection]]
    users: dict[str, _SectionInFolder[UserSection]]
    contexts: dict[str, _SectionInFolder[_Context]]


@dataclass(frozen=True, slots=True)
class KubeContext:
    """One context of a kubeconfig, as a person chooses among them. `namespace` is its own default, "" for none."""

    name: str
    cluster: str
    user: str
    namespace: str
    current: bool


@dataclass(frozen=True, slots=True)
class ContextEntry:
    """All that one context names, checked for use. Relative paths of the user begin in `user_folder`."""

    context: KubeContext
    cluster: ClusterSection
    cluster_folder: Path
    user: UserSection
    user_folder: Path


def list_contexts(path: str) -> tuple[KubeContext, ...]:
    """Return the contexts of a kubeconfig (several files with `:` between, as in KUBECONFIG). Reads files: blocking.

    Raises NotFound where no file is there, Refused where one cannot be read.
    """
    return _build_contexts(_merge_files(path))


def load_context(path: str, context: str = "") -> ContextEntry:
    """Return one context, "" for the current one, checked. Reads files: blocking.

    Raises NotFound for an unknown context, and Refused for one that cannot be used safely: without user, cluster or
    credential, with `as:`, or with a credential that would travel unencrypted.
    """
    merged = _merge_files(path)
    context_name = context or merged.current
    by_name = {candidate.name: candidate for candidate in _build_contexts(merged)}
    if not context_name:
        raise NotFound(
            "The kubeconfig has no current context.", hint=f"Name one of: {', '.join(by_name) or 'none is in it'}."
        )
    if context_name not in by_name:
        close = find_nearest(context_name, by_name)
        raise NotFound(
            f"The kubeconfig has no context {context_name}.",
            hint=f"Did you mean {', '.join(close)}?" if close else f"It has: {', '.join(by_name) or 'none'}.",
        )
    kube_context = by_name[context_name]
    cluster = _get_section(merged.clusters, "cluster", kube_context.cluster, context_name)
    user = _get_section(merged.users, "user", kube_context.user, context_name)
    _refuse_impersonation(user.section, context_name)
    _refuse_anonymous(user.section, context_name)
    _refuse_unencrypted(cluster.section, context_name)
    return ContextEntry(kube_context, cluster.section, cluster.folder, user.section, user.folder)


def _build_contexts(merged: _Merged) -> tuple[KubeContext, ...]:
    return tuple(
        KubeContext(name, at.section.cluster, at.section.user, at.section.namespace, current=name == merged.current)
        for name, at in merged.contexts.items()
    )


def _merge_files(path: str) -> _Merged:
    """Merge the files. One that is missing is skipped, and so is an empty one."""
    merged = _Merged("", {}, {}, {})
    has_file = False
    for name in dict.fromkeys(filter(None, path.split(os.pathsep))):
        file = Path(name).expanduser()
        try:
            with file.open("rb") as stream:
                content = stream.read(_MAX_FILE_BYTES + 1)
        except FileNotFoundError:
            continue
        except OSError as error:
            raise Refused(
                f"The kubeconfig {sanitize_text(name)} cannot be read.",
                hint="Check that it is a file and yours to read.",
            ) from error
        has_file = True
        parsed = _parse_file(content, sanitize_text(name))
        folder = file.absolute().parent
        merged = _Merged(
            merged.current or parsed.current_context,
            _add_new_sections(merged.clusters, ((each.name, each.cluster) for each in parsed.clusters), folder),
            _add_new_sections(merged.users, ((each.name, each.user) for each in parsed.users), folder),
            _add_new_sections(merged.contexts, ((each.name, each.context) for each in parsed.contexts), folder),
        )
    if not has_file:
        raise NotFound(
            "No kubeconfig was found.",
            hint="Set STEERSMAN_KUBECONFIG or KUBECONFIG to the name of the file.",
        )
    return merged


def _add_new_sections(
    existing: dict[str, _SectionInFolder[T]], sections: Iterable[tuple[str, T]], folder: Path
) -> dict[str, _SectionInFolder[T]]:
    """Add the sections whose names are new: of a later one with the same name nothing is used."""
    merged = dict(existing)
    for name, section in sections:
        merged.setdefault(name, _SectionInFolder(section, folder))
    return merged


def _parse_file(content: bytes, name: str) -> _File:
    if len(content) > _MAX_FILE_BYTES:
        raise Refused(f"{name} is larger than {_MAX_FILE_BYTES // 2**20} MiB, so it is not read as a kubeconfig.")
    try:
        # From bytes PyYAML knows UTF-16 (what PowerShell writes) and a byte order mark.
        # Of several documents kubectl reads the first.
        value = next(yaml.load_all(content, Loader=yaml.CSafeLoader), None)
        parsed = convert(_without_nulls(value) or {}, _File)
    except msgspec.ValidationError as error:
        # Says a path and a type, never a value.
        raise Refused(f"{name} is not a kubeconfig: {sanitize_text(str(error))}.", hint=_VIEW_HINT) from None
    except yaml.MarkedYAMLError as error:
        # Not chained: a parser's message quotes the file, and there are credentials in it.
        mark = error.problem_mark or error.context_mark
        line = f" (line {mark.line + 1})" if mark else ""
        raise Refused(f"{name} is not a kubeconfig: it is not YAML{line}.", hint=_VIEW_HINT) from None
    except (yaml.YAMLError, UnicodeDecodeError, ValueError, RecursionError):
        raise Refused(f"{name} is not a kubeconfig: it is not YAML.", hint=_VIEW_HINT) from None
    for section_kind, sections in (("context", parsed.contexts), ("cluster", parsed.clusters), ("user", parsed.users)):
        for each, times in Counter(section.name for section in sections).most_common(1):
            if times > 1:
                raise Refused(
                    f"{name} names the {section_kind} {sanitize_text(each, 100)} twice.",
                    hint="Remove or rename one of them.",
                )
    return parsed


_VIEW_HINT: Final = "`kubectl config view` says where."


def _without_nulls(value: Any) -> Any:
    """Drop keys without a value: to Kubernetes they are absent. An extension belongs to another program."""
    match value:
        case dict():
            return {
                key: item_value if key == "extension" else _without_nulls(item_value)
                for key, item_value in value.items()
                if item_value is not None
            }
        case list():
            return [_without_nulls(item) for item in value]
        case _:
            return value


def _get_section(
    sections: dict[str, _SectionInFolder[T]], singular: str, name: str, context: str
) -> _SectionInFolder[T]:
    if not name:
        raise Refused(f"The context {context} names no {singular}.", hint="`kubectl config set-context` adds it.")
    if name not in sections:
        raise Refused(f"The context {context} names the {singular} {name}, which the kubeconfig does not hold.")
    return sections[name]


def _refuse_impersonation(user: UserSection, context: str) -> None:
    if user.impersonated or user.as_uid or user.as_groups or user.as_user_extra:
        raise Refused(
            f"The context {context} impersonates another user (`as:`). Steersman does that itself, for each request.",
            hint="Use a context without `as`, `as-groups`, `as-uid` and `as-user-extra`.",
        )


def _refuse_anonymous(user: UserSection, context: str) -> None:
    credentials: Sequence[object] = (
        user.token,
        user.token_file,
        user.client_certificate,
        user.client_certificate_data,
        user.exec,
        user.auth_provider,
        user.username,
    )
    if not any(credentials):
        raise Refused(
            f"The context {context} has no credential: the cluster would see an anonymous caller.",
            hint="Give its user a token, a client certificate or an exec plugin.",
        )
    if user.auth_provider and user.auth_provider.name != "oidc":
        raise Refused(
            f"The context {context} logs in with the auth provider {user.auth_provider.name}, which kubectl has "
            "dropped too.",
            hint="Use the exec plugin of that provider.",
        )


def _refuse_unencrypted(cluster: ClusterSection, context: str) -> None:
    server = split_address(cluster.server)
    if server is None or server.scheme not in {"http", "https"}:
        raise Refused(f"The cluster of the context {context} has no usable server address.")
    if server.scheme == "http" and not is_loopback(server.hostname or ""):
        raise Refused(
            f"The context {context} would send its credential unencrypted (http).", hint="Use the https address."
        )
    proxy = split_address(cluster.proxy_url)
    if server.scheme == "http" and proxy and not is_loopback(proxy.hostname or ""):
        raise Refused(
            f"The context {context} would send its credential unencrypted (http) to the proxy {proxy.hostname}.",
            hint="Use the https address of the server.",
        )
