"""Kubernetes quantities (``500m``, ``1.5Gi``): their value and the one way the server writes them back."""

from __future__ import annotations

import re
from fractions import Fraction
from functools import cache

_BINARY = {"Ki": 2**10, "Mi": 2**20, "Gi": 2**30, "Ti": 2**40, "Pi": 2**50, "Ei": 2**60}
_DECIMAL = {
    "n": Fraction(1, 10**9),
    "u": Fraction(1, 10**6),
    "m": Fraction(1, 1000),
    "": Fraction(1),
    "k": Fraction(10**3),
    "M": Fraction(10**6),
    "G": Fraction(10**9),
    "T": Fraction(10**12),
    "P": Fraction(10**15),
    "E": Fraction(10**18),
}
_FORM = re.compile(r"([+-]?(?:\d+\.?\d*|\.\d+))(Ki|Mi|Gi|Ti|Pi|Ei|[numkMGTPE]|[eE][+-]?\d+)?")


@cache
def parse_quantity(text: str) -> Fraction:
    """Return the exact value in the unit itself (cores, bytes); raises ValueError."""
    matched = _FORM.fullmatch(text)
    if matched is None:
        raise ValueError(f"not a quantity: {text!r}")
    number, suffix = Fraction(matched[1]), matched[2] or ""
    if suffix in _BINARY:
        return number * _BINARY[suffix]
    if suffix in _DECIMAL:
        return number * _DECIMAL[suffix]
    return number * Fraction(10) ** int(suffix[1:])


@cache
def canonicalize_quantity(text: str) -> str:
    """Return the quantity with the largest suffix that needs no fraction, as resource.Quantity's String() does.

    The family of suffixes (binary, decimal, exponent) stays. Raises ValueError.
    """
    value = parse_quantity(text)
    if re.search(r"[eE][+-]?\d+$", text):
        return text
    if text.endswith("i") and value.denominator == 1:
        units = [*reversed(_BINARY.items()), ("", 1)]
        return next(f"{int(value / unit)}{suffix}" for suffix, unit in units if (value / unit).denominator == 1)
    if value == 0:
        return "0"
    for suffix, scale in reversed(_DECIMAL.items()):
        if (value / scale).denominator == 1:
            return f"{int(value / scale)}{suffix}"
    return f"{-(-value * 10**9 // 1)}n"  # finer than a billionth is rounded up


def format_bytes(thousandths: int) -> str:
    """Return an amount of bytes in binary units, or in thousandths if it is no whole number.

    resource.Quantity.CanonicalizeBytes for BinarySI.
    """
    whole_bytes, rest = divmod(thousandths, 1000)
    if rest or whole_bytes < 1024:
        return canonicalize_quantity(f"{thousandths}m")
    return canonicalize_quantity(f"{whole_bytes // 1024}Ki") if whole_bytes % 1024 == 0 else str(whole_bytes)
