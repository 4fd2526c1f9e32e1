# SPDX-License-Identifier: GPL-3.0-or-later
"""Keepalives are added to an SSH connection only if the user has configured none. OpenSSH itself is asked."""

from __future__ import annotations

import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest
from ansible import constants
from ansible.playbook.play_context import PlayContext
from ansible.plugins.loader import become_loader, connection_loader

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import keepalive

pytestmark = pytest.mark.skipif(not shutil.which("ssh"), reason="needs the client of OpenSSH")


@pytest.fixture(autouse=True)
def _notes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))


def connect(folder: Path, config: str = "", arguments: str = "", **options: object) -> t.Any:
    (folder / "config").write_text(f"Host 127.0.0.2\n  {config}\n")
    connection = connection_loader.get("ssh", PlayContext())
    connection.set_options(direct={"host": "127.0.0.2", "ssh_args": f"-F {folder}/config {arguments}", **options})
    connection.set_become_plugin(become_loader.get("sudo"))
    keepalive.enable(connection)
    return connection


def ask_ssh(connection: t.Any, *names: str) -> list[int]:
    printed = subprocess.run(ansible_internals.build_ssh(connection, "-G"), capture_output=True, text=True, check=True)
    settings = dict(line.split(" ", 1) for line in printed.stdout.splitlines())
    return [int(settings[name]) for name in names]


@pytest.mark.parametrize(
    ("config", "arguments", "interval", "count"),
    [
        ("", "", 10, 6),
        ("ServerAliveInterval 120", "", 120, 3),
        ("ServerAliveCountMax 30", "", 10, 30),
        ("ServerAliveCountMax 1", "", 10, 1),
        ("", "-o ServerAliveCountMax=3", 10, 3),
        ("", "-o ServerAliveInterval=0", 0, 6),
        ("BatchMode yes", "", 10, 6),
        ("", "-o BatchMode=yes", 10, 6),
        ("ServerAliveInterval 40", "-o BatchMode=yes", 40, 3),
        ("ServerAliveInterval 300", "-o BatchMode=yes", 300, 3),
    ],
)
def test_the_settings_of_the_user_win(tmp_path: Path, config: str, arguments: str, interval: int, count: int) -> None:
    for _task in range(2):
        connection = connect(tmp_path, config, arguments)
        keepalive.enable(connection)
        assert ask_ssh(connection, "serveraliveinterval", "serveralivecountmax") == [interval, count]


def test_the_settings_of_one_host_do_not_count_for_another(tmp_path: Path) -> None:
    for address, interval in [("127.0.0.2", 120), ("127.0.0.3", 10)] * 2:
        assert ask_ssh(connect(tmp_path, "ServerAliveInterval 120", host=address), "serveraliveinterval") == [interval]


@pytest.mark.parametrize(
    ("config", "timeout", "for_sudo"), [("", 10, 70), ("", 15, 15), ("ServerAliveInterval 60", 10, 240)]
)
def test_the_wait_for_sudo_outlasts_a_gap_but_a_login_keeps_its_limit(
    tmp_path: Path, config: str, timeout: int, for_sudo: int
) -> None:
    connection = connect(tmp_path, config, timeout=timeout)
    before = ansible_internals.build_ssh(connection)
    with keepalive.outlast_gaps(connection):
        assert (connection.get_option("timeout"), *ask_ssh(connection, "connecttimeout")) == (for_sudo, timeout)
    assert ansible_internals.build_ssh(connection) == before


@pytest.mark.parametrize(("silent_s", "is_retired"), [(60, False), (71, True)])
def test_a_shared_connection_is_kept_through_a_gap(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, silent_s: int, is_retired: bool
) -> None:
    commands = []

    def run(argv: t.Sequence[bytes], seconds: float = 20) -> int | None:
        commands.extend(argv)
        return None if argv[-1] == b"exit" and seconds < silent_s else 0

    monkeypatch.setattr(keepalive, "_run", run)
    keepalive.retire_dead_connection(connect(tmp_path), "es1")
    assert (b"stop" in commands) is is_retired
