"""Rights that a policy no longer needs: `doctor` reports them, and its command removes them and nothing else."""

import re
import shlex
from collections.abc import AsyncIterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from click.testing import CliRunner
from rigs.bots.whole_bot import run_small_world
from rigs.clusters.real import LONE, eventually, open_real_cluster
from rigs.clusters.real_rights import write_account_kubeconfig
from rigs.fakes.clock import ShiftedClock
from rigs.oracle.kubectl import Kubectl, needs_kubectl

from bot.__main__ import cli
from bot.cli.doctor import CheckResult, CheckStatus, run_checks
from bot.demo.clusters import ADMIN
from bot.demo.seed_people import BOT
from bot.rbac.manifests import IMPERSONATOR, PRINTED_FOR
from scripts.demo_rights import get_seed_path

pytestmark = needs_kubectl

KINDS = "clusterroles,clusterrolebindings,roles,rolebindings"
POLICY = """\
version: 1
name: Acme
clusters: {CLUSTER: {environment: development}}
people:
  U01ALICE: {name: alice, user: alice}
  U02BOB: {name: bob, user: bob}
roles:
  shipper: {commands: [deploy, scale]}
  looker: {commands: [pods]}
grants:
  - {people: [U01ALICE], role: shipper, clusters: ["*"], namespaces: ["*"]}
  - {people: [U02BOB], role: looker, clusters: ["*"], namespaces: [shop, data]}
"""
NARROWED = POLICY.replace('namespaces: ["*"]', "namespaces: [shop]")
WITHOUT_LOOKER = "".join(line for line in POLICY.splitlines(keepends=True) if "looker" not in line)
SHIPPER = "--as alice --as-group steersman:shipper"


@dataclass
class Admin:
    """An administrator of one cluster, in a folder with a policy and the bot's kubeconfig."""

    cluster: str
    kubectl: Kubectl

    def print_rights(self, policy: str, options: str = "") -> str:
        Path("policy.yaml").write_text(policy.replace("CLUSTER", self.cluster))
        return run_steersman(f"steersman rbac {options}")

    async def apply_rights(self, policy: str, options: str = "") -> None:
        await self.kubectl.run("apply -f -", text=self.print_rights(policy, options))

    async def ask_doctor(self, state: CheckStatus = CheckStatus.WRONG) -> list[CheckResult]:
        findings = [finding async for finding in run_checks(Path("policy.yaml"), ShiftedClock())]
        return [finding for finding in findings if finding.subject in ("rights", "cluster") and finding.status is state]

    async def run_suggested_fix(self, finding: CheckResult) -> None:
        """Run the command at the end of a finding, as it is printed."""
        for command in str(finding).split("`")[-2].split(" && "):
            printer, _, kubectl = command.rpartition(" | ")
            await self.kubectl.run(kubectl.removeprefix("kubectl "), text=printer and run_steersman(printer))

    async def list_objects(self) -> set[str]:
        columns = "custom-columns=K:.kind,S:.metadata.namespace,N:.metadata.name"
        printed = await self.kubectl.run(f"get {KINDS} -A --no-headers -o {columns}")
        return {" ".join(line.replace("<none>", "").split()) for line in printed.out.splitlines()}

    async def wait_for_access(self, request: str, *, allowed: bool) -> None:
        """The real authorizer learns of a change a moment later."""

        async def is_decided() -> bool:
            return ((await self.kubectl.run(f"auth can-i {request}", code=None)).code == 0) == allowed

        await eventually(is_decided)

    async def remove_rights(self) -> None:
        await self.kubectl.run(f"delete {KINDS} -A -l app.kubernetes.io/managed-by=steersman")


