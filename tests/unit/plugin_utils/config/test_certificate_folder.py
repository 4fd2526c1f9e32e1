# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificates that the CA of the folder signs."""

from __future__ import annotations

import copy
import functools
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import rsa

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import checks
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence.keeping import LOST
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config import certificates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config.certificate_folder import (
    Folder,
    find_folder,
    has_key_for,
    make_authority,
)
from tests.doubles.certificates import Pair, authority, leaf, rsa_key


@pytest.fixture(scope="module", autouse=True)
def _reuse_keys() -> t.Iterator[None]:
    """Generating and validating RSA keys would take most of the time. test_certificates.py uses new ones."""
    keys = {2048: rsa_key(0), 3072: rsa_key(1)}  # of nodes, and of CAs
    load = functools.partial(serialization.load_pem_private_key, unsafe_skip_rsa_key_validation=True)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(rsa, "generate_private_key", lambda _exponent, bits: keys[bits])
        patch.setattr(serialization, "load_pem_private_key", load)
        yield


@pytest.fixture(scope="module")
def root(tmp_path_factory) -> Path:
    folder = tmp_path_factory.mktemp("certificates")
    make_authority(str(folder), "orders", is_dry_run=False)
    return folder


def open_folder(root: Path, host: str, read=lambda path: Path(path).read_bytes(), **more: object) -> Folder:
    variables = {"eventstore_version": "26.0.4", "eventstore_discovery": "seeds", "eventstore_int_ip": "10.0.0.1"}
    return Folder(str(root), plan({host: {**variables, **more}}), read)


def read_extension(pem: str, kind):
    return x509.load_pem_x509_certificate(pem.encode()).extensions.get_extension_for_class(kind).value


def list_names(pem: str) -> list[str]:
    return [str(name.value) for name in read_extension(pem, x509.SubjectAlternativeName)]


@pytest.mark.parametrize(("host", "names"), [("es1.example.test", ["es1.example.test"]), ("10.0.0.1", []), ("é", [])])
def test_a_certificate_has_the_name_in_the_inventory_too(root, host, names):
    assert list_names(open_folder(root, host).sign(host).certificate) == ["10.0.0.1", *names]


def test_a_certificate_without_that_name_stays(root):
    folder, older = open_folder(root, "es1.example.test"), open_folder(root, "10.0.0.1").sign("10.0.0.1")
    assert folder.is_current("es1.example.test", folder.certificates("es1.example.test", older.certificate), 30)


@pytest.mark.parametrize("discovery", ["dns", "seeds"])
def test_the_name_of_the_cluster_comes_with_the_next_renewal(root, discovery):
    folder = open_folder(root, "es1", eventstore_discovery=discovery, eventstore_cluster_dns="orders.example.test")
    assert list_names(folder.sign("es1").certificate) == ["10.0.0.1", "es1", "orders.example.test"]
    older = folder.certificates("es1", open_folder(root, "es1").sign("es1").certificate)
    assert (folder.is_current("es1", older, 30), folder.is_current("es1", older, 400)) == (True, False)


def test_a_reserved_name_that_only_later_versions_deny_causes_no_renewal(root):
    options = {"CertificateReservedNodeCommonName": "orders_node"}
    folder = open_folder(root, "es1", eventstore_version="22.10.5", eventstore_database_options=options)
    assert folder.is_current("es1", folder.certificates("es1", folder.sign("es1").certificate), 30)


@pytest.mark.parametrize(
    ("names", "expected"),
    [
        ([], False),
        (["ca/ca.key"], True),
        (["es1/node.crt", "ca/ca.key"], False),
        (["es1/node.crt", "es1/node.key"], True),
    ],
)
def test_whether_the_controller_can_replace_the_key_of_a_host(tmp_path, names, expected):
    for name in names:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).touch()
    assert has_key_for(str(tmp_path), "es1") is expected


