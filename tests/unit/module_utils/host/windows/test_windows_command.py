# SPDX-License-Identifier: GPL-3.0-or-later
"""The command line of a service gets the planned program and file, and keeps all else."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import command

OLD, NEW = "c:\\es\\24.10.6\\EventStore.ClusterNode.exe", "c:\\es\\26.1.0\\KurrentDB.exe"
SPACED = "c:\\Program Files\\26.1.0\\KurrentDB.exe"


@pytest.mark.parametrize(
    ("line", "program", "config", "wanted"),
    [
        (f"{OLD} --config=c:\\a.yaml", NEW, "c:\\a.yaml", f"{NEW} --config=c:\\a.yaml"),
        (f"{OLD} --x --config c:\\a.yaml --y", NEW, "c:\\b c.yaml", f'{NEW} --x --config "c:\\b c.yaml" --y'),
        (f'"{OLD}" -ManagerConfig "c:\\a" -x', NEW, "c:\\b", f'"{NEW}" -ManagerConfig "c:\\b" -x'),
        (f'"{OLD}" -secret', NEW, "c:\\b", f'"{NEW}" -secret'),
        (f"{SPACED} --config=c:\\a", SPACED, "c:\\a", f'"{SPACED}" --config=c:\\a'),
        (f"{NEW} --config=c:\\a", NEW, "c:\\b", f"{NEW} --config=c:\\b"),
        (f'"{SPACED.upper()}" --config="C:/A B"', SPACED, "c:\\a b", None),
        (f'{NEW} --config=""', NEW, "c:\\a", f"{NEW} --config=c:\\a"),
        (f"{NEW.upper()} --config=C:/A", NEW, "c:\\a", None),
        (f"{NEW} --config=c:\\??", NEW, "c:\\\u65e5\u672c", None),
    ],
)
def test_only_program_and_file_change(line: str, program: str, config: str, wanted: str | None) -> None:
    assert command.apply_planned_paths(line, program, config) == (wanted or line)


@pytest.mark.parametrize(
    ("line", "version"),
    [(f"{OLD} --config=c:\\5.0.1\\a", "24.10.6"), (f'"{SPACED}"', "26.1.0"), ("c:\\nssm.exe", ""), ("", "")],
)
def test_the_version_is_the_directory_of_the_program(line: str, version: str) -> None:
    assert command.parse_program_version(line) == version


def test_empty_quotes_name_no_program_and_no_file() -> None:
    assert command.parse_program('"" --config=""') == command.parse_config('"" --config=""') == ""
