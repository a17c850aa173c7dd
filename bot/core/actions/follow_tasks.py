"""Background tasks that follow each action's rollout, from its write to its final state."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial
from typing import Final, Protocol

from bot.core.actions.approval_card import on_card
from bot.core.actions.drain import NodeDrain
from bot.core.actions.executor import Executor
from bot.core.actions.full_change import offer_full_change
from bot.core.actions.work import RunningAction
from bot.core.clock import Clock
from bot.core.errors import NotFound, SteersmanError, StoreUnavailable, Superseded
from bot.core.image import version_of
from bot.core.ledger import ActionRecord, Fate, Ledger, RevisionFate, State
from bot.core.message import Message, Notice
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.plan import Plan, Same, Verb
from bot.core.reply import Buttons, Mention, Reply, Text, Tone
from bot.core.responder import Responder
from bot.core.rollouts.app_state import main_container
from bot.core.rollouts.follow import RolloutFollower
from bot.core.rollouts.follower import Follower, run_phases
from bot.core.rollouts.object_follow import DeletionFollower, ObjectFollower, is_object
from bot.core.rollouts.progress import Ending, Phase, Update
from bot.core.rollouts.status import Verdict
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.rollouts.watcher import Limits
from bot.core.workload import Workload


class End(Protocol):
    """Ends an action with a result, and reports it. Raises `Stale` if it has already ended."""

    async def __call__(
        self,
        record: ActionRecord,
        state: State,
        result: str,
        voice: Responder,
        reply: Reply,
        notices: tuple[Message, ...] = (),
    ) -> None: ...


_LONG: Final = timedelta(minutes=1)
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
        end: End,
        limits: Limits,
        report: Callable[[str, Exception], None],
        production: Callable[[str], bool],
    ) -> None:
        self._production = production
        self._ledger = ledger
        self._executor = executor
        self._clock = clock
        self._end = end
        self._limits = limits
        self._report = report
        self._tasks: dict[str, tuple[asyncio.Task[None], ActionRecord]] = {}
        self._settled: dict[str, asyncio.Event] = {}

    @property
    def under_way(self) -> frozenset[str]:
        """The ids of the actions that are followed here."""
        return frozenset(self._tasks)

    def begin(self, deed: RunningAction) -> None:
        """Follow an action whose writes are done, replacing any task from an earlier epoch."""
        record = deed.record
        if record.id in self._tasks:
            self._tasks[record.id][0].cancel()
        settled = self._settled.setdefault(record.request, asyncio.Event())
        task = asyncio.create_task(self._follow(deed, settled), name=f"follow {record.id}")
        self._tasks[record.id] = (task, record)
        task.add_done_callback(partial(self._forget, record))

    async def settled(self, request_id: str) -> None:
        """Wait until the follow that a request began is stuck or has ended; at once where there is none."""
        if event := self._settled.get(request_id):
            await event.wait()

    async def close(self) -> tuple[ActionRecord, ...]:
        """Stop all tasks, and return the actions that they followed."""
        following = list(self._tasks.values())
        for task, _ in following:
            task.cancel()
        await asyncio.gather(*(task for task, _ in following), return_exceptions=True)
        return tuple(record for _, record in following)

    def _forget(self, record: ActionRecord, task: "asyncio.Task[None]") -> None:
        if self._tasks.get(record.id) == (task, record):
            del self._tasks[record.id]
            self._settled.pop(record.request).set()  # a task cancelled before it started cannot do this
        if task.cancelled() or isinstance(error := task.exception(), StoreUnavailable | Superseded | None):
            return
        if isinstance(error, Exception):
            self._report(record.id, error)  # reporting the end failed too

    async def _follow(self, deed: RunningAction, settled: asyncio.Event) -> None:
        record, plan = deed.record, deed.work.offer.plan
        parts = deed.work.offer.parts
        last = Reply(plan.summary, Tone.WAIT, parts, deed.place)
        noticed: list[str] = []

        async def tell(update: Update) -> None:
            nonlocal last
            last = Reply(update.headline, update.tone, (*parts, *update.parts), deed.place)
            if update.phase is not Phase.ENDED:  # the verdict is said with the action's ending
                await deed.voice(last)
            if update.phase is Phase.STUCK:
                settled.set()
                if not noticed:
                    noticed.append(_STUCK)
                    for card in on_card(record, update.headline, State.FAILED):
                        await deed.voice.deliver(card)
                    await deed.voice.deliver(await self._notice(deed, _STUCK, last))

        try:
            endings = await run_phases(self._list_phases(deed), deed.work.pins, tell, partial(self._remember, record))
        except (StoreUnavailable, Superseded):
            raise  # it has no result yet: the next process that takes it follows it again
        except Exception as error:  # noqa: BLE001 - a follow must end with a word, whatever broke
            self._report(record.id, error)
            what = error.message if isinstance(error, SteersmanError) else f"reference {record.id}"
            text = Text("The change stays applied; `status` shows the current state.")
            lost = Reply(f"I can no longer follow this rollout: {what}", Tone.WARN, (*parts, text), deed.place)
            await self._end(record, State.UNKNOWN, "the follow broke", deed.voice, lost)
            return
        result, state = "; ".join(ending.text for ending in endings), _state_of(endings)
        took = self._clock.now() - (record.began or record.created)
        about = _STUCK if noticed and state is not State.DONE else _ENDED
        worth_it = noticed or state is not State.DONE or took >= _LONG
        replaced = all(ending.verdict is Verdict.REPLACED for ending in endings)
        notices = (await self._notice(deed, about, last, replaced=replaced),) if worth_it else ()
        await self._end(record, state, result, deed.voice, last.plus(*offer_full_change(record)), notices)

    def _list_phases(self, running: RunningAction) -> tuple[Follower, ...]:
        """Return the phases that an action passes after its writes, in order."""
        plan, reader, clock, total = running.work.offer.plan, running.reader, self._clock, self._limits.total
        if plan.drain:
            return (NodeDrain(running, plan.drain, self._executor, self._ledger, clock, total),)
        if deleted_uid := _find_deleted_uid(plan):
            return (DeletionFollower(reader, clock, total, deleted_uid),)
        if is_object(running.work.pins[0]):
            return (ObjectFollower(reader, clock, total),)
        remember = partial(self._remember, running.record)
        changed_by = partial(changed_since, self._ledger, since=running.record.ran)
        return (RolloutFollower(reader, clock, self._limits, remember, changed_by, plan.done),)

    async def _remember(
        self, record: ActionRecord, write: TrackedWrite, revision: str, outcome: Fate, number: int
    ) -> None:
        now = self._clock.now()
        await self._ledger.fate(RevisionFate(write.uid, revision, outcome, now, record.actor, record.id, number))

    async def _notice(self, deed: RunningAction, about: str, shown: Reply, *, replaced: bool = False) -> Message:
        """The state in a new message that mentions the requester, with its buttons: edits notify nobody."""
        record = deed.record
        trouble = "your change was replaced." if replaced else "please look at this."
        word = "your change is done." if shown.tone is Tone.GOOD else trouble
        buttons = tuple(part for part in shown.parts if isinstance(part, Buttons))
        kind = Notice.CHANNEL if self._production(record.place.cluster) else Notice.THREAD
        return await deed.voice.notice(
            about, replace(shown, parts=(Mention((record.actor,), text=word), *buttons)), kind
        )


def _find_deleted_uid(plan: Plan) -> str:
    """Return the uid of the followed object if the plan deletes it, otherwise ""."""
    deletions = (step for step in plan.steps if step.verb is Verb.DELETE and step.target == plan.follow[0].ref)
    return next((step.expects.uid for step in deletions if isinstance(step.expects, Same)), "")


def _state_of(endings: Sequence[Ending]) -> State:
    verdicts = {ending.verdict for ending in endings}
    if verdicts & {Verdict.FAILED, Verdict.REPLACED}:
        return State.FAILED
    return State.UNKNOWN if Verdict.UNKNOWN in verdicts else State.DONE


async def changed_since(ledger: Ledger, workload: Workload, since: datetime) -> str:
    """Return what another action of ours did to the workload ("rolled back to v1 by @bob"); "" where it was none.

    An undo by kubectl brings back the annotation of an older action, so only one that ran after `since` counts.
    """
    try:
        action = await ledger.action(workload.annotations.get(ACTION_ANNOTATION, ""))
    except NotFound:
        return ""
    if action.ran <= since:
        return ""
    if action.takes_back:
        version = version_of(main_container(workload, workload.name).image)
        return f"rolled back to {version} by @{action.actor.name}"
    return f"changed again by @{action.actor.name} ({action.summary})"
