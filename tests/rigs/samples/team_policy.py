"""The policy without member ids that docs/policy.md shows, and a workspace of 60 people in its three groups."""

import re
from dataclasses import replace
from pathlib import Path
from typing import Final

from rigs.slack.workspace import EVE, GONE, GUEST, ROBOT, SHOP, STRANGER, Group, Person, Workspace

from bot.core.policy.engine import Policy
from bot.policyfile.load import load_policy
from bot.runtime.wiring import load_registry

_DOCS: Final = (Path(__file__).parents[3] / "docs/policy.md").read_text()
TEAM_POLICY: Final[str] = re.findall(r"```yaml\n(version: 1\n.*?)```", _DOCS, re.S)[0].replace("C0SHOPDEV", SHOP.id)

DEVS: Final = tuple(Person(f"U1DEV{number:04}", f"dev{number}") for number in range(40))
HELPERS: Final = tuple(Person(f"U2HELP{number:03}", f"help{number}") for number in range(14))
SRES: Final = tuple(Person(f"U3SRE{number:04}", f"sre{number}") for number in range(6))
OUTSIDERS: Final = (GUEST, GONE, ROBOT, STRANGER)

DEV_GROUP: Final = Group("S0DEV00001", "developers", tuple(person.id for person in DEVS))
SUPPORT_GROUP: Final = Group("S0SUPPORT1", "support", tuple(person.id for person in HELPERS))
SRE_GROUP: Final = Group("S0SRE00001", "sre", tuple(person.id for person in (*SRES, *OUTSIDERS)))

_MEMBERS: Final = (*DEVS, *HELPERS, *SRES, EVE)
TEAM_WORKSPACE: Final = Workspace(
    (*_MEMBERS, *OUTSIDERS),
    (replace(SHOP, members=tuple(person.id for person in _MEMBERS)),),
    (DEV_GROUP, SUPPORT_GROUP, SRE_GROUP),
)


def load_text(text: str) -> Policy:
    return load_policy(text.encode(), load_registry())
