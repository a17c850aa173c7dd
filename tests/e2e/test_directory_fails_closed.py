"""The directory is consulted for every decision. If it fails, the request is refused."""

import asyncio
from dataclasses import replace
from datetime import timedelta

from rigs.bots.whole_bot import run_small_world, run_whole_bot
from rigs.network.faulty_proxy import is_mutating

from bot.core.errors import Unavailable
from bot.core.ledger import ActionState
from bot.core.people import Actor, Identity
from bot.core.policy.directory import PolicyDirectory
from bot.demo.policy import build_demo_policy


class FlakyDirectory(PolicyDirectory):
    """A directory that answers, fails, or says nothing at all; `asked` counts its questions."""

    def __init__(self) -> None:
        super().__init__(build_demo_policy())
        self.mood = "fine"
        self.asked = 0

    async def get_person(self, actor_id: str, *, fresh: bool = False) -> Actor:
        await self._simulate_fault()
        return await super().get_person(actor_id)

    async def get_identity(self, actor: Actor, cluster: str) -> Identity:
        await self._simulate_fault()
        return await super().get_identity(actor, cluster)

    async def _simulate_fault(self) -> None:
        self.asked += 1
        if self.mood == "fails":
            raise Unavailable("The directory does not answer.", hint="Try again in a moment.")
        if self.mood == "silent":
            await asyncio.Event().wait()


async def test_no_query_or_action_reaches_a_cluster_while_the_directory_fails() -> None:
    directory = FlakyDirectory()
    async with run_small_world("myapp") as world, run_whole_bot(world, directory=directory) as whole_bot:
        directory.mood = "fails"
        for line in ("pods", "deploy myapp v2", "can deploy", "whoami", "help"):
            answer = await whole_bot.bot.says(line)
            assert answer.reply.headline == "The directory does not answer.", line
            assert "Try again in a moment." in answer.text

        assert whole_bot.dev.calls == []
        assert whole_bot.ledger.actions == ()


async def test_a_confirmation_is_refused_while_the_directory_fails_and_counts_afterwards() -> None:
    directory = FlakyDirectory()
    async with run_small_world("myapp") as world, run_whole_bot(world, directory=directory) as whole_bot:
        await whole_bot.bot.says("scale myapp 0")
        directory.mood = "fails"
        refused = await whole_bot.bot.clicks("Confirm")

        assert refused.reply.headline == "The directory does not answer."
        assert whole_bot.dev.count(is_mutating) == 0
        assert whole_bot.ledger.states == [ActionState.WAITING]

        directory.mood = "fine"
        done = await whole_bot.bot.clicks("Confirm")
        assert "0" in done.reply.headline
        assert whole_bot.ledger.states == [ActionState.DONE]


async def test_directory_timeout_ends_in_a_refusal() -> None:
    directory = FlakyDirectory()
    async with (
        run_small_world("myapp") as world,
        run_whole_bot(world, directory=directory, answer=timedelta(seconds=0.3)) as whole_bot,
    ):
        directory.mood = "silent"
        async with asyncio.timeout(5):
            for line in ("pods", "deploy myapp v2"):
                answer = await whole_bot.bot.says(line)
                assert answer.reply.headline == "I cannot find out now who you are: the directory does not answer."

        assert whole_bot.dev.calls == []


async def test_directory_is_asked_for_every_request_and_decision() -> None:
    directory = FlakyDirectory()
    async with run_small_world("myapp") as world, run_whole_bot(world, directory=directory) as whole_bot:
        counts = []
        for line in ("pods", "pods", "scale myapp 0"):
            before = directory.asked
            await whole_bot.bot.says(line)
            counts.append(directory.asked - before)
        before = directory.asked
        await whole_bot.bot.clicks("Confirm")

        assert all(counts)
        assert directory.asked > before


async def test_person_removed_from_the_policy_cannot_confirm_their_request() -> None:
    directory = FlakyDirectory()
    async with run_small_world("myapp") as world, run_whole_bot(world, directory=directory) as whole_bot:
        await whole_bot.bot.says("scale myapp 0")
        base = build_demo_policy()
        narrower = replace(base, people=tuple(person for person in base.people if person.id != "alice"))
        directory.set_policy(narrower)
        refused = await whole_bot.bot.clicks("Confirm")

        assert "@alice is not in the policy" in refused.reply.headline
        assert whole_bot.dev.count(is_mutating) == 0
