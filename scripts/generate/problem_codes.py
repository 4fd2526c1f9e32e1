# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the page of problem codes, and the set of codes that are only warnings, from problem_codes.yml.

With --check, compare both files with the table instead. ``problems`` finds the codes that the source reports, and
tests/rules/test_problem_codes.py compares them with the table.
"""

from __future__ import annotations

import argparse
import ast
import re
import sys
import textwrap
import typing as t
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
TABLE = ROOT / "scripts/generate/problem_codes.yml"
PAGE = ROOT / "docs/docsite/rst/problems.rst"
# Ansible sends each imported file with a module, and no data file: so the code gets the codes alone, as Python.
ADVICE_MODULE = ROOT / "plugins/module_utils/cluster/gossip/advice_generated.py"

LINK = re.compile(r"\[([a-z-]+)\]")
# A run prints these before it acts, so the reader has just seen the message. The page need not repeat its remedy.
REMEDY_IS_OPTIONAL = {"inventory", "preflight", "refusal", "upgrade-notice"}

PAGE_HEAD = """\
..
  SPDX-License-Identifier: GPL-3.0-or-later

  Written by scripts/generate/problem_codes.py: change the texts in scripts/generate/problem_codes.yml.

.. _ansible_collections.eventstore.cluster.docsite.problems:

Problem codes
=============

A playbook prints the code of a problem at the start of a line, as in ``- no-answer:``, or in brackets at the end of an
error message. Your own plays find it in ``es_gossip.problems``, and in the result of the filter ``es_plan``.
The message names the host, and often the exact command that corrects the problem. Where this page gives no remedy, the
message has it.

If you were paged, run ``ansible-playbook eventstore.cluster.status -i <inventory>`` first. It changes nothing, and
lists the problems of the running cluster. Other playbooks that this page names are run in the same way. Codes that
contain ``master`` are about the leader, which versions up to 5.x call master.

Severities
----------

A code has several severities if it is reported in several situations.
"""

ADVICE_HEAD = '''\
# SPDX-License-Identifier: GPL-3.0-or-later
"""The problem codes of a cluster, by severity. Written by scripts/generate/problem_codes.py, from problem_codes.yml."""

from __future__ import annotations
'''


class Severity(t.NamedTuple):
    """One consequence that a problem can have."""

    title: str
    consequence: str


class Entry(t.NamedTuple):
    """The description of one code. ``severity`` has keys of the table's severities."""

    severity: list[str]
    meaning: str
    remedy: str = ""


class Table(t.NamedTuple):
    """The content of problem_codes.yml."""

    severities: dict[str, Severity]
    codes: dict[str, Entry]

    def find_codes(self, severity: str) -> set[str]:
        """Return the codes that have a severity."""
        return {code for code, entry in self.codes.items() if severity in entry.severity}


def read_table(text: str) -> Table:
    """Parse the table. Raise ValueError, with the code, if an entry lacks a field or names something unknown."""
    content = yaml.load(text, yaml.CSafeLoader)
    table = Table({name: Severity(**fields) for name, fields in content["severities"].items()}, {})
    for code, fields in content["codes"].items():
        filled = [name for name, value in (fields or {}).items() if value]
        optional = {"remedy"} if "severity" in filled and set(fields["severity"]) <= REMEDY_IS_OPTIONAL else set()
        if set(filled) | optional != set(Entry._fields):
            raise ValueError(f"{code}: expected {', '.join(Entry._fields)}, found {', '.join(filled) or 'nothing'}")
        entry = Entry(**fields)
        if not set(entry.severity) <= table.severities.keys():
            raise ValueError(f"{code}: expected a list of {', '.join(table.severities)}, found {entry.severity}")
        for linked in LINK.findall(entry.meaning + entry.remedy):
            if linked not in content["codes"]:
                raise ValueError(f"{code}: links to {linked}, which is not a code")
        table.codes[code] = entry
    return table


def render_page(table: Table) -> str:
    """Return the page in reStructuredText, sorted by code."""
    legend = [f"{title}\n{_render_paragraph(consequence, '  ')}\n" for title, consequence in table.severities.values()]
    parts = [PAGE_HEAD, *legend, "Codes\n-----\n"]
    for code, entry in sorted(table.codes.items()):
        titles = " ".join(f"{table.severities[name].title}." for name in entry.severity)
        if entry.remedy:
            fields = [
                _render_paragraph(titles, ":Severity: "),
                _render_paragraph(entry.meaning, ":Meaning: "),
                _render_paragraph(entry.remedy, ":Remedy: "),
            ]
        else:
            fields = [_render_paragraph(entry.meaning, f":{titles.rstrip('.')}: ")]
        parts.append("\n".join([code, "^" * len(code), "", *fields, ""]))
    return "\n".join(parts)


def _render_paragraph(text: str, prefix: str) -> str:
    """Convert the table's backticks and links to reStructuredText, and wrap the lines."""
    marked = LINK.sub(r"`\1`_", text.replace("`", "``"))
    return textwrap.fill(
        marked, 120, initial_indent=prefix, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False
    )


