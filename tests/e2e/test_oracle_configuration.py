"""`env` and `resources` against `kubectl set env` and `kubectl set resources`: the same objects afterwards."""

import json

import pytest
from rigs.clusters.config_maps import make_env
from rigs.oracle.compare import OracleCase, compare
from rigs.oracle.kubectl import needs_kubectl
from rigs.oracle.manifests import make_patch_step, make_workload

pytestmark = [needs_kubectl, pytest.mark.asyncio(loop_scope="session")]


def make_container_step(kind, **fields):
    """The container was changed before."""
    return make_patch_step(kind, {"spec": {"template": {"spec": {"containers": [{"name": "web", **fields}]}}}})


def build_cases(kind):
    target, web = f"{kind}/web", (make_workload(kind),)
    some = make_container_step(kind, env=[{"name": "LOG_LEVEL", "value": "info"}, {"name": "CACHE", "value": "on"}])
    sourced = make_container_step(
        kind, env=[{"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}]
    )
    limits = make_container_step(
        kind, resources={"requests": {"cpu": "100m"}, "limits": {"cpu": "500m", "memory": "1Gi"}}
    )
    return [
        OracleCase(f"{kind}: a new variable", web, f"env set {target} LOG_LEVEL=debug",
             f"set env {target} LOG_LEVEL=debug"),
        OracleCase(f"{kind}: two at once", web, f"env set {target} A=1 B=x=y", f"set env {target} A=1 B=x=y"),
        OracleCase(f"{kind}: a changed one keeps its place", web, f"env set {target} LOG_LEVEL=debug",
             f"set env {target} LOG_LEVEL=debug", (some,)),
        OracleCase(f"{kind}: a value in place of a source", web, f"env set {target} NODE=n1",
             f"set env {target} NODE=n1", (sourced,)),
        OracleCase(f"{kind}: one that is removed", web, f"env unset {target} LOG_LEVEL", f"set env {target} LOG_LEVEL-",
             (some,)),
        OracleCase(f"{kind}: resources where there were none", web,
             f"resources {target} cpu=100m/500m memory=64Mi/128Mi",
             f"set resources {target} --requests=cpu=100m,memory=64Mi --limits=cpu=500m,memory=128Mi"),
        OracleCase(f"{kind}: a request alone", web, f"resources {target} cpu=200m",
             f"set resources {target} --requests=cpu=200m", (limits,)),
    ]  # fmt: skip


@pytest.mark.parametrize(
    "case", [*build_cases("deploy"), *build_cases("sts"), *build_cases("ds")], ids=lambda case: case.title
)
async def test_the_bot_leaves_what_kubectl_set_leaves(twins, case) -> None:
    await compare(twins, case)


def build_hard_case(title, env, bot_line, kubectl_line=None, **more):
    """A Deployment whose container `web` comes after `side`, with an init container; each has these variables."""
    web, side, setup = ({"name": name, "image": "web:v1", "env": env} for name in ("web", "side", "setup"))
    manifest = make_workload("deploy", side, web, init=(setup,), replicas=1)
    verb, _, rest = bot_line.partition(" ")
    return OracleCase(
        title, (manifest,), f"env {verb} web {rest}", kubectl_line or f"set env deploy/web -c web {rest}", **more
    )


def format_replace_command(path, env):
    """For what `kubectl set env` means to do and, by its version or its strategic patch, does not."""
    operation = {"op": "replace", "path": f"/spec/template/spec/{path}/env", "value": env}
    return f"patch deploy/web --type=json -p '{json.dumps([operation])}'"


DATABASE = make_env("HOST=db", "URL=pg://$(HOST)/a", "MODE=on")
NODE = {"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}
TWICE = make_env("A=1", "B=2", "A=3", "C=4")
HARD = [
    build_hard_case("a new one comes last", DATABASE, "set 'RO=pg://$(HOST)/ro'"),
    build_hard_case("changed ones keep their places", DATABASE, "set Z=1 MODE=off HOST=db2 A=2"),
    build_hard_case("a source between values", [DATABASE[0], NODE, DATABASE[2]], "set NEW=1 NODE=n1"),
    build_hard_case("an empty value", DATABASE, "set HOST= NEW="),
    build_hard_case("another container", DATABASE, "set NEW=1 -c side", "set env deploy/web -c side NEW=1"),
    build_hard_case("two go", DATABASE, "unset MODE HOST", "set env deploy/web -c web MODE- HOST-"),
    build_hard_case("the last one goes", [NODE], "unset NODE", "set env deploy/web -c web NODE-"),
    build_hard_case("both entries of a name go", TWICE, "unset A",
              format_replace_command("containers/1", make_env("B=2", "C=4"))),
    build_hard_case("two entries of a name become one", TWICE, "set A=1",
              format_replace_command("containers/1", make_env("A=1", "B=2", "C=4"))),
    build_hard_case("two entries of another name stay", TWICE, "set D=5",
              format_replace_command("containers/1", [*TWICE, *make_env("D=5")])),
    build_hard_case("an init container", DATABASE, "set NEW=1 -c setup",
              format_replace_command("initContainers/0", [*DATABASE, *make_env("NEW=1")])),
]  # fmt: skip


@pytest.mark.parametrize("case", HARD, ids=lambda case: case.title)
async def test_env_leaves_the_order_that_kubectl_leaves(twins, case) -> None:
    await compare(twins, case)
