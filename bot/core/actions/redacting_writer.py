"""A writer that hides secrets: answers of the API server to a write may quote the written object."""

from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace

from bot.core.cluster import Stamp, Writer, Written
from bot.core.errors import SteersmanError
from bot.core.json_values import Json
from bot.core.masking import secrets_in, without
from bot.core.plan import ClusterWrite, ObjectRef


class RedactingWriter:
    """A `Writer` in front of another, for one object: refusals and warnings come without the values of its secrets.

    They are known from the object as it was read, and from what is written.
    """

    def __init__(self, writer: Writer) -> None:
        self._writer = writer
        self._known: frozenset[str] = frozenset()

    @property
    def manager(self) -> str:
        return self._writer.manager

    async def read(self, target: ObjectRef) -> Json:
        manifest = await self._writer.read(target)
        self._known |= secrets_in(manifest)
        return manifest

    async def send(self, write: ClusterWrite, *, resource_version: str, stamp: Stamp | None, dry_run: bool) -> Written:
        try:
            written = await self._writer.send(write, resource_version=resource_version, stamp=stamp, dry_run=dry_run)
        except SteersmanError as error:
            known = await self._secrets(write)
            raise discreet(error, known) from None  # the cause would leak the secrets in a traceback
        if not written.warnings:
            return written
        known = await self._secrets(write)
        return replace(written, warnings=tuple(without(warning, known) for warning in written.warnings))

    async def _secrets(self, write: ClusterWrite) -> frozenset[str]:
        if write.target.subresource:  # a Scale has none of its parent's fields
            with suppress(SteersmanError):
                await self.read(replace(write.target, subresource=""))
        return self._known | secrets_in(write.body)


def discreet(error: SteersmanError, secrets: Collection[str]) -> SteersmanError:
    """Return the same error with these values redacted."""
    error.message, error.hint = without(error.message, secrets), without(error.hint, secrets)
    error.args = (error.message,)
    return error
