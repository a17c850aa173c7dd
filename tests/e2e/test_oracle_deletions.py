"""`delete` against kubectl, on the embedded and the real cluster: what goes with an object, and when it is gone."""

from dataclasses import replace

import pytest
from rigs.bots.whole_bot import make_config_map
from rigs.clusters.both_clusters import serve_cluster
from rigs.clusters.real import eventually
from rigs.oracle.kubectl import needs_kubectl

from bot.core.json_values import get_path
from bot.demo.policy import build_demo_policy

pytestmark = needs_kubectl

CLAIMS, MERGE = "persistentvolumeclaims", "application/merge-patch+json"
CONTAINERS = [{"name": "db", "image": "db:v1"}]


@pytest.fixture(params=("embedded", pytest.param("real", marks=pytest.mark.real)))
async def served(request, tmp_path):
    async with serve_cluster(request.param, tmp_path, replace(build_demo_policy(), gates=())) as made:
        yield made


async def list_names(served, resource, namespace):
    return sorted(manifest["metadata"]["name"] for manifest in await served.api.list(resource, namespace))


async def wait_for_names(served, resource, namespace, names):
    async def has_expected_names():
        return await list_names(served, resource, namespace) == names

    await eventually(has_expected_names, within=60)


async def wait_for_phases(served, namespace, phases):
    async def reached():
        return [get_path(pod, "status.phase") for pod in await served.api.list("pods", namespace)] == phases

    await eventually(reached, within=60)


async def wait_for_text(answer, words):
    async def has_expected_words():
        return words in answer.text

    await eventually(has_expected_words, within=60)


