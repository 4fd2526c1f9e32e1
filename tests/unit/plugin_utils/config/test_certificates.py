# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of certificates, against what real servers of 23.10.6 and 24.10.4 did with the same faults.

``REFUSED``: the server does not start, or keeps the old certificate at a reload. ``DENIED``: it starts, and the others
do not take it for a node or cannot connect to it. Not measured here is the key in PKCS #12, which the plan never gives.
"""

from __future__ import annotations

import shutil
import subprocess
import typing as t
from dataclasses import dataclass, field, replace

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import installed, server_rules
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.checks import (
    DENIED,
    REFUSED,
    Node,
    find_certificate_problems,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config import certificates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config.certificate_folder import make_authority
from tests.doubles.certificates import CN, Pair, authority, leaf, rsa_key

IP, NAME = "10.0.0.1", "node1.es.test"
ROOT = authority("root")
PASSWORD = serialization.BestAvailableEncryption(b"secret")


def node(*names: str, **given: t.Any) -> Pair:
    return leaf(*(names or (IP, NAME)), **{"signer": ROOT, "key": rsa_key(), **given})


@dataclass(frozen=True)
class Files:
    """What one node gets, and what another one has; by default all is well."""

    pair: Pair = field(default_factory=node)
    certificate: bytes = b""
    key: bytes | None = None
    roots: t.Mapping[str, bytes] = field(default_factory=lambda: {"ca/ca.crt": ROOT.certificate_pem})
    options: t.Mapping[str, t.Any] = field(default_factory=dict)
    others: t.Mapping[str, t.Any] = field(default_factory=dict)
    peer: Pair = field(default_factory=lambda: node("10.0.0.2"))

    def codes(self, version: str) -> set[str]:
        """The problems of the node, and not those that the other one has with it."""
        certificate = self.certificate or self.pair.certificate_pem
        key = self.pair.key_pem() if self.key is None else self.key
        options = {"names": (IP,), **self.options}
        password = options.pop("key_password", "")
        one = certificates.Given(Node("node1", **options), certificate, key, password)
        other = certificates.Given(Node("node2", **self.others), self.peer.certificate_pem, self.peer.key_pem())
        found = find_certificate_problems(certificates.cluster(version, self.roots, [one, other]))
        return {problem.code for problem in found if problem.where != "node2"}


def roots(**files: bytes | Pair) -> dict[str, bytes]:
    """Files of the folder of CAs: ``ca_crt`` is ca/ca.crt."""
    return {
        f"ca/{name.replace('_', '.')}": content if isinstance(content, bytes) else content.certificate_pem
        for name, content in files.items()
    }


def faults() -> t.Iterator[tuple[str, Files, str | None, str | None]]:
    """The fault, the files, and what 23.10.6 and 24.10.4 did."""
    good = Files()
    pair, key = good.pair, good.pair.key_pem()
    elliptic = leaf(IP, signer=ROOT)
    expired, other = authority("expired", ends_days=-2), authority("other")
    middle = authority("middle", signer=ROOT)
    below = node(signer=middle)
    yield "good", good, None, None
    yield "key-mismatch", replace(good, key=node(key=rsa_key(1)).key_pem()), REFUSED, REFUSED
    yield "ec-key-pkcs8", Files(elliptic), REFUSED, REFUSED
    sec1 = elliptic.key_pem(serialization.PrivateFormat.TraditionalOpenSSL)
    yield "ec-key-sec1", Files(elliptic, key=sec1), REFUSED, REFUSED
    yield "expired", Files(node(begins_days=-100, ends_days=-2)), REFUSED, REFUSED
    yield "not-yet-valid", Files(node(begins_days=2)), REFUSED, REFUSED
    yield "ca-expired", Files(node(signer=expired), roots=roots(ca_crt=expired)), REFUSED, REFUSED
    yield "ca-expired-beside-good", replace(good, roots=roots(ca_crt=ROOT, old_crt=expired)), None, None
    yield "san-other-ip", Files(node("192.0.2.1", NAME)), DENIED, DENIED
    yield "san-no-name", Files(node(IP)), None, None
    yield "san-none", Files(leaf(signer=ROOT, key=rsa_key())), DENIED, DENIED
    yield "san-wildcard-only", Files(node("*.es.test")), DENIED, DENIED
    yield "san-wildcard", Files(node("*.es.test"), options={"names": (NAME,)}), None, None
    yield "cn-differs", Files(node(common_name="other-node")), DENIED, DENIED
    wildcard, named = {"reserved_name": "*.es.test"}, node(common_name=NAME)
    yield "own-cn-with-wildcard-option-on-this-node-only", Files(named, options=wildcard), DENIED, DENIED
    yield "own-cn-with-wildcard-option-on-both", Files(named, options=wildcard, others=wildcard), None, None
    yield "cn-option-no-match", replace(good, options={"reserved_name": "other"}), REFUSED, REFUSED
    yield "cn-option-exact", replace(good, options={"reserved_name": CN}), None, None
    yield (
        "cn-own-option-two-labels",
        Files(node(common_name="a.test"), options={"reserved_name": "*.test"}),
        REFUSED,
        REFUSED,
    )
    server, client = [ExtendedKeyUsageOID.SERVER_AUTH], [ExtendedKeyUsageOID.CLIENT_AUTH]
    yield "eku-server", Files(node(purposes=server)), None, DENIED
    yield "eku-client", Files(node(purposes=client)), None, DENIED
    yield "eku-none", Files(node(purposes=())), None, None
    yield "ku-none", Files(node(usages=())), None, DENIED
    yield "ku-signature-only", Files(node(usages=["digital_signature"])), None, DENIED
    yield "ku-encipherment-only", Files(node(usages=["key_encipherment"])), None, DENIED
    yield "int-missing", Files(below), REFUSED, REFUSED
    bundle = below.certificate_pem + middle.certificate_pem
    yield "int-in-bundle", Files(below, bundle), None, None  # the others get it too, see test_es_certificates
    yield "int-in-roots", Files(below, roots=roots(ca_crt=ROOT, int_crt=middle)), REFUSED, REFUSED
    yield "int-and-root-in-bundle", Files(below, bundle + ROOT.certificate_pem), REFUSED, REFUSED
    yield "bundle-wrong-order", Files(below, middle.certificate_pem + below.certificate_pem), REFUSED, REFUSED
    yield "roots-empty", replace(good, roots={}), REFUSED, REFUSED
    yield "roots-garbage", replace(good, roots=roots(ca_crt=ROOT, bad_crt=b"garbage\n")), REFUSED, REFUSED
    yield "roots-garbage-txt", replace(good, roots=roots(ca_crt=ROOT, README_txt=b"garbage\n")), None, None
    yield "roots-upper-ext", replace(good, roots=roots(ca_CRT=ROOT)), REFUSED, REFUSED
    two = other.certificate_pem + ROOT.certificate_pem
    yield "roots-two-in-one", replace(good, roots=roots(ca_crt=two)), REFUSED, REFUSED
    yield "roots-key-pem", replace(good, roots=roots(ca_crt=ROOT, key_pem=ROOT.key_pem())), REFUSED, REFUSED
    yield "roots-leaf", replace(good, roots=roots(ca_crt=ROOT, node_crt=pair)), REFUSED, REFUSED
    yield "leaf-by-unknown-ca", Files(node(signer=other)), REFUSED, REFUSED
    yield "cert-crlf", replace(good, certificate=pair.certificate_pem.replace(b"\n", b"\r\n")), None, None
    yield "key-crlf", replace(good, key=key.replace(b"\n", b"\r\n")), None, None
    yield "cert-comments", replace(good, certificate=b"# a comment\nCertificate:\n" + pair.certificate_pem), None, None
    yield "key-comments", replace(good, key=b"Bag Attributes\n" + key), REFUSED, REFUSED
    yield "key-blank-first", replace(good, key=b"\n" + key), REFUSED, REFUSED
    yield "key-blank-last", replace(good, key=key + b"\n"), REFUSED, REFUSED
    yield "key-no-final-newline", replace(good, key=key.rstrip()), None, None
    yield "key-two-in-one", replace(good, key=pair.pem), REFUSED, REFUSED
    yield "cert-der", replace(good, certificate=pair.der), None, None
    yield "cert-and-key-in-crt", replace(good, certificate=pair.pem), None, None
    yield "cert-empty", replace(good, certificate=b"\n"), REFUSED, REFUSED
    yield "key-empty", replace(good, key=b""), REFUSED, REFUSED
    yield "rsa-1024", Files(node(key=rsa_key(2, 1024))), DENIED, DENIED
    yield "rsa-3072", Files(node(key=rsa_key(3, 3072))), None, None  # 4096 was measured, and takes a second to make
    yield "rsa-leaf-ec-ca", good, None, None
    assert isinstance(ROOT.key, ec.EllipticCurvePrivateKey)
    yield "pkcs1-key", replace(good, key=pair.key_pem(serialization.PrivateFormat.TraditionalOpenSSL)), None, None
    encrypted = pair.key_pem(encryption=PASSWORD)
    yield "enckey-good", replace(good, key=encrypted, options={"key_password": "secret"}), None, None
    yield "enckey-wrong-password", replace(good, key=encrypted, options={"key_password": "no"}), REFUSED, REFUSED
    yield "enckey-no-password", replace(good, key=encrypted), REFUSED, REFUSED


def test_each_fault_has_the_verdict_of_the_real_servers():
    expected, found = {}, {}
    for fault, files, *verdicts in faults():
        codes = [files.codes(version) & {REFUSED, DENIED} for version in ("23.10.6", "24.10.4")]
        expected[fault], found[fault] = [{verdict} - {None} for verdict in verdicts], codes
    assert found == expected
    assert len(found) > 50


def test_a_signature_with_sha1_lets_nobody_connect(tmp_path):
    """Made by openssl, as the library signs with SHA-1 no longer."""
    program = shutil.which("openssl") or pytest.skip("needs openssl")
    (tmp_path / "ca").write_bytes(ROOT.pem)
    (tmp_path / "key").write_bytes(rsa_key_pem := node().key_pem())
    (tmp_path / "config").write_text("[req]\ndistinguished_name=req\n")
    command = [program, "req", "-x509", "-sha1", "-days", "100", "-config", "config", "-subj", f"/CN={CN}"]
    command += ["-key", "key", "-CA", "ca", "-CAkey", "ca"]
    command += ["-addext", f"subjectAltName=IP:{IP}", "-addext", "keyUsage=digitalSignature,keyEncipherment"]
    made = subprocess.run(command, cwd=tmp_path, capture_output=True, check=True).stdout
    assert Files(certificate=made, key=rsa_key_pem).codes("24.10.4") == {DENIED}


# What OpenSSL does not know, or knows better: the form of the key file, roots and names.
ONLY_THE_SERVERS_REFUSE = {
    "ec-key-pkcs8",
    "ec-key-sec1",
    "cn-option-no-match",
    "cn-own-option-two-labels",
    "int-and-root-in-bundle",
    "int-in-roots",
    "key-blank-first",
    "key-blank-last",
    "key-comments",
    "key-two-in-one",
    "roots-leaf",
    "roots-two-in-one",
}


def test_a_machine_finds_with_python_alone_what_stops_its_node(tmp_path):
    """All that the servers refuse, and a weak key, with which nothing could connect."""
    found, by_rules = {}, set()
    for fault, files, *_verdicts in faults():
        folder = tmp_path / fault
        (folder / "ca").mkdir(parents=True)
        for name, content in files.roots.items():
            (folder / name).write_bytes(content)
        (folder / "node.crt").write_bytes(files.certificate or files.pair.certificate_pem)
        (folder / "node.key").write_bytes(files.pair.key_pem() if files.key is None else files.key)
        found[fault] = installed.find_installed_fault(str(folder), files.options.get("key_password"))
        paths = server_rules.Files(f"{folder}/node.crt", f"{folder}/node.key", "secret", f"{folder}/ca")
        if not found[fault] and server_rules.find_faults(paths, "24.10.4", files.options.get("reserved_name", "")):
            by_rules.add(fault)
    assert by_rules == ONLY_THE_SERVERS_REFUSE
    refused = {fault for fault, _files, *verdicts in faults() if REFUSED in verdicts}
    assert {fault for fault, why in found.items() if why} == refused - ONLY_THE_SERVERS_REFUSE | {"rsa-1024"}
    assert found["expired"].endswith("certificate has expired")


@pytest.mark.parametrize("names", [(IP,), (IP, "es1.public.test"), (IP, "*.public.test")])
def test_a_name_that_clients_are_told_is_in_the_certificate(names: tuple[str, ...]) -> None:
    files = Files(node(*names), options={"client_names": ("es1.public.test",)})
    assert files.codes("24.10.4") == ({"certificate-name-for-clients"} if len(names) == 1 else set())


def test_an_authority_that_is_left_over_is_told():
    files = Files(roots=roots(ca_crt=ROOT, old_crt=authority("other")))
    assert files.codes("24.10.4") == {"authority-unused"}
    assert Files().codes("24.10.4") == set()


@pytest.mark.parametrize("key_id", [b"", b"\x01" * 32])  # the latter as of the vendor's es-gencert-cli
def test_any_authority_can_sign(tmp_path, key_id: bytes) -> None:
    signer = authority(f"signer {len(key_id)}", key_id=key_id)
    made = certificates.sign(signer.certificate, signer.key, [IP], CN)
    (tmp_path / "ca.crt").write_bytes(signer.certificate_pem)
    (tmp_path / "node.crt").write_text(made.certificate)
    verify = ["openssl", "verify", "-CAfile", str(tmp_path / "ca.crt"), str(tmp_path / "node.crt")]
    assert subprocess.run(verify, capture_output=True, text=True, check=False).stdout.endswith("node.crt: OK\n")
    files = Files(node(), made.certificate.encode(), made.key.encode(), roots(ca_crt=signer, root_crt=ROOT))
    assert files.codes("24.10.4") == set()


def test_a_new_key_has_the_only_form_that_servers_before_23_6_read() -> None:
    made = certificates.sign(ROOT.certificate, ROOT.key, [IP], CN)
    assert made.key.startswith("-----BEGIN RSA PRIVATE KEY-----\n")


def test_a_signature_that_openssl_does_not_find_is_told_before() -> None:
    signer = authority("signer 32", key_id=b"\x01" * 32)
    other = authority("signer 32", key_id=b"\x02" * 32)
    renamed = certificates.sign(other.certificate, signer.key, [IP], CN)
    files = Files(node(), renamed.certificate.encode(), renamed.key.encode(), roots(ca_crt=signer, root_crt=ROOT))
    assert files.codes("24.10.4") == {REFUSED}


def test_a_long_name_of_a_cluster_fits_into_that_of_its_authority(tmp_path) -> None:
    for name in ("orders", "o" * 80):
        make_authority(str(tmp_path / name), name, is_dry_run=False)
        (found,) = certificates.certificates((tmp_path / name / "ca/ca.crt").read_bytes())
        assert f"CN={name[:52]} CA " in found.subject.rfc4514_string()


def test_a_certificate_of_the_operators_options_is_the_operators_also_at_the_usual_path() -> None:
    def planned(**more: t.Any) -> t.Any:
        given = {"eventstore_version": "24.10.4", "eventstore_discovery": "seeds", **more}
        made = plan({f"n{n}": {**given, "eventstore_int_ip": f"10.0.0.{n}"} for n in (1, 2, 3)})
        assert made["problems"] == []
        return made["hosts"]["n1"]

    usual = planned()["nodes"][0]["options"]["CertificateFile"]
    own = {"CertificateFile": usual, "CertificatePrivateKeyFile": "/etc/ssl/es.key"}
    assert planned()["certificates"]["directory"] == usual.rpartition("/")[0]
    assert planned(eventstore_database_options=own)["certificates"] is None
