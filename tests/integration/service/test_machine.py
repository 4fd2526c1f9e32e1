# SPDX-License-Identifier: GPL-3.0-or-later
"""es_machine does the work of three modules in one process, with their results."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

PASSWORD = "ocean-42"  # noqa: S105


@pytest.fixture
def run(place, run_module):
    """Run es_machine with a configuration that gets a log, and the service that runs with it."""

    def run(*, check=False, software=None, **options):
        service = place.database(environment={"EVENTSTORE_CERTIFICATE_PASSWORD": PASSWORD})
        given = {"IntIp": place.ip, "ExtIp": place.ip, "MemDb": True, "Log": f"{place.path}/log", **options}
        steps = {
            "es_distribution": {"home": str(place.path), "directories": [f"{place.path}/log"], **(software or {})},
            "es_config": {
                "version": "3.4.0",
                "files": [{"path": service["config"], "kind": "database", "options": given}],
            },
            "es_service": service,
        }
        result = run_module("es_machine", {"parts": ["services"], "steps": json.dumps(steps)}, check=check, diff=True)
        assert PASSWORD not in json.dumps(result)
        return result

    return run


def changed(result):
    return [each["changed"] for each in result["results"]]


def test_one_run_creates_writes_and_starts_and_the_next_one_finds_nothing_to_do(place, run):
    assert changed(run(check=True)) == [True, True, True]
    assert not (place.path / "log").exists()
    assert place.processes() == []
    first = run()
    assert changed(first) == [True, True, True]
    assert "Log: " in first["results"][1]["diff"][0]["after"]
    assert (place.path / "log").is_dir()
    assert [each.pid for each in place.processes()] == [first["results"][2]["pid"]]
    for check in (True, False):
        again = run(check=check)
        assert (again["changed"], changed(again)) == (False, [False, False, False])
        assert again["results"][2]["pid"] == first["results"][2]["pid"]


def test_nothing_is_done_before_the_controller_has_brought_a_program(place, run):
    program = {"src": "on/the/controller.pyz", "dest": f"{place.path}/new.pyz", "checksum": "sha256:" + "0" * 64}
    assert run(software={"programs": [program]})["needs"] == [program["dest"]]
    assert not (place.path / "log").exists()
    assert "Log" not in (place.path / "database.yaml").read_text()
    assert place.processes() == []


def test_no_service_starts_with_a_configuration_that_is_refused(place, run):
    result = run(Lgo="x")
    assert result["failed"]
    assert "Lgo" in result["msg"]
    assert place.processes() == []


def test_no_file_is_written_for_a_node_whose_hold_was_released(place, run_module):
    config = place.database()["config"]
    files = [{"path": config, "kind": "database", "options": {"Db": f"{place.path}/moved"}}]
    steps = {"holds": {config: "ann@desk:7:node1"}, "es_config": {"version": "3.4.0", "files": files}}
    given = {"parts": ["files"], "steps": json.dumps(steps)}
    assert run_module("es_machine", given)["codes"] == ["hold-lost"]
    assert "moved" not in Path(config).read_text()
    hold = {"operation": "move_data", "owner": "ann@desk:7:node1", "since": "2026-01-01 00:00:00 UTC"}
    Path(f"{config}.hold").write_text(json.dumps(hold))
    assert run_module("es_machine", given)["changed"]
    assert "moved" in Path(config).read_text()
