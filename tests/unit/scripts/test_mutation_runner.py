# SPDX-License-Identifier: GPL-3.0-or-later
"""The runner of the mutation tests, on a small project of its own."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest

from tests.faults.mutation import __main__ as program
from tests.faults.mutation import targets
from tests.faults.mutation.mutants import list_mutants

GUARD = """
class Guard:
    def may_remove(self, is_used, copies):
        if is_used:
            return False
        return copies > 1


class Announcer(Guard):
    def announce(self):
        super().may_remove(True, 0)


def take(copies):
    if copies.pop():
        raise ValueError


def choose(is_wanted, name):
    return is_wanted and name


def is_corrupt(faults, limit):
    return any(fault == limit for fault in faults)


def is_intact(chunks):
    return all(chunks)


def never_called():
    print("removed", flush=True)
"""
TESTS = """
from toy.guard import Announcer, Guard, choose, is_corrupt, is_intact, take

def test_a_value_that_is_always_true():
    assert (choose(True, "a"), choose(False, "a")) == ("a", False)

def test_that_asserts_nothing():
    Announcer().announce()

def test_one_is_taken():
    take(copies := [0])
    assert not copies

def test_what_is_used_stays():
    assert not Guard().may_remove(True, 3)

def test_a_spare_copy_goes():
    assert Guard().may_remove(False, 3)

def test_the_first_item_decides():
    assert is_corrupt([1, 0], 1) and not is_corrupt([], 1)

def test_the_last_item_decides():
    assert not is_intact([True, False]) and is_intact([])

def test_that_always_fails():
    assert Guard().may_remove(False, 0)
"""
RUN = """
import pathlib, pytest
from tests.faults.mutation.mutants import list_mutants
from tests.faults.mutation.session import MutationRun, State

