# SPDX-License-Identifier: GPL-3.0-or-later
"""A Windows host has a whole set of certificates at all times, and no other account can read its key."""

from __future__ import annotations

import os
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import installed, placement
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.sets import Certificates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import certificates
from tests.unit.module_utils.database.listings import sort_listings
from tests.unit.plugin_utils.windows.in_memory import MemoryHost

CERTS, FRESH, OLD = "c:\\es\\certs", "c:\\es\\.certs-new", "c:\\es\\.certs-old"
NAMES = ("ca/ca.crt", "node.crt", "node.key")
PRIVATE = "O:BAD:PAI(A;OICI;FA;;;BA)(A;OICI;FA;;;SY)(A;OICI;0x1200a9;;;LS)"


def make_set(directory: str, content: bytes) -> dict[str, bytes]:
    return {f"{directory}/{name}".replace("/", "\\"): content for name in NAMES}


def test_the_secrets_of_a_removed_node_are_found() -> None:
    copy, own = "c:\\es\\database.yaml.20270101-120000~", "c:\\tls\\node.pfx"
    files = {**make_set(CERTS, b""), f"{OLD}\\node.key": b"", copy: b"CertificatePassword: x\r\n", own: b""}
    search = {"directory": "c:\\es", "configs": ["c:\\es\\database.yaml"], "named": [own], "has_spare_key": True}
    found = certificates.find_secrets(MemoryHost(files), search)
    assert found == {"removable": [f"{OLD}\\node.key", f"{CERTS}\\node.key", copy], "kept": [own]}


def test_the_key_and_the_copies_of_another_node_stay() -> None:
    other = b"CertificatePassword: x\r\nCertificatePrivateKeyFile: C:\\ES\\Certs\\node.key\r\n"
    files = {**make_set(CERTS, b""), "c:\\es\\database.yaml": other, "c:\\es\\database.yaml.before": other}
    search = {"directory": "c:\\es", "configs": ["d:\\own\\database.yaml"], "named": [], "has_spare_key": True}
    found = certificates.find_secrets(MemoryHost(files), search)
    assert (found["removable"], len(found["kept"])) == ([], 3)


def examine_copy(place: placement.Place) -> placement.Examination:
    is_private = installed.is_private(place.directory, (-1, -1))
    files = Certificates(installed.read(place.directory), "")
    return placement.Examination(None, files, f"{place.directory}/node.key", is_private, {})


def install_new(place: placement.Place, _supply: object, *, check: bool) -> placement.Replacement:
    """Stand in for the replacement on Linux, which is to install the set "new"."""
    del check
    is_changed = installed.read(place.directory) != dict.fromkeys(NAMES, "new")
    if is_changed:
        installed.refuse_removal(place.directory, dict.fromkeys(NAMES, "new"))
    Path(place.directory, "ca").mkdir(parents=True, exist_ok=True)
    for name in NAMES:
        Path(place.directory, name).write_text("new")
    return placement.Replacement(is_changed, None, {})


def replace(host: MemoryHost) -> bool:
    with mock.patch.object(placement, "replace", install_new):
        return certificates.replace(host, placement.Place(CERTS), placement.Supply(Certificates({}, ""))).is_changed


def examine(host: MemoryHost) -> placement.Examination:
    with mock.patch.object(placement, "examine", examine_copy):
        return certificates.examine(host, placement.Place(CERTS))


@pytest.mark.parametrize(
    "before",
    [
        {f"{FRESH}\\half": b""},
        {**make_set(CERTS, b"old"), f"{FRESH}\\half": b"", f"{OLD}\\node.key": b""},
        {f"{CERTS}\\node.crt": b"old"},
        {**make_set(FRESH, b"new"), **make_set(OLD, b"old")},
    ],
    ids=["first", "leftovers", "no key", "killed between the renames"],
)
def test_only_the_new_set_remains_and_a_dry_run_changes_nothing(before: dict[str, bytes]) -> None:
    host = MemoryHost(before, is_dry_run=True)
    assert replace(host)
    assert host.files == before
    host.is_dry_run = False
    assert replace(host)
    assert (host.files, host.list_names("c:\\es")) == (make_set(CERTS, b"new"), ["certs"])
    assert any(path.startswith(FRESH) for path in host.changed) is (f"{FRESH}\\node.key" not in before)


@pytest.mark.parametrize("directory", [CERTS, FRESH])
def test_a_query_reads_the_set_that_a_node_would_get_and_changes_nothing(directory: str) -> None:
    before = {**make_set(directory, b"new"), **make_set(OLD, b"old")}
    host = MemoryHost(before)
    assert examine(host) == (None, (dict.fromkeys(NAMES, "new"), ""), f"{CERTS}\\node.key", False, {})
    assert host.files == before


