"""What docs/policy.md shows is what the bot takes and says."""

import re
from pathlib import Path

import yaml
from rigs.bots.cli import EXAMPLE, join_lines, run_cli

DOCS = (Path(__file__).parents[2] / "docs/policy.md").read_text()


def test_the_example_of_gates_is_a_policy(tmp_path: Path) -> None:
    documented = yaml.safe_load(re.findall(r"## Gates and approvals\s+```yaml\n(.*?)```", DOCS, re.S)[0])
    example_policy = yaml.safe_load(Path(EXAMPLE).read_text())
    file = tmp_path / "policy.yaml"
    file.write_text(
        yaml.safe_dump(
            {
                **example_policy,
                **documented,
                **{key: example_policy[key] | documented[key] for key in ("people", "groups")},
            }
        )
    )

    result = run_cli("policy", "check", str(file))

    assert result.exit_code == 0, result.stderr
    assert "2 of @bob, @dave or @erin approve within 30 min, and the requester says why" in result.output


def test_the_explanation_is_what_the_command_prints() -> None:
    command, documented = re.findall(r"```\n\$ steersman (policy explain .*?)\n(.*?)```", DOCS, re.S)[0]
    *options, line = re.findall(r'"[^"]*"|\S+', command)

    printed = join_lines(run_cli(*options[:2], "--policy", EXAMPLE, *options[4:], line.strip('"')).output)

    for piece in documented.split("…\n"):
        for part in re.split(r"\n(?=  \S)", piece):
            assert join_lines(part.rstrip("\n ")) in printed


def test_every_key_of_a_gate_and_of_its_ask_is_explained() -> None:
    schema = yaml.safe_load(run_cli("policy", "schema").output)["$defs"]

    for key in {
        **schema["GatePart"]["properties"],
        **schema["ApprovalPart"]["properties"],
        **schema["PersonPart"]["properties"],
    }:
        assert f"`{key}" in DOCS, key
