"""A missing right is reported by name, never as an empty result."""

import pytest
from rigs.bots.chat import Bot
from rigs.clusters.used_rights import find_needed_right, revoke_from_viewers

from bot.core.cluster import Right
from bot.core.command import get, list_
from bot.demo.clusters import DemoClusters

LINES = (
    "apps",
    "myapp",
    "pods myapp",
    "logs myapp",
    "events",
    "events myapp",
    "top myapp",
    "versions",
    "versions myapp",
    "images",
    "images myapp",
    "why myapp",
    "status myapp",
    "get pods",
    "show myapp",
    "show svc/myapp",
    "rollout history myapp",
)
RIGHTS = (
    list_("deployments.apps"),
    list_("replicasets.apps"),
    list_("pods"),
    list_("events"),
    get("pods/log"),
    list_("horizontalpodautoscalers.autoscaling"),
    list_("pods.metrics.k8s.io"),
    list_("endpointslices.discovery.k8s.io"),
    get("services"),
)


@pytest.mark.parametrize("missing", RIGHTS, ids=str)
@pytest.mark.forbidden
async def test_every_reply_names_the_right_that_it_lacked(missing: Right, demo: tuple[Bot, DemoClusters]) -> None:
    bot, world = demo
    dev = world.clusters["dev"]
    await bot.says("deploy myapp v-crash", by="bob")  # so that there is a cause to look for
    revoke_from_viewers(dev.store, missing)

    silent = []
    for line in LINES:
        dev.audit.clear()
        answer = await bot.says(line, by="carol")
        refused = {find_needed_right(entry) for entry in dev.audit if entry.code == 403}
        names_missing_right = (
            f"may not {missing.verb} {missing.resource}" in answer.text and str(missing) in answer.text
        )
        if (missing in refused and not names_missing_right) or "does not answer" in answer.text:
            silent.append((line, answer.text))

    assert silent == []


@pytest.mark.forbidden("list deployments")
async def test_unreadable_app_is_not_reported_missing(demo: tuple[Bot, DemoClusters]) -> None:
    bot, world = demo
    revoke_from_viewers(world.clusters["dev"].store, list_("deployments.apps"))

    card = await bot.says("recommender", by="carol")  # runs on dev only
    logs = await bot.says("logs recommender", by="carol")
    elsewhere = await bot.says("myapp", by="carol")  # on prod as well, which nobody has named
    versions = await bot.says("versions", by="carol")

    unknown = (
        "I cannot tell whether there is an app `recommender` in dev/shop. You may not list deployments in dev/shop."
    )
    assert card.reply.headline == f"There is no command `recommender`. {unknown}"
    assert logs.reply.headline == unknown
    assert "can grant it: list deployments.apps in the namespace shop." in logs.text
    assert elsewhere.reply.headline == "`myapp` is in prod/shop."
    assert "Not checked: You may not list deployments in dev/shop." in elsewhere.text
    assert "shop/myapp  ?  v1" in versions.text


@pytest.mark.forbidden("list pods")
async def test_a_place_is_not_called_fine_by_a_person_who_sees_no_pods(demo: tuple[Bot, DemoClusters]) -> None:
    bot, world = demo
    await bot.says("deploy myapp v-crash", by="bob")
    revoke_from_viewers(world.clusters["dev"].store, list_("pods"))

    answer = await bot.says("apps", by="carol")

    assert "fine" not in answer.reply.headline
    assert "carol may not list pods in dev/shop." in answer.text


@pytest.mark.forbidden("list pods")
async def test_suggestions_omit_commands_that_would_be_refused(demo: tuple[Bot, DemoClusters]) -> None:
    bot, world = demo
    revoke_from_viewers(world.clusters["dev"].store, list_("pods"))

    answer = await bot.says("show pod/nosuch", by="carol")

    assert answer.text == "[bad] dev/shop There is no pod `nosuch` in dev/shop."


async def test_a_person_who_sees_everything_gets_no_note(bot: Bot) -> None:
    for line in LINES:
        assert "Not everything is shown" not in (await bot.says(line, by="carol")).text