def run_steersman(line: str) -> str:
    result = CliRunner().invoke(cli, shlex.split(line)[1:])
    assert result.exit_code == 0, result.output
    return result.stdout


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("STEERSMAN_KUBECONFIG", str(tmp_path / "bot"))
    monkeypatch.setenv("STEERSMAN_DATABASE_URL", f"sqlite:///{tmp_path}/steersman.db")
    monkeypatch.setenv("STEERSMAN_HEALTH_PORT", "0")


REAL = pytest.param("real", marks=[pytest.mark.real, pytest.mark.xdist_group("lone")])
on_both = pytest.mark.parametrize("admin", ["embedded", REAL], indirect=True)


@pytest.fixture
async def admin(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[Admin]:
    """A cluster without any of Steersman's rights."""
    if getattr(request, "param", "") == "real":
        async with open_real_cluster(LONE, tmp_path) as cluster:
            cluster.kubeconfig(BOT).rename(tmp_path / "bot")
            administrator = Admin(LONE, cluster.kubectl())
            await administrator.remove_rights()
            yield administrator
            await administrator.remove_rights()
            await administrator.kubectl.run(f"apply -f {shlex.quote(str(get_seed_path('dev')))}")
            await administrator.wait_for_access(f"impersonate users/carol --as {BOT}", allowed=True)
        return
    async with run_small_world() as world:
        world.grant("dev", ())
        world.write_kubeconfig(tmp_path / "bot")
        world.write_kubeconfig(tmp_path / "admin", ADMIN)
        yield Admin("dev", Kubectl(tmp_path / "admin", tmp_path))


@on_both
async def test_a_narrowed_role_loses_its_old_binding(admin: Admin) -> None:
    await admin.apply_rights(POLICY)
    await admin.apply_rights(NARROWED)
    await admin.wait_for_access(f"patch deployments -n data {SHIPPER}", allowed=True)
    before = await admin.list_objects()

    (finding,) = await admin.ask_doctor()
    await admin.run_suggested_fix(finding)

    assert "no longer needs: clusterrole/steersman:shipper and clusterrolebinding/steersman:shipper." in finding.text
    removed = {"ClusterRole steersman:shipper", "ClusterRoleBinding steersman:shipper"}
    assert await admin.list_objects() == before - removed
    await admin.wait_for_access(f"patch deployments -n data {SHIPPER}", allowed=False)
    await admin.wait_for_access(f"patch deployments -n shop {SHIPPER}", allowed=True)
    assert await admin.ask_doctor() == []


CHANGES = {
    "narrowed, not applied yet": (NARROWED, "clusterrolebinding/steersman:shipper"),
    "a role removed": (WITHOUT_LOOKER, "clusterrole/steersman:looker:cluster"),
    "a namespace removed": (POLICY.replace("[shop, data]", "[shop]"), "rolebinding/steersman:looker in data"),
    "a role widened": (POLICY.replace("[shop, data]", '["*"]'), "clusterrolebinding/steersman:looker:cluster"),
    "a person replaced": (POLICY.replace("user: bob", "user: robert"), "needs: impersonate users bob."),
    "a command removed": (POLICY.replace("deploy, scale", "deploy"), "patch deployments/scale.apps"),
}


@pytest.mark.parametrize("change", CHANGES)
async def test_leftovers_are_reported_and_the_fix_leaves_a_fresh_installation(admin: Admin, change: str) -> None:
    policy, expected = CHANGES[change]
    await admin.apply_rights(POLICY)
    admin.print_rights(policy)

    findings = await admin.ask_doctor()
    await admin.run_suggested_fix(findings[-1])

    assert expected in findings[-1].text
    assert await admin.ask_doctor() == []
    cured = await admin.list_objects()
    await admin.remove_rights()
    await admin.apply_rights(policy)
    assert cured == await admin.list_objects()


async def test_leftovers_of_a_version_that_named_no_account_are_found(admin: Admin) -> None:
    earlier, count = re.subn(rf"  annotations: {{{PRINTED_FOR}: .*\n", "", admin.print_rights(POLICY))
    await admin.kubectl.run("apply -f -", text=earlier)
    await admin.apply_rights(NARROWED)

    (finding,) = await admin.ask_doctor()

    assert count > 0
    assert "delete --ignore-not-found clusterrole/steersman:shipper clusterrolebinding/steersman:shipper`" in str(
        finding
    )


@pytest.mark.parametrize("names_account", [True, False])
async def test_leftovers_exclude_a_second_installation(admin: Admin, names_account: bool) -> None:
    second = admin.print_rights(POLICY.replace("shipper", "other"), "--account bots/second")
    second = second.replace(IMPERSONATOR, "second-impersonator")
    await admin.kubectl.run("apply -f -", text=second if names_account else re.sub("  annotations: .*\n", "", second))
    await admin.apply_rights(POLICY)
    await admin.apply_rights(NARROWED.replace("[shop, data]", "[shop]"))
    before = await admin.list_objects()

    (finding,) = await admin.ask_doctor()
    await admin.run_suggested_fix(finding)

    removed = {"ClusterRole steersman:shipper", "ClusterRoleBinding steersman:shipper"}
    assert await admin.list_objects() == before - removed
    (note,) = await admin.ask_doctor(CheckStatus.NOTE)
    assert note.text.startswith("rolebinding/steersman:looker in data on dev gives a role of the policy more rights")


@on_both
async def test_leftovers_exclude_rights_that_other_people_use(admin: Admin) -> None:
    await admin.apply_rights(POLICY)
    await admin.kubectl.run("create rolebinding ci -n data --clusterrole steersman:shipper --user ci")
    await admin.kubectl.run("label rolebinding ci -n data app.kubernetes.io/managed-by=steersman")
    dave = '[{"op": "add", "path": "/subjects/0", "value": {"kind": "User", "name": "dave"}}]'
    await admin.kubectl.run(f"patch rolebinding steersman:looker -n data --type=json -p '{dave}'")
    await admin.apply_rights(NARROWED.replace("[shop, data]", "[shop]"))
    before = await admin.list_objects()

    (finding,) = await admin.ask_doctor()
    await admin.run_suggested_fix(finding)

    assert await admin.list_objects() == before - {"ClusterRoleBinding steersman:shipper"}
    await admin.wait_for_access("list pods -n data --as bob --as-group steersman:looker", allowed=False)
    await admin.wait_for_access("list pods -n data --as dave", allowed=True)
    await admin.wait_for_access("patch deployments -n data --as ci", allowed=True)
    assert await admin.ask_doctor() == []


@pytest.mark.parametrize("admin", [REAL], indirect=True)
async def test_fix_keeps_the_account_and_constrained_impersonation(admin: Admin, tmp_path: Path) -> None:
    options = "--account ops/helmsman --constrained"
    async with open_real_cluster(LONE, tmp_path) as cluster:
        account = {"name": "helmsman", "namespace": "ops"}
        await cluster.api.ensure({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": account})
        (await write_account_kubeconfig(cluster, "ops", "helmsman")).rename(tmp_path / "bot")
    await admin.apply_rights(POLICY, options)
    await admin.apply_rights(NARROWED, options)
    await admin.wait_for_access(f"patch deployments -n data {SHIPPER}", allowed=True)

    (finding,) = await admin.ask_doctor()
    await admin.run_suggested_fix(finding)

    assert options in finding.text
    assert await admin.ask_doctor() == []


@pytest.mark.forbidden("list clusterroles")
async def test_the_doctor_says_when_it_cannot_look_for_leftovers(admin: Admin) -> None:
    await admin.apply_rights(POLICY)
    await admin.kubectl.run("delete clusterrolebinding steersman:observer")

    (note,) = await admin.ask_doctor(CheckStatus.NOTE)

    assert note.text.startswith("dev was not checked for rights that are left over: ")
    assert "The role observer lacks rights on dev" in (await admin.ask_doctor())[0].text
