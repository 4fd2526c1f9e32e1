# SPDX-License-Identifier: GPL-3.0-or-later
"""The paths of the inventory name directories that playbooks empty, so each must mean one place only."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import paths


def test_a_linux_path_must_be_absolute_plain_and_below_the_root() -> None:
    bad = ["", "/", "//", "/.", "/./", "data", "~/data", "/data ", "/data/../etc", "/da\x1fta", "/da\x7fta", "d:\\data"]
    good = ["/data", "/es data/db..1/", "/data/aux", "/./data", "/\\"]
    assert [path for path in bad + good if not paths.explain_bad_path(path, windows=False)] == good


def test_a_windows_path_must_be_below_a_drive_and_have_no_name_that_windows_reinterprets() -> None:
    names = ["", "\\", "a\\..\\b", "data.", "data \\db", "dat*", "NUL.db", "\x1bs-data", "a" * 257]
    bad = ["d:data", "/data", *(f"d:\\{name}" for name in names)]
    good = ["d:\\es data\\", "D:/console", "d:\\" + "a" * 256]
    assert [path for path in bad + good if not paths.explain_bad_path(path, windows=True)] == good


@pytest.mark.parametrize(
    ("path", "directory", "on_linux", "on_windows"),
    [
        ("/es//./data", "/es/data/", True, True),
        ("/es/data2", "/es/data", False, False),
        ("/ES/data", "/es", False, True),
        ("/es\\data", "/es", False, True),
    ],
)
def test_an_overlap_is_found_in_any_spelling(path: str, directory: str, on_linux: bool, on_windows: bool) -> None:
    for windows, expected in ((False, on_linux), (True, on_windows)):
        assert paths.is_within(*(paths.normalize_path(each, windows=windows) for each in (path, directory))) == expected


def test_a_name_is_joined_in_the_style_of_its_directory() -> None:
    assert [paths.join(directory, "db") for directory in ("/es/", "d:\\es\\")] == ["/es/db", "d:\\es\\db"]
