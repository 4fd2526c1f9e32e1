# SPDX-License-Identifier: GPL-3.0-or-later
"""On a machine whose Python is too old for all other modules, es_preflight runs far enough to say so."""

from __future__ import annotations

import ast
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.integration.admin.test_users import playbook
from tests.lab_site import ROOT


def test_es_preflight_evaluates_no_annotation_that_needs_python_3_9() -> None:
    tree = ast.parse((ROOT / "plugins/modules/internal/es_preflight.py").read_text("utf-8"), feature_version=(3, 7))
    annotations = [getattr(node, "annotation", None) or getattr(node, "returns", None) for node in ast.walk(tree)]
    assert [ast.unparse(found) for found in annotations if isinstance(found, (ast.Subscript, ast.BinOp))] == []


@pytest.mark.slow  # the test above
def test_a_real_python_3_8_is_named(tmp_path: Path) -> None:
    from ansible.release import __version__

    if tuple(map(int, __version__.split(".")[:2])) >= (2, 20):
        pytest.skip("this ansible-core refuses Python 3.8 itself")
    python = shutil.which("python3.8")
    if not python or subprocess.call([python, "-c", ""]):  # a shim of pyenv can lead nowhere
        python = installed_python(tmp_path / "python")
    variables = {"eventstore_version": "24.10.4", "eventstore_tls": "insecure", "eventstore_discovery": "seeds"}
    machine = {"ansible_connection": "local", "ansible_python_interpreter": python}
    group = {"hosts": {"127.0.0.11": machine}, "vars": variables}
    assert "python-old" in playbook(tmp_path, "playbooks/site.yml", "--check", fails=True, eventstore=group)


def installed_python(prefix: Path) -> str:
    micromamba = shutil.which("micromamba")
    if not micromamba:
        pytest.skip("needs python3.8, or micromamba to install it")
    channel = ("--override-channels", "--channel", "conda-forge")
    command = [micromamba, "create", "--quiet", "--yes", "--prefix", str(prefix), *channel, "python=3.8"]
    if subprocess.run(command, capture_output=True, timeout=600, check=False).returncode:
        pytest.skip("needs python3.8, and micromamba cannot reach conda-forge from here")
    return str(prefix / "bin/python")
