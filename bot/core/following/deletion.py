"""What a deleted object still waits for: pods that use it, its own containers, or finalizers."""

from datetime import timedelta
from typing import Final

from bot.core.cluster import Reader
from bot.core.diagnosis.blocked_drain import truncate_list
from bot.core.following.progress import ObjectState
from bot.core.json_values import Json, get_int, get_strings, get_text
from bot.core.objects.claims import list_blocking_pods
from bot.core.objects.lookup import PermittedReads
from bot.core.plan import ObjectRef
from bot.core.text.durations import format_rounded_duration

_IN_USE: Final = "kubernetes.io/pvc-protection"
_PATIENCE: Final = timedelta(seconds=10)
# Kubernetes removes its own finalizers without help, but a cloud takes a while to remove a load balancer.
_PATIENCE_WITH_KUBERNETES: Final = timedelta(minutes=2)


async def assess_deletion(reader: Reader, ref: ObjectRef, manifest: Json, elapsed: timedelta) -> ObjectState:
    """Return the state of an object that still exists so long after its deletion."""
    pending = f"{ref} is not deleted yet"
    finalizers = get_strings(manifest, "metadata.finalizers")
    if _IN_USE in finalizers:
        pods = await PermittedReads().get(list_blocking_pods(reader, ref.namespace, ref.name), {})
        if pods:
            reason = f"it is deleted as soon as no pod uses it. It waits for {', '.join(truncate_list(list(pods)))}"
            return ObjectState(
                f"{pending}: {reason}", stuck=not all(pods.values()) or elapsed >= _PATIENCE_WITH_KUBERNETES
            )
    if grace := timedelta(seconds=get_int(manifest, "metadata.deletionGracePeriodSeconds")):
        if elapsed < grace + _PATIENCE:
            return ObjectState(f"{pending}: its containers have up to {format_rounded_duration(grace)} to stop")
        node = get_text(manifest, "spec.nodeName")
        return ObjectState(f"{pending}: node {node} has not confirmed that its containers stopped", stuck=True)
    if not finalizers:
        return ObjectState(pending)
    builtin = all(name.partition("/")[0].endswith("kubernetes.io") for name in finalizers)
    names = ", ".join(f"`{name}`" for name in finalizers)
    reason = f"it waits until a controller removes the {'finalizer' if len(finalizers) == 1 else 'finalizers'} {names}"
    return ObjectState(f"{pending}: {reason}", stuck=elapsed >= (_PATIENCE_WITH_KUBERNETES if builtin else _PATIENCE))
