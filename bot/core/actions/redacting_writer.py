"""A writer that hides secrets: answers of the API server to a write may quote the written object."""

from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace

from bot.core.cluster import WriteIds, Writer, WriteResult
from bot.core.errors import SteersmanError
from bot.core.json_values import Json
from bot.core.masking import collect_secrets, remove_secrets
from bot.core.plan import ClusterWrite, ObjectRef


class RedactingWriter:
    """A `Writer` in front of another, for one object: refusals and warnings come without the values of its secrets.

    They are known from the object as it was read, and from what is written.
    """

    def __init__(self, writer: Writer) -> None:
        self._writer = writer
        self._known_secrets: frozenset[str] = frozenset()

    @property
    def manager(self) -> str:
        return self._writer.manager

    async def read(self, target: ObjectRef) -> Json:
        manifest = await self._writer.read(target)
        self._known_secrets |= collect_secrets(manifest)
        return manifest

    async def send(
        self, write: ClusterWrite, *, resource_version: str, write_ids: WriteIds | None, dry_run: bool
    ) -> WriteResult:
        try:
            result = await self._writer.send(
                write, resource_version=resource_version, write_ids=write_ids, dry_run=dry_run
            )
        except SteersmanError as error:
            secrets = await self._collect_secrets(write)
            raise redact_error(error, secrets) from None  # the cause would leak the secrets in a traceback
        if not result.warnings:
            return result
        secrets = await self._collect_secrets(write)
        return replace(result, warnings=tuple(remove_secrets(warning, secrets) for warning in result.warnings))

    async def _collect_secrets(self, write: ClusterWrite) -> frozenset[str]:
        if write.target.subresource:  # a Scale has none of its parent's fields
            with suppress(SteersmanError):
                await self.read(replace(write.target, subresource=""))
        return self._known_secrets | collect_secrets(write.body)


def redact_error(error: SteersmanError, secrets: Collection[str]) -> SteersmanError:
    """Return the same error with these values redacted."""
    error.message, error.hint = remove_secrets(error.message, secrets), remove_secrets(error.hint, secrets)
    error.args = (error.message,)
    return error
