# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files of certificates a node loads, with the words of real servers 23.10.6 and 24.10.4 for those it refuses."""

from __future__ import annotations

import contextlib
import ssl
import typing as t
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from lab.node.modern import tls
from lab.node.modern.log import Log
from lab.node.modern.series import series
from tests.doubles.certificates import Pair, authority, leaf, rsa_key

NAMES = ("127.0.0.1", "node1.es.test")
TRAITS = server_traits.traits("24.10.4")
KEY = "CertificatePrivateKeyFile"


def good(**wrong: t.Any) -> Pair:
    return leaf(*wrong.pop("names", NAMES), **{"key": rsa_key(1), **wrong})


def lay(folder: Path, pair: Pair, **files: bytes | None) -> dict[str, t.Any]:
    """The files of a node, and its options. ``files``: others in their place, None for none."""
    (folder / "ca").mkdir()
    content = {"node.crt": pair.certificate_pem, "node.key": pair.key_pem(), "ca/ca.crt": authority().certificate_pem}
    for name, data in {**content, **files}.items():
        if data is not None:
            (folder / name).write_bytes(data)
    return {
        "CertificateFile": str(folder / "node.crt"),
        KEY: str(folder / "node.key"),
        "TrustedRootCertificatesPath": str(folder / "ca"),
    }


def refusal(options: dict[str, t.Any]) -> str:
    try:
        tls.load(options, Log(series("24.10.4")), TRAITS)
    except tls.Refused as refused:
        return f"{refused.line} {refused.exception}"
    return ""


OTHER = authority("another authority")
MIDDLE = authority("an intermediate one", signer=authority())
BY_MIDDLE = good(signer=MIDDLE)
PEM = good()

# The name of a fault as in the table of measurements; the files that are other than good ones; the word in the log.
REFUSED: list[tuple[str, Pair, dict[str, bytes | None], str]] = [
    ("cert-path-missing", PEM, {"node.crt": None}, "BIO routines::no such file"),
    ("key-path-missing", PEM, {"node.key": None}, "FileNotFoundException"),
    ("key-mismatch", PEM, {"node.key": good(key=rsa_key(2)).key_pem()}, "provided key does not match the public key"),
    ("ec-key-pkcs8", leaf(*NAMES), {}, "Key is not a valid public or private key"),
    ("ec-key-sec1", leaf(*NAMES), {"node.key": leaf(*NAMES).key_pem(PrivateFormat.TraditionalOpenSSL)},
     "Unsupported private key file format: BEGIN EC PRIVATE KEY"),
    ("expired", good(begins_days=-9, ends_days=-1), {}, "certificate has expired"),
    ("not-yet-valid", good(begins_days=1), {}, "certificate is not yet valid"),
    ("int-missing", BY_MIDDLE, {}, "unable to get local issuer certificate"),
    ("int-in-roots", BY_MIDDLE, {"ca/int.crt": MIDDLE.certificate_pem}, "not appear to be a valid root certificate"),
    ("int-and-root-in-bundle", BY_MIDDLE,
     {"node.crt": BY_MIDDLE.certificate_pem + MIDDLE.certificate_pem + authority().certificate_pem},
     "does not appear to be a valid intermediate certificate"),
    ("bundle-wrong-order", BY_MIDDLE, {"node.crt": MIDDLE.certificate_pem + BY_MIDDLE.certificate_pem},
     "provided key does not match the public key"),
    ("roots-empty", PEM, {"ca/ca.crt": None}, "No trusted root certificate files were loaded from the specified path"),
    ("roots-garbage", PEM, {"ca/bad.crt": b"garbage"}, "Error loading certificate file"),
    ("roots-upper-ext", PEM, {"ca/ca.crt": None, "ca/ca.CRT": b"x"}, "No trusted root certificate files were loaded"),
    ("roots-two-in-one", PEM, {"ca/ca.crt": OTHER.certificate_pem + authority().certificate_pem}, "local issuer"),
    ("roots-key-pem", PEM, {"ca/ca.pem": PEM.key_pem()}, "ASN1 corrupted data"),
    ("roots-leaf", PEM, {"ca/node.crt": PEM.certificate_pem}, "since it is not self-signed"),
    ("leaf-by-unknown-ca", good(signer=OTHER), {}, "unable to get local issuer certificate"),
    ("key-comments", PEM, {"node.key": b"Bag Attributes\n" + PEM.key_pem()}, "not a valid Base-64 string"),
    ("key-blank-first", PEM, {"node.key": b"\n" + PEM.key_pem()}, "not a valid Base-64 string"),
    ("key-blank-last", PEM, {"node.key": PEM.key_pem() + b"\n"}, "not a valid Base-64 string"),
    ("key-two-in-one", PEM, {"node.key": PEM.certificate_pem + PEM.key_pem()}, "not a valid Base-64 string"),
    ("cert-empty", PEM, {"node.crt": b""}, "ASN1 corrupted data"),
    ("key-empty", PEM, {"node.key": b""}, "Index was outside the bounds of the array"),
    ("enckey-no-password", PEM, {"node.key": PEM.key_pem(encryption=BestAvailableEncryption(b"secret"))},
     "A password is required to read the certificate's private key file"),
]  # fmt: skip
LOADED: list[tuple[str, Pair, dict[str, bytes | None]]] = [
    ("good", PEM, {}),
    ("ca-expired-beside-good", PEM, {"ca/old.crt": authority("an old one", ends_days=-2).certificate_pem}),
    ("san-none", good(names=()), {}),
    ("cn-differs", good(common_name="other-node"), {}),
    ("eku-server", good(purposes=[ExtendedKeyUsageOID.SERVER_AUTH]), {}),
    ("eku-client", good(purposes=[ExtendedKeyUsageOID.CLIENT_AUTH]), {}),
    ("eku-none", good(purposes=()), {}),
    ("ku-none", good(usages=()), {}),
    ("int-in-bundle", BY_MIDDLE, {"node.crt": BY_MIDDLE.certificate_pem + MIDDLE.certificate_pem}),
    ("roots-garbage-txt", PEM, {"ca/README.txt": b"garbage"}),
    ("roots-trusted-form", PEM, {"ca/trust.crt": OTHER.certificate_pem.replace(b" CERT", b" TRUSTED CERT")}),
    ("wrong-ca", good(signer=OTHER), {"ca/ca.crt": OTHER.certificate_pem}),
    ("cert-crlf", PEM, {"node.crt": PEM.certificate_pem.replace(b"\n", b"\r\n")}),
    ("key-crlf", PEM, {"node.key": PEM.key_pem().replace(b"\n", b"\r\n")}),
    ("cert-comments", PEM, {"node.crt": b"# a comment\n" + PEM.certificate_pem}),
    ("key-no-final-newline", PEM, {"node.key": PEM.key_pem().rstrip()}),
    ("cert-der", PEM, {"node.crt": PEM.der}),
    ("cert-and-key-in-crt", PEM, {"node.crt": PEM.certificate_pem + PEM.key_pem()}),
    ("rsa-1024", good(key=rsa_key(1, 1024)), {}),
    ("rsa-3072", good(key=rsa_key(1, 3072)), {}),  # 4096 was measured, and takes seconds to make
    ("pkcs1-key", PEM, {"node.key": PEM.key_pem(PrivateFormat.TraditionalOpenSSL)}),
]


