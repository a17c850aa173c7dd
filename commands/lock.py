"""`lock` and `unlock`: an app, or all of a namespace, kept for one person; others wait in its queue."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Annotated, Final

from bot.core.args import AppRef, Arg, ChangeArgs, Duration, Opt, PlaceArgs
from bot.core.command import Context, action, list_
from bot.core.command_words import Keywords, Synonyms
from bot.core.errors import Choice, NotFound, Refused, UsageError
from bot.core.lock_messages import build_lock_refusal, format_lift_command, format_lock_place
from bot.core.lock_notes import describe_locks
from bot.core.lock_overlaps import (
    describe_remaining_locks,
    find_overlaps,
    list_names,
    read_names,
    select_active,
    select_foreign_locks,
)
from bot.core.locks import (
    ChangeLock,
    LockKind,
    QueueEntry,
    build_delete_write,
    build_put_write,
    describe_lock,
    make_lock_id,
)
from bot.core.parsing.usage import format_line
from bot.core.people import Actor
from bot.core.plan import Absent, Plan, Risk
from bot.core.reply import Button, Buttons, Mention, Note, Reply, Text, Tone
from bot.core.rights import FIND
from bot.core.text.calendar import format_duration, format_time, parse_zone
from bot.core.text.suggest import find_nearest, format_did_you_mean
from bot.core.text.tokenizer import quote

_DEFAULT_DURATION: Final = timedelta(hours=1)
_MAX_DURATION: Final = timedelta(days=7)


class LockArgs(ChangeArgs, PlaceArgs):
    """Lock an app, or a whole namespace, for a while: only you can change it through me."""

    app: Annotated[
        AppRef | None, Arg(help="app, or deploy/…; without one, everything in the namespace", metavar="app")
    ] = None
    for_: Annotated[Duration | None, Opt(help="for how long: 1h, or up to 7d; repeat to extend", metavar="2h")] = None
    queue: Annotated[bool, Opt(help="wait until the lock is free; then it is yours")] = False
    restore: Annotated[
        str,
        Opt(help="the former end; the Undo button sets it", metavar="id", excludes=("for_", "queue"), in_form=False),
    ] = ""

    @property
    def length(self) -> timedelta:
        return self.for_ or _DEFAULT_DURATION


class UnlockArgs(ChangeArgs, PlaceArgs):
    """Release a lock, hand it over, or remove another person's lock."""

    name: Annotated[AppRef | None, Arg(help="what was locked; without it, the whole namespace", metavar="app")] = None
    to: Annotated[str, Opt(help="hand it over to another person", metavar="person")] = ""
    queue: Annotated[bool, Opt(help="only leave the queue for it", excludes=("to",))] = False


@action(
    "lock",
    risk=Risk.LOW,
    needs=FIND,
    examples=(
        "lock myapp --reason 'database migration'",
        "lock myapp --for 2h --reason 'load test' in shop",
        "lock myapp --queue --reason 'hotfix next'",
        "lock in shop --reason 'moving the namespace'",
    ),
    group="Teamwork",
    synonyms=(Synonyms(("hold",), rank=1),),
    keywords=(Keywords("{app} [--for={span}] [--reason={rest}]", ("lock reserve claim block",), rank=580),),
)
async def lock(ctx: Context, args: LockArgs) -> Plan | Reply:
    """Take it, prolong it, or wait for it."""
    if args.length > _MAX_DURATION:
        raise UsageError("A lock lasts 7d at most.", hint="To extend it, lock again later.", field="for_")
    name = args.app.name if args.app else ""
    locks = await ctx.locks.list_active((ctx.place.cluster,))
    existing = _find_lock(ctx, name, locks)
    if args.restore:
        return _restore_lock(ctx, args, existing)
    if existing is not None and existing.owner.id == ctx.actor.id:
        return _plan_extension(ctx, args, existing)
    if existing is not None and not args.queue:
        raise build_lock_refusal(ctx, [existing], ctx.now)
    if existing is not None and (position := _find_queue_position(existing, ctx.actor)):
        return Plan(
            f"You wait for {existing.subject} already, as number {position} of {len(existing.queue)}", (), Risk.LOW
        )
    overlapping = find_overlaps(ctx, locks, list_names(name, ctx.target.workloads if ctx.target else ()))
    conflicting = [
        change_lock
        for change_lock in select_foreign_locks(overlapping, ctx.actor, name)
        if existing is None or not change_lock.name
    ]
    if conflicting:  # overlapping locks would block both owners
        refusal = build_lock_refusal(ctx, conflicting, ctx.now)
        queue_hint = " `--queue` waits only for a lock of the same name." if args.queue else ""
        raise Refused(refusal.message, hint=f"{refusal.hint}{queue_hint}", choices=refusal.choices)
    if not args.reason:
        return _ask_for_reason(ctx, args)
    return _plan_new_lock(ctx, args, name, overlapping) if existing is None else _plan_join_queue(ctx, args, existing)


