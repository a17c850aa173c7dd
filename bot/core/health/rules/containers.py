"""Work out since when a container has been failing. Its waiting state has no timestamp."""

from datetime import datetime, timedelta
from typing import Final

import durationpy

from bot.core.pod import CRASH_LOOP_BACK_OFF, ContainerState, Terminated

# The kubelet restarts a container at once, then after 10 s, 20 s, 40 s …, and begins again after ten calm minutes
# (pkg/kubelet/kuberuntime). So the present wait tells how long it has been crashing; at the longest wait, which comes
# with the sixth restart, the restarts after that tell it too.
_FIRST_WAIT: Final = timedelta(seconds=10)
_LONGEST_WAIT: Final = timedelta(minutes=5)
_RESTARTS_TO_LONGEST_WAIT: Final = 6
_BACK_OFF_RESET: Final = timedelta(minutes=10)
_MIN_RESTARTS: Final = 3
_OOM_WINDOW: Final = timedelta(minutes=60)
_TOLERANCE: Final = timedelta(seconds=30)
# A container that crashes after more than ten minutes is never backed off; only its restarts tell of the loop.
_SLOW_LOOPS: Final = ((5, timedelta(hours=1)), (50, timedelta(hours=6)))  # fewest restarts, longest run
MANY_RESTARTS: Final = 10
_NODE_RESTART_REASONS: Final = frozenset({"Unknown", "ContainerStatusUnknown"})


def estimate_crash_start(container: ContainerState, now: datetime, *, killed_by_probe: bool) -> datetime | None:
    """Return since when, at least, a container has been crashing again and again; None where it does not.

    Between two crashes it runs, and may even be ready: it has recovered once it runs longer than it did before,
    and much longer after many restarts.
    A long run that ends well is no crash: many workers end after a fixed time.
    """
    run_started = container.running_since or (container.terminated.started if container.terminated else None)
    ended = container.last_termination if run_started else container.last_termination or container.terminated
    if container.restarts < _MIN_RESTARTS or ended is None or ended.finished is None:
        return None
    # For a run that never began, the runtime reports the start of the Unix epoch.
    started = ended.started if ended.started and ended.started.timestamp() > 0 else ended.finished
    lasted = ended.finished - started
    running_for = now - container.running_since if container.running_since else timedelta()
    if lasted >= _BACK_OFF_RESET:
        crashed = (ended.exit_code != 0 or killed_by_probe) and ended.reason not in _NODE_RESTART_REASONS
        often = any(container.restarts >= restarts and lasted <= run for restarts, run in _SLOW_LOOPS)
        return started if crashed and often and running_for <= 2 * lasted else None
    if running_for > lasted * (3 if container.restarts >= MANY_RESTARTS else 1) + _TOLERANCE:
        return None
    waited = run_started - ended.finished if run_started else _parse_back_off(container)
    before = started - max(timedelta(), waited - _FIRST_WAIT)
    more = container.restarts - _RESTARTS_TO_LONGEST_WAIT - bool(run_started) if waited >= _LONGEST_WAIT else 0
    return before - max(0, more) * (_LONGEST_WAIT + lasted)


def find_oom_kill(container: ContainerState, now: datetime) -> Terminated | None:
    """Return the newest run that was killed for its memory, for an hour. An exit code of 137 alone proves nothing."""
    ended = container.terminated or container.last_termination
    if ended is None or ended.reason != "OOMKilled" or ended.finished is None:
        return None
    return ended if now - ended.finished < _OOM_WINDOW else None


def _parse_back_off(container: ContainerState) -> timedelta:
    """Return the wait that the kubelet names: `back-off 2m40s restarting failed container=…`."""
    waiting = container.waiting
    words = waiting.message.split() if waiting is not None and waiting.reason == CRASH_LOOP_BACK_OFF else []
    try:
        return durationpy.from_str(words[words.index("back-off") + 1])
    except (ValueError, IndexError):
        return timedelta()
