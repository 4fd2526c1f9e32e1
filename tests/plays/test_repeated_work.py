# SPDX-License-Identifier: GPL-3.0-or-later
"""A second run packs none of the collection's modules, and later tasks do not import a file of steps again."""

from __future__ import annotations

import base64
import io
import json
import re
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

from tests.support.ansible_runs import ROOT, expect_no_complaint, finish, start_ansible

GIVEN = "given-password-81f3"
STEPS = """
import multiprocessing
from ...module_utils.host import sample

with open("imports", "a") as log:
    print(multiprocessing.current_process().name, file=log)

def greet(task, *, password: str):
    task.say(task.call(sample.greet, password))

def rest(task):
    pass
"""
ON_HOST = "def greet(password: str) -> str:\n    return 'greeting {number}'\n"
TASKS = [
    {"eventstore.cluster.es_step": {"run": "sample.greet", "password": GIVEN}},
    {"eventstore.cluster.es_step": {"run": "sample.rest"}},
    {"eventstore.cluster.es_step": {"run": "sample.rest"}},
    {
        "eventstore.cluster.es_config": {
            "path": "{{ playbook_dir }}/node.conf",
            "kind": "database",
            "version": "24.10.13",
            "options": {"Insecure": True, "CertificatePassword": GIVEN},
        },
        "check_mode": True,
    },
]


def start(folder: Path) -> subprocess.Popen[str]:
    settings = {
        "ANSIBLE_HOME": folder / "home",
        "ANSIBLE_COLLECTIONS_PATH": folder,
        "ANSIBLE_CALLBACK_PLUGINS": None,
        "ANSIBLE_DEBUG": 1,
        "ANSIBLE_PYTHON_INTERPRETER": sys.executable,
    }
    return start_ansible("ansible-playbook", "-i", "here,", "-c", "local", "play.yml", cwd=folder, environment=settings)


def observe(run: subprocess.Popen[str]) -> tuple[int, set[str]]:
    """Return how many modules Ansible says that it has packed, and what the host has answered."""
    done = expect_no_complaint(finish(run))
    assert done.returncode == 0, done.stdout[-5000:] + done.stderr
    return done.stdout.count("ANSIBALLZ: Creating module"), set(re.findall(r"greeting \d", done.stdout))


def unpack(module: Path) -> bytes:
    """Return a kept module, and the files of the zip file in it."""
    encoded = max(re.findall(rb"UEsDB[A-Za-z0-9+/]+=*", module.read_bytes()), key=len)
    with zipfile.ZipFile(io.BytesIO(base64.b64decode(encoded))) as archive:
        return module.read_bytes() + b"".join(map(archive.read, archive.namelist()))


def test_work_is_done_again_only_after_an_edit(tmp_path: Path) -> None:
    collection = tmp_path / "ansible_collections/eventstore/cluster"
    for name in ("es_manager", "meta", "plugins", "roles"):
        shutil.copytree(ROOT / name, collection / name)
    (collection / "plugins/plugin_utils/steps/sample.py").write_text(f"from __future__ import annotations\n{STEPS}")
    on_host = collection / "plugins/module_utils/host/sample.py"
    on_host.write_text(ON_HOST.format(number=1))
    (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": TASKS}]))

    at_once = [start(tmp_path), start(tmp_path)]
    assert max(map(observe, at_once)) == (2, {"greeting 1"})
    kept = [unpack(module) for module in tmp_path.glob("home/eventstore-modules/*/*")]
    assert sorted(b"greeting 1" in content for content in kept) == [False, True]
    assert not any(GIVEN.encode() in content for content in kept)

    (tmp_path / "imports").unlink()
    assert observe(start(tmp_path)) == (0, {"greeting 1"})
    assert re.fullmatch(r"WorkerProcess-\d+\nMainProcess\n", (tmp_path / "imports").read_text())

    on_host.write_text(ON_HOST.format(number=2))
    assert observe(start(tmp_path)) == (2, {"greeting 2"})