def test_a_ca_with_name_constraints_signs_only_what_the_nodes_need(root):
    free = x509.load_pem_x509_certificate((root / "ca/ca.crt").read_bytes())
    key = certificates.load_private_key((root / "ca/ca.key").read_bytes(), "ca.key")
    builder = certificates._start_certificate(
        certificates.common_name(certificates.format_pem([free]).encode()), free.subject, key, 99
    )
    for extension in (
        free.extensions.get_extension_for_class(x509.BasicConstraints),
        free.extensions.get_extension_for_class(x509.KeyUsage),
    ):
        builder = builder.add_extension(extension.value, critical=True)
    builder = builder.add_extension(x509.NameConstraints([x509.DNSName("other.test")], None), critical=True)
    limited = certificates.format_pem([builder.sign(key, hashes.SHA256())]).encode()
    folder = open_folder(root, "es1", lambda path: limited if path.endswith(".crt") else Path(path).read_bytes())
    assert list_names(folder.sign("es1").certificate) == ["10.0.0.1"]


@pytest.mark.parametrize(
    ("given", "is_on"),
    [
        ({}, False),
        ({"eventstore_database_options": {"DisableClientAuthEkuValidation": True}}, True),
        ({"eventstore_environment": {"KURRENTDB_DISABLE_CLIENT_AUTH_EKU_VALIDATION": "true"}}, True),
        ({"eventstore_environment": {"EVENTSTORE_DISABLE_CLIENT_AUTH_EKU_VALIDATION": "false"}}, False),
    ],
)
def test_the_switch_for_certificates_without_client_auth_counts_in_the_environment_too(root, given, is_on):
    assert open_folder(root, "es1", **given)._describe_node("es1", "").server_only is is_on


FENCED = "eventstoredb-node-fence-1"
FENCE: t.Any = {"name": FENCED, "against": {"es2": []}}


def read_files(folder: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in folder.iterdir()}


def issue(*names: str, **more: t.Any) -> Pair:
    return leaf(*(names or ["10.0.0.1"]), key=rsa_key(0), **{"ends_days": 90, **more})


@functools.cache
def plan_cluster() -> t.Any:
    variables = {"eventstore_version": "26.0.4", "eventstore_discovery": "seeds"}
    return plan({f"es{number}": {**variables, "eventstore_int_ip": f"10.0.0.{number}"} for number in (1, 2, 3)})


class Controller:
    """A folder with a CA and its key, for es1 and es2. The operator's own options name the certificate of es3."""

    def __init__(self, root: Path) -> None:
        self.root, self.plan = root, copy.deepcopy(plan_cluster())
        self.plan["hosts"]["es3"]["certificates"] = None
        self.options = self.plan["hosts"]["es1"]["nodes"][0]["options"]
        self.put("ca", authority(), "ca")

    def put(self, directory: str, pair: Pair, name: str = "node") -> None:
        (self.root / directory).mkdir(exist_ok=True)
        (self.root / directory / f"{name}.crt").write_bytes(pair.certificate_pem)
        (self.root / directory / f"{name}.key").write_bytes(pair.key_pem())

    def open(self, fence: t.Any = None) -> Folder:
        return Folder(str(self.root), self.plan, lambda path: Path(path).read_bytes(), fence)

    def list_codes(self, fence: t.Any = None) -> list[str]:
        return [problem.code for problem in self.open(fence).problems()]

    def keeps(self, pair: Pair, days: int = 30, fence: t.Any = None) -> bool:
        folder = self.open(fence)
        return folder.is_current("es1", folder.certificates("es1", pair.certificate_pem.decode()), days)


@pytest.fixture
def controller(tmp_path: Path) -> Controller:
    return Controller(tmp_path)


def test_a_complete_ca_is_never_replaced(controller: Controller) -> None:
    before = read_files(controller.root / "ca")
    assert not make_authority(str(controller.root), "orders", is_dry_run=False)["changed"]
    assert read_files(controller.root / "ca") == before


