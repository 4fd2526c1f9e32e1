# SPDX-License-Identifier: GPL-3.0-or-later
"""Stands for the actions win_updates and win_reboot of ansible.windows, whose modules the stand-in cannot run.

``install`` makes a collection of this file. It works on the folder of a machine, below the variable
``stand_in_folder``. updates.json: {"pending": [title], "reboots": how many there were}.
"""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

from ansible.plugins.action import ActionBase

KEY = r"SOFTWARE\Microsoft\Windows\CurrentVersion\WindowsUpdate\Auto Update\RebootRequired".lower()


def install(collections: Path) -> None:
    actions = collections / "ansible_collections/ansible/windows/plugins/action"
    actions.mkdir(parents=True)
    for name in ("win_updates", "win_reboot"):
        (actions / f"{name}.py").write_text(Path(__file__).read_text("utf-8"))


class ActionModule(ActionBase):
    """Returns what ansible.windows 3.2 documents, and like it installs nothing while a reboot is pending."""

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        assert task_vars
        folder = Path(task_vars["stand_in_folder"], task_vars["inventory_hostname"])
        state, registry = (json.loads((folder / f"{name}.json").read_text()) for name in ("updates", "registry"))
        arguments, titles = self._task.args, state["pending"]
        if arguments != {"state": "searched"}:
            services = json.loads((folder / "services.json").read_text()).values()
            assert [(service["pid"], service["start"]) for service in services] == [(None, 4)]  # 4: disabled
        if self._task.action == "ansible.windows.win_reboot":
            assert list(arguments) == ["reboot_timeout"]
            state["reboots"] += 1
            registry.pop(KEY, None)
        elif arguments == {"state": "installed", "reboot": False}:
            if KEY in registry:
                return {"failed": True, "msg": "Failed to install all updates"}
            state["pending"], registry[KEY] = [], {}
        else:
            assert arguments == {"state": "searched"}
        (folder / "updates.json").write_text(json.dumps(state))
        (folder / "registry.json").write_text(json.dumps(registry))
        if self._task.action == "ansible.windows.win_reboot":
            return {"changed": True, "rebooted": True}
        return {"updates": {title: {"title": title} for title in titles}, "reboot_required": KEY in registry}
