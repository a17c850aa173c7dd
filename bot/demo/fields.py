"""Field errors (k8s.io/apimachinery/pkg/util/validation/field): collected first, then refused together."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from bot.demo.kinds import ServedKind
from bot.demo.status import Invalid, StatusCause


class FieldErrors:
    """The wrong fields of one object, each in the server's sentence."""

    def __init__(self) -> None:
        self.causes: list[StatusCause] = []

    def add(self, path: str, reason: str, message: str) -> None:
        self.causes.append(StatusCause(path, reason, message))

    def add_invalid(self, path: str, value: object, detail: str) -> None:
        self.add(path, "FieldValueInvalid", f"Invalid value: {format_value(value)}: {detail}")

    def add_required(self, path: str, detail: str = "") -> None:
        self.add(path, "FieldValueRequired", "Required value" + (f": {detail}" if detail else ""))

    def add_duplicate(self, path: str, value: object) -> None:
        self.add(path, "FieldValueDuplicate", f"Duplicate value: {format_value(value)}")

    def add_forbidden(self, path: str, detail: str) -> None:
        self.add(path, "FieldValueForbidden", f"Forbidden: {detail}")

    def add_not_found(self, path: str, value: object) -> None:
        self.add(path, "FieldValueNotFound", f"Not found: {format_value(value)}")

    def add_unsupported(self, path: str, value: object, supported: Sequence[str]) -> None:
        supported_text = ", ".join(f'"{choice}"' for choice in supported)
        self.add(
            path,
            "FieldValueNotSupported",
            f"Unsupported value: {format_value(value)}: supported values: {supported_text}",
        )

    @property
    def text(self) -> str:
        messages = [f"{cause.field}: {cause.message}" if cause.field else cause.message for cause in self.causes]
        return messages[0] if len(messages) == 1 else "[" + ", ".join(messages) + "]"

    def raise_if_any(self, kind: ServedKind, name: str) -> None:
        """Raise Invalid when there is any problem."""
        if self.causes:
            qualified = f"{kind.kind}.{kind.group}" if kind.group else kind.kind
            raise Invalid(
                f'{qualified} "{name}" is invalid: {self.text}',
                resource=kind.resource,
                kind=kind.kind,
                name=name,
                causes=self.causes,
            )


def format_value(value: object) -> str:
    """Write a value as Go's field errors do: strings quoted, numbers bare, structures as JSON."""
    return "null" if value is None else msgspec.json.encode(value).decode()
