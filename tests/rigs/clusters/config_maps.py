"""ConfigMaps in the demo's clusters: read, made, and edited by another tool."""

from bot.demo import admission
from bot.demo.clusters import DemoClusters


def read_data(world: DemoClusters, name: str = "myapp-config", cluster: str = "dev") -> dict[str, str]:
    return dict(world.clusters[cluster].store.get("configmaps", "shop", name).get("data", {}))


def create_config_map(
    world: DemoClusters, name: str, texts: dict[str, str], cluster: str = "dev", **more: object
) -> None:
    body = {"metadata": {"name": name, "namespace": "shop"}, "data": texts, **more}
    admission.create(world.clusters[cluster].store, "configmaps", body)


def read_restart_time(world: DemoClusters, name: str = "myapp") -> str:
    """When a Deployment was restarted last; "" for never."""
    template = world.clusters["dev"].store.get("deployments.apps", "shop", name)["spec"]["template"]
    return str(template["metadata"].get("annotations", {}).get("kubectl.kubernetes.io/restartedAt", ""))


def create_consumer(world: DemoClusters, name: str, container: dict, *others: dict, **pod: object) -> None:
    """Create a Deployment whose first container is named like it and has these fields."""
    containers = [{"name": name, "image": "web:v1", **fields} for fields in (container, *others)]
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": containers, **pod}}
    spec = {"replicas": 1, "selector": {"matchLabels": {"app": name}}, "template": template}
    body = {"metadata": {"name": name, "namespace": "shop"}, "spec": spec}
    admission.create(world.clusters["dev"].store, "deployments.apps", body)


def make_env(*pairs: str) -> list[dict[str, str]]:
    """Return the `env` of a container for `NAME=value` pairs."""
    return [{"name": name, "value": value} for name, _, value in (pair.partition("=") for pair in pairs)]
