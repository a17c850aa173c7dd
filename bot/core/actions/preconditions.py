"""Check that the target of a write is still what its plan was made from."""

from typing import Final

from bot.core.cluster import Writer
from bot.core.errors import NotFound, Refused, Stale
from bot.core.json_values import Json, get_path, get_text
from bot.core.plan import Absent, ClusterWrite, Unchanged, fields_digest

# kubectl's own scale retries a conflict every second for five minutes; a chat is answered sooner.
CONFLICT_PAUSE: Final = 0.2
CONFLICT_TRIES: Final = 25


async def read_expected(writer: Writer, write: ClusterWrite) -> Json | None:
    """Read the target and check the plan's precondition. Raises `Stale` if it fails."""
    try:
        manifest = await writer.read(write.target)
    except NotFound:
        if isinstance(write.expects, Absent):
            return None
        raise Stale(f"{write.target} is gone.", hint="Nothing was changed.") from None
    match write.expects:
        case Absent():
            raise Refused(f"{write.target} exists already.", hint="Nothing was changed.")
        case Unchanged(uid, paths, digest):
            if get_path(manifest, "metadata.uid") != uid:
                raise Stale(f"{write.target} was deleted and made again meanwhile.", hint="Nothing was changed.")
            if fields_digest(manifest, paths) != digest:
                raise Stale(
                    f"{write.target} was changed by another user meanwhile.",
                    hint="Nothing was written. Run the command again to see an up-to-date preview.",
                )
    return manifest


def read_resource_version(manifest: Json | None) -> str:
    """Return the version that locks a write to this state of an object, "" where there is no object."""
    return get_text(manifest, "metadata.resourceVersion")
