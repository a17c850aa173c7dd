"""The keys for people without member ids: what is refused, and what the commands without Slack say of them."""

from pathlib import Path

import pytest
from rigs.bots.cli import join_lines, run_cli
from rigs.samples.team_policy import TEAM_POLICY, load_text

from bot.core.people import Actor
from bot.policyfile.problem import BadPolicy

BY_ADDRESS = TEAM_POLICY.replace("S0SUPPORT1", "[kim@example.com]") + "email-domains: [example.com]\n"


@pytest.mark.parametrize(
    ("policy", "complaint"),
    [
        (TEAM_POLICY.replace("members: slack\n", ""), "`people` is missing"),
        (TEAM_POLICY.replace("identity: role\n", ""), "needs `identity: role`"),
        (TEAM_POLICY.replace("trusted-groups: [sre]\n", ""), r"add `trusted-groups: \[sre\]`"),
        (TEAM_POLICY.replace("trusted-groups: [sre]", "trusted-groups: [sree]"), "no group `sree`.*`sre`"),
        (TEAM_POLICY.replace('"Dave in #platform"', "U0DAVE004"), "is not under `people`"),
        (TEAM_POLICY.replace("S0SUPPORT1", "[kim@example.com]"), r"add `email-domains: \[example.com\]`"),
        (TEAM_POLICY.replace("  dev:", "  old: {context: gke_shop-dev_europe-west1_main}\n  dev:"), "the same context"),
        (BY_ADDRESS.replace("members: slack\n", ""), "needs `members: slack`"),
        (BY_ADDRESS.replace("members: slack\n", "").replace("S0DEV00001", "workspace"), "`workspace` admits people"),
        (BY_ADDRESS.replace("trusted-groups: [sre]", "trusted-groups: [support]"), "is no group of Slack"),
        (BY_ADDRESS.replace("kim@example.com", "kim@example.org"), "not of a domain under `email-domains`"),
        (BY_ADDRESS.replace("kim@example.com", "kim@evil.example.com"), "not of a domain under `email-domains`"),
        (
            TEAM_POLICY.replace("S0SUPPORT1", "workspace").replace(
                "shop}}", "shop, alerts: warning, mention: support}}"
            ),
            "is the whole workspace",
        ),
        (BY_ADDRESS.replace("kim@", "Kim@"), "lower-case ASCII"),
        (BY_ADDRESS.replace("kim@", "system:admin@"), "lower-case ASCII"),
        (BY_ADDRESS + "people: {U1: {name: kim, user: kim@example.com}}", "is the Kubernetes user of `U1`"),
    ],
    ids=lambda value: "" if "\n" in value else value,
)
def test_mistake_is_refused_with_its_cure(policy: str, complaint: str) -> None:
    with pytest.raises(BadPolicy, match=complaint):
        load_text(policy)


def test_addresses_with_one_mailbox_keep_their_domains() -> None:
    text = BY_ADDRESS.replace("kim@example.com", "kim@example.com, kim@example.org, lu@example.org")

    policy = load_text(text.replace("[example.com]", "[example.com, example.org]"))

    assert [person.name for person in policy.people] == ["kim@example.com", "kim@example.org", "lu"]


def test_owner_who_is_listed_is_named() -> None:
    policy = load_text(BY_ADDRESS.replace('"Dave in #platform"', "kim@example.com"))

    error = policy.build_unknown_person_error(Actor("eve", "eve"))

    assert error.hint == "The owner of the policy (@kim) can give you access."


@pytest.fixture
def file(tmp_path: Path) -> str:
    (tmp_path / "policy.yaml").write_text(TEAM_POLICY)
    return str(tmp_path / "policy.yaml")


def test_check_says_whom_the_policy_admits(file: str) -> None:
    output = run_cli("policy", "check", file).output

    assert "is valid: the members of 3 Slack groups" in output
    assert "anyone in developers is deployer: shop on every cluster" in output


@pytest.mark.parametrize(
    ("group", "answer", "may_break_glass"),
    [
        ("support", "may not `deploy`", False),
        ("developers", "approves: anyone in sre", False),
        ("sre", "approves", True),
    ],
)
def test_explain_answers_for_a_member_of_a_group(file: str, group: str, answer: str, may_break_glass: bool) -> None:
    output = join_lines(
        run_cli("policy", "explain", "--policy", file, "--as", group, "deploy x v2 to prod/shop").output
    )

    assert f"An unlisted member of {group} may" in output
    assert answer in output
    assert ("--break-glass" in output) is may_break_glass


def test_check_proposes_a_short_name_for_a_long_context(file: str) -> None:
    arn = "arn:aws:eks:eu-west-1:123456789012:cluster/pay"
    Path(file).write_text(TEAM_POLICY.replace("clusters:\n", f'clusters:\n  "{arn}": {{}}\n'))

    assert f'`pay: {{context: "{arn}"}}`' in run_cli("policy", "check", file).output


def test_rbac_has_the_roles_of_groups_and_names_no_person(file: str) -> None:
    output = run_cli("rbac", "--policy", file, "--cluster", "prod").output

    assert all(f"steersman:{role}" in output for role in ("viewer", "deployer", "admin"))
    assert "unlisted" not in output


def test_demo_has_people_named_after_the_groups(file: str) -> None:
    result = run_cli("demo", "--policy", file, input="@developers /k8s can deploy to prod/shop\n")

    assert "approves: @sre or @sre-2" in join_lines(result.output)
