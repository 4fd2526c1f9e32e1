# SPDX-License-Identifier: GPL-3.0-or-later
"""What a real node of 26.1.0 did with each set of certificate files, after SIGHUP.

The stand-in must do the same, and the checks must refuse all that it did not both load and accept as a node's.
"""

from __future__ import annotations

import codecs
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import tls
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import (
    checks,
    loading,
    server_rules,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config.certificate_folder import Folder
from lab.node.modern import tls as stand_in
from lab.node.modern.log import Log
from lab.node.modern.series import series
from tests.doubles.certificates import Pair, authority, leaf, rsa_key

pytestmark = pytest.mark.skipif(not shutil.which("openssl"), reason="needs the program openssl")

VERSION, IP, BOM = "26.1.0", "10.0.0.1", codecs.BOM_UTF8
SECRET = "secret"  # noqa: S105 -- of files that the test makes
ACCEPTED, DENIED, UNUSABLE, NOT_LOADED = "accepted", "denied with 401", "no handshake", "not loaded"
ROOT, OTHER, MIDDLE = authority(), authority("other"), authority("middle", signer=authority())


def node(**changes: t.Any) -> Pair:
    return leaf(IP, **{"key": rsa_key(), **changes})


SOUND, BELOW, ELLIPTIC = node(), node(signer=MIDDLE), leaf(IP)


class Form(t.NamedTuple):
    """A set of files: those of ``pair`` and of its root, with ``files`` in their place or in addition."""

    verdict: str
    pair: Pair = SOUND
    files: t.Mapping[str, bytes] = {}
    reserved: str = ""
    password: str = ""


CERTIFICATE, KEY, CA = SOUND.certificate_pem, SOUND.key_pem(PrivateFormat.TraditionalOpenSSL), ROOT.certificate_pem
FORMS = {
    "pkcs1-key": Form(ACCEPTED),
    "pkcs8-key": Form(ACCEPTED, files={"node.key": SOUND.key_pem()}),
    "encrypted-key": Form(
        ACCEPTED, files={"node.key": SOUND.key_pem(encryption=BestAvailableEncryption(b"secret"))}, password=SECRET
    ),
    "crlf": Form(
        ACCEPTED, files={"node.crt": CERTIFICATE.replace(b"\n", b"\r\n"), "node.key": KEY.replace(b"\n", b"\r\n")}
    ),
    "bom-in-certificate": Form(ACCEPTED, files={"node.crt": BOM + CERTIFICATE}),
    "bom-in-key": Form(ACCEPTED, files={"node.key": BOM + KEY}),
    "bom-in-root": Form(ACCEPTED, files={"ca/ca.crt": BOM + CA}),
    "der-certificate": Form(ACCEPTED, files={"node.crt": SOUND.der}),
    "der-root": Form(ACCEPTED, files={"ca/ca.crt": ROOT.der}),
    "text-before-certificate": Form(ACCEPTED, files={"node.crt": b"Certificate:\n  Data:\n" + CERTIFICATE}),
    "key-after-certificate": Form(ACCEPTED, files={"node.crt": CERTIFICATE + KEY}),
    "expired-second-root": Form(ACCEPTED, files={"ca/old.crt": authority("old", ends_days=-2).certificate_pem}),
    "readme-among-roots": Form(ACCEPTED, files={"ca/README": b"Our CAs\n"}),
    "ca-key-among-roots": Form(ACCEPTED, files={"ca/ca.key": ROOT.key_pem()}),
    "first-root-of-bundle-signs": Form(ACCEPTED, files={"ca/ca.crt": CA + OTHER.certificate_pem}),
    "intermediate": Form(ACCEPTED, BELOW, {"node.crt": BELOW.certificate_pem + MIDDLE.certificate_pem}),
    "no-extended-usage": Form(ACCEPTED, node(purposes=())),
    "key-agreement": Form(ACCEPTED, node(usages=["digital_signature", "key_agreement"])),
    "capitals": Form(ACCEPTED, node(common_name="Orders-Node")),
    "wildcard-name": Form(ACCEPTED, node(common_name="*.db.test")),
    "reserved-wildcard": Form(ACCEPTED, node(common_name="node1.db.test"), reserved="*.db.test"),
    "pkcs12": Form(ACCEPTED, files={"node.p12": SOUND.pkcs12(SECRET)}, password=SECRET),
    "pkcs12-without-password": Form(ACCEPTED, files={"node.p12": SOUND.pkcs12("")}),
    "pkcs12-legacy": Form(ACCEPTED, files={"node.p12": b""}, password=SECRET),
    "pkcs12-ec": Form(ACCEPTED, ELLIPTIC, {"node.p12": ELLIPTIC.pkcs12(SECRET)}, password=SECRET),
    "pkcs12-ec-with-root": Form(ACCEPTED, ELLIPTIC, {"node.p12": ELLIPTIC.pkcs12(SECRET, ROOT)}, password=SECRET),
    "no-subject": Form(DENIED, node(common_name="")),
    "space": Form(DENIED, node(common_name="Orders Node")),
    "underscore": Form(DENIED, node(common_name="orders_node")),
    "no-alternative-name": Form(DENIED, leaf(key=rsa_key())),
    "no-key-usage": Form(DENIED, node(usages=())),
    "only-signature": Form(DENIED, node(usages=["digital_signature"])),
    "only-server-auth": Form(DENIED, node(purposes=[ExtendedKeyUsageOID.SERVER_AUTH])),
    "only-client-auth": Form(DENIED, node(purposes=[ExtendedKeyUsageOID.CLIENT_AUTH])),
    "rsa-1024": Form(UNUSABLE, node(key=rsa_key(2, 1024))),
    "expired": Form(NOT_LOADED, node(begins_days=-9, ends_days=-1)),
    "not-yet-valid": Form(NOT_LOADED, node(begins_days=1)),
    "other-key": Form(NOT_LOADED, files={"node.key": node(key=rsa_key(1)).key_pem()}),
    "other-ca": Form(NOT_LOADED, node(signer=OTHER)),
    "ec-key": Form(NOT_LOADED, ELLIPTIC),
    "ec-key-pkcs8": Form(NOT_LOADED, ELLIPTIC, {"node.key": ELLIPTIC.key_pem()}),
    "blank-line-after-key": Form(NOT_LOADED, files={"node.key": KEY + b"\n"}),
    "missing-intermediate": Form(NOT_LOADED, BELOW),
    "intermediate-among-roots": Form(NOT_LOADED, BELOW, {"ca/middle.pem": MIDDLE.certificate_pem}),
    "key-among-roots": Form(NOT_LOADED, files={"ca/key.pem": KEY}),
    "second-root-of-bundle-signs": Form(NOT_LOADED, files={"ca/ca.crt": OTHER.certificate_pem + CA}),
    "root-after-certificate": Form(NOT_LOADED, files={"node.crt": CERTIFICATE + CA}),
    "pkcs12-with-root": Form(NOT_LOADED, files={"node.p12": SOUND.pkcs12(SECRET, ROOT)}, password=SECRET),
    "pkcs12-with-root-without-password": Form(NOT_LOADED, files={"node.p12": SOUND.pkcs12("", ROOT)}),
    "pkcs12-legacy-with-root": Form(NOT_LOADED, files={"node.p12": b"", "extra": CA}, password=SECRET),
    "other-reserved-name": Form(NOT_LOADED, reserved="orders"),
    "reserved-space": Form(NOT_LOADED, node(common_name="Orders Node"), reserved="Orders Node"),
    "reserved-underscore": Form(NOT_LOADED, node(common_name="orders_node"), reserved="orders_node"),
}
# Only the peers' answer shows these to a host: see tests/integration/service/test_peer_trial.py.
LEFT_TO_THE_PEERS = {"no-alternative-name", "no-key-usage", "only-signature", "only-server-auth", "only-client-auth"}


def write(folder: Path, form: Form) -> server_rules.Files:
    """Write the files. openssl makes an empty node.p12, with the old ciphers that the library lacks."""
    (folder / "ca").mkdir(parents=True)
    key = form.pair.key_pem(PrivateFormat.TraditionalOpenSSL)
    usual = {"node.crt": form.pair.certificate_pem, "node.key": key, "ca/ca.crt": CA}
    for name, content in {**usual, **form.files}.items():
        (folder / name).write_bytes(content)
    if form.files.get("node.p12") == b"":
        command = "openssl pkcs12 -export -legacy -in node.crt -inkey node.key -out node.p12 -passout pass:secret"
        extra = ["-certfile", "extra"] if "extra" in form.files else []
        if subprocess.run([*command.split(), *extra], cwd=folder, capture_output=True, check=False).returncode:
            pytest.skip("this openssl has no old ciphers")
    if "node.p12" in form.files:
        return server_rules.Files(f"{folder}/node.p12", "", form.password, f"{folder}/ca")
    return server_rules.Files(f"{folder}/node.crt", f"{folder}/node.key", form.password, f"{folder}/ca")


def ask_stand_in(folder: Path, form: Form, version: str = VERSION) -> str:
    files, traits = write(folder, form), server_traits.traits(version)
    options = {
        "CertificateFile": files.certificate,
        "CertificatePrivateKeyFile": files.key,
        "CertificatePassword": form.password,
        "CertificatePrivateKeyPassword": form.password,
        "CertificateReservedNodeCommonName": form.reserved,
        "TrustedRootCertificatesPath": files.authorities,
    }
    try:
        identity = stand_in.load(options, Log(series(version)), traits)
    except stand_in.Refused:
        return NOT_LOADED
    try:
        assert not loading.explain_mistrust(identity.served, tls.build_unverified_context())
    except OSError:
        return UNUSABLE
    shown = loading.read_chain(*files[:3])[0]
    denial = stand_in.denial(shown, identity.reserved, traits) or stand_in.check_usages(shown, needs_client=True)
    return DENIED if denial else ACCEPTED


def is_refused_on_host(folder: Path, form: Form, version: str = VERSION, *, has_peers: bool = True) -> bool:
    files = write(folder, form)
    fault = loading.find_load_fault(files.certificate, files.key, files.authorities, files.password)
    return bool(fault or server_rules.find_faults(files, version, form.reserved, has_peers=has_peers))


def ask_site(folder: Path, form: Form, version: str = VERSION, *, is_single: bool = False) -> set[str]:
    """Return the codes of the problems that the controller finds in these files."""
    write(folder / "es1", form)
    (folder / "es1/ca").rename(folder / "ca")
    options = {"CertificateReservedNodeCommonName": form.reserved, "CertificatePrivateKeyPassword": form.password}
    variables = {
        "eventstore_version": version,
        "eventstore_discovery": "seeds",
        "eventstore_int_ip": IP,
        "eventstore_database_options": {name: value for name, value in options.items() if value},
    }
    given = Folder(str(folder), plan({"es1": variables}), lambda path: Path(path).read_bytes())
    return {problem.code for problem in given.problems(is_single=is_single)}


@pytest.mark.parametrize("name", FORMS)
def test_the_stand_in_does_what_the_server_did(tmp_path: Path, name: str) -> None:
    assert ask_stand_in(tmp_path, FORMS[name]) == FORMS[name].verdict


@pytest.mark.parametrize("name", [name for name in FORMS if name not in LEFT_TO_THE_PEERS])
def test_a_host_refuses_what_the_server_did_not_accept(tmp_path: Path, name: str) -> None:
    assert is_refused_on_host(tmp_path, FORMS[name]) == (FORMS[name].verdict != ACCEPTED)


@pytest.mark.parametrize("name", [name for name, form in FORMS.items() if "node.p12" not in form.files])
def test_site_refuses_what_the_server_did_not_accept(tmp_path: Path, name: str) -> None:
    """It also refuses a second root in a file, which the operator believes to be trusted."""
    is_sound = FORMS[name].verdict == ACCEPTED and name != "first-root-of-bundle-signs"
    assert (ask_site(tmp_path, FORMS[name]) <= set(checks.ADVICE)) == is_sound


@pytest.mark.parametrize(("version", "is_read"), [("21.10.0", False), ("22.10.5", False), ("23.6.0", True)])
def test_a_pkcs8_key_needs_23_6(tmp_path: Path, version: str, is_read: bool) -> None:
    """Measured with the loader of 22.10.5, and read in CertificateUtils.cs for the others."""
    form = FORMS["pkcs8-key"]
    assert ask_stand_in(tmp_path / "1", form, version) == (ACCEPTED if is_read else NOT_LOADED)
    assert is_refused_on_host(tmp_path / "2", form, version) != is_read
    assert ask_site(tmp_path / "3", form, version) == (set() if is_read else {checks.REFUSED})


def test_before_23_10_a_name_with_an_underscore_works_and_site_warns(tmp_path: Path) -> None:
    form = FORMS["reserved-underscore"]
    assert ask_stand_in(tmp_path / "1", form, "23.6.0") == ACCEPTED
    assert not is_refused_on_host(tmp_path / "2", form, "23.6.0")
    assert ask_site(tmp_path / "3", form, "23.6.0") == {checks.NAME}


def test_a_single_node_may_have_a_name_that_no_other_would_accept(tmp_path: Path) -> None:
    assert not is_refused_on_host(tmp_path / "1", FORMS["underscore"], has_peers=False)
    assert is_refused_on_host(tmp_path / "2", FORMS["reserved-underscore"], has_peers=False)
    assert ask_site(tmp_path / "3", FORMS["underscore"], is_single=True) == {checks.NAME}
    assert checks.REFUSED in ask_site(tmp_path / "4", FORMS["reserved-underscore"], is_single=True)


def test_a_single_node_may_have_a_certificate_without_a_subject(tmp_path: Path) -> None:
    assert ask_site(tmp_path, FORMS["no-subject"], is_single=True) == {checks.NAME}


@pytest.mark.parametrize(
    ("subject", "is_valid"),
    [
        *((f"CN={name}", True) for name in ("a", "-a-", "1.b", "*.a.b", "10.0.0.1", "fd00::1", "münchen.test")),
        *((f"CN={name}", False) for name in ("a.", ".a", "a..b", "*", "*.b", "a*.b.c", "a.*.c", "a@b", "ü_b", "a/b")),
        ("CN=Acme, Inc, O=Acme", False),
        ("C=GB, O=Acme Ltd, CN=orders", True),
        ("O=Acme Ltd, OU=orders", True),
        ("C=GB, O=Acme Ltd", False),
    ],
)
def test_the_names_that_match_themselves(subject: str, is_valid: bool) -> None:
    """As in CertificateExtensions.cs. Without a common name, .NET takes the unit, and then the organization."""
    assert (not checks.find_name_fault(subject)) == is_valid
