"""`promote` and `image pin` take the digest from the pods that serve, container by container."""

import asyncio
from dataclasses import replace

import pytest
from rigs.bots.chat import get_labels
from rigs.oracle.manifests import make_container, make_workload

from bot.demo import admission
from bot.kube.pods import ClusterPods

OTHER_DIGEST = f"sha256:{'0' * 64}"


async def install_workload(world, cluster: str, manifest) -> None:
    store = world.clusters[cluster].store
    resource = f"{manifest['kind'].lower()}s.apps"
    admission.create(store, resource, {**manifest, "metadata": {**manifest["metadata"], "namespace": "shop"}})
    async with asyncio.timeout(30):
        while not is_ready(store.get(resource, "shop", manifest["metadata"]["name"])):  # noqa: ASYNC110 - no event
            await asyncio.sleep(0.01)


def is_ready(workload) -> bool:
    status = workload.get("status", {})
    ready = status.get("availableReplicas", status.get("numberAvailable", 0))
    return "observedGeneration" in status and ready == workload["spec"].get(
        "replicas", status.get("desiredNumberScheduled")
    )


def read_images(world, cluster: str, name: str, resource: str = "deployments.apps") -> dict[str, str]:
    spec = world.clusters[cluster].store.get(resource, "shop", name)["spec"]["template"]["spec"]
    return {item["name"]: item["image"] for item in (*spec["containers"], *spec.get("initContainers", ()))}


def read_digest(world, cluster: str, app: str, name: str) -> str:
    """Return what `kubectl get pods -o yaml` shows as the container's imageID."""
    pods = world.clusters[cluster].store.list("pods", "shop")
    status = next(pod["status"] for pod in pods if pod["metadata"]["labels"].get("app") == app)
    states = (*status["containerStatuses"], *status.get("initContainerStatuses", ()))
    return next(state["imageID"] for state in states if state["name"] == name).rpartition("@")[2]


def build_web(kind: str, tag: str):
    sidecar = make_container(f"shipper:{tag}", "shipper") | {"restartPolicy": "Always"}
    init = (make_container(f"migrate:{tag}", "migrate"), sidecar)
    return make_workload(kind, make_container(f"proxy:{tag}", "proxy"), make_container(f"web:{tag}"), init=init)


def set_image_id(pod, image_id: str):
    return replace(pod, containers=tuple(replace(state, image_id=image_id) for state in pod.containers))


def change_listed_pods(monkeypatch, change) -> None:
    list_pods = ClusterPods.list

    async def list_changed(self, namespace, selector=""):
        return tuple(change(await list_pods(self, namespace, selector)))

    monkeypatch.setattr(ClusterPods, "list", list_changed)


async def test_promote_right_after_a_deploy_takes_the_new_version_to_every_workload(bot, world) -> None:
    await bot.says("deploy cart 1.5.0")

    await bot.says("promote cart --from dev --to prod")
    await bot.clicks("Approve", by="bob")

    for name in ("cart-web", "cart-worker"):
        assert "cart:1.5.0@sha256:" in read_images(world, "prod", name)["cart"]


@pytest.mark.parametrize("line", ["promote myapp --from prod --to dev", "image pin myapp"])
@pytest.mark.parametrize(
    "fields",
    [
        {"deleting": True},
        {"phase": "Failed", "reason": "Evicted"},
        {"phase": "Succeeded", "ready": False},
        {"ready": False},
        {"owner": "myapp-canary-5d9c7b"},
        {"owner": ""},
    ],
    ids=["terminating", "evicted", "finished", "not ready", "of a canary", "bare"],
)
async def test_promote_ignores_a_pod_that_does_not_serve(bot, world, monkeypatch, line: str, fields) -> None:
    change_listed_pods(
        monkeypatch, lambda pods: (replace(set_image_id(pods[0], f"myapp@{OTHER_DIGEST}"), **fields), *pods)
    )

    await bot.says(line, settle=False)

    image = read_images(world, "dev", "myapp")["myapp"]
    assert image.startswith("myapp:v1@sha256:")
    assert OTHER_DIGEST not in image


