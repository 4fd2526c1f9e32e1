# SPDX-License-Identifier: GPL-3.0-or-later
"""The Pythons that save the test hosts time must behave as a plain one does."""

from __future__ import annotations

import os
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from tests.doubles import host_python
from tests.support.lab_site import ROOT, wait_for
from tests.support.processes import is_gone


@pytest.fixture
def python(tmp_path: Path) -> str:
    return host_python.install(tmp_path / "python")


def test_a_module_has_the_streams_directory_environment_and_exit_code_of_the_client(
    python: str, tmp_path: Path
) -> None:
    module = "import os, sys; print(os.getcwd(), os.environ['GIVEN'], 'dns.resolver' in sys.modules); sys.exit(3)"
    done = subprocess.run(
        [python], input=module, cwd=tmp_path, env={"GIVEN": "yes"}, capture_output=True, text=True, check=False
    )
    assert (done.returncode, done.stdout) == (3, f"{tmp_path} yes True\n")


def test_a_prelude_changes_only_the_modules_of_its_client(python: str, tmp_path: Path) -> None:
    patched = host_python.install(tmp_path / "patched", "import os; os.getuid = lambda: -1")
    module = "import os; print(os.getuid())"
    printed = [int(subprocess.check_output([each], input=module, text=True)) for each in (patched, python)]
    assert printed == [-1, os.getuid()]


def test_a_module_ends_when_its_client_is_killed(python: str, tmp_path: Path) -> None:
    (tmp_path / "module").write_text("import os, signal; print(os.getpid(), flush=True); signal.pause()")
    with subprocess.Popen([python, tmp_path / "module"], stdout=subprocess.PIPE) as client:
        module = int(client.stdout.readline())
        client.kill()
    wait_for(lambda: is_gone(module), 30)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root mounts")
def test_a_module_sees_the_mounts_of_its_client(python: str, tmp_path: Path) -> None:
    (tmp_path / "disk").mkdir()
    command = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none disk && "$0"', python]
    module = "import os; print(os.path.ismount('disk'))"
    assert subprocess.check_output(command, cwd=tmp_path, input=module, text=True) == "True\n"


def test_a_host_with_compile_once_imports_from_an_archive(tmp_path: Path) -> None:
    with zipfile.ZipFile(tmp_path / "payload.zip", "w") as archive:
        archive.writestr("sent.py", "print('imported')")
    program = f"import compile_once; compile_once.CACHE = {str(tmp_path)!r}; import sent"
    environment = {"PYTHONPATH": f"{ROOT}/tests/doubles/hosts:{tmp_path}/payload.zip"}
    for _cache in ("empty", "filled"):
        assert subprocess.check_output([sys.executable, "-c", program], env=environment, text=True) == "imported\n"
