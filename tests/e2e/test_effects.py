"""Gates, locks and roles follow what a change does, and the approver is told all of it by name."""

from dataclasses import replace

from rigs.bots.whole_bot import make_budget, make_config_map, make_deployment, run_small_world, run_whole_bot
from rigs.clusters.used_rights import find_needed_right

import commands
from bot.core.command import CommandRegistry, Query
from bot.core.errors import Forbidden, RefusedBy
from bot.core.ledger import ActionState
from bot.core.policy.rules import ApprovalRule, Gate, Grant, Role
from bot.demo import admission
from bot.demo.policy import build_demo_policy
from bot.kube.workloads import ClusterWorkloads

REGISTRY = CommandRegistry.of(commands)
BOB = ApprovalRule(("bob",))
MYAPP = Gate(apps=("myapp",), approval_rule=BOB)


def make_gated_policy(*gates, **rules):
    return replace(build_demo_policy(), gates=gates, **rules)


def make_object(api_version, kind, name="other", **spec):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "namespace": "shop"}, "spec": spec}


def make_service(selector, name="other"):
    return make_object("v1", "Service", name, selector=selector, ports=[{"port": 80}])


def make_ingress(service):
    backend = {"service": {"name": service, "port": {"number": 80}}}
    return make_object("networking.k8s.io/v1", "Ingress", defaultBackend=backend)


def make_network_policy(selector):
    return make_object("networking.k8s.io/v1", "NetworkPolicy", podSelector=selector)


def make_twin(**labels):
    twin = make_deployment("canary", 1)
    twin["spec"]["selector"] = {"matchLabels": {"track": "canary"}}
    twin["spec"]["template"]["metadata"]["labels"] = {"track": "canary", **labels}
    return twin


def make_cron_job():
    container = {"name": "report", "image": "report:v1", "envFrom": [{"configMapRef": {"name": "report"}}]}
    job = {"spec": {"template": {"spec": {"restartPolicy": "Never", "containers": [container]}}}}
    cron_job = make_object("batch/v1", "CronJob", "nightly", schedule="0 2 * * *", suspend=True, jobTemplate=job)
    cron_job["metadata"]["labels"] = {"app": "myapp"}
    return cron_job


def make_selector(operator, *values):
    return {"matchExpressions": [{"key": "app", "operator": operator, **({"values": list(values)} if values else {})}]}


async def needs_approval(bot, manifest):
    return "needs the approval of" in (await bot.applies(manifest, line="apply --dry-run")).text


async def test_an_applied_object_meets_the_gate_of_the_apps_that_it_belongs_to():
    labelled = make_config_map("other", a="1")
    labelled["metadata"]["labels"] = {"app": "myapp"}
    scaled = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "myapp"}
    its = [
        make_twin(app="myapp"),
        make_service({"app": "myapp"}),
        make_ingress("front"),
        {**make_budget("myapp", 1), "metadata": {"name": "other"}},
        make_network_policy({}),
        make_network_policy(make_selector("In", "myapp")),
        make_network_policy(make_selector("NotIn", "mailer")),
        make_object("autoscaling/v2", "HorizontalPodAutoscaler", scaleTargetRef=scaled, maxReplicas=5),
        labelled,
    ]
    others = [
        make_twin(app="canary"),
        make_service({"app": "mailer"}),
        make_ingress("elsewhere"),
        make_budget("mailer", 1),
        make_network_policy(make_selector("NotIn", "myapp")),
        make_network_policy(make_selector("DoesNotExist")),
        make_config_map("other", a="1"),
    ]
    async with (
        run_small_world("myapp", "mailer", replicas=1) as world,
        run_whole_bot(world, policy=make_gated_policy(MYAPP)) as whole_bot,
    ):
        admission.create(world.clusters["dev"].store, "services", make_service({"app": "myapp"}, "front"))

        passed = [manifest for manifest in its if not await needs_approval(whole_bot.bot, manifest)]
        stopped = [manifest for manifest in others if await needs_approval(whole_bot.bot, manifest)]

    assert (passed, stopped) == ([], [])


