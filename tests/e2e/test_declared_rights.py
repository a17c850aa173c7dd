"""What a command declares in `needs` is what it asks of the API: rights are generated from it, so it must be true."""

import pytest
from rigs.bots.chat import Bot
from rigs.clusters.used_rights import find_needed_right

import commands
from bot.core.command import CommandRegistry, Query
from bot.core.rights import list_guard_reads
from bot.demo.clusters import DemoClusters

REGISTRY = CommandRegistry.of(commands)
LINES = (
    "approvals",
    "approvals --review",
    "apps",
    "app myapp",
    "alerts",
    "alerts here",
    "alerts off",
    "alerts ignore crash-loop 2h known -l app=myapp",
    "alerts unignore crash-loop",
    "ack myapp",
    "silence 2h for myapp",
    "unsilence myapp",
    "digest",
    "digest -A",
    "digests",
    "digest schedule daily 09:00",
    "digest pause 3d",
    "digest resume",
    "digest stop",
    "deploy myapp v2",
    "deploy cart 1.5.0",
    "deploy myapp",
    "scale myapp 4",
    "autoscale myapp --max 12",
    "autoscale mailer --max 3",
    "expand myapp-data 20Gi",
    "promote myapp --from prod",
    "check",
    "check myapp",
    "check fix mailer",
    "check exempt myapp seccomp --until 2999-01-31 --reason x",
    "check unexempt myapp seccomp",
    "cordon dev-worker-1",
    "uncordon dev-worker-1",
    "drain dev-worker-1",
    "apply",
    "secret keys myapp-secrets",
    "secret set myapp-secrets NEW",
    "secret set other NEW",
    "secret unset myapp-secrets API_KEY",
    "job run nightly",
    "job suspend nightly",
    "job resume nightly",
    "delete cm/myapp-config",
    "delete deploy/myapp",
    "env get myapp",
    "env set myapp LOG_LEVEL=info",
    "env unset myapp LOG_LEVEL",
    "resources myapp cpu=200m",
    "image pin myapp",
    "changes",
    "hpa myapp",
    "vpa cart-web",
    "env set myapp LOG_LEVEL=debug",
    "changes myapp 7d",
    "changes -A",
    "undo myapp",
    "rollout undo sts/db in data",
    "rollout restart ds/agent in ops",
    "rollout pause mailer",
    "rollout resume mailer",
    "rollout status myapp",
    "rollout history sts/db in data",
    "rollout history myapp --revision 1",
    "pods",
    "pods myapp",
    "pods -A",
    "logs myapp",
    "events",
    "events myapp",
    "top",
    "top myapp",
    "top nodes",
    "nodes",
    "images",
    "images myapp",
    "versions",
    "versions myapp",
    "why myapp",
    "why cronjob/nightly",
    "pods cronjob/nightly",
    "logs cronjob/nightly",
    "silence 2h for cronjob/nightly",
    "audit",
    "whoami",
    "can",
    "can deploy to prod",
    "who-can deploy in data",
    "who-can deploy myapp",
    "hello",
    "help",
    "lock myapp --reason x",
    "lock in data --reason x",
    "unlock myapp in data",
    "freeze in data --until 18:00 --reason x",
    "unfreeze 3fa91c07 in data",
    "locks",
    "locks in data",
    "get ingresses",
    "get svc -A",
    "show myapp",
    "show svc/myapp",
    "config get myapp",
    "config set myapp feature.beta-api=true",
    "config unset myapp feature.beta-api",
    "config edit myapp",
    "config undo myapp",
    "config copy myapp myapp-config-2",
    "config diff myapp",
    "config diff myapp --with prod",
)


def find_command(line: str):
    words = line.split()
    return REGISTRY.find(" ".join(words[:2])) or REGISTRY.find(words[0])


QUERIES = [line for line in LINES if isinstance(find_command(line), Query)]


def find_undeclared_rights(line: str, world: DemoClusters) -> set:
    """The rights that were used since `forget`, and that the line's command does not declare."""
    command = find_command(line)
    asked = {
        right for cluster in world.clusters.values() for entry in cluster.audit if (right := find_needed_right(entry))
    }
    if command.name in ("get", "show"):  # the kind that is asked for is the person's own word
        asked = {right for right in asked if right.verb not in ("get", "list")}
    return asked - {*command.needs, *list_guard_reads(command)}


def clear_audits(world: DemoClusters) -> None:
    for cluster in world.clusters.values():
        cluster.audit.clear()


async def test_query_uses_only_its_declared_rights(bot: Bot, world: DemoClusters) -> None:
    for line in QUERIES:
        clear_audits(world)

        await bot.says(line, by="bob")

        assert find_undeclared_rights(line, world) == set(), line


@pytest.mark.parametrize("line", [line for line in LINES if line not in QUERIES])
async def test_change_uses_only_its_declared_rights(line: str, bot: Bot, world: DemoClusters) -> None:
    clear_audits(world)

    await bot.says(line, by="bob")
    await bot.pipeline.close()

    assert find_undeclared_rights(line, world) == set()


def test_every_command_that_asks_a_cluster_is_tried() -> None:
    tried = {find_command(line).name for line in LINES}

    assert {command.name for command in REGISTRY if isinstance(command, Query) or command.needs} <= tried
