# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_probe. Ansible would print a machine that does not answer as an error, also where it is expected."""

from __future__ import annotations

import shlex

from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ...plugin_utils.common.action import Action, Result, Spec

ARGUMENTS: Spec = {"config": {"type": "str", "required": True}, "directory": {"type": "str", "required": True}}
RUNS = "node-runs"


class ActionModule(Action):
    """Asks whether a machine answers, has the configuration of a node, and runs that node."""

    def act(self) -> Result:
        _valid, params = self.validate_argument_spec(ARGUMENTS)
        result = {"changed": False, "silent": "", "has_node": False, "runs": False}
        try:
            return {**result, **self._find_node(params["config"], params["directory"])}
        except AnsibleConnectionFailure as error:
            self.forget_temporary_directory()  # Ansible would log in again to remove it
            return {**result, "silent": " ".join(error.message.split()) or "no answer"}
        except AnsibleError:  # it answers, and nothing more is known, as without the password for sudo
            return {**result, "has_node": True}

    def _find_node(self, config: str, directory: str) -> Result:
        if self.is_on_windows:
            found = self.run_step("es_config", {"path": config, "state": "absent"}, check=True)
            return {"has_node": bool(found.get("changed") or found.get("failed"))}
        answer = self.run_command(build_question(config, directory))
        return {"has_node": answer["rc"] != 1, "runs": RUNS in answer["stdout"].split()}


def build_question(config: str, directory: str) -> str:
    """Build a command that prints RUNS if a process has this --config, and exits with 1 if there is no such file."""
    config, directory = shlex.quote(config), shlex.quote(directory)
    arguments = "cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\\0' '\\n'"
    runs = f"{arguments} | grep -axF -A 1 -e --config | grep -qxF -e {config} && echo {RUNS}"
    return f"{runs}; test -e {config} || test -d {directory} -a ! -x {directory}"
