"""The Helm chart: its shapes, what it says about missing values, and that it names only what exists."""

import json
import re
import shlex
from typing import Any

import pytest
import yaml
from prometheus_client import CollectorRegistry, generate_latest
from rigs.bots.whole_bot import run_small_world, run_whole_bot
from rigs.controlplane.api import login
from rigs.programs.helm import CHART, REPOSITORY, REQUIRED, needs_helm, render_chart, run_helm

from bot.cli.metrics import BotCollector
from bot.demo import admission
from bot.demo.access import MASTERS
from bot.demo.clusters import ADMIN
from bot.runtime.monitor import Monitor
from bot.settings import PREFIX, Settings
from bot.slack.metrics import SendCollector, SlackMetrics
from bot.slack.send.counters import SendCounters

pytestmark = needs_helm

POSTGRESQL = ("--set", "database=postgresql")
HTTP = ("--set", "slackMode=http")
EVERYTHING = ("--set", "kubeconfig=true,networkPolicy.enabled=true,serviceMonitor.enabled=true,alerts.enabled=true")


def index_by_kind(objects: Any) -> dict[str, Any]:
    return {manifest["kind"]: manifest for manifest in objects}


def test_helm_finds_no_fault_in_the_chart() -> None:
    ran = run_helm("lint", "--strict", CHART, *REQUIRED)

    assert ran.returncode == 0, ran.stdout


def test_with_sqlite_one_replica_has_a_volume_and_never_meets_its_successor() -> None:
    made = index_by_kind(render_chart())

    spec = made["Deployment"]["spec"]
    assert (spec["replicas"], spec["strategy"]) == (1, {"type": "Recreate"})
    assert made["PersistentVolumeClaim"]["metadata"]["annotations"] == {"helm.sh/resource-policy": "keep"}
    assert "PodDisruptionBudget" not in made


def test_with_postgresql_several_replicas_are_spread_and_replaced_one_by_one() -> None:
    made = index_by_kind(render_chart(*POSTGRESQL, "--set", "replicas=3"))

    spec = made["Deployment"]["spec"]
    assert (spec["replicas"], spec["strategy"]["type"]) == (3, "RollingUpdate")
    assert spec["template"]["spec"]["topologySpreadConstraints"]
    assert made["PodDisruptionBudget"]["spec"]["selector"] == spec["selector"]
    assert "PersistentVolumeClaim" not in made


@pytest.mark.parametrize("shape", [(), POSTGRESQL, HTTP, (*POSTGRESQL, *HTTP)])
def test_every_setting_of_the_pod_exists(shape: tuple[str, ...]) -> None:
    pod = index_by_kind(render_chart(*shape, *EVERYTHING))["Deployment"]["spec"]["template"]["spec"]

    names = [variable["name"] for variable in pod["containers"][0]["env"]]

    assert {name.removeprefix(PREFIX).lower() for name in names} <= set(Settings.model_fields)
    assert len(names) == len(set(names))


def test_every_metric_of_the_alerts_exists_and_every_alert_is_explained() -> None:
    rules = index_by_kind(render_chart(*EVERYTHING))["PrometheusRule"]["spec"]["groups"][0]["rules"]
    registry = CollectorRegistry()
    SlackMetrics(registry)
    registry.register(SendCollector(SendCounters()))
    registry.register(BotCollector(Monitor()))

    served = generate_latest(registry).decode()

    for metric in re.findall(r"steersman_\w+", " ".join(rule["expr"] for rule in rules)):
        assert f"# HELP {metric} " in served
    manual = (REPOSITORY / "docs" / "operations.md").read_text()
    assert not [rule["alert"] for rule in rules if f"`{rule['alert']}`" not in manual]


@pytest.mark.parametrize(
    ("values", "said"),
    [
        (("--set-file", "policy=deploy/policy.yaml"), "image.repository is missing"),
        (("--set", "image.repository=steersman"), "The policy is missing"),
        ((*REQUIRED, "--set", "policyConfigMap=mine"), "policy and policyConfigMap are both set"),
        ((*REQUIRED, *POSTGRESQL, "--set", "replicas=5"), "Slack gives an app ten sockets"),
        ((*REQUIRED, "--set", "databse=postgresql"), "databse"),
        ((*REQUIRED, "--set", "database=mysql"), "'sqlite', 'postgresql'"),
        ((*REQUIRED, "--set", "settings.COMMAND=/steer"), "COMMAND"),
    ],
)
def test_missing_or_wrong_value_is_reported_with_a_fix(values: tuple[str, ...], said: str) -> None:
    ran = run_helm("template", "steersman", CHART, *values)

    assert ran.returncode != 0
    assert said in ran.stderr


