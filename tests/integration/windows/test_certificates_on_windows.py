# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificates of a Windows host: what is refused, and what a killed run leaves. With nodes: plays/windows."""

from __future__ import annotations

import datetime
import typing as t
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.placement import Place, Supply
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.sets import Certificates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import certificates
from tests.doubles.windows import rights
from tests.doubles.windows.machine import Machine
from tests.integration.windows.direct import Direct, Killed

CERTS = "c:\\config\\certs"


@pytest.fixture
def windows(tmp_path: Path) -> Direct:
    machine = Machine(tmp_path)
    machine.make_directory("c:\\config")
    return Direct(machine)


def make_set() -> dict[str, t.Any]:
    """A certificate that is its own CA, with its key."""
    key = ec.generate_private_key(ec.SECP256R1())
    name, now = x509.Name.from_rfc4514_string("CN=node"), datetime.datetime.now(datetime.timezone.utc)
    day = datetime.timedelta(days=1)
    made = x509.CertificateBuilder(name, name, key.public_key(), 1, now - day, now + day).sign(key, hashes.SHA256())
    text = made.public_bytes(Encoding.PEM).decode()
    secret = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
    return {"authorities": {"ca.crt": text}, "certificate": text, "key": secret}


def install(windows: Direct, given: dict[str, t.Any], *, is_dry_run: bool = False) -> bool:
    supply = Supply(Certificates(given["authorities"], given["certificate"]), given["key"])
    return certificates.replace(windows.host(is_dry_run=is_dry_run), Place(CERTS), supply).is_changed


def list_files(windows: Direct) -> list[str]:
    top = windows.machine.path("c:\\config")
    return sorted(str(path.relative_to(top)) for path in top.rglob("*") if path.is_file())


def test_a_key_that_others_can_read_is_installed_again(windows: Direct) -> None:
    given = make_set()
    assert install(windows, given, is_dry_run=True)
    assert list_files(windows) == []
    assert [install(windows, given), install(windows, given)] == [True, False]
    windows.machine.write("acl", {})
    assert [install(windows, given), install(windows, given)] == [True, False]
    assert not any(given["key"].splitlines()[1] in text for text in windows.sent)


def test_no_key_is_sent_to_a_drive_without_permissions(windows: Direct, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rights, "of", lambda _machine, _path: "O:WDD:(A;;FA;;;WD)")
    with pytest.raises(EventStoreError, match="the key was not sent"):
        install(windows, make_set())
    assert not any(text.startswith("put ") for text in windows.sent)


def test_a_wrong_key_and_foreign_files_are_refused(windows: Direct) -> None:
    given = make_set()
    install(windows, given)
    with pytest.raises(EventStoreError, match=r"certs\\node.key is not the key of c:\\config\\certs\\node.crt"):
        install(windows, {**make_set(), "key": given["key"]})
    windows.machine.put(f"{CERTS}\\mine.pfx", b"")
    with pytest.raises(EventStoreError, match=r"holds mine\.pfx, which would be removed"):
        install(windows, make_set())
    assert windows.machine.get(f"{CERTS}\\node.key") == given["key"].encode()


def test_a_run_that_is_killed_between_the_renames_is_finished(windows: Direct, monkeypatch: pytest.MonkeyPatch) -> None:
    def move_first(_host: object, directory: str, _fresh: str, old: str) -> None:
        windows.machine.move(directory, old)
        raise Killed

    install(windows, make_set())
    given = make_set()
    with monkeypatch.context() as patch:
        patch.setattr(certificates, "_exchange", move_first)
        with pytest.raises(Killed):
            install(windows, given)
    assert install(windows, {**given, "key": None})
    assert list_files(windows) == ["certs/ca/ca.crt", "certs/node.crt", "certs/node.key"]
    assert windows.machine.get(f"{CERTS}\\node.key") == given["key"].encode()


def test_a_junction_is_replaced_and_what_it_leads_to_stays(windows: Direct) -> None:
    install(windows, make_set())
    windows.machine.move(CERTS, "c:\\shared")
    shared = windows.machine.path("c:\\shared")
    windows.machine.path(CERTS).symlink_to(shared)
    before = sorted(shared.rglob("*"))
    assert install(windows, make_set())
    assert sorted(shared.rglob("*")) == before
    assert [path.name for path in windows.machine.path("c:\\config").iterdir()] == ["certs"]