@action(
    "unlock",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    optional=tuple(right for right in FIND if right != list_("namespaces")),
    examples=(
        "unlock myapp",
        "unlock myapp in shop --reason 'carol is away'",
        "unlock myapp --to bob",
        "unlock in shop",
    ),
    group="Teamwork",
    keywords=(
        Keywords("{app} --to={person}", (("lock", "hand give pass transfer"),), rank=560),
        Keywords("{app}", ("unlock", ("lock", "release remove lift drop free"), ("done", "with")), rank=570),
    ),
)
async def unlock(ctx: Context, args: UnlockArgs) -> Plan:
    """Return the plan. To take another person's lock away is dangerous, and the plan says whose it is."""
    name = args.name.name if args.name else ""
    locks = await ctx.locks.list_active()
    change_lock = _find_lock(ctx, name, locks)
    names = await read_names(ctx, args.name, locks)
    if change_lock is None:
        return _plan_not_locked(ctx, name, locks, select_active(ctx, find_overlaps(ctx, locks, names)))
    if args.queue:
        return _plan_leave_queue(ctx, change_lock)
    is_owner = change_lock.owner.id == ctx.actor.id
    risk = Risk.LOW if is_owner else Risk.DANGER
    notes_on_owner = (
        () if is_owner else (Note(f"This is not yours: {describe_lock(change_lock, ctx.now)}.", Tone.WARN),)
    )
    overlapping = find_overlaps(ctx, locks, (*names, *change_lock.workloads))
    remaining = select_active(ctx, [other for other in overlapping if other.id != change_lock.id])
    notes = (*notes_on_owner, *describe_locks(ctx, remaining))
    if args.to:
        person = _resolve_person(ctx, change_lock, args.to)
        if person.id != change_lock.owner.id and (conflicting := select_foreign_locks(remaining, person, name)):
            raise build_lock_refusal(ctx, conflicting, ctx.now)
        return _plan_handover(ctx, change_lock, person, risk, notes)
    after = change_lock.pass_to_next(ctx.now)
    if after is None:
        done = (
            f"The lock of {change_lock.subject} is released, but {describe_remaining_locks(remaining)}"
            if remaining
            else ""
        )
        return Plan(
            f"Unlock {change_lock.subject}",
            (build_delete_write(change_lock),),
            risk,
            notes=notes,
            done=done or f"{change_lock.subject} is free",
        )
    length = format_duration(after.until - after.since)
    return Plan(
        summary=f"Unlock {change_lock.subject}, for @{after.owner.name} who is next",
        steps=(build_put_write(after, change_lock.precondition, from_now=True),),
        risk=risk,
        notes=notes,
        done=f"{change_lock.subject} is @{after.owner.name}'s now, for {length}",
        mentions=(Mention((after.owner,), (), f"you are next: {change_lock.subject} is yours for {length}."),),
    )


def _find_lock(ctx: Context, name: str, locks: tuple[ChangeLock, ...]) -> ChangeLock | None:
    return next(
        (lock for lock in locks if lock.kind is LockKind.LOCK and (lock.place, lock.name) == (ctx.place, name)), None
    )


def _plan_new_lock(ctx: Context, args: LockArgs, name: str, overlapping: Sequence[ChangeLock]) -> Plan:
    workloads = ctx.target.workloads if ctx.target else ()
    change_lock = ChangeLock(
        id=make_lock_id(ctx.place, name),
        kind=LockKind.LOCK,
        place=ctx.place,
        name=name,
        owner=ctx.actor,
        reason=args.reason,
        since=ctx.now,
        until=ctx.now + args.length,
        workloads=tuple(workload.name for workload in workloads),
    )
    return Plan(
        summary=f"Lock {change_lock.subject} for {format_duration(args.length)}",
        steps=(build_put_write(change_lock, Absent(), from_now=True),),
        risk=_rate_risk(name),
        notes=describe_locks(ctx, [other for other in overlapping if other.owner.id != ctx.actor.id]),
        done=f"{change_lock.subject} is yours until {_format_lock_end(ctx, change_lock)}: "
        "others cannot change it through me",
        undo=format_lift_command(change_lock),
    )


def _rate_risk(name: str) -> Risk:
    """Return the risk of taking or queueing for a lock. A namespace lock blocks many people."""
    return Risk.LOW if name else Risk.CHANGE