def test_the_file_for_people_without_helm_is_the_charts() -> None:
    installed = (REPOSITORY / "deploy" / "install.yaml").read_text()
    command = re.search(r"^#   (helm template .+)$", installed, re.MULTILINE)
    assert command, "its first lines tell the command that makes it"

    ran = run_helm(*shlex.split(command[1])[1:])

    assert ran.returncode == 0, ran.stderr
    assert list(yaml.safe_load_all(installed)) == list(yaml.safe_load_all(ran.stdout)), "make it again"


@pytest.mark.parametrize("shape", [(), (*POSTGRESQL, *HTTP)])
async def test_chart_with_its_network_policy_scores_100(shape: tuple[str, ...]) -> None:
    async with run_small_world() as world, run_whole_bot(world) as whole_bot:
        dev = world.clusters["dev"]
        async with login(dev.url, dev.ca_pem, dev.issue_token(ADMIN, (MASTERS,))) as api:
            if not dev.store.find("namespaces", "", "steersman"):
                admission.create(dev.store, "namespaces", {"metadata": {"name": "steersman"}})
            disks = {"metadata": {"name": "disks"}, "provisioner": "csi.example.com", "allowVolumeExpansion": True}
            await api.ensure({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", **disks})
            for manifest in render_chart(*shape, "--set", "networkPolicy.enabled=true,volume.storageClass=disks"):
                await api.ensure(manifest)

        answer = await whole_bot.bot.says("check steersman in dev/steersman", by="bob")

    assert "steersman scores 100 of 100" in answer.text
    assert "Not assessed" not in answer.text


def test_extra_values_are_added_to_what_the_pod_has() -> None:
    extras = {
        "extraEnv": [{"name": "HTTPS_PROXY", "value": "http://proxy.example.com:3128"}],
        "extraEnvFrom": [{"secretRef": {"name": "proxy"}}],
        "extraVolumes": [{"name": "plugins", "emptyDir": {}}],
        "extraVolumeMounts": [{"name": "plugins", "mountPath": "/plugins"}],
        "initContainers": [
            {"name": "a", "image": "a"},
            {"name": "b", "image": "b", "securityContext": {"runAsUser": 7}},
        ],
    }
    plain = index_by_kind(render_chart())["Deployment"]["spec"]["template"]["spec"]

    options = [f"--set-json={key}={json.dumps(value)}" for key, value in extras.items()]
    pod = index_by_kind(render_chart(*options))["Deployment"]["spec"]["template"]["spec"]

    (before,), (after,) = plain["containers"], pod["containers"]
    assert after["env"] == before["env"] + extras["extraEnv"]
    assert after["envFrom"] == extras["extraEnvFrom"]
    assert after["volumeMounts"] == before["volumeMounts"] + extras["extraVolumeMounts"]
    assert pod["volumes"] == plain["volumes"] + extras["extraVolumes"]
    assert [init["securityContext"] for init in pod["initContainers"]] == [after["securityContext"], {"runAsUser": 7}]


@pytest.mark.parametrize(
    ("values", "account", "annotations"),
    [
        ("kubeconfig=false", "steersman", [None]),
        ("serviceAccount.annotations.role=bot", "steersman", [{"role": "bot"}]),
        ("kubeconfig=true", "default", []),
        ("kubeconfig=true,serviceAccount.annotations.role=bot", "steersman-pod", [{"role": "bot"}]),
        ("kubeconfig=true,serviceAccount.existing=mine", "mine", []),
    ],
)
def test_pod_runs_as_the_account_that_has_the_annotations(values: str, account: str, annotations: list) -> None:
    objects = render_chart("--set", values)

    created = [manifest["metadata"] for manifest in objects if manifest["kind"] == "ServiceAccount"]
    assert [(meta["name"], meta.get("annotations")) for meta in created] == [(account, each) for each in annotations]
    assert index_by_kind(objects)["Deployment"]["spec"]["template"]["spec"]["serviceAccountName"] == account
