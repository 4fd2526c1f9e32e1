# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps run modules through types that agree with the modules' documentation."""

from __future__ import annotations

import importlib
import typing as t
from pathlib import Path
from unittest.mock import Mock

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.service.result_types import AnyResult
from ansible_collections.eventstore.cluster.plugins.plugin_utils import steps
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import modules
from tests.support.plugin_files import import_plugin

MODULES = {each.name: each for each in vars(modules).values() if isinstance(each, modules.Module)}
BUILTIN = "ansible.builtin."
# Users can neither give nor read these.
INTERNAL = {
    "es_gossip_facts": {"await_logs", "excused"},
    "es_service": {"handed_over", "is_alone", "is_outside"},
}


def read_fragment(name: str) -> str:
    if name.startswith("eventstore.cluster."):
        file, _dot, part = name.removeprefix("eventstore.cluster.").partition(".")
        plugin = import_plugin("doc_fragments", file)
    else:
        file, _dot, part = name.removeprefix(BUILTIN).partition(".")
        plugin = importlib.import_module(f"ansible.plugins.doc_fragments.{file}")
    return getattr(plugin.ModuleDocFragment, part.upper() or "DOCUMENTATION")


def list_documented(name: str) -> tuple[set[str], set[str]]:
    """Return the names of a module's options, and those of its results."""
    if name.startswith(BUILTIN):
        module = importlib.import_module(f"ansible.modules.{name.removeprefix(BUILTIN)}")
    else:
        module = import_plugin("modules", name)
    page = yaml.safe_load(module.DOCUMENTATION)
    fragments = page.get("extends_documentation_fragment", [])
    pages = [
        page,
        *(yaml.safe_load(read_fragment(each)) for each in ([fragments] if isinstance(fragments, str) else fragments)),
    ]
    options = {option for each in pages for option in each.get("options") or ()}
    return options, set(yaml.safe_load(getattr(module, "RETURN", "")) or ())


@pytest.mark.parametrize("name", MODULES)
def test_the_types_have_only_documented_keys(name: str) -> None:
    options, result = t.get_args(MODULES[name].__orig_class__)
    documented_options, documented_results = list_documented(name)
    others = {*options.__annotations__} - documented_options
    others |= {*result.__annotations__} - documented_results - {*AnyResult.__annotations__}
    # The module package passes its other options on to apt or dnf.
    assert others == ({"update_cache"} if name == f"{BUILTIN}package" else INTERNAL.get(name, set()))


def test_no_step_runs_a_module_without_its_types() -> None:
    assert [
        path.name for path in Path(steps.__file__).parent.glob("*.py") if "task.run_step(" in path.read_text()
    ] == []


def test_an_option_of_none_keeps_its_default() -> None:
    action = Mock()
    modules.BACKUP({"keep": None, "local": False, "path": ""}).run(action, check=True)
    action.run_step.assert_called_once_with("es_backup", {"local": False, "path": ""}, check=True)


@pytest.mark.parametrize("key", ["failed", "unreachable"])
def test_a_module_that_has_not_succeeded_is_an_error(key: str) -> None:
    assert modules.require_success({key: False}) == {key: False}
    with pytest.raises(ModuleFailed, match="why"):
        modules.require_success({key: True, "msg": "why"})
