"""A workspace as values: its people, channels and user groups, with all that Slack says of them, and the app in it."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from typing import Any, Final, Literal, TypeAlias

Json: TypeAlias = dict[str, Any]
"""Slack's JSON as it travels: open-ended, so its shape is checked where it is read, and is not a type here."""

TEAM: Final = "T01ACME"
APP: Final = "A01STEERSMAN"
BOT_USER: Final = "U0STEERSMAN"
BOT_TOKEN: Final = "xoxb-1111-2222-rigrigrig"  # pragma: allowlist secret
APP_TOKEN: Final = "xapp-1-A01STEERSMAN-3333-rigrigrig"  # pragma: allowlist secret
SIGNING_SECRET: Final = "5ec2e700000000000000000000005ec2"  # pragma: allowlist secret

Guest: TypeAlias = Literal["", "multi-channel", "single-channel"]


@dataclass(frozen=True, slots=True)
class Person:
    """A user that users.info knows. `team` is the home workspace, where that is another than ours."""

    id: str
    name: str
    guest: Guest = ""
    deactivated: bool = False
    bot: bool = False
    admin: bool = False
    team: str = TEAM
    enterprise: str = ""
    email: str = ""
    email_confirmed: bool = True

    def to_json(self) -> Json:
        """What users.info says beyond what the local Slack knows of anybody."""
        details: Json = {
            "team_id": self.team,
            "deleted": self.deactivated,
            "is_bot": self.bot,
            "is_app_user": False,
            "is_stranger": False,  # also for people of other workspaces, as long as they share a channel with us
            "updated": 1700000000,
        }
        if (self.team == TEAM or self.enterprise) and not self.deactivated:  # absent for everybody else
            details |= {
                "is_admin": self.admin,
                "is_email_confirmed": self.email_confirmed and bool(self.email),
                "is_owner": False,
                "is_primary_owner": False,
                "is_restricted": bool(self.guest),
                "is_ultra_restricted": self.guest == "single-channel",
            }
        if self.enterprise:
            details["enterprise_user"] = {
                "id": f"W{self.id[1:]}",
                "enterprise_id": self.enterprise,
                "teams": [self.team],
            }
        return details


@dataclass(frozen=True, slots=True)
class Channel:
    """A channel; `members` are ids of people. `with_app`: our app was invited. `shared`: with another organisation.

    Slack names a group message `mpdm-…`.
    """

    id: str
    name: str
    members: tuple[str, ...] = ()
    private: bool = False
    shared: bool = False
    archived: bool = False
    with_app: bool = True

    @property
    def scopes(self) -> str:
        """The family of scopes that reading it asks for."""
        if self.name.startswith("mpdm-"):
            return "mpim"
        return "groups" if self.private else "channels"

    def to_json(self) -> Json:
        """What conversations.info says beyond what the local Slack knows of any channel."""
        return {
            "is_member": self.with_app,
            "is_archived": self.archived,
            "is_shared": self.shared,
            "is_ext_shared": self.shared,
            "is_org_shared": False,
            "is_pending_ext_shared": False,
            "context_team_id": TEAM,
        }


@dataclass(frozen=True, slots=True)
class Group:
    """A user group; `users` may hold deactivated people, as Slack's do."""

    id: str
    handle: str
    users: tuple[str, ...] = ()
    enabled: bool = True

    def to_json(self, *, with_users: bool) -> Json:
        details: Json = {
            "id": self.id,
            "team_id": TEAM,
            "is_usergroup": True,
            "name": self.handle,
            "handle": self.handle,
            "description": "",
            "is_external": False,
            "date_delete": 0 if self.enabled else 1700000000,
            "user_count": len(self.users),
        }
        return details | {"users": list(self.users)} if with_users else details


