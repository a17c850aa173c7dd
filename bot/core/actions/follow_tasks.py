"""Background tasks that follow each action's rollout, from its write to its final state."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial
from typing import Final, Protocol

from bot.core.actions.approval_card import build_card_edit
from bot.core.actions.drain import NodeDrain
from bot.core.actions.executor import Executor
from bot.core.actions.full_change import build_full_change_button
from bot.core.actions.resume_state import RunningAction
from bot.core.clock import Clock
from bot.core.errors import NotFound, SteersmanError, StoreUnavailable, Superseded
from bot.core.following.follower import Follower, run_phases
from bot.core.following.object_follower import DeletionFollower, ObjectFollower, is_followed_object
from bot.core.following.progress import FollowResult, Phase, ProgressUpdate
from bot.core.following.rollout_follower import RolloutFollower
from bot.core.following.rollout_watcher import FollowLimits
from bot.core.image import format_version
from bot.core.ledger import ActionRecord, ActionState, Ledger, RevisionOutcome, RevisionRecord
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.outbox import Message, Notice
from bot.core.plan import Plan, Unchanged, Verb
from bot.core.reply import Buttons, Mention, Reply, Text, Tone
from bot.core.responder import Responder
from bot.core.rollouts.app_state import find_main_container
from bot.core.rollouts.status import RolloutOutcome
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.workload import Workload


class EndAction(Protocol):
    """Ends an action with a result, and reports it. Raises `Stale` if it has already ended."""

    async def __call__(
        self,
        record: ActionRecord,
        state: ActionState,
        result: str,
        responder: Responder,
        reply: Reply,
        notices: tuple[Message, ...] = (),
    ) -> None: ...


_NOTIFY_AFTER: Final = timedelta(minutes=1)
"""After so long the requester looks elsewhere, so the end is worth a notification."""
_STUCK: Final = "stuck"
_ENDED: Final = "ended"


class FollowTasks:
    """Each action that is followed gets exactly one ending: the verdict, or UNKNOWN with the reason."""

    def __init__(
        self,
        ledger: Ledger,
        executor: Executor,
        clock: Clock,
        end_action: EndAction,
        limits: FollowLimits,
        report: Callable[[str, Exception], None],
        is_production: Callable[[str], bool],
    ) -> None:
        self._is_production = is_production
        self._ledger = ledger
        self._executor = executor
        self._clock = clock
        self._end_action = end_action
        self._limits = limits
        self._report = report
        self._tasks: dict[str, tuple[asyncio.Task[None], ActionRecord]] = {}
        self._settled_events: dict[str, asyncio.Event] = {}

    @property
    def action_ids(self) -> frozenset[str]:
        """The ids of the actions that are followed here."""
        return frozenset(self._tasks)

    def start_following(self, running: RunningAction) -> None:
        """Follow an action whose writes are done, replacing any task from an earlier epoch."""
        record = running.record
        if record.id in self._tasks:
            self._tasks[record.id][0].cancel()
        settled_event = self._settled_events.setdefault(record.request, asyncio.Event())
        task = asyncio.create_task(self._follow_action(running, settled_event), name=f"follow {record.id}")
        self._tasks[record.id] = (task, record)
        task.add_done_callback(partial(self._remove_task, record))

    async def wait_until_settled(self, request_id: str) -> None:
        """Wait until the follow that a request began is stuck or has ended; at once where there is none."""
        if event := self._settled_events.get(request_id):
            await event.wait()

    async def close(self) -> tuple[ActionRecord, ...]:
        """Stop all tasks, and return the actions that they followed."""
        following = list(self._tasks.values())
        for task, _ in following:
            task.cancel()
        await asyncio.gather(*(task for task, _ in following), return_exceptions=True)
        return tuple(record for _, record in following)

    def _remove_task(self, record: ActionRecord, task: "asyncio.Task[None]") -> None:
        if self._tasks.get(record.id) == (task, record):
            del self._tasks[record.id]
            self._settled_events.pop(record.request).set()  # a task cancelled before it started cannot do this
        if task.cancelled() or isinstance(error := task.exception(), StoreUnavailable | Superseded | None):
            return
        if isinstance(error, Exception):
            self._report(record.id, error)  # reporting the end failed too

    async def _follow_action(self, running: RunningAction, settled_event: asyncio.Event) -> None:
        record, plan = running.record, running.resume_state.proposal.plan
        parts = running.resume_state.proposal.parts
        last_reply = Reply(plan.summary, Tone.WAIT, parts, running.place)
        sent_notices: list[str] = []

        async def on_update(update: ProgressUpdate) -> None:
            nonlocal last_reply
            last_reply = Reply(update.headline, update.tone, (*parts, *update.parts), running.place)
            if update.phase is not Phase.ENDED:  # the verdict is said with the action's ending
                await running.responder(last_reply)
            if update.phase is Phase.STUCK:
                settled_event.set()
                if not sent_notices:
                    sent_notices.append(_STUCK)
                    for card in build_card_edit(record, update.headline, ActionState.FAILED):
                        await running.responder.deliver(card)
                    await running.responder.deliver(await self._build_notice(running, _STUCK, last_reply))

        try:
            follow_results = await run_phases(
                self._list_phases(running),
                running.resume_state.tracked_writes,
                on_update,
                partial(self._remember, record),
            )
        except (StoreUnavailable, Superseded):
            raise  # it has no result yet: the next process that takes it follows it again
        except Exception as error:  # noqa: BLE001 - a follow must end with a word, whatever broke
            self._report(record.id, error)
            reason = error.message if isinstance(error, SteersmanError) else f"reference {record.id}"
            text = Text("The change stays applied; `status` shows the current state.")
            reply = Reply(f"I can no longer follow this rollout: {reason}", Tone.WARN, (*parts, text), running.place)
            await self._end_action(record, ActionState.UNKNOWN, "the follow broke", running.responder, reply)
            return
        result, state = (
            "; ".join(follow_result.text for follow_result in follow_results),
            _derive_final_state(follow_results),
        )
        elapsed = self._clock.now() - (record.began or record.created)
        notice_key = _STUCK if sent_notices and state is not ActionState.DONE else _ENDED
        should_notify = sent_notices or state is not ActionState.DONE or elapsed >= _NOTIFY_AFTER
        replaced = all(follow_result.outcome is RolloutOutcome.REPLACED for follow_result in follow_results)
        notices = (
            (await self._build_notice(running, notice_key, last_reply, replaced=replaced),) if should_notify else ()
        )
        await self._end_action(
            record, state, result, running.responder, last_reply.plus(*build_full_change_button(record)), notices
        )

    def _list_phases(self, running: RunningAction) -> tuple[Follower, ...]:
        """Return the phases that an action passes after its writes, in order."""
        plan, reader, clock, total = running.resume_state.proposal.plan, running.reader, self._clock, self._limits.total
        if plan.drain:
            return (NodeDrain(running, plan.drain, self._executor, self._ledger, clock, total),)
        if deleted_uid := _find_deleted_uid(plan):
            return (DeletionFollower(reader, clock, total, deleted_uid),)
        if is_followed_object(running.resume_state.tracked_writes[0]):
            return (ObjectFollower(reader, clock, total),)
        record_outcome = partial(self._remember, running.record)
        describe_change = partial(describe_later_change, self._ledger, since=running.record.ran_at)
        return (RolloutFollower(reader, clock, self._limits, record_outcome, describe_change, plan.done),)

    async def _remember(
        self, record: ActionRecord, write: TrackedWrite, revision: str, outcome: RevisionOutcome, number: int
    ) -> None:
        now = self._clock.now()
        await self._ledger.record_revision(
            RevisionRecord(write.uid, revision, outcome, now, record.actor, record.id, number)
        )

    async def _build_notice(
        self, running: RunningAction, notice_key: str, reply: Reply, *, replaced: bool = False
    ) -> Message:
        """The state in a new message that mentions the requester, with its buttons: edits notify nobody."""
        record = running.record
        problem_text = "your change was replaced." if replaced else "please look at this."
        mention_text = "your change is done." if reply.tone is Tone.GOOD else problem_text
        buttons = tuple(part for part in reply.parts if isinstance(part, Buttons))
        kind = Notice.CHANNEL if self._is_production(record.place.cluster) else Notice.THREAD
        return await running.responder.build_notice(
            notice_key, replace(reply, parts=(Mention((record.actor,), text=mention_text), *buttons)), kind
        )


def _find_deleted_uid(plan: Plan) -> str:
    """Return the uid of the followed object if the plan deletes it, otherwise ""."""
    deletions = (step for step in plan.steps if step.verb is Verb.DELETE and step.target == plan.follow[0].ref)
    return next((step.expects.uid for step in deletions if isinstance(step.expects, Unchanged)), "")


def _derive_final_state(follow_results: Sequence[FollowResult]) -> ActionState:
    verdicts = {follow_result.outcome for follow_result in follow_results}
    if verdicts & {RolloutOutcome.FAILED, RolloutOutcome.REPLACED}:
        return ActionState.FAILED
    return ActionState.UNKNOWN if RolloutOutcome.UNKNOWN in verdicts else ActionState.DONE


async def describe_later_change(ledger: Ledger, workload: Workload, since: datetime) -> str:
    """Return what another action of ours did to the workload ("rolled back to v1 by @bob"); "" where it was none.

    An undo by kubectl brings back the annotation of an older action, so only one that ran after `since` counts.
    """
    try:
        action = await ledger.get_action(workload.annotations.get(ACTION_ANNOTATION, ""))
    except NotFound:
        return ""
    if action.ran_at <= since:
        return ""
    if action.undoes:
        version = format_version(find_main_container(workload, workload.name).image)
        return f"rolled back to {version} by @{action.actor.name}"
    return f"changed again by @{action.actor.name} ({action.summary})"
