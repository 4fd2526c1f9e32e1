# SPDX-License-Identifier: GPL-3.0-or-later
"""With which account and which flags a server's program is asked for its version."""

from __future__ import annotations

import os
import pwd
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host import programs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.server_start import Start
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import program_version

PROGRAM = "/made-up/db/kurrentd"


def ask(start: Start, files: t.Mapping[str, tuple[int, int]], pid: int | None = None) -> dict[str, t.Any]:
    """Ask as root. ``files``: the owner and the mode of each path that is not root's alone."""
    calls = []

    def stat(path: object, **_how: object) -> SimpleNamespace:
        owner, mode = files.get(str(path), (0, 0o755))
        return SimpleNamespace(st_uid=owner, st_gid=owner, st_mode=mode)

    def said(*argv: str, **how: object) -> str:
        calls.append({"argv": argv, **how})
        return "[INF] starting\nKurrentDB version 26.0.3.1"

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(os, "geteuid", lambda: 0)
        patch.setattr(os, "stat", stat)
        patch.setattr(program_version.Path, "stat", stat)
        patch.setattr(programs, "said", said)
        version = program_version.ask(start, pid)
    assert version == "26.0.3"
    return calls[0]


@pytest.mark.parametrize(
    ("user", "files", "uid"),
    [
        ("daemon", {"/proc/7": (900, 0), PROGRAM: (901, 0o755)}, 900),
        ("daemon", {PROGRAM: (901, 0o755)}, pwd.getpwnam("daemon").pw_uid),
        ("absent", {PROGRAM: (901, 0o755), "/made-up": (902, 0o755)}, 901),
        ("root", {"/made-up": (902, 0o755)}, 902),
        (None, {"/libraries": (903, 0o755)}, 903),
        (None, {"/made-up": (0, 0o777)}, program_version.NOBODY),
        (None, {"/made-up": (0, 0o1777)}, None),
        (None, {"/made-up": (0, 0o700), PROGRAM: (901, 0o755)}, None),
    ],
)
def test_root_runs_only_what_no_other_account_can_change(
    user: str | None, files: dict[str, tuple[int, int]], uid: int | None
) -> None:
    assert ask(Start([PROGRAM], {"LD_LIBRARY_PATH": "/libraries"}, user=user), files, 7).get("user") == uid


def test_kurrentdb_is_asked_without_its_log_and_its_configuration() -> None:
    assert ask(Start([PROGRAM, "--db=/a"]), {})["argv"][1:] == ("--version", "--disable-log-file", "--config=/dev/null")
    assert ask(Start(["/made-up/eventstored"]), {})["argv"][1:] == ("--version",)


def test_root_does_not_follow_a_link_into_the_directory_of_another_account(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os.path, "realpath", lambda _path: "/of-the-service/kurrentd")
    assert ask(Start([PROGRAM]), {"/of-the-service": (902, 0o755)}).get("user") == 902
