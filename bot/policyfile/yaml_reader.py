"""A policy's file as plain values with the line of each.

Only `true`, `false`, `null` and integers are converted. Everything else, including `no`, stays text.
"""

import re
from collections.abc import Mapping
from typing import Final

from bot.core.config.files.yaml_values import BadYaml, Path, YamlDocument, YamlLimits, parse_documents
from bot.core.json_values import JsonValue
from bot.policyfile.problem import BadPolicy, PolicyProblem

__all__ = ["MAX_POLICY_SIZE", "Path", "YamlDocument", "read_policy_yaml"]

MAX_POLICY_SIZE: Final = 2 * 1024 * 1024
"""Bytes of a file."""
_LIMITS: Final = YamlLimits(size=MAX_POLICY_SIZE, depth=12, nodes=200_000)

_CONSTANTS: Final[Mapping[str, bool | None]] = {"true": True, "false": False, "null": None, "~": None, "": None}
_NUMBER: Final = re.compile(r"0|[1-9][0-9]{0,9}", re.ASCII)


def read_policy_yaml(raw: bytes) -> YamlDocument:
    """Read a file. Raises BadPolicy."""
    try:
        parsed = parse_documents(raw, _LIMITS, _parse_scalar)
        if (first := next(parsed, None)) is None:
            raise _build_error(0, "the file is empty")
        if second := next(parsed, None):
            raise _build_error(second.start, "a second document begins here; one file is one policy")
    except BadYaml as error:
        raise _build_error(error.line, error.message) from error
    return first


def _parse_scalar(text: str) -> JsonValue:
    if text in _CONSTANTS:
        return _CONSTANTS[text]
    return int(text) if _NUMBER.fullmatch(text) else text


def _build_error(line: int, message: str) -> BadPolicy:
    return BadPolicy([PolicyProblem(line, message)])