@pytest.mark.parametrize(
    ("change", "says"),
    [
        (lambda pods: (set_image_id(pods[0], f"myapp@{OTHER_DIGEST}"), *pods), "2 different digests run as `myapp:v1`"),
        (lambda pods: [set_image_id(pod, OTHER_DIGEST) for pod in pods], "only if it was pulled from a registry"),
    ],
    ids=["a moved tag", "an image that was loaded onto the node"],
)
async def test_promote_refuses_an_unclear_digest(bot, world, monkeypatch, change, says: str) -> None:
    change_listed_pods(monkeypatch, change)

    answer = await bot.says("promote myapp --from prod --to dev")

    assert says in answer.text
    assert read_images(world, "dev", "myapp")["myapp"] == "myapp:v1"


@pytest.mark.parametrize(
    ("kind", "name"),
    [
        ("deploy", "web"),
        ("deploy", "proxy"),
        ("deploy", "migrate"),
        ("deploy", "shipper"),
        ("sts", "web"),
        ("ds", "web"),
    ],
)
async def test_promote_changes_one_container_and_names_those_that_still_differ(bot, world, kind, name) -> None:
    await asyncio.gather(
        install_workload(world, "prod", build_web(kind, "v2")), install_workload(world, "dev", build_web(kind, "v1"))
    )
    resource = f"{build_web(kind, 'v1')['kind'].lower()}s.apps"
    before = read_images(world, "dev", "web", resource)

    answer = await bot.says(f"promote web --from prod --to dev{'' if name == 'web' else f' -c {name}'}")

    promoted = f"{name}:v2@{read_digest(world, 'prod', 'web', name)}"
    assert read_images(world, "dev", "web", resource) == before | {name: promoted}
    assert f"Promote web {'' if name == 'web' else f'{name} '}v2 from prod/shop" in answer.all_text
    for other in before:
        note = f"`{other}` of {kind}/web stays on {other}:v1, while prod/shop runs {other}:v2"
        assert (note in answer.all_text) == (other != name)


async def test_promote_names_a_container_that_the_source_lacks(bot, world) -> None:
    await asyncio.gather(
        install_workload(world, "prod", make_workload("deploy")),
        install_workload(world, "dev", build_web("deploy", "v1")),
    )

    answer = await bot.says("promote web --from prod --to dev -c proxy")

    assert "deploy/web has no container `proxy` in prod/shop." in answer.text


async def test_promote_asks_where_the_workloads_of_an_app_run_different_versions(bot, world) -> None:
    await bot.says("deploy deploy/cart-web 1.5.0")

    asked = await bot.says("promote cart --from dev --to prod")
    await bot.clicks("deploy/cart-web")
    await bot.clicks("Approve", by="bob")

    assert "`deploy/cart-web` and `deploy/cart-worker` run different images in dev/shop." in asked.text
    assert get_labels(asked.reply.buttons()) == ["deploy/cart-web", "deploy/cart-worker"]
    assert "cart:1.5.0@sha256:" in read_images(world, "prod", "cart-web")["cart"]
    assert read_images(world, "prod", "cart-worker")["cart"].endswith("cart:1.4.0")


async def test_promote_refuses_where_any_workload_of_the_app_is_not_well(bot) -> None:
    await bot.says("deploy deploy/cart-worker v-bad")

    answer = await bot.says("promote cart --from dev --to prod")

    assert "deploy/cart-worker is rolling out in dev/shop: only what runs well is promoted." in answer.text


async def test_promote_takes_along_a_worker_that_is_stopped_in_the_source(bot, world) -> None:
    for cluster, tag in (("prod", "v2"), ("dev", "v1")):
        for name in ("api", "worker"):
            replicas = int((cluster, name) != ("prod", "worker"))
            app = {"app.kubernetes.io/part-of": "bank"}
            await install_workload(
                world,
                cluster,
                make_workload("deploy", make_container(f"bank:{tag}", name), name=name, labels=app, replicas=replicas),
            )

    await bot.says("promote bank --from prod --to dev")

    for name in ("api", "worker"):
        assert read_images(world, "dev", name) == {name: f"bank:v2@{read_digest(world, 'prod', 'api', 'api')}"}
