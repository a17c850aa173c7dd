"""What never reaches a person, a log or the ledger: Secret values, tokens, stack traces, live mentions, escapes."""

import logging
from base64 import b64encode
from collections.abc import AsyncIterator

import pytest
from rigs.bots.chat import as_text
from rigs.bots.whole_bot import WholeBot, make_deployment, run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually
from rigs.network.faulty_proxy import ProxiedCall, answer_with, is_dry_run, is_mutating, is_read, refuse_with

import commands
from bot.core.args import Args
from bot.core.command import CommandRegistry, Context, Query, action, query
from bot.core.ledger import ActionState
from bot.core.outbox import Message
from bot.core.plan import Plan, Risk
from bot.core.reply import Reply
from bot.demo import admission
from bot.demo.objects import Json
from bot.demo.store import ObjectStore

CANARY = "canary-7f3a9c"
SECRET_LINES = (
    "get secrets",
    "get secrets --wide",
    "get secrets -A",
    "get secret vault",
    "get secret vault --wide",
    "show secret/vault",
    "show secret vault",
    "show deploy/myapp",
    "show configmap/settings",
    "get configmap settings",
)


@pytest.fixture
async def whole_bot(caplog: pytest.LogCaptureFixture) -> AsyncIterator[WholeBot]:
    """Canaries in a Secret, in an environment, in settings and in what was applied last; bob may read Secrets."""
    caplog.set_level(logging.DEBUG)
    async with run_small_world() as world:
        for cluster in world.clusters.values():
            plant_canaries(cluster.store)
        await eventually(lambda: is_app_available(world.clusters["dev"].store))
        async with run_whole_bot(world, deadline=1.0) as whole_bot:
            yield whole_bot


def plant_canaries(store: ObjectStore) -> None:
    encoded = b64encode(CANARY.encode()).decode()
    applied = f'{{"data":{{"password":"{encoded}"}},"stringData":{{"password":"{CANARY}"}}}}'
    noted = {"kubectl.kubernetes.io/last-applied-configuration": applied}
    secret = {"metadata": {"name": "vault", "namespace": "shop", "annotations": noted}, "data": {"password": encoded}}
    admission.create(store, "secrets", {"apiVersion": "v1", "kind": "Secret", **secret})
    settings = {"app.properties": f"db.password={CANARY}\nurl=postgres://shop:{CANARY}@db/shop\n", "token": CANARY}
    admission.create(
        store,
        "configmaps",
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": "settings", "namespace": "shop", "annotations": noted},
            "data": settings,
        },
    )
    app = make_deployment("myapp")
    app["metadata"]["annotations"] = noted
    container = app["spec"]["template"]["spec"]["containers"][0]
    container["env"] = [
        {"name": "DB_PASSWORD", "value": CANARY},
        {"name": "DATABASE_URL", "value": f"postgres://shop:{CANARY}@db/shop"},
        {"name": "API_KEY", "valueFrom": {"secretKeyRef": {"name": "vault", "key": "password"}}},
    ]
    container["args"] = [f"--token={CANARY}", "--password", CANARY]
    admission.create(store, "deployments.apps", app)
    rbac = "rbac.authorization.k8s.io"
    rule = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list", "watch"]}
    role: Json = {"kind": "ClusterRole", "metadata": {"name": "secrets"}, "rules": [rule]}
    binding: Json = {
        "kind": "ClusterRoleBinding",
        "metadata": {"name": "secrets"},
        "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", "name": "secrets"},
        "subjects": [{"kind": "User", "name": "bob", "apiGroup": rbac}],
    }
    for resource, manifest in (("clusterroles", role), ("clusterrolebindings", binding)):
        admission.create(store, f"{resource}.{rbac}", {"apiVersion": f"{rbac}/v1", **manifest})


def is_app_available(store: ObjectStore) -> bool:
    return bool((store.get("deployments.apps", "shop", "myapp").get("status") or {}).get("availableReplicas") == 3)


