# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces pytest's loop: collects the tests once, and then runs some of them in a forked process for each mutant."""

from __future__ import annotations

import contextlib
import gc
import json
import os
import shutil
import signal
import sys
import tempfile
import time
import typing as t
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from pathlib import Path

import coverage
import pytest
from _pytest.runner import runtestprotocol

from tests.faults.mutation.mutants import (
    Function,
    Mutant,
    compile_mutant,
    import_file,
    list_mutants,
    name_trigger,
    watch_triggers,
)

_SURVIVED, _KILLED, _BROKEN = 0, 1, 2


@dataclass
class State:
    """What is kept for ``--resume``.

    ``files``: those whose coverage was measured. ``seconds``: the CPU time of each passing test, and
    ``durations`` that with its waits. ``triggers``: those that each test meets.
    ``killed``: names of mutants.
    """

    directory: Path
    files: list[str] = field(default_factory=list)
    seconds: dict[str, float] = field(default_factory=dict)
    durations: dict[str, float] = field(default_factory=dict)
    triggers: dict[str, list[str]] = field(default_factory=dict)
    killed: list[str] = field(default_factory=list)

    @classmethod
    def load(cls, directory: Path) -> State:
        path, killed = directory / "state.json", directory / "killed"
        state = cls(directory, **json.loads(path.read_bytes())) if path.exists() else cls(directory)
        state.killed = killed.read_text("utf-8").splitlines() if killed.exists() else []
        return state

    def save(self) -> None:
        content = {"files": self.files, "seconds": self.seconds, "durations": self.durations, "triggers": self.triggers}
        (self.directory / "state.json").write_text(json.dumps(content))

    def record_kill(self, name: str) -> None:
        self.killed.append(name)
        with (self.directory / "killed").open("a", encoding="utf-8") as stream:
            print(name, file=stream)


@dataclass
class MutationRun:
    """A pytest plugin. ``budget_s``: the CPU time of the tests that are run against one mutant."""

    state: State
    targets: list[Path]
    mutants: list[Mutant]
    budget_s: float
    survivors: list[Mutant] = field(default_factory=list)
    _imports: coverage.Coverage = field(init=False)
    _killers: dict[Function, list[str]] = field(default_factory=dict)  # the tests that have killed, latest last

    def open_coverage(self) -> coverage.Coverage:
        data_file = str(self.state.directory / "coverage")
        measured = coverage.Coverage(data_file, branch=True, include=self.state.files, config_file=False)
        measured.set_option("run:core", "ctrace")  # the default reports a line only for the first test that runs it
        measured.load()
        return measured

    @pytest.hookimpl(tryfirst=True)
    def pytest_load_initial_conftests(self) -> None:
        """Begin to measure before the first import, or all definitions would count as lines that are never run."""
        if not {*map(str, self.targets)} <= {*self.state.files}:
            self.state.files, self.state.seconds = [*map(str, self.targets)], {}
        self._imports = self.open_coverage()
        self._imports.start()

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        if session.testsfailed:
            raise session.Interrupted("the tests cannot be collected")
        items = {item.nodeid: item for item in session.items}
        for path in self.targets:  # a test may import a module only when it runs
            import_file(path)
        self._imports.stop()
        self._imports.save()
        unmeasured = [item for name, item in items.items() if name not in self.state.seconds]
        if _run_forked(lambda: self._measure(unmeasured), session.config, limit_s=0):
            raise session.Interrupted("the coverage could not be measured")
        self.state = State.load(self.state.directory)
        data = self.open_coverage().get_data()
        tests_by_line = {path: data.contexts_by_lineno(str(path)) for path in {each.path for each in self.mutants}}
        usable, tests_by_trigger = items.keys() & self.state.seconds.keys(), defaultdict[str, set[str]](set)
        for name in usable:
            for trigger in self.state.triggers[name]:
                tests_by_trigger[trigger].add(name)
        for mutant in self.mutants:
            if mutant.name in self.state.killed:
                continue
            affected = tests_by_trigger[name_trigger(mutant)] if mutant.trigger else usable
            names = self._sort_tests(mutant, tests_by_line[mutant.path], affected)
            # The other tests may still need the expression's value, or the effect of a call in it.
            names += self._sort_tests(mutant, tests_by_line[mutant.path], usable - affected)
            if self._is_killed(mutant, [items[name] for name in self._fit_into_budget(names)]):
                self.state.record_kill(mutant.name)
            else:
                self.survivors.append(mutant)
                print(f"{os.path.relpath(mutant.path)}:{mutant.original.lineno}: {mutant.name}", flush=True)
        return True

    def _measure(self, items: list[pytest.Item]) -> int:
        """Record the lines and triggers that each test meets, and how long it takes. A test that fails is not used."""
        seen: set[str] = set()
        for path in self.state.files if items else ():
            watch_triggers(list_mutants(Path(path)), seen)
        measured = self.open_coverage()
        measured.start()
        for item, following in zip(items, [*items[1:], None]):
            measured.switch_context(item.nodeid)
            seen.clear()
            began, used = _read_clock(os.getpid()), _read_cpu_seconds()
            if _passes(item, following):
                self.state.seconds[item.nodeid] = _read_cpu_seconds() - used
                self.state.durations[item.nodeid] = _read_clock(os.getpid()) - began
                self.state.triggers[item.nodeid] = sorted(seen)
            else:
                print(f"Not used, as it fails without a mutation: {item.nodeid}", file=sys.stderr)
        measured.stop()
        measured.save()
        self.state.save()
        return 0

    def _sort_tests(self, mutant: Mutant, tests_by_line: dict[int, list[str]], usable: set[str]) -> list[str]:
        """List the tests that reach a mutant, the most promising first.

        Those are the tests that have killed another mutant of its function, then the quickest for each way through it.
        """
        ways = defaultdict[str, set[int]](set)
        for line in range(mutant.function.lineno, (mutant.function.end_lineno or 0) + 1):
            for name in usable.intersection(tests_by_line.get(line, ())):
                ways[name].add(line)
        ranks, seen = {}, Counter[frozenset[int]]()
        for name in sorted(ways, key=self.state.seconds.__getitem__):
            if not ways[name].isdisjoint(mutant.lines):
                seen[frozenset(ways[name])] += 1
                ranks[name] = min(seen[frozenset(ways[name])], 2)
        killers = [name for name in reversed(self._killers.get(mutant.function, [])) if name in ranks]
        return list(dict.fromkeys([*killers, *sorted(ranks, key=ranks.__getitem__)]))

    def _fit_into_budget(self, names: list[str]) -> list[str]:
        """Return the first test, and those others that still fit into the budget."""
        chosen, total = list[str](), 0.0
        for name in names:
            if not chosen or total + self.state.seconds[name] <= self.budget_s:
                total += self.state.seconds[name]
                chosen.append(name)
        return chosen

    def _is_killed(self, mutant: Mutant, items: list[pytest.Item]) -> bool:
        """Tell whether a test fails with the mutant, or takes ten times as long."""
        if not items:
            return False
        function, code = compile_mutant(mutant)
        running = self.state.directory / "running"

        def test() -> int:
            function.__code__ = code
            for item, following in zip(items, [*items[1:], None]):
                running.write_text(item.nodeid)
                if not _passes(item, following):
                    return _KILLED
            return _SURVIVED

        limit_s = 2 + 10 * sum(self.state.durations[item.nodeid] for item in items)
        status = _run_forked(test, items[0].config, limit_s)
        if status == _BROKEN:
            raise RuntimeError(f"could not try {mutant.name}")
        if status == _KILLED:
            self._killers.setdefault(mutant.function, []).append(running.read_text())
        return status != _SURVIVED


