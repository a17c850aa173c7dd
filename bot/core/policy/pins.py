"""Which member id an e-mail address of the policy first matched.

A pin is a record of the audit, so it is never pruned or quietly changed. The first record of an address counts, also
where two replicas wrote one at the same moment.
"""

from dataclasses import dataclass
from typing import Final

from bot.core.clock import Clock
from bot.core.ledger import AuditQuery, AuditRecord, Ledger
from bot.core.people import Actor
from bot.core.plan import Place

_PINNED: Final = "PINNED"


@dataclass(frozen=True, slots=True)
class Pins:
    """The pins in a ledger. Methods raise StoreUnavailable."""

    ledger: Ledger
    clock: Clock

    async def read_id(self, address: str) -> str:
        """Return the member id of an address; "" if it is not pinned."""
        records = await self.ledger.list_records(AuditQuery(action=_format_key(address)))
        return records[0].actor.id if records else ""

    async def pin_address(self, address: str, actor: Actor) -> str:
        """Pin an address unless it is pinned. Return the member id that counts."""
        if member_id := await self.read_id(address):
            return member_id
        line, detail = f"listed as {address}", f"pinned to {actor.id}"
        await self.ledger.append_record(
            AuditRecord(self.clock.now(), _PINNED, _format_key(address), actor, "", line, Place("", ""), detail)
        )
        return await self.read_id(address)


def _format_key(address: str) -> str:
    return f"pin:{address}"
