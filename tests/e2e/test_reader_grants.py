"""A reader with a role in one namespace: no query shows anything of the others, and each says what it leaves out.

The cluster itself would let this reader see everything, so only the bot's own filter stands between them and a canary.
"""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from rigs.bots.chat import Bot
from rigs.bots.pipelines import open_pipeline
from rigs.bots.whole_bot import make_config_map, make_deployment, run_small_world
from rigs.samples.incidents import make_alert_state, make_incident

import commands
from bot.core.alerts.incident import AlertSubject
from bot.core.args import WidePlaceArgs
from bot.core.command import CommandRegistry, Context, Query, list_, query
from bot.core.ledger import AuditRecord
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.rules import ApprovalRule, BreakGlassRule, Gate, Grant
from bot.core.reply import Reply, Tone
from bot.core.samples import Counts, SampledHour, SampledProblem, floor_to_hour
from bot.demo import admission
from bot.demo.kubeconfig import KubeconfigEntry, write_kubeconfig
from bot.demo.policy import build_demo_policy
from bot.demo.seed_people import BOT
from bot.kube.credentials import Kubeconfig
from bot.runtime.wiring import SystemClock
from bot.store.engine import Store, open_store

CANARY = "canary"
OTHER = Place("dev", "canary-team")
AT_OTHER = "--cluster dev -n canary-team"
AT_PROD = "--cluster prod -n shop"
REGISTRY = CommandRegistry.of(commands)
POLICY = replace(
    build_demo_policy(),
    grants=(
        Grant(("bob",), "sre"),
        Grant(("alice",), "sre", ("dev",), ("shop",)),
        Grant(("carol",), "sre", ("dev",), ("sho*",)),
    ),
    gates=(Gate(commands=("deploy",), approval_rule=ApprovalRule(("carol",))),),
    break_glass=(BreakGlassRule(("bob",)),),
)


@query("dump", needs=(list_("namespaces"),), examples=("dump",))
async def dump(ctx: Context, args: WidePlaceArgs) -> Reply:
    """A new command whose author thinks of no filter."""
    results = [await ctx.ledger.list_records(), await ctx.ledger.list_pending(50), await ctx.ledger.list_unreviewed(50)]
    results += [await ctx.holds.list_active(), await ctx.subscriptions.list_active(), await ctx.alerts.list_settings()]
    for cluster in ("dev", "prod"):
        results += [
            await ctx.alerts.get_state(cluster),
            await ctx.samples.list_hours(cluster, ctx.now - timedelta(days=2)),
        ]
    return Reply(repr(results), Tone.GOOD)


@dataclass
class Team:
    bot: Bot
    store: Store

    async def change(self, line: str, by: str = "bob") -> None:
        answer = await self.bot.says(line, by=by)
        assert answer.reply.tone in (Tone.GOOD, Tone.WAIT), answer.text

    async def list_actions(self) -> list[str]:
        return list(dict.fromkeys(record.action for record in await self.store.ledger.list_records() if record.action))


@pytest.fixture
async def team(tmp_path: Path) -> AsyncIterator[Team]:
    async with AsyncExitStack() as stack:
        world = await stack.enter_async_context(run_small_world("myapp", replicas=1))
        namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": OTHER.namespace}}
        app = make_deployment("canary-app", 1)
        app["metadata"]["namespace"] = OTHER.namespace
        objects = {"namespaces": namespace, "deployments.apps": app}
        objects["configmaps"] = make_config_map("canary-config", OTHER.namespace, canary="canary")
        for resource, manifest in objects.items():
            admission.create(world.clusters["dev"].store, resource, manifest)
        entries = [
            KubeconfigEntry(name, it.url, it.ca_pem, it.issue_token(BOT), "steersman")
            for name, it in world.clusters.items()
        ]
        write_kubeconfig(tmp_path / "kubeconfig", entries)
        sources = {name: Kubeconfig(str(tmp_path / "kubeconfig"), name) for name in world.clusters}
        address, lease = f"sqlite:///{tmp_path}/bot.db", timedelta(minutes=5)
        store = await stack.enter_async_context(
            open_store(address, owner="me", lease=lease, outbox=False, clock=SystemClock())
        )
        pipeline = open_pipeline(
            sources, PolicyDirectory(POLICY), store.services, registry=CommandRegistry((*REGISTRY, dump))
        )
        yield Team(Bot(await stack.enter_async_context(pipeline)), store)


