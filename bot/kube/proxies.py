"""Choose the proxy on the way to a server as kubectl does: the kubeconfig's `proxy-url`, else HTTPS_PROXY and NO_PROXY.

The rules are those of Go's golang.org/x/net/http/httpproxy. They differ from Python's: NO_PROXY may hold networks and
ports, and loopback addresses never go through a proxy of the environment.
"""

import ipaddress
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final
from urllib.parse import SplitResult, unquote, urlsplit

from bot.core.errors import Refused

_PORTS: Final = {"http": 80, "https": 443}
_SCHEMES: Final = frozenset({"http", "https", "socks5", "socks5h"})


@dataclass(frozen=True, slots=True)
class Proxy:
    """A proxy's address without its login, and the setting that names it (`HTTPS_PROXY`, `proxy-url`)."""

    url: str
    setting: str
    user: str = ""
    password: str = field(default="", repr=False)

    @property
    def socks(self) -> bool:
        return self.url.startswith("socks")


def choose_proxy(server: str, proxy_url: str, environment: Mapping[str, str]) -> Proxy | None:
    """Return the proxy for a server's address.

    `proxy_url` is the kubeconfig's `proxy-url`, which no NO_PROXY overrules.

    Raises Refused for a proxy that cannot be used.
    """
    if proxy_url:
        return _parse_proxy(proxy_url, "proxy-url")
    address = urlsplit(server)
    name = f"{address.scheme.upper()}_PROXY"
    value = _get_env_var(environment, name)
    if not value or _is_direct(address, _get_env_var(environment, "NO_PROXY")):
        return None
    return _parse_proxy(value if "://" in value else f"http://{value}", name)


def split_address(address: str) -> SplitResult | None:
    """Return the parts of a URL, None where it names no host or no possible port."""
    try:
        parts = urlsplit(address)
        usable = parts.hostname and parts.port != 0
    except ValueError:
        return None
    return parts if usable else None


def is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _get_env_var(environment: Mapping[str, str], name: str) -> str:
    return environment.get(name) or environment.get(name.lower()) or ""


def _parse_proxy(url: str, setting: str) -> Proxy:
    address = split_address(url)
    if address is None or address.scheme not in _SCHEMES:
        raise Refused(f"`{setting}` is not the address of an http, https or socks5 proxy.")
    host = address.netloc.rpartition("@")[2]
    return Proxy(
        f"{address.scheme}://{host}", setting, unquote(address.username or ""), unquote(address.password or "")
    )


def _is_direct(server: SplitResult, exceptions: str) -> bool:
    host = server.hostname or ""
    port = server.port or _PORTS.get(server.scheme, 0)
    return is_loopback(host) or any(
        _matches_no_proxy(exception.strip().lower(), host, port) for exception in exceptions.split(",")
    )


def _matches_no_proxy(exception: str, host: str, port: int) -> bool:
    """Whether one entry of NO_PROXY means this server: `*`, a network, or an address or domain with or without port."""
    if exception == "*":
        return True
    address = _parse_ip(host)
    if "/" in exception:
        try:
            network = ipaddress.ip_network(exception, strict=False)
        except ValueError:
            return False
        return address is not None and address in network
    name, colon, only = exception.rpartition(":")
    if not colon or (":" in name and not name.startswith("[")):  # an IPv6 address has colons of its own
        name, only = exception, ""
    if not name or (only and only != str(port)):
        return False
    if address is not None:
        return _parse_ip(name.strip("[]")) == address
    domain = name[1:] if name.startswith("*.") else name
    return host == domain or host.endswith(domain if domain.startswith(".") else f".{domain}")


def _parse_ip(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(host)
    except ValueError:
        return None
