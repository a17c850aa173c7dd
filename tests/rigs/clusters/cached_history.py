"""Replay the demo clusters' history once per worker, and start each further test from a copy.

A replay takes a second and a copy five milliseconds, and hundreds of tests need one. Tests of the history itself replay
it (`bot.demo.seed.replay_releases`).
"""

import pickle
from collections.abc import Callable
from datetime import date
from io import BytesIO

from bot.demo import clusters
from bot.demo.clusters import SettableClock
from bot.demo.controllers.control_plane import ControlPlane
from bot.demo.controllers.delays import Delays
from bot.demo.store import ObjectStore


def cache_history() -> None:
    """From now on, in this process, no cluster lives through a past that another had today."""
    replay = clusters.replay_history
    histories: dict[tuple[str, Delays, bool, date], bytes] = {}

    def replay_cached(
        name: str, delays: Delays, clock: SettableClock, new_uid: Callable[[], str], *, seeded: bool
    ) -> tuple[ObjectStore, ControlPlane]:
        now = clock()
        key = name, delays, seeded, now.date()
        if key not in histories:
            store, plane = replay(name, delays, clock, new_uid, seeded=seeded)
            histories[key] = _pickle_cluster(store, plane, clock, new_uid)
        store, plane = _Reader(BytesIO(histories[key]), clock, new_uid).load()
        plane.loop.fast_forward(now, clock.set_time)  # what is looked at every now and then is up to date
        clock.release()
        return store, plane

    clusters.replay_history = replay_cached


def _pickle_cluster(store: ObjectStore, plane: ControlPlane, clock: SettableClock, new_uid: Callable[[], str]) -> bytes:
    store.compact()
    file = BytesIO()
    _Writer(file, clock, new_uid).dump((store, plane))
    return file.getvalue()


class _Writer(pickle.Pickler):
    """Leaves out what each world brings itself: its clock and its source of identities."""

    def __init__(self, file: BytesIO, clock: SettableClock, new_uid: Callable[[], str]) -> None:
        super().__init__(file, pickle.HIGHEST_PROTOCOL)
        self._own = {id(clock): "dial", id(new_uid): "new_uid"}

    def persistent_id(self, obj: object) -> str | None:
        return self._own.get(id(obj))


class _Reader(pickle.Unpickler):
    def __init__(self, file: BytesIO, clock: SettableClock, new_uid: Callable[[], str]) -> None:
        super().__init__(file)
        self._own = {"dial": clock, "new_uid": new_uid}

    def persistent_load(self, pid: str) -> object:
        return self._own[pid]
