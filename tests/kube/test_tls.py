"""Certificates that are renewed under a running bot are used from then on, over new connections."""

from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import NameOID
from rigs.controlplane.credentials import PlaneCredentials
from rigs.controlplane.programs import find_free_port
from rigs.fakes.clock import FakeClock
from rigs.network.forward_proxy import make_credentials, make_server_tls
from rigs.network.recording_server import RecordingServer, connect_by_kubeconfig, make_reader, make_status, write_config
from rigs.oracle.kubectl import Kubectl, needs_kubectl

from bot.core.errors import Refused, Unavailable
from bot.kube.credentials import Kubeconfig, open_credentials

PODS = "/api/v1/namespaces/shop/pods"
EMPTY: dict[str, Any] = {"metadata": {}, "items": []}
SERVER = {"certificate-authority": "server/ca.crt"}


def install_client_certificate(source: PlaneCredentials, folder: Path) -> dict[str, str]:
    """Put a client certificate and its key where the kubeconfig names them, and say how it does."""
    (folder / "tls.crt").write_bytes(source.client_certificate.read_bytes())
    (folder / "tls.key").write_bytes(source.client_key.read_bytes())
    return {"client-certificate": "tls.crt", "client-key": "tls.key"}


def get_peer_issuer(request: web.BaseRequest) -> str:
    """Who issued the certificate that the caller showed."""
    assert request.transport is not None
    peer_certificate = request.transport.get_extra_info("peercert")
    return str(dict(pair[0] for pair in peer_certificate["issuer"])["commonName"])


async def test_a_renewed_client_certificate_is_shown_within_a_minute(tmp_path: Path) -> None:
    server, old, new = (make_credentials(tmp_path / name, name) for name in ("server", "old", "new"))
    issuers = []

    async def pods(request: web.BaseRequest) -> web.StreamResponse:
        issuers.append(get_peer_issuer(request))
        return web.json_response(EMPTY)

    user = install_client_certificate(old, tmp_path)
    async with RecordingServer(routes={PODS: pods}).listen(tls=make_server_tls(server, old, new)) as wire:
        config = write_config(tmp_path / "config", wire.url, user=user, cluster=SERVER)
        async with connect_by_kubeconfig(config, wire.clock) as clusters:
            await make_reader(clusters).pods.list("shop")
            install_client_certificate(new, tmp_path)
            await make_reader(clusters).pods.list("shop")
            wire.clock.at += timedelta(minutes=1)
            await make_reader(clusters).pods.list("shop")

    assert issuers == ["old rig CA", "old rig CA", "new rig CA"]


async def test_a_client_certificate_that_has_expired_is_read_again_at_once(tmp_path: Path) -> None:
    server, old, new = (make_credentials(tmp_path / name, name) for name in ("server", "old", "new"))

    async def pods(request: web.BaseRequest) -> web.StreamResponse:
        return (
            web.json_response(EMPTY) if get_peer_issuer(request) == "new rig CA" else make_status(401, "Unauthorized")
        )

    user = install_client_certificate(old, tmp_path)
    async with RecordingServer(routes={PODS: pods}).listen(tls=make_server_tls(server, old, new)) as wire:
        config = write_config(tmp_path / "config", wire.url, user=user, cluster=SERVER)
        async with connect_by_kubeconfig(config, wire.clock) as clusters:
            with pytest.raises(Unavailable, match="does not accept the credentials"):
                await make_reader(clusters).pods.list("shop")
            install_client_certificate(new, tmp_path)
            assert await make_reader(clusters).pods.list("shop") == ()


async def test_half_of_a_renewed_pair_is_not_used(tmp_path: Path) -> None:
    clock, old, new = FakeClock(), make_credentials(tmp_path / "old", "old"), make_credentials(tmp_path / "new", "new")
    config = write_config(tmp_path / "config", "https://127.0.0.1:6443", user=install_client_certificate(old, tmp_path))
    credentials = await open_credentials(Kubeconfig(str(config)), clock.now)
    before = credentials.ssl

    (tmp_path / "tls.crt").write_bytes(new.client_certificate.read_bytes())
    clock.at += timedelta(minutes=1)
    assert await credentials.get_authorization() == ""
    assert credentials.ssl is before

    (tmp_path / "tls.key").write_bytes(new.client_key.read_bytes())
    clock.at += timedelta(seconds=10)
    await credentials.get_authorization()
    assert credentials.ssl is not before


