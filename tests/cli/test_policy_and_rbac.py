"""`steersman policy …` and `steersman rbac …`, as their owner types them."""

import asyncio
import json
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner, Result
from rigs.bots.cli import EXAMPLE, join_lines, run_cli, write_edited_policy
from rigs.oracle.kubectl import KUBECTL, needs_kubectl

from bot.__main__ import cli
from bot.demo.clusters import ADMIN, DemoClusters
from bot.demo.seed_people import BOT

ROOT = Path(__file__).parents[2]
RBAC = "rbac.authorization.k8s.io"


def run_explain(person: str, line: str, *more: str) -> Result:
    return run_cli("policy", "explain", "--policy", EXAMPLE, "--as", person, line, *more)


def test_valid_policy_is_summarised_with_its_gates() -> None:
    result = run_cli("policy", "check", EXAMPLE)

    assert result.exit_code == 0
    assert result.output.splitlines() == [
        "policy.yaml is valid: 6 people, 3 roles, 3 grants and 3 gates on `dev` and `prod`.",
        "  line 38: from risk danger: the requester confirms",
        "  line 39: production, from risk change: @bob, @dave or @erin approves within 30 min; not asked of @shipit; "
        "back to the last good revision without it: @dave",
        "  line 47: production, from risk danger: 2 of @bob, @dave or @erin approve within 15 min, "
        "and the requester says why",
        "  line 53: @dave may use break-glass on prod, in every namespace",
    ]


def test_a_wrong_policy_ends_with_2_and_every_line(tmp_path: Path) -> None:
    result = run_cli("policy", "check", write_edited_policy(tmp_path, "role: viewer", "role: boss"))

    assert result.exit_code == 2
    assert result.stderr == "The policy is refused.\n  line 33: there is no role `boss` in this policy.\n"


def test_the_schema_is_the_one_in_docs_and_the_example_names_it() -> None:
    printed = run_cli("policy", "schema").output

    assert (ROOT / "docs/policy.schema.json").read_text() == printed, (
        "steersman policy schema > docs/policy.schema.json"
    )
    assert json.loads(printed)["additionalProperties"] is False
    assert "$schema=../docs/policy.schema.json" in Path(EXAMPLE).read_text().partition("\n")[0]


def test_a_denial_is_explained_with_who_could() -> None:
    result = run_explain("carol", "deploy myapp v2 to prod", "--in", "C0SHOPDEV")

    assert result.exit_code == 0
    assert "prod/shop  ✗ @carol may not `deploy` in prod/shop." in result.output
    assert "Who else may  @alice, @bob, @dave, @erin, @shipit" in result.output
    assert "what is not granted is denied" in result.output


def test_a_permission_is_explained_with_its_rule_and_the_identity() -> None:
    output = run_explain("U0ALICE01", "deploy db 17 on dev").output

    assert "dev/data  ✓ @alice may `deploy` in dev/data." in output  # its home, by the policy's apps
    assert "Granted by    line 34: the role deployer, on * in shop, data" in output
    assert "As user       alice@example.com" in output
    assert "With groups   steersman:deployer, steersman:viewer" in output
    assert "If the change is dangerous: line 38: the requester confirms" in output
    assert "Held up by" not in output


def test_a_second_account_is_the_same_person() -> None:
    assert run_explain("U0ALICE99", "deploy db 17 on dev").output == run_explain("alice", "deploy db 17 on dev").output


def test_an_approval_is_explained_with_its_line_the_time_and_who_else_could_give_it() -> None:
    output = join_lines(run_explain("bob", "rollout undo myapp in prod/shop").output)

    assert "@bob may `rollout undo` in prod/shop once another person approves: @dave or @erin, within 30 min." in output
    assert "Held up by line 39: @bob, @dave or @erin approves within 30 min" in output
    assert "Changes to production need a second person." in output
    assert "If the change is dangerous: line 47: 2 of @bob, @dave or @erin approve within 15 min" in output
    assert "At once" not in output


