# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests start ansible-playbook through tests/support/ansible_runs.py, or they lose its settings and caches."""

from __future__ import annotations

import ast
import re

import pytest

from tests.support.ansible_runs import ROOT

STARTERS = re.compile(r"subprocess\.(run|Popen|call|check_call|check_output)")
PROGRAM = re.compile(r"(.*/)?ansible-playbook|ansible\.cli\.playbook")
EXCEPTIONS = {
    "tests/bench/": "they measure Ansible as users run it, without the caches",
    "tests/faults/soak/runs.py": "it pauses each run with a callback of its own, and may play another checkout",
    "tests/plays/reader.py": "it types the manual's commands into a terminal, as another user",
    "tests/plays/test_readme.py": "it runs the README's commands as they are printed",
    "tests/unit/plugin_utils/common/test_runs.py": "its processes only look like playbooks",
}


def starts_playbook(source: str) -> bool:
    """Whether a function both names the program and starts a process."""
    for function in ast.walk(ast.parse(source)):
        if isinstance(function, ast.FunctionDef):
            nodes = list(ast.walk(function))
            words = [node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str)]
            is_named = any(map(PROGRAM.fullmatch, words)) or {"-m", "ansible", "playbook"} <= set(words)
            calls = [ast.unparse(node.func) for node in nodes if isinstance(node, ast.Call)]
            if is_named and any(map(STARTERS.fullmatch, calls)):
                return True
    return False


def test_no_test_starts_a_playbook_itself() -> None:
    found = []
    for path in ROOT.glob("tests/**/*.py"):
        name, source = path.relative_to(ROOT).as_posix(), path.read_text("utf-8")
        if "playbook" in source and STARTERS.search(source) and not name.startswith(tuple(EXCEPTIONS)):
            found += [name] if starts_playbook(source) else []
    assert found == [], "use run_playbook or start_ansible from tests/support/ansible_runs.py"


@pytest.mark.parametrize(
    ("body", "is_found"),
    [
        ("subprocess.run([BIN / 'ansible-playbook'])", True),
        ("command = [f'{BIN}/ansible-playbook']; subprocess.Popen(command)", True),
        ("subprocess.call([python, '-m', 'ansible', 'playbook'])", True),
        ("subprocess.check_output([python, '-m', 'ansible.cli.playbook'])", True),
        ("start_ansible('ansible-playbook', stderr=subprocess.STDOUT)", False),
        ("assert 'ansible-playbook site.yml' in subprocess.check_output(['cat', 'log'])", False),
    ],
)
def test_the_rule_knows_each_way_to_start_one(body: str, is_found: bool) -> None:
    assert starts_playbook(f"def play(): {body}") is is_found
