"""Find the keys of a Secret without reading its values."""

import asyncio
from dataclasses import dataclass
from typing import Final

from bot.core.cluster import Reader, ServedKind
from bot.core.command import Context
from bot.core.errors import Choice, Refused
from bot.core.json_values import Json, get_mapping
from bot.core.listing import column, visible_columns
from bot.core.people import Impersonated
from bot.core.plan import ObjectRef, Place
from bot.core.rights import is_secret_command

SECRETS: Final = ServedKind("v1", "Secret", "secrets", "secret", (), True, ("get",))


@dataclass(frozen=True, slots=True)
class SecretKeys:
    """A Secret as `get_masked_secret` returns it, with its type and number of keys from the server's table."""

    manifest: Json
    type: str
    count: int

    @property
    def keys(self) -> Json:
        """The keys that managedFields name, each with its managers."""
        return get_mapping(self.manifest, "data")

    def may_have(self, key: str) -> bool:
        """Tell whether the key is there, or may be one of those that managedFields do not name."""
        return key in self.keys or self.count != len(self.keys)


async def read_secret_keys(reader: Reader, ref: ObjectRef) -> SecretKeys:
    """Return what is known of a Secret. Raises NotFound."""
    manifest, table = await asyncio.gather(
        reader.objects.get_masked_secret(ref), reader.objects.fetch_table(SECRETS, ref.namespace, name=ref.name)
    )
    columns, [row] = visible_columns(table, wide=False)
    return SecretKeys(manifest, column(columns, row, "Type"), int(column(columns, row, "Data") or 0))


async def read_for_display(ctx: Context, ref: ObjectRef) -> Json:
    """Return a whole object for `show` and `get`.

    Raises Refused for a Secret where the person's right on it is meant for `secret`: RBAC has none for metadata only.
    """
    if (ref.api_version, ref.kind) == ("v1", "Secret") and isinstance(ctx.identity, Impersonated):
        anywhere = Place(ref.cluster, "")
        if any(
            is_secret_command(command) and ctx.permissions.permission_for(command, anywhere).allowed
            for command in ctx.registry
        ):
            line = f"secret keys {ref.name} --cluster {ref.cluster} -n {ref.namespace}"
            raise Refused("I do not read the values of Secrets.", choices=[Choice("List its keys", line)])
    return await ctx.reader.objects.get(ref)
