"""Keep the names that command files of earlier releases use. `former_names.txt` lists each with its present name."""

import sys
from collections import defaultdict
from collections.abc import Callable, Mapping
from functools import cache, wraps
from importlib import import_module, resources
from pkgutil import resolve_name
from types import ModuleType


@cache
def install_former_names() -> None:
    """Make each former module, name, member and keyword of the list an alias of the present one."""
    keywords: defaultdict[str, dict[str, str]] = defaultdict(dict)
    names: dict[str, str] = {}
    for line in resources.files("bot").joinpath("former_names.txt").read_text(encoding="utf-8").splitlines():
        match line.split():
            case ["name", former, present]:
                names[former] = present
            case ["member", owner, former, present]:
                _alias_member(resolve_name(owner), former, present)
            case ["keyword", function, former, present]:
                keywords[function][former] = present
    for function, renamed in keywords.items():
        module_name, _, path = function.partition(":")
        owner_path, _, name = path.rpartition(".")
        owner = resolve_name(f"{module_name}:{owner_path}")
        setattr(owner, name, _accept_keywords(getattr(owner, name), renamed))
    for former, present in names.items():
        module_name, _, name = former.partition(":")
        setattr(_find_or_create_module(module_name), name, resolve_name(present))


def _alias_member(owner: type, former: str, present: str) -> None:
    class Alias:
        def __get__(self, instance: object, kind: type) -> object:
            return getattr(kind if instance is None else instance, present)

    setattr(owner, former, Alias())


def _accept_keywords(function: Callable[..., object], renamed: Mapping[str, str]) -> Callable[..., object]:
    @wraps(function)
    def call(*arguments: object, **keywords: object) -> object:
        # The former keyword wins, since `dataclasses.replace` passes the present one too.
        for former in renamed.keys() & keywords.keys():
            keywords[renamed[former]] = keywords.pop(former)
        return function(*arguments, **keywords)

    return call


def _find_or_create_module(name: str) -> ModuleType:
    try:
        return import_module(name)
    except ModuleNotFoundError:
        package, _, last_part = name.rpartition(".")
        module = sys.modules[name] = ModuleType(name)
        setattr(_find_or_create_module(package), last_part, module)
        return module