def _plan_extension(ctx: Context, args: LockArgs, change_lock: ChangeLock) -> Plan:
    """Plan a new end or reason. Without `--for` the lock never gets shorter."""
    changed = replace(change_lock, reason=args.reason or change_lock.reason)
    if args.for_ or change_lock.until < ctx.now + args.length:
        changed = replace(changed, since=ctx.now, until=ctx.now + args.length)
        summary = f"Keep the lock of {change_lock.subject} for {format_duration(args.length)} from now"
    elif changed != change_lock:
        summary = f"Change the reason for the lock of {change_lock.subject}"
    else:
        return Plan(f"{change_lock.subject} is yours until {_format_lock_end(ctx, change_lock)} already", (), Risk.LOW)
    restore_options = (
        f"--restore {_count_changes(change_lock) + 1}/{change_lock.until.isoformat()} --reason "
        f"{quote(change_lock.reason)}"
    )
    undo = " ".join(
        filter(None, ("lock", change_lock.name and quote(change_lock.name), restore_options))
    ) + format_lock_place(change_lock.place)
    return replace(_plan_change(ctx, change_lock, changed, summary), undo=undo)


def _restore_lock(ctx: Context, args: LockArgs, change_lock: ChangeLock | None) -> Plan:
    """Plan the undo of an extension. Raises Refused if the lock was changed since, or its former end has passed."""
    count, _, end = args.restore.partition("/")
    try:
        until = datetime.fromisoformat(end)
    except ValueError:
        until = None
    if until is None or until.tzinfo is None or until > ctx.now + _MAX_DURATION:
        raise UsageError("`--restore` is set by Undo buttons.", hint="Use `--for` to set an end.", field="restore")
    if change_lock is None or change_lock.owner.id != ctx.actor.id or count != str(_count_changes(change_lock)):
        reason = "the lock is not yours, or was changed since" if change_lock else "the lock has ended"
        raise Refused(f"This cannot be undone: {reason}.", hint="Nothing was changed. `locks` shows the current state.")
    restored = replace(change_lock, reason=args.reason or change_lock.reason, until=until)
    if until <= ctx.now:
        release = [Choice("Unlock", format_lift_command(change_lock))]
        raise Refused("The former end of the lock has passed.", hint="Nothing was changed.", choices=release)
    return _plan_change(ctx, change_lock, restored, f"Undo the last change of the lock of {change_lock.subject}")


def _count_changes(change_lock: ChangeLock) -> int:
    """Return a number that grows with every write to a lock, except when a person joins its queue."""
    return change_lock.version - len(change_lock.queue)


def _plan_change(ctx: Context, change_lock: ChangeLock, changed: ChangeLock, summary: str) -> Plan:
    """Plan an owner's change of their lock. Those who wait are told if its end moves."""
    waiters = tuple(waiter.actor for waiter in change_lock.queue) if changed.until != change_lock.until else ()
    message = (
        f"your turn moves: @{change_lock.owner.name} keeps {change_lock.subject} until "
        f"{_format_lock_end(ctx, changed)}."
    )
    return Plan(
        summary=summary,
        steps=(build_put_write(changed, change_lock.precondition, from_now=changed.since != change_lock.since),),
        risk=_rate_risk(change_lock.name),
        notes=(Note(f"@{change_lock.queue[0].actor.name} waits for it."),) if change_lock.queue else (),
        done=f"{change_lock.subject} is yours until {_format_lock_end(ctx, changed)}",
        mentions=(Mention(waiters, (), message),) if waiters else (),
    )


def _plan_join_queue(ctx: Context, args: LockArgs, change_lock: ChangeLock) -> Plan:
    updated = replace(change_lock, queue=(*change_lock.queue, QueueEntry(ctx.actor, args.reason, args.length)))
    before = (change_lock.queue[-1].actor if change_lock.queue else change_lock.owner).name
    start = format_time(change_lock.queue_ends_at or change_lock.until, parse_zone(change_lock.zone), ctx.now)
    return Plan(
        summary=f"Wait for {change_lock.subject} behind @{before}",
        steps=(build_put_write(updated, change_lock.precondition),),
        risk=_rate_risk(change_lock.name),
        notes=(Note(f"{describe_lock(change_lock, ctx.now)}."),),
        done=(
            f"You are in the queue: {change_lock.subject} is yours for {format_duration(args.length)}, "
            f"from {start} unless it is released earlier or extended"
        ),
        undo=f"{format_lift_command(change_lock)} --queue",
    )