async def plant_canaries(team: Team) -> None:
    for line in (
        f"env set canary-app CANARY=canary {AT_OTHER} --reason canary",
        f"env set myapp CANARY=canary {AT_PROD}",
        f"deploy canary-app canary-v2 {AT_OTHER} --break-glass canary",
        f"deploy canary-app canary-v3 {AT_OTHER} --reason canary",
        f"lock canary-app {AT_OTHER} --reason canary",
        f"lock myapp {AT_PROD} --reason canary",
        f"freeze {AT_OTHER} --for 2h --reason canary",
        f"silence 2h {AT_OTHER} --reason canary",
        f"alerts here {AT_OTHER}",
        f"digest daily 9:00 {AT_OTHER}",
    ):
        await team.change(line)
    now = datetime.now(UTC)
    for place in (OTHER, Place("dev", ""), Place("", "")):
        await team.store.ledger.append_record(
            AuditRecord(now, "DENIED", "", Actor("eve", "eve"), "", "get canary", place, "canary")
        )
    own_subject, other_subject = (
        AlertSubject(Place("dev", "shop"), "deploy/myapp"),
        AlertSubject(OTHER, "deploy/canary-app"),
    )
    incidents = (
        make_incident("aaaaaa", other_subject.label, OTHER),
        make_incident("bbbbbb", "registry/canary.example", Place("dev", ""), affects=(other_subject,)),
        make_incident("cccccc", "node/worker-1", Place("dev", ""), affects=(other_subject, own_subject)),
    )
    await team.store.alerts.save_state(make_alert_state(*incidents), ())
    problem = SampledProblem(OTHER.namespace, other_subject.label, "crash-loop", "canary", 3, now, now)
    counts = Counts(5, 1, 9)
    workloads = {f"{OTHER.namespace}/{other_subject.label}": counts}
    hour = SampledHour(
        "dev", floor_to_hour(now), now, 1, {OTHER.namespace: counts}, workloads, (problem,), {"canary": 1}
    )
    await team.store.samples.save_hour(hour)


def list_query_lines() -> list[str]:
    """Every query by its name and by its examples: as it is, and about whole clusters."""
    queries = [command for command in (*REGISTRY, dump) if isinstance(command, Query)]
    lines = dict.fromkeys(line for command in queries for line in (command.name, *command.examples))
    return [f"{line}{place}" for line in lines for place in ("", " -A", " --cluster dev", " --cluster prod -A")]


async def test_canaries_of_other_namespaces_appear_in_no_query(team: Team) -> None:
    await plant_canaries(team)
    actions = await team.list_actions()
    lines = [
        *list_query_lines(),
        *(f"get {kind} -A" for kind in ("deploy", "cm", "pods", "rs", "events")),
        *(f"show node/dev-worker-{number}" for number in (1, 2)),
        *("audit --csv", "audit -A --csv", "audit @bob", "audit @eve", "changes 7d -A", "digest -A --week --details"),
        *(f"{verb} {incident}" for verb in ("ack", "why") for incident in ("bbbbbb", "cccccc")),
        *("alerts off", "unsilence", "unlock myapp", "unfreeze 00000000", "digest stop", "undo --mine"),
        *(f"{verb} {action}" for verb in ("approvals", "approvals --full", "approve", "cancel") for action in actions),
        *(f"undo myapp --change {action}" for action in actions),
    ]

    answers = {line: repr((await team.bot.says(line)).versions) for line in lines}

    assert {line: text for line, text in answers.items() if CANARY in text.lower()} == {}
    assert [line for line, text in answers.items() if "reference" in text and "bug" in text] == []
    for line in ("audit", "changes -A", "locks -A", "alerts -A", "digests", "digest -A", "approvals", "dump"):
        assert CANARY in (await team.bot.says(line, by="bob")).text, line


