# SPDX-License-Identifier: GPL-3.0-or-later
"""scripts/venv, with nothing to install."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

SCRIPT = Path(__file__).parents[3] / "scripts/venv"


def test_a_linked_environment_is_left_alone(tmp_path):
    clone, shared = tmp_path / "clone", tmp_path / "shared"
    for folder in (clone / "scripts", clone / "requirements", shared / "bin"):
        folder.mkdir(parents=True)
    shutil.copy(SCRIPT, clone / "scripts")
    (clone / ".python-version").write_text("{}.{}\n".format(*sys.version_info))
    (clone / "requirements/run.txt").touch()
    (shared / "bin/python").write_text("of another clone")
    (clone / ".venv").symlink_to(shared)

    subprocess.run([clone / "scripts/venv", "run"], env={"PATH": "/usr/bin:/bin", "PYTHON": sys.executable}, check=True)
    assert (shared / "bin/python").read_text() == "of another clone"
    subprocess.run([clone / ".venv/bin/python", "-c", ""], check=True)


def test_another_python_is_refused_before_anything_is_installed(tmp_path: Path) -> None:
    for folder in ("scripts", "requirements"):
        (tmp_path / folder).mkdir()
    (tmp_path / "requirements/run.txt").touch()
    (tmp_path / ".python-version").write_text("3.1\n")
    environment = {"PATH": "/usr/bin:/bin", "PYTHON": sys.executable}
    command = [shutil.copy(SCRIPT, tmp_path / "scripts"), "run"]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert (done.returncode, "No Python 3.1 with" in done.stderr) == (1, True)
    assert not (tmp_path / ".venv").exists()
