"""Time zones as people write them: `Europe/Berlin`, `europe/berlin`, `berlin`, `New York`, `utc`."""

from collections.abc import Mapping
from difflib import get_close_matches
from functools import cache
from typing import Final
from zoneinfo import available_timezones

_AREAS: Final = frozenset(
    ("Africa", "America", "Antarctica", "Arctic", "Asia", "Atlantic", "Australia", "Europe", "Indian", "Pacific")
)
# Some of these are zones without summer time, and people who write EST usually mean the clocks of New York.
_CITIES: Final = {
    **dict.fromkeys(("CET", "CEST", "MET"), "Europe/Berlin"),
    **dict.fromkeys(("EET", "EEST"), "Europe/Athens"),
    **dict.fromkeys(("WET", "WEST"), "Europe/Lisbon"),
    **dict.fromkeys(("ET", "EST", "EDT", "EST5EDT"), "America/New_York"),
    **dict.fromkeys(("CT", "CST", "CDT", "CST6CDT"), "America/Chicago"),
    **dict.fromkeys(("MT", "MST", "MDT", "MST7MDT"), "America/Denver"),
    **dict.fromkeys(("PT", "PST", "PDT", "PST8PDT"), "America/Los_Angeles"),
    **dict.fromkeys(("AEST", "AEDT"), "Australia/Sydney"),
    "BST": "Europe/London",
    "HST": "Pacific/Honolulu",
    "IST": "Asia/Kolkata",
    "JST": "Asia/Tokyo",
    "SGT": "Asia/Singapore",
}


def find_zone(name: str) -> str:
    """Return the name of a time zone in the tz database; "" where there is none, or where several may be meant."""
    return "" if name.upper() in _CITIES else _load_zones().get("_".join(name.lower().split()), "")


def find_similar_zone(name: str) -> str:
    """Return the zone that was probably meant by a name that `find_zone` does not know, or ""."""
    matches = get_close_matches("_".join(name.lower().split()), _load_zones(), n=1, cutoff=0.8)
    return _CITIES.get(name.upper()) or "".join(_load_zones()[match] for match in matches)


@cache
def _load_zones() -> Mapping[str, str]:
    """Return all zones by their names in small letters, and by their city alone."""
    names = sorted(available_timezones())
    cities = {
        name.split("/")[1].lower(): name for name in names if name.count("/") == 1 and name.split("/")[0] in _AREAS
    }
    return {name.lower(): name for name in names} | cities
