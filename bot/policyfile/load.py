"""Parse a policy file into a `Policy`, or report all its errors."""

import json

from pydantic import ValidationError

from bot.core.command import CommandRegistry
from bot.core.plan import Place, Risk
from bot.core.policy.engine import Policy
from bot.core.policy.rules import (
    AlertRule,
    AppRule,
    ChannelRule,
    ClusterRule,
    Consent,
    DigestRule,
    Gate,
    Glass,
    Grant,
    Group,
    Person,
    Role,
    UserGroup,
)
from bot.core.severity import Severity
from bot.policyfile.models import AskPart, Danger, GatePart, PolicyShape, is_user_group
from bot.policyfile.problem import BadPolicy
from bot.policyfile.references import READS, check, everybody
from bot.policyfile.validation_messages import problems
from bot.policyfile.yaml_reader import Document, read

_RISKS = {Danger.LOW: Risk.LOW, Danger.CHANGE: Risk.CHANGE, Danger.DANGER: Risk.DANGER}


def load(raw: bytes, registry: CommandRegistry) -> Policy:
    """Read a policy. Its commands are those of the registry. Raises BadPolicy with every problem and its line."""
    document = read(raw)
    try:
        shape = PolicyShape.model_validate(document.value)
    except ValidationError as error:
        raise BadPolicy(problems(error, PolicyShape, document)) from error
    if found := list(check(shape, document, registry)):
        raise BadPolicy(found)
    return _policy(shape, document)


def schema() -> str:
    """The JSON schema of the file, as editors read it."""
    made = {"$schema": "https://json-schema.org/draft/2020-12/schema", **PolicyShape.model_json_schema()}
    return json.dumps(made, indent=2, ensure_ascii=False) + "\n"


def _policy(shape: PolicyShape, document: Document) -> Policy:
    return Policy(
        name=shape.name,
        mode=shape.identity,
        clusters=tuple(ClusterRule(name, part.environment) for name, part in shape.clusters.items()),
        people=tuple(Person(key, part.name, part.user, part.accounts) for key, part in shape.people.items()),
        roles=tuple(
            Role(name, tuple(pattern for pattern in part.commands if pattern != READS), reads=READS in part.commands)
            for name, part in shape.roles.items()
        ),
        grants=tuple(
            Grant(everybody(shape, part), part.role, part.clusters, part.namespaces, document.line(("grants", at)))
            for at, part in enumerate(shape.grants)
        ),
        gates=tuple(_gate(shape, part, document.line(("gates", at))) for at, part in enumerate(shape.gates)),
        channels=tuple(ChannelRule(key, Place(at.cluster, at.namespace)) for key, at in shape.channels.items()),
        digests=tuple(
            DigestRule(key, Place(at.cluster, at.namespace), at.digest)
            for key, at in shape.channels.items()
            if at.digest
        ),
        alerts=tuple(
            AlertRule(key, Place(at.cluster, at.namespace), Severity[at.alerts.upper()], at.mention or "")
            for key, at in shape.channels.items()
            if at.alerts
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
        glass=tuple(
            Glass(everybody(shape, part), part.clusters, part.namespaces, document.line(("break-glass", at)))
            for at, part in enumerate(shape.break_glass)
        ),
    )


def _gate(shape: PolicyShape, part: GatePart, line: int) -> Gate:
    return Gate(
        clusters=part.clusters,
        commands=part.commands,
        from_risk=_RISKS[part.risk],
        consent=_consent(shape, part.ask) if part.ask else None,
        reason=part.reason,
        environments=part.environments,
        namespaces=part.namespaces,
        apps=part.apps,
        exempt=everybody(shape, part.exempt) if part.exempt else (),
        line=line,
    )


def _consent(shape: PolicyShape, part: AskPart) -> Consent:
    return Consent(
        approvers=everybody(shape, part),
        groups=part.groups,
        quorum=part.quorum,
        within=part.within,
        reason=part.reason is not None,
        undo_alone=everybody(shape, part.undo_alone) if part.undo_alone else (),
    )
