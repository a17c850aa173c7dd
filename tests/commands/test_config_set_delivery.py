"""Whether a setting reaches the running process: said truly, with a restart only where it does."""

import pytest
from rigs.bots.chat import get_labels
from rigs.clusters.config_maps import create_config_map, create_consumer, make_env, read_data, read_restart_time

SETTINGS = {"configMapRef": {"name": "settings"}}
LATER = {"configMapRef": {"name": "later"}}
MOUNT = {"name": "files", "mountPath": "/etc/app"}
OVERRIDDEN = {"envFrom": [SETTINGS], "env": make_env("LEVEL=warn")}


def make_volumes(**source):
    return {"volumes": [{"name": "files", "configMap": {"name": "settings", **source}}]}


def make_key_variable(config_map, key, **more):
    return {"name": "LEVEL", "valueFrom": {"configMapKeyRef": {"name": config_map, "key": key, **more}}}


@pytest.fixture(autouse=True)
def config_maps(world):
    create_config_map(world, "settings", {"LEVEL": "info", "MODE": "on"})
    create_config_map(world, "later", {"LEVEL": "error"})


MISSES = {
    "own env": (
        OVERRIDDEN,
        {},
        "deploy/orders sets `LEVEL=warn` in its own `env`, which overrides ConfigMap settings.",
    ),
    "own env from elsewhere": (
        {"envFrom": [SETTINGS], "env": [make_key_variable("later", "LEVEL")]},
        {},
        "in its own `env`",
    ),
    "later entry": (
        {"env": [make_key_variable("settings", "LEVEL"), *make_env("LEVEL=warn")]},
        {},
        "sets `LEVEL=warn`",
    ),
    "later envFrom": ({"envFrom": [SETTINGS, LATER]}, {}, "gets `LEVEL` from ConfigMap later, which comes later"),
    "prefix": ({"envFrom": [{**SETTINGS, "prefix": "A_"}], "env": make_env("A_LEVEL=x")}, {}, "sets `A_LEVEL=x`"),
    "another key": ({"env": [make_key_variable("settings", "MODE")]}, {}, "it reads only `MODE` of settings"),
    "items": ({"volumeMounts": [MOUNT]}, make_volumes(items=[{"key": "MODE", "path": "m"}]), "it reads only `MODE`"),
    "subPath": ({"volumeMounts": [{**MOUNT, "subPath": "MODE"}]}, make_volumes(), "it reads only `MODE`"),
    "subPath of items": (
        {"volumeMounts": [{**MOUNT, "subPath": "LEVEL"}]},
        make_volumes(items=[{"key": "MODE", "path": "LEVEL"}, {"key": "LEVEL", "path": "other"}]),
        "it reads only `MODE`",
    ),
    "not mounted": ({}, make_volumes(), "no container mounts a file of settings"),
    "covered": (
        {"volumeMounts": [MOUNT, {"name": "later", "mountPath": "/etc/app/LEVEL", "subPath": "LEVEL"}]},
        {"volumes": [*make_volumes()["volumes"], {"name": "later", "configMap": {"name": "later"}}]},
        "another mount covers that file",
    ),
}


@pytest.mark.parametrize("way", MISSES)
async def test_a_setting_that_does_not_arrive_is_saved_without_a_restart_and_the_cause_is_named(bot, world, way):
    container, pod, cause = MISSES[way]
    create_consumer(world, "orders", container, **pod)

    answer = await bot.says("config set settings LEVEL=debug")

    assert answer.reply.headline == "settings saved with LEVEL=debug; LEVEL has no effect on deploy/orders"
    assert cause in answer.text
    assert "No Deployment" not in answer.text
    assert (read_data(world, "settings")["LEVEL"], read_restart_time(world, "orders")) == ("debug", "")


SETUP = {"name": "setup", "image": "web:v1", "volumeMounts": [MOUNT]}
ARRIVALS = {
    "earlier envFrom": ({"envFrom": [LATER, SETTINGS]}, {}, "is restarted"),
    "later envFrom with a prefix": ({"envFrom": [SETTINGS, {**LATER, "prefix": "B_"}]}, {}, "is restarted"),
    "prefix": ({**OVERRIDDEN, "envFrom": [{**SETTINGS, "prefix": "A_"}]}, {}, "reads `LEVEL` into `A_LEVEL`"),
    "passed on": ({"envFrom": [SETTINGS], "env": make_env("LEVEL=$(LEVEL),x")}, {}, "is restarted"),
    "optional key": (
        {"envFrom": [SETTINGS], "env": [make_key_variable("later", "NO", optional=True)]},
        {},
        "is restarted",
    ),
    "init container": ({}, {**make_volumes(), "initContainers": [SETUP]}, "files (in an init container)"),
    "later Secret": (
        {"envFrom": [SETTINGS, {"secretRef": {"name": "myapp-secrets"}}]},
        {},
        "LEVEL=debug, unless Secret myapp-secrets sets it too",
    ),
}


@pytest.mark.parametrize("way", ARRIVALS)
async def test_a_setting_that_arrives_restarts_its_reader(bot, world, way):
    container, pod, says = ARRIVALS[way]
    create_consumer(world, "orders", container, **pod)

    answer = await bot.says("config set settings LEVEL=debug")

    assert "orders restarted with LEVEL=debug" in answer.text
    assert says in answer.text
    assert read_restart_time(world, "orders")


