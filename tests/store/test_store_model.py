"""Whatever several processes do to a database, in whatever order, it answers as its model in memory does.

A few sequences here, many with STEERSMAN_SOAK=1.
"""

import asyncio
import os
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack
from dataclasses import replace
from pathlib import Path
from uuid import uuid4

import pytest
from hypothesis import HealthCheck, Phase, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule, run_state_machine_as_test
from rigs.databases.stores import MemoryStores, StoreView, create_database, open_sql_stores
from rigs.fakes.ledger import LEASE
from rigs.fakes.store_values import MYAPP, action, message, record, request

from bot.core.errors import SteersmanError
from bot.core.ledger import ActionRecord, ActionState
from bot.core.outbox import OutgoingMessage

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))

owners = st.sampled_from(["p", "q"])
keys = st.sampled_from(["r0", "r1", "r2"])
limits = st.integers(1, 3)
which = st.integers(0, 99)


class StoreMachine(RuleBasedStateMachine):
    """Two processes on one store, each step done to the database and to the model."""

    kind = ""
    folder = Path()

    def __init__(self) -> None:
        super().__init__()
        self.runner = asyncio.Runner()
        self.stack = AsyncExitStack()
        self.model = MemoryStores()
        self.known_actions: list[ActionRecord] = []
        self.taken: list[OutgoingMessage] = []
        self.begun = 0
        self.runner.run(self.open_stores())

    async def open_stores(self) -> None:
        url = await self.stack.enter_async_context(create_database(self.kind, self.folder / uuid4().hex))
        self.sql = await self.stack.enter_async_context(open_sql_stores(url))

    def teardown(self) -> None:
        self.runner.run(self.stack.aclose())
        self.runner.close()

    def run_step(self, owner: str, step: Callable[[StoreView], Awaitable[object]]) -> object:
        """The outcome of a step, which is the same in both: what it returns, or the kind of its refusal."""

        async def outcome(view: StoreView) -> object:
            try:
                return await step(view)
            except SteersmanError as error:
                return type(error)

        async def both() -> tuple[object, object]:
            return await outcome(self.model.of(owner)), await outcome(self.sql.of(owner))

        expected, got = self.runner.run(both())
        assert got == expected
        for value in got if isinstance(got, tuple) else (got,):
            if isinstance(value, ActionRecord):
                self.known_actions.append(value)
            if isinstance(value, OutgoingMessage):
                self.taken.append(value)
        return got

    @rule(owner=owners, some=st.lists(keys, max_size=3))
    def accept(self, owner: str, some: list[str]) -> None:
        self.run_step(owner, lambda view: view.inbox.accept([request(key) for key in some]))

    @rule(owner=owners, limit=limits)
    def claim(self, owner: str, limit: int) -> None:
        self.run_step(owner, lambda view: view.inbox.claim(limit))

    @rule(owner=owners, key=keys, how=st.sampled_from(["renew", "finish", "release"]))
    def settle_request(self, owner: str, key: str, how: str) -> None:
        self.run_step(
            owner, lambda view: view.inbox.renew_leases([key]) if how == "renew" else getattr(view.inbox, how)(key)
        )

    @rule(owner=owners, key=keys | st.just(""), state=st.sampled_from([ActionState.WAITING, ActionState.EXECUTING]))
    def begin(self, owner: str, key: str, state: ActionState) -> None:
        self.begun += 1
        name = f"a{self.begun}"
        begun = action(name, state, MYAPP, request=key)
        self.run_step(
            owner, lambda view: view.ledger.add_action(begun, record("BEGUN", name), [message(name, key or name)])
        )

    @precondition(lambda self: self.known_actions)
    @rule(owner=owners, at=which, to=st.sampled_from(ActionState), key=keys | st.none())
    def advance(self, owner: str, at: int, to: ActionState, key: str | None) -> None:
        known_action = self.known_actions[-1 - at % len(self.known_actions)]
        if key is not None:
            known_action = replace(known_action, request=key)
        messages = [message(f"{known_action.id} {to}", known_action.request or known_action.id)]
        self.run_step(
            owner, lambda view: view.ledger.advance_action(known_action, to, record(to, known_action.id), messages)
        )

    @precondition(lambda self: self.known_actions)
    @rule(owner=owners, at=which, how=st.sampled_from(["confirm_lease", "release_lease", "renew"]))
    def keep_action(self, owner: str, at: int, how: str) -> None:
        known_action = self.known_actions[-1 - at % len(self.known_actions)]
        self.run_step(
            owner,
            lambda view: (
                view.ledger.renew_leases([known_action.id])
                if how == "renew"
                else getattr(view.ledger, how)(known_action)
            ),
        )

    @rule(owner=owners, limit=limits)
    def orphans(self, owner: str, limit: int) -> None:
        self.run_step(owner, lambda view: view.ledger.claim_orphans(limit))

    @rule(owner=owners, key=keys, text=st.sampled_from(["x", "y"]), private=st.booleans())
    def post(self, owner: str, key: str, text: str, private: bool) -> None:
        new_message = replace(message(text, key, "C0" if key == "r0" else "C1"), private=private)
        self.run_step(owner, lambda view: view.outbox.post(new_message))

    @rule(owner=owners, limit=limits)
    def due(self, owner: str, limit: int) -> None:
        self.run_step(owner, lambda view: view.outbox.claim_due(limit))

    @precondition(lambda self: self.taken)
    @rule(owner=owners, at=which, well=st.booleans(), retry=st.sampled_from([0, 1.5 * LEASE]))
    def delivered(self, owner: str, at: int, well: bool, retry: float) -> None:
        out = self.taken[-1 - at % len(self.taken)]
        if well:
            self.run_step(owner, lambda view: view.outbox.mark_posted(out, f"ts of {out.message.key}"))
        else:
            self.run_step(owner, lambda view: view.outbox.mark_failed(out, retry))

    @rule()
    def time_passes(self) -> None:
        """Twice this ends a lease."""
        self.runner.run(self.model.pass_time(0.6 * LEASE))
        self.runner.run(self.sql.pass_time(0.6 * LEASE))

    @invariant()
    def both_remember_the_same(self) -> None:
        self.run_step("p", lambda view: view.ledger.list_records())
        self.run_step("p", lambda view: view.ledger.list_changes(MYAPP))


@pytest.mark.parametrize("kind", ["sqlite", pytest.param("postgres", marks=pytest.mark.postgres)])
def test_a_database_answers_as_the_model_does(kind: str, tmp_path: Path) -> None:
    machine = type("Machine", (StoreMachine,), {"kind": kind, "folder": tmp_path})

    run_state_machine_as_test(
        machine,
        settings=settings(
            max_examples=400 if SOAK else 20,
            stateful_step_count=60 if SOAK else 30,
            derandomize=not SOAK,
            deadline=None,
            phases=[Phase.generate],  # a sequence is short, and shrinking one on a database takes minutes
            suppress_health_check=list(HealthCheck),
        ),
    )