import gc, toy.guard
gc.freeze()  # as the import of an action plugin does
path = pathlib.Path("toy/guard.py").resolve()
run = MutationRun(State.load(pathlib.Path.cwd()), [path], list_mutants(path), 60)
assert pytest.main(["-qq", "--no-summary", "test_guard.py"], plugins=[run]) == 0
pathlib.Path("killed").write_text("\\n".join(run.state.killed))
pathlib.Path("survived").write_text("\\n".join(mutant.name for mutant in run.survivors))
"""


def test_a_mutant_is_killed_only_by_a_test_that_passes_without_it(tmp_path: Path) -> None:
    (tmp_path / "toy").mkdir()
    (tmp_path / "toy/guard.py").write_text(GUARD)
    (tmp_path / "test_guard.py").write_text(TESTS)
    environment = {**os.environ, "PYTHONPATH": str(targets.ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    done = subprocess.run([sys.executable, "-c", RUN], cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    assert (tmp_path / "killed").read_text().splitlines() == [
        "toy/guard.Guard.may_remove: never `is_used`",
        "toy/guard.Guard.may_remove: always `is_used`",
        "toy/guard.take: never `copies.pop()`",
        "toy/guard.take: always `copies.pop()`",
        "toy/guard.choose: without `is_wanted`",
        "toy/guard.choose: without `name`",
        "toy/guard.is_corrupt: becomes `all((fault == limit for fault in faults))`",
        "toy/guard.is_corrupt: sees only the last of `any((fault == limit for fault in faults))`",
        "toy/guard.is_intact: becomes `any(chunks)`",
        "toy/guard.is_intact: sees only the first of `all(chunks)`",
    ]
    assert (tmp_path / "survived").read_text().splitlines() == [
        "toy/guard.Guard.may_remove: becomes `copies >= 1`",
        "toy/guard.Announcer.announce: skips `super().may_remove(True, 0)`",  # which has no closure of its own
        "toy/guard.is_corrupt: sees only the first of `any((fault == limit for fault in faults))`",
        "toy/guard.is_intact: sees only the last of `all(chunks)`",
        "toy/guard.never_called: skips `print('removed', flush=True)`",
        "toy/guard.never_called: reverses `flush=True`",
    ]
    assert "fails without a mutation: test_guard.py::test_that_always_fails" in done.stderr
    assert (tmp_path / "toy/guard.py").read_text() == GUARD


def test_only_what_words_a_message_is_not_mutated(tmp_path: Path) -> None:
    source = """
        def describe_size(size) -> str:
            return "large" if size else "empty"

        def describe_cut(is_whole) -> Blueprint:
            explanations.explain("whole" if is_whole else "part")
            return ALL if is_whole else PART

        def _explain_choice(is_near) -> None:
            print("near" if is_near else "far")

        def _explain_distrust(is_corrupt) -> str:
            return "is corrupt" if is_corrupt else ""
    """
    (tmp_path / "cuts.py").write_text(textwrap.dedent(source))
    mutated = [mutant.function.name for mutant in list_mutants(tmp_path / "cuts.py")]
    assert mutated == ["describe_cut"] * 2 + ["_explain_distrust"] * 2


def test_a_coroutine_is_mutated(tmp_path: Path) -> None:
    (tmp_path / "node.py").write_text("async def restart(node):\n    await node.stop()\n")
    (mutant,) = list_mutants(tmp_path / "node.py")
    assert mutant.name.endswith("node.restart: skips `await node.stop()`")


def test_nothing_is_mutated_without_a_sandbox(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.delenv("MUTATION_SANDBOX", raising=False)
    monkeypatch.setattr(sys, "argv", ["mutation", "--all"])
    monkeypatch.setattr(program, "CACHE", tmp_path / "cache")
    monkeypatch.setattr(program, "choose_mutants", lambda *_arguments: pytest.fail("it went on"))
    with pytest.raises(SystemExit, match="need bwrap"):
        program.main()


@pytest.mark.skipif(not shutil.which("bwrap") or os.geteuid() != 0, reason="needs bubblewrap and root")
def test_the_sandbox_is_read_only_and_hides_systemd(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    commands: list[list[str]] = []
    (tmp_path / "cache").mkdir()
    (tmp_path / "chunk").touch()
    monkeypatch.setattr(program, "CACHE", tmp_path / "cache")
    monkeypatch.setattr(os, "execve", lambda _program, command, _environment: commands.append(command))
    program.enter_sandbox()
    sandbox = commands[0][: commands[0].index(sys.executable)]
    script = 'rm "$0/chunk"; ls -A /run >"$0/cache/seen"'
    subprocess.run([*sandbox, "sh", "-c", script, tmp_path], check=True)
    assert (tmp_path / "chunk").exists()
    assert (tmp_path / "cache/seen").read_text() == ""


def test_the_default_is_the_targets_that_a_change_touches(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(targets, "ROOT", tmp_path)
    monkeypatch.setattr(targets, "PATTERNS", ["*.py"])
    monkeypatch.setattr(sys, "argv", ["mutation"])
    script = """
        commit() { git add . && git -c user.name=test -c user.email=test@example.org commit -qm test; }
        git init -qb main; touch same.py edited.py removed.py; commit
        git checkout -qb change; touch committed.py; commit
        echo >edited.py; rm removed.py; touch new.py notes.txt
    """
    subprocess.run(["/bin/sh", "-ec", script], cwd=tmp_path, check=True)
    assert [path.stem for path in program.choose_files(program.parse_arguments())] == ["committed", "edited", "new"]


def test_a_reason_for_a_mutant_that_is_gone_is_reported(tmp_path: Path) -> None:
    (tmp_path / "toy").mkdir()
    (tmp_path / "toy/guard.py").write_text(GUARD)
    present, gone = "toy/guard.take: never `copies.pop()`", "toy/guard.give: never `copies.pop()`"
    unchecked, moved = "database/gate.take: never `a`", "toy/moved.take: never `a`"
    assert program.list_stale([tmp_path / "toy/guard.py"], [present, gone, unchecked, moved]) == [gone, moved]
