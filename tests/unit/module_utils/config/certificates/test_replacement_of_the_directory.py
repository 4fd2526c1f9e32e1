# SPDX-License-Identifier: GPL-3.0-or-later
"""What new certificates remove beside their directory, and what they leave."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path
from unittest import mock

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization.pkcs12 import serialize_key_and_certificates

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import installed, pkcs12, placement
from tests.doubles.certificates import leaf
from tests.doubles.placement import install as place


def install(directory: Path, key: str) -> None:
    with installed.stage_certificates(str(directory.parent), directory.name, {"node.key": key}, (-1, -1)) as fresh:
        installed.use(str(directory), fresh)


def test_the_new_key_stays_if_the_parent_directory_is_a_link(tmp_path: Path) -> None:
    (tmp_path / "real").mkdir()
    (tmp_path / "etc").symlink_to("real")
    for key in ("old", "new"):
        install(tmp_path / "etc/certs", key)
        assert [path.read_text() for path in tmp_path.glob("real/.*/node.key")] == [key]
        assert (tmp_path / "etc/certs/node.key").read_text() == key


def test_directories_with_similar_names_stay(tmp_path: Path) -> None:
    install(tmp_path / "certs-orders", "of another cluster")
    (tmp_path / ".certs-old").mkdir()
    install(tmp_path / "certs", "new")
    assert (tmp_path / "certs-orders/node.key").read_text() == "of another cluster"
    assert (tmp_path / ".certs-old").is_dir()


def test_what_a_killed_run_has_left_is_removed(tmp_path: Path) -> None:
    for name in (".certs-a1_b2c3d", ".certs-a1_b2c3d.before"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "node.key").touch()
    (tmp_path / ".certs-a1_b2c3d.link").symlink_to(".certs-a1_b2c3d")
    install(tmp_path / "certs", "new")
    assert sorted(os.listdir(tmp_path)) == [os.readlink(tmp_path / "certs"), "certs"]


def test_a_directory_of_the_operator_is_replaced_only_if_it_has_nothing_else(tmp_path: Path) -> None:
    directory = tmp_path / "etc/certs"
    with pytest.raises(ConfigError, match="parent directory is missing"):
        installed.require_replaceable(str(directory))
    directory.parent.mkdir()
    installed.require_replaceable(str(directory))
    installed.refuse_removal(str(directory), {})
    (directory / "ca").mkdir(parents=True)
    for name in ("ca/ca.crt", "node.crt", "node.key", "admin.key"):
        (directory / name).touch()
    with pytest.raises(ConfigError, match=r"holds admin\.key, which would be removed"):
        installed.refuse_removal(str(directory), {})
    (directory / "admin.key").unlink()
    installed.refuse_removal(str(directory), {})
    install(directory, "new")
    assert installed.read(str(directory)) == {"node.key": "new"}


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize("name", ["ca/ca.key", "ca/ca-key.pem", "ca/private/CA.KEY", "ca/ca.crt"])
def test_the_key_of_a_ca_is_not_removed(tmp_path: Path, name: str, check: bool) -> None:
    pair, key = leaf("node1"), tmp_path / "certs" / name
    key.parent.mkdir(parents=True)
    key.write_bytes(pair.pem)
    result = place(tmp_path / "certs", {}, pair.certificate_pem.decode(), "new", check=check)
    assert f"holds a private key in {name}, which would be removed" in result["msg"]
    assert "remove only the key" in result["msg"]
    assert key.read_bytes() == pair.pem
    installed.refuse_removal(str(tmp_path / "certs"), {name: pair.pem.decode()})  # the new set has the same file


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("CA.KEY", b"\x30\x82\x04"),
        ("ca.pfx", b"\x30\x82\x09"),
        ("ca.p12", b"\x30\x82\x09"),
        ("ca-key.pem", b"$ANSIBLE_VAULT;1.1;AES256\n3031\n"),
        ("ca-key.pem", "-----BEGIN PRIVATE KEY-----".encode("utf-16")),
    ],
)
def test_a_key_that_is_not_plain_text_is_not_removed_either(tmp_path: Path, name: str, content: bytes) -> None:
    (tmp_path / "ca").mkdir()
    (tmp_path / "ca" / name).write_bytes(content)
    with pytest.raises(ConfigError, match=f"ca/{name}, which would be removed"):
        installed.refuse_removal(str(tmp_path), {})


def test_a_binary_key_is_recognized_under_any_name_and_a_binary_certificate_is_no_key(tmp_path: Path) -> None:
    key, der, formats = ec.generate_private_key(ec.SECP256R1()), serialization.Encoding.DER, serialization.PrivateFormat
    path = tmp_path / "ca/saved.bak"
    path.parent.mkdir()
    for content in (
        key.private_bytes(der, formats.TraditionalOpenSSL, serialization.NoEncryption()),
        key.private_bytes(der, formats.PKCS8, serialization.NoEncryption()),
        key.private_bytes(der, formats.PKCS8, serialization.BestAvailableEncryption(os.urandom(8).hex().encode())),
        serialize_key_and_certificates(b"ca", key, None, None, serialization.NoEncryption()),
    ):
        path.write_bytes(content)
        with pytest.raises(ConfigError, match="which would be removed"):
            installed.refuse_removal(str(tmp_path), {})
    path.write_bytes(x509.load_pem_x509_certificate(leaf("node1").certificate_pem).public_bytes(der))
    public = key.public_key().public_bytes(der, serialization.PublicFormat.SubjectPublicKeyInfo)
    path.with_name("public.der").write_bytes(public)
    installed.refuse_removal(str(tmp_path), {})


def test_no_key_is_part_of_a_result(tmp_path: Path) -> None:
    (tmp_path / "ca").mkdir()
    pair = leaf("node1")
    for name in ("ca/ca.pem", "node.crt"):
        (tmp_path / name).write_bytes(pair.pem)
    result = placement.examine(placement.Place(str(tmp_path)))
    assert pair.key_pem().decode().splitlines()[2] not in str(result)
    assert pair.certificate_pem.decode() in result.present.authorities["ca.pem"]


def test_nothing_is_replaced_behind_a_refused_link(tmp_path: Path) -> None:
    with (
        mock.patch.object(installed, "refuse_planted_links", side_effect=ConfigError("is a link")),
        pytest.raises(ConfigError, match="is a link"),
    ):
        installed.require_replaceable(str(tmp_path / "certs"))


def test_staged_files_are_public_but_for_the_key_and_are_removed_unless_used(tmp_path: Path) -> None:
    with installed.stage_certificates(str(tmp_path), "certs", {"node.key": "", "ca/ca.crt": ""}, (-1, -1)) as fresh:
        modes = [Path(fresh, name).stat().st_mode & 0o777 for name in (".", "ca", "ca/ca.crt", "node.key")]
    assert (modes, os.listdir(tmp_path)) == ([0o755, 0o755, 0o644, 0o600], [])


def test_the_old_certificates_stay_in_use_if_the_exchange_fails(tmp_path: Path) -> None:
    install(tmp_path / "certs", "old")
    with mock.patch(f"{installed.__name__}.atomic.rename", side_effect=PermissionError), pytest.raises(PermissionError):
        install(tmp_path / "certs", "new")
    assert (tmp_path / "certs/node.key").read_text() == "old"


def test_a_leftover_that_cannot_be_removed_fails_nothing(tmp_path: Path) -> None:
    with mock.patch("os.rmdir", side_effect=PermissionError):
        with installed.stage_certificates(str(tmp_path), "certs", {}, (-1, -1)):
            pass
        install(tmp_path / "certs", "new")
    assert (tmp_path / "certs/node.key").read_text() == "new"


def test_a_key_is_private_only_with_the_right_owner_and_mode(tmp_path: Path) -> None:
    (tmp_path / "node.key").touch(0o600)
    assert installed.is_private(str(tmp_path), (os.geteuid(), -1))
    assert not installed.is_private(str(tmp_path), (os.geteuid() + 1, -1))
    (tmp_path / "node.key").chmod(0o640)
    assert not installed.is_private(str(tmp_path), (os.geteuid(), -1))


@pytest.mark.parametrize(("password", "name"), [(None, "plain"), ("", "converted")])
def test_even_an_empty_password_means_pkcs12(tmp_path: Path, password: str | None, name: str) -> None:
    (tmp_path / name).write_bytes(leaf(common_name=name).certificate_pem)
    with mock.patch.object(pkcs12, "open_as_pem", return_value=contextlib.nullcontext(tmp_path / "converted")):
        assert installed.read_common_name(str(tmp_path / "plain"), password) == name


def test_the_new_set_is_on_the_disk_before_it_is_used_and_the_old_key_is_gone_for_good(tmp_path: Path) -> None:
    key, synced = tmp_path / "certs/node.key", set()

    def sync(descriptor: int) -> None:
        synced.add((os.fstat(descriptor).st_ino, key.read_text(), len(list(tmp_path.glob(".*/node.key")))))

    install(key.parent, "old")
    with mock.patch("os.fsync", sync):
        install(key.parent, "new")
    assert {(path.stat().st_ino, "old", 2) for path in (key, key.parent, tmp_path)} <= synced
    assert (tmp_path.stat().st_ino, "new", 1) in synced
