"""`env set` and `env unset` say what the process will see."""

import pytest
from rigs.clusters.config_maps import create_config_map, create_consumer, make_env

from bot.core.config.changes import delivery_notes
from bot.core.errors import Forbidden, RefusedBy

DATABASE = make_env("HOST=db", "URL=pg://$(HOST)/a", "MODE=on")


def read_variables(world, index=0):
    spec = world.clusters["dev"].store.get("deployments.apps", "shop", "orders")["spec"]["template"]["spec"]
    return spec["containers"][index].get("env", [])


@pytest.mark.parametrize(
    ("line", "says"),
    [
        ("set orders A=$(NOPE)", "`$(NOPE)` in `A` will not be expanded. The container's `env` has no such variable"),
        ("set orders URL=$(MODE)", "`$(MODE)` in `URL` will not be expanded. `MODE` comes after it"),
        ("set orders A=$(B) B=1", "`$(B)` in `A` will not be expanded. `B` comes after it"),
        ("set orders PATH=$(PATH):/opt", "A variable cannot refer to itself."),
        ("set orders A=$(DB_SERVICE_HOST)", "will not be expanded, unless a Service sets it."),
        ("set orders A=5$$", "Kubernetes reads each `$$` in `A` as one `$`."),
        ("unset orders HOST", "`$(HOST)` in `URL` will not be expanded."),
        ("unset orders MODE", "`$(MODE)` in the container's command will not be expanded."),
    ],
)
async def test_env_says_what_will_not_be_expanded(bot, world, line, says):
    create_consumer(world, "orders", {"env": DATABASE, "args": ["--mode=$(MODE)"]})

    answer = await bot.says(f"env {line}")

    assert says in answer.text
    assert read_variables(world) != DATABASE


@pytest.mark.parametrize(
    "value", ["$(HOST)/$(MODE)", "$(A_COLOR)", "$$(NOPE)", "${NOPE}", "$(KUBERNETES_SERVICE_HOST)"]
)
async def test_env_adds_a_variable_last_and_does_not_warn_of_what_works(bot, world, value):
    create_config_map(world, "colors", {"COLOR": "blue"})
    create_consumer(
        world, "orders", {"env": DATABASE, "envFrom": [{"prefix": "A_", "configMapRef": {"name": "colors"}}]}
    )

    answer = await bot.says(f"env set orders 'NEW={value}'")

    assert "expanded" not in answer.text
    assert read_variables(world) == [*DATABASE, {"name": "NEW", "value": value}]


async def test_env_does_not_claim_to_know_the_keys_of_a_secret(bot):
    changed = await bot.says("env set myapp A=$(NOPE)")
    removed = await bot.says("env unset myapp A")

    assert "will not be expanded, unless Secret myapp-secrets sets it." in changed.text
    assert "myapp runs without `A`, unless Secret myapp-secrets sets it too" in removed.text


async def test_env_names_the_container_that_it_changes_and_the_one_that_has_a_variable(bot, world):
    create_consumer(world, "orders", {}, {"name": "side", "env": DATABASE})

    refused = await bot.says("env unset orders HOST")
    await bot.clicks("side")
    changed = await bot.says("env set orders MODE=off")

    assert "Another container sets it: `side`." in refused.text
    assert "orders (container orders) runs with MODE=off" in changed.text
    assert "Container side keeps its own `MODE`." in changed.text
    assert (read_variables(world), read_variables(world, 1)) == (make_env("MODE=off"), DATABASE[1:])


async def test_env_shows_a_repeated_variable_sets_it_once_and_undoes_that(bot, world):
    repeated = make_env("A=1", "B=2", "A=3")
    create_consumer(world, "orders", {"env": repeated})
    await bot.says("rollout status orders")

    assert "1 (set again below)" in (await bot.says("env get orders")).text
    await bot.says("env set orders A=3")
    assert read_variables(world) == make_env("A=3", "B=2")
    await bot.clicks("Undo")

    assert read_variables(world) == repeated


async def test_env_changes_nothing_for_an_empty_value_that_is_there(bot, world):
    create_consumer(world, "orders", {"env": [{"name": "A"}]})

    assert "already has" in (await bot.says("env set orders A=")).text
    assert read_variables(world) == [{"name": "A"}]


async def test_env_hedges_where_the_cluster_forbids_reading_a_config_map(bot, world, monkeypatch):
    create_config_map(world, "colors", {"COLOR": "blue"})
    create_consumer(world, "orders", {"envFrom": [{"configMapRef": {"name": "colors"}}]})

    async def forbid(*_):
        raise Forbidden("The cluster does not let you get configmaps.", refused_by=RefusedBy.CLUSTER)

    monkeypatch.setattr(delivery_notes, "read_config_maps", forbid)
    answer = await bot.says("env set orders A=$(COLOR)")

    assert "will not be expanded, unless ConfigMap colors sets it." in answer.text
    assert read_variables(world) == make_env("A=$(COLOR)")


async def test_env_unset_names_the_config_map_that_a_variable_comes_from(bot, world):
    create_config_map(world, "colors", {"COLOR": "blue"})
    create_consumer(world, "orders", {"envFrom": [{"configMapRef": {"name": "colors"}}]})

    refused = await bot.says("env unset orders COLOR")

    assert "It comes from ConfigMap colors through `envFrom`." in refused.text
