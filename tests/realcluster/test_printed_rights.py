"""What `steersman rbac` prints, on the real API server: it is taken, it suffices, and it is no more than that."""

from dataclasses import replace
from pathlib import Path

import pytest
from rigs.clusters.real import DEV, RealCluster, eventually, run_real_bot
from rigs.clusters.real_rights import create_account
from rigs.oracle.kubectl import Kubectl

import commands
from bot.core.command import CommandRegistry
from bot.core.errors import Forbidden, SteersmanError
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ClusterRule, Environment, Grant, Mode, Person, Role
from bot.core.reply import Table
from bot.kube.clusters import ConnectionOptions, KubeClusters, connect
from bot.kube.credentials import Kubeconfig
from bot.rbac.selfaudit import list_named_namespaces, refuse_overprivileged
from bot.runtime.wiring import SystemClock

pytestmark = pytest.mark.real

REGISTRY = CommandRegistry.of(commands)


def make_policy(space: str, mode: Mode) -> Policy:
    """Zoe ships in one namespace and looks everywhere. The roles are this test's own: others use the cluster too."""
    ships, looks = f"ships-{space}", f"looks-{space}"
    return Policy(
        "the test's",
        (ClusterRule(DEV, Environment.DEVELOPMENT),),
        (Person("zoe", "zoe", f"zoe-{space}"), Person("yan", "yan", f"yan-{space}")),
        (Role(looks), Role(ships, ("deploy", "scale"))),
        (Grant(("zoe",), ships, (DEV,), (space,)), Grant(("zoe", "yan"), looks)),
        mode=mode,
    )


@pytest.mark.parametrize("constrained", [False, True], ids=["plain", "constrained"])
@pytest.mark.parametrize("mode", list(Mode))
async def test_printed_rights_are_sufficient_and_minimal(
    dev: RealCluster, web_namespace: str, tmp_path: Path, mode: Mode, constrained: bool
) -> None:
    policy = make_policy(web_namespace, mode)
    path = await create_account(dev, web_namespace, policy, REGISTRY, constrained=constrained)

    async with run_real_bot((dev,), tmp_path, policy=policy, kubeconfig=path) as bot:

        async def is_authorized() -> bool:
            """The server's authorizer learns of new rights a moment later."""
            return "Yes, you may" in (await bot.says(f"can deploy -n {web_namespace}", by="zoe")).text

        await eventually(is_authorized)
        here = await bot.says(f"can -n {web_namespace}", by="zoe")
        shipped = await bot.says(f"deploy web v2 -n {web_namespace}", by="zoe")
        kinds = await bot.says(f"get configmaps -n {web_namespace}", by="yan")
        denied = await bot.says(f"deploy web v1 -n {web_namespace}", by="yan")
    async with run_real_bot((dev,), tmp_path, policy=widen_policy(policy), kubeconfig=path) as bot:
        forbidden = await bot.says(f"can deploy -n {web_namespace}", by="yan")
    secrets = await run_as_zoe(Kubectl(path, dev.folder), policy, f"get secrets -n {web_namespace}")
    stranger = await Kubectl(path, dev.folder).run("get pods --as stranger", code=None)

    (table,) = [part for part in here.reply.parts if isinstance(part, Table)]
    assert {row[2] for row in table.rows if row[1] != "no"} == {"yes"}
    assert ("undo", "no") in {row[:2] for row in table.rows}
    assert "web v2 rolled out" in shipped.all_text
    assert "kube-root-ca.crt" in kinds.text
    assert "You may not `deploy`" in denied.text
    assert "the policy lets you `deploy`" in forbidden.text
    assert "the cluster does not" in forbidden.text
    assert "forbidden" in secrets
    assert "forbidden" in stranger.err


def widen_policy(policy: Policy) -> Policy:
    """The same people and rights, but the policy lets everybody deploy: only the cluster is left to refuse."""
    looks, ships = policy.roles
    return replace(policy, roles=(replace(looks, commands=("deploy",)), ships))


async def run_as_zoe(kubectl: Kubectl, policy: Policy, line: str) -> str:
    """What kubectl says to the bot's own login, speaking for zoe with all her groups."""
    groups = " ".join(f"--as-group steersman:{role.name}" for role in policy.roles)
    user = policy.people[0].user if policy.mode is Mode.PERSON else f"steersman:{policy.roles[-1].name}"
    return (await kubectl.run(f"{line} --as {user} {groups}", code=None)).err


@pytest.mark.parametrize("constrained", [False, True], ids=["plain", "constrained"])
@pytest.mark.parametrize("mode", list(Mode))
async def test_a_bot_with_the_printed_rights_starts_and_one_with_more_does_not(
    dev: RealCluster, web_namespace: str, mode: Mode, constrained: bool
) -> None:
    path = await create_account(dev, web_namespace, make_policy(web_namespace, mode), REGISTRY, constrained=constrained)
    spaces = list_named_namespaces(make_policy(web_namespace, mode))
    clusters = await connect({DEV: Kubeconfig(str(path), DEV)}, ConnectionOptions(SystemClock(), lambda: 0.0))
    try:
        assert await refuse_overprivileged(clusters, spaces, allowed=False, on_finding=fail_on_finding) == ()

        for kind, rule, expected_text in TOO_MUCH:
            await dev.kubectl().run(f"create {kind} more -n {web_namespace} {rule}")
            await dev.kubectl().run(
                f"create {kind}binding more -n {web_namespace} --{kind}=more --serviceaccount={web_namespace}:bot"
            )
            refusal_text = await wait_for_refusal(clusters, spaces)
            await dev.kubectl().run(f"delete {kind}binding/more {kind}/more -n {web_namespace}")
            assert expected_text.format(web_namespace) in refusal_text
            await eventually(lambda: is_in_order(clusters, spaces))
    finally:
        await clusters.close()


TOO_MUCH = (
    ("role", "--verb=get --resource=secrets", "read Secrets in {}"),
    ("role", "--verb=create --resource=rolebindings", "hand out rights in {}"),
    ("role", "--verb=impersonate --resource=serviceaccounts", "impersonate any ServiceAccount in {}"),
)


def fail_on_finding(cluster: str, error: SteersmanError) -> None:
    raise AssertionError(f"{cluster}: {error.message}")


async def wait_for_refusal(clusters: KubeClusters, spaces: frozenset[str]) -> str:
    """The words of the refusal; the server's authorizer learns of new rights a moment later."""
    messages: list[str] = []

    async def refused() -> bool:
        try:
            await refuse_overprivileged(clusters, spaces, allowed=False, on_finding=fail_on_finding)
        except Forbidden as error:
            messages.append(error.message)
        return bool(messages)

    await eventually(refused)
    return messages[-1]


async def is_in_order(clusters: KubeClusters, spaces: frozenset[str]) -> bool:
    try:
        return await refuse_overprivileged(clusters, spaces, allowed=False, on_finding=fail_on_finding) == ()
    except Forbidden:
        return False
