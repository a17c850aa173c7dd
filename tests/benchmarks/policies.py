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
    few, many = _measure_costs(PEOPLE // 10), _measure_costs(PEOPLE)
    for what, seconds in many.items():
        detail = f"{Unit.MILLISECONDS.show(few[what])} with {PEOPLE // 10}"
        yield Figure(f"policy of {PEOPLE:,} people: {what}", Unit.MILLISECONDS, seconds, None, detail)


def _measure_costs(people: int) -> dict[str, float]:
    text = make_large_policy(people)
    policy = load_policy(text.encode(), REGISTRY)
    asked = Actor("U0", "person0"), REGISTRY.find("deploy"), Place("dev", "shop"), Risk.CHANGE
    return {
        "read it": _time_call(lambda: load_policy(text.encode(), REGISTRY)),
        "refuse it, with a misspelt key for each": _time_call(
            lambda: load_policy(text.replace("user:", "usr:").encode(), REGISTRY)
        ),
        "refuse a person": _time_call(lambda: policy.decide(*asked)),
    }


def _time_call(operation: Callable[[], object]) -> float:
    began = time.thread_time()
    with suppress(BadPolicy):
        operation()
    return time.thread_time() - began
