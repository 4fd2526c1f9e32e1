# SPDX-License-Identifier: GPL-3.0-or-later
"""What an inventory gets that names no discovery and no archive."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.adopt import adopt
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.tolerated_problems import (
    can_leave_problems,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.repositories import advise_to_add
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import software
from tests.unit.module_utils.deploy.plan.test_adopt import BASE, HOSTS, running


def make_plan(version: str = "26.0.4", **given: object) -> t.Any:
    return plan({"es1": {"eventstore_version": version, "eventstore_int_ip": "10.0.0.1", **given}})


def test_a_name_chooses_dns_unless_seeds_are_typed() -> None:
    assert (make_plan()["dns"], make_plan()["problems"]) == (None, [])
    assert make_plan(eventstore_cluster_dns="es.test")["dns"]["name"] == "es.test"
    for_clients = make_plan(eventstore_cluster_dns="es.test", eventstore_discovery="seeds")
    assert (for_clients["dns"], for_clients["client_name"]) == (None, "es.test")


def test_dns_without_a_name_is_not_deployed_but_the_cluster_can_be_operated() -> None:
    made = make_plan(eventstore_discovery="dns")
    assert [problem["code"] for problem in made["problems"]] == ["cluster-dns"]
    assert all(can_leave_problems(made, playbook) for playbook in ("status", "backup", "start", "stop"))
    assert not can_leave_problems(made, "site")


@pytest.mark.parametrize("version", ["4.1.4", "24.10.4"])
def test_adopt_writes_any_dns_name(version: str) -> None:
    given = {**BASE, "eventstore_version": version, "eventstore_cluster_dns": "cluster1.eventstore.local"}
    written = adopt(running({host: {**given, **own} for host, own in HOSTS.items()}))[0]["eventstore"]["vars"]
    assert written["eventstore_cluster_dns"] == "cluster1.eventstore.local"
    assert "eventstore_discovery" not in written


@pytest.mark.parametrize(
    ("version", "given", "package"),
    [
        ("26.0.4", {}, "kurrentdb=26.0.4"),
        ("20.10.6", {"eventstore_archive_checksum": "sha256:" + "0" * 64}, "eventstore-oss=20.10.6"),
        ("5.0.11", {}, None),
        ("26.0.4", {"ansible_connection": "winrm"}, None),
        ("26.0.4", {"eventstore_managed": False}, None),
    ],
)
def test_an_unset_archive_falls_back_to_the_package(version: str, given: t.Any, package: str | None) -> None:
    software = make_plan(version, **given)["hosts"]["es1"]["software"]
    assert (software["package"], software["archive"], software["checksum"]) == (package, None, None)
    assert software.get("is_package_fallback", False) == bool(package)


@pytest.mark.parametrize(
    ("name", "by", "script"),
    [
        ("kurrentdb", "apt-get", "kurrent-latest/setup.deb.sh"),
        ("eventstoredb-ee", "dnf", "eventstore/setup.rpm.sh"),
        ("eventstore-oss", "apt-get", "EventStore-OSS/script.deb.sh"),
    ],
)
def test_the_command_that_adds_the_repository(name: str, by: str, script: str) -> None:
    (remedy,) = advise_to_add(name, by)
    assert f"{script} | sudo bash" in str(remedy)


def test_no_command_for_a_repository_that_does_not_exist() -> None:
    assert advise_to_add("eventstore-oss", "dnf") == advise_to_add("kurrentdb", "") == []


@pytest.mark.parametrize(
    ("given", "is_installed", "copy_of", "source"),
    [
        ({}, False, None, ("kurrentdb=26.0.4", None)),
        ({}, True, None, (None, None)),
        ({}, False, "/usr/share/kurrentdb", (None, "/usr/share/kurrentdb")),
        ({"eventstore_archive": "package"}, True, "/usr/share/kurrentdb", ("kurrentdb=26.0.4", None)),
    ],
)
def test_software_on_the_host_comes_before_a_package_that_nobody_asked_for(
    given: t.Any, is_installed: bool, copy_of: str | None, source: object
) -> None:
    planned = make_plan(**given)["hosts"]["es1"]["software"]
    wanted = software.describe_source(planned, {"software_installed": is_installed}, copy_of)
    assert (wanted["package"], wanted["copy_of"]) == source