def test_approval_bypasses_are_explained_to_people_who_have_them() -> None:
    output = run_explain("dave", "undo myapp in prod/shop").output

    assert "once another person approves: @bob or @erin, within 30" in output
    assert "· At once back to the last good revision." in output
    assert "· At once in an emergency, with `--break-glass`." in output


def test_exemption_is_explained_with_the_gate_that_it_skips() -> None:
    output = run_explain("shipit", "deploy myapp v2 in prod/shop").output

    assert "prod/shop  ✓ @shipit may `deploy` in prod/shop." in output
    assert "Exempt from   line 39: @bob, @dave or @erin approves within 30 min" in output
    assert "Held up by" not in output


def test_a_gate_of_one_app_is_explained_for_that_app_alone(tmp_path: Path) -> None:
    file = write_edited_policy(
        tmp_path, "gates:", "gates:\n  - {apps: ['cart*'], ask: {groups: [sre]}, reason: The cart is dear.}"
    )

    cart, myapp = (
        run_cli("policy", "explain", "--policy", file, "--as", "alice", f"deploy {app} 2 in dev/shop").output
        for app in ("cart-web", "myapp")
    )

    assert "once another person approves" in cart
    assert "The cart is dear." in cart
    assert "@alice may `deploy` in dev/shop." in myapp
    assert "apps cart*: @bob, @dave or @erin approves" in run_cli("policy", "check", file).output


def test_approval_without_possible_approvers_is_explained_as_a_refusal(tmp_path: Path) -> None:
    file = write_edited_policy(tmp_path, "quorum: 2", "quorum: 3")

    output = join_lines(
        run_cli("policy", "explain", "--policy", file, "--as", "bob", "scale web 0 in prod/shop").output
    )
    there = Path(file)
    there.write_text(there.read_text().replace("    risk: danger\n", ""))
    denied = join_lines(
        run_cli("policy", "explain", "--policy", file, "--as", "bob", "scale web 0 in prod/shop").output
    )

    assert "@bob may `scale` in prod/shop once another person approves" in output
    assert "✗ @bob may not `scale` in prod/shop." in denied
    assert "This needs the approval of 3 others, and the policy names too few who could give it." in denied
    assert "line 47: 3 of @bob, @dave or @erin approve within 15 min" in denied


def test_command_open_to_all_is_explained_as_allowed() -> None:
    assert "@carol may `whoami`" in run_explain("carol", "whoami").output


@pytest.mark.parametrize(
    ("person", "line", "more", "said"),
    [
        ("alise", "deploy db 17 on dev", (), "Did you mean `alice`?"),
        ("alice", "deplyo db 17 on dev", (), "deploy"),
        ("alice", "deploy db 17", (), "On which cluster?"),
        ("alice", "deploy db 17 --cluster dve", (), "The policy knows no cluster `dve`."),
        ("alice", "deploy myapp 17 on dev", (), "In which namespace?"),
        ("alice", "deploy myapp 17", ("--in", "C0SHOP"), "The policy knows no channel `C0SHOP`."),
    ],
)
def test_invalid_explain_input_gives_an_error_and_exit_code_2(
    person: str, line: str, more: tuple[str, ...], said: str
) -> None:
    result = run_explain(person, line, *more)

    assert result.exit_code == 2
    assert said in result.stderr
    assert "bug" not in result.stderr


def test_missing_policy_is_reported() -> None:
    result = run_cli("rbac", "--policy", "nowhere.yaml")

    assert result.exit_code == 2
    assert "nowhere.yaml cannot be read: No such file or directory" in result.stderr


def test_rights_are_printed_for_one_cluster() -> None:
    several = run_cli("rbac", "--policy", EXAMPLE)
    single_cluster = run_cli(
        "rbac", "--policy", EXAMPLE, "--cluster", "prod", "--mode", "role", "--account", "bots/steer"
    )

    assert several.exit_code == 2
    assert "`dev` and `prod`" in several.stderr
    documents = list(yaml.safe_load_all(single_cluster.output))
    assert documents[-1]["subjects"] == [{"kind": "ServiceAccount", "name": "steer", "namespace": "bots"}]
    assert documents[-2]["rules"][-1]["resources"] == ["userextras/steersman/person"]


