"""A cluster that fails before and during a write: one sentence, the right ending, nothing overwritten or done twice."""

from collections.abc import AsyncIterator
from datetime import timedelta

import pytest
from rigs.bots.whole_bot import WholeBot, run_small_world, run_whole_bot
from rigs.network.faulty_proxy import (
    CallFilter,
    Fault,
    ProxiedCall,
    answer_after_forwarding,
    answer_with,
    cut,
    cut_after,
    hang,
    hang_after,
    is_any_call,
    is_dry_run,
    is_mutating,
    is_read,
    refuse_with,
    run_before,
)

from bot.core.ledger import ActionState
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.demo import admission
from bot.demo.objects import Json, deep_copy, get_annotations

LOGIN_PAGE = "<html><body>Please log in to corp-proxy.internal<script>alert(1)</script></body></html>"


@pytest.fixture
async def whole_bot() -> AsyncIterator[WholeBot]:
    async with (
        run_small_world("myapp") as world,
        run_whole_bot(world, deadline=2.0, answer=timedelta(seconds=20)) as whole_bot,
    ):
        yield whole_bot
        assert whole_bot.bugs == []
        assert all(state.is_final or state is ActionState.WAITING for state in whole_bot.ledger.states)


def get_deployment(whole_bot: WholeBot, cluster: str = "dev") -> Json:
    return whole_bot.world.clusters[cluster].store.get("deployments.apps", "shop", "myapp")


def get_image(whole_bot: WholeBot, cluster: str = "dev") -> str:
    image_name: str = get_deployment(whole_bot, cluster)["spec"]["template"]["spec"]["containers"][0]["image"]
    return image_name


def count_writes(whole_bot: WholeBot) -> int:
    """How many writes of ours the API server carried out."""
    return sum(
        entry.code < 300 and not entry.dry_run and entry.verb == "patch" and entry.user_agent.startswith("steersman")
        for entry in whole_bot.world.clusters["dev"].audit
    )


async def get_last_record_kind(whole_bot: WholeBot) -> str:
    return (await whole_bot.ledger.list_records())[-1].kind


def bump_resource_version(whole_bot: WholeBot) -> None:
    """The controller's status, bumped: the resourceVersion moves and nothing of ours does."""
    changed = deep_copy(get_deployment(whole_bot))
    changed["metadata"]["annotations"] = {**get_annotations(changed), "touched": str(whole_bot.dev.count(is_mutating))}
    whole_bot.world.clusters["dev"].store.update("deployments.apps", changed)


def set_image(whole_bot: WholeBot, name: str) -> None:
    changed = deep_copy(get_deployment(whole_bot))
    changed["spec"]["template"]["spec"]["containers"][0]["image"] = name
    admission.update(whole_bot.world.clusters["dev"].store, "deployments.apps", changed)


# -- before the write: nothing happened, and that is certain -----------------------------------------------------------


FAULTS = {
    "is cut off": (cut, "The connection to dev broke before its answer came."),
    "hangs": (hang, "dev did not answer in time."),
    "answers 500": (answer_with(500, "boom"), "dev failed (HTTP 500)"),
    "answers 503": (refuse_with(503, "ServiceUnavailable", "etcd is away"), "dev failed (HTTP 503): etcd is away"),
    "rejects the token": (refuse_with(401, "Unauthorized", "Unauthorized"), "dev does not accept the credentials"),
    "is a login page": (answer_with(200, LOGIN_PAGE, Content_Type="text/html"), "is not what the Kubernetes API sends"),
    "moved away": (answer_with(302, LOGIN_PAGE, Location="https://corp-proxy.internal/"), "is not a Kubernetes API"),
    "is busy for long": (answer_with(429, "", Retry_After="600"), "dev is too busy to answer (429)."),
}


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize(("stage", "when"), [("resolve", is_read), ("preview", is_dry_run)], ids=["resolve", "preview"])
async def test_cluster_failure_before_the_write_is_reported_in_one_sentence(
    whole_bot: WholeBot, stage: str, when: CallFilter, fault: str
) -> None:
    weather, says = FAULTS[fault]
    whole_bot.dev.inject(when, weather, times=None)

    answer = await whole_bot.bot.says("deploy myapp v2")

    assert says in answer.reply.headline or (stage == "preview" and "What answered for dev" in answer.reply.headline)
    assert "\n" not in answer.reply.headline
    assert answer.text.count("\n") >= 1  # with a next step
    assert "corp-proxy" not in answer.text
    assert whole_bot.dev.count(is_mutating) == 0
    assert whole_bot.ledger.actions == ()


def is_scale_read(proxied_call: ProxiedCall) -> bool:
    return proxied_call.method == "GET" and proxied_call.path.endswith("/scale")


