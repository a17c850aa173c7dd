"""The modules that a command file may import keep their names: people have written commands with them."""

import importlib

import pytest

from bot.core.command import Context

NAMES = {
    "args": """
        Arg Opt label cluster_name Label Name ClusterName Duration AppRef KIND_WORDS Where Args ClusterArgs
        PlaceArgs WidePlaceArgs ChangeArgs AppArgs
    """,
    "command": """
        A Ruling Holder Permissions Context Query Action Verdict DecisionArgs Decision Command query action
        get list_ watch patch Registry
    """,
    "errors": """
        Choice SteersmanError UsageError HelpWanted Ambiguous NotFound Judge Forbidden Refused Invalid Stale
        Late Superseded Unavailable StoreUnavailable TimedOut TooManyRequests Expired
    """,
    "listing": "ROWS PODS NODES SLICES listing shown column spoken counted",
    "plan": """
        Json JsonValue Place ObjectRef Verb PatchType Absent Same Precondition ClusterWrite StateWrite
        Change OURS Risk Followed Plan FieldChange ObjectChange Preview digest pick split_path same
        fields_digest
    """,
    "reply": "Tone Text Note Fields Table Code Sign Diff Progress Style Button Buttons Mention Part Reply fields",
    "rights": "FIND REVISIONS PODS FOLLOW ANY_KIND of_no_namespace named_needs for_whom",
}


@pytest.mark.parametrize(("module", "names"), NAMES.items(), ids=NAMES)
def test_a_command_file_finds_every_name_that_it_could_import_before(module: str, names: str) -> None:
    found = vars(importlib.import_module(f"bot.core.{module}"))

    assert set(names.split()) <= found.keys()


@pytest.mark.parametrize("name", ["ledger", "holds", "locks", "subscriptions", "alerts", "samples"])
def test_context_offers_each_service_under_its_own_name(name: str) -> None:
    assert hasattr(Context, name)
