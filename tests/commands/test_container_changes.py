"""`env`, `resources` and `image pin`: one container changed in place, shown first, and undone exactly."""

import pytest


async def test_the_environment_tells_each_source_and_no_secret(bot) -> None:
    answer = await bot.says("env myapp")

    assert "NODE_NAME  from field spec.nodeName" in answer.text
    assert "*  all keys of Secret myapp-secrets" in answer.text


async def test_a_variable_is_set_and_its_undo_takes_back_exactly_that(bot) -> None:
    await bot.says("env set myapp LOG_LEVEL=info")
    changed = await bot.says("env set myapp LOG_LEVEL=debug")
    assert "myapp runs with LOG_LEVEL=debug" in changed.text

    await bot.clicks("Undo")

    assert "LOG_LEVEL  info" in (await bot.says("env get myapp")).text


@pytest.mark.parametrize(
    ("line", "says"),
    [
        ("env set myapp DB_PASSWORD=hunter2", "DB_PASSWORD looks like a secret"),
        ("env set myapp DATABASE=postgres://me:hunter2@db", "DATABASE looks like a secret"),  # pragma: allowlist secret
        ("env set myapp LOG_LEVEL", "`LOG_LEVEL` sets no variable."),
        ("env set myapp 1X=2", "`1X=2` sets no variable."),
        ("env unset myapp NOPE", "sets no variable `NOPE`"),
        ("env set myapp X=1 -c nope", "has no container `nope`"),
        ("env set cart X=1", "Which one do you mean?"),
        ("resources myapp cpu=lots", "`lots` is not a valid amount of cpu."),
        ("resources myapp disk=1Gi", "`disk=1Gi` sets no resource."),
        ("resources myapp memory=2Gi", "The memory request 2Gi is above the limit 512Mi."),
        ("resources myapp cpu=100m", "already has these resources"),
    ],
)
async def test_invalid_change_is_refused_and_changes_nothing(demo, line: str, says: str) -> None:
    bot, world = demo
    before = [deployment["spec"] for deployment in world.clusters["dev"].store.list("deployments.apps")]

    answer = await bot.says(line)

    assert says in answer.text
    assert "hunter2" not in answer.text
    assert [deployment["spec"] for deployment in world.clusters["dev"].store.list("deployments.apps")] == before


async def test_resources_are_shown_changed_and_undone(bot) -> None:
    before = (await bot.says("resources myapp")).text
    assert "cpu  100m  500m" in before

    changed = await bot.says("resources myapp cpu=200m/1 memory=256Mi")
    assert "cpu request 200m, memory request 256Mi, cpu limit 1" in changed.text
    await bot.clicks("Undo")

    assert (await bot.says("resources myapp")).text == before


async def test_a_limit_is_set_without_its_request(bot) -> None:
    await bot.says("kubectl set resources deploy/myapp --limits=cpu=2")

    assert "cpu  100m  2" in (await bot.says("resources myapp")).text


async def test_an_image_is_pinned_to_what_runs_and_passes_the_gates_of_a_deploy(bot) -> None:
    pinned = await bot.says("image pin myapp")
    waits = await bot.says("image pin myapp to prod")

    assert "myapp is pinned to myapp:v1@sha256:" in pinned.text
    assert "needs approval" in waits.text
    assert "is pinned already" in (await bot.says("image pin myapp")).text


async def test_a_version_that_does_not_run_yet_is_not_pinned_to_the_digest_of_the_one_before(demo) -> None:
    bot, _ = demo
    await bot.says("deploy myapp v-bad")

    assert "A rollout of deploy/myapp is under way in dev/shop." in (await bot.says("image pin myapp")).text
