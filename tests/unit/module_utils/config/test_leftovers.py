# SPDX-License-Identifier: GPL-3.0-or-later
"""After a removal, each file with a secret is deleted or named, and only our own replaceable ones are deleted."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config import leftovers
from tests.doubles.certificates import authority

KEY, CERTIFICATE = authority().key_pem().decode(), authority().certificate_pem.decode()
SECRET, PLAIN = "Licensing: {LicenseKey: abc}\n", "ClusterSize: 3\n"
CURRENT, STALE = ".certs-abcd1234/node.key", ".certs-zyxw9876.before/node.key"


def find(root: Path, files: t.Mapping[str, str], *named: Path, has_spare_key: bool = True) -> list[list[str]]:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    found = leftovers.find(
        {
            "directory": str(root),
            "configs": [f"{root}/database.yaml"],
            "named": list(map(str, named)),
            "has_spare_key": has_spare_key,
        }
    )
    return [[os.path.relpath(path, root) for path in paths] for paths in (found["removable"], found["kept"])]


def test_a_key_is_removable_only_if_the_controller_has_another(tmp_path: Path) -> None:
    files = {CURRENT: KEY, STALE: KEY, ".certs-abcd1234/node.crt": CERTIFICATE, ".certs-abcd1234/ca/ca.key": KEY}
    (tmp_path / "certs").symlink_to(".certs-abcd1234")
    assert find(tmp_path, files) == [[CURRENT, STALE], [".certs-abcd1234/ca/ca.key"]]
    assert find(tmp_path, {}, has_spare_key=False) == [
        [],
        [".certs-abcd1234/ca/ca.key", CURRENT, STALE, "certs/node.key"],
    ]


@pytest.mark.parametrize(
    "name",
    [
        "database.yaml.417.2027-01-02@19:41:05~",
        "database.yaml.24.10.14",
        "database.yaml.before",
        ".database.yaml.417.new",
        ".database.yaml.staged.417.new",
    ],
)
def test_our_copies_of_the_configuration_are_removable_if_they_have_a_secret(tmp_path: Path, name: str) -> None:
    assert find(tmp_path, {name: PLAIN, "database.yaml": SECRET}) == [[], []]
    assert find(tmp_path, {name: SECRET}) == [[name], []]
    assert find(tmp_path, {name: f"# CertificatePassword: abc\n{PLAIN}"}) == [[name], []]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("database.yaml.bak", SECRET),
        ("database.yaml.2026.11.30", SECRET),
        ("database.yaml.30.11.2026", SECRET),
        ("eventstore.conf", SECRET),
        ("config/licence.json", '{"EventStore": {"Licensing": {"LicenseKey": "abc"}}}'),
        ("node.key", KEY),
        ("certs/node.key", KEY),  # ours would be behind a link
        ("certs/old/node.key", KEY),
        ("certs/node.p12", ""),
    ],
)
def test_the_files_of_the_operator_are_only_named(tmp_path: Path, name: str, text: str) -> None:
    assert find(tmp_path, {name: text}) == [[], [name]]


def test_nothing_is_removed_behind_a_link_or_in_the_directory_of_another_cluster(tmp_path: Path) -> None:
    (tmp_path / "certs").symlink_to("staging/certs")
    assert find(tmp_path, {"staging/certs/node.key": KEY, "staging/database.yaml": SECRET}) == [[], ["certs/node.key"]]


def test_what_the_options_name_is_kept_if_it_exists(tmp_path: Path) -> None:
    assert find(tmp_path / "missing", {}, tmp_path, tmp_path / "gone") == [[], [".."]]


@pytest.mark.parametrize("other", ["billing.yaml", "eventstore.conf"])
def test_a_key_stays_if_the_configuration_of_another_node_names_it(tmp_path: Path, other: str) -> None:
    (tmp_path / "certs").symlink_to(".certs-abcd1234")
    line = f"CertificatePrivateKeyFile: {tmp_path}/certs/node.key\n"
    assert find(tmp_path, {CURRENT: KEY, "database.yaml": line, "database.yaml.before": line})[0] == [CURRENT]
    removable, kept = find(tmp_path, {other: line})
    assert (removable, CURRENT in kept) == ([], True)


def test_a_namesake_of_a_file_in_another_directory_is_not_ours(tmp_path: Path) -> None:
    for name in ("database.yaml", "database.yaml.before"):
        (tmp_path / name).write_text(SECRET)
    found = leftovers.find(
        {"directory": str(tmp_path), "configs": ["/srv/database.yaml"], "named": [], "has_spare_key": True}
    )
    assert found == {"removable": [], "kept": [f"{tmp_path}/database.yaml", f"{tmp_path}/database.yaml.before"]}


def test_a_copy_is_found_whatever_the_suffix_of_the_configuration(tmp_path: Path) -> None:
    (tmp_path / "node.txt.before").write_text(SECRET)
    found = leftovers.find(
        {"directory": str(tmp_path), "configs": [f"{tmp_path}/node.txt"], "named": [], "has_spare_key": True}
    )
    assert found["removable"] == [f"{tmp_path}/node.txt.before"]
