"""The one decoder of pods, in its full and its compact form."""

from dataclasses import replace

import msgspec

from bot.kube.pods import RawPod, decode_pod

LONG_MESSAGE = "no node\n" + "is free " * 100
MANIFEST = {
    "metadata": {
        "name": "web-5d9-x",
        "namespace": "shop",
        "labels": {"pod-template-hash": "5d9"},
        "ownerReferences": [{"kind": "ReplicaSet", "name": "web-5d9", "controller": True}],
    },
    "spec": {
        "containers": [{"name": "web", "image": "registry.example/web:v1"}],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "web-data"}}, {"name": "tmp"}],
    },
    "status": {
        "phase": "Pending",
        "conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": LONG_MESSAGE}],
    },
}


def decode_manifest(*, compact):
    return decode_pod(msgspec.json.decode(msgspec.json.encode(MANIFEST), type=RawPod), compact=compact)


def test_a_pod_names_its_controller_its_deployment_and_its_claims():
    pod = decode_manifest(compact=False)

    assert (pod.owner, pod.app_kind, pod.app, pod.claims) == ("web-5d9", "Deployment", "web", ("web-data",))


def test_a_compact_pod_differs_only_in_the_length_of_its_messages():
    full, compact = decode_manifest(compact=False), decode_manifest(compact=True)

    assert (full.labels, full.unschedulable) == ({"pod-template-hash": "5d9"}, LONG_MESSAGE)
    assert compact == replace(full, unschedulable=f"{LONG_MESSAGE.replace(chr(10), ' ')[:299]}…")


def test_compact_pods_share_their_common_strings():
    first, second = decode_manifest(compact=True), decode_manifest(compact=True)

    assert first.containers[0].image is second.containers[0].image
    assert first.unschedulable is second.unschedulable
