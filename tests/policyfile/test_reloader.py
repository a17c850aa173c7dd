"""Hot reload: a valid file applies from the next poll; an invalid one is reported and changes nothing."""

import asyncio
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path

import pytest

import commands
from bot.core.command import CommandRegistry
from bot.core.policy.engine import Policy
from bot.policyfile.problem import BadPolicy
from bot.policyfile.reloader import PolicySource

REGISTRY = CommandRegistry.of(commands)
GOOD = (Path(__file__).parents[2] / "deploy/policy.yaml").read_text()


@dataclass
class Steps:
    """A clock whose every sleep is a step that the test lets happen."""

    slept: list[float] = field(default_factory=list)
    step: asyncio.Event = field(default_factory=asyncio.Event)

    def now(self) -> datetime:
        return datetime(2026, 11, 23, tzinfo=UTC)

    async def sleep(self, seconds: float) -> None:
        self.slept.append(seconds)
        await self.step.wait()
        self.step.clear()


@dataclass
class RecordedCallbacks:
    """What the source told."""

    policies: list[Policy] = field(default_factory=list)
    refusals: list[BadPolicy] = field(default_factory=list)


@dataclass
class EditablePolicyFile:
    """The policy's file, as its owner edits it."""

    path: Path

    def write(self, text: str) -> None:
        self.path.write_text(text)

    def set_policy_name(self, name: str) -> None:
        self.write(GOOD.replace("the shop's policy", name))

    def delete(self) -> None:
        self.path.unlink()


@pytest.fixture
def file(tmp_path: Path) -> EditablePolicyFile:
    file = EditablePolicyFile(tmp_path / "policy.yaml")
    file.write(GOOD)
    return file


@pytest.fixture
def callbacks() -> RecordedCallbacks:
    return RecordedCallbacks()


async def open_source(path: Path, callbacks: RecordedCallbacks, clock: Steps) -> PolicySource:
    return await PolicySource.from_file(
        path, REGISTRY, clock, on_change=callbacks.policies.append, on_error=callbacks.refusals.append
    )


@pytest.fixture
async def source(file: EditablePolicyFile, callbacks: RecordedCallbacks) -> PolicySource:
    return await open_source(file.path, callbacks, Steps())


async def poll_source(source: PolicySource, times: int = 2) -> None:
    for _ in range(times):
        await source.poll()


async def test_unchanged_file_is_not_reported(source: PolicySource, callbacks: RecordedCallbacks) -> None:
    await poll_source(source, 3)

    assert (callbacks.policies, callbacks.refusals) == ([], [])


async def test_new_policy_applies_and_is_reported_once(
    source: PolicySource, file: EditablePolicyFile, callbacks: RecordedCallbacks
) -> None:
    file.set_policy_name("the new one")

    await poll_source(source, 4)

    assert [policy.name for policy in callbacks.policies] == ["the new one"]
    assert source.policy is callbacks.policies[0]


async def test_file_is_loaded_only_after_it_stops_changing(
    source: PolicySource, file: EditablePolicyFile, callbacks: RecordedCallbacks
) -> None:
    file.write(GOOD[: GOOD.index("channels:")])
    await source.poll()
    file.set_policy_name("whole")
    await poll_source(source)

    assert [policy.name for policy in callbacks.policies] == ["whole"]


async def test_invalid_file_keeps_the_old_policy_and_is_reported_once(
    source: PolicySource, file: EditablePolicyFile, callbacks: RecordedCallbacks
) -> None:
    before = source.policy
    file.write(GOOD.replace("role: viewer", "role: boss"))

    await poll_source(source, 4)

    assert source.policy is before
    assert [error.problems[0].line for error in callbacks.refusals] == [33]
    assert callbacks.policies == []


async def test_invalid_file_is_loaded_once_it_is_fixed(
    source: PolicySource, file: EditablePolicyFile, callbacks: RecordedCallbacks
) -> None:
    file.write("nonsense")
    await poll_source(source)
    file.set_policy_name("mended")
    await poll_source(source)

    assert [policy.name for policy in callbacks.policies] == ["mended"]


async def test_missing_file_is_reported_once_and_loaded_when_it_returns(
    source: PolicySource, file: EditablePolicyFile, callbacks: RecordedCallbacks
) -> None:
    file.delete()
    await poll_source(source, 3)
    file.set_policy_name("back")
    await poll_source(source)

    assert len(callbacks.refusals) == 1
    assert "policy.yaml cannot be read: No such file or directory" in callbacks.refusals[0].message
    assert [policy.name for policy in callbacks.policies] == ["back"]


async def test_symlink_swap_by_a_config_map_counts_as_a_change(tmp_path: Path, callbacks: RecordedCallbacks) -> None:
    for name in ("one", "two"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "policy.yaml").write_text(GOOD.replace("the shop's policy", name))
    link = tmp_path / "current"
    link.symlink_to(tmp_path / "one")
    source = await open_source(link / "policy.yaml", callbacks, Steps())

    link.unlink()
    link.symlink_to(tmp_path / "two")
    await poll_source(source)

    assert source.policy.name == "two"


async def test_a_comment_alone_is_no_new_policy(
    source: PolicySource, file: EditablePolicyFile, callbacks: RecordedCallbacks
) -> None:
    file.write(GOOD + "\n# a word\n")

    await poll_source(source)

    assert callbacks.policies == []


async def test_start_fails_without_a_valid_file(tmp_path: Path, callbacks: RecordedCallbacks) -> None:
    with pytest.raises(BadPolicy, match="cannot be read"):
        await open_source(tmp_path / "policy.yaml", callbacks, Steps())


async def test_the_watch_looks_at_each_step_of_the_clock(
    file: EditablePolicyFile, callbacks: RecordedCallbacks
) -> None:
    clock = Steps()
    source = await open_source(file.path, callbacks, clock)
    file.set_policy_name("watched")
    watch = asyncio.create_task(source.watch())

    async with asyncio.timeout(10):
        while not callbacks.policies:
            clock.step.set()
            await asyncio.sleep(0)
    watch.cancel()
    await asyncio.gather(watch, return_exceptions=True)

    assert source.policy.name == "watched"
    assert set(clock.slept) == {2.0}
