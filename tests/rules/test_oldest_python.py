# SPDX-License-Identifier: GPL-3.0-or-later
"""Python 3.9 compiles all code for hosts. Neither ruff nor ``feature_version`` of ast notices all newer syntax."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

PLUGINS = Path(__file__).resolve().parents[2] / "plugins"
LIST_SYNTAX_ERRORS = """
import pathlib, sys
for name in sys.argv[1:]:
    try:
        compile(pathlib.Path(name).read_bytes(), name, "exec")
    except SyntaxError as error:
        print(f"{name}:{error.lineno}: {error.msg}")
"""


def find_python() -> str:
    for python in (*map(str, Path.home().glob(".pyenv/versions/3.9.*/bin/python")), shutil.which("python3.9")):
        # A shim of pyenv can lead nowhere.
        if python and subprocess.run([python, "-c", ""], capture_output=True, check=False).returncode == 0:
            return python
    pytest.skip("needs python3.9 on the PATH or under ~/.pyenv")


def test_python_3_9_compiles_all_code_for_hosts() -> None:
    files = [*PLUGINS.glob("modules/**/*.py"), *PLUGINS.glob("module_utils/**/*.py")]
    assert files
    command = [find_python(), "-c", LIST_SYNTAX_ERRORS, *map(str, files)]
    assert subprocess.run(command, capture_output=True, text=True, check=True).stdout == ""
