"""`lock` and `unlock`: an app, or all of a namespace, kept for one person; others wait in its queue."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Annotated, Final

from bot.core.args import AppRef, Arg, ChangeArgs, Duration, Opt, PlaceArgs
from bot.core.command import Context, action, list_
from bot.core.command_words import Keywords, Synonyms
from bot.core.errors import Choice, NotFound, Refused, UsageError
from bot.core.lock_messages import at, lifting_line, lock_refusal
from bot.core.locks import ChangeLock, HoldKind, Waiting, drop, lock_id, put, sentence
from bot.core.parsing.usage import line
from bot.core.people import Actor
from bot.core.plan import Absent, Plan, Risk
from bot.core.reply import Button, Buttons, Mention, Note, Reply, Text, Tone
from bot.core.rights import FIND
from bot.core.rollouts.lock_notes import describe_locks
from bot.core.rollouts.lock_overlaps import (
    find_overlaps,
    list_names,
    read_names,
    select_active,
    select_rivals,
    tell_staying,
)
from bot.core.text.calendar import format_time, lasting, zone_named
from bot.core.text.suggest import did_you_mean, nearest
from bot.core.text.tokenizer import quote

_USUALLY: Final = timedelta(hours=1)
_LONGEST: Final = timedelta(days=7)


class LockArgs(ChangeArgs, PlaceArgs):
    """Lock an app, or a whole namespace, for a while: only you can change it through me."""

    app: Annotated[
        AppRef | None, Arg(help="app, or deploy/…; without one, everything in the namespace", metavar="app")
    ] = None
    for_: Annotated[Duration | None, Opt(help="for how long: 1h, or up to 7d; repeat to extend", metavar="2h")] = None
    queue: Annotated[bool, Opt(help="wait until the lock is free; then it is yours")] = False
    restore: Annotated[
        str, Opt(help="the former end; the Undo button sets it", metavar="id", excludes=("for_", "queue"))
    ] = ""

    @property
    def length(self) -> timedelta:
        return self.for_ or _USUALLY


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
    synonyms=(Synonyms(("hold",), rank=1),),
    keywords=(Keywords("{app} [--for={span}] [--reason={rest}]", ("lock reserve claim block",), rank=580),),
)
async def lock(ctx: Context, args: LockArgs) -> Plan | Reply:
    """Take it, prolong it, or wait for it."""
    if args.length > _LONGEST:
        raise UsageError("A lock lasts 7d at most.", hint="To extend it, lock again later.", field="for_")
    name = args.app.name if args.app else ""
    holds = await ctx.locks.standing((ctx.place.cluster,))
    there = _lock_of(ctx, name, holds)
    if args.restore:
        return _restore_lock(ctx, args, there)
    if there is not None and there.owner.id == ctx.actor.id:
        return _prolonged(ctx, args, there)
    if there is not None and not args.queue:
        raise lock_refusal(ctx, [there], ctx.now)
    if there is not None and (place := _place_in(there, ctx.actor)):
        return Plan(f"You wait for {there.what} already, as number {place} of {len(there.queue)}", (), Risk.LOW)
    overlapping = find_overlaps(ctx, holds, list_names(name, ctx.target.workloads if ctx.target else ()))
    rivals = [hold for hold in select_rivals(overlapping, ctx.actor, name) if there is None or not hold.name]
    if rivals:  # overlapping locks would block both owners
        refusal = lock_refusal(ctx, rivals, ctx.now)
        waits = " `--queue` waits only for a lock of the same name." if args.queue else ""
        raise Refused(refusal.message, hint=f"{refusal.hint}{waits}", choices=refusal.choices)
    if not args.reason:
        return _asks_why(ctx, args)
    return _taken(ctx, args, name, overlapping) if there is None else _queued(ctx, args, there)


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
    keywords=(
        Keywords("{app} --to={person}", (("lock", "hand give pass transfer"),), rank=560),
        Keywords("{app}", ("unlock", ("lock", "release remove lift drop free"), ("done", "with")), rank=570),
    ),
)
async def unlock(ctx: Context, args: UnlockArgs) -> Plan:
    """Return the plan. To take another person's lock away is dangerous, and the plan says whose it is."""
    name = args.name.name if args.name else ""
    holds = await ctx.locks.standing()
    hold = _lock_of(ctx, name, holds)
    names = await read_names(ctx, args.name, holds)
    if hold is None:
        return _not_locked(ctx, name, holds, select_active(ctx, find_overlaps(ctx, holds, names)))
    if args.queue:
        return _left(ctx, hold)
    mine = hold.owner.id == ctx.actor.id
    risk = Risk.LOW if mine else Risk.DANGER
    whose = () if mine else (Note(f"This is not yours: {sentence(hold, ctx.now)}.", Tone.WARN),)
    overlapping = find_overlaps(ctx, holds, (*names, *hold.workloads))
    staying = select_active(ctx, [other for other in overlapping if other.id != hold.id])
    notes = (*whose, *describe_locks(ctx, staying))
    if args.to:
        person = _person(ctx, hold, args.to)
        if person.id != hold.owner.id and (rivals := select_rivals(staying, person, name)):
            raise lock_refusal(ctx, rivals, ctx.now)
        return _handed(ctx, hold, person, risk, notes)
    after = hold.handed_on(ctx.now)
    if after is None:
        done = f"The lock of {hold.what} is released, but {tell_staying(staying)}" if staying else ""
        return Plan(f"Unlock {hold.what}", (drop(hold),), risk, notes=notes, done=done or f"{hold.what} is free")
    length = lasting(after.until - after.since)
    return Plan(
        summary=f"Unlock {hold.what}, for @{after.owner.name} who is next",
        steps=(put(after, hold.expects, from_now=True),),
        risk=risk,
        notes=notes,
        done=f"{hold.what} is @{after.owner.name}'s now, for {length}",
        told=(Mention((after.owner,), (), f"you are next: {hold.what} is yours for {length}."),),
    )


