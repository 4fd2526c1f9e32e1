# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible's private names are used in two files, and the installed ansible-core has each of them."""

from __future__ import annotations

import ast
import functools
import importlib
import inspect
import re
from pathlib import Path
from unittest.mock import MagicMock

import pytest
from ansible.playbook.play_context import PlayContext
from ansible.plugins.loader import connection_loader

from ansible_collections.eventstore.cluster.plugins.module_utils.host.module import register_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Action
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote.logins import Login
from tests.support.plugin_files import import_plugin

PLUGINS = Path(__file__).parents[4] / "plugins"
FENCED = ("plugin_utils/common/ansible_internals.py", "module_utils/host/module.py")
ACTION, INVENTORY = "ansible.plugins.action:ActionBase", "ansible.plugins.inventory"
MODULE, SSH = "ansible.module_utils.basic:AnsibleModule", "ansible.plugins.connection.ssh:Connection"
# What Ansible's guide for the authors of plugins and modules uses, so that any file may.
DOCUMENTED = {
    ACTION: "_task _templar _find_needle _supports_async _supports_check_mode _requires_connection",
    MODULE: "_diff",
    f"{INVENTORY}:BaseInventoryPlugin": "_read_config_data _sanitize_group_name",
    f"{INVENTORY}:Cacheable": "_cache",
    f"{INVENTORY}:Constructable": "_set_composite_vars _add_host_to_composed_groups _add_host_to_keyed_groups",
}
PRIVATE = {
    ACTION: "_connection _play_context _loader _shared_loader_obj _execute_module _low_level_execute_command "
    "_transfer_file _transfer_data _make_tmp_path _fixup_perms2 _cleanup_remote_tmp",
    MODULE: "_log_invocation _return_formatted _verbosity _remote_tmp _tmpdir",
    SSH: "_build_command _play_context _shell",
    "ansible.plugins.loader:PluginLoader": "_load_name",
    "ansible.executor.process.worker:WorkerProcess": "_play_context _task",
    "ansible.parsing.dataloader:DataLoader": "_get_file_contents",
    "ansible.playbook.task:Task": "_parent _role _uuid",
    "ansible.playbook.role:Role": "_role_path",
    "ansible.vars.hostvars:HostVars": "_inventory _loader _variable_manager",
    "ansible.vars.manager:VariableManager": "_vars_cache _nonpersistent_fact_cache",
}
FROM_2_19 = {"ansible.executor.module_common:": "_apply_action_arg_defaults"}
FROM_2_22 = {MODULE: "_new_secrets"}
BEFORE_2_19 = {
    "ansible.playbook.play:Play": "_action_groups",
    "ansible.parsing.yaml.objects:AnsibleVaultEncryptedUnicode": "__ENCRYPTED__",
    "ansible.utils.unsafe_proxy:AnsibleUnsafe": "__UNSAFE__",
}
OF_PYTHON = {"_asdict", "_replace", "_fields", "_make", "_field_defaults", "_current_frames", "_exit"}


def list_names(*tables: dict[str, str]) -> set[str]:
    return {name for table in tables for names in table.values() for name in names.split()}


@functools.cache
def read_names(path: Path) -> tuple[set[str], set[str]]:
    """The private names that a file uses as attributes, and those that it defines."""
    used, defined = set(), set()
    for node in ast.walk(ast.parse(path.read_text("utf-8"))):
        if isinstance(node, ast.Attribute):
            (defined if isinstance(node.ctx, ast.Store) else used).add(node.attr)
        elif isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            defined.add(node.name)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            defined.add(node.id)
        elif isinstance(node, ast.Call) and getattr(node.func, "id", "") in ("getattr", "hasattr"):
            used.add(str(getattr(node.args[1], "value", "")))
        elif isinstance(node, ast.Subscript) and ast.unparse(node.value).startswith("vars("):
            used.add(str(getattr(node.slice, "value", "")))
    return {name for name in used if re.fullmatch(r"_[A-Za-z]\w*|__[A-Z]+__", name)}, defined


