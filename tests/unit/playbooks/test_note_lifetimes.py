# SPDX-License-Identifier: GPL-3.0-or-later
"""A note lasts for the playbook exactly if a later play reads it.

A note that ends too early is silently None, and one that lasts too long is stale. The unit tests of steps see neither,
because they have only one play. This test follows the names in the code from each task of the real playbooks.
"""

from __future__ import annotations

import ast
import functools
import re
import typing as t
from pathlib import Path

from tests.unit.playbooks.yaml_tasks import PLAYBOOKS, ROOT, Task, list_tasks

Name = tuple[Path, str]  # a file, and something that it defines at its top level
PLUGINS = ROOT / "plugins"
KEEPS, READS = "keeps", "reads"
_USES = {"keep": [KEEPS], "recall": [READS], "need": [READS]}
# Only playbook site needs these, and it has one play. The others go through the same code.
OF_SITE = {"repository.LINES", "site_look._PROTECTION"}
# A later play would keep these again if they had ended, but must go on with what the earlier one has found.
CONTINUED = {
    *("clone_steps._FIRST_PLAN", "run._STAGED_CLONE", "renewal._INSTALLED", "scavenge._HAS_POINT"),
    *("scavenge._IS_STOPPED", "repository._PROGRAMS", "server_archive._READ"),
    *("filter_signs._WAS_USED", "renewal._CHANGED", "rotate._OUTCOME", "summary._DEFERRED"),
    *("site_look._CERTIFICATE", "site_look._PROTECTION"),  # site takes over the inspection of playbook apply
}


class Source:
    """The definitions and the relative imports of one file."""

    def __init__(self, path: Path) -> None:
        self.path, tree = path, ast.parse(path.read_text(encoding="utf-8"))
        self.definitions: dict[str, ast.stmt] = {}
        self.imports: dict[str, tuple[Path, str]] = {}  # the name is empty for a whole file
        for statement in tree.body:
            targets = getattr(statement, "targets", [getattr(statement, "target", statement)])
            for target in targets:
                self.definitions[getattr(target, "name", getattr(target, "id", ""))] = statement
        for node in tree.body:
            if isinstance(node, ast.ImportFrom) and node.level:
                base = path.parents[node.level - 1].joinpath(*(node.module or "").split("."))
                for alias in node.names:
                    file = base / f"{alias.name}.py"
                    found = (file, "") if file.exists() else (base.with_suffix(".py"), alias.name)
                    self.imports[alias.asname or alias.name] = found

    def resolve(self, node: ast.AST) -> Name | None:
        if isinstance(node, ast.Name):
            return (self.path, node.id) if node.id in self.definitions else self.imports.get(node.id)
        if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name):
            file, name = self.imports.get(node.value.id, (None, ""))
            return (file, node.attr) if file and not name else None
        return None


read_source = functools.cache(Source)


def find_definition(name: Name) -> ast.stmt | None:
    """Of module_utils, only the code of the long jobs knows notes."""
    path, defined = name
    has_notes = "module_utils" not in path.parts or not {"migration", "steps"}.isdisjoint(path.parts)
    return read_source(path).definitions.get(defined) if defined and has_notes and path.exists() else None


@functools.cache
def read_lifetime(name: Name) -> bool | None:
    """Tell whether a note lasts for the playbook; None if the name is not that of a note."""
    value = getattr(find_definition(name), "value", None)
    if not (isinstance(value, ast.Call) and re.match(r"Notes?\b", ast.unparse(value.func))):
        return None
    return "lasts_for_playbook=True" in ast.unparse(value)


@functools.cache
def list_references(name: Name) -> list[tuple[Name, t.Sequence[str]]]:
    """List the names that a definition mentions, each with what it may do if that is a note."""
    definition = find_definition(name)
    nodes, uses = list(ast.walk(definition)) if definition else [], {}
    for call in nodes:
        if isinstance(call, ast.Call) and getattr(call.func, "attr", "") in _USES and call.args:
            uses.update(dict.fromkeys(ast.walk(call.args[0]), _USES[call.func.attr]))
    resolved = [(read_source(name[0]).resolve(node), node) for node in nodes]
    return [(found, uses.get(node, [KEEPS, READS])) for found, node in resolved if found]


def list_entries(task: Task) -> list[Name]:
    """List the steps that a task can run, or its action. A variable of the task may name the step."""
    if task.module != "es_step":
        return [(PLUGINS / f"action/{task.module}.py", "ActionModule")]
    run = task.args["run"]
    text = " ".join([run, *(str(value) for variable, value in task.vars.items() if variable in run.split())])
    return [(PLUGINS / f"plugin_utils/steps/{file}.py", step) for file, step in re.findall(r"(\w+)\.(\w+)", text)]


@functools.cache
def collect_uses(entries: frozenset[Name]) -> set[tuple[Name, str]]:
    seen, uses = set(entries), set()
    waiting = list(seen)
    while waiting:
        for name, kinds in list_references(waiting.pop()):
            if read_lifetime(name) is not None:
                uses.update((name, kind) for kind in kinds)
            elif name not in seen:
                seen.add(name)
                waiting.append(name)
    return uses


def list_needed(playbook: str) -> t.Iterator[Name]:
    """Yield each note that a play reads, and that only an earlier play can keep."""
    plays: dict[int, list[Name]] = {}
    for task in list_tasks(playbook):
        if "__apply_part" in task.vars:  # another playbook, which has its own notes
            continue
        if play := next((scope for scope in task.scopes if "hosts" in scope), None):
            plays.setdefault(id(play), []).extend(list_entries(task))
    kept: set[Name] = set()
    for uses in map(collect_uses, map(frozenset, plays.values())):
        yield from (note for note in kept if (note, READS) in uses and (note, KEEPS) not in uses)
        kept.update(note for note, kind in uses if kind == KEEPS)


def describe(notes: t.Iterable[Name]) -> set[str]:
    return {f"{path.stem}.{name}" for path, name in notes}


def test_a_note_lasts_for_the_playbook_only_if_a_later_play_needs_it() -> None:
    needed = describe(note for playbook in PLAYBOOKS for note in list_needed(playbook.stem))
    files = [path for path in PLUGINS.rglob("*.py") if "lasts_for_playbook=" in path.read_text(encoding="utf-8")]
    defined = [(path, name) for path in files for name in read_source(path).definitions]
    assert describe(filter(read_lifetime, defined)) == (needed - OF_SITE) | CONTINUED
