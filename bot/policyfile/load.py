"""Parse a policy file into a `Policy`, or report all its errors."""

import json

from pydantic import ValidationError

from bot.core.alerts.selection import HoldRule, Selection
from bot.core.command import CommandRegistry
from bot.core.plan import Place, Risk
from bot.core.policy.engine import Policy
from bot.core.policy.rules import (
    Admission,
    AlertRule,
    ApprovalRule,
    AppRule,
    BreakGlassRule,
    ChannelRule,
    ClusterRule,
    DigestRule,
    Gate,
    Grant,
    Group,
    Role,
    UserGroup,
)
from bot.core.severity import Severity
from bot.policyfile.models import (
    ApprovalPart,
    ChannelPart,
    GatePart,
    PolicyShape,
    RiskLevel,
    RoutePart,
    SelectionPart,
    is_user_group,
)
from bot.policyfile.problem import BadPolicy
from bot.policyfile.references import READS, check_references, is_address, list_member_ids, list_people
from bot.policyfile.validation_messages import translate_errors
from bot.policyfile.yaml_reader import YamlDocument, read_policy_yaml

_RISKS = {RiskLevel.LOW: Risk.LOW, RiskLevel.CHANGE: Risk.CHANGE, RiskLevel.DANGER: Risk.DANGER}


def load_policy(raw: bytes, registry: CommandRegistry) -> Policy:
    """Read a policy. Its commands are those of the registry. Raises BadPolicy with every problem and its line."""
    document = read_policy_yaml(raw)
    try:
        shape = PolicyShape.model_validate(document.value)
    except ValidationError as error:
        raise BadPolicy(translate_errors(error, PolicyShape, document)) from error
    if errors := list(check_references(shape, document, registry)):
        raise BadPolicy(errors)
    return _build_policy(shape, document)


def build_schema() -> str:
    """The JSON schema of the file, as editors read it."""
    json_schema = {"$schema": "https://json-schema.org/draft/2020-12/schema", **PolicyShape.model_json_schema()}
    return json.dumps(json_schema, indent=2, ensure_ascii=False) + "\n"


def _build_policy(shape: PolicyShape, document: YamlDocument) -> Policy:
    people = list_people(shape)
    return Policy(
        name=shape.name,
        mode=shape.identity,
        clusters=tuple(
            ClusterRule(name, part.environment, part.context or "") for name, part in shape.clusters.items()
        ),
        people=people,
        owner=next((f"@{person.name}" for person in people if person.id == shape.owner), shape.owner or ""),
        admission=Admission(
            unlisted=shape.members == "slack",
            trusted_groups=tuple(shape.groups[name][0] for name in shape.trusted_groups),
            addresses=tuple(person.id for person in people if is_address(shape, person.id)),
        ),
        roles=tuple(
            Role(name, tuple(pattern for pattern in part.commands if pattern != READS), reads=READS in part.commands)
            for name, part in shape.roles.items()
        ),
        grants=tuple(
            Grant(
                list_member_ids(shape, part),
                part.role,
                part.clusters,
                part.namespaces,
                document.find_line(("grants", at)),
            )
            for at, part in enumerate(shape.grants)
        ),
        gates=tuple(_build_gate(shape, part, document.find_line(("gates", at))) for at, part in enumerate(shape.gates)),
        channels=tuple(ChannelRule(key, Place(at.cluster, at.namespace)) for key, at in shape.channels.items()),
        digests=tuple(
            DigestRule(key, Place(at.cluster, at.namespace), schedule)
            for key, at in shape.channels.items()
            for schedule in at.digest or ()
        ),
        alerts=tuple(
            _build_alert_rule(key, at, route) for key, at in shape.channels.items() for route in at.alerts or ()
        ),
        holds=tuple(
            HoldRule(part.rules, part.length, part.clusters, part.namespaces, _build_selection(part))
            for part in shape.holds
        ),
        groups=tuple(Group(name, members) for name, members in shape.groups.items()),
        apps=tuple(AppRule(name, part.namespace) for name, part in shape.apps.items()),
        kinds=shape.kinds,
        user_groups=tuple(
            UserGroup(member, name)
            for name, members in shape.groups.items()
            for member in members
            if is_user_group(member)
        ),
        break_glass=tuple(
            BreakGlassRule(
                list_member_ids(shape, part), part.clusters, part.namespaces, document.find_line(("break-glass", at))
            )
            for at, part in enumerate(shape.break_glass)
        ),
    )


def _build_alert_rule(channel: str, part: ChannelPart, route: RoutePart) -> AlertRule:
    place = Place(part.cluster, "" if route.namespace == "*" else route.namespace or part.namespace)
    mention = route.mention or part.mention or ""
    return AlertRule(channel, place, Severity[route.severity.upper()], mention, _build_selection(route))


def _build_selection(part: SelectionPart) -> Selection:
    return Selection(part.app or "", part.labels or "")


def _build_gate(shape: PolicyShape, part: GatePart, line: int) -> Gate:
    return Gate(
        clusters=part.clusters,
        commands=part.commands,
        from_risk=_RISKS[part.risk],
        approval_rule=_build_approval_rule(shape, part.ask) if part.ask else None,
        reason=part.reason,
        environments=part.environments,
        namespaces=part.namespaces,
        apps=part.apps,
        exempt=list_member_ids(shape, part.exempt) if part.exempt else (),
        line=line,
    )


def _build_approval_rule(shape: PolicyShape, part: ApprovalPart) -> ApprovalRule:
    return ApprovalRule(
        approvers=list_member_ids(shape, part),
        groups=part.groups,
        quorum=part.quorum,
        within=part.within,
        reason=part.reason is not None,
        undo_alone=list_member_ids(shape, part.undo_alone) if part.undo_alone else (),
    )