async def test_a_twin_behind_the_apps_service_needs_approval_and_the_card_names_the_app():
    myapp = make_deployment("myapp", 1)
    myapp["spec"]["template"]["metadata"]["labels"] = {"app": "myapp", "tier": "web"}
    async with run_small_world() as world, run_whole_bot(world, policy=make_gated_policy(MYAPP)) as whole_bot:
        store = world.clusters["dev"].store
        admission.create(store, "deployments.apps", myapp)
        admission.create(store, "services", make_service({"tier": "web"}))

        card = await whole_bot.bot.applies(make_twin(tier="web"))

        assert store.find("deployments.apps", "shop", "canary") is None
    assert card.reply.headline == "Apply deployment/canary needs approval"
    assert "This also concerns deploy/myapp." in card.text


async def test_a_twin_that_exists_is_deployed_and_scaled_under_the_apps_gate():
    async with (
        run_small_world("myapp", replicas=1) as world,
        run_whole_bot(world, policy=make_gated_policy(MYAPP)) as whole_bot,
    ):
        admission.create(world.clusters["dev"].store, "deployments.apps", make_twin(app="myapp"))

        for line in ("deploy canary v9", "scale canary 5", "delete deploy/canary"):
            await whole_bot.bot.says(line)

    assert whole_bot.ledger.states == [ActionState.PENDING] * 3


async def test_a_run_of_an_apps_cron_job_and_what_it_reads_meet_the_apps_gate():
    async with run_small_world() as world, run_whole_bot(world, policy=make_gated_policy(MYAPP)) as whole_bot:
        admission.create(world.clusters["dev"].store, "cronjobs.batch", make_cron_job())

        await whole_bot.bot.says("job run nightly")
        await whole_bot.bot.says("job resume nightly")
        await whole_bot.bot.applies(make_config_map("report", a="1"))

    assert whole_bot.ledger.states == [ActionState.PENDING] * 3


async def test_finding_the_effects_of_a_deploy_asks_the_cluster_nothing():
    async with (
        run_small_world("myapp", replicas=1) as world,
        run_whole_bot(world, policy=make_gated_policy(MYAPP)) as whole_bot,
    ):
        audit = world.clusters["dev"].audit
        audit.clear()

        await whole_bot.bot.says("deploy myapp v2")

        asked = [str(find_needed_right(entry)) for entry in audit]
    assert whole_bot.ledger.states == [ActionState.PENDING]
    assert (asked.count("list deployments.apps"), asked.count("list cronjobs.batch")) == (1, 0)


async def test_a_drain_meets_the_freeze_of_a_namespace_whose_pods_it_would_evict():
    async with (
        run_small_world("myapp", replicas=1) as world,
        run_whole_bot(world, policy=make_gated_policy()) as whole_bot,
    ):
        [pod] = world.clusters["dev"].store.list("pods", "shop")
        line = f"drain {pod['spec']['nodeName']} --dry-run"

        await whole_bot.bot.says("freeze in data --for 1h --reason backup", by="bob")
        free = await whole_bot.bot.says(line)
        await whole_bot.bot.says("freeze in shop --for 1h --reason sale", by="bob")
        stopped = await whole_bot.bot.says(line)

    assert "[Run it]" in free.text
    assert "dev/shop is frozen by @bob" in stopped.text


async def test_a_claim_of_a_stateful_set_and_its_pods_meet_its_lock(world):
    async with run_whole_bot(world, policy=make_gated_policy()) as whole_bot:
        await whole_bot.bot.says("lock db in data --reason backup", by="bob")

        for line in ("delete pvc/data-db-0 in data", "expand data-db-1 50Gi in data", "delete pod/db-0 in data"):
            assert "is locked by @bob" in (await whole_bot.bot.says(line)).text, line


