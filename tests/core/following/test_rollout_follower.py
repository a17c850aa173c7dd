"""A rollout is reported from its first pod to its verdict, with exactly one ending per write."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.fakes.rollouts import (
    BEGAN,
    CRASHED,
    Frame,
    make_container,
    make_event,
    make_pod,
    make_revision,
    make_template,
    make_tracked_write,
    make_workload,
    play_frames,
)

from bot.core.cluster import Gone
from bot.core.errors import Forbidden, NotFound, RefusedBy, Unavailable
from bot.core.following.rollout_watcher import FollowLimits
from bot.core.ledger import RevisionOutcome
from bot.core.plan import FieldChange
from bot.core.pod import Pod
from bot.core.reply import Button, Buttons, Code, Fields, Note, Progress, Text, Tone
from bot.core.rollouts.status import RolloutOutcome
from bot.core.workload import Condition, Revision, Strategy, WorkloadKind, WorkloadStatus

V1, V2 = make_revision(1, "myapp:v1"), make_revision(2, "myapp:v2")
BOTH = (V1, V2)
WRITTEN_WORKLOAD = make_workload(observed=1, status=WorkloadStatus(replicas=3, updated=3, ready=3, available=3))
TRACKED_WRITE = make_tracked_write(WRITTEN_WORKLOAD)
EXCEEDED = Condition("Progressing", "False", "ProgressDeadlineExceeded")
REFUSED = Condition("ReplicaFailure", "True", "FailedCreate", 'pods "myapp-2-x" is forbidden: exceeded quota: q')
AT = "--cluster dev -n shop"


def make_pods(number: int, ready: str, *, image: str = "myapp:v2") -> tuple[Pod, ...]:
    """Pods of a revision, one for each letter of `ready`: R is ready, anything else is not."""
    return tuple(
        make_pod(f"myapp-{number}-{at}", make_container(image, ready=letter == "R"), ready=letter == "R")
        for at, letter in enumerate(ready)
    )


def make_status(updated: int, total: int, available: int) -> WorkloadStatus:
    return WorkloadStatus(replicas=total, updated=updated, ready=available, available=available)


ROLLING = {
    0.0: Frame(WRITTEN_WORKLOAD, (V1,), make_pods(1, "RRR")),
    1.0: Frame(make_workload(status=make_status(1, 4, 3)), BOTH, (*make_pods(1, "RRR"), *make_pods(2, "."))),
    3.0: Frame(make_workload(status=make_status(3, 4, 3)), BOTH, (*make_pods(1, "R"), *make_pods(2, "RR."))),
    6.0: Frame(make_workload(), BOTH, make_pods(2, "RRR")),
}


async def test_deploy_is_reported_pod_by_pod_and_ends_rolled_out() -> None:
    story = await play_frames(ROLLING, TRACKED_WRITE)

    bars = [part for update in story.updates for part in update.parts if isinstance(part, Progress)]
    assert story.phases == ["moving", "ended"]
    assert [(bar.done, bar.total) for bar in bars] == [(0, 3), (2, 3)]
    assert bars[-1].text == "2/3 ready · 1 old pod left · 3 s"
    assert story.updates[0].headline == "Rolling out myapp v2"
    assert (story.last.headline, story.last.tone) == ("myapp v2 rolled out (6 s)", Tone.GOOD)
    assert (story.only.outcome, story.only.revision, story.only.text) == (
        RolloutOutcome.ROLLED_OUT,
        "myapp-2",
        "myapp v2 rolled out (6 s)",
    )
    assert story.outcomes == [("myapp-2", RevisionOutcome.ROLLED_OUT)]


async def test_instant_rollout_does_not_report_0_seconds() -> None:
    story = await play_frames({0.0: ROLLING[6.0]}, TRACKED_WRITE)

    assert story.last.headline == "myapp v2 rolled out"


async def test_the_buttons_are_full_command_lines() -> None:
    story = await play_frames(ROLLING, TRACKED_WRITE)

    def lines(buttons: tuple[Button, ...]) -> dict[str, str]:
        return {button.label: button.line.partition(" --exactly deploy/myapp:")[0] for button in buttons}

    assert lines(list_buttons(story.updates[0].parts)) == {
        "Undo": "undo myapp",
        "Pause": f"rollout pause deploy/myapp {AT}",
    }
    assert lines(list_buttons(story.last.parts)) == {"Undo": "undo myapp", "Logs": f"logs deploy/myapp {AT}"}


async def test_the_plans_own_words_of_success_are_used() -> None:
    story = await play_frames(ROLLING, TRACKED_WRITE, done="runs v2 again")

    assert story.last.headline == story.only.text == "runs v2 again (6 s)"


async def test_a_missing_image_is_stuck_at_once_and_says_what_still_serves() -> None:
    broken = make_container(waiting=("ErrImagePull", "rpc error: code = NotFound desc = myapp:v2: not found"))
    stuck = Frame(
        make_workload(status=make_status(1, 4, 3)), BOTH, (*make_pods(1, "RRR"), make_pod("myapp-2-0", broken))
    )
    failed = replace(stuck, state=make_workload(status=make_status(1, 4, 3), conditions=[EXCEEDED]))

    story = await play_frames({0.0: ROLLING[0.0], 2.0: stuck, 600.0: failed}, TRACKED_WRITE)

    at = story.phases.index("stuck")
    first = next(update for update in story.updates if update.phase.value == "stuck")
    assert story.phases[at:] == ["stuck", "ended"]
    assert min(time for time, update in zip(story.times, story.updates, strict=True) if update is first) <= 2.5
    assert first.headline == "myapp v2 is stuck: image cannot be pulled; v1 still serves 3/3"
    assert first.tone is Tone.BAD
    assert ("Changed", "the image changed from `myapp:v1` to `myapp:v2`") in list_field_items(first.parts)
    assert [button.label for button in list_buttons(first.parts)] == ["Undo", "Events", "Pause"]
    assert story.last.headline == "myapp v2 failed: image cannot be pulled; v1 still serves 3/3"
    assert story.only.outcome is RolloutOutcome.FAILED
    assert story.only.cause is not None
    assert story.outcomes == [("myapp-2", RevisionOutcome.STUCK), ("myapp-2", RevisionOutcome.FAILED)]


async def test_a_cause_that_shows_in_the_pods_alone_is_seen_without_any_news_of_the_workload() -> None:
    broken = make_container(waiting=("CreateContainerConfigError", 'secret "x" not found'))
    quiet_frame = Frame(make_workload(status=make_status(1, 4, 3)), BOTH, (*make_pods(1, "RRR"), *make_pods(2, ".")))
    silent = replace(quiet_frame, pods=(*make_pods(1, "RRR"), make_pod("myapp-2-0", broken)))

    story = await play_frames({0.0: quiet_frame, 5.2: silent, 30.0: Frame(Gone())}, TRACKED_WRITE)

    stuck_at = next(at for at, update in zip(story.times, story.updates, strict=True) if update.phase.value == "stuck")
    assert stuck_at <= 6


async def test_a_stuck_rollout_may_recover() -> None:
    broken = make_container(waiting=("CreateContainerConfigError", 'secret "x" not found'))
    half = make_workload(status=make_status(1, 4, 3))
    stuck = Frame(half, BOTH, (*make_pods(1, "RRR"), make_pod("myapp-2-0", broken)))

    story = await play_frames(
        {0.0: stuck, 20.0: replace(stuck, pods=(*make_pods(1, "RRR"), *make_pods(2, "R"))), 60.0: ROLLING[6.0]},
        TRACKED_WRITE,
    )

    assert story.phases == ["stuck", "moving", "ended"]
    assert story.only.outcome is RolloutOutcome.ROLLED_OUT
    assert story.outcomes == [("myapp-2", RevisionOutcome.STUCK), ("myapp-2", RevisionOutcome.ROLLED_OUT)]


async def test_a_crashing_container_that_is_ready_between_two_crashes_stays_stuck() -> None:
    half = make_workload(status=make_status(1, 4, 3))
    down = make_pod("myapp-2-0", make_container(restarts=2, waiting=("CrashLoopBackOff", ""), last=CRASHED))
    frames = {
        float(at): Frame(half, BOTH, (*make_pods(1, "RRR"), *(make_pods(2, "R") if at % 6 == 3 else (down,))))
        for at in range(0, 60, 3)
    }

    story = await play_frames({**frames, 60.0: Frame(Gone())}, TRACKED_WRITE)

    assert story.phases == ["stuck", "ended"]


async def test_last_lines_of_a_crash_are_read_once_per_cause() -> None:
    down = make_pod("myapp-2-0", make_container(restarts=2, waiting=("CrashLoopBackOff", ""), last=CRASHED))
    frame = Frame(
        make_workload(status=make_status(1, 4, 3)), BOTH, (*make_pods(1, "RRR"), down), log="boom\nat main.py:3\n"
    )

    story = await play_frames({0.0: frame, 30.0: Frame(Gone())}, TRACKED_WRITE)

    codes = [part for part in story.updates[0].parts if isinstance(part, Code)]
    assert codes == [Code("boom\nat main.py:3", title="last lines of web")]
    assert len(story.play.logs_read) == 1
    assert list_buttons(story.updates[0].parts)[1].line == f"logs pod/myapp-2-0 --container web --previous {AT}"


@pytest.mark.parametrize("why", [NotFound("gone"), Forbidden("no", refused_by=RefusedBy.CLUSTER)])
async def test_a_log_or_events_that_may_not_be_read_are_done_without(why: NotFound | Forbidden) -> None:
    down = make_pod("myapp-2-0", make_container(restarts=2, waiting=("CrashLoopBackOff", ""), last=CRASHED))
    events = why if isinstance(why, Forbidden) else ()
    frame = Frame(make_workload(status=make_status(1, 4, 3)), BOTH, (down,), events, log=why)

    story = await play_frames({0.0: frame, 9.0: Frame(Gone())}, TRACKED_WRITE)

    assert story.updates[0].headline == "myapp v2 is stuck: container crashes"
    assert not any(isinstance(part, Code) for part in story.updates[0].parts)


async def test_a_long_line_does_not_push_the_last_words_out_of_a_crash() -> None:
    down = make_pod("myapp-2-0", make_container(restarts=2, waiting=("CrashLoopBackOff", ""), last=CRASHED))
    log = f"{'x' * 100_000}\nERROR out of disk\n"
    frame = Frame(make_workload(status=make_status(1, 4, 3)), BOTH, (*make_pods(1, "RRR"), down), log=log)

    story = await play_frames({0.0: frame, 30.0: Frame(Gone())}, TRACKED_WRITE)

    (code,) = (part for part in story.updates[0].parts if isinstance(part, Code))
    assert code.text.endswith("x… (100,000 characters)\nERROR out of disk")
    assert len(code.text) < 2_000


async def test_a_failing_probe_is_a_hint_and_becomes_the_reason_when_the_deadline_passes() -> None:
    probe_event = (
        make_event("myapp-2-0", "Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 503"),
    )
    half = Frame(
        make_workload(status=make_status(1, 4, 3)), BOTH, (*make_pods(1, "RRR"), *make_pods(2, ".")), probe_event
    )
    failed = replace(half, state=make_workload(status=make_status(1, 4, 3), conditions=[EXCEEDED]))

    story = await play_frames({0.0: half, 600.0: failed}, TRACKED_WRITE)

    notes = [part.text for update in story.updates[:-1] for part in update.parts if isinstance(part, Note)]
    assert story.phases == ["moving", "ended"]
    assert "Container `web` runs, but its readiness probe fails: HTTP probe failed with statuscode: 503." in notes
    assert story.last.headline == "myapp v2 failed: readiness probe fails; v1 still serves 3/3"


async def test_a_deadline_without_any_visible_cause_says_so() -> None:
    failed = make_workload(status=make_status(1, 4, 3), conditions=[EXCEEDED])

    story = await play_frames({0.0: Frame(failed, BOTH, (*make_pods(1, "RRR"), *make_pods(2, ".")))}, TRACKED_WRITE)

    assert story.only.text == "myapp v2 failed: it exceeded its progress deadline; v1 still serves 3/3"


async def test_stalled_rollout_without_an_api_deadline_fails_after_the_limit() -> None:
    sts = WorkloadKind.STATEFUL_SET
    old, new = make_revision(1, "myapp:v1", kind=sts), make_revision(2, "myapp:v2", kind=sts)
    labels = [{"controller-revision-hash": f"myapp-{number}"} for number in (1, 2)]
    observed_workload = make_workload(
        kind=sts, status=WorkloadStatus(replicas=2, updated=1, ready=1, available=1), replicas=2
    )
    both = (
        make_pod("myapp-0", ready=True, owner="myapp", labels=labels[0]),
        make_pod("myapp-1", owner="myapp", labels=labels[1]),
    )
    tracked_write = make_tracked_write(make_workload(kind=sts, replicas=2))

    story = await play_frames(
        {0.0: Frame(observed_workload, (old, new), both)},
        tracked_write,
        limits=FollowLimits(stall=timedelta(minutes=3)),
    )

    assert story.only.text == "myapp v2 failed: nothing moved for 3 min; v1 still serves 1/2"
    assert 180 <= story.times[-1] <= 190
    assert story.outcomes == [("myapp-2", RevisionOutcome.FAILED)]


async def test_faults_of_an_older_revision_are_not_blamed_on_the_new_one() -> None:
    sts = WorkloadKind.STATEFUL_SET
    revisions = (make_revision(1, "myapp:v1", kind=sts), make_revision(2, "myapp:v2", kind=sts))
    broken = make_pod(
        "myapp-1",
        make_container("myapp:v1", waiting=("ImagePullBackOff", "not found")),
        owner="myapp",
        labels={"controller-revision-hash": "myapp-1"},
    )
    observed_workload = make_workload(
        kind=sts, replicas=2, status=WorkloadStatus(replicas=2, updated=0, ready=1, available=1)
    )

    story = await play_frames(
        {0.0: Frame(observed_workload, revisions, (broken,))}, make_tracked_write(observed_workload)
    )

    assert story.phases == ["stuck", "ended"]
    assert story.only.outcome is RolloutOutcome.FAILED
    assert "myapp-1 of an older revision is broken" in story.only.text
    assert story.outcomes == []


async def test_progress_extends_the_limit_but_repeated_states_do_not() -> None:
    ds = WorkloadKind.DAEMON_SET
    new = make_revision(2, "myapp:v2", kind=ds)
    labels = {"controller-revision-hash": "2"}

    def frame(ready: int) -> Frame:
        observed_workload = make_workload(
            kind=ds, replicas=4, status=WorkloadStatus(replicas=4, updated=4, available=ready, ready=ready)
        )
        up = tuple(make_pod(f"p-{at}", ready=at < ready, owner="myapp", labels=labels) for at in range(4))
        return Frame(observed_workload, (new,), up)

    frames = {0.0: frame(0), 50.0: frame(1), 100.0: frame(2)}
    circles = {100.0 + at: frame(1 + at // 10 % 2) for at in range(10, 100, 10)}

    limits = FollowLimits(stall=timedelta(seconds=60))
    story = await play_frames(
        {**frames, **circles}, make_tracked_write(make_workload(kind=ds, replicas=4)), limits=limits
    )

    assert story.only.outcome is RolloutOutcome.FAILED
    assert 160 <= story.times[-1] <= 170


async def test_endless_rollout_is_no_longer_followed_and_the_message_says_so() -> None:
    story = await play_frames({0.0: ROLLING[1.0]}, TRACKED_WRITE, limits=FollowLimits(total=timedelta(minutes=30)))

    assert story.only.outcome is RolloutOutcome.UNKNOWN
    assert story.only.text == "I can no longer follow myapp v2: it has not ended after 30 min, and I stopped watching"
    assert list_buttons(story.last.parts) == (Button("Status", f"rollout status deploy/myapp {AT}"),)


async def test_a_paused_deployment_is_held_with_the_way_on() -> None:
    story = await play_frames(
        {0.0: Frame(make_workload(paused=True, status=make_status(0, 3, 3)), (V1,), make_pods(1, "RRR"))}, TRACKED_WRITE
    )

    assert (story.only.outcome, story.only.text) == (RolloutOutcome.HELD, "myapp v2 waits: its rollout is paused")
    assert [button.label for button in list_buttons(story.last.parts)] == ["Resume"]
    assert story.last.tone is Tone.WARN
    assert story.outcomes == []


async def test_paused_deployment_is_still_scaled_and_the_message_says_so() -> None:
    observed_workload = make_workload(
        replicas=5, paused=True, status=WorkloadStatus(replicas=5, updated=0, ready=5, available=5)
    )
    unnamed = replace(TRACKED_WRITE.target, version="")
    tracked_write = replace(TRACKED_WRITE, changes=(FieldChange("spec.replicas", 3, 5),), target=unnamed, undo="")

    story = await play_frames({0.0: Frame(observed_workload, (V1,), make_pods(1, "RRRRR"))}, tracked_write)

    assert story.only.text == "deploy/myapp has 5/5 pods ready; its rollout is paused"


async def test_on_delete_is_held() -> None:
    observed_workload = make_workload(
        kind=WorkloadKind.STATEFUL_SET, strategy=Strategy("OnDelete", rolling=False), status=make_status(0, 3, 3)
    )

    story = await play_frames({0.0: Frame(observed_workload, ())}, make_tracked_write(observed_workload))

    assert story.only.outcome is RolloutOutcome.HELD
    assert "takes the new version only when it is deleted" in story.only.text


async def test_change_by_another_writer_ends_the_follow() -> None:
    other = make_workload("myapp:v3", generation=3, observed=2)

    story = await play_frames({**ROLLING, 4.0: Frame(other, BOTH)}, TRACKED_WRITE)

    assert story.only.text == "myapp v2 was changed again"
    assert [button.label for button in list_buttons(story.last.parts)] == ["Status"]


async def test_user_who_superseded_the_rollout_is_named() -> None:
    other = make_workload("myapp:v3", generation=3, observed=2)

    bobs = "changed again by @bob (Deploy myapp v3)"
    story = await play_frames({**ROLLING, 4.0: Frame(other, BOTH)}, TRACKED_WRITE, changed_by=bobs)

    assert story.only.text == "myapp v2 was changed again by @bob (Deploy myapp v3)"


@pytest.mark.parametrize("seen", [Gone(), make_workload(uid="u9")])
async def test_a_deleted_workload_is_gone(seen: Gone) -> None:
    story = await play_frames({0.0: ROLLING[0.0], 2.0: Frame(seen)}, TRACKED_WRITE)

    assert story.only.outcome is RolloutOutcome.GONE
    assert story.only.text.startswith("deploy/myapp is gone: it was deleted")


async def test_lost_right_gives_an_unknown_outcome() -> None:
    access_error = Forbidden("alice may no longer watch deployments in dev/shop.", refused_by=RefusedBy.CLUSTER)

    story = await play_frames({0.0: ROLLING[0.0], 2.0: Frame(access_error)}, TRACKED_WRITE)

    assert story.only.text == "I can no longer follow myapp v2: alice may no longer watch deployments in dev/shop"
    assert Text("The change stays applied, and the rollout goes on without me.") in story.last.parts


async def test_without_the_right_to_pods_the_workload_alone_is_followed() -> None:
    no = Forbidden("alice may not list pods in dev/shop.", refused_by=RefusedBy.CLUSTER)
    frames = {at: replace(frame, pods=no) for at, frame in ROLLING.items()}

    story = await play_frames(frames, TRACKED_WRITE)

    assert story.only.outcome is RolloutOutcome.ROLLED_OUT
    notes = [part.text for part in story.updates[0].parts if isinstance(part, Note)]
    assert notes == ["If it gets stuck, I cannot find the cause: alice may not list pods in dev/shop."]


async def test_temporary_refusal_is_treated_as_an_api_server_start() -> None:
    no = Forbidden("alice may not list pods in dev/shop.", refused_by=RefusedBy.CLUSTER)

    story = await play_frames(
        {0.0: replace(ROLLING[0.0], pods=no, get=no), 3.0: ROLLING[1.0], 9.0: ROLLING[6.0]}, TRACKED_WRITE
    )

    assert story.only.outcome is RolloutOutcome.ROLLED_OUT
    assert not any(isinstance(part, Note) for part in story.last.parts)


async def test_losing_access_to_pods_and_workload_ends_the_follow() -> None:
    no = Forbidden("alice may not list pods in dev/shop.", refused_by=RefusedBy.CLUSTER)
    nothing = Forbidden("alice may not get deployments in dev/shop.", refused_by=RefusedBy.CLUSTER)

    story = await play_frames({0.0: ROLLING[0.0], 1.0: replace(ROLLING[1.0], pods=no, get=nothing)}, TRACKED_WRITE)

    assert story.only.outcome is RolloutOutcome.UNKNOWN
    assert "alice may not get deployments" in story.only.text


async def test_a_cluster_that_is_silent_for_a_while_is_named_and_waited_for() -> None:
    down = Unavailable("dev does not answer.")
    frames = {0.0: ROLLING[0.0], 1.0: replace(ROLLING[1.0], pods=down), 20.0: ROLLING[6.0]}

    story = await play_frames(frames, TRACKED_WRITE)

    notes = {part.text for update in story.updates for part in update.parts if isinstance(part, Note)}
    assert notes == {"dev does not answer. Still trying."}
    assert story.only.outcome is RolloutOutcome.ROLLED_OUT


async def test_a_rollout_that_ends_while_pods_cannot_be_read_still_ends() -> None:
    down = Unavailable("dev does not answer.")

    story = await play_frames({0.0: replace(ROLLING[6.0], pods=down)}, TRACKED_WRITE)

    assert (story.only.outcome, story.only.revision) == (RolloutOutcome.ROLLED_OUT, "")
    assert story.outcomes == []


async def test_a_rollout_that_ends_in_a_short_silence_is_still_remembered() -> None:
    down = Unavailable("dev does not answer.")

    story = await play_frames({0.0: replace(ROLLING[6.0], pods=down), 1.2: ROLLING[6.0]}, TRACKED_WRITE)

    assert story.only.revision == "myapp-2"
    assert story.outcomes == [("myapp-2", RevisionOutcome.ROLLED_OUT)]


async def test_pods_that_ended_long_ago_are_not_old_pods_left() -> None:
    evicted = make_pod("myapp-1-9", phase="Failed", reason="Evicted")

    story = await play_frames(
        {0.0: replace(ROLLING[1.0], pods=(evicted, *make_pods(2, "R"))), 3.0: ROLLING[6.0]}, TRACKED_WRITE
    )

    (bar,) = [part for part in story.updates[0].parts if isinstance(part, Progress)]
    assert bar.text == "1/3 ready · 0 s"


async def test_no_replicas_end_at_once_and_prove_nothing_about_the_revision() -> None:
    empty = make_workload(replicas=0, status=WorkloadStatus())

    story = await play_frames({0.0: Frame(empty, BOTH)}, make_tracked_write(empty))

    assert story.only.outcome is RolloutOutcome.ROLLED_OUT
    assert story.times[-1] < 1
    assert story.outcomes == []


async def test_scaling_is_reported_as_scaling_and_judges_no_revision() -> None:
    scaled = replace(TRACKED_WRITE, changes=(FieldChange("spec.replicas", 3, 5),), generation=0, template="", uid="")
    tracked_write = replace(scaled, target=replace(TRACKED_WRITE.target, version=""))
    refused = make_workload(replicas=5, status=make_status(3, 3, 3), conditions=[REFUSED])
    frames = {
        0.0: Frame(refused, BOTH, make_pods(2, "RRR")),
        20.0: Frame(make_workload(replicas=5), BOTH, make_pods(2, "RRRRR")),
    }

    story = await play_frames(frames, tracked_write)

    assert story.updates[0].headline == "deploy/myapp is stuck: quota is full"
    assert ("Changed", "the number of replicas changed from `3` to `5`") in list_field_items(story.updates[0].parts)
    assert story.last.headline == "deploy/myapp scaled to 5 (20 s)"
    assert story.outcomes == []


@pytest.mark.parametrize(
    "change",
    [
        FieldChange('spec.template.metadata.annotations."kubectl.kubernetes.io/restartedAt"', "2025", "2026"),
        FieldChange("spec.template.metadata.annotations", None, {"kubectl.kubernetes.io/restartedAt": "2026"}),
    ],
)
async def test_restart_is_reported_as_a_restart(change: FieldChange) -> None:
    tracked_write = replace(TRACKED_WRITE, changes=(change,), target=replace(TRACKED_WRITE.target, version=""))

    story = await play_frames(ROLLING, tracked_write)

    assert story.updates[0].headline == "Restarting myapp"
    assert story.last.headline == "deploy/myapp restarted (6 s)"


async def test_restarts_on_the_way_are_mentioned_and_older_ones_are_not() -> None:
    shaky = make_pod("myapp-2-0", make_container(ready=True, restarts=2, last=CRASHED), ready=True)
    old = replace(shaky, created=BEGAN - timedelta(days=9))
    single_replica = make_workload(replicas=1)

    new_story = await play_frames({0.0: Frame(single_replica, BOTH, (shaky,))}, make_tracked_write(single_replica))
    old_story = await play_frames({0.0: Frame(single_replica, BOTH, (old,))}, make_tracked_write(single_replica))

    assert new_story.last.tone is Tone.WARN
    assert (
        Note("Its pods restarted 2 times on the way: keep an eye on deploy/myapp.", Tone.WARN) in new_story.last.parts
    )
    assert old_story.last.tone is Tone.GOOD


async def test_ready_pods_that_do_not_count_yet_are_explained() -> None:
    slow = make_workload(status=make_status(3, 3, 0), spec={"minReadySeconds": 30})

    story = await play_frames({0.0: Frame(slow, BOTH, make_pods(2, "RRR")), 30.0: ROLLING[6.0]}, TRACKED_WRITE)

    (bar,) = [part for part in story.updates[0].parts if isinstance(part, Progress)]
    assert bar.text == "3/3 ready · waiting for them to count as available · 0 s"


async def test_messages_are_a_second_apart_unless_the_phase_changes() -> None:
    half = make_workload(status=make_status(1, 4, 3))
    frames: dict[float, Frame] = {}
    for step in range(200):
        ready = "R" * (step % 3) + "." * (3 - step % 3)
        frames[step / 10] = Frame(replace(half), BOTH, make_pods(2, ready))

    story = await play_frames({**frames, 20.0: ROLLING[6.0]}, TRACKED_WRITE)

    gaps = [later - earlier for earlier, later in zip(story.times[:-2], story.times[1:-1], strict=True)]
    assert min(gaps) > 0.99
    assert len(story.updates) > 10


async def test_message_is_rarely_updated_if_only_the_seconds_change() -> None:
    story = await play_frames({0.0: ROLLING[1.0], 300.0: ROLLING[6.0]}, TRACKED_WRITE)

    assert len(story.updates) < 40
    assert max(later - earlier for earlier, later in zip(story.times[:-1], story.times[1:], strict=True)) <= 20


async def test_empty_follow_ends_at_once_without_a_message() -> None:
    story = await play_frames({0.0: Frame(Gone())})

    assert (story.results, story.updates) == ((), [])


async def test_an_app_of_several_workloads_is_one_message() -> None:
    story = await play_frames(ROLLING, TRACKED_WRITE, replace(TRACKED_WRITE, target=replace(TRACKED_WRITE.target)))

    assert [follow_result.text for follow_result in story.results] == ["deploy/myapp v2 rolled out (6 s)"] * 2
    assert story.last.headline == "myapp v2 rolled out (6 s)"
    bars = [part.text for part in story.updates[0].parts if isinstance(part, Progress)]
    assert [bar.split(":")[0] for bar in bars] == ["deploy/myapp", "deploy/myapp"]
    assert [button.label for button in list_buttons(story.last.parts)] == ["Undo", "Logs"]


async def test_each_problem_names_its_workload_if_there_are_several() -> None:
    other = make_workload(name="worker", status=make_status(1, 4, 3))
    tracked_write = make_tracked_write(other)
    stuck = make_workload(status=make_status(1, 4, 3), conditions=[REFUSED])

    mine = {0.0: Frame(stuck, BOTH, make_pods(1, "RRR")), 60.0: Frame(Gone())}

    story = await play_frames(
        mine, TRACKED_WRITE, tracked_write, other_frames={"worker": {0.0: Frame(other), 30.0: Frame(Gone())}}
    )

    first = story.updates[0]
    assert first.headline == "deploy/myapp v2 is stuck: quota is full; v1 still serves 3/3"
    assert [button.label for button in list_buttons(first.parts)] == ["Undo", "Events", "Pause myapp", "Pause worker"]
    assert story.last.headline == "deploy/myapp is gone: it was deleted"


async def test_pod_owner_is_determined_by_revision_and_not_by_selector() -> None:
    strangers = (make_pod("other-9-0", ready=True), make_pod("other-9-1", ready=False))

    story = await play_frames(
        {
            0.0: Frame(make_workload(status=make_status(1, 4, 3)), BOTH, (*strangers, *make_pods(2, "R"))),
            5.0: ROLLING[6.0],
        },
        TRACKED_WRITE,
    )

    (bar,) = [part for part in story.updates[0].parts if isinstance(part, Progress)]
    assert (bar.done, bar.text) == (1, "1/3 ready · 0 s")


async def test_after_a_chain_of_failures_the_revision_that_serves_is_named() -> None:
    bad: Revision = make_revision(3, "myapp:v-bad")
    tracked_write = make_tracked_write(
        make_workload("myapp:v-bad", generation=3), version="v-bad", before="myapp:v-crash"
    )
    broken = make_pod("myapp-3-0", make_container("myapp:v-bad", waiting=("ImagePullBackOff", "not found")))
    observed_workload = make_workload("myapp:v-bad", generation=3, status=make_status(1, 4, 3))
    assert observed_workload.manifest["spec"] == {"template": make_template("myapp:v-bad")}

    story = await play_frames(
        {0.0: Frame(observed_workload, (V1, V2, bad), (*make_pods(1, "RRR"), broken)), 9.0: Frame(Gone())},
        tracked_write,
    )

    assert story.updates[0].headline == "myapp v-bad is stuck: image cannot be pulled; v1 still serves 3/3"


def list_buttons(parts: tuple[object, ...]) -> tuple[Button, ...]:
    return tuple(button for part in parts if isinstance(part, Buttons) for button in part.items)


def list_field_items(parts: tuple[object, ...]) -> tuple[tuple[str, str], ...]:
    return tuple(item for part in parts if isinstance(part, Fields) for item in part.items)


@pytest.mark.parametrize(("step", "read"), [(0.7, False), (6.0, True)])
async def test_events_are_read_only_while_a_rollout_is_stalled(step: float, read: bool) -> None:
    failing = Unavailable("Events were asked for.")
    frames = {at * step: replace(frame, events=failing) for at, frame in enumerate(ROLLING.values())}

    story = await play_frames(frames, TRACKED_WRITE)

    assert (failing.message in str(story.updates)) is read
    assert story.only.outcome is RolloutOutcome.ROLLED_OUT
