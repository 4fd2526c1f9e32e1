# SPDX-License-Identifier: GPL-3.0-or-later
"""Appends the names of the playbooks that a test runs to the file in PLAYED_PLAYBOOKS, for ``make test-slow``."""

from __future__ import annotations

import os
import re
import typing as t
from pathlib import Path

from ansible.plugins.callback import CallbackBase

ROOT = Path(__file__).resolve().parents[3]


def record_playbooks(text: str) -> None:
    """Record each playbook that a command or a path names, and those that it imports.

    A test that runs Ansible without the tests' callback plugins must call this itself.
    """
    record = os.environ.get("PLAYED_PLAYBOOKS")
    if not record:
        return
    for full_name, stem in re.findall(r"eventstore\.cluster\.(\w+)|(\w+)\.yml", text):
        playbook = ROOT / f"playbooks/{full_name or stem}.yml"
        if playbook.exists():
            with open(record, "a", encoding="utf-8") as file:
                file.write(f"{playbook.stem}\n")
            for imported in re.findall(r"import_playbook: (\S+)", playbook.read_text(encoding="utf-8")):
                record_playbooks(imported)


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "played"

    def v2_playbook_on_start(self, playbook: t.Any) -> None:
        for path in {playbook._file_name, *(play.get_path() for play in playbook.get_plays())}:
            if Path(path).parent.name == "playbooks":
                record_playbooks(Path(path).name)
