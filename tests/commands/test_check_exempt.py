"""`check exempt`: a finding does not count until a day, every report says so, and an undo lets it count again."""

import re

from rigs.bots.chat import Bot

LINE = "check exempt myapp shared-volume --until 2999-01-31 --reason 'moves to S3'"
EXEMPTION_LINE = "shared-volume of deploy/myapp until 2999-01-31: moves to S3"


def parse_score(answer) -> int:
    return int(re.search(r"scores (\d+)", answer.text)[1])


def annotate_myapp(world, **annotations: str) -> None:
    store = world.clusters["dev"].store
    myapp = store.get("deployments.apps", "shop", "myapp")
    merged = {**myapp["metadata"].get("annotations", {}), **annotations}
    store.update("deployments.apps", {**myapp, "metadata": {**myapp["metadata"], "annotations": merged}})


async def test_an_exempt_finding_does_not_count_and_every_report_lists_it(bot: Bot) -> None:
    before = await bot.says("check myapp --details")

    answer = await bot.says(LINE)
    after = await bot.says("check myapp --details")

    assert answer.text.startswith("[good] dev/shop shared-volume of deploy/myapp does not count until 2999-01-31")
    assert parse_score(after) > parse_score(before)
    assert "which one node can mount" not in after.text
    for line in ("check myapp", "check", "check --only shared-volume"):
        assert EXEMPTION_LINE in (await bot.says(line)).text
    assert "2999-01-31 moves to S3" in (await bot.says("check --csv")).text


async def test_the_undo_of_an_exemption_lets_the_finding_count_again(bot: Bot) -> None:
    await bot.says(LINE)

    answer = await bot.clicks("Undo")

    assert "shared-volume of deploy/myapp counts again" in answer.text
    assert "which one node can mount" in (await bot.says("check myapp --details")).text


async def test_the_undo_of_a_longer_exemption_brings_back_the_shorter_one(bot: Bot) -> None:
    await bot.says(LINE)
    await bot.says(LINE.replace("2999", "3999"))

    await bot.clicks("Undo")

    assert EXEMPTION_LINE in (await bot.says("check myapp --details")).text


async def test_an_exemption_that_is_over_counts_again_and_says_since_when(demo) -> None:
    bot, world = demo
    annotate_myapp(world, **{"exempt.steersman.dev/shared-volume": "2020-01-31 moves to S3"})

    answer = await bot.says("check myapp --details")

    assert "which one node can mount (exempt until 2020-01-31)" in answer.text


async def test_an_ingress_of_two_apps_is_exempt_when_both_are(demo) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    ingress = store.get("ingresses.networking.k8s.io", "shop", "myapp")
    search = {"backend": {"service": {"name": "search", "port": {"number": 80}}}, "path": "/s", "pathType": "Prefix"}
    rule = {**ingress["spec"]["rules"][0], "http": {"paths": [*ingress["spec"]["rules"][0]["http"]["paths"], search]}}
    store.update("ingresses.networking.k8s.io", {**ingress, "spec": {**ingress["spec"], "rules": [rule]}})
    await bot.says("check exempt myapp ingress-class --until 2999-01-31 --reason 'new controller'")

    single_check = await bot.says("check --only ingress-class")
    await bot.says("check exempt search ingress-class --until 2999-01-31 --reason 'new controller'")
    both = await bot.says("check --only ingress-class")

    assert single_check.reply.headline == "Ingress with a deprecated annotation: 1 of 1 in dev/shop."
    assert both.reply.headline == "All that fails `ingress-class` in dev/shop is exempt."


async def test_an_exemption_needs_a_day_to_come_a_reason_and_a_known_check(bot: Bot) -> None:
    assert "2020-01-31 is over." in (await bot.says(LINE.replace("2999", "2020"))).text
    assert "--until" in (await bot.says("check exempt myapp shared-volume --reason x")).text
    assert "--reason" in (await bot.says("check exempt myapp shared-volume --until 2999-01-31")).text
    assert "such as 2027-01-31" in (await bot.says(LINE.replace("2999-01-31", "soon"))).text
    assert "Did you mean `shared-volume`?" in (await bot.says(LINE.replace("volume", "volumes"))).text
    assert "is not exempt from shared-volume" in (await bot.says("check unexempt myapp shared-volume")).text
