"""E-mail addresses as Slack reports them. Only an exact, confirmed one identifies a person."""

import re

from bot.core.errors import Forbidden, RefusedBy, Unavailable
from bot.core.json_values import Json, get_path
from bot.core.people import Actor, NotAdmitted
from bot.core.policy.engine import Policy
from bot.slack.api_client import SlackApi, SlackRefusal


def get_address(user_info: Json) -> str:
    """Return a user's address; "" without the scope `users:read.email`.

    Only ASCII is put in lower case: Unicode would turn the Kelvin sign into a `k`.
    """
    address = str(get_path(user_info, "profile.email") or "")
    return address.lower() if address.isascii() else address


def is_confirmed(user_info: Json) -> bool:
    return user_info.get("is_email_confirmed") is True


async def fetch_address_owner(api: SlackApi, address: str) -> Json:
    """Return the user who has exactly this address and has confirmed it. Raises Forbidden, or Unavailable."""
    try:
        user_info = (await api.call("users.lookupByEmail", email=address)).get("user")
    except SlackRefusal as refusal:
        if refusal.code != "users_not_found":
            raise Unavailable(f"I cannot look up {address}: {refusal.message}") from refusal
        user_info = None
    if not isinstance(user_info, dict) or get_address(user_info) != address:
        raise Forbidden(f"No active account in Slack has the address {address}.", refused_by=RefusedBy.POLICY)
    if not is_confirmed(user_info):
        raise Forbidden(f"The address {address} is not confirmed in Slack.", refused_by=RefusedBy.POLICY)
    return user_info


def build_address_error(actor: Actor, address: str, reason: str, policy: Policy) -> NotAdmitted:
    name = "-".join(re.findall("[a-z0-9]+", address.partition("@")[0]))
    return NotAdmitted(
        actor,
        f"I cannot accept commands from @{actor.name}, who {reason}.",
        hint=f"{policy.owner_phrase} can replace that address everywhere in the policy by the member id {actor.id}. "
        f"The id also needs an entry under `people`, such as `{actor.id}: {{name: {name}, user: {address}}}`.",
    )
