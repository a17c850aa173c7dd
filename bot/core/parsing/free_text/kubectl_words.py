"""Lines of kubectl in the words of the commands: `k set image deploy/web web=web:v2` → `deploy deploy/web web:v2`."""

import re
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Final

from bot.core.args import KIND_WORDS
from bot.core.parsing.object_args import POD_WORDS
from bot.core.text.tokenizer import Token

KUBECTL_NAMES: Final = frozenset({"kubectl", "k", "kctl", "oc", "kubecolor"})

_UNSUPPORTED: Final[Mapping[str, tuple[str, str, str]]] = {
    "exec": ("I do not open a shell in a pod.", "The log and the events of an app often tell enough.", "logs"),
    "attach": ("I attach to no container.", "Its log shows what it writes.", "logs"),
    "port-forward": ("I forward no ports.", "A Service shows by which address an app is reached.", "get services"),
    "proxy": ("I forward no ports.", "A Service shows by which address an app is reached.", "get services"),
    "cp": ("I copy no files from or to a pod.", "Its log shows what it writes.", "logs"),
    "debug": ("I start no debug containers.", "`why` looks for the cause of a failure.", "why"),
    "patch": ("I do not take patches.", "Use `scale`, `deploy` or `env set`, or send YAML with `apply`.", "help apply"),
    "ssh": ("I do not open shells.", "`nodes` shows the state of the nodes.", "nodes"),
}
"""What will never be served from a chat: why, what is nearest, and its line."""


def find_unsupported_command(words: Sequence[Token]) -> tuple[str, str, str] | None:
    """For `exec` and its like: why it is not served, what is nearest, and the command for that."""
    tokens = strip_kubectl(words)
    return _UNSUPPORTED.get(tokens[0].text.lower()) if tokens and not tokens[0].quoted else None


def strip_kubectl(words: Sequence[Token]) -> tuple[Token, ...]:
    """The words without `kubectl` before them."""
    return tuple(words[1:] if words and not words[0].quoted and words[0].text.lower() in KUBECTL_NAMES else words)


def translate_kubectl(words: Sequence[Token]) -> tuple[Token, ...]:
    """Put kubectl's own commands into the words of ours; all other lines stay as they are."""
    tokens = _move_verb_first(strip_kubectl(words))
    match [word.text.lower() for word in tokens]:
        case ["get", kind, *_] if kind in POD_WORDS and _is_plain_list(options := _translate_wide(tokens[2:])):
            return (Token("pods"), *options)
        case ["get", kind, "grep", _] if kind in POD_WORDS:
            return (Token("pods"), tokens[3])
        case ["get", "events" | "ev" | "event", *_] if _is_plain_list(tokens[2:]):
            return (Token("events"), *tokens[2:])
        case ["get", target, *options] if "/" in target and not options:
            return (Token("show"), *tokens[1:])
        case ["get", target, *_] if "/" in target:
            return (tokens[0], *map(Token, target.split("/", 1)), *tokens[2:])
        case ["top", "po" | "pod", *_]:
            return (Token("top"), Token("pods"), *tokens[2:])
        case ["top", "no" | "node", *_]:
            return (Token("top"), Token("nodes"), *tokens[2:])
        case ["cordon" | "drain" | "uncordon", "node", _, *_]:
            return (tokens[0], *tokens[2:])
        case ["cordon" | "drain" | "uncordon", node, *_] if node.startswith("node/"):
            return (tokens[0], Token(node.removeprefix("node/")), *tokens[2:])
        case ["logs", *_]:
            return _translate_logs(tokens)
        case ["scale", *_]:
            return _translate_scale(tokens)
        case ["set", "image", *_]:
            return _translate_set_image(tokens[2:])
        case ["set", "env", *_]:
            return _translate_set_env(_join_kind_and_name(tokens[2:]))
        case ["set", "resources", *_]:
            return (Token("resources"), *_join_kind_and_name(tokens[2:]))
        case ["auth", "can-i", *_]:
            return (Token("can"), *tokens[2:])
        case _:
            return tokens


_STEPS: Final = frozenset({"by", "more", "fewer", "less"})
_REMOVAL: Final = re.compile(r"\w[\w.]*-")
_WIDE: Final = re.compile("(-o|--output)[=\0]?wide")
_FILTER: Final = re.compile("-l|--selector|-o|--output|--field-selector")


def _move_verb_first(words: Sequence[Token]) -> tuple[Token, ...]:
    """`kubectl -n shop get pods` as `get pods -n shop`."""
    before = []
    rest = list(words)
    while len(rest) > 1 and rest[0].text.startswith("-") and not rest[0].quoted:
        size = 1 if "=" in rest[0].text or rest[0].text == "--dry-run" else 2
        before += rest[:size]
        del rest[:size]
    return (*rest, *before)


