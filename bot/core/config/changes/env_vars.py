"""Set and remove variables of one container as `kubectl set env` does, and say what its process will see."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from bot.core.command import Context
from bot.core.config.changes.delivery_notes import read_known_keys
from bot.core.config.changes.restarts import join_plain_names
from bot.core.config.maps.environment import KnownKeys, find_open_references, find_providers
from bot.core.json_values import Json, get_items, get_mapping, get_text
from bot.core.plan import ClusterWrite, PatchType, Plan, Verb, expect_unchanged
from bot.core.reply import Note, Tone
from bot.core.rollouts.container_change import plan_container_change
from bot.core.rollouts.deploy_targets import DeployTarget
from bot.core.text.suggest import join_names
from bot.core.text.tokenizer import shorten

# The kubelet adds these for each Service of the namespace (pkg/kubelet/envvars).
_OF_SERVICE: Final = re.compile(r"\w+_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT(?:_\d+_(?:TCP|UDP|SCTP)\w*)?)")


def read_container(target: DeployTarget) -> Json:
    """Return the container as its workload's manifest has it."""
    return get_mapping(target.workload.manifest, _locate_container(target))


def name_container(target: DeployTarget, app: str) -> str:
    """Return the name of the app, with the container where its pods have several."""
    return f"{app} (container {target.container.name})" if len(target.workload.containers) > 1 else app


def is_set(target: DeployTarget, name: str, value: str) -> bool:
    """Tell whether a container has exactly one entry for a variable, with this value."""
    entries = [variable for variable in get_items(read_container(target), "env") if variable.get("name") == name]
    return [(get_text(variable, "value"), "valueFrom" in variable) for variable in entries] == [(value, False)]


async def plan_env_change(ctx: Context, target: DeployTarget, values: Mapping[str, str | None], app: str) -> Plan:
    """Return the plan that gives variables these values. None removes one; a plan either sets or removes."""
    before = read_container(target)
    variables, operations = _edit_variables(get_items(before, "env"), values)
    after = {**before, "env": variables}
    open_references = [
        (holder, name) for holder, name in dict.fromkeys(find_open_references(after)) if {holder, name} & set(values)
    ]
    removed = [name for name, value in values.items() if value is None]
    known_keys = await read_known_keys(ctx, [after], {}) if open_references or removed else {}
    notes = (
        *_explain_containers(target, values),
        *(note for holder, name in open_references for note in _explain_reference(after, holder, name, known_keys)),
        *(note for name in removed for note in _explain_removal(after, name, known_keys)),
        *(
            Note(f"Kubernetes reads each `$$` in `{name}` as one `$`. To keep both, write `$$$$`.", Tone.WARN)
            for name, value in values.items()
            if value and "$$" in value
        ),
    )
    names = join_names(list(values))
    subject = name_container(target, app)
    if not removed:
        pairs = ", ".join(f"{name}={shorten(value or '')}" for name, value in values.items())
        summary, done = f"Set {names} of {subject}", f"{subject} runs with {pairs}"
    else:
        providers = [find_providers(after, name, known_keys) for name in removed]
        inherited = any(provider for provider, _ in providers)
        unread = list(dict.fromkeys(str(source) for _, sources in providers for source in sources))
        summary, done = f"Remove {names} from {subject}", f"{subject} runs without {names}"
        if inherited:
            done = f"{subject} no longer sets {names} in its own `env`"
        elif unread:
            done += f", unless {' or '.join(unread)} sets it too"
    plan = plan_container_change(ctx, target, {}, summary, done, notes)
    return replace(plan, steps=(_build_env_write(target, operations),))


def _edit_variables(present: Sequence[Json], values: Mapping[str, str | None]) -> tuple[list[Json], list[Json]]:
    """Return the new `env`, and the operations of a JSON patch of the container that make it.

    As kubectl's `updateEnv`: a variable keeps its first place and loses its other entries, and new ones come last.
    """
    variables: list[Json] = []
    operations: list[Json] = [] if present else [{"op": "add", "path": "/env", "value": []}]
    pending: dict[str, Json] = {
        name: {"name": name, "value": value} for name, value in values.items() if value is not None
    }
    for variable in present:
        name, path = get_text(variable, "name"), f"/env/{len(variables)}"
        if name not in values:
            variables.append(variable)
        elif name in pending:
            variables.append(pending.pop(name))
            operations.append({"op": "replace", "path": path, "value": variables[-1]})
        else:
            operations.append({"op": "remove", "path": path})
    operations += [{"op": "add", "path": "/env/-", "value": variable} for variable in pending.values()]
    return [*variables, *pending.values()], operations


def _build_env_write(target: DeployTarget, operations: Sequence[Json]) -> ClusterWrite:
    """Return a JSON patch: a strategic one puts new variables first, and cannot tell entries of one name apart."""
    workload = target.workload
    names = [container.name for container in workload.containers if container.init == target.container.init]
    pointer = f"/spec/template/spec/{target.list_name}/{names.index(target.container.name)}"
    guarded: list[Json] = [{"op": "test", "path": "/name", "value": target.container.name}, *operations]
    body: Json = {"operations": [{**operation, "path": f"{pointer}{operation['path']}"} for operation in guarded]}
    expects = expect_unchanged(workload.uid, workload.manifest, f"{_locate_container(target)}.env")
    return ClusterWrite(workload.ref, Verb.PATCH, body, PatchType.JSON, expects)


def _locate_container(target: DeployTarget) -> str:
    return f"spec.template.spec.{target.list_name}[name={target.container.name}]"


def find_setters(target: DeployTarget, names: Sequence[str]) -> list[str]:
    """Return the other containers of the workload whose `env` has one of these variables."""
    return [
        container.name
        for container in target.workload.containers
        if container != target.container
        and any(
            variable.get("name") in names
            for variable in get_items(read_container(DeployTarget(target.workload, container)), "env")
        )
    ]


def _explain_containers(target: DeployTarget, values: Mapping[str, str | None]) -> Iterator[Note]:
    if others := [container.name for container in target.workload.containers if container != target.container]:
        yield Note(
            f"Only container {target.container.name} changes, not {join_plain_names(others)}. `-c` chooses another."
        )
    for name in values:
        for setter in find_setters(target, [name]):
            yield Note(f"Container {setter} keeps its own `{name}`.")


def _explain_reference(container: Json, holder: str, name: str, known_keys: KnownKeys) -> Iterator[Note]:
    provider, unread = find_providers(container, name, known_keys)
    if provider or name in ("KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT"):
        return
    location = f"`{holder}`" if holder else "the container's command"
    candidates = [*map(str, unread), *(["a Service"] if _OF_SERVICE.fullmatch(name) else [])]
    unless = f", unless {' or '.join(candidates)} sets it" if candidates else ""
    if name == holder:
        reason = "A variable cannot refer to itself."
    elif any(variable.get("name") == name for variable in get_items(container, "env")):
        reason = (
            f"`{name}` comes after it, and only earlier variables count. Unset {location} and set it again to move it."
        )
    else:
        reason = "The container's `env` has no such variable, and those of the image do not count."
    yield Note(f"`$({shorten(name)})` in {location} will not be expanded{unless}. {reason}", Tone.WARN)


def _explain_removal(container: Json, name: str, known_keys: KnownKeys) -> Iterator[Note]:
    if provider := find_providers(container, name, known_keys)[0]:
        yield Note(f"The container still gets `{name}`, now through `envFrom`: {provider} has it.", Tone.WARN)
