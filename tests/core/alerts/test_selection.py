"""Apps and label selectors select as they do in kubectl."""

import pytest

from bot.core.alerts.selection import Selection, Tags
from bot.core.objects.label_selectors import parse_selector_text

WEB = Tags(("shop", "web", "deploy/web"), {"team": "payments", "example.com/tier": "front", "empty": ""})


@pytest.mark.parametrize(
    ("selector", "selected"),
    [
        ("team=payments", True),
        ("team==payments", True),
        ("team = payments , example.com/tier=front", True),
        ("team=Payments", False),
        ("team=pay", False),
        ("team=payments,example.com/tier=back", False),
        ("team!=payments", False),
        ("owner!=bob", True),
        ("team in (search, payments),empty", True),
        ("team notin (search,payments)", False),
        ("owner", False),
        ("!owner", True),
        ("!team", False),
        ("empty=", True),
        ("owner=", False),
    ],
)
def test_selector_matches_labels(selector: str, selected: bool) -> None:
    assert Selection(selector=selector).matches(WEB) is selected


@pytest.mark.parametrize("text", ["", "=a", "a=b,", "a=b=c", "!a=b", "a in b", "a in ()", "a b", "a=<!here>", "a:b"])
def test_selector_that_is_malformed_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match="is not a label selector"):
        parse_selector_text(text)


def test_selection_needs_both_its_app_and_its_labels() -> None:
    selections = [
        Selection(),
        Selection("deploy/web"),
        Selection("shop", "team"),
        Selection("we"),
        Selection("web", "x"),
    ]

    assert [selection.matches(WEB) for selection in selections] == [True, True, True, False, False]
