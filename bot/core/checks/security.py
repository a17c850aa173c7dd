"""Checks of security: what a container may do on its node and in the cluster."""

from typing import Final

from bot.core.checks.check import Category, Check, CheckFunction, build_container_check, build_workload_check
from bot.core.checks.inventory import Application
from bot.core.json_values import Json, get_int, get_items, get_mapping, get_path, get_strings, get_text
from bot.core.severity import Severity

DANGEROUS_CAPABILITIES: Final = frozenset(
    {"ALL", "SYS_ADMIN", "NET_ADMIN", "NET_RAW", "SYS_PTRACE", "SYS_MODULE", "BPF"}
)


def _build_context_check(field: str, expected: bool) -> CheckFunction:
    """Return a check that a container's security context has a field set to a value."""

    def test(container: Json) -> str:
        return (
            ""
            if get_path(container, f"securityContext.{field}") is expected
            else f"{field} is not {str(expected).lower()}"
        )

    return build_container_check(test, f"securityContext.{field}", init=True)


def check_runs_as_root(app: Application) -> str:
    """Say which container may run as root, "" for none."""
    shared = get_mapping(app.pod, "securityContext")
    for container in app.all_containers:
        own = get_mapping(container, "securityContext")
        user = get_path(own, "runAsUser") if "runAsUser" in own else get_path(shared, "runAsUser")
        non_root = get_path(own, "runAsNonRoot") if "runAsNonRoot" in own else get_path(shared, "runAsNonRoot")
        if user == 0 or (user is None and non_root is not True):
            return f"{get_text(container, 'name')} may run as root"
    return ""


def _check_capabilities(container: Json) -> str:
    added = sorted(set(get_strings(container, "securityContext.capabilities.add")) & DANGEROUS_CAPABILITIES)
    if added:
        return f"it has {', '.join(added)}"
    return (
        "" if "ALL" in get_strings(container, "securityContext.capabilities.drop") else "it keeps those of the runtime"
    )


def _check_seccomp(app: Application) -> str | None:
    shared = get_text(app.pod, "securityContext.seccompProfile.type")
    kinds = [get_text(container, "securityContext.seccompProfile.type") or shared for container in app.all_containers]
    return "" if all(kind in ("RuntimeDefault", "Localhost") for kind in kinds) else "no seccomp profile is set"


def _check_host_access(app: Application) -> str | None:
    host_uses = [field for field in ("hostNetwork", "hostPID", "hostIPC") if app.pod.get(field) is True]
    ports = [get_int(port, "hostPort") for container in app.all_containers for port in get_items(container, "ports")]
    host_uses += [f"port {port}" for port in ports if port]
    host_uses += [
        f"the folder {path}" for volume in get_items(app.pod, "volumes") if (path := get_text(volume, "hostPath.path"))
    ]
    return f"it uses {', '.join(host_uses)} of the node" if host_uses else ""


CHECKS: Final = (
    Check(
        "privileged",
        Category.SECURITY,
        Severity.CRITICAL,
        "Privileged container",
        "It controls the whole node.",
        "Remove `privileged: true`.",
        build_container_check(
            lambda container: "it is privileged" if get_path(container, "securityContext.privileged") is True else "",
            "securityContext.privileged",
            init=True,
        ),
    ),
    Check(
        "privilege-escalation",
        Category.SECURITY,
        Severity.WARNING,
        "May gain rights",
        "A bug in the app can lead to root rights in the container.",
        "Set `allowPrivilegeEscalation: false`.",
        _build_context_check("allowPrivilegeEscalation", expected=False),
    ),
    Check(
        "run-as-root",
        Category.SECURITY,
        Severity.CRITICAL,
        "May run as root",
        "An attacker who breaks out of the container is root on the node.",
        "Set `runAsNonRoot: true` and a `runAsUser`, if the image can run so.",
        build_workload_check(check_runs_as_root, "spec.template.spec.securityContext"),
    ),
    Check(
        "writable-root",
        Category.SECURITY,
        Severity.WARNING,
        "Writable root file system",
        "An attacker can change the program.",
        "Set `readOnlyRootFilesystem: true`, with an `emptyDir` for `/tmp`.",
        _build_context_check("readOnlyRootFilesystem", expected=True),
    ),
    Check(
        "capabilities",
        Category.SECURITY,
        Severity.WARNING,
        "Keeps capabilities",
        "The container may do more on the node than it needs.",
        "Drop `ALL`, and add only what it needs.",
        build_container_check(_check_capabilities, "securityContext.capabilities", init=True),
    ),
    Check(
        "seccomp",
        Category.SECURITY,
        Severity.WARNING,
        "No seccomp profile",
        "The container may use every call of the kernel.",
        "Set `seccompProfile: {type: RuntimeDefault}`.",
        build_workload_check(_check_seccomp, "spec.template.spec.securityContext.seccompProfile"),
    ),
    Check(
        "host-access",
        Category.SECURITY,
        Severity.CRITICAL,
        "Uses the node itself",
        "It can see or change what belongs to other pods.",
        "Remove it, unless this is an agent of the node.",
        build_workload_check(_check_host_access, "spec.template.spec"),
    ),
)
