"""A cluster behind a proxy is reached as kubectl reaches it, and a proxy that fails is named."""

import asyncio
import os
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest
from rigs.fakes.clock import FakeClock
from rigs.network.forward_proxy import ForwardProxy, make_credentials, make_server_tls
from rigs.network.recording_server import RecordingServer, connect_by_kubeconfig, make_reader, write_config
from rigs.oracle.kubectl import KUBECTL, needs_kubectl

from bot.core.errors import Refused, Unavailable
from bot.kube.proxies import choose_proxy

PODS = "/api/v1/namespaces/shop/pods"
EMPTY: dict[str, Any] = {"kind": "PodList", "apiVersion": "v1", "metadata": {}, "items": []}
AWAY = "https://api.invalid:6443"
"""No resolver knows the name: only a proxy can lead there."""

HTTPS = {"HTTPS_PROXY": "http://proxy.corp:3128"}


@pytest.mark.parametrize(
    ("server", "no_proxy", "direct"),
    [
        ("https://api.corp", "", False),
        ("https://api.corp", "*", True),
        ("https://api.corp", "other.corp, api.corp", True),
        ("https://api.corp", "corp", True),
        ("https://api.corp", ".corp", True),
        ("https://api.corp", "*.corp", True),
        ("https://api.corp", "API.Corp", True),
        ("https://api.corp", ".api.corp", False),
        ("https://api.corp", "*.api.corp", False),
        ("https://api.corp", "pi.corp", False),
        ("https://api.corp", "api.corp:443", True),
        ("https://api.corp:6443", "api.corp:6443", True),
        ("https://api.corp:6443", "api.corp:443", False),
        ("https://api.corp", ",, :443", False),
        ("https://10.1.2.3:6443", "10.1.2.3", True),
        ("https://10.1.2.3:6443", "10.1.2.3:443", False),
        ("https://10.1.2.3:6443", "10.0.0.0/8", True),
        ("https://10.1.2.3:6443", "10.9.9.9/8", True),
        ("https://10.1.2.3:6443", "10.2.0.0/16", False),
        ("https://10.1.2.3:6443", "10.", False),
        ("https://10.1.2.3:6443", ".2.3", False),
        ("https://api.corp", "0.0.0.0/0", False),
        ("https://[fd00::1]:6443", "fd00::1", True),
        ("https://[fd00::1]:6443", "[fd00::1]:6443", True),
        ("https://[fd00::1]:6443", "[fd00::1]:443", False),
        ("https://[fd00::1]:6443", "fd00::/8", True),
        ("https://localhost:6443", "", True),
        ("https://127.0.0.53:6443", "", True),
        ("https://[::1]:6443", "", True),
    ],
)
def test_no_proxy_names_hosts_domains_networks_and_ports(server: str, no_proxy: str, direct: bool) -> None:
    assert (choose_proxy(server, "", {**HTTPS, "NO_PROXY": no_proxy}) is None) is direct


@pytest.mark.parametrize(
    ("environment", "url"),
    [
        ({}, None),
        ({"HTTP_PROXY": "http://plain:1"}, None),
        ({"ALL_PROXY": "http://all:1"}, None),
        ({"https_proxy": "http://small:1"}, "http://small:1"),
        ({"https_proxy": "http://small:1", "HTTPS_PROXY": "http://large:1"}, "http://large:1"),
        ({"https_proxy": "http://small:1", "HTTPS_PROXY": ""}, "http://small:1"),
        ({"HTTPS_PROXY": "proxy.corp:3128"}, "http://proxy.corp:3128"),
        ({"HTTPS_PROXY": "socks5://bastion:1080"}, "socks5://bastion:1080"),
        ({**HTTPS, "no_proxy": "api.corp"}, None),
        ({**HTTPS, "no_proxy": "api.corp", "NO_PROXY": "other"}, "http://proxy.corp:3128"),
    ],
)
def test_the_variables_count_in_capitals_first(environment: dict[str, str], url: str | None) -> None:
    proxy = choose_proxy("https://api.corp", "", environment)

    assert (proxy.url if proxy else None) == url


@asynccontextmanager
async def run_cluster_behind_proxy(
    folder: Path, server: str = AWAY, *, scheme: str = "http", in_file: bool = False, login: str = "", refuses: int = 0
) -> AsyncIterator[tuple[ForwardProxy, Path, dict[str, str]]]:
    """A cluster with TLS that only a proxy leads to: the proxy, the kubeconfig, and the environment that names it."""
    own = make_credentials(folder / "papers", "prod")
    tls = make_server_tls(own)
    async with (
        RecordingServer().listen(tls=tls) as wire,
        ForwardProxy(wire.url, login=login, refuses=refuses).serve(tls=tls if scheme == "https" else None) as proxy,
    ):
        wire.serve(PODS, EMPTY)
        url = f"{scheme}://{login}{'@' if login else ''}{proxy.address}"
        cluster = {"certificate-authority": str(own.ca), "tls-server-name": "localhost"}
        config = write_config(folder / "config", server, cluster={**cluster, **({"proxy-url": url} if in_file else {})})
        yield proxy, config, {} if in_file else {"HTTPS_PROXY": url}