@pytest.mark.parametrize(("present", "missing"), [("ca.crt", "ca.key"), ("ca.key", "ca.crt")])
def test_a_new_ca_keeps_what_is_there_of_the_former_one(controller: Controller, present: str, missing: str) -> None:
    folder = controller.root / "ca"
    (folder / missing).unlink()
    before = read_files(folder)
    assert make_authority(str(controller.root), "orders", is_dry_run=True)["changed"]
    assert read_files(folder) == before
    said = make_authority(str(controller.root), "orders", is_dry_run=False)["msg"]
    assert ("All clients must trust" in said) == (present == "ca.crt")
    assert [path.read_bytes() for path in folder.glob(f"2*{Path(present).suffix}")] == [before[present]]
    assert (folder / "ca.key").stat().st_mode & 0o777 == 0o600
    assert controller.open().sign("es1")


def test_hosts_get_their_own_files_and_no_key_of_a_ca(controller: Controller) -> None:
    own = issue()
    controller.put("es1", own)
    (controller.root / "ca/old.key").write_bytes(authority().key_pem())
    folder = controller.open()
    assert folder.certificates("es1") == (
        {"ca.crt": authority().certificate_pem.decode()},
        own.certificate_pem.decode(),
    )
    assert (folder.key("es1"), folder.key("es2"), folder.keyless) == (own.key_pem().decode(), None, [])
    assert (folder.signs_for("es1"), folder.signs_for("es2"), folder.problems()) == (False, True, [])
    (controller.root / "es1/node.key").unlink()
    assert controller.open().keyless == ["es1"]


def test_a_key_is_opened_with_the_password_of_its_node(controller: Controller) -> None:
    own = issue()
    controller.put("es1", own)
    (controller.root / "es1/node.key").write_bytes(
        own.key_pem(encryption=serialization.BestAvailableEncryption(b"secret"))
    )
    controller.options["CertificatePrivateKeyPassword"] = "secret"
    assert controller.list_codes() == []


def test_without_the_key_of_the_ca_each_host_needs_a_certificate_that_fits_the_fence(controller: Controller) -> None:
    (controller.root / "ca/ca.key").unlink()
    controller.put("es1", issue())
    assert [problem.text for problem in controller.open().problems()] == ["there is no certificate for es2"]
    assert controller.list_codes(FENCE) == [LOST]
    controller.put("es1", issue(common_name=FENCED))
    assert controller.list_codes(FENCE) == []


def test_a_corrupt_certificate_is_reported_and_not_replaced_behind_a_fence(controller: Controller) -> None:
    controller.put("es1", issue())
    (controller.root / "es1/node.crt").write_text("corrupt")
    assert controller.list_codes(FENCE) == [checks.REFUSED]


@pytest.mark.parametrize(
    ("common_name", "names", "kept"),
    [
        ("db.test", ["10.0.0.9"], ["10.0.0.9", "db.test"]),
        ("db.test", ["10.0.0.9", "own.test"], ["10.0.0.9", "own.test"]),
        ("node", ["10.0.0.9"], ["10.0.0.9"]),
        ("Example Inc.", ["10.0.0.9"], ["10.0.0.9"]),
    ],
)
def test_a_certificate_for_a_fence_keeps_the_names_that_clients_use(
    controller: Controller, common_name: str, names: list[str], kept: list[str]
) -> None:
    controller.put("es1", issue(*names, common_name=common_name))
    folder = controller.open(FENCE)
    assert (folder.signs_for("es1"), folder.problems()) == (True, [])
    signed = folder.sign("es1", issue("present.test").certificate_pem.decode()).certificate
    assert list_names(signed) == ["10.0.0.1", *kept, "present.test", "es1"]
    assert certificates.common_name(signed.encode()) == FENCED
    assert folder.is_current("es1", folder.certificates("es1", signed), 30)
    assert not controller.keeps(issue(common_name=FENCED), fence=FENCE)


@pytest.mark.parametrize("is_intermediate", [False, True])
def test_a_fence_warns_if_it_changes_the_ca(controller: Controller, is_intermediate: bool) -> None:
    signer = authority("another", signer=authority() if is_intermediate else None)
    (controller.root / "es1").mkdir()
    (controller.root / "es1/node.crt").write_bytes(issue(signer=signer).certificate_pem + signer.certificate_pem)
    assert controller.list_codes(FENCE) == ([] if is_intermediate else [checks.OTHER_AUTHORITY])


