# SPDX-License-Identifier: GPL-3.0-or-later
"""What a module prints, which sudo can record, has none of the secrets among its arguments."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.config.cluster_secrets import FILE, Secrets
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy import secrets_file
from ansible_collections.eventstore.cluster.plugins.module_utils.host import call_module, calls


def write(folder: Path, password: str) -> str:
    """Write the generated secrets in a process of its own, and return all its output."""
    given = (secrets_file.Target(str(folder / FILE)), Secrets("admin", password).format(), secrets_file.Outdated([], 0))
    arguments = folder / "arguments.json"
    call = calls.pack(secrets_file.write, given, {"check": False})
    arguments.write_text(json.dumps({"ANSIBLE_MODULE_ARGS": {"call": call}}))
    imports = f"import {secrets_file.__name__}; from {call_module.__name__} import main"
    program = f"import sys; sys.path = {sys.path!r}; {imports}; main()"
    done = subprocess.run([sys.executable, "-c", program, str(arguments)], capture_output=True, text=True, check=False)
    return done.stdout + done.stderr


def test_neither_a_write_nor_its_refusal_prints_the_secrets(tmp_path: Path) -> None:
    written, refused = write(tmp_path, "hunter2-first"), write(tmp_path, "hunter2-second")
    assert (json.loads(written)["answer"], json.loads(refused)["failed"]) == ("true", True)
    assert "hunter2" not in written + refused
