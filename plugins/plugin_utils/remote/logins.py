# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Ansible's connection to any machine of the inventory, made as for a task on that machine, without become."""

from __future__ import annotations

import multiprocessing
import os
import typing as t

from ansible import constants
from ansible.playbook.play_context import PlayContext
from ansible.plugins.loader import connection_loader
from ansible.template import Templar

from ansible_collections.eventstore.cluster.plugins.plugin_utils.vaulted import decrypt

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

_KEYWORDS = ("connection", "port", "remote_user")


class Login:
    """The login to ``host``, from its variables and from the keywords and variables of the running task."""

    def __init__(self, host: str, hostvars: HostVars) -> None:
        self.host = host
        self._variables = hostvars[host]
        # The worker has the play's own context, with the password of --ask-pass. That of an action has the port, the
        # user and the password of another host in it, and a filter has none.
        worker = multiprocessing.current_process()
        self._context = getattr(worker, "_play_context", None) or PlayContext()
        self._task = getattr(worker, "_task", None)
        self._loader = getattr(worker, "_loader", None)
        play = self._task.get_play() if self._task else None
        self._of_play = {**play.get_vars(), **self._task.get_vars()} if self._task and play else {}
        self._extra = getattr(getattr(worker, "_variable_manager", None), "extra_vars", {})

    def variable(self, name: str) -> t.Any:
        """Return the value of a variable for this host; None if it has none."""
        if name in self._of_play and name not in self._extra:
            return self._resolve(self._of_play[name])
        return decrypt(self._variables[name]) if name in self._variables else None

    def _resolve(self, value: t.Any) -> t.Any:
        if not (isinstance(value, str) and "{" in value):
            return decrypt(value)
        own = getattr(self._variables, "_vars", self._variables)  # before their templates, of which any could fail
        return decrypt(Templar(self._loader, {**own, **self._of_play, **self._extra}).template(value))

    def _read_keyword(self, name: str) -> t.Any:
        value = self._read_written_connection() if name == "connection" else getattr(self._task, name, None)
        return self._resolve(value or getattr(self._context, name))

    def _read_written_connection(self) -> t.Any:
        """Return the keyword as the play has it: ansible-core 2.22 replaces it with the plugin of the task's host."""
        task_or_block = self._task
        while task_or_block is not None:
            written = getattr(task_or_block, "_ds", None)
            if isinstance(written, dict) and written.get("connection"):
                return written["connection"]
            task_or_block = task_or_block._parent
        return getattr(self._task.get_play(), "connection", None) if self._task else None

    @property
    def plugin(self) -> str:
        name = str(self.variable("ansible_connection") or self._read_keyword("connection") or "ssh")
        return "ssh" if name == "smart" else name

    @property
    def address(self) -> str:
        """The name or address to which Ansible connects."""
        return str(self.variable("ansible_host") or self.host)

    @property
    def is_remote_posix(self) -> bool:
        """True if the host is another computer than the controller, and can run Python."""
        is_windows = self.variable("ansible_shell_type") in ("powershell", "cmd")
        return not is_windows and self.plugin.rpartition(".")[2] not in ("local", "winrm", "psrp")

    @property
    def python(self) -> str:
        """The command of the host's Python; empty if Ansible would search for one."""
        name = "ansible_python_interpreter"
        given = {name: self.variable(name)} if self.variable(name) else {}
        python = str(constants.config.get_config_value("INTERPRETER_PYTHON", variables=given))
        return "" if python.startswith("auto") else python

    def connection(self) -> t.Any:
        """Create a connection plugin with its options; raise LookupError if there is no such plugin."""
        context = self._context.copy()
        context.remote_addr, context.become = self.address, False
        context.port = self.variable("ansible_port") or self._read_keyword("port")
        context.remote_user = self.variable("ansible_user") or self._read_keyword("remote_user")
        context.connection = self.plugin
        connection = connection_loader.get(
            self.plugin, context, None, task_uuid=getattr(self._task, "_uuid", ""), ansible_playbook_pid=os.getppid()
        )
        if connection is None:
            raise LookupError(f"there is no connection plugin {self.plugin}")
        names = constants.config.get_plugin_vars("connection", connection._load_name)
        options = {name: self.variable(name) for name in names}
        options["ansible_ssh_retries"] = 0  # a second attempt would send a change twice
        keywords = {**{name: self._read_keyword(name) for name in _KEYWORDS}, "timeout": context.timeout}
        keywords["password"] = context.password
        connection.set_options(task_keys=_drop_unset(keywords), var_options=_drop_unset(options))
        return connection


def _drop_unset(values: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    return {name: value for name, value in values.items() if value is not None}


__all__ = ["HostVars", "Login"]