@pytest.fixture
def set_proxy_env(monkeypatch: pytest.MonkeyPatch) -> Callable[[dict[str, str]], None]:
    """Sets the proxy variables, and no others of them."""

    def become(environment: dict[str, str]) -> None:
        for name in ("HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "ALL_PROXY"):
            monkeypatch.delenv(name, raising=False)
            monkeypatch.delenv(name.lower(), raising=False)
        for name, value in environment.items():
            monkeypatch.setenv(name, value)

    return become


WAYS = pytest.mark.parametrize(
    "way",
    [
        {},
        {"login": "bot:sesame"},
        {"in_file": True},
        {"in_file": True, "login": "bot:sesame"},
        {"scheme": "https"},
        {"scheme": "socks5"},
        {"scheme": "socks5", "in_file": True},
        {"scheme": "socks5", "login": "bot:sesame"},
        {"in_file": True, "server": "https://localhost:6443"},
        {"in_file": True, "server": "https://127.0.0.1:6443", "scheme": "socks5"},
    ],
    ids=lambda proxy_options: " ".join(map(str, proxy_options.values())) or "HTTPS_PROXY",
)


@WAYS
async def test_a_cluster_behind_a_proxy_is_reached(
    tmp_path: Path, set_proxy_env: Callable[[dict[str, str]], None], way: dict[str, Any]
) -> None:
    async with run_cluster_behind_proxy(tmp_path, **way) as (proxy, config, environment):
        set_proxy_env(environment)
        async with connect_by_kubeconfig(config, FakeClock()) as clusters:
            assert await make_reader(clusters).pods.list("shop") == ()

    assert proxy.targets == [way.get("server", AWAY).removeprefix("https://")]


async def test_proxy_sees_neither_the_credential_nor_the_request(
    tmp_path: Path, set_proxy_env: Callable[[dict[str, str]], None]
) -> None:
    async with run_cluster_behind_proxy(tmp_path) as (proxy, config, environment):
        set_proxy_env(environment)
        async with connect_by_kubeconfig(config, FakeClock()) as clusters:
            await make_reader(clusters).pods.list("shop")

    assert len(proxy.client_bytes) > 500
    assert b"sesame" not in proxy.client_bytes
    assert b"pods" not in proxy.client_bytes


@needs_kubectl
@WAYS
async def test_kubectl_uses_the_same_proxy(tmp_path: Path, way: dict[str, Any]) -> None:
    async with run_cluster_behind_proxy(tmp_path, **way) as (proxy, config, environment):
        process = await asyncio.create_subprocess_exec(
            *(str(KUBECTL), "--kubeconfig", str(config), "get", "--raw", PODS),
            env={"PATH": os.environ["PATH"], "HOME": str(tmp_path), **environment},
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE,
        )
        out, err = await process.communicate()

    assert "PodList" in out.decode(), err.decode()
    assert set(proxy.targets) == {way.get("server", AWAY).removeprefix("https://")}


@pytest.mark.parametrize(
    ("scheme", "refuses", "words"),
    [
        ("http", 403, r"prod cannot be reached: its proxy refuses the connection \(HTTP 403\)"),
        ("http", 407, r"its proxy refuses the connection \(HTTP 407\)"),
        ("socks5", 5, r"prod cannot be reached: its proxy"),
    ],
)
async def test_a_proxy_that_refuses_is_named_with_its_setting_and_without_its_password(
    tmp_path: Path, set_proxy_env: Callable[[dict[str, str]], None], scheme: str, refuses: int, words: str
) -> None:
    async with run_cluster_behind_proxy(tmp_path, scheme=scheme, refuses=refuses, login="bot:sesame") as (
        proxy,
        config,
        environment,
    ):
        set_proxy_env(environment)
        async with connect_by_kubeconfig(config, FakeClock()) as clusters:
            with pytest.raises(Unavailable, match=words) as raised:
                await make_reader(clusters).pods.list("shop")

    assert f"{scheme}://{proxy.address} (`HTTPS_PROXY`)" in raised.value.hint
    assert "sesame" not in f"{raised.value.message} {raised.value.hint}"


async def test_a_proxy_that_is_down_is_named(tmp_path: Path, set_proxy_env: Callable[[dict[str, str]], None]) -> None:
    async with run_cluster_behind_proxy(tmp_path, in_file=True) as (proxy, config, _):
        pass
    set_proxy_env({})

    async with connect_by_kubeconfig(config, FakeClock()) as clusters:
        with pytest.raises(Unavailable, match=r"its proxy 127\.0\.0\.1 does not answer") as raised:
            await make_reader(clusters).pods.list("shop")
    assert f"{proxy.address} (`proxy-url`)" in raised.value.hint


@pytest.mark.parametrize("url", ["ftp://proxy:21", "http://", "http://proxy:99999", "proxy:3128"])
async def test_invalid_proxy_url_is_refused(tmp_path: Path, url: str) -> None:
    config = write_config(tmp_path / "config", AWAY, cluster={"proxy-url": url})

    async with connect_by_kubeconfig(config, FakeClock()) as clusters:
        assert isinstance(clusters.failures["prod"], Refused)
        assert "`proxy-url` is not the address of" in clusters.failures["prod"].message
