"""`steersman init`: from its questions to a bot that the doctor finds in order, by the steps that it prints."""

import re
import subprocess
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner, Result
from rigs.bots.whole_bot import run_small_world
from rigs.fakes.clock import ShiftedClock
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, APP_TOKEN, BOB, BOT_TOKEN

from bot.__main__ import cli
from bot.cli.demo_policy import grant_policy_rights
from bot.cli.doctor import CheckStatus, run_checks
from bot.core.plan import Place
from bot.demo.clusters import ADMIN
from bot.demo.seed_people import BOT
from bot.runtime.wiring import load_registry, read_policy

ANSWERS = ["all", "", "", ALICE.id, "alice", BOB.id, "bob", "admin", ""]


def run_init(folder: Path, answers: list[str]) -> Result:
    return CliRunner().invoke(cli, ["init", str(folder)], input="\n".join([*answers, ""]))


async def test_init_files_and_steps_make_a_bot_that_passes_doctor(
    slack: SlackRig, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    async with run_small_world() as world:
        world.write_kubeconfig(tmp_path / "mine", ADMIN)
        monkeypatch.setenv("KUBECONFIG", str(tmp_path / "mine"))
        folder = tmp_path / "bot"
        result = run_init(folder, ANSWERS)
        assert result.exit_code == 0, result.output

        registry, policy = load_registry(), read_policy(folder / "policy.yaml", load_registry())
        grant_policy_rights(world, policy, registry)  # step 1: kubectl apply, and the token of the login
        for name, cluster in world.clusters.items():
            assert f"--context {name} apply -f login.yaml -f rights-{name}.yaml" in result.output
            (folder / f"{name}.token").write_text(cluster.issue_token(BOT))
        settings = (folder / ".env").read_text()  # step 3
        settings = settings.replace("BOT_TOKEN=", f"BOT_TOKEN={BOT_TOKEN}").replace(
            "APP_TOKEN=", f"APP_TOKEN={APP_TOKEN}"
        )
        (folder / ".env").write_text(settings)
        monkeypatch.chdir(folder)
        monkeypatch.setenv("STEERSMAN_SLACK_API_URL", slack.api_url)
        monkeypatch.setenv("STEERSMAN_HEALTH_PORT", "0")
        check_results = [check_result async for check_result in run_checks(Path("policy.yaml"), ShiftedClock())]

    assert [str(result) for result in check_results if result.status is CheckStatus.WRONG] == []
    assert "api.slack.com/apps?new_app=1" in result.output
    for secret in (".env", "dev.token", "checkpoint.pem"):
        assert (folder / secret).stat().st_mode & 0o077 == 0


@pytest.fixture
def kubeconfig(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A person's own, with one context."""
    path = tmp_path / "mine"
    path.write_text(
        """\
clusters: [{name: a, cluster: {server: "https://127.0.0.1:6443", certificate-authority: ca.pem}}]
users: [{name: me, user: {token: mine}}]
contexts: [{name: eks/test-1, context: {cluster: a, user: me}}]
"""
    )
    monkeypatch.setenv("KUBECONFIG", str(path))
    return path


def test_answers_that_cannot_be_right_are_asked_again(kubeconfig: Path, tmp_path: Path) -> None:
    result = run_init(
        tmp_path / "bot", ["tets-1", "eks/test-1", "fun", "", "alice", "", "U01ALICE", "a b", "", "alice", ""]
    )

    assert result.exit_code == 0, result.output
    assert "There is no context `tets-1`. Did you mean `eks/test-1`?" in result.output
    assert "It must be `production`, `staging` or `development`." in result.output
    assert "alice is not a member id. They look like U0123ABCD." in result.output
    assert "Type an e-mail address or a member id." in result.output
    assert "A name must be lower-case letters" in result.output
    assert result.output.count("Your name, in one word") == 3
    made = read_policy(tmp_path / "bot" / "policy.yaml", load_registry())
    assert [person.name for person in made.people] == ["alice"]
    login = (tmp_path / "bot" / "kubeconfig").read_text()
    assert f"certificate-authority: {tmp_path}/ca.pem" in login
    assert "mine" not in re.sub(str(tmp_path), "", login)


def test_init_overwrites_no_file(kubeconfig: Path, tmp_path: Path) -> None:
    (tmp_path / "policy.yaml").write_text("mine")

    result = run_init(tmp_path, [])

    assert result.exit_code == 2
    assert "has `policy.yaml` already, and nothing is overwritten." in result.output
    assert (tmp_path / "policy.yaml").read_text() == "mine"


EKS = "arn:aws:eks:eu-west-1:123456789012:cluster/shop-prod"
GKE = "gke_acme_europe-west1_shop-dev"
CLUSTERS = ["all", "", ""]
ANN = ["Ann@example.com", ""]
BEN = ["ben.o@example.com", "", ""]
PROD_DEPLOY = "deploy myapp v2 to shop-prod/shop"


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Where the files go, for a person whose kubeconfig has the contexts that two clouds write."""
    (tmp_path / "ca.pem").write_text("authority")
    (tmp_path / "mine").write_text(
        f"""\
clusters: [{{name: a, cluster: {{server: "https://k8s.example.com", certificate-authority: ca.pem}}}}]
users: [{{name: me, user: {{token: mine}}}}]
contexts:
  - {{name: "{EKS}", context: {{cluster: a, user: me}}}}
  - {{name: {GKE}, context: {{cluster: a, user: me, namespace: shop}}}}
"""
    )
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "mine"))
    monkeypatch.chdir(tmp_path)
    return tmp_path / "my bot"


def finish_init(folder: Path, *answers: str) -> str:
    result = run_init(folder, list(answers))
    assert result.exit_code == 0, result.output
    return result.output


def explain(folder: Path, person: str, line: str) -> str:
    """The policy's decision, without its details."""
    words = ["policy", "explain", "--policy", str(folder / "policy.yaml"), "--as", person, line]
    return " ".join(CliRunner().invoke(cli, words).output.partition("Granted by")[0].split())


def read_yaml(path: Path) -> dict:
    return yaml.safe_load(path.read_text())


def test_production_needs_a_second_person_also_with_answers_from_before_that_question(folder: Path) -> None:
    finish_init(folder, *CLUSTERS, "U01ANN", "ann", "U02BEN", "ben", "deployer", "")

    assert "once another person approves: @ben" in explain(folder, "ann", PROD_DEPLOY)
    assert "once another person approves: @ann" in explain(folder, "ben", PROD_DEPLOY)
    assert "approves" not in explain(folder, "ben", "deploy myapp v2 to shop-dev/shop")


def test_default_approvers_are_the_admins_if_there_are_two(folder: Path) -> None:
    finish_init(folder, *CLUSTERS, *ANN, *BEN, "cy@example.org", "", "admin")

    assert "approves: @ann or @cy," in explain(folder, "ben-o", PROD_DEPLOY)
    assert read_yaml(folder / "policy.yaml")["email-domains"] == ["example.com", "example.org"]


def test_sole_approver_is_warned_and_approves_the_changes_of_others(folder: Path) -> None:
    printed = finish_init(folder, *CLUSTERS, *ANN, "everybody", "deployer")

    assert "If only ann approves, ann changes production without a second person.\nWho approves" in printed
    assert "two or more" not in printed
    assert "ann is the only approver, and so changes production without a second person" in printed
    assert "confirm" in explain(folder, "ann", PROD_DEPLOY)
    policy = read_yaml(folder / "policy.yaml")
    assert policy["gates"][1]["ask"]["people"] == policy["gates"][1]["exempt"]["people"] == ["ann@example.com"]
    assert (policy["members"], policy["groups"]) == ("slack", {"everybody": "workspace"})
    assert "trusted-groups" not in policy


def test_group_approves_only_after_an_explicit_yes(folder: Path) -> None:
    printed = finish_init(folder, *CLUSTERS, *ANN, "S01SRE", "sre", "admin", "", "sre", "", "@sre", "yes")

    assert printed.count("Everyone who can join sre in Slack can then approve") == 2
    assert read_yaml(folder / "policy.yaml")["trusted-groups"] == ["sre"]


def test_approver_who_was_not_named_before_is_added(folder: Path) -> None:
    finish_init(folder, *CLUSTERS, *ANN, "", "ann, cy@example.com", "", "viewer")

    assert "once another person approves: @cy" in explain(folder, "ann", PROD_DEPLOY)


@pytest.mark.parametrize("line", ["ack myapp", "silence 2h myapp", "unsilence myapp", "promote myapp --from shop-prod"])
def test_deployer_may_handle_alerts_and_promote(folder: Path, line: str) -> None:
    finish_init(folder, *CLUSTERS, *ANN, *BEN)

    assert f"@ben-o may `{line.split()[0]}`" in explain(folder, "ben-o", f"{line} --cluster shop-dev -n shop")


@pytest.mark.parametrize(
    "answer",
    ["C01SHOP", "https://acme.slack.com/archives/C01SHOP/p1700000000", "https://app.slack.com/client/T01/C01SHOP"],
)
def test_channel_means_a_cluster_that_is_not_production(folder: Path, answer: str) -> None:
    finish_init(folder, *CLUSTERS, *ANN, "", "", answer)

    (rule,) = read_policy(folder / "policy.yaml", load_registry()).channels
    assert (rule.channel, rule.place) == ("C01SHOP", Place("shop-dev", "shop"))


@pytest.mark.parametrize(
    ("answers", "said"),
    [
        (["everybody", *ANN], "Name yourself first."),
        ([*ANN, "ann@example.com"], "ann@example.com was added already."),
        ([*ANN, "ann@example.org", "", "ann2"], "The name ann is taken."),
        ([*ANN, "S01SRE", "On Call", "sre"], "A name "),
        ([*ANN, *BEN, "", "bne"], "bne was not added above. Name `ann` or `ben-o`, or an e-mail address."),
        ([*ANN, *BEN, "", "ann"], "nobody could approve their own request"),
        ([*ANN, "everybody", "", "", "everybody"], "Every full member of the workspace can then approve."),
        ([*ANN, "ben@example.com cy"], "cy is not a member id."),
        ([*ANN, "", "", "C01SHOP", "", "shop-dev", "", "", "shop-prod"], "The name shop-prod is taken."),
        ([*ANN, "", "", "C01SHOP", "", "shop-dev", "", "", "My Dev"], "A name must be lower-case"),
        ([*ANN, "", "", "#shop"], "#shop is not the link or the id of a channel."),
        ([*ANN, "", "", "C01SHOP", "shop"], "It must be `shop-prod` or `shop-dev`."),
        ([*ANN, "", "", "C01SHOP", "", "My Shop"], "A name "),
        ([*ANN, "", "", "", "", "https://example.com/bot"], "is not the name of an image."),
    ],
)
def test_wrong_answer_about_the_team_is_explained(folder: Path, answers: list[str], said: str) -> None:
    assert said in finish_init(folder, *CLUSTERS, *answers)


def test_answers_that_end_too_early_write_nothing(folder: Path) -> None:
    result = run_init(folder, CLUSTERS)

    assert result.exit_code == 2
    assert "The answers ended at the question “Your e-mail address or member id”" in result.output
    assert not folder.exists()


def test_long_contexts_get_short_names_but_kubectl_gets_the_long_ones(folder: Path) -> None:
    printed = finish_init(folder, f"shop-prod {GKE}", "", "", *ANN)

    clusters = read_policy(folder / "policy.yaml", load_registry()).clusters
    assert {cluster.name: cluster.context_name for cluster in clusters} == {"shop-prod": EKS, "shop-dev": GKE}
    assert f"kubectl --context {EKS} apply -f login.yaml -f rights-shop-prod.yaml" in printed
    assert f"--kube-context {EKS} " in printed
    assert f"cd '{folder}'" in printed
    assert "ca.pem" not in (folder / "kubeconfig").read_text()


def test_values_of_one_cluster_use_its_account_and_keep_the_slash_command(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("STEERSMAN_COMMAND", "/steer")

    printed = finish_init(folder, "shop-dev", "", *ANN, "", "", "registry.example.com:5000/ops/bot:v7")

    assert read_yaml(folder / "values.yaml") == {
        "image": {"repository": "registry.example.com:5000/ops/bot", "tag": "v7"},
        "serviceAccount": {"existing": "steersman"},
        "settings": {"STEERSMAN_COMMAND": "/steer"},
    }
    assert "STEERSMAN_COMMAND=/steer" in (folder / ".env").read_text()
    assert "steersman secret | kubectl" in printed
    assert "docker push registry.example.com:5000/ops/bot:v7" in printed


def test_git_takes_no_secret_file_and_keeps_ignoring_what_it_did(folder: Path) -> None:
    folder.mkdir()
    (folder / ".gitignore").write_text("notes.txt")
    finish_init(folder, "shop-dev", "", *ANN)
    for name in ("notes.txt", "steersman.db", "steersman.db-wal"):
        (folder / name).touch()

    subprocess.run(["git", "init", "--quiet", folder], check=True)
    listing = ["git", "-C", folder, "ls-files", "--others", "--exclude-per-directory=.gitignore"]
    taken = subprocess.run(listing, check=True, capture_output=True, text=True).stdout.split()

    assert taken == [".gitignore", "checkpoint.pub", "login.yaml", "policy.yaml", "rights-shop-dev.yaml", "values.yaml"]


def test_init_overwrites_no_token_and_then_writes_nothing(folder: Path) -> None:
    folder.mkdir()
    (folder / "shop-dev.token").write_text("mine")

    result = run_init(folder, [*CLUSTERS, *ANN])

    assert result.exit_code == 2
    assert [path.name for path in folder.iterdir()] == ["shop-dev.token"]


def test_several_people_on_one_line_are_all_added(folder: Path) -> None:
    finish_init(folder, *CLUSTERS, *ANN, "ben@example.com, cy@example.com Ben@example.com", "", "viewer", "", "admin")

    assert "approves: @cy" in explain(folder, "ann", PROD_DEPLOY)
    assert list(read_yaml(folder / "policy.yaml")["people"]) == ["ann@example.com", "ben@example.com", "cy@example.com"]


@pytest.mark.parametrize(("answer", "name"), [("", "shop-prod-prod"), ("live", "live"), ("shop-prod", "shop-prod")])
def test_cluster_with_the_name_of_a_namespace_is_renamed_or_noted(folder: Path, answer: str, name: str) -> None:
    printed = finish_init(folder, *CLUSTERS, *ANN, "", "", "C01SHOP", "shop-prod", "shop-prod", "", "", answer)

    policy = read_policy(folder / "policy.yaml", load_registry())
    assert (policy.get_context(name), policy.channels[0].place) == (EKS, Place(name, "shop-prod"))
    assert f"Or run it on {name} with Helm" in printed
    assert (folder / f"rights-{name}.yaml").exists()
    checked = CliRunner().invoke(cli, ["policy", "check", str(folder / "policy.yaml")]).output
    assert ("shop-prod names a cluster and a namespace" in checked) == (name == "shop-prod")


def test_policy_says_how_to_give_the_secret_commands(folder: Path) -> None:
    finish_init(folder, *CLUSTERS, *ANN)
    path, line = folder / "policy.yaml", "secret keys db --cluster shop-dev -n shop"
    assert 'add "secret *" to a' in path.read_text()
    assert "may not" in explain(folder, "ann", line)

    path.write_text(path.read_text().replace('[reads, "*"]', '[reads, "*", "secret *"]'))

    assert "@ann may `secret keys`" in explain(folder, "ann", line)
