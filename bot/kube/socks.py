"""Connections for aiohttp, directly or through a SOCKS5 proxy, which aiohttp does not know."""

import socket
from collections.abc import Mapping
from typing import Any, TypedDict

import aiohttp
from aiohttp.abc import AbstractResolver, ResolveResult
from aiohttp.client_proto import ResponseHandler
from yarl import URL

from bot.kube.proxies import Proxy


class ProxyArguments(TypedDict, total=False):
    """The HTTP proxy arguments of a request."""

    proxy: str
    proxy_headers: Mapping[str, str]


def build_connector(proxy: Proxy | None) -> aiohttp.TCPConnector:
    """Return a connector without a limit.

    It knows a SOCKS proxy; an http proxy is named by each request (`build_proxy_arguments`).
    """
    return _SocksConnector(proxy) if proxy and proxy.socks else aiohttp.TCPConnector(limit=0)


def build_proxy_arguments(proxy: Proxy | None) -> ProxyArguments:
    """Return what a request through this proxy needs, for `ClientSession.request`."""
    if proxy is None or proxy.socks:
        return {}
    if not proxy.user:
        return {"proxy": proxy.url}
    login = aiohttp.encode_basic_auth(proxy.user, proxy.password)
    return {"proxy": proxy.url, "proxy_headers": {"Proxy-Authorization": login}}


class _PassThroughResolver(AbstractResolver):
    """Leaves DNS to the proxy, which is often the only one that can resolve the name."""

    async def resolve(
        self, host: str, port: int = 0, family: socket.AddressFamily = socket.AF_INET
    ) -> list[ResolveResult]:
        return [ResolveResult(hostname=host, host=host, port=port, family=family, proto=0, flags=0)]

    async def close(self) -> None:
        pass


class _SocksConnector(aiohttp.TCPConnector):
    """Hands aiohttp a socket through the proxy, and leaves TLS to it.

    The package aiohttp-socks does TLS itself: it ignores `server_hostname`, the kubeconfig's `tls-server-name`.
    """

    def __init__(self, proxy: Proxy) -> None:
        super().__init__(limit=0, resolver=_PassThroughResolver())
        self._proxy = proxy

    async def _wrap_create_connection(
        self,
        *args: Any,
        addr_infos: Any,  # the proxy resolves the name
        req: aiohttp.ClientRequest,
        timeout: aiohttp.ClientTimeout,  # noqa: ASYNC109  # the signature is aiohttp's
        **kwargs: Any,
    ) -> tuple[Any, ResponseHandler]:
        # Imported here: few people have such a proxy.
        from python_socks import ProxyError, ProxyTimeoutError, ProxyType
        from python_socks.async_.asyncio import Proxy as Socks

        address = URL(self._proxy.url)
        host, port = address.host or "", address.port or 1080
        socks = Socks(ProxyType.SOCKS5, host, port, self._proxy.user or None, self._proxy.password or None, rdns=True)
        try:
            proxied_socket = await socks.connect(req.url.raw_host or "", req.port or 443, timeout=timeout.sock_connect)
        except ProxyTimeoutError as error:
            raise aiohttp.ConnectionTimeoutError from error
        except (OSError, ProxyError) as error:
            cause = error if isinstance(error, OSError) else OSError(None, str(error))
            at_proxy = req.connection_key._replace(host=host, port=port)
            raise aiohttp.ClientProxyConnectionError(at_proxy, cause) from error
        return await self._wrap_existing_connection(*args, req=req, timeout=timeout, sock=proxied_socket, **kwargs)
