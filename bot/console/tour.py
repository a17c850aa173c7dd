"""The guided tour: steps that Enter alone completes. Anything else that is typed runs instead; the tour waits."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class TourStep:
    """One step: why, and the line that Enter runs. `by` is who speaks it."""

    explanation: str
    line: str
    by: str = "alice"


_BREAK_NODES_LINE = "/k8s config set demo-faults nodes="
"""This setting of the demo's clusters names the nodes that are broken."""

TOUR = (
    TourStep("What runs here?", "/k8s"),
    TourStep("Ship a version. You see the exact change first, as the API server says it.", "/k8s deploy myapp v2"),
    TourStep("One app, on one card.", "/k8s myapp"),
    TourStep("Break it: this image cannot be pulled.", "/k8s deploy myapp v-bad"),
    TourStep("Take it back, to the last version that worked.", "click Undo"),
    TourStep("What happened, by revision.", "/k8s rollout history myapp"),
    TourStep("How is it, all in all? `digest daily 9:00` posts this to a channel every morning.", "/k8s digest"),
    TourStep("Change a setting: what reads it restarts with it.", "/k8s config set myapp feature.beta-api=true"),
    TourStep("Hear of what breaks: one message for one problem.", "/k8s alerts here -A"),
    TourStep(
        "Take a node away. Its alert comes by itself, in about 20 seconds.",
        f"{_BREAK_NODES_LINE}dev-worker-1 in kube-system",
    ),
    TourStep(
        "Bring the node back. The same message then says that it is resolved.", f"{_BREAK_NODES_LINE} in kube-system"
    ),
    TourStep("Now production. There alice's changes wait for an SRE.", "/k8s deploy myapp v2 to prod"),
    TourStep("alice cannot approve her own request.", "click Approve"),
    TourStep("bob is an SRE, so he can. What he sees is what runs, or nothing runs.", "click Approve", by="bob"),
    TourStep("Who did that, and who agreed?", "/k8s why myapp in prod"),
    TourStep("Who runs what, where?", "/k8s versions myapp", by="bob"),
)
TOUR_END = "The tour ends here. Try `help`, `logs myapp`, `scale myapp 5`, `deploy myapp v-crash`, or `quit`."
