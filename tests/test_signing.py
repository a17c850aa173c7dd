"""The keys of checkpoints: made once, never overwritten, and known again."""

import stat
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ec import SECP256R1, generate_private_key
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import (
    BestAvailableEncryption,
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
)

from bot import signing
from bot.core.errors import UsageError


def create_key_pair(folder: Path, name: str = "key.pem") -> tuple[Path, Path]:
    private, public = folder / name, folder / f"{name}.pub"
    public.write_text(signing.create_key(private))
    return private, public


def test_a_new_key_is_its_owners_alone_and_prints_its_public_half(tmp_path: Path) -> None:
    private, public = create_key_pair(tmp_path)

    assert stat.S_IMODE(private.stat().st_mode) == 0o600
    assert public.read_text().startswith("-----BEGIN PUBLIC KEY-----")
    assert signing.read_public_key(private) == public.read_text()


def test_a_key_is_never_overwritten(tmp_path: Path) -> None:
    private, _ = create_key_pair(tmp_path)
    before = private.read_bytes()

    with pytest.raises(UsageError, match="exists, and a key is never overwritten"):
        signing.create_key(private)

    assert private.read_bytes() == before


def test_missing_folder_gives_a_clear_error(tmp_path: Path) -> None:
    with pytest.raises(UsageError, match="cannot be written: No such file"):
        signing.create_key(tmp_path / "no" / "key.pem")


def test_signature_verifies_only_with_its_own_key(tmp_path: Path) -> None:
    private, public = create_key_pair(tmp_path)
    _, others = create_key_pair(tmp_path, "other.pem")
    signature = signing.load_signer(private)(b"statement")

    assert signing.load_signature_checker([public])(b"statement", signature)
    assert not signing.load_signature_checker([public])(b"statement.", signature)
    assert not signing.load_signature_checker([others])(b"statement", signature)
    assert signing.load_signature_checker([others, public])(b"statement", signature), (
        "a key that was replaced still counts"
    )


@pytest.mark.parametrize("junk", ["", "zz", "00", "00" * 64, "ü"])
def test_junk_is_no_signature(tmp_path: Path, junk: str) -> None:
    _, public = create_key_pair(tmp_path)

    assert not signing.load_signature_checker([public])(b"statement", junk)


def test_files_that_are_no_keys_are_refused_by_name(tmp_path: Path) -> None:
    private, public = create_key_pair(tmp_path)
    curve = tmp_path / "curve.pem"
    curve.write_bytes(
        generate_private_key(SECP256R1()).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    )
    other_public = tmp_path / "curve.pub"
    other_public.write_bytes(
        generate_private_key(SECP256R1()).public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
    )

    for wrong in (public, curve, other_public):
        with pytest.raises(UsageError, match=f"{wrong.name} is not an Ed25519 private key"):
            signing.load_signer(wrong)
    for wrong in (private, other_public, curve):
        with pytest.raises(UsageError, match=f"{wrong.name} is not an Ed25519 public key"):
            signing.load_signature_checker([wrong])
    with pytest.raises(UsageError, match="cannot be read: No such file"):
        signing.load_signer(tmp_path / "none.pem")


def test_key_with_a_passphrase_is_refused(tmp_path: Path) -> None:
    locked = tmp_path / "locked.pem"
    locked.write_bytes(
        Ed25519PrivateKey.generate().private_bytes(Encoding.PEM, PrivateFormat.PKCS8, BestAvailableEncryption(b"x"))
    )

    with pytest.raises(UsageError, match="has a passphrase"):
        signing.load_signer(locked)