async def test_a_renewed_authority_is_trusted_at_once_and_the_old_one_no_longer(tmp_path: Path) -> None:
    old, new = make_credentials(tmp_path / "old", "old"), make_credentials(tmp_path / "new", "new")
    trusted = tmp_path / "ca.crt"
    trusted.write_bytes(old.ca.read_bytes())
    port = find_free_port()
    config = write_config(tmp_path / "config", f"https://127.0.0.1:{port}", cluster={"certificate-authority": "ca.crt"})
    async with connect_by_kubeconfig(config, FakeClock()) as clusters:
        async with RecordingServer().listen(tls=make_server_tls(old), port=port) as first:
            first.serve(PODS, EMPTY)
            assert await make_reader(clusters).pods.list("shop") == ()
        async with RecordingServer().listen(tls=make_server_tls(new), port=port) as second:
            second.serve(PODS, EMPTY)
            with pytest.raises(Unavailable, match="shows a certificate that is not trusted"):
                await make_reader(clusters).pods.list("shop")
            trusted.write_bytes(new.ca.read_bytes())
            assert await make_reader(clusters).pods.list("shop") == ()
        async with RecordingServer().listen(tls=make_server_tls(old), port=port) as third:
            third.serve(PODS, EMPTY)
            with pytest.raises(Unavailable, match="shows a certificate that is not trusted"):
                await make_reader(clusters).pods.list("shop")


async def test_an_authority_that_is_half_written_changes_nothing(tmp_path: Path) -> None:
    clock, own = FakeClock(), make_credentials(tmp_path / "own", "own")
    config = write_config(
        tmp_path / "config", "https://127.0.0.1:6443", cluster={"certificate-authority": "own/ca.crt"}
    )
    credentials = await open_credentials(Kubeconfig(str(config)), clock.now)
    before = credentials.ssl

    own.ca.write_bytes(b"")
    clock.at += timedelta(minutes=1)

    assert await credentials.get_authorization() == "Bearer sesame"
    assert credentials.ssl is before


async def test_an_empty_authority_does_not_mean_that_every_public_one_is_trusted(tmp_path: Path) -> None:
    (tmp_path / "ca.crt").write_bytes(b"\n")
    config = write_config(tmp_path / "config", "https://127.0.0.1:6443", cluster={"certificate-authority": "ca.crt"})

    with pytest.raises(Refused, match="certificate authority of the context prod is missing or damaged"):
        await open_credentials(Kubeconfig(str(config)), FakeClock().now)


@pytest.mark.parametrize(
    ("cluster", "reached"),
    [
        ({}, False),
        ({"insecure-skip-tls-verify": True}, True),
        ({"certificate-authority": "own/ca.crt"}, True),
        ({"certificate-authority": "own/ca.crt", "tls-server-name": "localhost"}, True),
        ({"certificate-authority": "own/ca.crt", "tls-server-name": "api.corp"}, False),
    ],
)
async def test_the_servers_certificate_is_checked_as_the_kubeconfig_says(
    tmp_path: Path, cluster: dict[str, Any], reached: bool
) -> None:
    own = make_credentials(tmp_path / "own", "own")
    async with RecordingServer().listen(tls=make_server_tls(own)) as wire:
        wire.serve(PODS, EMPTY)
        config = write_config(tmp_path / "config", wire.url, cluster=cluster)
        async with connect_by_kubeconfig(config, wire.clock) as clusters:
            if reached:
                assert await make_reader(clusters).pods.list("shop") == ()
            else:
                with pytest.raises(Unavailable, match="certificate that is not trusted"):
                    await make_reader(clusters).pods.list("shop")


def make_intermediate_credentials(folder: Path) -> PlaneCredentials:
    """Serving papers whose authority is no root: another one has issued it."""
    own = make_credentials(folder, "own")
    root, issuer, server = (ec.generate_private_key(ec.SECP256R1()) for _ in range(3))
    names = {
        key: x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
        for key, name in ((root, "root"), (issuer, "intermediate"), (server, "server"))
    }

    def issue(key: ec.EllipticCurvePrivateKey, by: ec.EllipticCurvePrivateKey, *, authority: bool) -> bytes:
        now, life = datetime.now(UTC), timedelta(days=3 * 365)  # OpenSSL's clock is not shifted with ours
        made = x509.CertificateBuilder(
            names[by], names[key], key.public_key(), x509.random_serial_number(), now - life, now + life
        ).add_extension(x509.BasicConstraints(ca=authority, path_length=None), critical=True)
        if not authority:
            made = made.add_extension(x509.SubjectAlternativeName([x509.DNSName("localhost")]), critical=False)
        return made.sign(by, hashes.SHA256()).public_bytes(Encoding.PEM)

    own.ca.write_bytes(issue(issuer, root, authority=True))
    own.certificate.write_bytes(issue(server, issuer, authority=False))
    own.key.write_bytes(server.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    return own


@needs_kubectl
@pytest.mark.parametrize("trusted", ["ca.crt", "serving.crt"], ids=["intermediate", "the server itself"])
async def test_any_certificate_of_the_chain_may_be_the_one_that_is_trusted(tmp_path: Path, trusted: str) -> None:
    own = make_intermediate_credentials(tmp_path / "own")
    async with RecordingServer().listen(tls=make_server_tls(own)) as wire:
        wire.serve(PODS, EMPTY)
        cluster = {"certificate-authority": f"own/{trusted}", "tls-server-name": "localhost"}
        config = write_config(tmp_path / "config", wire.url, cluster=cluster)

        assert "items" in (await Kubectl(config, tmp_path).run(f"get --raw {PODS}")).out
        async with connect_by_kubeconfig(config, wire.clock) as clusters:
            assert await make_reader(clusters).pods.list("shop") == ()
