"""Generated from the registry, so also for commands to come: no action gets past an app's gate or lock, or a role."""

from dataclasses import replace

import pytest
from rigs.bots.whole_bot import make_config_map, run_whole_bot

import commands
from bot.core.args import PlaceArgs, WidePlaceArgs
from bot.core.command import Action, CommandRegistry
from bot.core.errors import UsageError
from bot.core.ledger import ActionState
from bot.core.parsing.command_parser import CommandParser
from bot.core.policy.rules import ApprovalRule, Gate, Grant, Role
from bot.core.policy.usual_effects import ALWAYS_GATED_AS, SOMETIMES_GATED_AS
from bot.core.rights import writes_to_cluster
from bot.demo.policy import build_demo_policy

REGISTRY = CommandRegistry.of(commands)
# Those that write to a cluster come first: a freeze from an example would stop them for another reason.
ACTIONS = sorted((command for command in REGISTRY if isinstance(command, Action)), key=writes_to_cluster, reverse=True)
POLICY = replace(
    build_demo_policy(), gates=(), roles=(Role("viewer"), Role("deployer", ("*",)), Role("sre", ("*", "secret *")))
)
USED = {
    "deployments.apps": "myapp",
    "services": "myapp",
    "ingresses.networking.k8s.io": "myapp",
    "horizontalpodautoscalers.autoscaling": "myapp",
    "configmaps": "myapp-config",
    "secrets": "myapp-secrets",  # pragma: allowlist secret
    "persistentvolumeclaims": "myapp-data",
}
# Their examples are about other things than myapp, or find nothing to change in it.
IDLE = {"cordon", "uncordon", "job run", "job suspend", "job resume", "check unexempt", "config edit", "config undo"}
IDLE |= {"rollout resume"}


def list_pods(store):
    pods = (pod for pod in store.list("pods", "shop") if pod["metadata"]["labels"].get("app") == "myapp")
    return [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]


def read_app(world):
    """Return all that myapp uses on both clusters, without what controllers report."""
    snapshot = {}
    for name, cluster in world.clusters.items():
        objects = [cluster.store.get(resource, "shop", used) for resource, used in USED.items()]
        for manifest in (*objects, *list_pods(cluster.store)):
            metadata = manifest["metadata"]
            metadata_values = [metadata.get(key) for key in ("labels", "annotations", "deletionTimestamp")]
            snapshot[name, metadata["uid"]] = repr((metadata_values, manifest.get("spec"), manifest.get("data")))
    return snapshot


def list_lines(action, pod):
    """Return the examples of an action, with the names of a pod of myapp and of its node."""
    lines = [line.replace("myapp-7f9c-x2x4v", pod["metadata"]["name"]) for line in action.examples]
    lines = [line.replace("worker-1", pod["spec"]["nodeName"]).replace("2027-", "2999-") for line in lines]
    if action.name == "delete":
        lines += [f"delete {resource}/{name}" for resource, name in USED.items()]
    return lines


@pytest.mark.parametrize("guard", ["gate", "lock"])
async def test_no_object_of_an_app_changes_past_its_gate_or_lock(guard, world):
    gates = (Gate(apps=("myapp",), approval_rule=ApprovalRule(("alice",))),) if guard == "gate" else ()
    async with run_whole_bot(world, policy=POLICY) as whole_bot:
        await whole_bot.bot.says("env set myapp LOG_LEVEL=warn")  # something to unset and to undo
        whole_bot.people.set_policy(replace(POLICY, gates=gates))
        for cluster in world.clusters if guard == "lock" else ():
            await whole_bot.bot.says(f"lock myapp in {cluster}/shop --reason migration")
        before, pod = read_app(world), list_pods(world.clusters["dev"].store)[0]

        for action in ACTIONS:
            if guard == "lock" and action.name == "unlock":
                continue
            for line in list_lines(action, pod):
                if action.name == "apply":
                    await whole_bot.bot.applies(
                        make_config_map("myapp-config", NEW="1"), line=line, by="bob", settle=False
                    )
                else:
                    await whole_bot.bot.says(line, by="bob", settle=False)
                assert read_app(world) == before, line
                if (
                    whole_bot.ledger.last.state is ActionState.PENDING
                ):  # or an equal change would only be shown its card
                    await whole_bot.bot.says(f"cancel {whole_bot.ledger.last.id}", by="bob")
                if line.startswith("cordon") and "prod" not in line:
                    await whole_bot.bot.says(f"un{line}", by="bob")

    stopped = [
        record for record in whole_bot.ledger.actions if record.state in (ActionState.CANCELLED, ActionState.REFUSED)
    ]
    assert {action.name for action in ACTIONS if writes_to_cluster(action)} - IDLE <= {r.command for r in stopped}
    assert whole_bot.bugs == []
    for record in stopped:
        made = {record.equivalent_command, *(name for effect in record.effects for name in effect.also_gated_as)}
        assert set(ALWAYS_GATED_AS.get(record.command, ())) <= made, record.line


def list_wide_lines(action):
    """Return the examples of an action that are about a whole cluster, or can be made so with `-A`."""
    if not issubclass(action.args, PlaceArgs):
        return [line for line in action.examples if "prod" not in line]
    command_lines = []
    for line in action.examples if issubclass(action.args, WidePlaceArgs) else ():
        wide = line if " -A" in line else f"{line} -A"
        try:
            parsed = CommandParser(REGISTRY).parse(wide)
        except UsageError:
            continue
        if not getattr(parsed.args, "app", None) and not parsed.where.words and "3fa91c " not in wide:
            command_lines.append(wide)
    return command_lines or ([f"{action.name} -A"] if issubclass(action.args, WidePlaceArgs) else [])


async def test_a_role_of_one_namespace_changes_nothing_of_a_whole_cluster(world):
    policy = replace(POLICY, grants=(Grant(("bob",), "sre", ("dev",), ("shop",)),))
    lines = [line for action in ACTIONS for line in list_wide_lines(action)]

    async with run_whole_bot(world, policy=policy) as whole_bot:
        answers = {line: (await whole_bot.bot.says(line, by="bob")).reply.headline for line in lines}

    assert {"silence 2h -A", "alerts off -A", "digest stop -A", "drain worker-1"} <= set(lines)
    assert {line: reply_text for line, reply_text in answers.items() if not reply_text.startswith("You may not")} == {}
    assert whole_bot.ledger.actions == ()


def test_the_usual_effects_name_only_actions():
    tables = (ALWAYS_GATED_AS, SOMETIMES_GATED_AS)
    named = {name for table in tables for command, others in table.items() for name in (command, *others)}

    assert named <= {action.name for action in ACTIONS}
