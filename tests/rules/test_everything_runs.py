# SPDX-License-Identifier: GPL-3.0-or-later
"""CI runs every playbook and every role, and makes a dry run of each that can change something.

There is no list of tests. The evidence is the call of ``tests/plays/rehearsal.py`` that runs the playbook, at a place
that a passing test of CI cannot avoid. Of the slow tests, only those count that CI runs first.
"""

from __future__ import annotations

import ast
import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import PLAYBOOKS
from scripts.release.after_ci import FIRST

ROOT = Path(__file__).resolve().parents[2]
_LEFT_OUT = re.compile(r"\b(slow|skip|skipif|xfail)\b|\.pytestmark\b")


def list_calls(source: str, *, is_first: bool = False) -> t.Iterator[tuple[str, str]]:
    """Yield each method and name, such as ``("rehearse", "scale")``, that the tests of a file always run in CI."""
    module = ast.parse(source)
    marks = [ast.unparse(each) for each in module.body if ast.unparse(each).startswith("pytestmark")]
    if is_first:
        marks = [mark.replace("pytest.mark.slow", "") for mark in marks]
    for test in module.body:
        if not (isinstance(test, ast.FunctionDef) and test.name.startswith("test_")):
            continue
        if _LEFT_OUT.search(" ".join([*marks, *map(ast.unparse, test.decorator_list)])):
            continue
        for statement in _list_unconditional(test.body):
            if re.search(r"pytest\.(skip|xfail)\(", ast.unparse(statement)):
                break
            if isinstance(statement, (ast.Expr, ast.Assign, ast.Assert)):
                yield from _list_names(statement)


def _list_unconditional(statements: list[ast.stmt]) -> t.Iterator[ast.stmt]:
    for statement in statements:
        is_context = isinstance(statement, ast.With) and "raises" not in ast.unparse(statement.items[0])
        yield from _list_unconditional(statement.body) if is_context else [statement]


def _list_names(statement: ast.stmt) -> t.Iterator[tuple[str, str]]:
    for call in ast.walk(statement):
        if isinstance(call, ast.Call) and isinstance(call.func, ast.Attribute):
            names = call.args if call.func.attr == "apply_roles" else call.args[:1]
            yield from ((call.func.attr, str(name.value)) for name in names if isinstance(name, ast.Constant))


@pytest.fixture(scope="module")
def calls() -> set[tuple[str, str]]:
    # pytest collects tests/plays/rolling only if it is named.
    files = [*ROOT.glob("tests/plays/test_*.py"), *ROOT.glob("tests/integration/**/test_*.py")]
    sources = {path.relative_to(ROOT).as_posix(): path.read_text(encoding="utf-8") for path in files}
    return {
        call
        for name, source in sources.items()
        if re.search(r"\.(rehearse|observe|apply_roles)", source)
        for call in list_calls(source, is_first=name in FIRST)
    }


def test_ci_runs_every_playbook_and_a_dry_run_of_each_that_changes_something(calls: set[tuple[str, str]]) -> None:
    wanted = {("observe" if rules.is_read_only else "rehearse", name) for name, rules in PLAYBOOKS.items()}
    missing = [f"{method}({name!r})" for method, name in sorted(wanted - calls)]
    assert not missing, f"No test of CI calls {', '.join(missing)}. See tests/plays/test_default_node.py"


def test_ci_runs_every_role(calls: set[tuple[str, str]]) -> None:
    missing = [path.name for path in ROOT.glob("roles/*/") if ("apply_roles", path.name) not in calls]
    assert not missing, f"No test of CI calls apply_roles with {', '.join(missing)}"


@pytest.mark.parametrize(
    ("source", "counts"),
    [
        ("def test_a(site):\n    site.rehearse('scale')", True),
        ("def test_a(site):\n    assert 'x' in site.rehearse('scale', '-v')", True),
        ("def test_a():\n    with Site() as site:\n        site.rehearse('scale')", True),
        ("def test_a(site):\n    with pytest.raises(AssertionError):\n        site.rehearse('scale')", False),
        ("@pytest.mark.slow\ndef test_a(site):\n    site.rehearse('scale')", False),
        ("pytestmark = [pytest.mark.slow]\ndef test_a(site):\n    site.rehearse('scale')", False),
        ("pytestmark = test_hosts.pytestmark\ndef test_a(site):\n    site.rehearse('scale')", False),
        ("def test_a(site):\n    if site.is_big:\n        site.rehearse('scale')", False),
        ("def test_a(site):\n    pytest.skip('later')\n    site.rehearse('scale')", False),
        ("def grow(site):\n    site.rehearse('scale')", False),
    ],
)
def test_only_a_call_that_ci_cannot_avoid_counts(source: str, counts: bool) -> None:
    assert (("rehearse", "scale") in set(list_calls(source))) is counts
