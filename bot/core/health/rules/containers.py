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
_RESTARTS_BEFORE: Final = 6
_CALM: Final = timedelta(minutes=10)
_RESTARTS: Final = 3
_REMEMBERED: Final = timedelta(minutes=60)
_SLACK: Final = timedelta(seconds=30)


def crashing_since(container: ContainerState, now: datetime) -> datetime | None:
    """Return since when, at least, a container has been crashing again and again; None where it does not.

    Between two crashes it runs, and may even be ready: it has recovered once it runs longer than it did before.
    """
    begun = container.running or (container.terminated.started if container.terminated else None)
    ended = container.last if begun else container.last or container.terminated
    if container.restarts < _RESTARTS or ended is None or ended.finished is None:
        return None
    started = ended.started or ended.finished
    lasted = ended.finished - started
    if lasted >= _CALM or (container.running and now - container.running > lasted + _SLACK):
        return None
    waited = begun - ended.finished if begun else _wait(container)
    before = started - max(timedelta(), waited - _FIRST_WAIT)
    more = container.restarts - _RESTARTS_BEFORE - bool(begun) if waited >= _LONGEST_WAIT else 0
    return before - max(0, more) * (_LONGEST_WAIT + lasted)


def out_of_memory(container: ContainerState, now: datetime) -> Terminated | None:
    """Return the newest run that was killed for its memory, for an hour. An exit code of 137 alone proves nothing."""
    ended = container.terminated or container.last
    if ended is None or ended.reason != "OOMKilled" or ended.finished is None:
        return None
    return ended if now - ended.finished < _REMEMBERED else None


def _wait(container: ContainerState) -> timedelta:
    """Return the wait that the kubelet names: `back-off 2m40s restarting failed container=…`."""
    waiting = container.waiting
    words = waiting.message.split() if waiting is not None and waiting.reason == CRASH_LOOP_BACK_OFF else []
    try:
        return durationpy.from_str(words[words.index("back-off") + 1])
    except (ValueError, IndexError):
        return timedelta()
