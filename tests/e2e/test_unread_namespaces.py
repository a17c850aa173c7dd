"""Where RBAC is narrower than the policy, an answer about a whole cluster names what it left out, and is not green."""

import re
from collections.abc import AsyncIterator
from dataclasses import replace

import pytest
from rigs.bots.whole_bot import (
    WholeBot,
    make_deployment,
    make_policy_with_grants,
    run_small_world,
    run_whole_bot,
    unbind_groups,
)
from rigs.clusters.used_rights import revoke_from_viewers

from bot.core.args import Args
from bot.core.cluster import NamespaceScope
from bot.core.command import list_
from bot.core.errors import NotFound
from bot.core.policy.rules import Grant
from bot.core.reply import Tone
from bot.core.requests.partial_answers import run_query
from bot.core.unread import collect_unread, report_unread
from bot.demo import admission
from bot.demo.seed_people import VIEWER
from commands.pods import pods

pytestmark = pytest.mark.forbidden("list *", "get *")

RBAC = "rbac.authorization.k8s.io"
LINES = ("digest -A", "check -A on dev", "get deploy -A", "pods -A", "apps -A", "events -A", "top -A", "versions")


def bind_viewers(whole_bot: WholeBot, role: str, namespace: str = "") -> None:
    kind = "RoleBinding" if namespace else "ClusterRoleBinding"
    binding = {
        "apiVersion": f"{RBAC}/v1",
        "kind": kind,
        "metadata": {"name": "narrow", **({"namespace": namespace} if namespace else {})},
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [{"apiGroup": RBAC, "kind": "Group", "name": VIEWER}],
    }
    admission.create(whole_bot.world.clusters["dev"].store, f"{kind.lower()}s.{RBAC}", binding)


@pytest.fixture
async def narrow_rbac_bot() -> AsyncIterator[WholeBot]:
    """The policy lets Carol read all of dev; its RBAC only the namespace shop, and the names of the others."""
    async with run_small_world("web", replicas=1) as world, run_whole_bot(world) as whole_bot:
        store = world.clusters["dev"].store
        unreadable_deployment = make_deployment("grafana", 1)
        unreadable_deployment["metadata"]["namespace"] = "ops"
        admission.create(store, "deployments.apps", unreadable_deployment)
        rule = {"apiGroups": [""], "resources": ["namespaces", "nodes"], "verbs": ["get", "list"]}
        role = {"apiVersion": f"{RBAC}/v1", "kind": "ClusterRole", "metadata": {"name": "names"}, "rules": [rule]}
        admission.create(store, f"clusterroles.{RBAC}", role)
        unbind_groups(world, VIEWER)
        bind_viewers(whole_bot, "names")
        bind_viewers(whole_bot, VIEWER, "shop")
        yield whole_bot


async def test_unread_namespaces_are_named_in_every_answer_about_a_cluster(narrow_rbac_bot: WholeBot) -> None:
    for line in (*LINES, "digest -A on prod and dev", "versions grafana"):
        answer = await narrow_rbac_bot.bot.says(line, by="carol")

        assert answer.text.count("dev refuses to list") == 1, line
        assert "ops" in answer.text.partition("dev refuses to list")[2], line
        assert answer.reply.tone is not Tone.GOOD, line
        assert not any(claim in answer.reply.headline for claim in ("All is well", "is fine", "everywhere.")), line


async def test_unread_namespaces_do_not_mark_an_answer_about_another(narrow_rbac_bot: WholeBot) -> None:
    for line in ("digest", "apps", "pods", "get deploy", "status web", "web", "logs web"):
        assert "refuses to list" not in (await narrow_rbac_bot.bot.says(line, by="carol")).text, line
    assert (await narrow_rbac_bot.bot.says("apps", by="carol")).reply.tone is Tone.GOOD


async def test_unread_namespaces_whose_names_are_refused_too_are_mentioned() -> None:
    policy = make_policy_with_grants(Grant(("carol",), "viewer", ("dev",), ("shop",)))
    async with run_small_world("web", replicas=1) as world, run_whole_bot(world, policy=policy) as whole_bot:
        unbind_groups(world, VIEWER)
        bind_viewers(whole_bot, VIEWER, "shop")

        for line in ("digest -A", "apps -A", "pods -A", "get deploy -A"):
            answer = await whole_bot.bot.says(line, by="carol")
            assert "dev refuses to list namespaces." in answer.text, line
            assert answer.reply.tone is not Tone.GOOD, line


async def test_unread_kinds_of_workloads_take_the_green_from_a_digest() -> None:
    async with run_small_world("web", replicas=1) as world, run_whole_bot(world) as whole_bot:
        for line in LINES:
            assert "refuses to list" not in (await whole_bot.bot.says(line, by="carol")).text, line
        revoke_from_viewers(world.clusters["dev"].store, list_("statefulsets.apps"))

        answer = await whole_bot.bot.says("digest -A", by="carol")

    assert answer.reply.headline.startswith("No problem in what I could check.")
    assert "dev refuses to list statefulsets." in answer.text


def test_unread_namespaces_are_counted_where_they_are_many() -> None:
    with collect_unread() as unread:
        report_unread("dev", "pods", tuple("abcdefgh"))
        report_unread("dev", "jobs", tuple("abcdefgh"))
        report_unread("dev", "events", ())
    report_unread("dev", "services", ("late",))

    assert unread.describe() == "dev refuses to list pods and jobs in the namespaces a, b, c, d, e and 3 more."


async def test_unread_namespaces_are_named_where_a_query_finds_nothing() -> None:
    async def search(context, args):
        report_unread("dev", "pods", ("ops",))
        raise NotFound("There is no such pod.", hint="`pods` lists them.")

    with pytest.raises(NotFound) as raised:
        await run_query(replace(pods, run=search), None, Args(), NamespaceScope(("*",)))

    assert raised.value.hint == (
        "Not everything is shown. dev refuses to list pods in the namespace ops. `pods` lists them."
    )


@pytest.mark.parametrize("resource", ["deployments", "statefulsets", "daemonsets"])
async def test_an_unread_kind_of_workloads_takes_the_green_from_the_digest_of_one_namespace(resource: str) -> None:
    async with run_small_world("web", replicas=1) as world, run_whole_bot(world) as whole_bot:
        revoke_from_viewers(world.clusters["dev"].store, list_(f"{resource}.apps"))

        answer = await whole_bot.bot.says("digest in shop", by="carol")

    assert answer.reply.tone is not Tone.GOOD
    assert f"dev refuses to list {resource} in the namespace shop." in answer.text


async def test_a_refusal_in_other_words_than_those_of_rbac_is_a_gap_in_the_digest(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async with run_small_world("web", replicas=1) as world, run_whole_bot(world) as whole_bot:
        for resource in ("jobs.batch", "replicasets.apps"):
            revoke_from_viewers(world.clusters["dev"].store, list_(resource))
        monkeypatch.setattr("bot.kube.errors._NO_RIGHT", re.compile("words that no refusal has"))

        answer = await whole_bot.bot.says("digest in shop", by="carol")

    assert answer.reply.tone is not Tone.GOOD
    assert "Not checked, for lack of rights: jobs." in answer.text
