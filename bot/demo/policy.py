"""The demo's policy: its people, with the roles whose groups the clusters' own RBAC knows (`seed_people`)."""

from bot.core.plan import Place, Risk
from bot.core.policy.engine import Policy
from bot.core.policy.rules import (
    ApprovalRule,
    BreakGlassRule,
    ChannelRule,
    ClusterRule,
    Environment,
    Gate,
    Grant,
    Person,
    Role,
)
from bot.demo.seed_people import PEOPLE

CHANNEL = "shop"


def build_demo_policy() -> Policy:
    """Developers change dev, and prod once an SRE agrees; SREs change both; what is dangerous is confirmed.

    eve is a guest.
    """
    names = tuple(person.name for person in PEOPLE)
    viewers = tuple(person.name for person in PEOPLE if person.groups)
    sres = ("bob",)
    return Policy(
        name="the demo's policy",
        clusters=(ClusterRule("dev", Environment.DEVELOPMENT), ClusterRule("prod", Environment.PRODUCTION)),
        people=tuple(Person(name, name, name) for name in names),
        roles=(Role("viewer"), Role("deployer", ("*",)), Role("sre", ("*", "secret *"))),
        grants=(
            Grant(viewers, "viewer"),
            Grant(("alice",), "deployer"),
            Grant(sres, "sre"),
        ),
        gates=(
            Gate(from_risk=Risk.DANGER, reason="This change is risky: please confirm."),
            Gate(
                environments=(Environment.PRODUCTION,),
                from_risk=Risk.CHANGE,
                approval_rule=ApprovalRule(sres, ("sre",)),
                reason="Changes to production need a second person.",
                exempt=sres,
            ),
        ),
        channels=(ChannelRule(CHANNEL, Place("dev", "shop")),),
        break_glass=(BreakGlassRule(("alice",)),),
    )
