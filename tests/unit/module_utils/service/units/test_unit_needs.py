# SPDX-License-Identifier: GPL-3.0-or-later
"""What a unit names and the host lacks."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import (
    foreign_unit,
    unit_needs,
    unit_start,
)


def find(lines: str, *provided: str) -> list[str]:
    start = unit_start.read(foreign_unit.parse_lines([f"ExecStart=/bin/sh\n{lines}"]))
    return list(unit_needs.find_missing(start, provided))


@pytest.mark.parametrize(
    "line",
    [
        *("EnvironmentFile=/absent", "WorkingDirectory=/absent", "ReadWritePaths=/usr /absent"),
        *("ExecStartPre=+/absent now", "ExecStart=/absent", "User=absent", "Group=absent"),
        *("SupplementaryGroups=root absent", "LoadCredential=key:/absent", "StandardOutput=append:/absent/log"),
    ],
)
def test_what_is_required_must_exist(line: str) -> None:
    (problem,) = find(line)
    assert "absent" in problem


@pytest.mark.parametrize(
    "lines",
    [
        *("EnvironmentFile=-/absent", "WorkingDirectory=-/absent", "ExecStartPre=+-/absent", "ExecReload=/absent"),
        *("LoadCredential=key:/absent\nSetCredential=key:value", "StandardOutput=append:/absent"),
        "ExecStartPre=/bin/cp /template /absent\nExecStart=/absent",
        *("User=%u", "User=54321", "User=absent\nDynamicUser=yes", "User=absent\nUser=", "WorkingDirectory=/%h"),
        *("StateDirectory=absent\nWorkingDirectory=/var/lib/absent", "RootDirectory=/srv\nExecStart=/absent"),
    ],
)
def test_what_is_optional_unknown_or_made_by_systemd_need_not(lines: str) -> None:
    assert find(lines) == []


def test_what_the_task_provides_need_not() -> None:
    assert find("User=absent\nWorkingDirectory=/absent", "absent", "/absent") == []
