# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs whose output is read must answer in English."""

from __future__ import annotations

import re
import sys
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