def _lock_of(ctx: Context, name: str, holds: tuple[ChangeLock, ...]) -> ChangeLock | None:
    return next(
        (one for one in holds if one.kind is HoldKind.LOCK and (one.place, one.name) == (ctx.place, name)), None
    )


def _taken(ctx: Context, args: LockArgs, name: str, overlapping: Sequence[ChangeLock]) -> Plan:
    workloads = ctx.target.workloads if ctx.target else ()
    hold = ChangeLock(
        id=lock_id(ctx.place, name),
        kind=HoldKind.LOCK,
        place=ctx.place,
        name=name,
        owner=ctx.actor,
        reason=args.reason,
        since=ctx.now,
        until=ctx.now + args.length,
        workloads=tuple(workload.name for workload in workloads),
    )
    return Plan(
        summary=f"Lock {hold.what} for {lasting(args.length)}",
        steps=(put(hold, Absent(), from_now=True),),
        risk=_risk(name),
        notes=describe_locks(ctx, [other for other in overlapping if other.owner.id != ctx.actor.id]),
        done=f"{hold.what} is yours until {_until(ctx, hold)}: others cannot change it through me",
        undo=lifting_line(hold),
    )


def _risk(name: str) -> Risk:
    """Return the risk of taking or queueing for a lock. A namespace lock blocks many people."""
    return Risk.LOW if name else Risk.CHANGE


def _prolonged(ctx: Context, args: LockArgs, hold: ChangeLock) -> Plan:
    """Plan a new end or reason. Without `--for` the lock never gets shorter."""
    changed = replace(hold, reason=args.reason or hold.reason)
    if args.for_ or hold.until < ctx.now + args.length:
        changed = replace(changed, since=ctx.now, until=ctx.now + args.length)
        summary = f"Keep the lock of {hold.what} for {lasting(args.length)} from now"
    elif changed != hold:
        summary = f"Change the reason for the lock of {hold.what}"
    else:
        return Plan(f"{hold.what} is yours until {_until(ctx, hold)} already", (), Risk.LOW)
    former = f"--restore {_count_changes(hold) + 1}/{hold.until.isoformat()} --reason {quote(hold.reason)}"
    undo = " ".join(filter(None, ("lock", hold.name and quote(hold.name), former))) + at(hold.place)
    return replace(_plan_change(ctx, hold, changed, summary), undo=undo)


def _restore_lock(ctx: Context, args: LockArgs, hold: ChangeLock | None) -> Plan:
    """Plan the undo of an extension. Raises Refused if the lock was changed since, or its former end has passed."""
    count, _, end = args.restore.partition("/")
    try:
        until = datetime.fromisoformat(end)
    except ValueError:
        until = None
    if until is None or until.tzinfo is None or until > ctx.now + _LONGEST:
        raise UsageError("`--restore` is set by Undo buttons.", hint="Use `--for` to set an end.", field="restore")
    if hold is None or hold.owner.id != ctx.actor.id or count != str(_count_changes(hold)):
        why = "the lock is not yours, or was changed since" if hold else "the lock has ended"
        raise Refused(f"This cannot be undone: {why}.", hint="Nothing was changed. `locks` shows the current state.")
    former = replace(hold, reason=args.reason or hold.reason, until=until)
    if until <= ctx.now:
        release = [Choice("Unlock", lifting_line(hold))]
        raise Refused("The former end of the lock has passed.", hint="Nothing was changed.", choices=release)
    return _plan_change(ctx, hold, former, f"Undo the last change of the lock of {hold.what}")


def _count_changes(hold: ChangeLock) -> int:
    """Return a number that grows with every write to a lock, except when a person joins its queue."""
    return hold.version - len(hold.queue)


def _plan_change(ctx: Context, hold: ChangeLock, changed: ChangeLock, summary: str) -> Plan:
    """Plan an owner's change of their lock. Those who wait are told if its end moves."""
    waiters = tuple(waiter.actor for waiter in hold.queue) if changed.until != hold.until else ()
    moved = f"your turn moves: @{hold.owner.name} keeps {hold.what} until {_until(ctx, changed)}."
    return Plan(
        summary=summary,
        steps=(put(changed, hold.expects, from_now=changed.since != hold.since),),
        risk=_risk(hold.name),
        notes=(Note(f"@{hold.queue[0].actor.name} waits for it."),) if hold.queue else (),
        done=f"{hold.what} is yours until {_until(ctx, changed)}",
        told=(Mention(waiters, (), moved),) if waiters else (),
    )


