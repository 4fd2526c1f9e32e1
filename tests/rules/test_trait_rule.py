# SPDX-License-Identifier: GPL-3.0-or-later
"""Shared code asks the table of playbooks what a playbook or its hold does. It never compares their names."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import PLAYBOOKS

ROOT = Path(__file__).parents[2]
# An expression that has one of these words holds the name of a playbook, or of the operation of a hold.
SUBJECT = re.compile(r"playbook|operation|\bhold\b|_hold\b|name_work|name_begun|deployed_for", re.IGNORECASE)
# These look at a command that a message suggests, and not at the running playbook.
ABOUT_SUGGESTIONS = {"plugins/module_utils/service/advice.py", "plugins/plugin_utils/common/command_line.py"}


def has_name(node: ast.AST, constants: set[str]) -> bool:
    """Tell whether an expression is a playbook's name, a constant for one, or a collection with either."""
    if isinstance(node, (ast.Tuple, ast.List, ast.Set)):
        return any(has_name(element, constants) for element in node.elts)
    if isinstance(node, ast.Starred):
        return has_name(node.value, constants)
    if isinstance(node, ast.Constant):
        return node.value in PLAYBOOKS
    return isinstance(node, (ast.Name, ast.Attribute)) and ast.unparse(node).rpartition(".")[2] in constants


def list_constants(tree: ast.Module) -> set[str]:
    """Return the names in a file that stand for playbooks. Those such as MIGRATE may be imported."""
    constants = {name.upper() for name in PLAYBOOKS} | {"PLAYBOOK", "FULL_STOP"}
    for statement in tree.body:
        if isinstance(statement, ast.Assign) and has_name(statement.value, constants):
            constants.update(node.id for node in ast.walk(statement.targets[0]) if isinstance(node, ast.Name))
    return constants


def find_comparisons(source: str) -> list[str]:
    tree = ast.parse(source)
    constants, found = list_constants(tree), []
    for node in ast.walk(tree):
        if isinstance(node, ast.Compare):
            sides = [node.left, *node.comparators]
            others = [ast.unparse(side) for side in sides if not has_name(side, constants)]
            if len(others) < len(sides) and any(map(SUBJECT.search, others)):
                found.append(ast.unparse(node))
    return found


def test_no_python_compares_the_name_of_a_playbook() -> None:
    found = {}
    for path in (ROOT / "plugins").rglob("*.py"):
        name, source = path.relative_to(ROOT).as_posix(), path.read_text()
        if name not in ABOUT_SUGGESTIONS and SUBJECT.search(source) and (comparisons := find_comparisons(source)):
            found[name] = comparisons
    assert found == {}, "Give the playbook's row in table.py a field, and ask current_playbook.find_rules for it"


def test_no_yaml_compares_the_name_of_a_playbook() -> None:
    comparison = re.compile(r"(_playbook|services_hold)\b[^\n{}]*?(==|!=| in )\s*[\[(]?\s*['\"]\w")
    paths = [*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/*/*.yml")]
    assert [path.relative_to(ROOT).as_posix() for path in paths if comparison.search(path.read_text())] == []


@pytest.mark.parametrize(
    "source",
    [
        'playbook == "site"',
        '"patch" != current_playbook.name_work(variables)',
        'request.cluster.hold in ("restore", "repair")',
        '_LONG = ("patch", "move_data")\nrequest.playbook not in _LONG',
        "hold.operation == holds.MIGRATE",
    ],
)
def test_the_rule_finds_each_kind_of_comparison(source: str) -> None:
    assert len(find_comparisons(source)) == 1