def _translate_logs(words: Sequence[Token]) -> tuple[Token, ...]:
    """The newest lines are shown once, also with `-f`; `-l app=web` names an app."""
    tokens = [word for word in words if word.text not in ("-f", "--follow", "--follow=true", "-l")]
    tokens = [Token(word.text.removeprefix("--selector=").removeprefix("app="), word.quoted) for word in tokens]
    return (tokens[0], *_join_kind_and_name(tokens[1:]))


def _is_plain_list(options: Sequence[Token]) -> bool:
    """Whether `get` is asked for a whole list: no name, no selector, no other output."""
    return not options or (
        options[0].text.startswith("-") and not any(map(_FILTER.match, (option.text for option in options)))
    )


def _translate_wide(words: Sequence[Token]) -> tuple[Token, ...]:
    """Write `-o wide` as our `--wide`."""
    joined = "\0".join(word.text for word in words)
    return tuple(map(Token, _WIDE.sub("--wide", joined).split("\0"))) if words else ()


def _join_kind_and_name(words: Sequence[Token]) -> tuple[Token, ...]:
    """`deployment web` as `deployment/web`."""
    if len(words) > 1 and words[0].text.lower() in KIND_WORDS:
        return (Token(f"{words[0].text}/{words[1].text}"), *words[2:])
    return tuple(words)


def _translate_scale(words: Sequence[Token]) -> tuple[Token, ...]:
    """`scale --replicas=4 deployment web` is `scale deploy/web 4`; `+2`, `by 2` and `2 more` are `2 --more`."""
    tokens, options = _split_at_options(words[1:], "--replicas")
    for at, (word, count) in enumerate(pairwise(tokens)):
        if word.text.lower() == "from" and count.text.isdecimal():
            tokens, options = [*tokens[:at], *tokens[at + 2 :]], [Token("--current"), count, *options]
            break
    texts = [word.text.lower() for word in tokens]
    plain = [
        Token(word.text.removeprefix("+"))
        for word, after in zip(tokens, (*texts[1:], ""), strict=False)
        if word.text.lower() not in _STEPS and not (word.text.lower() == "to" and after.isdecimal())
    ]
    numbers = [word for word in plain if word.text.isdecimal()]
    fewer = "fewer" in texts or "less" in texts or ("by" in texts and "down" in texts)
    more = "by" in texts or "more" in texts or any(text.startswith("+") for text in texts)
    step = (Token("--fewer"),) if fewer else (Token("--more"),) if more else ()
    return (words[0], *_join_kind_and_name([word for word in plain if word not in numbers]), *numbers, *step, *options)


def _split_at_options(words: Sequence[Token], option: str) -> tuple[list[Token], list[Token]]:
    """Split a line at its options. The value of this one option counts as a plain word."""
    tokens: list[Token] = []
    rest = list(words)
    while rest and (rest[0].text.startswith(option) or rest[0].quoted or not rest[0].text.startswith("-")):
        word = rest.pop(0)
        if word.text != option:
            tokens.append(Token(word.text.removeprefix(f"{option}="), word.quoted))
    at = next((at for at, word in enumerate(rest) if word.text.startswith(option) and not word.quoted), len(rest))
    size = 2 if rest[at : at + 1] == [Token(option)] else 1
    tokens += [Token(word.text.removeprefix(f"{option}=")) for word in rest[at : at + size] if word.text != option]
    return tokens, rest[:at] + rest[at + size :]


def _translate_set_env(words: Sequence[Token]) -> tuple[Token, ...]:
    """Translate the words after `set env`, where `A-` removes a variable."""
    removed = [word for word in words if _REMOVAL.fullmatch(word.text)]
    if not removed or any("=" in word.text and not word.text.startswith("-") for word in words):
        return (Token("env"), Token("set"), *words)
    names = (Token(word.text[:-1], quoted=True) if word in removed else word for word in words)
    return (Token("env"), Token("unset"), *names)


def _translate_set_image(words: Sequence[Token]) -> tuple[Token, ...]:
    """`set image deploy/web web=web:v2`; `*=` means every container, which `deploy` finds itself."""
    target, *rest = _join_kind_and_name(words) or (Token(""),)
    if not rest or "=" not in rest[0].text:
        return (Token("deploy"), target, *rest)
    container, _, image = rest[0].text.partition("=")
    container_option = () if container == "*" else (Token("--container"), Token(container))
    return (Token("deploy"), target, Token(image), *container_option, *rest[1:])
