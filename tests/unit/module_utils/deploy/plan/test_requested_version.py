# SPDX-License-Identifier: GPL-3.0-or-later
"""eventstore_version as people write it: understood, or asked for in one line before anything else is said."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import format_problem_lines
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import requested_version as versions
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.requested_version import (
    check_new_deployment,
)
from tests.support.unknown_version import NEXT

# Each of these is wrong, or for another version, where no version can be read.
SILENT = {"members": [{"es_version": ""}]}
OTHERS = {"eventstore_tls": "insecure", "eventstore_node_port": 0, "eventstore_environment": {"A B": 1}}


def planned(given, **variables):
    machines = {
        f"es{number}": {"eventstore_version": given, "eventstore_int_ip": f"192.168.1.1{number}", **variables}
        for number in (1, 2, 3)
    }
    return plan(machines)


@pytest.mark.parametrize(
    ("given", "release"),
    [
        ("26.1.0", "26.1.0"),
        ("v26.1.0", "26.1.0"),
        (" 24.10.14 ", "24.10.14"),
        ("24.10.14-1", "24.10.14"),  # apt
        ("26.1.0-1.x86_64", "26.1.0"),  # rpm
        ("oss-v23.10.8", "23.10.8"),  # a tag
        ("3.4.0.0", "3.4.0"),  # a server
        ("4.1.1-hotfix1", "4.1.1-hotfix1"),
        ("26.1.1-rc.1", "26.1.1-rc.1"),
    ],
)
def test_what_is_understood(given, release):
    made = planned(given)
    assert (made["version"], made["problems"]) == (release, [])
    assert made["hosts"]["es1"]["software"]["home"] == f"/opt/eventstore/{release}"


@pytest.mark.parametrize(
    ("given", "said"),
    [
        (
            24.10,
            "is 24.1, and a release has three numbers. Write all three numbers, such as eventstore_version: 24.10.",
        ),
        (24.10, "YAML reads 24.10 as the number 24.1"),
        (26.1, "such as eventstore_version: 26.1.3."),
        (26, "such as eventstore_version: 26.0.4."),
        ("24.10", "is '24.10', and a release has three numbers"),
        ("v26.1", "such as eventstore_version: 26.1.3."),
        ("", "eventstore_version is empty. Write it, such as eventstore_version: "),
        ("latest", "'latest'"),
        ("25.2.0", "there is no series 25.2. Write all three numbers, such as eventstore_version: 25.1."),
        ("19.10.0", "of which nothing is known"),
        (None, "eventstore_version is not set. Write it, such as"),
    ],
)
def test_what_is_asked_for_in_one_line(given, said):
    (line,) = format_problem_lines(planned(given, **OTHERS)["problems"])
    assert "es1, es2, es3: eventstore_version" in line
    assert said in line


def test_yaml_is_not_blamed_for_a_series_that_there_is_not():
    (line,) = format_problem_lines(planned(25.2)["problems"])
    assert line.endswith("such as eventstore_version: 25.1.4.")


def test_no_version_is_guessed():
    made = planned(
        None, eventstore_archive="EventStore-v3.4.0.tar.gz", eventstore_archive_checksum=f"sha256:{'0' * 64}"
    )
    assert ({problem["code"] for problem in made["problems"]}, made["hosts"]) == ({"no-version"}, {})


def test_machines_that_have_run_a_version_tell_it_themselves():
    version = f"{NEXT}.0.0"
    answering = {"members": [{"es_version": ""}, {"es_version": "3.4.0.0"}]}
    assert versions.check_new_deployment(planned(version), answering, {}) is None
    assert (
        versions.check_new_deployment(planned(version), SILENT, {"es1": {"last_versions": {"es-c": "3.4.0"}}}) is None
    )
    assert versions.check_new_deployment(planned(version), SILENT, {"es1": {}})


@pytest.mark.parametrize(
    ("version", "accepted", "refused"),
    [
        (f"{NEXT}.0.0", "", True),
        (f"{NEXT}.0.0", f"{NEXT}.1.0", True),
        (f"{NEXT}.0.0", f"{NEXT}.0.0", False),
        ("26.1.9", "", False),
    ],
)
def test_a_later_series_is_planned_and_deployed_only_by_name(version, accepted, refused):
    made = planned(version, eventstore_database_options={"Licensing": {"LicenseKey": "the-key"}})
    assert made["problems"] == []
    assert bool(versions.check_new_deployment(made, SILENT, {}, accepted)) is refused
    assert bool(versions.note_unknown_series(version)) is (version == f"{NEXT}.0.0")


def test_a_deployment_is_not_new_if_any_host_runs_or_has_run_a_version():
    made = {"version": f"{NEXT}.0.0"}
    assert check_new_deployment(made, {"members": []}, {})
    assert not check_new_deployment(made, {"members": [{}, {"es_version": "26.1.0"}, {}]}, {})
    assert not check_new_deployment(made, {"members": []}, {"a": {}, "b": {"last_versions": {"es": "26.1.0"}}, "c": {}})
