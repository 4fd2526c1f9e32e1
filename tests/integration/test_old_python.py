# SPDX-License-Identifier: GPL-3.0-or-later
"""On a host whose Python is too old, or lacks PyYAML, preflight says so."""

from __future__ import annotations

import shutil
import subprocess
import venv
from pathlib import Path

import pytest

from scripts.test import MIDDLE_CORE
from tests.integration.admin.test_users import playbook
from tests.support.ansible_runs import BIN
from tests.support.lab_site import ROOT


def play_site(folder: Path, python: str, programs: Path = BIN) -> str:
    variables = {"eventstore_version": "24.10.4", "eventstore_tls": "insecure", "eventstore_discovery": "seeds"}
    machine = {"ansible_connection": "local", "ansible_python_interpreter": python}
    group = {"hosts": {"127.0.0.11": machine}, "vars": variables}
    return playbook(folder, "playbooks/site.yml", "--check", fails=True, programs=programs, eventstore=group)


def test_a_python_without_pyyaml_is_named(tmp_path: Path) -> None:
    venv.create(tmp_path / "bare", symlinks=True)
    assert "no-yaml" in play_site(tmp_path, str(tmp_path / "bare/bin/python"))


@pytest.mark.slow  # test_preflight_steps.py
def test_a_real_python_3_8_is_named(tmp_path: Path) -> None:
    """From 2.20 on, ansible-core refuses Python 3.8 itself."""
    subprocess.run([ROOT / "scripts/install/core_venv", MIDDLE_CORE], check=True)
    python = shutil.which("python3.8")
    if not python or subprocess.call([python, "-c", ""]):  # a shim of pyenv can lead nowhere
        python = installed_python(tmp_path / "python")
    assert "python-old" in play_site(tmp_path, python, ROOT / ".cache/cores" / MIDDLE_CORE / "bin")


def installed_python(prefix: Path) -> str:
    micromamba = shutil.which("micromamba")
    if not micromamba:
        pytest.skip("needs python3.8, or micromamba to install it")
    channel = ("--override-channels", "--channel", "conda-forge")
    command = [micromamba, "create", "--quiet", "--yes", "--prefix", str(prefix), *channel, "python=3.8"]
    if subprocess.run(command, capture_output=True, timeout=600, check=False).returncode:
        pytest.skip("needs python3.8, and micromamba cannot reach conda-forge from here")
    return str(prefix / "bin/python")
