# SPDX-License-Identifier: GPL-3.0-or-later
"""A setting is found in each place and spelling in which the server finds it, and in no other."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config import settings
from ansible_collections.eventstore.cluster.plugins.module_utils.config.settings import Found, Settings, Unknown

ON, OFF = {"Archive": {"Enabled": True}}, {"Archive": {"Enabled": False}}


def build(version: str = "26.1.0", **given: t.Any) -> Settings:
    files = {f"/config/{number}.json": json.dumps(content) for number, content in enumerate(given.get("json", ()))}
    return settings.build_settings(
        version, given.get("file", {}), given.get("env", {}), arguments=given.get("arguments", ()), json_files=files
    )


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({}, False),
        ({"file": ON}, True),
        ({"file": {"archive": {"enabled": "TRUE"}}}, True),
        ({"file": {"Archive:Enabled": " true "}}, True),
        ({"file": {"Archive": {"En_abled": True}}}, False),
        ({"file": {"Archive": {"Enabled": "yes"}}}, None),
        ({"env": {"KURRENTDB_ARCHIVE__ENABLED": "true"}}, True),
        ({"env": {"EventStore__Archive__Enabled": "True"}}, True),
        ({"env": {"KurrentDB:Archive:Enabled": "true"}}, True),
        ({"env": {"KURRENTDB_ARCHIVE_ENABLED": "true", "ARCHIVE__ENABLED": "true"}}, False),
        ({"env": {"KURRENTDB_ARCHIVE__ENABLED": "false", "EVENTSTORE_ARCHIVE__ENABLED": "true"}}, False),
        ({"env": {"KURRENTDB_ARCHIVE__ENABLED": "false"}, "file": ON}, False),
        ({"json": [{"KurrentDB": ON}]}, True),
        ({"json": [{"EventStore": ON}]}, True),
        ({"json": [ON]}, True),
        ({"json": [ON], "version": "24.10.4"}, False),
        ({"json": [{"KurrentDB": ON}, {"EventStore": OFF}]}, True),
        ({"json": [{"KurrentDB": ON}, {"KurrentDB": OFF}]}, False),
        ({"json": [{"KurrentDB": ON}], "file": OFF}, False),
        ({"json": [{"KurrentDB": ON}], "file": OFF, "version": "25.1.4"}, True),
        ({"json": [{"EventStore": ON}], "version": "23.10.6"}, False),
        ({"arguments": ["--KurrentDB:Archive:Enabled=true"], "env": {"KURRENTDB_ARCHIVE__ENABLED": "false"}}, True),
        ({"arguments": ["--config", "/a.yaml", "--archive:enabled"]}, True),
    ],
)
def test_a_switch_is_read_as_by_the_server(given: dict[str, t.Any], expected: bool | None) -> None:
    assert build(**given).is_on("Archive.Enabled") is expected


@pytest.mark.parametrize("name", ["KURRENTDB_LICENSING__LICENSE_KEY", "EVENTSTORE__LICENSING__LICENSEKEY"])
def test_a_value_comes_with_its_place_and_is_not_printed(name: str) -> None:
    found = build(env={name: "s3cret"}).find("Licensing.LicenseKey")
    assert found == Found("s3cret", f"environment variable {name}")
    assert "s3cret" not in repr(found)


def test_a_section_is_joined_from_all_places() -> None:
    joined = build(file={**ON, "Db": "/a"}, env={"KURRENTDB_ARCHIVE__S3__BUCKET": "b"}).read_section("Archive")
    assert {path: found.value for path, found in joined.items()} == {
        "archive.enabled": "True",
        "archive.s3.bucket": "b",
    }


def test_the_files_of_a_machine_are_read(tmp_path: Path) -> None:
    (tmp_path / "config").mkdir()
    (tmp_path / "config/a.json").write_text("\ufeff" + json.dumps({"KurrentDB": ON}), encoding="utf-8")
    (tmp_path / "node.yaml").write_text("Index: /fast\t# SSD\nConnectors:\n  Enabled: false\n---\nIndex: /b\n")
    read = settings.read_settings("26.1.0", str(tmp_path / "node.yaml"), {}, home=str(tmp_path))
    assert (read.is_on("Archive.Enabled"), read.locate("Archive.Enabled")) == (True, str(tmp_path / "config/a.json"))
    assert read.is_on("Connectors.Enabled", default=True) is False
    assert read.find("index") == Found("/fast", str(tmp_path / "node.yaml"))


@pytest.mark.parametrize("broken", ["missing file", "file", "json", "environment"])
def test_what_cannot_be_read_is_unknown(tmp_path: Path, broken: str) -> None:
    (tmp_path / "config").mkdir()
    (tmp_path / "config/a.json").write_text("{ # not a comment\n}" if broken == "json" else "{}")
    if broken != "missing file":
        (tmp_path / "node.yaml").write_text("a: [" if broken == "file" else "Db: /a")
    environment: dict[str, str] | None = None if broken == "environment" else {}
    read = settings.read_settings("26.1.0", str(tmp_path / "node.yaml"), environment, home=str(tmp_path))
    assert read.is_on("Archive.Enabled") is None
    assert set(read.unread) == {read.locate("Archive.Enabled")}


def test_a_stronger_place_decides_although_a_weaker_one_is_unknown() -> None:
    read = settings.build_settings("26.1.0", Unknown("a file"), {"KURRENTDB_ARCHIVE__ENABLED": "false"})
    assert read.is_on("Archive.Enabled") is False
