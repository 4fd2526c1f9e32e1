# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the mutants of a file, and puts one into the running process without touching the file.

The mutations are the mistakes that lose data: a check that never or always applies, a forgotten part of a condition,
a check that looks at only one of its items, a boundary that is off by one, a call that is left out, and an option such
as ``verify=True`` that is reversed. Code that only words a message is not mutated.
"""

from __future__ import annotations

import ast
import builtins
import copy
import functools
import gc
import importlib
import itertools
import re
import types
import typing as t
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from tests.faults.mutation.targets import ROOT

_WORDING_FUNCTION = re.compile(r"_?(format|describe|explain|advise|summarize|warn)(_\w+)?")
_WORDING_TYPE = re.compile(r"(list\[)?(str|Problem|Remedy|\w+Error)]?( \| None)?")
_WORDING_CALLS = ("Problem", "Remedy", "Again", "Playbook", "Shell", "explain", "explain_files", "show", "_show")
_NO_OBJECTION = re.compile(r"(return|else) ''")
_BOUNDARIES: dict[type[ast.cmpop], ast.cmpop] = {
    ast.Lt: ast.LtE(),
    ast.LtE: ast.Lt(),
    ast.Gt: ast.GtE(),
    ast.GtE: ast.Gt(),
}
_OPPOSITES = {"min": "max", "max": "min", "any": "all", "all": "any"}
_ONE_ITEM = {"first": "__import__('itertools').islice({}, 1)", "last": "[*({})][-1:]"}
_FUTURE = ast.parse("from __future__ import annotations").body

Node = t.Union[ast.expr, ast.stmt]
Function = t.Union[ast.FunctionDef, ast.AsyncFunctionDef]


class Trigger(t.NamedTuple):
    """A mutant is most likely to fail a test in which the expression ``node`` has this truth value."""

    node: ast.expr
    value: bool


class _Change(t.NamedTuple):
    original: Node
    replacement: Node
    words: str
    trigger: Trigger | None = None


@dataclass(frozen=True)
class Mutant:
    """One change. ``name`` has no line number, so that it stays the same while other code is edited."""

    name: str
    path: Path
    statement: ast.stmt  # at the top level of the file: the function, or its class
    function: Function
    original: Node
    replacement: Node
    lines: range  # of its statement; a test can notice the mutant only if it runs one of them
    trigger: Trigger | None


def list_mutants(path: Path) -> list[Mutant]:
    mutants, seen = [], Counter[str]()
    for statement in ast.parse(path.read_text("utf-8")).body:
        for function_name, function in _list_functions([statement]):
            for node, lines in _walk_decisions(function.body, range(0)):
                for original, replacement, change, trigger in _mutate(node):
                    name = f"{name_file(path)}.{function_name}: {change}"
                    seen[name] += 1
                    name += f" ({seen[name]})" if seen[name] > 1 else ""
                    mutants.append(Mutant(name, path, statement, function, original, replacement, lines, trigger))
    return mutants


def name_file(path: Path) -> str:
    """Return how the names of a file's mutants begin, such as ``database/gate``."""
    return f"{path.parent.name}/{path.stem}"


def _list_functions(body: list[ast.stmt], prefix: str = "") -> t.Iterator[tuple[str, Function]]:
    for node in body:
        if isinstance(node, ast.ClassDef):
            yield from _list_functions(node.body, f"{prefix}{node.name}.")
        elif isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)) and not _is_wording(node):
            yield prefix + node.name, node


def _is_wording(function: Function) -> bool:
    """The name is not enough: a function such as ``describe_cut`` decides which files a restore keeps.

    A function that explains an objection decides too, if it can return that there is none.
    """
    returns = ast.unparse(function.returns) if function.returns else ""
    if function.name.lstrip("_").startswith("explain") and returns in ("None", "str"):
        return not _NO_OBJECTION.search(ast.unparse(function))
    return bool(_WORDING_FUNCTION.fullmatch(function.name) and _WORDING_TYPE.fullmatch(returns))


