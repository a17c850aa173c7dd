"""How long alerts wait, as one value: tests and the demo shorten all of it together."""

from dataclasses import dataclass, fields, replace
from datetime import timedelta
from typing import Self


@dataclass(frozen=True, slots=True)
class AlertTiming:
    """The delays for opening, resolving and reporting incidents.

    An incident is over when it has been well for `recovery_period`, or `crash_recovery_period` where containers
    crashed: the kubelet forgets its back-off after ten minutes. Within `reopen_window` it comes back instead of
    beginning again. `unreadable_after` is how long a cluster may be unreadable before that is told. More than
    `storm_threshold` new ones within `storm_window` share one message, and those that join it are announced together,
    once in `storm_pause` at most. A channel's right to its alerts is checked every `access_interval`.

    Clusters are read at the interval `poll_interval`, and when a finding becomes due. The rules' hold times are divided
    by `speedup`.
    """

    poll_interval: timedelta = timedelta(seconds=30)

    recovery_period: timedelta = timedelta(minutes=5)
    crash_recovery_period: timedelta = timedelta(minutes=10)
    reopen_window: timedelta = timedelta(minutes=30)
    unreadable_after: timedelta = timedelta(minutes=2)
    storm_window: timedelta = timedelta(minutes=5)
    storm_pause: timedelta = timedelta(minutes=1)
    access_interval: timedelta = timedelta(minutes=15)
    flapping_window: timedelta = timedelta(hours=1)
    reminders: tuple[timedelta, ...] = (timedelta(hours=1), timedelta(hours=4), timedelta(hours=12))
    storm_threshold: int = 10
    speedup: int = 1

    def speed_up(self, factor: int) -> Self:
        """Return the same with each time divided by a number, for tests and the demo."""
        shorter = {
            timing_field.name: getattr(self, timing_field.name) / factor
            for timing_field in fields(self)
            if timing_field.type is timedelta
        }
        return replace(
            self, **shorter, reminders=tuple(after / factor for after in self.reminders), speedup=self.speedup * factor
        )
