"""`audit` and `why` in the chat: whose actions a person may see, and edits made outside the bot."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

from rigs.bots.chat import Bot
from rigs.bots.whole_bot import make_policy_with_grants, run_small_world, run_whole_bot
from rigs.oracle.kubectl import Kubectl, needs_kubectl

from bot.core.ledger import AuditRecord
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.reply import Code, Table
from bot.demo.clusters import ADMIN, DemoClusters


def list_rows(answer_parts: object) -> list[tuple[str, ...]]:
    parts = answer_parts if isinstance(answer_parts, tuple) else ()
    return [row for part in parts if isinstance(part, Table) for row in part.rows]


async def test_audit_shows_actions_and_refusals_to_permitted_readers(bot: Bot) -> None:
    await bot.says("deploy myapp v2")
    await bot.says("deploy myapp v2 to prod", by="carol")
    await bot.says("deploy myapp v2 to prod", by="bob")

    answer = await bot.says("audit", by="carol")

    assert answer.reply.headline.startswith("2 actions and 1 refusal since ")
    audit_rows = [row[1:] for row in list_rows(answer.reply.parts)]
    assert audit_rows[0][:3] == ("@bob", "deploy myapp v2", "prod/shop")
    assert audit_rows[1][:2] == ("@carol", "deploy myapp v2 to prod")
    assert audit_rows[1][3] == "refused: You may not `deploy` in prod/shop."
    assert audit_rows[2][:3] == ("@alice", "deploy myapp v2", "dev/shop")
    assert audit_rows[2][3].startswith("done: myapp v2 rolled out")


async def test_guest_sees_no_audit_and_learns_who_may(bot: Bot) -> None:
    await bot.says("deploy myapp v2")

    answer = await bot.says("audit", by="eve")

    assert answer.reply.headline == "You may not see anything in dev/shop."
    assert "@carol" in answer.text


async def test_a_waiting_action_is_in_the_audit_once_it_was_decided(bot: Bot) -> None:
    await bot.says("scale myapp 0")
    await bot.clicks("Cancel")

    audit_rows = list_rows((await bot.says("audit myapp")).reply.parts)

    assert [(row[2], row[4]) for row in audit_rows] == [("scale myapp 0", "cancelled by @alice")]


async def test_csv_export_has_the_change_and_the_clusters_audit_ids(bot: Bot, world: DemoClusters) -> None:
    await bot.says("deploy myapp v2")

    [code] = [part for part in (await bot.says("audit --csv")).reply.parts if isinstance(part, Code)]

    assert "+ image: myapp:v2" in code.text
    ids = {entry.audit_id for entry in world.clusters["dev"].audit if entry.verb == "patch" and entry.audit_id}
    assert any(audit_id in code.text for audit_id in ids)


async def test_why_names_the_person_the_line_and_the_change(bot: Bot) -> None:
    await bot.says("deploy myapp v2", by="bob")

    answer = await bot.says("why myapp")

    assert "@bob changed deploy/myapp last" in answer.reply.headline
    assert "- image: myapp:v1" in answer.text
    assert "+ image: myapp:v2" in answer.text


async def test_why_of_a_stuck_app_says_the_cause_and_undo_is_a_press_away(bot: Bot) -> None:
    await bot.says("deploy myapp v-bad")

    answer = await bot.says("why myapp")

    assert answer.reply.headline.startswith("deploy/myapp is stuck: image cannot be pulled. @alice changed")
    assert "the image changed from `myapp:v1` to `myapp:v-bad`" in answer.text
    assert "runs v1 again" in (await bot.clicks("Undo")).reply.headline


async def test_why_knows_who_the_gitops_owner_is(bot: Bot) -> None:
    answer = await bot.says("why storefront")

    assert answer.reply.headline.startswith("Argo CD changed deploy/storefront last")
    assert "will restore what is in Git" in answer.text


@needs_kubectl
async def test_why_shows_changes_made_with_kubectl(bot: Bot, world: DemoClusters, tmp_path: Path) -> None:
    await bot.says("deploy myapp v2")
    world.write_kubeconfig(tmp_path / "kubeconfig", ADMIN)
    kubectl = Kubectl(tmp_path / "kubeconfig", tmp_path, "dev")
    await kubectl.run("set image deploy/myapp myapp=myapp:v1 -n shop")
    await kubectl.run("scale deploy/myapp --replicas=4 -n shop")

    answer = await bot.says("why myapp")

    ways = {row[1]: (row[2], row[3]) for row in list_rows(answer.reply.parts)}
    assert ways["kubectl set"] == ("update", "image of myapp")
    assert ways["kubectl scale"] == ("update of scale", "replicas")
    assert "@alice" in ways


async def test_audit_of_an_app_includes_its_workloads_and_the_other_way_round(bot) -> None:
    for line in ("scale deploy/cart-web 3", "deploy cart 1.4.1", "scale search 2"):
        await bot.says(line)

    app, worker = await bot.says("audit 7d cart"), await bot.says("audit 7d deploy/cart-worker")

    assert app.reply.headline.startswith("2 actions")
    assert "scale deploy/cart-web 3" in app.text
    assert worker.reply.headline.startswith("1 action")
    assert "deploy cart 1.4.1" in worker.text


async def test_person_is_found_by_address() -> None:
    policy = make_policy_with_grants()
    policy = replace(policy, people=(*policy.people, replace(policy.people[0], id="U9", name="zed", user="z@a.io")))
    async with run_small_world() as world, run_whole_bot(world, policy=policy) as whole_bot:
        bot, place = whole_bot.bot, Place("dev", "shop")
        at = datetime.now(UTC) - timedelta(minutes=1)
        await whole_bot.ledger.append_record(AuditRecord(at, "DENIED", "", Actor("U9", "zed"), "", "undo x", place, ""))

        for line in ("audit z@a.io", "audit 7d <mailto:z@a.io|z@a.io> in shop", "audit @Z@a.io"):
            assert " by @zed since " in (await bot.says(line, by="bob")).text
        assert "I know nobody called" in (await bot.says("audit nobody@a.io", by="bob")).text
        assert "for myapp" in (await bot.says("audit myapp@dev", by="bob")).text
