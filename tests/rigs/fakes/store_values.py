"""Sample values for the store's tests: a person, a place, a workload, and builders for more."""

from dataclasses import replace
from datetime import UTC, datetime
from typing import Final

from bot.core.inbox import Request
from bot.core.ledger import ActionRecord, ActionState, AuditRecord
from bot.core.outbox import Message
from bot.core.people import Actor
from bot.core.plan import ObjectRef, Place
from bot.core.reply import Reply

NOW: Final = datetime(2026, 11, 24, 9, 0, tzinfo=UTC)
ALICE: Final = Actor("alice", "Alice")
BOB: Final = Actor("bob", "Bob")
SHOP: Final = Place("dev", "shop")
MYAPP: Final = ObjectRef("dev", "apps/v1", "Deployment", "deployments", "shop", "myapp")


def action(
    action_id: str = "a1", state: ActionState = ActionState.EXECUTING, *targets: ObjectRef, request: str = ""
) -> ActionRecord:
    line = "deploy myapp v2"
    return ActionRecord(action_id, line, "deploy", ALICE, SHOP, state, NOW, targets=targets, request=request)


def record(kind: str = "STARTED", action_id: str = "a1") -> AuditRecord:
    return AuditRecord(NOW, kind, action_id, ALICE, "alice", "deploy myapp v2", SHOP)


def message(text: str = "Deploying.", key: str = "r1", channel: str = "C1") -> Message:
    return Message(key, channel, "alice", Reply(text))


def request(request_id: str = "r1") -> Request:
    return Request(request_id, "alice", "C1", "deploy myapp v2")


def to_scale_ref(target: ObjectRef) -> ObjectRef:
    return replace(target, subresource="scale")
