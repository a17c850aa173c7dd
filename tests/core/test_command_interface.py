"""The modules that a command file may import keep their names: people have written commands with them."""

import importlib
from pathlib import Path
from pkgutil import resolve_name

import pytest
from rigs.bots.chat import Bot

import commands
from bot.cli.chat import open_demo_pipeline
from bot.core.command import CommandRegistry, Context
from bot.core.errors import Refused
from bot.demo.controllers.delays import FAST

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
    module_names = vars(importlib.import_module(f"bot.core.{module}"))

    assert set(names.split()) <= module_names.keys()


@pytest.mark.parametrize("name", ["ledger", "holds", "locks", "subscriptions", "alerts", "samples"])
def test_context_offers_each_service_under_its_own_name(name: str) -> None:
    assert hasattr(Context, name)


RELEASED_FILE = """
from dataclasses import replace

from bot.core.args import AppArgs
from bot.core.command import Context, Ruling, list_, query
from bot.core.errors import Forbidden, Judge
from bot.core.listing import counted
from bot.core.plan import Followed, Plan, Risk
from bot.core.reply import Reply
from bot.core.rollouts import change_warnings
from bot.core.rollouts.undo_target import title
from bot.core.workload import Kind


@query("glance", needs=(list_("replicasets.apps"),), examples=("glance myapp",))
async def glance(ctx: Context, args: AppArgs) -> Reply:
    [workload] = ctx.app.workloads
    revisions = await ctx.reader.workloads.revisions(workload)
    locks = await ctx.holds.standing()
    fates = await ctx.ledger.fates(workload.uid)
    ruling: Ruling = ctx.permissions.ruling(glance, ctx.place)
    plan = replace(Plan("None", (), Risk.CHANGE, follow=(Followed(workload.ref),), told=("a",)), told=("b",))
    facts = (
        workload.kind is Kind.DEPLOYMENT,
        title(revisions[0], ()) != "",
        len(fates) <= len(revisions),
        change_warnings.owned(workload) is not None,
        ruling.way_out == "",
        plan.told == ("b",),
        Forbidden("No.", judge=Judge.POLICY).judge is Judge.POLICY,
    )
    return Reply(f"{counted(len(locks), 'lock')}, {all(facts)}")
"""


async def test_command_file_with_the_names_of_7f9e23a_loads_and_runs(tmp_path, monkeypatch, settings) -> None:
    (tmp_path / "glance.py").write_text(RELEASED_FILE)
    monkeypatch.setattr(commands, "__path__", [*commands.__path__, str(tmp_path)])
    monkeypatch.setattr("bot.cli.chat.load_registry", lambda: CommandRegistry.of(commands))

    async with open_demo_pipeline(settings, FAST) as (pipeline, _):
        answer = await Bot(pipeline).says("glance myapp")

    assert answer.reply.headline == "0 locks, True"


def test_command_file_that_cannot_be_imported_is_named(tmp_path, monkeypatch) -> None:
    (tmp_path / "mistyped.py").write_text("from bot.core.reply import Replay")
    monkeypatch.setattr(commands, "__path__", [str(tmp_path)])

    with pytest.raises(Refused, match=r"commands/mistyped\.py cannot be loaded: cannot import name 'Replay'"):
        CommandRegistry.of(commands)


@pytest.mark.parametrize(
    "name",
    [
        "bot.core.diagnosis.faults:Fault.sentence",
        "bot.core.rollouts.version_undo:to_last_good",
        "commands.silence:unsilence_line",
    ],
)
def test_former_name_that_a_shipped_command_used_is_still_there(name) -> None:
    owner_path, _, attribute = name.replace(":", ".").rpartition(".")

    assert attribute in vars(resolve_name(owner_path))


def test_command_file_whose_command_name_is_taken_is_refused(tmp_path, monkeypatch) -> None:
    (tmp_path / "my_nodes.py").write_text(Path(commands.__file__).with_name("nodes.py").read_text())
    monkeypatch.setattr(commands, "__path__", [*commands.__path__, str(tmp_path)])

    with pytest.raises(Refused, match="two commands are called 'nodes'"):
        CommandRegistry.of(commands)
