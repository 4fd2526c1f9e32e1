# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's code needs nothing that only Linux has."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
COLLECTION = "ansible_collections.eventstore.cluster"

pytestmark = pytest.mark.skipif(sys.version_info < (3, 11), reason="an older pathlib bypasses the replaced functions")


def run_as_on_macos(program: str) -> None:
    environment = {**os.environ, "PYTHONPATH": f"{ROOT}:{ROOT / 'collections'}"}
    text = f"from tests.doubles import macos; macos.pretend()\n{program}"
    done = subprocess.run([sys.executable], input=text, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


def test_every_plugin_can_be_imported() -> None:
    names = [".".join(path.relative_to(ROOT).with_suffix("").parts) for path in sorted(ROOT.glob("plugins/**/*.py"))]
    assert "plugins.plugin_utils.steps.preflight" in names
    run_as_on_macos("\n".join(f"import {COLLECTION}.{name}" for name in names))


def test_clone_can_remove_its_copies_from_the_controller(tmp_path: Path) -> None:
    (tmp_path / "copy/db").mkdir(parents=True)
    (tmp_path / "copy/db/writer.chk").write_bytes(bytes(8))
    run_as_on_macos(
        f"from {COLLECTION}.plugins.module_utils.database import removal\n"
        f"for each in removal.look(['{tmp_path}/copy', '{tmp_path}/copy/db']): removal.remove(each)"
    )
    assert not (tmp_path / "copy").exists()