@dataclass(frozen=True, slots=True)
class Workspace:
    """All of it. `paid`: on a plan that has user groups."""

    people: tuple[Person, ...]
    channels: tuple[Channel, ...]
    groups: tuple[Group, ...] = ()
    paid: bool = True
    name: str = "Acme"
    bot_name: str = "steersman"
    _people: dict[str, Person] = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "_people", {person.id: person for person in self.people})

    def person(self, user: str) -> Person | None:
        return self._people.get(user)

    def channel(self, reference: str) -> Channel | None:
        """By id, or by name with or without its #."""
        bare = reference.removeprefix("#")
        return next((channel for channel in self.channels if bare in (channel.id, channel.name)), None)

    def group(self, group: str) -> Group | None:
        return next((candidate for candidate in self.groups if candidate.id == group), None)

    def with_entries(self, *new: Person | Channel | Group) -> Workspace:
        """The same with these in it, each in the place of the one with its id where there is one."""
        ids = {value.id for value in new}
        return replace(
            self,
            people=(*(p for p in self.people if p.id not in ids), *(n for n in new if isinstance(n, Person))),
            channels=(*(c for c in self.channels if c.id not in ids), *(n for n in new if isinstance(n, Channel))),
            groups=(*(g for g in self.groups if g.id not in ids), *(n for n in new if isinstance(n, Group))),
        )

    def config(self) -> Json:
        """What the local Slack is started with. It delivers by socket, to the overlay, which delivers as it is told."""
        return {
            "workspace": {"name": self.name, "domain": self.name.lower(), "teamId": TEAM},
            "app": {
                "appId": APP,
                "botUserId": BOT_USER,
                "botName": self.bot_name,
                "botToken": BOT_TOKEN,
                "appToken": APP_TOKEN,
                "signingSecret": SIGNING_SECRET,
                "mode": "socket",
            },
            "users": [
                {"id": p.id, "name": p.name, "real_name": p.name.title(), "is_bot": p.bot, "email": p.email or None}
                if p.email
                else {"id": p.id, "name": p.name, "real_name": p.name.title(), "is_bot": p.bot}
                for p in self.people
            ],
            "channels": [
                {
                    "id": c.id,
                    "name": c.name,
                    "is_private": c.private,
                    "members": [*c.members, *((BOT_USER,) if c.with_app else ())],
                }
                for c in self.channels
            ],
        }


ALICE: Final = Person("U01ALICE", "alice", email="alice@acme.example")
BOB: Final = Person("U02BOB", "bob", admin=True, email="bob@acme.example")
CAROL: Final = Person("U03CAROL", "carol")
EVE: Final = Person("U04EVE", "eve")
GUEST: Final = Person("U05GUEST", "gina", guest="multi-channel")
SINGLE: Final = Person("U06SINGLE", "sam", guest="single-channel")
GONE: Final = Person("U07GONE", "greg", deactivated=True)
ROBOT: Final = Person("U08ROBOT", "robot", bot=True)
STRANGER: Final = Person("U09OTHER", "olga", team="T99OTHER")

_ALL: Final = tuple(p.id for p in (ALICE, BOB, CAROL, EVE, GUEST, SINGLE, ROBOT))

SHOP: Final = Channel("C01SHOP", "shop", _ALL)
OPS: Final = Channel("C02OPS", "ops", _ALL)
PRIVATE: Final = Channel("C03PRIVATE", "incident-7", _ALL, private=True)
UNINVITED: Final = Channel("C04RANDOM", "random", _ALL, with_app=False)
HIDDEN_CHANNEL: Final = Channel("C05HIDDEN", "board", _ALL, private=True, with_app=False)
SHARED: Final = Channel("C06SHARED", "with-other", (*_ALL, STRANGER.id), shared=True)

SRE: Final = Group("S01SRE", "sre", (BOB.id, GONE.id))
DEVELOPERS: Final = Group("S02DEV", "developers", (ALICE.id, CAROL.id))

WORKSPACE: Final = Workspace(
    (ALICE, BOB, CAROL, EVE, GUEST, SINGLE, GONE, ROBOT, STRANGER),
    (SHOP, OPS, PRIVATE, UNINVITED, HIDDEN_CHANNEL, SHARED),
    (SRE, DEVELOPERS),
)
"""Everybody and everything that a test of the Slack front end needs; the names of the demo's people are its people."""
