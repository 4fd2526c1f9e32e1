# SPDX-License-Identifier: GPL-3.0-or-later
"""Each rule holds only for the versions that have it. test_certificates.py has the faults that were measured."""

from __future__ import annotations

import shutil
import ssl
import typing as t
from pathlib import Path

import pytest
from cryptography.hazmat.primitives import serialization

from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import tls
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import loading, server_rules
from tests.doubles.certificates import authority, leaf, rsa_key

NODE = leaf(key=rsa_key())
KEY = NODE.key_pem(serialization.PrivateFormat.TraditionalOpenSSL)
ROOT, OTHER = authority().certificate_pem, authority("other").certificate_pem
VERSIONS = ["20.10.4", "21.6.0", "20.10.5", "21.10.0", "23.6.0", "23.10.0", "26.2.0"]
NEEDS_OPENSSL = pytest.mark.skipif(not shutil.which("openssl"), reason="needs the program openssl")


def write(folder: Path, changes: t.Mapping[str, bytes]) -> server_rules.Files:
    for name, content in {"node.crt": NODE.certificate_pem, "node.key": KEY, "ca/ca.crt": ROOT, **changes}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)
    if "node.p12" in changes:
        return server_rules.Files(f"{folder}/node.p12", "", "secret", f"{folder}/ca")
    return server_rules.Files(f"{folder}/node.crt", f"{folder}/node.key", "secret", f"{folder}/ca")


@pytest.mark.parametrize(
    ("changes", "reserved_name", "refusing"),
    [
        ({"node.key": KEY + b"\n"}, "", VERSIONS),
        ({"node.key": KEY + ROOT}, "", VERSIONS),
        ({"node.key": NODE.key_pem(encryption=serialization.BestAvailableEncryption(b"secret"))}, "", VERSIONS[:4]),
        ({"node.crt": NODE.certificate_pem + ROOT}, "", VERSIONS[2:]),
        ({"ca/ca.crt": OTHER + ROOT}, "", VERSIONS[2:]),
        ({"ca/node.crt": NODE.certificate_pem}, "", VERSIONS[2:]),
        ({}, "other", VERSIONS[5:]),
        pytest.param({"node.p12": NODE.pkcs12("secret")}, "other", VERSIONS[5:], marks=NEEDS_OPENSSL),
        ({}, "EventStoreDB-Node", []),
        ({"node.p12": leaf().pkcs12("secret", authority())}, "", []),
        ({"ca/ca.crt": ROOT + OTHER + NODE.certificate_pem}, "", []),
        ({"ca/all.crt": OTHER + ROOT}, "", []),
        ({"ca/ca.crt": (ROOT + OTHER).replace(b"\n", b"\r\n"), "ca/a.crt": OTHER.rstrip()}, "", []),
        ({"ca/old.pem/notes": b""}, "", []),
        ({"ca/ca.crt": authority().trusted_pem + authority("other").trusted_pem}, "", []),
    ],
)
def test_the_versions_that_refuse_files_which_openssl_accepts(
    tmp_path: Path, changes: dict[str, bytes], reserved_name: str, refusing: list[str]
) -> None:
    files = write(tmp_path, changes)
    assert loading.find_load_fault(files.certificate, files.key, files.authorities, files.password) == ""
    assert [each for each in [*VERSIONS, "99.0.0"] if server_rules.find_faults(files, each, reserved_name)] == refusing


def test_only_the_first_certificate_with_trust_settings_is_trusted(tmp_path: Path) -> None:
    files = write(tmp_path, {"ca/ca.crt": authority("other").trusted_pem + authority().trusted_pem})
    assert tls.read_ca_certificates(files.authorities) == OTHER.decode()


@pytest.mark.parametrize("form", ["node.crt", pytest.param("node.p12", marks=NEEDS_OPENSSL)])
@pytest.mark.parametrize("alone", [False, True])
def test_a_certificate_can_be_shown_without_its_intermediates(tmp_path: Path, form: str, alone: bool) -> None:
    middle = authority("middle", signer=authority())
    node = leaf(key=rsa_key(), signer=middle)
    forms = {"node.crt": node.certificate_pem + middle.certificate_pem, "node.p12": node.pkcs12("secret", middle)}
    files, served = write(tmp_path, {form: forms[form]}), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    assert [each.issuer for each in loading.read_chain(*files[:3])] == ["CN=middle", "CN=test authority"]
    assert loading.load_identity(served, *files[:3], alone=alone)
    assert bool(loading.explain_mistrust(served, tls.build_context_from_path(files.authorities))) == alone
