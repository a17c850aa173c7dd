"""`check fix`: values are measured or asked for, and what is not safe is left alone."""

import re

import pytest
from rigs.bots.chat import get_labels
from rigs.bots.whole_bot import make_deployment, run_small_world, run_whole_bot

from bot.core.json_values import get_path
from bot.demo import admission

CONTAINER = "spec.containers[name=web]"


@pytest.fixture
async def whole_bot():
    async with run_small_world("web", replicas=1) as world, run_whole_bot(world) as whole_bot:
        service = {"selector": {"app": "web"}, "ports": [{"port": 80}]}
        create_object(whole_bot, "services", {"metadata": {"name": "web", "namespace": "shop"}, "spec": service})
        yield whole_bot


def create_object(whole_bot, resource, manifest) -> None:
    admission.create(whole_bot.world.clusters["dev"].store, resource, manifest)


def read_template_field(whole_bot, path, app="web"):
    return get_path(whole_bot.world.clusters["dev"].store.get("deployments.apps", "shop", app), f"spec.template.{path}")


async def test_a_request_is_proposed_from_what_the_pods_use_and_a_limit_is_not(whole_bot) -> None:
    asked = await whole_bot.bot.says("check fix web memory-request")
    used = re.search(r"Its busiest pod uses (\d+Mi) now", asked.text)[1]

    await whole_bot.bot.clicks(f"Request {used}")

    assert read_template_field(whole_bot, f"{CONTAINER}.resources") == {"requests": {"memory": used}}
    assert get_labels((await whole_bot.bot.says("check fix web memory-limit")).reply.buttons()) == ["Enter a value"]


@pytest.mark.parametrize(
    ("check", "wrong", "value", "path", "written"),
    [
        ("memory-limit", "lots", "512Mi", f"{CONTAINER}.resources.limits.memory", "512Mi"),
        ("cpu-request", "much", "50m", f"{CONTAINER}.resources.requests.cpu", "50m"),
        ("readiness-probe", "http/ready", "8080/ready", f"{CONTAINER}.readinessProbe.httpGet.port", 8080),
        ("owner", "the shop", "shop", "metadata.labels.team", "shop"),
    ],
)
async def test_a_value_is_asked_for_checked_set_and_taken_back(whole_bot, check, wrong, value, path, written) -> None:
    await whole_bot.bot.says(f"check fix web {check}")

    assert f"`{wrong}` is not a " in (await whole_bot.bot.clicks("Enter a value", filled=wrong)).text
    await whole_bot.bot.clicks("Enter a value", filled=value)

    assert read_template_field(whole_bot, path) == written
    assert "web has no such finding." in (await whole_bot.bot.says(f"check fix web {check}")).text
    await whole_bot.bot.clicks("Undo")
    assert read_template_field(whole_bot, path) is None


async def test_check_fix_asks_about_an_amount_without_a_unit(whole_bot) -> None:
    assert "is 512 bytes" in (await whole_bot.bot.says("check fix web memory-limit --value 512")).text

    await whole_bot.bot.clicks("Use 512Mi")

    assert read_template_field(whole_bot, f"{CONTAINER}.resources.limits.memory") == "512Mi"


async def test_container_must_be_chosen_if_there_are_several(whole_bot) -> None:
    pair = make_deployment("pair", 1)
    pair["spec"]["template"]["spec"]["containers"].append({"name": "proxy", "image": "proxy:v1"})
    create_object(whole_bot, "deployments.apps", pair)

    await whole_bot.bot.says("check fix pair memory-limit --value 64Mi")
    await whole_bot.bot.clicks("proxy")

    assert [
        get_path(container, "resources.limits.memory")
        for container in read_template_field(whole_bot, "spec.containers", "pair")
    ] == [
        None,
        "64Mi",
    ]


async def test_a_finding_alone_offers_the_workloads_that_have_it(whole_bot) -> None:
    await whole_bot.bot.says("check fix seccomp")

    await whole_bot.bot.clicks("Fix deploy/web")

    assert read_template_field(whole_bot, "spec.securityContext") == {"seccompProfile": {"type": "RuntimeDefault"}}
    assert read_template_field(whole_bot, "spec.automountServiceAccountToken") is None


async def test_a_container_that_may_run_as_root_keeps_its_capabilities(whole_bot) -> None:
    answer = await whole_bot.bot.says("check fix web capabilities")

    assert "I have no safe fix for 1 finding of web." in answer.text
    assert read_template_field(whole_bot, f"{CONTAINER}.securityContext") is None