def collect_all_output(whole_bot: WholeBot, caplog: pytest.LogCaptureFixture) -> str:
    """All that was said, logged, reported and recorded."""
    reply_text = "\n".join(as_text(reply) + repr(reply) for reply in whole_bot.bot.recorder.replies)
    ledger_text = "\n".join(
        map(repr, (*whole_bot.ledger._records, *whole_bot.ledger.actions, *whole_bot.ledger._outcomes))
    )
    return f"{reply_text}\n{caplog.text}\n{whole_bot.bugs}\n{ledger_text}"


def list_secrets(whole_bot: WholeBot) -> tuple[str, ...]:
    return CANARY, b64encode(CANARY.encode()).decode(), whole_bot.token, "Bearer"


async def test_no_command_shows_a_secret_even_to_a_permitted_reader(
    whole_bot: WholeBot, caplog: pytest.LogCaptureFixture
) -> None:
    examples = [
        line for command in CommandRegistry.of(commands) if isinstance(command, Query) for line in command.examples
    ]
    for line in (*SECRET_LINES, *examples):
        await whole_bot.bot.says(line, by="bob")
    for line in ("deploy myapp v2", "deploy myapp v-bad", "undo myapp", "scale myapp 2", "restart myapp"):
        await whole_bot.bot.says(line, by="bob")

    assert any("vault" in as_text(reply) for reply in whole_bot.bot.recorder.replies)
    assert any(
        proxied_call.path.endswith("/secrets/vault") for proxied_call in whole_bot.dev.calls
    )  # it was really read
    output = collect_all_output(whole_bot, caplog)
    assert [secret for secret in list_secrets(whole_bot) if secret in output] == []
    assert whole_bot.bugs == []


@pytest.mark.parametrize("message", [f"Secret is invalid: data.password: {CANARY}", f"token {CANARY} was not accepted"])
async def test_refusal_about_a_secret_omits_the_servers_message(
    whole_bot: WholeBot, caplog: pytest.LogCaptureFixture, message: str
) -> None:
    whole_bot.dev.inject(
        lambda proxied_call: "/secrets" in proxied_call.path, refuse_with(422, "Invalid", message), times=None
    )

    answer = await whole_bot.bot.says("secret keys vault", by="bob")

    assert "dev does not accept" in answer.reply.headline
    assert CANARY not in collect_all_output(whole_bot, caplog)


@pytest.mark.parametrize("when", [is_read, is_dry_run, is_mutating])
async def test_malformed_response_is_never_quoted(
    whole_bot: WholeBot, caplog: pytest.LogCaptureFixture, when: object
) -> None:
    page = f'<html>{CANARY}</html>{{"kind":"Secret","data":"{CANARY}"'
    whole_bot.dev.inject(when, answer_with(200, page, Set_Cookie=f"session={CANARY}"), times=None)

    await whole_bot.bot.says("deploy myapp v2")
    await whole_bot.bot.says("show myapp")

    assert CANARY not in collect_all_output(whole_bot, caplog)
    assert whole_bot.bugs == []


# -- bugs --------------------------------------------------------------------------------------------------------------


class NoArgs(Args):
    """Break."""


@query("breaks", needs=(), examples=("breaks",))
async def breaks(ctx: Context, args: NoArgs) -> Reply:
    raise RuntimeError(CANARY)


@action("explodes", risk=Risk.LOW, needs=(), examples=("explodes",))
async def explodes(ctx: Context, args: NoArgs) -> Plan:
    raise KeyError(CANARY)


@pytest.mark.parametrize("line", ["breaks", "explodes"])
async def test_a_bug_shows_only_its_reference(line: str) -> None:
    async with (
        run_small_world("myapp") as world,
        run_whole_bot(world, registry=CommandRegistry([breaks, explodes])) as whole_bot,
    ):
        answer = await whole_bot.bot.says(line)

        ((reference, error),) = whole_bot.bugs
        assert answer.reply.headline == f"Something went wrong on my side (reference {reference})."
        assert CANARY in str(error)
        assert CANARY not in answer.text
        assert "Traceback" not in answer.text