@pytest.mark.parametrize(
    ("sddl", "is_private"),
    [
        (f"{PRIVATE}(D;;FA;;;BG)", True),
        (f"{PRIVATE}(A;;FR;;;BU)", False),
        ("O:BAD:PAI(A;;FA;;;BA)", False),
        ("O:BA", False),
        ("O:BAD:NO_ACCESS_CONTROL", False),
    ],
)
def test_a_key_is_private_if_only_the_service_and_administrators_can_read_it(sddl: str, is_private: bool) -> None:
    host = MemoryHost({**make_set(CERTS, b"new"), **make_set(OLD, b"old")})
    host.permissions[CERTS] = sddl
    assert (examine(host).is_usable, replace(host), host.changed) == (is_private, False, [])


def test_the_service_cannot_change_its_certificates_and_their_parent_is_not_created() -> None:
    host = MemoryHost()
    with pytest.raises(ConfigError, match="its parent directory is missing"):
        replace(host)
    host.add_directories("c:\\es")
    replace(host)
    assert host.permissions == {CERTS: PRIVATE}


def test_no_key_is_sent_to_a_drive_without_permissions() -> None:
    host = MemoryHost(make_set(CERTS, b"old"))
    host.answers["EsAcl"] = "SDDL:O:WDD:(A;;FA;;;WD)"
    with pytest.raises(ConfigError, match="the key was not sent"):
        replace(host)
    assert (host.changed, host.list_names("c:\\es")) == ([], ["certs"])


def test_the_old_set_is_kept_if_the_new_one_cannot_take_its_place() -> None:
    host = MemoryHost(make_set(CERTS, b"old"))
    host.errors["EsMove", FRESH] = 112
    with pytest.raises(HostError):
        replace(host)
    assert host.files == {**make_set(OLD, b"old"), **make_set(FRESH, b"new")}


def test_keys_stay_in_memory_where_the_controller_allows_it(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for memory, mirrors in ((tmp_path, 1), (tmp_path / "absent", 0)):
        monkeypatch.setattr(certificates, "_MEMORY", str(memory))
        with certificates.open_private_mirror(MemoryHost()):
            assert len(os.listdir(tmp_path)) == mirrors


@pytest.mark.parametrize("is_dry_run", [False, True])
def test_a_key_in_a_subdirectory_is_not_removed(is_dry_run: bool) -> None:
    key = {f"{CERTS}\\ca\\old\\private\\ca.pem": b"-----BEGIN PRIVATE KEY-----"}
    host = MemoryHost({**make_set(CERTS, b"old"), **key}, is_dry_run=is_dry_run)
    with pytest.raises(ConfigError, match=r"ca\.pem, which would be removed"):
        replace(host)
    assert not host.changed
    assert examine(host).fault


def test_no_subdirectory_is_read_if_nothing_changes() -> None:
    host = MemoryHost({**make_set(CERTS, b"new"), f"{CERTS}\\ca\\private\\ca.key": b""})
    with mock.patch.object(host, "look", wraps=host.look) as read:
        assert not replace(host)
    assert "node.key" in str(read.mock_calls)
    assert "private" not in str(read.mock_calls)


@pytest.mark.parametrize("place", [CERTS, FRESH])
@pytest.mark.parametrize("is_dry_run", [False, True])
def test_a_nested_key_is_removed_only_if_the_new_set_has_it(place: str, is_dry_run: bool) -> None:
    files, key = {**make_set(place, b"old"), **make_set(OLD, b"older")}, f"{place}\\ca\\saved\\ca.key"
    with pytest.raises(ConfigError, match=r"ca\.key, which would be removed"):
        replace(MemoryHost({**files, key: b"old"}, is_dry_run=is_dry_run))
    assert replace(MemoryHost({**files, key: b"new"}, is_dry_run=is_dry_run))


def test_a_subdirectory_with_a_key_is_found_between_certificates(monkeypatch: pytest.MonkeyPatch) -> None:
    sort_listings(monkeypatch)
    more = {"a.crt": b"", "old\\ca.pem": b"-----BEGIN PRIVATE KEY-----", "z.crt": b""}
    host = MemoryHost(make_set(CERTS, b"old") | {f"{CERTS}\\ca\\{name}": content for name, content in more.items()})
    with pytest.raises(ConfigError, match=r"ca\.pem, which would be removed"):
        replace(host)
    assert not host.changed
