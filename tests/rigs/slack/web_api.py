"""The rig's Web API: inject faults, check token, scope and arguments, then forward to the local Slack."""

from __future__ import annotations

import asyncio
import json
import math
from typing import Final

from aiohttp import web
from rigs.slack import scopes
from rigs.slack.faults import Fault, make_fault_response, make_rate_limit_fault
from rigs.slack.local import LocalSlackClient
from rigs.slack.methods import AFTER, BEFORE
from rigs.slack.record import MethodCall
from rigs.slack.refusal import SlackRefusal
from rigs.slack.socket_mode import SocketMode
from rigs.slack.state import SlackState
from rigs.slack.workspace import Json

_AS_JSON: Final = ("attachments", "blocks", "files", "metadata", "view")
"""Arguments that are JSON inside of a form."""


class WebApi:
    """Answers /api/{method}. `base` is the rig's own address, which goes out in the place of the local Slack's."""

    def __init__(self, slack: SlackState, local: LocalSlackClient, sockets: SocketMode, base: str) -> None:
        self._slack, self._local, self._sockets, self._base = slack, local, sockets, base

    async def handle(self, request: web.Request) -> web.StreamResponse:
        method = request.match_info["method"]
        try:
            args = await _parse_arguments(request)
        except json.JSONDecodeError:
            return web.json_response({"ok": False, "error": "invalid_json"})
        token = request.headers.get("Authorization", "").removeprefix("Bearer ") or str(args.get("token", ""))
        args.pop("token", None)
        method_call = self._slack.record.begin(method, dict(args))
        fault = self._choose_fault(method, args)
        await asyncio.sleep(fault.delay)
        if fault.skips_effect:
            return self._answer_with_fault(request, method_call, fault)
        answer = await self._answer(method, args, token)
        if fault.alters_response:
            return self._answer_with_fault(request, method_call, fault)
        method_call.answer = "ok" if answer["ok"] else answer["error"]
        self._slack.record.changed()
        body = json.dumps(answer).replace(self._local.base, self._base)
        granted_scopes = ",".join(sorted(self._slack.installation.scopes))
        return web.Response(text=body, content_type="application/json", headers={"X-OAuth-Scopes": granted_scopes})

    def _choose_fault(self, method: str, args: Json) -> Fault:
        installation = self._slack.installation
        if fault := installation.faults.next(method):
            return fault
        wait = installation.rates.wait(method, str(args.get("channel")), self._slack.record.now())
        return make_rate_limit_fault(math.ceil(wait)) if wait else Fault()

    async def _answer(self, method: str, args: Json, token: str) -> Json:
        try:
            self._check_caller(method, args, token)
            before = BEFORE.get(method)
            answer = before(self._slack, args) if before else None
            if answer is None:
                answer = await self._forward(method, args)
            if answer["ok"] and method in AFTER:
                AFTER[method](self._slack, args, answer)
        except SlackRefusal as refusal:
            return refusal.answer()
        return answer

    async def _forward(self, method: str, args: Json) -> Json:
        if method == "apps.connections.open":
            address = self._base.replace("http://", "ws://")
            return {"ok": True, "url": f"{address}/link?ticket={self._sockets.issue_ticket()}"}
        return await self._local.call_method(method, args)

    def _check_caller(self, method: str, args: Json, token: str) -> None:
        if not scopes.is_known_method(method):
            raise SlackRefusal("unknown_method")
        installation = self._slack.installation
        if error := installation.find_token_error(token, method):
            raise SlackRefusal(error)
        conversation = self._slack.conversations.of(args.get("channel"))
        scope = scopes.get_needed_scope(method, conversation.family if conversation else "channels")
        if scope and scope not in installation.scopes:
            raise SlackRefusal("missing_scope", needed=scope, provided=",".join(sorted(installation.scopes)))

    def _answer_with_fault(self, request: web.Request, method_call: MethodCall, fault: Fault) -> web.StreamResponse:
        method_call.answer = "lost" if fault.lost else fault.error or str(fault.status)
        self._slack.record.changed()
        return make_fault_response(request, fault)


async def _parse_arguments(request: web.Request) -> Json:
    args: Json = dict(request.query)
    if request.method == "POST":
        if request.content_type == "application/json":
            args |= await request.json()
        else:
            args |= {name: value for name, value in (await request.post()).items() if isinstance(value, str)}
    for name in _AS_JSON:
        if isinstance(args.get(name), str):
            try:
                args[name] = json.loads(args[name])
            except json.JSONDecodeError:
                continue  # the check of the method finds no list, or no object
    return args
