"""The policy of a large company: it is read, and what is said about it stays short."""

import pytest
from rigs.samples.large_policy import make_large_policy

import commands
from bot.core.command import CommandRegistry
from bot.core.people import Actor
from bot.core.plan import Place, Risk
from bot.policyfile.load import load_policy
from bot.policyfile.problem import BadPolicy

REGISTRY = CommandRegistry.of(commands)


def test_a_refusal_names_a_few_of_five_thousand_people_who_may() -> None:
    policy = load_policy(make_large_policy(5_000).encode(), REGISTRY)

    denied = policy.decide(Actor("U0", "person0"), REGISTRY.find("deploy"), Place("dev", "shop"), Risk.CHANGE)

    assert denied.hint.endswith("ask @person1, @person2, @person3, @person4, @person5 or 4994 more.")


def test_mistake_repeated_for_every_user_lists_the_first_and_counts_the_rest() -> None:
    with pytest.raises(BadPolicy) as refused:
        load_policy(make_large_policy(300).replace("user:", "usr:").encode(), REGISTRY)

    lines = refused.value.message.splitlines()
    assert "Did you mean `user`?" in lines[2]
    assert lines[21:] == ["  and 580 more"]


def test_the_check_of_names_says_when_it_stops_early() -> None:
    with pytest.raises(BadPolicy) as refused:
        load_policy(make_large_policy(300).replace(", U", ", W").encode(), REGISTRY)

    assert "the check stopped after 100 problems; there are more" in refused.value.message
    assert "there is no person `W20`" in refused.value.message
