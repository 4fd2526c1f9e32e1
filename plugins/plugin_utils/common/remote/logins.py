# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible's connection to any machine of the inventory, made as for the running task on that machine."""

from __future__ import annotations

import contextlib
import typing as t

from ansible import constants
from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.loader import become_loader

from .. import ansible_internals
from ..vaulted import decrypt
from . import keepalive

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

_Action = t.TypeVar("_Action", bound=ansible_internals.Base)
_KEYWORDS = ("connection", "port", "remote_user")
_BECOME_KEYWORDS = ("become_user", "become_flags", "become_exe")


def read_all_hosts(hostvars: HostVars) -> t.Iterator[tuple[str, t.Mapping[str, t.Any]]]:
    """Yield each host of the inventory with its variables, or with none if they cannot be read.

    A shared inventory can have groups of other teams, whose vault passwords this run lacks.
    """
    for host in hostvars:
        try:
            variables = hostvars[host]
        except AnsibleError:
            variables = {}
        yield str(host), variables


class Login:
    """The login to ``host``, from its variables and from the keywords and variables of the running task."""

    def __init__(self, host: str, hostvars: HostVars) -> None:
        self.host = host
        self._scope = ansible_internals.Scope(host, hostvars)

    def variable(self, name: str) -> t.Any:
        """Return the value of a variable for this host; None if it has none."""
        return decrypt(self._scope.variable(name))

    @property
    def plugin(self) -> str:
        name = str(self.variable("ansible_connection") or self._scope.keyword("connection") or "ssh")
        return "ssh" if name == "smart" else name

    @property
    def address(self) -> str:
        """The name or address to which Ansible connects. Of its two variables the older one wins."""
        return str(self.variable("ansible_ssh_host") or self.variable("ansible_host") or self.host)

    @property
    def is_posix(self) -> bool:
        is_windows = self.variable("ansible_shell_type") in ("powershell", "cmd")
        return not is_windows and self.plugin.rpartition(".")[2] not in ("winrm", "psrp")

    @property
    def is_remote_posix(self) -> bool:
        """True if the host is another computer than the controller, and can run Python."""
        return self.is_posix and self.plugin.rpartition(".")[2] != "local"

    @property
    def python(self) -> str:
        """The command of the host's Python; empty if Ansible would search for one."""
        return choose_python(self.variable("ansible_python_interpreter"))

    def connection(self) -> t.Any:
        """Create a connection plugin with its options, without become; raise LookupError if there is no such plugin."""
        context = self._scope.context
        keywords = {name: self._scope.keyword(name) for name in _KEYWORDS}
        context.remote_addr, context.become = self.address, False
        context.port = self.variable("ansible_port") or keywords["port"]
        context.remote_user = self.variable("ansible_user") or keywords["remote_user"]
        context.connection = self.plugin
        context.shell = self.variable("ansible_shell_type")
        context.executable = self.variable("ansible_shell_executable") or context.executable
        connection = self._scope.load_connection(self.plugin)
        if connection is None:
            raise LookupError(f"there is no connection plugin {self.plugin}")
        keywords |= {"timeout": context.timeout, "password": context.password}
        # A second attempt would send a change twice.
        self._set_options("connection", connection, keywords, ansible_ssh_retries=0)
        keepalive.enable(connection)
        return connection

    def become(self) -> t.Any:
        """Create the become plugin that the task would have on this host; None if it would have none."""
        wanted = self.variable("ansible_become")
        if not boolean((self._scope.keyword("become") if wanted is None else wanted) or False):
            return None
        method = self.variable("ansible_become_method") or self._scope.keyword("become_method")
        plugin = become_loader.get(method)
        if plugin is None:
            raise LookupError(f"there is no become plugin {method}")
        keywords = {name: self._scope.keyword(name) or None for name in _BECOME_KEYWORDS}  # empty if not set
        self._set_options("become", plugin, {**keywords, "become_pass": self._scope.context.become_pass or None})
        return plugin

    @contextlib.contextmanager
    def visit(self, action: _Action) -> t.Iterator[_Action]:
        """Yield a copy of an action that works on this host.

        With delegate_to, inventory_hostname stays the first host's, so an address made from it leads back there.
        """
        connection = self.connection()
        connection.set_become_plugin(self.become())
        self._set_options("shell", ansible_internals.find_shell(connection), {})
        visitor = action.copy_for(connection)
        try:
            yield visitor
        finally:
            with contextlib.suppress(AnsibleError):  # an unreachable host has raised its error already
                visitor.cleanup()
            connection.close()

    def _set_options(self, kind: str, plugin: t.Any, keywords: t.Mapping[str, t.Any], **fixed: object) -> None:
        variables = {name: self.variable(name) for name in ansible_internals.list_plugin_variables(kind, plugin)}
        if kind == "connection" and plugin.allow_extras:  # winrm and psrp pass on variables that they do not declare
            prefix = f"ansible_{self.plugin.rpartition('.')[2]}_"
            extras = [name for name in self._scope.list_names() if name.startswith(prefix) and name not in variables]
            variables["_extras"] = _drop_unset({name: self.variable(name) for name in extras})
        plugin.set_options(task_keys=_drop_unset(keywords), var_options=_drop_unset({**variables, **fixed}))


@contextlib.contextmanager
def visit_host(action: t.Any, host: str) -> t.Iterator[t.Any]:
    """Yield a copy of an action that can run modules on any host of the inventory, also one outside --limit."""
    hostvars = action.variables["hostvars"]
    login = Login(host, hostvars)
    with login.visit(action) as visitor:
        known = {"inventory_hostname": host, "ansible_python_interpreter": login.python or "auto_silent"}
        visitor.variables = {**known, "hostvars": hostvars, "ansible_facts": {}}
        yield visitor


def choose_python(variable: object) -> str:
    """Return the Python for this value of ansible_python_interpreter; empty if Ansible would search for one."""
    given = {"ansible_python_interpreter": variable} if variable else {}
    python = str(constants.config.get_config_value("INTERPRETER_PYTHON", variables=given))
    return "" if python.startswith("auto") else python


def _drop_unset(values: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    return {name: value for name, value in values.items() if value is not None}