@pytest.mark.parametrize("fault", FAULTS)
async def test_cluster_failure_during_planning_is_reported(whole_bot: WholeBot, fault: str) -> None:
    weather, says = FAULTS[fault]
    whole_bot.dev.inject(is_scale_read, weather, times=None)

    answer = await whole_bot.bot.says("scale myapp 5")

    assert says in answer.reply.headline or "What answered for dev" in answer.reply.headline
    assert whole_bot.dev.count(is_mutating) == 0
    assert whole_bot.ledger.actions == ()


@pytest.mark.parametrize(
    ("code", "message", "says"),
    [
        (
            403,
            'pods "myapp" is forbidden: exceeded quota: few, requested: pods=3, limited: pods=2',
            "exceeded quota: few",
        ),
        (
            403,
            'deployments.apps "myapp" is forbidden: violates PodSecurity "restricted:latest"',
            "violates PodSecurity",
        ),
        (400, 'admission webhook "tags.corp.io" denied the request: no tag v2 on Mondays', "no tag v2 on Mondays"),
        (422, 'Deployment.apps "myapp" is invalid: spec.replicas: Invalid value: 7: odd', "Invalid value: 7: odd"),
        (500, 'Internal error occurred: failed calling webhook "tags.corp.io": no endpoints', "failed calling webhook"),
    ],
)
async def test_admission_refusal_in_the_preview_is_quoted(
    whole_bot: WholeBot, code: int, message: str, says: str
) -> None:
    whole_bot.dev.inject(is_dry_run, refuse_with(code, "Forbidden", message))

    answer = await whole_bot.bot.says("deploy myapp v2")

    assert says in answer.reply.headline
    assert whole_bot.dev.count(is_mutating) == 0
    assert whole_bot.ledger.actions == ()


async def test_cluster_outage_is_reported_and_the_cluster_is_used_again_afterwards(whole_bot: WholeBot) -> None:
    await whole_bot.dev.down()
    down = await whole_bot.bot.says("deploy myapp v2")
    await whole_bot.dev.up()
    up = await whole_bot.bot.says("deploy myapp v2")

    assert "dev cannot be reached: 127.0.0.1" in down.reply.headline
    assert "Check that the cluster is up" in down.text
    assert "v2 rolled out" in up.reply.headline


async def test_brief_read_failure_is_not_reported(whole_bot: WholeBot) -> None:
    whole_bot.dev.inject(is_read, cut)
    whole_bot.dev.inject(is_read, answer_with(429, "", Retry_After="0"))

    assert "v2 rolled out" in (await whole_bot.bot.says("deploy myapp v2")).reply.headline


