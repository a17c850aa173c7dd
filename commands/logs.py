"""`logs`: the newest lines that a container wrote."""

import asyncio
import json
from typing import Annotated, ClassVar

from bot.core.args import AppRef, Arg, Duration, Label, Opt, PlaceArgs
from bot.core.command import Context, get, list_, query
from bot.core.command_words import Keywords, Synonyms
from bot.core.errors import Ambiguous, Choice, NotFound, Refused
from bot.core.listing import pluralize
from bot.core.masking import redact
from bot.core.objects.jobs import list_job_pods
from bot.core.objects.log_lines import keep_newest_lines
from bot.core.parsing.object_args import OTHER_OWNER, PodRef
from bot.core.pod import ContainerState, LogRequest, Pod
from bot.core.reply import Button, Buttons, Code, Note, Part, Reply, Text, Tone
from bot.core.rights import FIND, FIND_OWNERS
from bot.core.text.durations import format_rounded_duration
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.core.text.tokenizer import quote

_MAX_BYTES = 8_500  # as JSON; a Slack message has 12,000 for these, the headline and the buttons
_MAX_LINES = 1000
_MAX_PODS = 3
_FINAL_PHASES = frozenset({"Failed", "Succeeded"})


class LogsArgs(PlaceArgs):
    """Show the newest log lines of an app or a pod."""

    names_owner: ClassVar[bool] = True

    app: Annotated[
        PodRef | AppRef,
        OTHER_OWNER,
        Arg(help="app, pod/…, or kind/name of any workload", metavar="app"),
    ]
    container: Annotated[Label | None, Opt("-c", help="which container, where there are several")] = None
    previous: Annotated[bool, Opt("-p", help="of the run before the last restart")] = False
    since: Annotated[Duration | None, Opt(help="not older than this", metavar="10m")] = None
    tail: Annotated[int, Opt(help="how many lines, 1 to 1000", metavar="n", ge=1, le=_MAX_LINES)] = 50


@query(
    "logs",
    needs=(*FIND, list_("pods"), get("pods"), get("pods/log")),
    optional=FIND_OWNERS,
    examples=("logs myapp", "logs myapp -c myapp --previous", "logs pod/myapp-0 --since 10m --tail 200", "logs sts/db"),
    group="Troubleshoot",
    synonyms=(
        "get logs",
        "get log",
        "log",
        "tail",
        "output",
        "stdout",
        "errors",
        "error log",
        "error logs",
        Synonyms(("crashed logs", "crash logs", "previous logs", "prev logs"), arguments="--previous"),
    ),
    keywords=(
        Keywords("{app} --previous", (("log", "crash prev previous dead died before"),), rank=10),
        Keywords(
            "{app} [--since={span}] [--tail={number}]",
            ("log line tail output print exception stacktrace traceback trace error",),
            rank=20,
        ),
    ),
)
async def logs(ctx: Context, args: LogsArgs) -> Reply:
    pods = await _list_pods(ctx, args)
    if not pods:
        return Reply(f"`{args.app}` has no pods, so there is nothing to read.", place=str(ctx.place))
    pod = pods[0]
    container = _select_container(ctx, args, pod)
    if no_log_reason := _explain_missing_log(args, pod, container):
        return Reply(no_log_reason, Tone.WARN, _build_buttons(ctx, args, pods, container), str(ctx.place))
    request = LogRequest(
        pod.name,
        container.name,
        previous=args.previous,
        tail=args.tail,
        since=int(args.since.total_seconds()) or 1 if args.since else None,
    )
    try:
        log = await ctx.reader.pods.read_logs(pod.namespace, request)
    except (NotFound, Refused) as error:
        # It restarted, or ended, since its status was read.
        reason = f"Pod {pod.name} ended: {(pod.message or pod.reason).rstrip(' .')}. " if pod.reason else ""
        return Reply(f"{reason}{error.message}", Tone.WARN, _build_buttons(ctx, args, pods, container), str(ctx.place))
    buttons = _build_buttons(ctx, args, pods, container)
    if not log.strip():
        return Reply(
            f"{_capitalize_first(_format_source(pod, container))} wrote nothing{_format_since(args)}.",
            parts=buttons,
            place=str(ctx.place),
        )
    log = log.rstrip("\n")
    redacted = redact(log)
    log_text = _fit_message(redacted)
    count = log_text.count("\n") + 1
    code = Code(log_text, cut=_explain_cut(args, count, redacted.count("\n") + 1))
    notes = (Note("Values that look like secrets are hidden."),) if redacted != log else ()
    return Reply(_build_headline(args, count, pod, container), parts=(code, *notes, *buttons), place=str(ctx.place))


async def _list_pods(ctx: Context, args: LogsArgs) -> list[Pod]:
    """The pods that are meant, the most telling first: not ready before ready, newest before older.

    Last come those that are being deleted and those that have ended, because they were evicted for example.
    """
    if isinstance(args.app, PodRef):
        if args.app.kind == "pod":
            return [await ctx.reader.pods.get(ctx.place.namespace, args.app.name)]
        return list(reversed(await list_job_pods(ctx.reader, ctx.place.namespace, args.app.name)))
    workloads = ctx.target.workloads if ctx.target else ()
    lists = await asyncio.gather(
        *(ctx.reader.pods.list(workload.place.namespace, workload.selector) for workload in workloads)
    )
    pods_by_uid = {pod.uid: pod for pods in (*lists, *(owner.pods for owner in ctx.owners)) for pod in pods}
    newest = sorted(pods_by_uid.values(), key=lambda pod: pod.created, reverse=True)
    return sorted(newest, key=lambda pod: (pod.phase in _FINAL_PHASES, pod.deleting, pod.ready))