def _walk_decisions(nodes: t.Iterable[ast.AST], lines: range) -> t.Iterator[tuple[ast.AST, range]]:
    """Yield each node outside of messages, with the lines of its statement."""
    for node in nodes:
        call = node.value if isinstance(node, ast.Expr) else node
        is_wording = isinstance(call, ast.Call) and ast.unparse(call.func).rpartition(".")[2] in _WORDING_CALLS
        if is_wording or isinstance(node, (ast.Raise, ast.JoinedStr)):
            continue
        own = range(node.lineno, (node.end_lineno or node.lineno) + 1) if isinstance(node, ast.stmt) else lines
        yield node, own
        yield from _walk_decisions(ast.iter_child_nodes(node), own)


def _mutate(node: ast.AST) -> t.Iterator[_Change]:
    for condition in _list_conditions(node):
        for value, word in ((False, "never"), (True, "always")):
            yield _Change(condition, ast.Constant(value), f"{word} {_quote(condition)}", Trigger(condition, not value))
    if isinstance(node, ast.BoolOp):
        for operand in node.values:
            others = [value for value in node.values if value is not operand]
            rest = ast.BoolOp(node.op, others) if others[1:] else others[0]
            is_default = isinstance(operand, (ast.Constant, ast.Tuple, ast.List, ast.Dict))  # as in `name or ""`
            trigger = None if is_default else Trigger(operand, isinstance(node.op, ast.Or))
            yield _Change(node, rest, f"without {_quote(operand)}", trigger)
    elif isinstance(node, ast.Compare):
        for at, operator in enumerate(node.ops):
            if type(operator) in _BOUNDARIES:
                operators = [*node.ops[:at], _BOUNDARIES[type(operator)], *node.ops[at + 1 :]]
                changed = ast.Compare(node.left, operators, node.comparators)
                yield _Change(node, changed, f"becomes {_quote(changed)}")
    elif isinstance(node, ast.Expr) and isinstance(node.value, (ast.Call, ast.Await)):
        yield _Change(node, ast.Pass(), f"skips {_quote(node)}")
    elif isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id in _OPPOSITES:
        opposite = ast.Call(ast.Name(_OPPOSITES[node.func.id], ast.Load()), node.args, node.keywords)
        yield _Change(node, opposite, f"becomes {_quote(opposite)}")
        yield from _narrow_to_one_item(node)
    elif isinstance(node, ast.keyword) and isinstance(node.value, ast.Constant) and type(node.value.value) is bool:
        yield _Change(node.value, ast.Constant(not node.value.value), f"reverses {_quote(node)}")


def _narrow_to_one_item(call: ast.Call) -> t.Iterator[_Change]:
    """Make ``any`` or ``all`` see only its first item, and only its last. No test with a single item notices that."""
    if ast.unparse(call.func) in ("any", "all"):
        for word, template in _ONE_ITEM.items():
            item = ast.parse(template.format(ast.unparse(call.args[0])), mode="eval").body
            yield _Change(call, ast.Call(call.func, [item], []), f"sees only the {word} of {_quote(call)}")


def _list_conditions(node: ast.AST) -> list[ast.expr]:
    if isinstance(node, (ast.If, ast.IfExp)):
        return [node.test]
    if isinstance(node, ast.Assign) and re.match(r"(is|has|may|can)_", ast.unparse(node.targets[0])):
        return [node.value]
    return node.ifs if isinstance(node, ast.comprehension) else []


def _quote(node: ast.AST) -> str:
    text = ast.unparse(node)
    return f"`{text if len(text) <= 70 else text[:67] + '...'}`"


def import_file(path: Path) -> types.ModuleType:
    if path.is_relative_to(ROOT / "plugins"):
        package = ".".join(("ansible_collections.eventstore.cluster", *path.parent.relative_to(ROOT).parts))
    else:  # such as es_manager
        package = path.parent.name
    return importlib.import_module(f"{package}.{path.stem}")