def _queued(ctx: Context, args: LockArgs, hold: ChangeLock) -> Plan:
    waits = replace(hold, queue=(*hold.queue, Waiting(ctx.actor, args.reason, args.length)))
    before = (hold.queue[-1].actor if hold.queue else hold.owner).name
    start = format_time(hold.ends or hold.until, zone_named(hold.zone), ctx.now)
    return Plan(
        summary=f"Wait for {hold.what} behind @{before}",
        steps=(put(waits, hold.expects),),
        risk=_risk(hold.name),
        notes=(Note(f"{sentence(hold, ctx.now)}."),),
        done=(
            f"You are in the queue: {hold.what} is yours for {lasting(args.length)}, "
            f"from {start} unless it is released earlier or extended"
        ),
        undo=f"{lifting_line(hold)} --queue",
    )


def _left(ctx: Context, hold: ChangeLock) -> Plan:
    if not _place_in(hold, ctx.actor):
        return Plan(f"You do not wait for {hold.what}", (), Risk.LOW)
    fewer = replace(hold, queue=_without(hold, ctx.actor))
    return Plan(
        summary=f"Leave the queue for {hold.what}",
        steps=(put(fewer, hold.expects),),
        risk=Risk.LOW,
        done=f"You no longer wait for {hold.what}",
    )


def _handed(ctx: Context, hold: ChangeLock, person: Actor, risk: Risk, whose: tuple[Note, ...]) -> Plan:
    if person.id == hold.owner.id:
        return Plan(f"{hold.what} is @{person.name}'s already", (), Risk.LOW)
    theirs = replace(hold, owner=person, queue=_without(hold, person))
    until = _until(ctx, theirs)
    return Plan(
        summary=f"Hand {hold.what} over to @{person.name}",
        steps=(put(theirs, hold.expects),),
        risk=risk,
        notes=whose,
        done=f"{hold.what} is @{person.name}'s now, until {until}",
        told=(Mention((person,), (), f"{hold.what} is yours now, until {until}: {hold.reason}"),),
    )


def _person(ctx: Context, hold: ChangeLock, said: str) -> Actor:
    """Return a person who waits for the lock, or may lock there by the policy. Raises NotFound."""
    command = ctx.registry.find("lock")
    holders = ctx.permissions.holders(command, ctx.place) if command else ()
    known = (*(one.actor for one in hold.queue), *(Actor(holder.id, holder.name) for holder in holders))
    word = said.removeprefix("@").lower()
    for person in known:
        if word in (person.name.lower(), person.id.lower()):
            return person
    near = nearest(word, [person.name for person in known])
    raise NotFound(f"No person called `{said}` may lock in {ctx.place}.", hint=did_you_mean(near))


def _not_locked(ctx: Context, name: str, holds: tuple[ChangeLock, ...], staying: Sequence[ChangeLock]) -> Plan:
    """Nothing to do, unless it is locked at another place. Raises NotFound with the places."""
    command = ctx.registry.find("unlock")
    elsewhere = [
        hold
        for hold in holds
        if hold.kind is HoldKind.LOCK
        and name
        and hold.name == name
        and command
        and hold.place.cluster in (cluster for cluster, _ in ctx.identities)
        and ctx.permissions.ruling(command, hold.place).allowed
    ]
    what = f"{name} in {ctx.place}" if name else str(ctx.place)
    state = f"{what} has no lock of its own, but {tell_staying(staying)}" if staying else f"{what} is not locked"
    if not elsewhere:
        return Plan(state, (), Risk.LOW, notes=describe_locks(ctx, staying))
    places = [Choice(str(hold.place), lifting_line(hold)) for hold in elsewhere]
    raise NotFound(f"{state}.", hint="It is elsewhere: which one do you mean?", choices=places)


def _asks_why(ctx: Context, args: LockArgs) -> Reply:
    again = line(lock, args, ctx.registry.names) + at(ctx.place)
    return Reply(
        "Why? People who are stopped by the lock will read it.",
        Tone.WAIT,
        (
            Text(f"Add the reason: {again} --reason 'database migration'"),
            Buttons((Button("Say why", again, form="reason", only=ctx.actor.id),)),
        ),
    )


def _place_in(hold: ChangeLock, actor: Actor) -> int:
    """Return a person's number in the queue, 0 if they do not wait."""
    ids = [one.actor.id for one in hold.queue]
    return ids.index(actor.id) + 1 if actor.id in ids else 0


def _without(hold: ChangeLock, actor: Actor) -> tuple[Waiting, ...]:
    return tuple(one for one in hold.queue if one.actor.id != actor.id)


def _until(ctx: Context, hold: ChangeLock) -> str:
    return format_time(hold.until, zone_named(hold.zone), ctx.now)