async def test_a_bug_in_the_middle_of_an_execution_leaves_an_ending(monkeypatch: pytest.MonkeyPatch) -> None:
    async with run_small_world("myapp") as world, run_whole_bot(world) as whole_bot:

        async def raise_error(*_: object, **__: object) -> None:
            raise RuntimeError(CANARY)

        monkeypatch.setattr(whole_bot.pipeline._submitter._executor, "run", raise_error)
        answer = await whole_bot.bot.says("deploy myapp v2")

        assert "Something went wrong on my side" in answer.reply.headline
        assert CANARY not in answer.text
        assert whole_bot.ledger.states == [ActionState.UNKNOWN]
        assert [record.kind for record in await whole_bot.ledger.list_records()] == ["STARTED", "UNKNOWN"]


async def test_bug_in_a_follow_ends_it_and_shows_its_reference(monkeypatch: pytest.MonkeyPatch) -> None:
    async with run_small_world("myapp") as world, run_whole_bot(world) as whole_bot:

        async def raise_error(*_: object) -> None:
            raise RuntimeError(CANARY)

        monkeypatch.setattr(whole_bot.ledger, "record_revision", raise_error)
        answer = await whole_bot.bot.says("rollout restart myapp", settle=False)
        await whole_bot.pipeline.wait_until_settled("r1")

        output = as_text(whole_bot.bot.recorder.replies[-1])
        assert CANARY not in output
        assert answer.versions
        assert all(state.is_final for state in whole_bot.ledger.states)


async def test_front_end_failure_during_a_follow_leaves_a_result_and_a_report(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async with run_small_world("myapp") as world, run_whole_bot(world) as whole_bot:
        original_post = whole_bot.bot.recorder.post

        async def raise_error(message: Message) -> None:
            if {ActionState.FOLLOWING, ActionState.UNKNOWN} & {*whole_bot.ledger.states}:
                raise ConnectionResetError("the door is gone")
            await original_post(message)

        monkeypatch.setattr(whole_bot.bot.recorder, "post", raise_error)
        await whole_bot.bot.says("deploy myapp v2")
        await eventually(lambda: len(whole_bot.bugs) == 2)

        assert whole_bot.ledger.states == [ActionState.UNKNOWN]
        assert {type(error) for _, error in whole_bot.bugs} == {ConnectionResetError}


# -- text that is not ours ---------------------------------------------------------------------------------------------

EVIL = "<!channel> \x1b[31mred\x1b[0m \x1b]0;title\x07 <@U123> *bold* \u202eevil\u202c \x00 &lt;"


def is_log_request(proxied_call: ProxiedCall) -> bool:
    return proxied_call.path.endswith("/log")


async def test_text_from_a_cluster_arrives_as_plain_text() -> None:
    async with run_small_world() as world:
        store = world.clusters["dev"].store
        app = make_deployment("myapp")
        app["metadata"]["annotations"] = {"note": EVIL, "kubernetes.io/change-cause": EVIL}
        admission.create(store, "deployments.apps", app)
        await eventually(lambda: is_app_available(store))
        async with run_whole_bot(world) as whole_bot:
            whole_bot.dev.inject(is_log_request, answer_with(200, f"{EVIL}\n" * 3), times=None)
            lines = ("show deploy/myapp", "logs myapp", "rollout history myapp", "myapp", "deploy myapp v-bad")
            for line in (*lines, "events myapp", f'deploy myapp v3 --reason "{EVIL}"', f"deploy {EVIL} v2", "versions"):
                await whole_bot.bot.says(line)

            output = "\n".join(as_text(reply) for reply in whole_bot.bot.recorder.replies)
            assert "<!channel>" in output  # as it was written: the doors escape it
            assert "red" in output
            assert [char for char in output if not (char.isprintable() or char in "\n\t\u00a0")] == []
            assert whole_bot.bugs == []
