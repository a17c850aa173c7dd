"""Run pytest once for each awkward moment, in an awkward time zone. All arguments go to pytest.

time-machine shifts the clock of every Python process of this environment, so also of those that tests start. Other
programs keep the real time. Tests that compare their clock with ours (the real control plane, PostgreSQL, the local
Slack) are therefore left out, and certificates are valid for some years either way.
"""

import os
import subprocess
import sys
import sysconfig
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cronsim import CronSim

# What each run is about, when it begins (a crontab line in UTC), and its zone.
MOMENTS = (
    ("a Friday evening", "30 16 * * FRI", "Pacific/Kiritimati"),
    ("midnight at the end of a week", "57 23 * * SUN", "America/Los_Angeles"),
    ("the end of a year", "57 23 31 12 *", "Asia/Kathmandu"),
    ("the start of summer time", "57 0 * 3 0L", "Europe/Berlin"),
    ("the end of summer time", "57 0 * 10 0L", "Europe/Berlin"),
)
_AHEAD = timedelta(days=365)  # so that a date in a test fails here before it has passed

# Python runs such a line of a .pth file at each start, whatever PYTHONPATH a test gives to its process. In a
# virtual environment it runs twice. The clock starts to tick when it is first read.
_HOOK = (
    "import os, sys, time; 'CLOCK_SHIFT' in os.environ and 'time_machine' not in sys.modules and "
    "(__import__('time_machine').travel(time.time() + float(os.environ['CLOCK_SHIFT'])).start(), time.time())\n"
)


@contextmanager
def install_hook(site_packages: Path) -> Iterator[None]:
    """Make each process of an environment add CLOCK_SHIFT seconds to its clock, if that variable is set."""
    hook = site_packages / f"shifted_clock_{os.getpid()}.pth"
    hook.write_text(_HOOK)
    try:
        yield
    finally:
        hook.unlink()


def build_environment(moment: datetime, zone: str) -> dict[str, str]:
    """Return the variables of a process for which it is now that moment, in that zone."""
    shift = (moment - datetime.now(UTC)).total_seconds() + float(os.environ.get("CLOCK_SHIFT", "0"))
    return os.environ | {"CLOCK_SHIFT": str(shift), "TZ": zone}


def run_tests(arguments: list[str]) -> int:
    command = [sys.executable, "-m", "pytest", *arguments, "--real=never", "--postgres=never", "--slack=never"]
    failures = []
    with install_hook(Path(sysconfig.get_path("purelib"))):
        for title, schedule, zone in MOMENTS:
            moment = next(CronSim(schedule, datetime.now(UTC) + _AHEAD))
            heading = f"{title}: {moment:%a %Y-%m-%d %H:%M} UTC, TZ={zone}"
            print(f"\n== {heading}", flush=True)  # noqa: T201
            code = subprocess.call(command, env=build_environment(moment, zone))
            if code:
                failures.append(f"FAILED at {heading}")
    print("\n".join(failures) or "The tests passed under every clock.")  # noqa: T201
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(run_tests(sys.argv[1:]))