async def test_a_setting_in_a_mounted_folder_needs_no_restart_because_of_another_files_subpath(bot, world):
    create_consumer(
        world, "orders", {"volumeMounts": [MOUNT, {**MOUNT, "mountPath": "/m", "subPath": "MODE"}]}, **make_volumes()
    )

    answer = await bot.says("config set orders LEVEL=debug")

    assert "reads it as files, which change within about a minute" in answer.text
    assert read_restart_time(world, "orders") == ""


async def test_a_setting_restarts_only_the_readers_that_get_it(bot, world):
    create_consumer(world, "orders", OVERRIDDEN)
    create_consumer(world, "billing", {"envFrom": [SETTINGS]})
    create_consumer(world, "other", {"env": [make_key_variable("settings", "MODE")]})

    answer = await bot.says("config set settings LEVEL=debug")

    assert "billing restarted with LEVEL=debug; LEVEL has no effect on deploy/orders" in answer.text
    assert "deploy/other does not" not in answer.text
    assert [bool(read_restart_time(world, name)) for name in ("orders", "billing", "other")] == [False, True, False]


async def test_a_setting_that_is_overridden_is_not_counted_with_one_that_arrives(bot, world):
    create_consumer(world, "orders", OVERRIDDEN)

    answer = await bot.says("config set orders LEVEL=debug MODE=off")

    assert "saved with LEVEL=debug, MODE=off; LEVEL has no effect on deploy/orders; orders restarted" in answer.text
    assert read_restart_time(world, "orders")


async def test_a_setting_that_one_container_overrides_names_that_container(bot, world):
    create_consumer(world, "orders", OVERRIDDEN, {"name": "side", "envFrom": [SETTINGS]})

    answer = await bot.says("config set orders LEVEL=debug")

    assert "Container orders of deploy/orders sets `LEVEL=warn`" in answer.text
    assert "restarted with" not in answer.text
    assert read_restart_time(world, "orders")


async def test_a_removed_setting_names_the_source_that_takes_its_place(bot, world):
    create_consumer(world, "orders", {"envFrom": [LATER, SETTINGS]})

    answer = await bot.says("config unset settings LEVEL")

    assert "deploy/orders gets `LEVEL` from ConfigMap later instead." in answer.text
    assert "restarted without" not in answer.text


async def test_a_removed_file_that_is_mounted_alone_is_asked_about(bot, world):
    create_consumer(world, "orders", {"volumeMounts": [{**MOUNT, "subPath": "MODE"}]}, **make_volumes())

    answer = await bot.says("config unset orders MODE")

    assert "mounts `MODE` by subPath" in answer.text
    assert "MODE" in read_data(world, "settings")


@pytest.mark.parametrize("line", ["config get orders LEVEL", "config set orders LEVEL=info"])
async def test_overridden_existing_setting_offers_a_working_fix(bot, world, line):
    create_consumer(world, "orders", OVERRIDDEN)

    remedy_line = (await bot.says(line)).text.partition("To remove it: `/k8s ")[2].partition("`")[0]
    cured = await bot.says(remedy_line)

    assert "The container still gets `LEVEL`, now through `envFrom`: ConfigMap settings has it." in cured.text
    assert "runs without" not in cured.text
    assert "overrides" not in (await bot.says(line)).text


@pytest.mark.parametrize(
    ("file", "text", "pair"),
    [
        ("nginx.conf", "worker_processes 1;\nevents {}\n", "worker_processes=4"),
        ("nginx.conf", "worker_processes 1;", "worker_processes=4"),
        ("nginx.conf", "events {}\n", "gzip=on"),
        ("Corefile", ".:53 {\n    cache 30\n}\n", "cache=60"),
        ("limits.conf", "client_max_body_size 1m;\n", "client_max_body_size=8m"),
    ],
)
async def test_a_setting_of_a_file_in_an_unknown_format_asks_and_offers_the_form(bot, world, file, text, pair):
    create_config_map(world, "edge", {file: text})

    asked = await bot.says(f"config set edge {pair}")
    form = await bot.clicks(f"Edit {file}")

    assert get_labels(asked.reply.buttons()) == [f"Edit {file}", "Add it as a key of edge"]
    assert f"{file} of `edge` is ready to edit." in form.text
    assert read_data(world, "edge") == {file: text}


async def test_a_new_key_that_the_app_would_not_read_is_asked_about(bot, world):
    create_consumer(world, "orders", {"env": [make_key_variable("settings", "MODE")]})

    asked = await bot.says("config set orders COLOR=blue")
    assert "`deploy/orders` would not read a new key." in asked.text
    assert "COLOR" not in read_data(world, "settings")
    added = await bot.clicks("Add it as a key of settings")

    assert "COLOR has no effect on deploy/orders" in added.text
    assert read_data(world, "settings")["COLOR"] == "blue"


async def test_new_key_is_added_at_once_if_the_config_map_has_plain_keys(bot, world):
    create_consumer(world, "orders", {"envFrom": [SETTINGS]})

    assert "orders restarted with COLOR=blue" in (await bot.says("config set orders COLOR=blue")).text


async def test_settings_in_quick_succession_each_restart_their_reader(bot, world):
    create_consumer(world, "orders", {"envFrom": [SETTINGS]})
    restart_times = set()

    for level in ("a", "b", "c"):
        await bot.says(f"config set orders LEVEL={level}")
        restart_times.add(read_restart_time(world, "orders"))

    assert len(restart_times) == 3