async def test_answers_about_a_whole_cluster_name_the_readable_namespaces_and_are_not_green(team: Team) -> None:
    wide = [command for command in REGISTRY if isinstance(command, Query) and issubclass(command.args, WidePlaceArgs)]
    with_argument = {"get": "get deploy", "who-can": "who-can deploy"}

    for line in (f"{with_argument.get(command.name, command.name)} -A" for command in wide):
        part, full_answer = await team.bot.says(line), await team.bot.says(line, by="bob")

        assert "Of the namespaces of dev, your roles cover only shop." in part.text, line
        assert part.reply.tone is not Tone.GOOD, line
        assert "your roles cover" not in full_answer.text, line
    assert "Your roles cover only some namespaces of dev." in (await team.bot.says("versions")).text
    assert (await team.bot.says("locks")).reply.tone is Tone.GOOD


async def test_freeze_of_the_whole_cluster_is_shown_to_one_namespace_and_stops_it(team: Team) -> None:
    await team.change("freeze --cluster dev -A --for 2h --reason holidays")

    for line in ("locks", "locks -A", "scale myapp 2"):
        assert "holidays" in (await team.bot.says(line)).text, line


async def test_approver_without_a_role_there_sees_the_card_and_their_own_decision(team: Team) -> None:
    await team.change(f"deploy canary-app v2 {AT_OTHER}")
    [action] = await team.list_actions()

    for line in ("approvals", f"approvals {action}", f"approvals {action} --full"):
        assert "canary-app:v2" in (await team.bot.says(line, by="carol")).text, line
    await team.bot.says(f"deny {action} --reason no", by="carol")

    assert "denied @bob's deploy canary-app v2" in (await team.bot.says("audit @carol", by="carol")).text
    assert "deploy canary-app v2" in (await team.bot.says("audit canary-app", by="carol")).text
    assert "Nothing was changed" in (await team.bot.says("audit myapp", by="carol")).text
    assert "denied already" in (await team.bot.says(f"approve {action}", by="carol")).text


async def test_own_refusals_are_visible_anywhere(team: Team) -> None:
    await team.bot.says(f"scale myapp 2 {AT_OTHER}")

    answer = await team.bot.says("audit")

    assert "scale myapp 2" in answer.text
    assert "Your roles cover only some namespaces of dev." in answer.text


async def test_apply_to_several_namespaces_shows_no_details_to_a_reader_of_one(team: Team) -> None:
    await team.bot.applies(
        make_config_map("ours", a="b"), make_config_map("canary", OTHER.namespace, canary="c"), by="bob"
    )
    [action] = await team.list_actions()

    for line in ("audit", "audit --csv", "changes", "changes -A", "digest --details", f"approvals {action} --full"):
        assert CANARY not in (await team.bot.says(line)).text, line
    assert "also changes places that you may not see" in (await team.bot.says("changes")).text
    assert CANARY in (await team.bot.says("audit --csv", by="bob")).text


@pytest.mark.parametrize(("place", "line"), [(Place("dev", "shop"), "changes myapp 7d"), (OTHER, "changes 7d -A")])
async def test_changes_are_found_behind_many_of_another_app(
    team: Team, monkeypatch: pytest.MonkeyPatch, place: Place, line: str
) -> None:
    monkeypatch.setattr("commands.changes._MAX_RECORDS", 10)
    await team.change("scale myapp 2")
    for number in range(12):
        diff = ("deployment/search", "+ replicas: 2")
        busy = AuditRecord(datetime.now(UTC), "STARTED", f"b{number}", Actor("bob", "bob"), "", "scale search 2", place)
        await team.store.ledger.append_record(replace(busy, diff=diff))

    answer, cut = await team.bot.says(line), await team.bot.says("changes 7d -A", by="bob")

    assert "deployment/myapp  @bob" in answer.text
    assert "Only the newest" not in answer.text
    assert cut.reply.headline.startswith("At least ")
    assert "Only the newest" in cut.text
