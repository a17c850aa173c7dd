"""Detect whether a write was applied, from the action id that it left on the object."""

from bot.core.cluster import WriteIds
from bot.core.errors import Stale
from bot.core.json_values import Json, get_path
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.plan import ClusterWrite, ObjectRef, PatchType, Verb


class Overtaken(Stale):
    """The object was written again after the writing process died, so the first write's outcome is unknown."""

    def __init__(self, target: ObjectRef) -> None:
        super().__init__(
            f"{target} was changed again before I could see whether this had been written.",
            hint="I was restarted in the middle. `status` shows the current state; run it again if it is still wanted.",
        )


def is_applied(write: ClusterWrite, manifest: Json | None, write_ids: WriteIds) -> bool:
    """Return whether a write was applied: by its action id or, if it cannot carry one, by the object's state."""
    if write.verb is Verb.DELETE:
        return manifest is None or get_path(manifest, "metadata.deletionTimestamp") is not None  # it ends by itself
    if write.target.subresource == "scale" and write.patch_type is PatchType.MERGE:
        return get_path(manifest, "spec.replicas") == get_path(write.body, "spec.replicas")
    return read_last_action_id(manifest) == write_ids.action


def read_last_action_id(manifest: Json | None) -> str:
    """The id of the action of ours that wrote to an object last; "" for none."""
    return str(get_path(manifest, f'metadata.annotations."{ACTION_ANNOTATION}"') or "")


def carries_action_id(write: ClusterWrite) -> bool:
    """Return whether this write puts its action id on the object, so that a missing id means it was not applied."""
    return not write.target.subresource and write.verb not in (Verb.DELETE, Verb.EVICT)