@pytest.mark.parametrize(
    ("owner", "names"),
    [
        *DOCUMENTED.items(),
        *PRIVATE.items(),
        *(FROM_2_19 if ansible_internals.HAS_TAGS else BEFORE_2_19).items(),
        *(FROM_2_22 if register_secrets else {}).items(),
    ],
)
def test_ansible_has_each_name(owner: str, names: str) -> None:
    module, _colon, name = owner.partition(":")
    found = importlib.import_module(module)
    found = getattr(found, name) if name else found
    kinds = [kind for kind in getattr(found, "__mro__", ()) if kind.__module__.startswith("ansible")]
    source = "".join(map(inspect.getsource, kinds))  # for what only an instance has
    missing = [
        name
        for name in names.split()
        if not hasattr(found, name) and not re.search(rf"(\.{name}\b|setattr\(\w+, '{name}')", source)
    ]
    assert missing == []


def test_ansible_has_the_undocumented_names_without_an_underscore() -> None:
    assert hasattr(
        type(importlib.import_module("ansible.utils.collection_loader").AnsibleCollectionConfig), "collection_finder"
    )
    if ansible_internals.HAS_TAGS:
        assert hasattr(importlib.import_module("ansible.errors").AnsibleActionFail, "omit_exception_key")


def test_only_two_files_use_them_and_no_name_is_unlisted() -> None:
    files = {path.relative_to(PLUGINS).as_posix(): read_names(path) for path in PLUGINS.rglob("*.py")}
    private = list_names(PRIVATE, FROM_2_19, FROM_2_22, BEFORE_2_19)
    ours = {name for _used, defined in files.values() for name in defined} - private
    found = {}
    for file, (used, defined) in files.items():
        foreign = used - ours - OF_PYTHON - list_names(DOCUMENTED) - (private if file in FENCED else defined)
        if foreign:
            found[file] = sorted(foreign)
    assert found == {}


def test_the_connection_does_not_log_the_output_of_a_quiet_command() -> None:
    contexts = PlayContext(), PlayContext()
    action = Action(MagicMock(), MagicMock(_play_context=contexts[0]), contexts[1], *[MagicMock()] * 3)
    action._low_level_execute_command = lambda _command, **_how: [context.no_log for context in contexts]
    assert action.run_command("cat chunk", quiet=True) == [True, True]
    assert not any(action.run_command("true"))


@pytest.mark.parametrize("plugin", ["ssh", "mitogen_ssh"])
def test_a_login_has_the_ssh_of_ansible_also_under_mitogen(plugin: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """The loader is wrapped as Mitogen's strategy does it. The real one: integration/hosts/ssh_alone.py."""
    load = connection_loader.get_with_context

    def load_redirected(name: str, *given: object, **named: object) -> object:
        return load("local" if name in ("ssh", "mitogen_ssh") else name, *given, **named)

    monkeypatch.setattr(connection_loader, "get_with_context", load_redirected)
    connection = Login("es1", {"es1": {"ansible_connection": plugin, "ansible_port": 2201}}).connection()
    assert ansible_internals.is_openssh(connection)
    assert connection.get_option("port") == 2201


@pytest.mark.parametrize(("shell", "family"), [(None, "sh"), ("powershell", "powershell"), ("cmd", "cmd")])
def test_a_login_over_ssh_has_the_shell_of_its_host(shell: str | None, family: str) -> None:
    variables = {"ansible_connection": "ssh", "ansible_shell_type": shell, "ansible_shell_executable": "/bin/bash"}
    connection = Login("es1", {"es1": variables}).connection()
    assert family == ansible_internals.find_shell(connection).SHELL_FAMILY
    assert ansible_internals.find_shell(connection).executable == "/bin/bash"


def test_every_action_can_be_copied_for_another_host() -> None:
    """The copy gets only the arguments that Ansible passes, so a subclass needs defaults for its own."""
    for path in sorted(Path(ansible_internals.__file__).parents[2].glob("action/**/es_*.py")):
        for _name, kind in inspect.getmembers(import_plugin("action", path.stem), inspect.isclass):
            if issubclass(kind, Action):
                given = dict.fromkeys(("task", "connection", "play_context", "loader", "templar", "shared_loader_obj"))
                inspect.signature(kind).bind(**given)
