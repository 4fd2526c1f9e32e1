# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_probe. Ansible would print a machine that does not answer as an error, also where it is expected."""

from __future__ import annotations

import shlex

from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import Action, Result, Spec

ARGUMENTS: Spec = {"config": {"type": "str", "required": True}, "directory": {"type": "str", "required": True}}


class ActionModule(Action):
    """Asks whether a machine answers, and has the configuration of a node."""

    def act(self) -> Result:
        _valid, params = self.validate_argument_spec(ARGUMENTS)
        try:
            has_node = self._may_have_file(params["config"], params["directory"])
        except AnsibleConnectionFailure as error:
            self.forget_temporary_directory()  # Ansible would log in again to remove it
            return {"changed": False, "silent": " ".join(error.message.split()) or "no answer", "has_node": False}
        except AnsibleError:  # it answers, and nothing more is known, as without the password for sudo
            has_node = True
        return {"changed": False, "silent": "", "has_node": has_node}

    def _may_have_file(self, path: str, directory: str) -> bool:
        if self.is_on_windows:
            found = self.run_step("es_config", {"path": path, "state": "absent"}, check=True)
            return bool(found.get("changed") or found.get("failed"))
        is_closed = f"test -d {shlex.quote(directory)} -a ! -x {shlex.quote(directory)}"
        return bool(self.run_command(f"test -e {shlex.quote(path)} || {is_closed}")["rc"] != 1)