async def test_a_change_meets_the_gates_of_the_command_that_usually_makes_it(world):
    cases = (
        ("rollout restart", "config set myapp feature.beta-api=true", True),
        ("rollout restart", "config set myapp feature.beta-api=true --no-restart", False),
        ("rollout restart", "deploy myapp v2", False),
        ("env set", "env unset myapp POD_NAME", True),
        ("env set", "config set myapp feature.beta-api=true --no-restart", True),
        ("env unset", "env set myapp LOG_LEVEL=debug", False),
        ("config set", "delete cm/myapp-config", True),
        ("scale", "delete hpa/myapp", True),
        ("scale", "delete deploy/mailer", True),
        ("deploy", "undo myapp", True),
        ("deploy", "job run nightly", False),
        ("deploy", "restart myapp", False),
    )
    async with run_whole_bot(world) as whole_bot:
        admission.create(world.clusters["dev"].store, "cronjobs.batch", make_cron_job())
        await whole_bot.bot.says("deploy myapp v3")
        for command, line, asks in cases:
            whole_bot.people.set_policy(make_gated_policy(Gate(commands=(command,), approval_rule=BOB)))

            answer = await whole_bot.bot.says(f"{line} --dry-run")

            assert answer.reply.headline.startswith("Dry run"), answer.text
            assert ("needs the approval of" in answer.text) is asks, (command, line)


async def test_undo_skips_the_deploy_gate_only_for_the_people_it_names():
    gate = Gate(commands=("deploy",), approval_rule=ApprovalRule(("alice", "bob"), undo_alone=("bob",)))
    async with (
        run_small_world("myapp", replicas=1) as world,
        run_whole_bot(world, policy=make_gated_policy()) as whole_bot,
    ):
        await whole_bot.bot.says("deploy myapp v2")
        whole_bot.people.set_policy(make_gated_policy(gate))

        asked = await whole_bot.bot.says("undo myapp")
        done = await whole_bot.bot.says("undo myapp", by="bob")

    assert asked.reply.headline == "Undo myapp to v1 needs approval"
    assert "myapp runs v1 again" in done.reply.headline


async def test_resuming_shows_the_version_that_it_rolls_out_and_meets_the_gate_of_deploy():
    async with (
        run_small_world("myapp", replicas=1) as world,
        run_whole_bot(world, policy=make_gated_policy()) as whole_bot,
    ):
        await whole_bot.bot.says("rollout pause myapp")
        whole_bot.people.set_policy(make_gated_policy(Gate(commands=("deploy",), approval_rule=BOB, exempt=("bob",))))
        plain = await whole_bot.bot.says("rollout resume myapp --dry-run")
        await whole_bot.bot.says("deploy myapp v2", by="bob", settle=False)

        card = await whole_bot.bot.says("rollout resume myapp")

    assert "approval" not in plain.text
    assert card.reply.headline == "Resume myapp needs approval"
    assert "containers[name=myapp] `- image: myapp:v1` `+ image: myapp:v2`" in card.text


async def test_the_card_of_an_undo_names_the_variable_and_its_container():
    gate = Gate(approval_rule=BOB, exempt=("bob",))
    async with (
        run_small_world("mailer", replicas=1) as world,
        run_whole_bot(world, policy=make_gated_policy(gate)) as whole_bot,
    ):
        for value in ("true", "false"):
            await whole_bot.bot.says(f"env set mailer DROP_TABLES={value}", by="bob")

        card = await whole_bot.bot.says("undo mailer")

    assert "containers[name=mailer].env[name=DROP_TABLES]" in card.text


async def test_every_apps_guards_apply_where_the_workloads_cannot_be_listed(monkeypatch):
    async def refuse(*_, **__):
        raise Forbidden("You may not list deployments.", refused_by=RefusedBy.CLUSTER)

    async with (
        run_small_world("myapp", replicas=1) as world,
        run_whole_bot(world, policy=make_gated_policy(MYAPP)) as whole_bot,
    ):
        monkeypatch.setattr(ClusterWorkloads, "list", refuse)

        card = await whole_bot.bot.applies(make_service({"app": "unknown"}))

    assert card.reply.headline == "Apply service/other needs approval"
    assert "the gates and locks of every app apply" in card.text


