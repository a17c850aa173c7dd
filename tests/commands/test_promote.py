"""`promote`: the digest that runs well in one place is deployed to another, through the gates of `deploy`."""

import pytest


def read_image(world, cluster: str, app: str = "myapp") -> str:
    workload = world.clusters[cluster].store.get("deployments.apps", "shop", app)
    return workload["spec"]["template"]["spec"]["containers"][0]["image"]


@pytest.mark.parametrize("line", ["promote myapp --from dev --to prod", "promote myapp from dev to prod"])
async def test_the_same_digest_comes_to_production_once_it_is_approved(demo, line: str) -> None:
    bot, world = demo
    await bot.says("deploy myapp v2")
    before = read_image(world, "prod")

    asked = await bot.says(line)
    waiting = read_image(world, "prod")
    answer = await bot.clicks("Approve", by="bob")

    assert "Promote myapp v2 from dev/shop to prod/shop" in asked.text
    assert f"dev/shop runs {read_image(world, 'dev')}, prod/shop runs {before}." in asked.text
    assert waiting == before
    assert "v2" in answer.text
    assert read_image(world, "prod").startswith(f"{read_image(world, 'dev')}@sha256:")


async def test_unhealthy_version_is_not_promoted(demo) -> None:
    bot, world = demo
    await bot.says("deploy myapp v-bad")
    before = read_image(world, "prod")

    answer = await bot.says("promote myapp --from dev --to prod")

    assert "only what runs well is promoted" in answer.text
    assert read_image(world, "prod") == before


@pytest.mark.parametrize(
    ("line", "says"),
    [
        ("promote myapp --from dev", "myapp is in dev/shop already."),
        ("promote myapp from dev", "myapp is in dev/shop already."),
        ("promote myapp --from stage --to prod", "There is no cluster `stage` that you may see."),
        ("promote myapp --to prod", "needs `--from`"),
    ],
)
async def test_a_place_that_is_missing_or_wrong_is_named(demo, line: str, says: str) -> None:
    bot, _ = demo

    assert says in (await bot.says(line)).text