def _plan_leave_queue(ctx: Context, change_lock: ChangeLock) -> Plan:
    if not _find_queue_position(change_lock, ctx.actor):
        return Plan(f"You do not wait for {change_lock.subject}", (), Risk.LOW)
    updated = replace(change_lock, queue=_remove_from_queue(change_lock, ctx.actor))
    return Plan(
        summary=f"Leave the queue for {change_lock.subject}",
        steps=(build_put_write(updated, change_lock.precondition),),
        risk=Risk.LOW,
        done=f"You no longer wait for {change_lock.subject}",
    )


def _plan_handover(
    ctx: Context, change_lock: ChangeLock, person: Actor, risk: Risk, notes_on_owner: tuple[Note, ...]
) -> Plan:
    if person.id == change_lock.owner.id:
        return Plan(f"{change_lock.subject} is @{person.name}'s already", (), Risk.LOW)
    transferred = replace(change_lock, owner=person, queue=_remove_from_queue(change_lock, person))
    until = _format_lock_end(ctx, transferred)
    return Plan(
        summary=f"Hand {change_lock.subject} over to @{person.name}",
        steps=(build_put_write(transferred, change_lock.precondition),),
        risk=risk,
        notes=notes_on_owner,
        done=f"{change_lock.subject} is @{person.name}'s now, until {until}",
        mentions=(Mention((person,), (), f"{change_lock.subject} is yours now, until {until}: {change_lock.reason}"),),
    )


def _resolve_person(ctx: Context, change_lock: ChangeLock, typed_name: str) -> Actor:
    """Return a person who waits for the lock, or may lock there by the policy. Raises NotFound."""
    command = ctx.registry.find("lock")
    holders = ctx.permissions.holders(command, ctx.place) if command else ()
    candidates = (
        *(queue_entry.actor for queue_entry in change_lock.queue),
        *(Actor(holder.id, holder.name) for holder in holders),
    )
    word = typed_name.removeprefix("@").lower()
    for person in candidates:
        if word in (person.name.lower(), person.id.lower()):
            return person
    near = find_nearest(word, [person.name for person in candidates])
    if command and ctx.permissions.list_holding_groups(command, ctx.place):  # only Slack knows all their members
        hint = f"{format_did_you_mean(near)} They can join the queue with `lock --queue`; then try again.".strip()
        raise NotFound(f"I know no person called `{typed_name}` who may lock in {ctx.place}.", hint=hint)
    raise NotFound(f"No person called `{typed_name}` may lock in {ctx.place}.", hint=format_did_you_mean(near))


def _plan_not_locked(ctx: Context, name: str, locks: tuple[ChangeLock, ...], remaining: Sequence[ChangeLock]) -> Plan:
    """Nothing to do, unless it is locked at another place. Raises NotFound with the places."""
    command = ctx.registry.find("unlock")
    elsewhere = [
        change_lock
        for change_lock in locks
        if change_lock.kind is LockKind.LOCK
        and name
        and change_lock.name == name
        and command
        and change_lock.place.cluster in (cluster for cluster, _ in ctx.identities)
        and ctx.permissions.permission_for(command, change_lock.place).allowed
    ]
    subject = f"{name} in {ctx.place}" if name else str(ctx.place)
    state = (
        f"{subject} has no lock of its own, but {describe_remaining_locks(remaining)}"
        if remaining
        else f"{subject} is not locked"
    )
    if not elsewhere:
        return Plan(state, (), Risk.LOW, notes=describe_locks(ctx, remaining))
    places = [Choice(str(change_lock.place), format_lift_command(change_lock)) for change_lock in elsewhere]
    raise NotFound(f"{state}.", hint="It is elsewhere: which one do you mean?", choices=places)


def _ask_for_reason(ctx: Context, args: LockArgs) -> Reply:
    retry_line = format_line(lock, args, ctx.registry.names) + format_lock_place(ctx.place)
    return Reply(
        "Why? People who are stopped by the lock will read it.",
        Tone.WAIT,
        (
            Text(f"Add the reason: {retry_line} --reason 'database migration'"),
            Buttons((Button("Say why", retry_line, form="reason", only=ctx.actor.id),)),
        ),
    )


def _find_queue_position(change_lock: ChangeLock, actor: Actor) -> int:
    """Return a person's number in the queue, 0 if they do not wait."""
    ids = [queue_entry.actor.id for queue_entry in change_lock.queue]
    return ids.index(actor.id) + 1 if actor.id in ids else 0


def _remove_from_queue(change_lock: ChangeLock, actor: Actor) -> tuple[QueueEntry, ...]:
    return tuple(queue_entry for queue_entry in change_lock.queue if queue_entry.actor.id != actor.id)


def _format_lock_end(ctx: Context, change_lock: ChangeLock) -> str:
    return format_time(change_lock.until, parse_zone(change_lock.zone), ctx.now)
