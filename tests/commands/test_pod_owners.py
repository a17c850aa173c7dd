"""`why`, `pods`, `logs`, `digest`, `silence` and `ack` know every owner of pods, by its name or as `kind/name`."""

from dataclasses import replace

import pytest
from rigs.bots.lock_rig import LockRig
from rigs.clusters.apiserver import eventually
from rigs.fakes.reading import make_container, make_pod
from rigs.samples.incidents import make_alert_state, make_incident

from bot.core.alerts.settings import Silence
from bot.core.pod import OwnerReference
from bot.demo import admission
from bot.demo.controllers.owners import build_owner_ref

# The simulated cluster has no CustomResourceDefinitions, so its one custom kind plays the operator's.
CUSTOM = "verticalpodautoscalers.autoscaling.k8s.io"
LEDGER = "verticalpodautoscaler/ledger"


@pytest.fixture
async def operated(demo):
    """The bot, where two pods without an image belong to `ledger` through a ReplicaSet and another custom object."""
    bot, world = demo
    store, owners = world.clusters["dev"].store, []
    labels = {"app.kubernetes.io/name": "books"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "db", "image": "db:v-bad"}]}}
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "none"}
    custom = {"apiVersion": "autoscaling.k8s.io/v1", "kind": "VerticalPodAutoscaler", "spec": {"targetRef": target}}
    spec = {"replicas": 2, "selector": {"matchLabels": labels}, "template": template}
    for resource, name, body in (
        (CUSTOM, "ledger", custom),
        (CUSTOM, "ledger-pool", custom),
        ("replicasets.apps", "ledger-7b9", {"apiVersion": "apps/v1", "kind": "ReplicaSet", "spec": spec}),
    ):
        admission.create(
            store, resource, {**body, "metadata": {"name": name, "namespace": "shop", "ownerReferences": owners}}
        )
        owners = [build_owner_ref(store.get(resource, "shop", name))]
    await eventually(lambda: sum("ImagePullBackOff" in str(pod["status"]) for pod in store.list("pods", "shop")) == 2)
    return bot


async def test_commands_find_the_top_owner_by_any_of_its_names(operated) -> None:
    for name in ("ledger", LEDGER, "ledger-pool", "rs/ledger-7b9", "books"):
        assert f"{LEDGER}: image cannot be pulled. 0 of 2 pods are ready." in (await operated.says(f"why {name}")).text
        pods = (await operated.says(f"pods {name}")).text
        assert "2 pods of" in pods
        assert "myapp" not in pods
        assert "Pod ledger-7b9-" in (await operated.says(f"logs {name}")).text
    assert "0 of 1 workload " in (await operated.says(f"digest {LEDGER}")).text


async def test_commands_that_change_workloads_do_not_take_other_owners(operated) -> None:
    assert "There is no app `ledger`" in (await operated.says("restart ledger")).text
    assert "I see no pod of `kafka/ledger`" in (await operated.says("logs kafka/ledger")).text


async def test_a_place_with_a_slash_is_still_a_place(bot) -> None:
    assert (await bot.says("pods dev/shop")).text == (await bot.says("pods in dev/shop")).text


async def test_why_names_a_problem_of_an_app_whose_pods_are_ready(demo) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    service = store.get("services", "shop", "search")
    store.update("services", {**service, "spec": {**service["spec"], "selector": {"app": "saerch"}}})

    await eventually(lambda: not any(item.get("endpoints") for item in list_slices(store, "search")))

    assert "Service search" in (await bot.says("why search")).text


def list_slices(store, service: str) -> list:
    slices = store.list("endpointslices.discovery.k8s.io", "shop")
    return [item for item in slices if item["metadata"]["labels"]["kubernetes.io/service-name"] == service]


async def test_a_cron_job_without_pods_is_known(demo) -> None:
    bot, world = demo
    pod = {"containers": [{"name": "report", "image": "report:v1"}], "restartPolicy": "Never"}
    spec = {"schedule": "0 0 1 1 *", "suspend": True, "jobTemplate": {"spec": {"template": {"spec": pod}}}}
    body = {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "report", "namespace": "shop"}}
    admission.create(world.clusters["dev"].store, "cronjobs.batch", {**body, "spec": spec})

    assert "cronjob/report: is suspended" in (await bot.says("why cj/report")).text
    assert "`report` has no pods" in (await bot.says("logs report")).text
    assert "No new alerts of cronjob/report" in (await bot.says("silence report 1h")).text


@pytest.fixture
async def chat() -> LockRig:
    """A chat with an open alert about a database whose kind the bot cannot read."""
    chat = LockRig()
    owner = OwnerReference("postgresql.cnpg.io/v1", "Cluster", "db")
    chat.dev.all_pods = [replace(make_pod("db-1", make_container()), app_kind="Cluster", app="db", controller=owner)]
    await chat.alerts.save_state(make_alert_state(make_incident(label="cluster/db")), [])
    return chat


@pytest.mark.parametrize("name", ["db", "cluster/db"])
async def test_an_owner_known_only_by_reference_can_be_acknowledged_and_silenced(chat: LockRig, name: str) -> None:
    assert "You take care of cluster/db" in await chat.says(f"ack {name}")
    await chat.says(f"silence 2h for {name}")

    settings = await chat.alerts.list_settings()
    assert [setting.label for setting in settings if isinstance(setting, Silence)] == ["cluster/db"]
    assert "are posted again" in await chat.says(f"unsilence {name}")


async def test_a_name_that_owns_nothing_silences_nothing(chat: LockRig) -> None:
    assert "I see no pod of `cluster/other`" in await chat.says("silence 2h for cluster/other")
    assert not await chat.alerts.list_settings()


async def test_apps_and_status_name_other_owners_and_point_to_why(operated) -> None:
    overview, status = await operated.says("apps"), await operated.says("status ledger")

    assert "Also here: 1 workload of another kind, 1 with pods that are not ready." in overview.text
    assert "is fine" not in overview.text
    assert f"Ready pods: 0 of 2. `why {LEDGER}` tells how it is doing." in status.text