def test_a_new_certificate_has_the_planned_names_and_the_common_name_of_the_others(controller: Controller) -> None:
    controller.put("es2", issue("10.0.0.2", common_name="shared", ends_days=2))
    controller.options["AdvertiseHostToClientAs"] = "public.test"
    signed = controller.open().sign("es1", issue("former.test").certificate_pem.decode()).certificate
    assert (list_names(signed), certificates.common_name(signed.encode())) == (
        ["10.0.0.1", "public.test", "es1"],
        "shared",
    )


def test_an_unusable_ca_signs_nothing(controller: Controller) -> None:
    controller.put("ca", authority("expired", ends_days=-0.5), "ca")
    with pytest.raises(ConfigError, match="expired"):
        controller.open().sign("es1")
    (controller.root / "ca/ca.key").write_bytes(authority().key_pem())
    with pytest.raises(ConfigError, match="is not the key of"):
        controller.open().sign("es1")
    (controller.root / "ca/ca.crt").unlink()
    with pytest.raises(ConfigError, match="there is no certificate"):
        controller.open().sign("es1")


def test_a_certificate_is_renewed_only_if_it_expires_soon_and_a_new_one_would_last_longer(
    controller: Controller,
) -> None:
    own = issue(ends_days=10)
    assert controller.keeps(own, days=9)
    with mock.patch("time.time", return_value=certificates.parse_certificate(own.certificate).ends - 9 * 86400):
        assert not controller.keeps(own, days=9)
    folder = controller.open()
    assert folder.is_current("es1", folder.certificates("es1", folder.sign("es1").certificate), 200)


def test_a_certificate_is_replaced_only_for_its_own_faults(controller: Controller) -> None:
    assert not controller.open().is_current("es1", controller.open().certificates("es1"), 30)
    assert not controller.keeps(issue("10.0.0.9"))
    assert not controller.keeps(issue(common_name=FENCED))
    controller.put("es2", issue("10.0.0.9"))
    assert controller.keeps(issue())
    controller.put("ca", authority("former"), "former")
    assert not controller.keeps(issue(signer=authority("former")))


def test_the_folder_is_that_of_the_hosts_that_use_one() -> None:
    planned: t.Any = {"hosts": {"es1": {"certificates": None}, "es2": {"certificates": {"source": "pki"}}}}
    assert find_folder(planned, lambda kind, name: f"/{kind}/{name}") == "/files/pki"


def test_a_certificate_for_a_fence_needs_no_more_names_than_the_one_it_replaces(controller: Controller) -> None:
    controller.put("es1", issue())
    assert controller.keeps(issue(common_name=FENCED), fence=FENCE)


def test_the_ca_that_signs_is_in_use_even_if_no_certificate_of_the_folder_needs_it(controller: Controller) -> None:
    controller.put("ca", authority("former"), "former")
    controller.put("es1", issue(signer=authority("former")))
    assert controller.list_codes() == []


@pytest.mark.parametrize(("age", "left", "codes"), [(0.1, 0.9, []), (0.8, 0.2, [checks.ENDS_SOON]), (1, 5, [])])
def test_a_short_certificate_is_due_only_in_its_last_third(controller: Controller, age, left, codes) -> None:
    controller.put("es1", issue(begins_days=-age, ends_days=left))
    assert controller.list_codes() == codes


@pytest.mark.parametrize(("has_root", "is_in_use"), [(True, False), (False, True), (False, False)])
def test_only_a_cluster_without_a_ca_is_offered_a_new_one(controller: Controller, has_root, is_in_use) -> None:
    for name in ["ca.key"] if has_root else ["ca.key", "ca.crt"]:
        (controller.root / "ca" / name).unlink()
    (problem,) = controller.open().problems(is_in_use=is_in_use)
    is_new = not (has_root or is_in_use)
    assert ("new_ca" in problem.facts()["hint"], problem.hint.startswith("Get ca/ca.key")) == (is_new, not is_new)