def test_invalid_account_is_refused() -> None:
    result = run_cli("rbac", "--policy", EXAMPLE, "--cluster", "dev", "--account", "steersman")

    assert result.exit_code == 2
    assert "`steersman` is not a ServiceAccount." in result.stderr


async def run_cli_in_thread(world: DemoClusters, kubeconfig: Path, user: str, *words: str) -> tuple[int, str]:
    """One run of the command line beside the world, on its own thread: it has an event loop of its own."""
    world.write_kubeconfig(kubeconfig, user)
    runner = CliRunner(env={"STEERSMAN_KUBECONFIG": str(kubeconfig)})
    result = await asyncio.to_thread(runner.invoke, cli, words)
    return result.exit_code, result.output


async def test_the_report_names_who_could_without_the_bot(world: DemoClusters, tmp_path: Path) -> None:
    clean = await run_cli_in_thread(
        world, tmp_path / "k", ADMIN, "rbac", "--report", "--policy", EXAMPLE, "--context", "dev"
    )
    rule = {"apiGroups": ["apps"], "resources": ["deployments"], "verbs": ["patch"]}
    subject = {"kind": "User", "name": "alice@example.com", "apiGroup": RBAC}
    ref = {"kind": "Role", "name": "edit", "apiGroup": RBAC}
    meta = {"name": "edit", "namespace": "shop"}
    store = world.clusters["dev"].store
    store.create(f"roles.{RBAC}", {"kind": "Role", "metadata": meta, "rules": [rule]})
    store.create(
        f"rolebindings.{RBAC}", {"kind": "RoleBinding", "metadata": meta, "roleRef": ref, "subjects": [subject]}
    )

    cli_result = await run_cli_in_thread(
        world, tmp_path / "k", ADMIN, "rbac", "--report", "--policy", EXAMPLE, "--context", "dev"
    )
    closed = await run_cli_in_thread(
        world, tmp_path / "k", BOT, "rbac", "--report", "--policy", EXAMPLE, "--context", "dev"
    )

    assert "Only the bot's groups" in clean[1]
    assert cli_result[0] == 0
    assert "1 subject could do it without the bot" in cli_result[1]
    assert "(@alice)" in cli_result[1]
    assert closed[0] == 2
    assert "may not list clusterroles" in closed[1]


async def test_the_audit_finds_the_bot_harmless_and_an_administrator_not(world: DemoClusters, tmp_path: Path) -> None:
    bot = await run_cli_in_thread(world, tmp_path / "k", BOT, "rbac", "--audit", "--context", "dev")
    admin = await run_cli_in_thread(world, tmp_path / "k", ADMIN, "rbac", "--audit", "--context", "dev")

    assert bot[0] == 0
    assert "has no rights that are unsafe for a bot" in bot[1]
    assert admin[0] == 2
    assert "impersonate an administrator of the cluster" in admin[1]
    assert "read Secrets" in admin[1]


@needs_kubectl
@pytest.mark.parametrize("flags", [(), ("--constrained",), ("--mode", "role")])
async def test_the_real_kubectl_applies_what_is_printed(
    world: DemoClusters, tmp_path: Path, flags: tuple[str, ...]
) -> None:
    printed = tmp_path / "rights.yaml"
    printed.write_text(run_cli("rbac", "--policy", EXAMPLE, "--cluster", "dev", *flags).output)
    world.write_kubeconfig(tmp_path / "k", ADMIN)

    applied = await asyncio.create_subprocess_exec(
        str(KUBECTL), "--kubeconfig", tmp_path / "k", "apply", "-f", printed, "-o", "name",
        stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.PIPE,
    )  # fmt: skip
    async with asyncio.timeout(60):
        out, errors = await applied.communicate()

    assert applied.returncode == 0, errors.decode()
    assert out.decode().count("\n") == len(list(yaml.safe_load_all(printed.read_text())))
