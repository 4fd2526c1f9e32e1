# SPDX-License-Identifier: GPL-3.0-or-later
"""The installed ansible-core accepts a module that an earlier run has packed."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).parents[2]


def test_a_second_run_packs_nothing_and_a_changed_library_is_used(tmp_path: Path) -> None:
    collection, config = tmp_path / "ansible_collections/eventstore/cluster", tmp_path / "node.yaml"
    for name in ("meta", "plugins", "roles"):
        shutil.copytree(ROOT / name, collection / name, ignore=shutil.ignore_patterns("packed-*"))
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    environment.update(ANSIBLE_COLLECTIONS_PATH=str(tmp_path), ANSIBLE_DEBUG="1")
    command = [sys.executable, "-m", "ansible", "adhoc", "localhost", "-m", "eventstore.cluster.es_config"]
    command += ["-a", f"path={config} state=absent"]

    def packs() -> bool:
        config.write_text("ClusterSize: 3\n")
        done = subprocess.run(command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True)
        assert (done.returncode, config.exists()) == (0, False), done.stdout + done.stderr
        return "ANSIBALLZ: Creating module" in done.stdout + done.stderr

    assert (packs(), packs()) == (True, False)
    with (collection / "plugins/module_utils/config/files/task.py").open("a") as library:
        library.write(f"if '.zip' in __file__: open('{tmp_path}/upgraded', 'w').close()\n")
    assert packs()
    assert (tmp_path / "upgraded").exists()
