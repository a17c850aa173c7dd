"""Which contexts are used, which are refused and why, and how a credential stays fresh."""

import asyncio
import base64
import json
import stat
import time
from collections.abc import Callable
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web
from rigs.fakes.clock import FakeClock
from rigs.network.recording_server import RecordingServer, connect_by_kubeconfig, make_reader, make_status, write_config
from rigs.oracle.kubectl import Kubectl, needs_kubectl

from bot.core.errors import Refused, Unavailable
from bot.kube import credentials, logins
from bot.kube.clusters import ConnectionOptions, connect
from bot.kube.credentials import InCluster, Kubeconfig, open_credentials

HERE = "https://127.0.0.1:6443"
PODS = "/api/v1/namespaces/shop/pods"
EMPTY: dict[str, Any] = {"metadata": {}, "items": []}
API = "client.authentication.k8s.io/v1"


async def open_kubeconfig(path: Path, context: str = "") -> credentials.Credentials:
    return await open_credentials(Kubeconfig(str(path), context), FakeClock().now)


def write_script(path: Path, body: str) -> str:
    path.write_text(f"#!/bin/sh\n{body}\n")
    path.chmod(path.stat().st_mode | stat.S_IXUSR)
    return str(path)


def make_echo_command(**given: Any) -> str:
    return f"echo '{json.dumps({'apiVersion': API, 'kind': 'ExecCredential', 'status': given})}'"


def make_plugin_user(command: str, **more: Any) -> dict[str, Any]:
    return {"exec": {"apiVersion": API, "command": command, "interactiveMode": "Never", **more}}


@pytest.mark.parametrize(
    ("parts", "words"),
    [
        ({"user": {"token": "\n"}}, "has no credential"),
        ({"user": {"token": "two words"}}, "token of the context prod is missing or damaged"),
        ({"user": {"tokenFile": "gone"}}, "token of the context prod is missing or damaged"),
        ({"user": {"client-certificate": "gone.crt", "client-key": "gone.key"}}, "client certificate .* damaged"),
        ({"user": {"client-certificate-data": "bm8=", "client-key-data": "bm8="}}, "missing or damaged"),
        ({"cluster": {"certificate-authority": "gone.crt"}}, "certificate authority .* is missing or damaged"),
        ({"cluster": {"certificate-authority-data": "not base64!"}}, "certificate authority .* missing or damaged"),
        ({"cluster": {"certificate-authority-data": "bm8="}}, "missing or damaged"),
        ({"user": {"exec": {"command": "x", "apiVersion": "v0"}}}, "apiVersion that is known"),
        ({"user": {"exec": {"command": ["x"], "apiVersion": API}}}, "cannot be read"),
        ({"user": make_plugin_user("x", interactiveMode="Always")}, "wants a terminal"),
    ],
)
async def test_a_credential_that_cannot_be_used_is_refused(tmp_path: Path, parts: dict[str, Any], words: str) -> None:
    with pytest.raises(Refused, match=words):
        await open_kubeconfig(write_config(tmp_path / "config", HERE, **parts))


async def test_two_contexts_of_one_file_keep_their_own_credentials(
    recording_server: RecordingServer, tmp_path: Path
) -> None:
    recording_server.serve(PODS, EMPTY)
    first_config = write_config(tmp_path / "one", recording_server.url, user={"token": "first"})
    two = write_config(tmp_path / "two", recording_server.url, user={"token": "second"})
    sources = {"prod": Kubeconfig(str(first_config)), "dev": Kubeconfig(str(two), "prod")}
    clusters = await connect(sources, ConnectionOptions(recording_server.clock, lambda: 0.0))
    try:
        await make_reader(clusters).pods.list("shop")
        await clusters.get_reader(
            "dev", make_reader(clusters)._client.identity, make_reader(clusters)._client.visible_namespaces
        ).pods.list("shop")
    finally:
        await clusters.close()

    assert [heard.headers["Authorization"] for heard in recording_server.received] == ["Bearer first", "Bearer second"]


async def test_token_file_overrides_the_inline_token_and_is_read_again(tmp_path: Path) -> None:
    clock = FakeClock()
    (tmp_path / "token").write_text("one\n")
    path = write_config(tmp_path / "config", HERE, user={"token": "stale", "tokenFile": str(tmp_path / "token")})
    credentials = await open_credentials(Kubeconfig(str(path)), clock.now)
    assert await credentials.get_authorization() == "Bearer one"

    (tmp_path / "token").write_text("two\n")
    assert await credentials.get_authorization() == "Bearer one"
    clock.at += timedelta(minutes=2)
    assert await credentials.get_authorization() == "Bearer two"


async def test_a_token_file_that_vanishes_for_a_moment_does_not_lock_us_out(tmp_path: Path) -> None:
    clock = FakeClock()
    (tmp_path / "token").write_text("one")
    path = write_config(tmp_path / "config", HERE, user={"tokenFile": str(tmp_path / "token")})
    credentials = await open_credentials(Kubeconfig(str(path)), clock.now)

    (tmp_path / "token").unlink()
    clock.at += timedelta(minutes=2)

    assert await credentials.get_authorization() == "Bearer one"


