"""The apps and places that a message names."""

import pytest

from bot.core.plan import Place
from bot.core.requests.message_subjects import find_subjects

CLUSTERS = {"dev": ("dev",), "prod": ("prod",), "production": ("prod",), "slow": ("slow",)}
SHOPS = (Place("dev", "shop"), Place("prod", "shop"))
HOMES = {
    "search": SHOPS,
    "search-api": SHOPS,
    "mailer": SHOPS,
    "db": (Place("prod", "data"), Place("prod", "ops")),
    "payments": (Place("prod", "payments"),),
}


@pytest.mark.parametrize(
    ("text", "subjects"),
    [
        ("Lunch in prod?", []),
        ("search broke", [("search", "")]),
        ("Pod search-api-6d4b75-hbk9x is crash looping", [("search-api", "")]),
        ("Search is down in PROD!", [("search", "prod")]),
        ("search is down in _production_", [("search", "prod")]),
        ("mailer@prod is down", [("mailer", "prod")]),
        ("the product search is down", [("search", "")]),
        ("prod/shop mailer v7 is stuck, ask a dev", [("mailer", "prod/shop")]),
        ("[FIRING] cluster=prod namespace=shop pod=search-6d4b75-hbk9x team=dev", [("search", "prod/shop")]),
        ('cluster="eu-1" pod="search-6d4b75-hbk9x"', [("search", "eu-1")]),
        ("namespace=payments pod=search-6d4b75-hbk9x", [("search", "payments")]),
        ("db in ops is down", [("db", "ops")]),
        ("payments is down in prod", [("payments", "prod")]),
        ("search cannot reach db in prod/shop", [("search", "prod/shop")]),
        ("my search shows that mailer is broken", [("search", ""), ("mailer", "")]),
        ("search works in dev but not in slow", [("search", "dev"), ("search", "slow")]),
        ("search is down in dev/prod", [("search", "dev"), ("search", "prod")]),
    ],
)
def test_subjects_are_the_named_apps_at_the_named_places(text: str, subjects: list[tuple[str, str]]) -> None:
    assert find_subjects(text, CLUSTERS, HOMES) == subjects
