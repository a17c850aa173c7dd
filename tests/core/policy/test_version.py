"""The policy's version in the audit depends on its rules, and on no name in our source."""

from dataclasses import fields, make_dataclass, replace

import pytest
from rigs.bots.approval_rig import ApprovalRig, FakeObject, make_approval_policy
from rigs.fakes.clock import SimulatedClock

from bot.core.policy.engine import Policy
from bot.policyfile.load import load_policy as load
from bot.runtime.wiring import load_registry

SAMPLE = """\
version: 1
name: sample
clusters:
  dev: {environment: development}
  prod: {environment: production}
people:
  U1: {name: alice, user: alice@example.com}
  U2: {name: bob, user: bob@example.com}
groups:
  sre: [U1, U2]
roles:
  deployer: {commands: [reads, deploy]}
grants:
  - {role: deployer, people: [U1, U2], clusters: [dev], namespaces: [shop]}
gates:
  - environments: [production]
    reason: It is production.
    ask: {groups: [sre], within: 20m}
break-glass:
  - {groups: [sre], clusters: [prod], namespaces: [cart]}
channels:
  C1: {cluster: dev, namespace: shop}
apps:
  cart: {namespace: shop}
"""


def load_policy(text: str = SAMPLE) -> Policy:
    return load(text.encode(), load_registry())


def test_version_of_a_sample_policy_is_pinned() -> None:
    """Adding or reordering a field of a rule changes the version of every policy. Renaming one must not."""
    assert load_policy().version == "sample@d7552ed986d6"


def test_version_survives_renamed_classes_and_fields() -> None:
    policy = load_policy()
    [role] = policy.roles
    renamed = make_dataclass("Renamed", [f"new_{field.name}" for field in fields(role)])

    assert replace(policy, roles=(renamed(*(getattr(role, f.name) for f in fields(role))),)).version == policy.version


def test_version_ignores_comments() -> None:
    assert load_policy(f"# moves every rule down a line\n{SAMPLE}").version == load_policy().version


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("20m", "21m"),
        ("development", "staging"),
        ("[reads, deploy]", "[deploy]"),
        ("namespaces: [shop]", "namespaces: [data]"),
        ("- {groups: [sre]", "- {people: [U1]"),
        ("cluster: dev", "cluster: prod"),
    ],
)
def test_version_changes_with_a_rule(old: str, new: str) -> None:
    assert load_policy(SAMPLE.replace(old, new)).version != load_policy().version


async def test_approval_requested_under_an_older_version_stays_valid(monkeypatch: pytest.MonkeyPatch) -> None:
    rig = ApprovalRig(FakeObject(), make_approval_policy(), clock=SimulatedClock())
    old_version = "sample@536c3c9a453a"
    with monkeypatch.context() as older_release:
        older_release.setattr(Policy, "version", property(lambda _: old_version))
        await rig.request_change()

    await rig.clicks("Approve", by="bob")

    assert [write.image for write in rig.fake_object.writes] == ["myapp:v2"]
    records = await rig.ledger.list_records()
    assert {record.policy for record in records if record.policy} == {old_version, rig.directory.policy.version}