async def test_a_plugins_token_is_used_until_shortly_before_it_expires(tmp_path: Path) -> None:
    clock = FakeClock()
    expires = (clock.at + timedelta(minutes=30)).isoformat().replace("+00:00", "Z")
    count = tmp_path / "count"
    command = write_script(
        tmp_path / "login", f'echo x >> "{count}"\n{make_echo_command(token="fresh", expirationTimestamp=expires)}'
    )
    path = write_config(tmp_path / "config", HERE, user=make_plugin_user(command))
    credentials = await open_credentials(Kubeconfig(str(path)), clock.now)

    clock.at += timedelta(minutes=28)
    assert await credentials.get_authorization() == "Bearer fresh"
    assert count.read_text() == "x\n"
    clock.at += timedelta(minutes=1, seconds=1)
    for _ in range(20):  # the plugin prints the cached token again, which now lives for 59 s
        assert await credentials.get_authorization() == "Bearer fresh"
    assert count.read_text() == "x\nx\n"


async def test_concurrent_callers_share_one_renewal(tmp_path: Path) -> None:
    clock = FakeClock()
    count = tmp_path / "count"
    command = write_script(tmp_path / "login", f'echo x >> "{count}"\nsleep 0.1\n{make_echo_command(token="t")}')
    path = write_config(tmp_path / "config", HERE, user=make_plugin_user(command))
    credentials = await open_credentials(Kubeconfig(str(path)), clock.now)

    credentials.mark_rejected()
    assert set(await asyncio.gather(*(credentials.get_authorization() for _ in range(20)))) == {"Bearer t"}
    assert count.read_text() == "x\nx\n"


async def test_a_rejected_token_is_renewed_and_the_read_repeated(
    recording_server: RecordingServer, tmp_path: Path
) -> None:
    async def only_second(request: web.BaseRequest) -> web.StreamResponse:
        if request.headers["Authorization"] == "Bearer 2":
            return web.json_response(EMPTY)
        return make_status(401, "Unauthorized")

    recording_server.script(PODS, only_second)
    count = tmp_path / "count"
    token = '{"apiVersion":"%s","kind":"ExecCredential","status":{"token":"\'$(wc -l < "%s" | tr -d " ")\'"}}'
    command = write_script(tmp_path / "login", f"echo x >> \"{count}\"\necho '{token % (API, count)}'")
    path = write_config(tmp_path / "config", recording_server.url, user=make_plugin_user(command))
    clusters = await connect({"prod": Kubeconfig(str(path))}, ConnectionOptions(recording_server.clock, lambda: 0.0))
    try:
        assert await make_reader(clusters).pods.list("shop") == ()
    finally:
        await clusters.close()
    assert [heard.headers["Authorization"] for heard in recording_server.received] == ["Bearer 1", "Bearer 2"]


async def accept_only_new_token(request: web.BaseRequest) -> web.StreamResponse:
    return (
        web.json_response(EMPTY)
        if request.headers["Authorization"] == "Bearer new"
        else make_status(401, "Unauthorized")
    )


async def test_a_new_token_in_the_kubeconfig_is_used_once_the_cluster_refuses_the_old_one(
    recording_server: RecordingServer, tmp_path: Path
) -> None:
    recording_server.script(PODS, accept_only_new_token)
    config = write_config(tmp_path / "config", recording_server.url, user={"token": "old"})
    async with connect_by_kubeconfig(config, recording_server.clock) as clusters:
        with pytest.raises(Unavailable, match="does not accept the credentials"):
            await make_reader(clusters).pods.list("shop")
        config.write_text("{ half written")
        with pytest.raises(Unavailable, match="does not accept the credentials"):
            await make_reader(clusters).pods.list("shop")

        write_config(config, recording_server.url, user={"token": "new"})
        assert await make_reader(clusters).pods.list("shop") == ()


async def test_a_server_is_never_sent_the_token_of_another_one(
    recording_server: RecordingServer, tmp_path: Path
) -> None:
    recording_server.script(PODS, accept_only_new_token)
    config = write_config(tmp_path / "config", recording_server.url, user={"token": "old"})
    async with connect_by_kubeconfig(config, recording_server.clock) as clusters:
        write_config(config, "https://another.corp", user={"token": "new"})
        with pytest.raises(Unavailable, match="does not accept the credentials"):
            await make_reader(clusters).pods.list("shop")

    assert {heard.headers["Authorization"] for heard in recording_server.received} == {"Bearer old"}


