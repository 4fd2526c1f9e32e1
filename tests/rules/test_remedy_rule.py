# SPDX-License-Identifier: GPL-3.0-or-later
"""A message names a command as a ``Remedy``, with its variables, and never in prose."""

from __future__ import annotations

import ast
import re
import typing as t
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).parents[2]
PLAYBOOKS = {path.stem for path in (ROOT / "playbooks").glob("*.yml")}
_NAME = rf"(?:{'|'.join(PLAYBOOKS)})\b"
PROSE = re.compile(
    rf"(?i:playbooks?|run) eventstore\.cluster\.{_NAME}"
    rf"|\b(?i:run|with|use) (?:the )?playbooks? {_NAME}"
    r"|(?<![\w-])-e [\w{}]+="
    r"|\b(?i:run) (?:sudo )?(?:systemctl|chown|chmod|journalctl|sc\.exe) "
    r"|again,? without --limit"
)
# File -> why it may name a command in prose.
EXEMPT = {
    "plugins/module_utils/cluster/gossip/advice_generated.py": "the general text of alerts knows no inventory",
    "plugins/module_utils/service/starting/boot.py": "it is in each unit, and another text would restart all nodes",
}
# It is replaced by a remedy wherever the name of the machine is known.
GENERAL = "To start a host without its data"
_DOCUMENTATION = ("DOCUMENTATION", "EXAMPLES", "RETURN")


def list_python_texts(source: str) -> t.Iterator[str]:
    """Yield the strings of a file that are no documentation, with ``{}`` for each value in them."""
    tree = ast.parse(source)
    skipped: set[ast.AST] = set()
    for node in ast.walk(tree):
        is_documentation = isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") in _DOCUMENTATION
        if isinstance(node, (ast.Expr, ast.Assign)) and (is_documentation or isinstance(node, ast.Expr)):
            skipped.add(node.value)
        elif isinstance(node, ast.JoinedStr):
            skipped.update(node.values)
            yield "".join(str(part.value) if isinstance(part, ast.Constant) else "{}" for part in node.values)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in skipped:
            yield node.value


def list_values(data: object) -> t.Iterator[t.Any]:
    yield data
    for value in data.values() if isinstance(data, dict) else data if isinstance(data, list) else ():
        yield from list_values(value)


def read_task_values() -> t.Iterator[tuple[str, t.Any]]:
    for path in [*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/tasks/*.yml")]:
        for value in list_values(yaml.load(path.read_text(), yaml.CSafeLoader)):
            yield str(path.relative_to(ROOT)), value


def is_prose(text: str) -> bool:
    return not text.startswith(GENERAL) and bool(PROSE.search(re.sub(r"`[^`]+`", "", text)))


def list_sources() -> t.Iterator[tuple[str, str]]:
    for path in [*ROOT.glob("plugins/**/*.py"), *ROOT.glob("es_manager/*.py")]:
        yield str(path.relative_to(ROOT)), path.read_text()


@pytest.mark.parametrize(
    "text",
    ["Run playbook eventstore.cluster.site", "and run the playbook start", "add -e {}=x", "Run systemctl disable x"],
)
def test_the_rule_sees_prose(text: str) -> None:
    assert list(filter(is_prose, list_python_texts(f'"""{text}"""\nProblem("code", "text", "{text}")'))) == [text]


def test_no_message_of_python_names_a_command_in_prose() -> None:
    found = []
    for name, source in list_sources():
        if name not in EXEMPT and re.search(r"[Pp]laybook|-e |[Rr]un |--limit", source):
            found += [f"{name}: {text}" for text in list_python_texts(source) if is_prose(text)]
    assert found == []


def test_no_task_names_a_command_in_prose() -> None:
    texts = [(name, text) for name, text in read_task_values() if isinstance(text, str)]
    sentences = [(name, text) for name, text in texts if not text.startswith("ansible-playbook ")]  # a whole command
    assert [f"{name}: {text}" for name, text in sentences if is_prose(text)] == []


def test_no_task_fails_with_the_text_of_problems_alone() -> None:
    """A step that refuses returns their codes and remedies too."""
    tasks = ((name, task) for name, task in read_task_values() if isinstance(task, dict))
    assert [name for name, task in tasks if "es_problems" in str(task.get("ansible.builtin.fail"))] == []


def test_each_remedy_names_a_playbook_that_exists() -> None:
    named = {value["playbook"] for _name, task in read_task_values() for value in _list_commands(task)}
    for _name, source in list_sources():
        named.update(re.findall(r"""\bPlaybook\(\s*["'](\w+)["']""", source))
    assert {"site", "backups"} <= named <= PLAYBOOKS


def _list_commands(value: object) -> list[t.Any]:
    commands = value.get("commands", ()) if isinstance(value, dict) and "purpose" in value else ()
    return [command for command in commands if "playbook" in command]
