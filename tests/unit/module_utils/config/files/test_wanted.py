# SPDX-License-Identifier: GPL-3.0-or-later
"""With exclusive: false, a task changes only what it names, and is refused only for what it would break."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.files import task, wanted


def edit(before: str, **options: object) -> wanted.Desired:
    params = {name: spec.get("default") for name, spec in task.ARGUMENTS.items()}
    params |= {"path": "/node.yaml", "kind": "database", "version": "26.0.3", "exclusive": False, "options": options}
    return wanted.desire(params, before)


@pytest.mark.parametrize(
    ("before", "option"),
    [
        ("Db: /db\n", "CertificateFile"),
        ("Insecure: true\nReadOnlyReplica: true\n", "ReadOnlyReplica"),
        ("Insecure: true\nChunksCacheSize: 1GiB\n", "ChunksCacheSize"),
    ],
)
def test_a_problem_that_the_file_had_before_is_a_warning(before: str, option: str) -> None:
    edited = edit(before, StatsPeriodSec=60)
    assert edited.text == f"{before}StatsPeriodSec: 60\n"
    (warning,) = edited.warnings
    assert option in warning
    assert "environment or arguments" in warning
    assert "Insecure: true" not in warning


@pytest.mark.parametrize(
    ("before", "options", "option"),
    [
        ("Insecure: true\n", {"Insecure": False}, "CertificateFile"),
        ("Insecure: true\nReadOnlyReplica: true\nChunksCacheSize: 1GiB\n", {"Insecure": False}, "CertificateFile"),
        ("Db: /db\n", {"Index": "/db"}, "Index"),
        ("Db: /db\nIndex: /db\n", {"Index": "/db/"}, "Index"),
    ],
)
def test_a_new_problem_is_refused_even_beside_an_old_one(before: str, options: dict[str, object], option: str) -> None:
    with pytest.raises(ConfigError, match=f"^{option}"):
        edit(before, **options)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("Db: /db", 'Db: /db\nLicensing: {"LicenseKey": "new"}\n'),
        ("Db: /db\r\n...\r\n", 'Db: /db\r\nLicensing: {"LicenseKey": "new"}\r\n...\r\n'),
        ("Licensing:\nDb: /db\n", 'Licensing: {"LicenseKey": "new"}\nDb: /db\n'),
        ("Licensing: {}\n", 'Licensing: {"LicenseKey": "new"}\n'),
        ("Licensing: {A: b}\n", 'Licensing: {"LicenseKey": "new", A: b}\n'),
        ("Licensing:\n  A: b\n", 'Licensing:\n  "LicenseKey": "new"\n  A: b\n'),
        ("licensing:\n  licensekey: old # May\n  A: b\n", 'licensing:\n  licensekey: "new" # May\n  A: b\n'),
        ("Licensing:\n  LicenseKey: >\n    old\nDb: /db\n", 'Licensing:\n  LicenseKey: "new"\nDb: /db\n'),
        ("Licensing:\n  LicenseKey:\n  - old\n# kept\n", 'Licensing:\n  LicenseKey:\n   "new"\n# kept\n'),
        ("Licensing:\n  LicenseKey: new\n", "Licensing:\n  LicenseKey: new\n"),
    ],
)
def test_a_setting_in_a_section_is_set_and_all_else_stays(before: str, after: str) -> None:
    for text in (before, after):
        edited = edit(text, Licensing={"LicenseKey": "new"})
        assert edited.text == after
        assert edited.has_secret
        assert "new" not in edited.after


def test_options_and_nested_settings_are_set_together() -> None:
    before = "Db: /db\nArchive:\n  S3:\n    Bucket: a\n    Region: r\n"
    after = 'Db: /db\nLog: /log\nArchive:\n  "Enabled": true\n  S3:\n    Bucket: "b"\n    Region: r\n'
    assert edit(before, Log="/log", Archive={"Enabled": True, "S3": {"Bucket": "b"}}).text == after


@pytest.mark.parametrize(
    "before", ["Licensing:LicenseKey: old\n", "Db: &a /db\nLicensing:\n  LicenseKey: *a\n", "{Db: /db}\n"]
)
def test_a_section_is_refused_if_the_edit_would_do_more(before: str) -> None:
    with pytest.raises(ConfigError, match="section Licensing cannot be set"):
        edit(before, Licensing={"LicenseKey": "new"})
