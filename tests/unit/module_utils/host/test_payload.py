# SPDX-License-Identifier: GPL-3.0-or-later
"""Files of a zip are compiled once, and have the names that Python gives them."""

from __future__ import annotations

import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host import payload

IMPORT = """
import runpy, sys
loaded = runpy.run_path(sys.argv[1])
loaded["compile_once"]()
sys.addaudithook(lambda event, details: event == "compile" and ".zip" in str(details[1]) and print(details[1]))
sys.path.insert(0, sys.argv[2])
import outer.inner
print(outer.__file__, outer.inner.__file__, *outer.__path__, sep="\\n")
"""


def test_each_file_is_compiled_once(tmp_path: Path) -> None:
    path = tmp_path / "payload.zip"
    names = ("outer/__init__.py", "outer/inner.py")
    with zipfile.ZipFile(path, "w") as archive:
        for name in names:
            archive.writestr(name, "")
    printed = subprocess.check_output([sys.executable, "-c", IMPORT, payload.__file__, path], text=True)
    assert printed.splitlines() == [f"{path}/{name}" for name in (*names, *names, "outer")]


@pytest.mark.parametrize(
    "name", ["backup", "config", "distribution", "gossip_facts", "scavenge", "service", "watchdog"]
)
def test_a_module_compiles_once_from_its_first_import(name: str) -> None:
    text = (Path(payload.__file__).parents[2] / f"modules/es_{name}.py").read_text()
    before, call, _after = text.partition("    compile_once()\n")
    assert (bool(call), before.count("from ..module_utils")) == (True, 1)
