"""An app with a secret in every possible place, on embedded clusters, and commands that read and change it."""

import base64
import json
from random import Random

from rigs.bots.whole_bot import make_deployment
from rigs.samples.canaries import Canaries, make_canary

from bot.demo import admission
from bot.demo.clusters import DemoClusters
from bot.demo.objects import Json
from bot.demo.seed_people import SRE
from bot.demo.store import ObjectStore

RBAC = "rbac.authorization.k8s.io"
SECRETS = "of the Secret", "of its annotation"  # pragma: allowlist secret
IN_OBJECTS = (
    "old variable",
    "new variable",
    "init variable",
    "flag",
    "flag with =",
    "probe",
    "address",
    "applied copy",
    "change cause",
)
IN_FILES = "key of a file", "line of a file", "private key"
CANARIES = Canaries({name: make_canary(Random(name)) for name in (*SECRETS, *IN_OBJECTS, *IN_FILES)})  # noqa: S311 - repeatable
OLD, NEW = CANARIES.values["old variable"], CANARIES.values["new variable"]


def create_app_with_secrets(store: ObjectStore) -> None:
    """An app `bank` with a secret wherever one may stand, and a reader for whom Secrets are open."""
    value = CANARIES.values
    manifest = make_deployment("bank", 1)
    applied = json.dumps({"spec": {"password": value["applied copy"]}})
    cause = f"kubectl set env deployment/bank DB_PASSWORD='{value['change cause']}' --record=true"
    manifest["metadata"]["annotations"] = {
        "kubectl.kubernetes.io/last-applied-configuration": applied,
        "kubernetes.io/change-cause": cause,
    }
    spec = manifest["spec"]["template"]["spec"]
    (main,) = spec["containers"]
    main["env"] = [{"name": "DB_PASSWORD", "value": OLD}, {"name": "DSN", "value": make_database_url()}]
    main["args"] = ["--db-password", value["flag"], f"--api-token={value['flag with =']}"]
    main["readinessProbe"] = {"exec": {"command": ["check", "--password", value["probe"]]}}
    spec["initContainers"] = [
        {"name": "prepare", "image": "bank:v1", "env": [{"name": "JWT_SECRET", "value": value["init variable"]}]}
    ]
    admission.create(store, "deployments.apps", manifest)
    encoded = base64.b64encode(value["of the Secret"].encode()).decode()
    admission.create(
        store,
        "secrets",
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {
                "name": "bank",
                "namespace": "shop",
                "annotations": {
                    "kubectl.kubernetes.io/last-applied-configuration": json.dumps(
                        {"stringData": {"pin": value["of its annotation"]}}
                    )
                },
            },
            "data": {"pin": encoded},
        },
    )
    files = {
        "db.password": value["key of a file"],
        "app.properties": f"color=blue\njwt.secret = {value['line of a file']}\n",
        "tls.key": f"-----BEGIN {'PRIVATE'} KEY-----\n{value['private key']}\n-----END {'PRIVATE'} KEY-----\n",
    }
    config = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "bank", "namespace": "shop"}}
    admission.create(store, "configmaps", {**config, "data": files})
    role = {"apiVersion": f"{RBAC}/v1", "kind": "ClusterRole", "metadata": {"name": "opener"}}
    rule = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list"]}
    admission.create(store, f"clusterroles.{RBAC}", {**role, "rules": [rule]})
    binding = {"apiVersion": f"{RBAC}/v1", "kind": "ClusterRoleBinding", "metadata": {"name": "opener"}}
    reference = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "opener"}
    subject = {"apiGroup": RBAC, "kind": "Group", "name": SRE}
    admission.create(store, f"clusterrolebindings.{RBAC}", {**binding, "roleRef": reference, "subjects": [subject]})


def make_database_url() -> str:
    """A login in an address holds no marks that an address could not."""
    plain = "".join(letter for letter in CANARIES.values["address"] if letter.isascii() and letter.isalnum())
    return f"postgres://bank:{plain}@db:5432/bank"


def change_password(world: DemoClusters) -> None:
    """A new revision, whose variable has another value."""
    for cluster in world.clusters.values():
        manifest = json.loads(json.dumps(cluster.store.get("deployments.apps", "shop", "bank")))
        manifest["spec"]["template"]["spec"]["containers"][0]["env"][0]["value"] = NEW
        admission.update(cluster.store, "deployments.apps", manifest)


def create_event(world: DemoClusters, name: str, message: str, workload: str = "bank") -> None:
    store = world.clusters["dev"].store
    now = store.now.isoformat().replace("+00:00", "Z")
    body: Json = {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": name, "namespace": "shop"},
        "involvedObject": {"kind": "Deployment", "name": workload, "namespace": "shop", "apiVersion": "apps/v1"},
        "type": "Warning",
        "reason": "Odd",
        "message": message,
        "firstTimestamp": now,
        "lastTimestamp": now,
        "count": 1,
    }
    admission.create(store, "events", body)


READ_COMMANDS = (
    "apps",
    "bank",
    "show bank",
    "show deploy/bank",
    "show configmap/bank",
    "show secret/bank",
    "config get bank",
    "config get bank app.properties",
    "config get bank jwt.secret",
    "config get bank db.password",
    "config get bank tls.key",
    "config edit bank",
    "config diff bank --with prod",
    "get secrets",
    "get secret bank",
    "get configmaps",
    "get deployments -w",
    "get replicasets",
    "get events",
    "pods",
    "events",
    "events bank",
    "logs bank",
    "status bank",
    "rollout history bank",
    "rollout history bank --revision 1",
    "rollout history bank --revision 3",
    "images",
    "versions bank",
    "changes bank",
    "why bank",
    "audit",
)
CHANGE_COMMANDS = (
    "rollout undo bank --to 1",
    "deploy bank v3 --reason spring",
    "undo bank",
    "restart bank",
    "scale bank 2",
    "rollout pause bank",
    "rollout resume bank",
    "deploy bank v-bad",
    "undo bank",
    "deploy bank v-crash",
    "undo bank",
    "config set bank color=red",
    "config undo bank",
    "config unset bank jwt.secret",
    "config unset bank db.password tls.key",
    "config diff bank",
)