@functools.cache
def _find_functions(path: Path) -> list[types.FunctionType]:
    """Return the functions of a file, also those that are hidden behind decorators."""
    names = vars(import_file(path))
    gc.unfreeze()  # the action plugins freeze all objects, which hides them from the search
    return [each for each in gc.get_referrers(names) if type(each) is types.FunctionType]


def compile_mutant(mutant: Mutant) -> tuple[types.FunctionType, types.CodeType]:
    """Return the function to change, and its new code. Assigning that code changes every reference to the function."""
    replacement = ast.copy_location(copy.deepcopy(mutant.replacement), mutant.original)
    return _recompile(mutant, lambda node: replacement if _locate(node) == _locate(mutant.original) else node)


def name_trigger(mutant: Mutant) -> str:
    """Return what ``watch_triggers`` reports when the mutant would have made a difference; empty without a trigger."""
    return f"{_name_place(mutant.path, mutant.trigger.node)}{mutant.trigger.value}" if mutant.trigger else ""


def watch_triggers(mutants: t.Iterable[Mutant], seen: set[str]) -> None:
    """Make the functions of these mutants add the name of each trigger to ``seen`` when it occurs."""

    def watch(place: str, value: object) -> object:
        seen.add(f"{place}{bool(value)}")
        return value

    def wrap(path: Path, watched: t.Container[str], node: ast.AST) -> ast.AST:
        if not isinstance(node, ast.expr) or _locate(node) not in watched:
            return node
        call = ast.Call(ast.Name("_watch_trigger", ast.Load()), [ast.Constant(_name_place(path, node)), node], [])
        return ast.copy_location(call, node)

    vars(builtins)["_watch_trigger"] = watch
    for _function, group in itertools.groupby(mutants, lambda mutant: mutant.function):
        own = list(group)
        watched = {_locate(mutant.trigger.node) for mutant in own if mutant.trigger}
        if watched:
            function, code = _recompile(own[0], functools.partial(wrap, own[0].path, watched))
            function.__code__ = code


def _locate(node: ast.AST) -> str:
    span = [getattr(node, name, 0) for name in ("lineno", "col_offset", "end_lineno", "end_col_offset")]
    return f"{type(node).__name__}{span}"


def _name_place(path: Path, node: ast.AST) -> str:
    return f"{name_file(path)} {_locate(node)}"


def _recompile(mutant: Mutant, change: t.Callable[[ast.AST], ast.AST]) -> tuple[types.FunctionType, types.CodeType]:
    """Return the function of a mutant, and the code that it has when ``change`` is applied to each of its nodes."""
    first_line = min(node.lineno for node in (mutant.function, *mutant.function.decorator_list))

    class Change(ast.NodeTransformer):
        def visit(self, node: ast.AST) -> ast.AST:
            return change(self.generic_visit(node))

    def is_wanted(code: types.CodeType) -> bool:
        return (code.co_name, code.co_firstlineno) == (mutant.function.name, first_line)

    # The other functions are left out, which saves most of the time for a long file.
    statement = t.cast("Function | ast.ClassDef", Change().visit(copy.deepcopy(mutant.function)))
    (function,) = [each for each in _find_functions(mutant.path) if is_wanted(each.__code__)]
    # The new code must have the same closure, even if the change has removed the only super().
    statement.body += [ast.Expr(ast.Name(name, ast.Load())) for name in function.__code__.co_freevars]
    if isinstance(mutant.statement, ast.ClassDef):  # which gives its methods super() and their private names
        method, statement = statement, copy.copy(mutant.statement)
        statement.body = [method]
    tree = ast.fix_missing_locations(ast.Module([*_FUTURE, statement], []))
    (code,) = filter(is_wanted, _walk_code(compile(tree, function.__code__.co_filename, "exec", dont_inherit=True)))
    return function, code


def _walk_code(code: types.CodeType) -> t.Iterator[types.CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from _walk_code(constant)
