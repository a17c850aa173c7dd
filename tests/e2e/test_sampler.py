"""Samples of real clusters, taken as the observer: what its rights do not cover leaves a gap."""

from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world, unbind_groups
from rigs.fakes.clock import ShiftedClock

from bot.core.digests.sampler import Sampler
from bot.core.errors import SteersmanError
from bot.core.samples import Counts, SampledHour
from bot.demo import admission
from bot.demo.clusters import DemoClusters
from bot.kube.credentials import Kubeconfig
from bot.runtime.wiring import connect_clusters, new_uid
from bot.settings import Settings
from bot.store.engine import Store, open_store

HOUR = timedelta(hours=1)


@dataclass
class SamplerRig:
    """A sampler on two clusters, with its store and its clock."""

    world: DemoClusters
    sampler: Sampler
    store: Store
    clock: ShiftedClock
    failed: dict[str, SteersmanError] = field(default_factory=dict)

    async def get_newest_hour(self, cluster: str) -> SampledHour | None:
        sampled_hours = await self.store.samples.list_hours(cluster, self.clock.now() - 24 * HOUR)
        return sampled_hours[-1] if sampled_hours else None


@pytest.fixture
async def sampling(tmp_path: Path) -> AsyncIterator[SamplerRig]:
    clock, failed = ShiftedClock(), {}
    database = f"sqlite:///{tmp_path}/steersman.db"
    lease = timedelta(seconds=15)
    async with (
        run_small_world("myapp") as world,
        open_store(database, owner=new_uid(), lease=lease, outbox=True, clock=clock) as store,
    ):
        world.write_kubeconfig(tmp_path / "kubeconfig")
        sources = {name: Kubeconfig(str(tmp_path / "kubeconfig"), name) for name in world.clusters}
        async with connect_clusters(Settings.model_construct(), sources, None) as clusters:
            sampler = Sampler(clusters, store.samples, store.ledger, clock, failed.__setitem__)
            yield SamplerRig(world, sampler, store, clock, failed)


async def test_every_cluster_is_sampled_and_a_revision_that_ran_well_is_remembered(sampling: SamplerRig) -> None:
    sampling.clock.by = timedelta(minutes=10)  # its pods have been ready for a while by then
    await sampling.sampler.sample_all()
    for cluster in ("dev", "prod"):
        hour = await sampling.get_newest_hour(cluster)
        assert hour is not None
        assert (hour.samples, hour.namespaces["shop"]) == (1, Counts(desired=3, ready=3))

    store = sampling.world.clusters["dev"].store
    deployment = store.get("deployments.apps", "shop", "myapp")
    (revision,) = (replica_set["metadata"]["name"] for replica_set in store.list("replicasets.apps", "shop"))
    template = deployment["spec"]["template"]
    containers = [{**template["spec"]["containers"][0], "image": "myapp:v2"}]
    changed = {**deployment["spec"], "template": {**template, "spec": {**template["spec"], "containers": containers}}}
    admission.update(store, "deployments.apps", {**deployment, "spec": changed})
    while {pod["metadata"]["ownerReferences"][0]["name"] for pod in store.list("pods", "shop")} == {revision}:
        await sampling.sampler.sample_all()
    await sampling.sampler.sample_all()

    (revision_record,) = await sampling.store.ledger.list_revision_records(deployment["metadata"]["uid"])
    assert (revision_record.revision, revision_record.outcome.is_good) == (revision, True)


@pytest.mark.forbidden("list *")
async def test_a_cluster_that_gives_the_observer_no_rights_has_a_gap_and_is_logged_once(sampling: SamplerRig) -> None:
    unbind_groups(sampling.world, "steersman:observer")

    await sampling.sampler.sample_all()
    await sampling.sampler.sample_all()

    assert await sampling.get_newest_hour("dev") is None
    assert await sampling.get_newest_hour("prod") is not None
    assert list(sampling.failed) == ["dev"]
