"""Generated hostile YAML: each text is read or refused in a sentence, quickly and in little memory."""

import os
import random
import re
import time
import tracemalloc
from collections.abc import Callable
from pathlib import Path

import pytest

from bot.core.errors import Refused
from bot.core.manifests.reader import read_manifests

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
SEED = Path(__file__).parents[2].joinpath("rigs/data/seed_application.yaml").read_text()
HEAD = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n"
MARKS = "{}[]:,-?&*!|>'\"%@`#<\n\t \\=$~\0\x7f\u2028\ufeff\ud800é🙂"
SENTENCE = re.compile(r".{1,300}\.")
Make = Callable[[random.Random], str]


def read_refusal(text: str) -> str:
    """What is said to a text; "" where it is read."""
    try:
        read_manifests(text)
    except Refused as error:
        return error.message
    return ""


def make_alias_bomb(some: random.Random) -> str:
    levels = [
        f"{chr(98 + n)}: &{chr(98 + n)} [{', '.join([f'*{chr(97 + n)}'] * 9)}]" for n in range(some.randint(1, 9))
    ]
    return "\n".join(["a: &a [x]", *levels])


def make_deep_nesting(some: random.Random) -> str:
    return HEAD + "  k: " + some.choice(["[", "{a: ", "- ", "? ", "[{a: "]) * some.randint(1, 40_000)


def make_many_lines(some: random.Random) -> str:
    line = some.choice(["  k{}: v\n", "  ? k{}\n", "  k{}: {{a: b}}\n", "  k{}.password: x\n", "--- # {}\n"])
    return HEAD + "".join(line.format(number) for number in range(some.randint(1, 20_000)))


def make_repeated_text(some: random.Random) -> str:
    piece = "".join(some.choices("ab=: ,;\"'\\-&name=value" + MARKS, k=some.randint(1, 12)))
    return HEAD + some.choice(["  f: ", "  f: |\n    ", "  f: '", '  f: "']) + piece * some.randint(1, 12_000)


def duplicate_line(some: random.Random) -> str:
    lines = SEED.splitlines()
    at = some.randrange(len(lines))
    return "\n".join([*lines[:at], lines[at], *lines[at:]])


def mutate_seed(some: random.Random) -> str:
    text = list(SEED)
    for _ in range(some.randint(1, 30)):
        text[some.randrange(len(text))] = some.choice(MARKS)
    return "".join(text)


def make_binary_text(some: random.Random) -> str:
    return some.randbytes(some.randint(1, 2_000)).decode("latin-1")


def make_long_number(some: random.Random) -> str:
    return (
        HEAD + f"  n: {some.choice(['', '-', '0x', '0b', '0', '.', '1e'])}{some.choice('019') * some.randint(1, 9_999)}"
    )


@pytest.mark.parametrize(
    "make",
    [
        make_alias_bomb,
        make_deep_nesting,
        make_many_lines,
        make_repeated_text,
        duplicate_line,
        mutate_seed,
        make_binary_text,
        make_long_number,
    ],
)
def test_hostile_yaml_is_read_or_refused_in_one_sentence(make: Make) -> None:
    slowest = most = 0.0
    for seed in range(12_500 if SOAK else 25):
        text = make(random.Random(seed))  # noqa: S311 - samples, no secrets
        measured = SOAK and seed % 100 == 0  # counting memory makes all of it slow
        if measured:
            tracemalloc.start()
        began = time.process_time()
        refusal_text = read_refusal(text)
        if measured:
            most = max(most, tracemalloc.get_traced_memory()[1])
            tracemalloc.stop()
        else:
            slowest = max(slowest, time.process_time() - began)
        assert not refusal_text or SENTENCE.fullmatch(refusal_text), refusal_text
    if SOAK:
        assert slowest < 0.2, f"{slowest:.3f} s"
        assert most < 64 * 1024 * 1024, f"{most:,.0f} bytes"