async def test_an_approval_does_not_pass_the_lock_of_an_app_that_has_begun_to_use_the_object():
    gate = Gate(commands=("apply",), approval_rule=BOB)
    async with run_small_world() as world, run_whole_bot(world, policy=make_gated_policy(gate)) as whole_bot:
        store = world.clusters["dev"].store
        await whole_bot.bot.applies(make_network_policy({}))
        admission.create(store, "deployments.apps", make_deployment("late", 1))
        await whole_bot.bot.says("lock late --reason migration", by="bob")

        answer = await whole_bot.bot.clicks("Approve", by="bob")

        assert store.list("networkpolicies.networking.k8s.io", "shop") == []
    assert "late in dev/shop is locked by @bob" in answer.text


async def test_a_role_of_one_namespace_does_not_end_the_silence_or_the_alerts_of_the_cluster():
    grants = (Grant(("alice",), "deployer", ("dev",), ("shop",)), Grant(("bob",), "sre"))
    async with run_small_world() as world, run_whole_bot(world, policy=make_gated_policy(grants=grants)) as whole_bot:
        for line in ("silence 2h -A", "alerts here on dev", "digest daily 09:00 -A"):
            await whole_bot.bot.says(line, by="bob")

        refused = [await whole_bot.bot.says(line) for line in ("unsilence -A", "alerts off on dev", "digest pause -A")]
        await whole_bot.bot.says("silence 2h in shop")

    assert all("all of dev, but only where your role is" in answer.text for answer in refused)
    assert [(record.actor.id, record.state) for record in whole_bot.ledger.actions][3:] == [("alice", ActionState.DONE)]


def test_a_role_without_reads_has_only_the_queries_that_are_open_to_all():
    role = Role("deployer", ("deploy",), reads=False)
    covered = {command.name for command in REGISTRY if isinstance(command, Query) and role.covers(command)}

    assert covered == {"approvals", "digests", "hello", "help", "whoami"}
    assert not role.covers(replace(REGISTRY.find("locks"), needs=()))


async def test_can_who_can_and_the_card_of_an_app_name_what_stops_a_change():
    async with (
        run_small_world("myapp", "mailer", replicas=1) as world,
        run_whole_bot(world, policy=make_gated_policy()) as whole_bot,
    ):
        bot = whole_bot.bot
        await bot.says("lock myapp --reason migration", by="bob")
        await bot.says("freeze on prod --for 2h --reason sale", by="bob")

        for line in ("can deploy to prod", "can in prod", "who-can deploy to prod", "myapp in prod"):
            assert "prod is frozen by @bob" in (await bot.says(line)).text, line
        for line in ("can deploy", "can deploy myapp", "can drain", "who-can scale myapp", "myapp"):
            assert "myapp in dev/shop is locked by @bob" in (await bot.says(line)).text, line
        for line in ("can logs in prod", "can cordon", "can unfreeze in prod", "who-can scale mailer in dev", "mailer"):
            assert "by @bob" not in (await bot.says(line)).text, line
        headlines = [(await bot.says(f"can deploy {words}")).reply.headline for words in ("to prod", "myapp", "mailer")]

    assert [headline.split()[0] for headline in headlines] == ["Not", "Not", "Yes,"]


async def test_can_names_the_gates_that_a_command_meets_by_its_effect():
    gate = Gate(commands=("deploy",), approval_rule=BOB)
    async with run_small_world() as world, run_whole_bot(world, policy=make_gated_policy(gate)) as whole_bot:
        promote, undo, scale = [await whole_bot.bot.says(f"can {command}") for command in ("promote", "undo", "scale")]

    assert "It runs once another person approves" in promote.text
    assert "where it does what `deploy` does: once another person approves" in undo.text
    assert "approves" not in scale.text


async def test_can_names_no_gate_of_an_app_for_a_freeze_which_meets_none():
    async with (
        run_small_world("myapp", replicas=1) as world,
        run_whole_bot(world, policy=make_gated_policy(MYAPP)) as whole_bot,
    ):
        for line in ("can freeze in shop", "can freeze myapp", "can unfreeze", "who-can freeze on dev"):
            text = (await whole_bot.bot.says(line)).text
            assert "approves" not in text, line
            assert "Further gates" not in text, line
        assert "myapp: once another person approves" in (await whole_bot.bot.says("can lock in shop")).text
        assert "is frozen" in (await whole_bot.bot.says("freeze in shop --for 2h --reason sale")).text
