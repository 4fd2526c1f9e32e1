# SPDX-License-Identifier: GPL-3.0-or-later
"""The output uses the words of the manual: host, restart lock and corrupt. Codes and names keep the older ones."""

from __future__ import annotations

import ast
import re
import typing as t
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[2]
# A word of a sentence, and not a part of a code, a name or a path.
FORMER = re.compile(r"(?<![\w./-])(machines?|leases?|damage[ds]?)(?![\w(\[=]|[.-]\w)", re.IGNORECASE)
NAMES = re.compile(r"\b(?:[COV]|RV)\([^)]*\)|\{\{.*?\}\}", re.DOTALL)
KEYS = ("last machine",)
DOCUMENTS = ("DOCUMENTATION", "EXAMPLES", "RETURN")


def list_values(data: object) -> t.Iterator[str]:
    if isinstance(data, str):
        yield data
    elif isinstance(data, (list, dict)):
        for each in data.values() if isinstance(data, dict) else data:
            yield from list_values(each)


def list_texts(path: Path) -> t.Iterator[str]:
    """Yield the strings of a file, without comments, docstrings and the keys of YAML."""
    source = path.read_text(encoding="utf-8")
    if not FORMER.search(source):
        return
    if path.suffix == ".yml":
        yield from list_values(yaml.load(source, yaml.CSafeLoader))
        return
    for parent in ast.walk(ast.parse(source)):
        is_yaml = isinstance(parent, ast.Assign) and (
            path.parent.name == "doc_fragments" or ast.unparse(parent.targets[0]) in DOCUMENTS
        )
        for node in () if isinstance(parent, ast.Expr) else ast.iter_child_nodes(parent):
            if isinstance(node, ast.Constant) and isinstance(node.value, str):
                yield from list_values(list(yaml.load_all(node.value, yaml.CSafeLoader)) if is_yaml else node.value)


def find_former_words(path: Path) -> list[str]:
    return [
        text for text in list_texts(path) if " " in text and text not in KEYS and FORMER.search(NAMES.sub("", text))
    ]


def test_no_message_task_or_description_has_a_former_word() -> None:
    paths = [ROOT / "scripts/generate/problem_codes.yml"]
    for directory in ("plugins", "es_manager", "roles", "playbooks"):
        paths += [path for path in (ROOT / directory).rglob("*") if path.suffix in (".py", ".yml")]
    assert {str(path.relative_to(ROOT)): found for path in paths if (found := find_former_words(path))} == {}


@pytest.mark.parametrize(
    ("name", "source", "found"),
    [
        ("a.py", '"""A machine."""\nfail(f"{machine} is damaged", "data-damaged", "set break_lease")', [" is damaged"]),
        ("a.py", 'RETURN = "machine: {description: A C(machine) or a lease.}"', ["A C(machine) or a lease."]),
        ("a.yml", "- name: Stop the machine  # a machine\n  tasks_from: machines", ["Stop the machine"]),
    ],
)
def test_sentences_count_and_names_do_not(tmp_path: Path, name: str, source: str, found: list[str]) -> None:
    (tmp_path / name).write_text(source, encoding="utf-8")
    assert find_former_words(tmp_path / name) == found
