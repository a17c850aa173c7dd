"""A workload with the Service and the Ingress in front of it."""

from rigs.clusters.virtual_cluster import NAMESPACE, VirtualCluster, deploy_web

from bot.demo.objects import Json


def make_served_cluster() -> VirtualCluster:
    """A Deployment behind a Service, an hour old."""
    lab = VirtualCluster()
    deploy_web(lab, "myapp:v1", replicas=2)
    ports = [{"name": "http", "port": 80, "targetPort": 8080}]
    lab.create("services", {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": ports}})
    lab.wait(3600)
    return lab


def make_ingress(service: str = "web", port: Json | None = None) -> Json:
    backend = {"service": {"name": service, "port": port or {"name": "http"}}}
    rules = [{"host": "shop.example.com", "http": {"paths": [{"path": "/cart", "backend": backend}]}}]
    meta = {"name": "shop", "namespace": NAMESPACE, "creationTimestamp": "2026-01-01T00:00:00Z"}
    return {"metadata": meta, "spec": {"ingressClassName": "nginx", "rules": rules}, "status": {}}
