"""One cluster's controllers together, in the order in which they look at a change."""

from __future__ import annotations

from functools import partial

from bot.demo import admission
from bot.demo.controllers.cronjobs import CronJobController
from bot.demo.controllers.daemonset import DaemonSetController
from bot.demo.controllers.delays import Delays
from bot.demo.controllers.deployment import DeploymentController
from bot.demo.controllers.endpoints import EndpointsController, LoadBalancerController
from bot.demo.controllers.events import EventExpiry
from bot.demo.controllers.evictions import EvictionController
from bot.demo.controllers.hpa import AutoscalerController
from bot.demo.controllers.jobs import JobController
from bot.demo.controllers.kubelet import Kubelet
from bot.demo.controllers.loop import ControllerLoop
from bot.demo.controllers.nodes import NodeController
from bot.demo.controllers.replicaset import ReplicaSetController
from bot.demo.controllers.scheduler import Scheduler
from bot.demo.controllers.statefulset import StatefulSetController
from bot.demo.controllers.volume_growth import VolumeGrowthController
from bot.demo.controllers.volumes import VolumeController
from bot.demo.controllers.vpa import RecommendationController
from bot.demo.store import ObjectStore


class ControlPlane:
    """Everything that acts on one store by itself. ``loop`` runs it; ``kubelet`` knows the containers."""

    def __init__(self, store: ObjectStore, delays: Delays) -> None:
        create_pod = partial(admission.create, store, "pods")
        self.kubelet = Kubelet(store, delays)
        self.loop = ControllerLoop(
            store,
            [
                DeploymentController(store),
                ReplicaSetController(store, create_pod, retry=delays.retry),
                StatefulSetController(store, create_pod, retry=delays.retry),
                DaemonSetController(store, create_pod, retry=delays.retry),
                JobController(store, create_pod, delays),
                CronJobController(store),
                NodeController(store, delays),
                EvictionController(store, delays),
                Scheduler(store, delays),
                self.kubelet,
                VolumeController(store, delays),
                VolumeGrowthController(store, delays),
                EndpointsController(store),
                LoadBalancerController(store, delays),
                AutoscalerController(store, delays),
                RecommendationController(store, delays),
                EventExpiry(store),
            ],
            retry=delays.retry,
        )