def _read_cpu_seconds() -> float:
    times = os.times()
    return time.process_time() + times.children_user + times.children_system


def _read_clock(pid: int) -> float:
    """Read a clock that stands still while a process waits for a processor, lest a busy computer kill mutants."""
    try:
        return time.monotonic() - int(Path(f"/proc/{pid}/schedstat").read_text().split()[1]) / 1e9
    except OSError:  # the kernel does not say
        return time.monotonic()


def _passes(item: pytest.Item, following: pytest.Item | None) -> bool:
    item.config.option.tbstyle = "native"  # pytest's own tracebacks take longer than most tests
    return not any(report.failed for report in runtestprotocol(item, log=False, nextitem=following))


def _run_forked(work: t.Callable[[], int], config: t.Any, limit_s: float) -> int:
    """Return the exit status of ``work`` in a child with its own temporary directory. A limit of 0 means none."""
    scratch = tempfile.mkdtemp()
    sys.stdout.flush()
    child = os.fork()
    if not child:
        status = _BROKEN
        try:
            os.setsid()
            gc.freeze()  # a collection would copy all pages of the parent
            config._tmp_path_factory._basetemp = Path(scratch)
            status = work()
        except Exception:
            sys.excepthook(*sys.exc_info())  # type: ignore[arg-type]
        finally:
            os._exit(status)

    def kill_group() -> None:
        with contextlib.suppress(ProcessLookupError):  # all its processes have ended
            os.killpg(child, signal.SIGKILL)

    def enforce_limit(*_signal: object) -> None:
        if _read_clock(child) - began >= limit_s:
            kill_group()

    began = time.monotonic()
    signal.signal(signal.SIGALRM, enforce_limit)
    signal.setitimer(signal.ITIMER_REAL, limit_s, 1)
    status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    signal.setitimer(signal.ITIMER_REAL, 0)
    kill_group()
    shutil.rmtree(scratch, ignore_errors=True)  # the sandbox discards what is left
    return status