@pytest.mark.parametrize(
    ("body", "words"),
    [
        (
            "echo 'please log in: eyJhbGciOiJSUzI1NiIsImtpZCI6IjEyMyJ9.abc' >&2; exit 3",
            "ended with code 3: please log in: …",
        ),
        ("true", "did not print a credential"),
        ("echo '{}'", "printed no ExecCredential"),
        (make_echo_command(), "neither a token nor a certificate"),
        (make_echo_command(clientCertificateData="x"), "neither a token nor a certificate"),
        ('echo \'{"status": "hunter2\'', "did not print a credential"),
        ("sleep 30 & wait", "did not end within"),
        ("head -c 300000 /dev/zero >&2; exit 1", "ended with code 1"),
        ("cat >/dev/null; " + make_echo_command(), "neither a token nor a certificate"),
    ],
)
async def test_failing_plugin_is_reported_and_never_falls_back_to_anonymous(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, body: str, words: str
) -> None:
    monkeypatch.setattr(logins, "LOGIN_SECONDS", 0.5)
    path = write_config(tmp_path / "config", HERE, user=make_plugin_user(write_script(tmp_path / "login", body)))
    began = time.monotonic()

    with pytest.raises(Unavailable, match="The credential plugin login of the context prod") as raised:
        await open_kubeconfig(path)

    assert words in raised.value.message
    assert "hunter2" not in str(raised.value)
    assert time.monotonic() - began < 5


async def test_a_missing_plugin_gives_its_own_hint(tmp_path: Path) -> None:
    path = write_config(
        tmp_path / "config", HERE, user=make_plugin_user("no-such-login", installHint="brew install login")
    )

    with pytest.raises(Unavailable, match="cannot be started") as raised:
        await open_kubeconfig(path)
    assert raised.value.hint == "brew install login"


async def test_plugin_is_found_relative_to_the_kubeconfig_and_gets_its_variables(tmp_path: Path) -> None:
    write_script(
        tmp_path / "login", f'echo "$KUBERNETES_EXEC_INFO $EXTRA" > "{tmp_path}/info"\n{make_echo_command(token="t")}'
    )
    user = make_plugin_user("./login", env=[{"name": "EXTRA", "value": "yes"}])
    credentials = await open_kubeconfig(write_config(tmp_path / "config", HERE, user=user))

    assert await credentials.get_authorization() == "Bearer t"
    info, _, extra = (tmp_path / "info").read_text().strip().rpartition(" ")
    assert json.loads(info)["spec"] == {"interactive": False}
    assert extra == "yes"


@needs_kubectl
async def test_plugin_gets_the_same_cluster_info_as_from_kubectl(
    tmp_path: Path, write_ca: Callable[[Path], Path]
) -> None:
    write_ca(tmp_path)
    info = tmp_path / "info"
    write_script(tmp_path / "login", f'echo "$KUBERNETES_EXEC_INFO" > "{info}"\nexit 1')
    cluster = {
        "certificate-authority": "ca.crt",
        "tls-server-name": "api.corp",
        "proxy-url": "http://127.0.0.1:1",
        "disable-compression": True,
        "extensions": [
            {"name": "client.authentication.k8s.io/exec", "extension": {"audience": "prod", "ports": [1, None]}},
            {"name": "another", "extension": 3},
        ],
    }
    config = write_config(
        tmp_path / "config", HERE, cluster=cluster, user=make_plugin_user("./login", provideClusterInfo=True)
    )
    with pytest.raises(Unavailable, match="ended with code 1"):
        await open_kubeconfig(config)
    exec_info = json.loads(info.read_text())
    info.unlink()

    await Kubectl(config, tmp_path).run("get --raw /version", code=1)

    assert exec_info == json.loads(info.read_text())
    assert exec_info["spec"]["cluster"]["config"] == {"audience": "prod", "ports": [1, None]}


async def test_a_plugin_is_not_asked_where_the_user_has_another_credential(tmp_path: Path) -> None:
    config = write_config(tmp_path / "config", HERE, user={"token": "own", **make_plugin_user("no-such-login")})

    assert await (await open_kubeconfig(config)).get_authorization() == "Bearer own"


async def test_the_service_account_of_a_pod_is_read_with_its_line_break_stripped(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, write_ca: Callable[[Path], Path]
) -> None:
    with pytest.raises(Refused, match="does not run in a pod"):
        await open_credentials(InCluster(), FakeClock().now)

    (tmp_path / "token").write_text("pod-token\n")
    write_ca(tmp_path)
    monkeypatch.setattr(credentials, "_ACCOUNT", tmp_path)
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "10.0.0.1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", "443")

    in_cluster_credentials = await open_credentials(InCluster(), FakeClock().now)

    assert in_cluster_credentials.server.url == "https://10.0.0.1:443"
    assert await in_cluster_credentials.get_authorization() == "Bearer pod-token"


async def test_client_certificate_authenticates_without_a_token(
    tmp_path: Path, write_ca: Callable[[Path], Path]
) -> None:
    pem = base64.b64encode(write_ca(tmp_path).read_bytes()).decode()
    key = base64.b64encode((tmp_path / "ca.key").read_bytes()).decode()
    credentials = await open_kubeconfig(
        write_config(tmp_path / "config", HERE, user={"client-certificate-data": pem, "client-key-data": key})
    )

    assert await credentials.get_authorization() == ""
    assert "key" not in repr(credentials)
