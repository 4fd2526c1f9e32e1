# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs whose output is read must answer in English."""

from __future__ import annotations

import os
import re
import signal
import sys
import time
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host import programs

PLUGINS = Path(programs.__file__).parents[2]


def test_a_program_in_python_gets_no_translation(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Unlike glibc, Python follows LANGUAGE even in the locale C."""
    (tmp_path / "de/LC_MESSAGES").mkdir(parents=True)
    (tmp_path / "de/LC_MESSAGES/dnf.mo").touch()
    monkeypatch.setenv("LANGUAGE", "de_DE:de")
    assert programs.said(sys.executable, "-c", f"import gettext; print(gettext.find('dnf', '{tmp_path}'))") == "None\n"


def test_each_file_that_uses_run_command_of_a_module_asks_for_english() -> None:
    sources = {path: path.read_text() for path in PLUGINS.glob("module*/**/*.py")}
    users = {name: text for name, text in sources.items() if re.search(r"\bmodule\.run_command\b", text)}
    assert users
    assert [name for name, text in users.items() if "ENGLISH" not in text] == []


def test_without_a_time_limit_a_daemon_that_keeps_the_output_open_is_not_awaited() -> None:
    """A hook of apt can leave one, while the node of the host is stopped."""
    began = time.monotonic()
    code, pid, errors = programs.run(["sh", "-c", "sleep 30 & echo $!; echo error >&2; exit 3"], timeout_s=None)
    assert time.monotonic() - began < 30
    os.kill(int(pid), signal.SIGKILL)
    assert (code, errors) == (3, "error\n")
