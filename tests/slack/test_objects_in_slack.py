"""Manifests, the value of a Secret and a drain through Slack and a database."""

import asyncio
import base64
from random import Random

import pytest
from rigs.bots.chat import as_yaml
from rigs.bots.whole_bot import make_budget, make_config_map, run_small_world
from rigs.clusters.config_maps import read_data
from rigs.samples.canaries import Canaries, make_canary
from rigs.slack.channel import ChannelView
from rigs.slack.running_bot import POLICY, run_bot_in_slack
from rigs.slack.workspace import ALICE, BOB, SHOP

from bot.core.actions.executor import Executor
from bot.demo import admission

VALUE = make_canary(Random(20))  # noqa: S311 - the same at every run
FLOCK = Canaries({"value": VALUE})
WITH_SECRETS = POLICY.replace('reads, "*"', 'reads, "*", "secret *"')
A_SECRET = as_yaml({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "x"}, "stringData": {"a": VALUE}})


@pytest.fixture
async def world():
    async with run_small_world("myapp", "other", replicas=2) as made:
        yield made


@pytest.fixture
async def room(slack, world, tmp_path):
    async with run_bot_in_slack(slack, world, tmp_path, policy=WITH_SECRETS):
        yield ChannelView(slack)
        stored = b"".join(file.read_bytes() for file in tmp_path.glob("steersman.db*"))
        assert FLOCK.find_in(stored.replace(b"\0", b"").decode(errors="replace")) == []


async def test_a_file_as_windows_saves_it_is_applied_from_a_mention(room, world):
    await room.sends_file("apply in shop", "\ufeff" + as_yaml(make_config_map("flags", A="1")).replace("\n", "\r\n"))

    await room.sees("configmap/flags applied")
    assert read_data(world, "flags") == {"A": "1"}


async def test_a_file_with_a_secret_is_refused_before_it_is_stored(room):
    await room.sends_file("apply", A_SECRET)

    assert await room.sees_ephemeral(ALICE.id, "secret set")


async def test_the_form_stays_open_for_bad_yaml_and_takes_a_file(room, world):
    await room.types("apply")
    await room.sees_ephemeral(ALICE.id, "Enter YAML")
    await room.presses("Enter YAML", ALICE.id)

    refused = await room.slack.users.submit(ALICE.id, {"steersman:answer": A_SECRET})
    await room.slack.users.submit(
        ALICE.id, {"steersman:file": await room.uploads(as_yaml(make_config_map("flags", A="1")))}
    )

    await room.sees("configmap/flags applied")
    assert "secret set" in refused.payload["errors"]["manifests"]
    assert read_data(world, "flags") == {"A": "1"}


async def test_an_entered_value_reaches_the_cluster_and_neither_database_log_nor_channel(room, world, capfd):
    typed = await room.slack.users.command(f"secret set vault KEY={VALUE}", ALICE.id, SHOP.id)
    await room.types("secret set vault KEY in prod/shop")
    await room.sees("needs approval")
    await room.presses("Approve", BOB.id)
    await room.sees("Enter value")
    await room.presses("Enter value", ALICE.id)

    await room.slack.users.submit(ALICE.id, {"steersman:answer": VALUE}, copies=2)

    await room.sees("KEY is set in secret/vault", "Undo")
    stored_value = world.clusters["prod"].store.get("secrets", "shop", "vault")["data"]["KEY"]
    assert base64.b64decode(stored_value).decode() == VALUE
    assert "rotate it" in typed.payload["text"]
    assert FLOCK.find_in("".join((*room.slack.record.iter_all_texts(), *capfd.readouterr()))) == []


async def test_a_drain_goes_on_after_a_restart_and_counts_what_was_evicted_before(slack, world, tmp_path):
    room, store = ChannelView(slack), world.clusters["dev"].store
    admission.create(store, "poddisruptionbudgets.policy", make_budget("myapp", 2))
    async with run_bot_in_slack(slack, world, tmp_path):
        await room.types("drain dev-worker-1")
        await room.sees("Confirm")
        await room.presses("Confirm", ALICE.id)
        before = await room.sees("1 evicted", "needs 2 healthy pods")
    store.delete("poddisruptionbudgets.policy", "shop", "myapp")

    async with run_bot_in_slack(slack, world, tmp_path):
        after = await room.sees(
            "is drained: 2 pods evicted", "Uncordon", predicate=lambda slack_message: slack_message.ts == before.ts
        )

    assert "Stop" not in after.words
    assert "dev-worker-1" not in {pod["spec"].get("nodeName") for pod in store.list("pods")}


async def test_a_restart_before_the_write_of_a_value_writes_nothing_and_says_so(slack, world, tmp_path, monkeypatch):
    room, store = ChannelView(slack), world.clusters["dev"].store
    admission.create(store, "secrets", {"metadata": {"name": "vault", "namespace": "shop"}, "data": {"KEY": "eA=="}})
    monkeypatch.setattr(Executor, "run", lambda *_: asyncio.Event().wait())
    monkeypatch.setattr("bot.cli.run._DRAIN_SECONDS", 0.0)
    async with run_bot_in_slack(slack, world, tmp_path, policy=WITH_SECRETS):
        await room.types("secret set vault KEY")
        await room.sees("Enter value")
        await room.presses("Enter value", ALICE.id)
        await slack.users.submit(ALICE.id, {"steersman:answer": VALUE})
        await room.sees("dry run ok")

    async with run_bot_in_slack(slack, world, tmp_path, policy=WITH_SECRETS):
        await room.sees("secret/vault was not changed")

    assert store.get("secrets", "shop", "vault")["data"] == {"KEY": "eA=="}
