"""A large policy: how much processor time it takes to read it, to refuse a wrong file, and to refuse a person."""

import time
from collections.abc import AsyncIterator, Callable
from contextlib import suppress
from typing import Final

from benchmarks.figures import Figure, Unit
from rigs.samples.large_policy import make_large_policy

import commands
from bot.core.command import CommandRegistry
from bot.core.people import Actor
from bot.core.plan import Place, Risk
from bot.policyfile.load import load_policy
from bot.policyfile.problem import BadPolicy

REGISTRY: Final = CommandRegistry.of(commands)
PEOPLE: Final = 2_400


async def measure() -> AsyncIterator[Figure]:
    few, many = _costs(PEOPLE // 10), _costs(PEOPLE)
    for what, seconds in many.items():
        detail = f"{Unit.MILLISECONDS.show(few[what])} with {PEOPLE // 10}"
        yield Figure(f"policy of {PEOPLE:,} people: {what}", Unit.MILLISECONDS, seconds, None, detail)


def _costs(people: int) -> dict[str, float]:
    text = make_large_policy(people)
    policy = load_policy(text.encode(), REGISTRY)
    asked = Actor("U0", "person0"), REGISTRY.find("deploy"), Place("dev", "shop"), Risk.CHANGE
    return {
        "read it": _timed(lambda: load_policy(text.encode(), REGISTRY)),
        "refuse it, with a misspelt key for each": _timed(
            lambda: load_policy(text.replace("user:", "usr:").encode(), REGISTRY)
        ),
        "refuse a person": _timed(lambda: policy.decide(*asked)),
    }


def _timed(work: Callable[[], object]) -> float:
    began = time.thread_time()
    with suppress(BadPolicy):
        work()
    return time.thread_time() - began