async def create_database(served, when_deleted, reclaim="Delete"):
    """Return a new namespace in which the StatefulSet `db` runs two pods, each with a claim."""
    namespace, labels = await served.namespace(), {"app": "db"}
    storage = {"metadata": {"name": namespace}, "provisioner": "ebs.csi.aws.com", "reclaimPolicy": reclaim}
    await served.api.create({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", **storage})
    size = {"requests": {"storage": "1Gi"}}
    claim = {"storageClassName": namespace, "accessModes": ["ReadWriteOnce"], "resources": size}
    spec = {
        "replicas": 2,
        "serviceName": "db",
        "selector": {"matchLabels": labels},
        "persistentVolumeClaimRetentionPolicy": {"whenDeleted": when_deleted},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": CONTAINERS}},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
    }
    metadata = {"name": "db", "namespace": namespace}
    await served.api.create({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata, "spec": spec})
    await wait_for_phases(served, namespace, ["Running"] * 2)
    return namespace


async def create_job(served, image, **spec):
    namespace = await served.namespace()
    template = {"spec": {"restartPolicy": "Never", "containers": [{"name": "x", "image": image}]}}
    job = {"metadata": {"name": "once", "namespace": namespace}, "spec": {"template": template, **spec}}
    await served.api.create({"apiVersion": "batch/v1", "kind": "Job", **job})
    return namespace


@pytest.mark.parametrize(
    ("reclaim", "data"), [("Delete", "The data on the volumes is deleted too."), ("Retain", "The data stays")]
)
async def test_a_statefulset_that_takes_its_claims_names_them_and_asks_without_any_gate(served, reclaim, data):
    bot_namespace, kubectl_namespace = [await create_database(served, "Delete", reclaim) for _ in range(2)]

    asked = await served.bot.says(f"delete sts db -n {bot_namespace}")

    assert f"Its volume claims are deleted with it: data-db-0, data-db-1. {data}" in asked.text
    assert await list_names(served, "statefulsets.apps", bot_namespace) == ["db"]
    assert (await served.bot.clicks("Confirm")).reply.headline == "statefulset/db is deleted."
    await served.kubectl.run(f"delete sts db -n {kubectl_namespace}")
    for namespace in (bot_namespace, kubectl_namespace):
        await wait_for_names(served, CLAIMS, namespace, [])


async def test_a_statefulset_that_keeps_its_claims_says_so(served):
    namespace = await create_database(served, "Retain")

    answer = await served.bot.says(f"delete sts/db -n {namespace}")

    assert "These volume claims stay, with their data: data-db-0, data-db-1." in answer.text
    await wait_for_names(served, "pods", namespace, [])
    assert await list_names(served, CLAIMS, namespace) == ["data-db-0", "data-db-1"]


async def test_a_claim_in_use_is_not_called_deleted_until_its_pod_is_gone(served):
    namespace = await create_database(served, "Retain")

    answer = await served.bot.says(f"delete pvc data-db-1 -n {namespace}")

    assert answer.text.startswith("[warn]")
    assert "is not deleted yet: it is deleted as soon as no pod uses it. It waits for db-1." in answer.text
    await served.kubectl.run(f"scale sts/db --replicas=1 -n {namespace}")
    await wait_for_text(answer, "persistentvolumeclaim/data-db-1 is deleted.")
    assert await list_names(served, CLAIMS, namespace) == ["data-db-0"]


async def test_a_finalizer_is_named_and_the_deletion_ends_when_it_is_removed(served):
    namespace = await served.namespace()
    held = make_config_map("held", namespace, A="1")
    held["metadata"]["finalizers"] = ["example.com/hold"]
    await served.api.create(held)

    answer = await served.bot.says(f"delete cm held -n {namespace}", settle=False)
    await wait_for_text(
        answer, "is not deleted yet: it waits until a controller removes the finalizer `example.com/hold`"
    )
    again = await served.bot.says(f"delete cm held -n {namespace}")

    assert "[good]" not in answer.all_text
    assert "example.com/hold" in again.text
    assert "Its deletion was requested before." in again.text
    await served.api.patch("configmaps", namespace, "held", {"metadata": {"finalizers": None}}, MERGE)
    await wait_for_text(answer, "configmap/held is deleted.")


async def test_a_pod_is_deleted_when_it_is_gone_even_if_another_takes_its_name(served):
    namespace = await create_database(served, "Delete")
    before = await served.api.get("pods", namespace, "db-1")

    answer = await served.bot.says(f"delete pod db-1 -n {namespace}")

    assert answer.reply.headline == "pod/db-1 is deleted."
    assert "claims" not in answer.text
    assert before["metadata"]["uid"] not in [pod["metadata"]["uid"] for pod in await served.api.list("pods", namespace)]


async def test_pod_of_a_finished_job_is_not_reported_as_replaced(served):
    namespace = await create_job(served, "report:v1")
    await served.kubectl.run(f"wait --for=condition=complete job/once --timeout=60s -n {namespace}")
    [pod] = await list_names(served, "pods", namespace)

    answer = await served.bot.says(f"delete pod/{pod} -n {namespace}")

    assert "It has ended already: deleting it starts no pod." in answer.text
    assert await list_names(served, "pods", namespace) == []


@pytest.mark.parametrize(("retries", "says"), [(0, "has no retry left: the Job fails"), (1, "starts a new pod")])
async def test_the_pod_of_an_unfinished_job_counts_as_a_failure(served, retries, says):
    namespace = await create_job(served, "report:bad", backoffLimit=retries)
    await wait_for_phases(served, namespace, ["Pending"])
    [pod] = await list_names(served, "pods", namespace)

    answer = await served.bot.says(f"delete pod/{pod} -n {namespace}")

    assert says in answer.text

    async def happened():
        job, pods = await served.api.get("jobs.batch", namespace, "once"), await list_names(served, "pods", namespace)
        return bool(pods) if retries else get_path(job, "status.conditions[type=Failed]") is not None

    await eventually(happened, within=60)


async def test_owned_objects_are_named_unless_they_have_another_owner(served):
    namespace = await served.namespace()

    async def create(name, *owners):
        manifest = make_config_map(name, namespace)
        references = [{"apiVersion": "v1", "kind": "ConfigMap", **owner} for owner in owners]
        manifest["metadata"]["ownerReferences"] = references
        return {"name": name, "uid": (await served.api.create(manifest))["metadata"]["uid"]}

    parent, other = await create("parent"), await create("other")
    await create("grandchild", await create("child", parent))
    await create("shared", parent, other)

    answer = await served.bot.says(f"delete cm parent -n {namespace}")

    assert "Deleted with it: configmap/child, configmap/grandchild." in answer.text

    async def collected():
        return {*await list_names(served, "configmaps", namespace)} - {"kube-root-ca.crt"} == {"other", "shared"}

    await eventually(collected, within=60)
