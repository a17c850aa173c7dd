"""Objects with thousands of parts, on which a quadratic algorithm would not finish."""

from rigs.clusters.apiserver import APPLY, ApiClient, make_deployment

from bot.demo.objects import Json

WEB = "/apis/apps/v1/namespaces/shop/deployments/web"
MANY = 5000


def _make_variables(value: str, count: int = MANY) -> list[Json]:
    return [{"name": f"VARIABLE_{number}", "value": value} for number in range(count)]


def _make_container_patch(**fields: object) -> Json:
    return {"spec": {"template": {"spec": {"containers": [{"name": "main", **fields}]}}}}


def _get_env(obj: Json) -> list[Json]:
    env: list[Json] = obj["spec"]["template"]["spec"]["containers"][0]["env"]
    return env


async def test_thousands_of_variables_are_patched_applied_and_taken_away(api: ApiClient) -> None:
    applied = {"apiVersion": "apps/v1", "kind": "Deployment", **make_deployment()}
    applied["spec"]["template"]["spec"]["containers"][0]["env"] = _make_variables("one")
    made = await api.ask("PATCH", f"{WEB}?fieldManager=shop", applied, media=APPLY)

    image = await api.patch(f"{WEB}?fieldManager=bot", _make_container_patch(image="web:v2"))
    order = [{"name": variable["name"]} for variable in reversed(_make_variables(""))]
    last = {"$setElementOrder/env": order, "env": [{"name": "VARIABLE_7", "value": "two"}]}
    turned = await api.patch(f"{WEB}?fieldManager=bot", _make_container_patch(**last))
    applied["spec"]["template"]["spec"]["containers"][0]["env"] = _make_variables("one", 3)
    fewer = await api.ask("PATCH", f"{WEB}?fieldManager=shop&force=true", applied, media=APPLY)

    assert made.code == 201
    assert _get_env(image.body) == _make_variables("one")
    assert [variable["name"] for variable in _get_env(turned.body)] == [variable["name"] for variable in order]
    assert _get_env(fewer.body) == _make_variables("one", 3), "an apply puts its items in its own order"