def _select_container(ctx: Context, args: LogsArgs, pod: Pod) -> ContainerState:
    """The container named; else the only one, the pod's default as in kubectl, the app's name; else the person chooses.

    An init container that keeps the others from starting goes before them all.
    """
    states = {state.name: state for state in pod.containers}
    if args.container:
        if args.container in states:
            return states[args.container]
        near = find_nearest(args.container, states)
        raise NotFound(
            f"Pod {pod.name} has no container `{args.container}`.",
            hint=format_did_you_mean(near) or f"It has {join_names(list(states))}.",
            choices=[Choice(name, _build_line(ctx, args, str(args.app), name)) for name in near or states],
        )
    regular = [state for state in pod.containers if not state.init]
    if not regular:
        raise NotFound(f"No container of pod {pod.name} has started yet.", hint=f"`show pod/{pod.name}` tells why.")
    if starting := _find_blocking_init_container(pod):
        return starting
    if ctx.owners and len(failing := [state for state in regular if _has_failed(state)]) == 1:
        return failing[0]
    if len(regular) == 1:
        return regular[0]
    if state := states.get(pod.default_container):
        return state
    if ctx.target and (same_name := [state for state in regular if state.name == ctx.target.name]):
        return same_name[0]
    raise Ambiguous(
        f"Pod {pod.name} has several containers: {join_names([state.name for state in regular])}.",
        hint="Whose log?",
        choices=[Choice(state.name, _build_line(ctx, args, str(args.app), state.name)) for state in regular],
    )


def _has_failed(container: ContainerState) -> bool:
    ended = container.terminated or container.last_termination
    return not container.ready and ended is not None and ended.exit_code != 0


def _find_blocking_init_container(pod: Pod) -> ContainerState | None:
    """The init container that the others wait for: their own logs are empty until it is done."""
    waits = all(
        state.waiting and state.waiting.reason == "PodInitializing" for state in pod.containers if not state.init
    )
    unfinished = (state for state in pod.containers if state.init and not state.initialised)
    return next(unfinished, None) if waits else None


def _explain_missing_log(args: LogsArgs, pod: Pod, container: ContainerState) -> str:
    """Why there cannot be a log; empty where there may be one."""
    source = _capitalize_first(_format_source(pod, container))
    if pod.unschedulable or not pod.node:
        gates = ", ".join(pod.scheduling_gates)
        reason = pod.unschedulable or (f"it is held back by {gates}" if gates else "no node has been chosen")
        return f"{source} runs nowhere yet: {reason}"
    if args.previous and container.last_termination is None and not container.restarts:
        return f"{source} has not restarted, so there is no previous log."
    waiting = container.waiting
    if waiting and container.last_termination is None and not args.previous:
        message = f" ({waiting.message})" if waiting.message else ""
        return f"{source} has not started: {waiting.reason}{message}. There is no log yet."
    return ""


def _build_headline(args: LogsArgs, count: int, pod: Pod, container: ContainerState) -> str:
    state = "ready" if container.ready else "not ready"
    restarts = f", {pluralize(container.restarts, 'restart')}" if container.restarts else ""
    run = " before its last restart" if args.previous else ""
    return (
        f"{pluralize(count, 'line')} of {_format_source(pod, container)}{run}{_format_since(args)} ({state}{restarts})."
    )


def _fit_message(log: str) -> str:
    """Return the newest lines that a Slack message holds uncut, so that their count is true wherever it is read."""
    characters = _MAX_BYTES
    while len(json.dumps(tail := keep_newest_lines(log, characters), ensure_ascii=False).encode()) > _MAX_BYTES:
        characters -= characters // 20
    return tail.removesuffix("\n")


def _explain_cut(args: LogsArgs, shown_count: int, read_count: int) -> str:
    if shown_count < read_count:
        return "Older lines are left out: a message holds no more."
    return "`--tail` asks for more lines." if args.tail <= shown_count < _MAX_LINES else ""


def _build_buttons(ctx: Context, args: LogsArgs, pods: list[Pod], container: ContainerState) -> tuple[Part, ...]:
    items = [Button("Refresh", _build_line(ctx, args, str(args.app), args.container))]
    if container.restarts and not args.previous:
        items.append(
            Button("Previous run", f"{_build_line(ctx, args, f'pod/{pods[0].name}', container.name)} --previous")
        )
    items += [Button(pod.name, _build_line(ctx, args, f"pod/{pod.name}", args.container)) for pod in pods[1:_MAX_PODS]]
    more = len(pods) - _MAX_PODS
    others = (
        f"There {'is' if more == 1 else 'are'} {pluralize(more, 'more pod')}: see `pods {args.app}`."
        if more > 0
        else ""
    )
    return (*((Text(others),) if others else ()), Buttons(tuple(items)))


def _build_line(ctx: Context, args: LogsArgs, target: str, container: str | None) -> str:
    """The same command again, for another pod or container."""
    chosen = f" -c {quote(container)}" if container else ""
    since = f" --since {int(args.since.total_seconds())}s" if args.since else ""
    previous = " --previous" if args.previous else ""
    return f"logs {target}{chosen}{previous}{since} --tail {args.tail} {ctx.at()}"


def _format_source(pod: Pod, container: ContainerState) -> str:
    return f"`{container.name}` in pod {pod.name}" if len(pod.containers) > 1 else f"pod {pod.name}"


def _capitalize_first(words: str) -> str:
    """Capitalise the text for the start of a sentence."""
    return words[:1].upper() + words[1:]


def _format_since(args: LogsArgs) -> str:
    return f" in the last {format_rounded_duration(args.since)}" if args.since else ""