@pytest.mark.parametrize(("fault", "pair", "files", "word"), REFUSED, ids=[row[0] for row in REFUSED])
def test_what_a_server_refuses(
    tmp_path: Path, fault: str, pair: Pair, files: dict[str, bytes | None], word: str
) -> None:
    assert word in refusal(lay(tmp_path, pair, **files)), fault


@pytest.mark.parametrize(("fault", "pair", "files"), LOADED, ids=[row[0] for row in LOADED])
def test_what_a_server_loads_without_a_word(
    tmp_path: Path, fault: str, pair: Pair, files: dict[str, bytes | None]
) -> None:
    assert refusal(lay(tmp_path, pair, **files)) == "", fault


@pytest.mark.parametrize(
    ("name", "reserved", "loads"),
    [
        ("eventstoredb-node", "eventstoredb-node", True),
        ("node1.es.test", "*.es.test", True),
        ("node1.es.test", "*.test", False),
        ("node1.es.test", "eventstoredb-node", False),
        ("*.es.test", "*.es.test", True),
        ("a.b.es.test", "*.es.test", False),
    ],
)
def test_the_reserved_name(tmp_path: Path, name: str, reserved: str, loads: bool) -> None:
    options = lay(tmp_path, good(common_name=name))
    said = refusal({**options, "CertificateReservedNodeCommonName": reserved})
    expected = "" if loads else f"Certificate CN: {name} does not match with the CertificateReservedNodeCommonName"
    assert expected in said
    assert bool(said) != loads


def test_an_encrypted_key_needs_its_password(tmp_path: Path) -> None:
    options = lay(tmp_path, PEM, **{"node.key": PEM.key_pem(encryption=BestAvailableEncryption(b"secret"))})
    assert refusal({**options, "CertificatePrivateKeyPassword": "secret"}) == ""
    assert "The password may be incorrect" in refusal({**options, "CertificatePrivateKeyPassword": "other"})


def test_a_certificate_without_its_key_is_taken_for_another_format(tmp_path: Path) -> None:
    assert "NoCertificatePrivateKeyException" in refusal({**lay(tmp_path, PEM), KEY: ""})


@pytest.mark.parametrize("pair", [PEM, leaf(*NAMES)], ids=["p12-good", "ec-p12"])
def test_a_pkcs12_file_needs_its_password(tmp_path: Path, pair: Pair) -> None:
    options = {**lay(tmp_path, pair, **{"node.crt": pair.pkcs12("secret")}), KEY: ""}
    assert refusal({**options, "CertificatePassword": "secret"}) == ""
    for wrong in ("other", ""):
        assert "cannot be read with the provided password" in refusal({**options, "CertificatePassword": wrong})


@pytest.mark.parametrize(("version", "is_trusted"), [("21.10.1", False), ("21.10.2", True)])
def test_only_later_versions_send_their_intermediates(tmp_path: Path, version: str, is_trusted: bool) -> None:
    key = BY_MIDDLE.key_pem(PrivateFormat.TraditionalOpenSSL)
    files = {"node.crt": BY_MIDDLE.certificate_pem + MIDDLE.certificate_pem, "node.key": key}
    served = tls.load(lay(tmp_path, BY_MIDDLE, **files), Log(series(version)), server_traits.traits(version)).served
    trust = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    trust.load_verify_locations(cadata=authority().certificate_pem.decode())
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = trust.wrap_bio(to_client, to_server, server_hostname=NAMES[0])
    with contextlib.nullcontext() if is_trusted else pytest.raises(ssl.SSLCertVerificationError):
        for side in (client, served.wrap_bio(to_server, to_client, server_side=True), client):
            with contextlib.suppress(ssl.SSLWantReadError):
                side.do_handshake()