async def test_a_cluster_that_goes_down_between_preview_and_write_leaves_nothing_in_doubt(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("scale myapp 0")
    whole_bot.dev.inject(
        lambda proxied_call: whole_bot.dev.count(is_dry_run) == 2 and not is_dry_run(proxied_call), cut, times=None
    )

    answer = await whole_bot.bot.clicks("Confirm")

    assert "The connection to dev broke before its answer came." in answer.reply.headline
    assert whole_bot.ledger.states == [ActionState.FAILED]
    assert await get_last_record_kind(whole_bot) == "FAILED"
    assert whole_bot.dev.count(is_mutating) == 0


# -- the write: the object itself says whether it happened -------------------------------------------------------------


@pytest.mark.parametrize(
    "fault",
    [
        cut_after,
        hang_after,
        answer_after_forwarding(500),
        answer_after_forwarding(503),
        answer_after_forwarding(200, LOGIN_PAGE),
    ],
)
async def test_a_write_whose_answer_was_lost_is_recognised_and_followed(whole_bot: WholeBot, fault: Fault) -> None:
    whole_bot.dev.inject(is_mutating, fault)

    answer = await whole_bot.bot.says("deploy myapp v2")

    assert "v2 rolled out" in answer.reply.headline
    assert whole_bot.ledger.states == [ActionState.DONE]
    assert get_annotations(get_deployment(whole_bot))[ACTION_ANNOTATION] == whole_bot.ledger.last.id
    assert count_writes(whole_bot) == 1


async def test_a_scaling_whose_answer_was_lost_is_recognised_by_its_result(whole_bot: WholeBot) -> None:
    whole_bot.dev.inject(is_mutating, cut_after)

    assert "5 replicas" in (await whole_bot.bot.says("scale myapp 5")).reply.headline
    assert whole_bot.ledger.states == [ActionState.DONE]


@pytest.mark.parametrize("fault", [cut, hang, answer_with(500), answer_with(503), answer_with(200, LOGIN_PAGE)])
async def test_write_that_did_not_arrive_is_reported_as_unknown(whole_bot: WholeBot, fault: Fault) -> None:
    whole_bot.dev.inject(is_mutating, fault)

    answer = await whole_bot.bot.says("deploy myapp v2")

    assert "not known" in answer.reply.headline
    assert "When I looked again it had not happened, but it still may." in answer.text
    assert "before you repeat the command" in answer.text
    assert whole_bot.ledger.states == [ActionState.UNKNOWN]
    assert await get_last_record_kind(whole_bot) == "UNKNOWN"
    assert whole_bot.dev.count(is_mutating) == 1  # never sent twice
    assert get_image(whole_bot) == "myapp:v1"


async def test_a_cluster_that_dies_with_the_write_leaves_it_unknown(whole_bot: WholeBot) -> None:
    whole_bot.dev.inject(is_mutating, cut_after)
    whole_bot.dev.inject(lambda proxied_call: whole_bot.dev.count(is_mutating) > 0, cut, times=None)

    answer = await whole_bot.bot.says("deploy myapp v2")

    assert "not known" in answer.reply.headline
    assert "I could not check the result." in answer.text
    assert whole_bot.ledger.states == [ActionState.UNKNOWN]


async def test_a_cluster_that_comes_back_soon_is_asked_whether_the_write_arrived(whole_bot: WholeBot) -> None:
    whole_bot.dev.inject(is_mutating, cut_after)
    whole_bot.dev.inject(lambda proxied_call: whole_bot.dev.count(is_mutating) > 0, answer_with(503), times=2)

    assert "v2 rolled out" in (await whole_bot.bot.says("deploy myapp v2")).reply.headline
    assert whole_bot.ledger.states == [ActionState.DONE]


# -- others write too --------------------------------------------------------------------------------------------------


async def test_a_status_that_moves_all_the_time_does_not_stop_a_write(whole_bot: WholeBot) -> None:
    whole_bot.dev.inject(is_mutating, run_before(lambda: bump_resource_version(whole_bot)), times=3)

    answer = await whole_bot.bot.says("deploy myapp v2")

    assert "v2 rolled out" in answer.reply.headline
    assert whole_bot.dev.count(is_mutating) == 4
    assert count_writes(whole_bot) == 1


async def test_concurrent_edit_of_the_same_field_is_never_overwritten(whole_bot: WholeBot) -> None:
    whole_bot.dev.inject(is_mutating, run_before(lambda: set_image(whole_bot, "myapp:v7")))

    answer = await whole_bot.bot.says("deploy myapp v2")

    assert "deployment/myapp was changed by another user meanwhile." in answer.reply.headline
    assert "Nothing was written." in answer.text
    assert whole_bot.ledger.states == [ActionState.STALE]
    assert get_image(whole_bot) == "myapp:v7"
    assert count_writes(whole_bot) == 0


async def test_an_app_that_is_deleted_in_between_is_stale(whole_bot: WholeBot) -> None:
    store = whole_bot.world.clusters["dev"].store
    whole_bot.dev.inject(is_mutating, run_before(lambda: store.delete("deployments.apps", "shop", "myapp")))

    answer = await whole_bot.bot.says("deploy myapp v2")

    assert "There is no deployments/myapp in dev/shop" in answer.reply.headline or "is gone" in answer.reply.headline
    assert whole_bot.ledger.last.state in (ActionState.STALE, ActionState.FAILED)


async def test_a_busy_server_is_asked_again_when_it_says_and_not_before(whole_bot: WholeBot) -> None:
    whole_bot.dev.inject(is_mutating, answer_with(429, "", Retry_After="1"))

    answer = await whole_bot.bot.says("deploy myapp v2")

    assert "v2 rolled out" in answer.reply.headline
    assert whole_bot.dev.count(is_mutating) == 2
    assert count_writes(whole_bot) == 1


async def test_a_server_that_asks_for_ten_minutes_is_not_waited_for(whole_bot: WholeBot) -> None:
    whole_bot.dev.inject(is_mutating, answer_with(429, "", Retry_After="600"))

    answer = await whole_bot.bot.says("deploy myapp v2")

    assert "dev is too busy to answer (429)." in answer.reply.headline
    assert "Try again in 600 s." in answer.text
    assert whole_bot.ledger.states == [ActionState.FAILED]
    assert get_image(whole_bot) == "myapp:v1"


# -- several clusters --------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("fault", [cut, hang, answer_with(503)])
async def test_one_cluster_that_is_away_does_not_block_the_other(whole_bot: WholeBot, fault: Fault) -> None:
    whole_bot.dev.inject(is_any_call, fault, times=None)

    versions = await whole_bot.bot.says("versions", by="bob")
    deployed = await whole_bot.bot.says("deploy myapp v2 to prod", by="bob")

    assert "myapp" in versions.text
    assert "v1" in versions.text
    assert "dev does not answer" in versions.text
    assert "v2 rolled out" in deployed.reply.headline
    assert get_image(whole_bot, "prod") == "myapp:v2"


async def test_a_namespace_that_may_be_on_the_cluster_that_is_away_is_not_denied(whole_bot: WholeBot) -> None:
    whole_bot.prod.inject(is_any_call, answer_with(503), times=None)

    answer = await whole_bot.bot.says("pods in only-there", by="bob")

    assert "prod failed (HTTP 503)" in answer.reply.headline