def render_advice(table: Table) -> str:
    """Return the Python module with the codes of the severities ``warning`` and ``unhealthy``."""
    text = ADVICE_HEAD
    for name, severity in (("ADVICE", "warning"), ("UNHEALTHY", "unhealthy")):
        members = "".join(f'        "{code}",\n' for code in sorted(table.find_codes(severity)))
        text += f"\n{name} = frozenset(\n    {{\n{members}    }}\n)\n"
    return text


class Report(t.NamedTuple):
    """One place in the source that reports a code."""

    code: str
    path: Path
    line: int


def problems(sources: Path) -> t.Iterator[Report]:
    """Yield each place where the Python files of a folder report a code.

    Raise ValueError where the code cannot be read from the source, because it would be missing from the page unnoticed.
    """
    trees = {path: ast.parse(path.read_text(encoding="utf-8")) for path in sorted(sources.rglob("*.py"))}
    qualified = {}
    for path, tree in trees.items():
        qualified.update({f"{path.stem}.{name}": value for name, value in _find_constants(tree).items()})
    for path, tree in trees.items():
        constants = {**qualified, **_find_imported(tree, qualified), **_find_constants(tree)}
        for expression in _find_code_expressions(tree):
            code = _read_string(expression) or constants.get(ast.unparse(expression))
            if code:
                yield Report(code, path, expression.lineno)
            elif not _is_passed_on(expression, path):
                raise ValueError(
                    f"{path}:{expression.lineno}: expected a string or a constant as the code of a problem, found "
                    f"{ast.unparse(expression)}"
                )


def _find_code_expressions(tree: ast.Module) -> t.Iterator[ast.expr]:
    """Yield the code of each ``Problem(...)`` and ``as_problem(...)``, and the items of each ``codes=[...]``."""
    for call in ast.walk(tree):
        if not isinstance(call, ast.Call):
            continue
        keywords = {keyword.arg: keyword.value for keyword in call.keywords}
        if getattr(call.func, "id", getattr(call.func, "attr", "")) in ("Problem", "as_problem"):
            yield from _find_branches(call.args[0] if call.args else keywords.get("code", call))
        if "codes" in keywords:
            for branch in _find_branches(keywords["codes"]):
                if isinstance(branch, (ast.List, ast.Tuple)):
                    yield from branch.elts


def _find_branches(expression: ast.expr) -> list[ast.expr]:
    """Return both sides of ``a if condition else b``, or else the expression itself."""
    if isinstance(expression, ast.IfExp):
        return [*_find_branches(expression.body), *_find_branches(expression.orelse)]
    return [expression]


def _is_passed_on(expression: ast.expr, path: Path) -> bool:
    """Tell whether the code is one that another place has reported: ``problem.code``, ``*fields``, or in errors.py."""
    return isinstance(expression, ast.Starred) or getattr(expression, "attr", "") == "code" or path.name == "errors.py"


def _find_constants(tree: ast.Module) -> dict[str, str]:
    """Return the strings that a module assigns to names at its top level, also as in ``A, B = "a", "b"``."""
    pairs: list[tuple[ast.expr, ast.expr]] = []
    for statement in tree.body:
        if not isinstance(statement, ast.Assign):
            continue
        for target in statement.targets:
            if isinstance(target, ast.Tuple) and isinstance(statement.value, ast.Tuple):
                pairs += zip(target.elts, statement.value.elts, strict=False)
            else:
                pairs.append((target, statement.value))
    return {ast.unparse(target): _read_string(value) for target, value in pairs if _read_string(value)}


def _find_imported(tree: ast.Module, qualified: t.Mapping[str, str]) -> dict[str, str]:
    """Return the constants that a module imports by name. The keys of ``qualified`` are ``module.NAME``."""
    imported = {}
    for statement in tree.body:
        if not isinstance(statement, ast.ImportFrom):
            continue
        module = (statement.module or "").rpartition(".")[2]
        for alias in statement.names:
            if f"{module}.{alias.name}" in qualified:
                imported[alias.asname or alias.name] = qualified[f"{module}.{alias.name}"]
    return imported


def _read_string(expression: ast.expr) -> str:
    """Return the value of a string literal, and an empty string for any other expression."""
    return expression.value if isinstance(expression, ast.Constant) and isinstance(expression.value, str) else ""


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a file is out of date")
    is_check = parser.parse_args().check
    try:
        table = read_table(TABLE.read_text(encoding="utf-8"))
    except ValueError as error:
        print(f"{TABLE.relative_to(ROOT)}: {error}", file=sys.stderr)
        return 1
    status = 0
    for path, text in {PAGE: render_page(table), ADVICE_MODULE: render_advice(table)}.items():
        if not is_check:
            path.write_text(text, encoding="utf-8")
        elif not path.is_file() or path.read_text(encoding="utf-8") != text:
            print(
                f"{path.relative_to(ROOT)} is out of date: run python scripts/generate/problem_codes.py",
                file=sys.stderr,
            )
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
