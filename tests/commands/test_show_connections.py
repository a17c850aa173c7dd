"""`show` says what is broken between objects, and why."""

import pytest


def update_spec(world, resource: str, name: str, **spec) -> None:
    store = world.clusters["dev"].store
    manifest = store.get(resource, "shop", name)
    store.update(resource, {**manifest, "spec": {**manifest["spec"], **spec}})


async def test_a_service_that_selects_no_pod_tells_which_label_misses(demo) -> None:
    bot, world = demo
    service = {"selector": {"app": "myap"}, "ports": [{"port": 80}]}
    world.clusters["dev"].store.create("services", {"metadata": {"name": "lost", "namespace": "shop"}, "spec": service})

    text = (await bot.says("show svc/lost")).text

    assert "It selects pods with app=myap, but pods here have" in text
    assert "myapp" in text


async def test_an_ingress_tells_which_backend_is_missing(demo) -> None:
    bot, world = demo
    ingresses = "ingresses.networking.k8s.io"
    assert "It sends" not in (await bot.says("show ing/myapp")).text

    update_spec(world, ingresses, "myapp", defaultBackend={"service": {"name": "nope", "port": {"number": 80}}})
    assert "service/nope, which does not exist" in (await bot.says("show ing/myapp")).text

    update_spec(world, ingresses, "myapp", defaultBackend={"service": {"name": "myapp", "port": {"number": 81}}})
    assert "port 81 of service/myapp, which has no such port" in (await bot.says("show ing/myapp")).text


async def test_a_claim_tells_who_uses_it(bot) -> None:
    assert "Used by: myapp-" in (await bot.says("show pvc/myapp-data")).text


@pytest.mark.forbidden("get endpointslices")
async def test_endpoints_that_may_be_listed_but_not_read_are_not_reported_missing(demo) -> None:
    bot, world = demo
    roles, store = "clusterroles.rbac.authorization.k8s.io", world.clusters["dev"].store
    for role in store.list(roles):
        rules = [
            {**rule, "verbs": ["list"]} if "endpointslices" in rule["resources"] else rule
            for rule in role.get("rules") or ()
        ]
        store.update(roles, {**role, "rules": rules})

    answer = await bot.says("show svc/myapp")

    assert "Requests to it fail" not in answer.text
    assert "Not everything is shown." in answer.text
