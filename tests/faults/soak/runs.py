# SPDX-License-Identifier: GPL-3.0-or-later
"""A run of ansible-playbook, which can be paused before a task, and killed."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import time
import typing as t
from pathlib import Path

import psutil

from tests.faults.soak.invariants import Undecided
from tests.support.advice import Command
from tests.support.logins import Login, fetch_login

HERE = Path(__file__).resolve().parent
PATIENCE_S, PATIENCE_WITH_A_RUN_S = 300, 1800


def wait(what: str, is_ready: t.Callable[[], object], timeout_s: float = PATIENCE_S) -> None:
    if not watch(is_ready, timeout_s):
        raise Undecided(f"not within {timeout_s:g} s: {what}")


def watch(has_happened: t.Callable[[], object], seconds: float) -> bool:
    """Say whether something happens within that time."""
    deadline = time.monotonic() + seconds
    while not has_happened():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.5)
    return True


class Gate(t.NamedTuple):
    """The task before which a run pauses, or which fails: a number, or a part of a name and perhaps a machine."""

    at: str = ""
    on: str = ""
    fail: bool = False


class Task(t.NamedTuple):
    """A task on one machine. ``optional`` says that the playbook expects its failure."""

    name: str
    machine: str
    optional: bool
    changed: bool = False


class Run:
    """A run that has begun. Its ``folder`` gets the output."""

    def __init__(
        self, folder: Path, collection: Path, inventory: Path, command: Command, gate: Gate, home: Path
    ) -> None:
        self.folder, self.command = folder, command
        folder.mkdir()
        (folder / "gate.json").write_text(json.dumps(gate._asdict()))
        self._environment = {
            **os.environ,
            "HOME": str(home),
            "NO_COLOR": "1",
            "PYTHONUNBUFFERED": "1",
            "PWD": os.getcwd(),  # where render and support_bundle write
            "SOAK_RUN": str(folder),
            "ANSIBLE_CALLBACK_PLUGINS": f"{HERE}/callback_plugins:{HERE.parents[1]}/doubles/callback_plugins",
            "ANSIBLE_CALLBACK_RESULT_FORMAT": "yaml",
            "ANSIBLE_COLLECTIONS_PATH": str(collection / "collections"),
            "ANSIBLE_CONNECTION_PLUGINS": str(HERE.parents[1] / "doubles/hosts/connection_plugins"),
            "ANSIBLE_DISPLAY_SKIPPED_HOSTS": "0",
            "ANSIBLE_PIPELINING": "1",
        }
        self._environment.pop("PYTHONDONTWRITEBYTECODE", None)  # compilation takes a third of a play
        arguments = ["-i", str(inventory), str(collection / f"playbooks/{command.playbook}.yml"), *command.arguments]
        with (folder / "output").open("w") as output:
            self._process = subprocess.Popen(
                ["ansible-playbook", *arguments],  # noqa: S607 -- that of .venv, which the box puts first
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )

    @property
    def output(self) -> str:
        return (self.folder / "output").read_text(errors="replace")

    def fetch_login(self, known: Login) -> Login:
        """Return the login, with the changes for which the run has printed a command."""
        return fetch_login(self.output, self.folder, known, environment={**self._environment, "PWD": self.folder})

    def has_ended(self) -> bool:
        return self._process.poll() is not None

    def finish(self) -> int:
        """Wait for the end, and return the exit code."""
        wait(f"{self.folder.name} ends", self.has_ended, PATIENCE_WITH_A_RUN_S)
        return self._process.returncode

    def await_gate(self) -> Task | None:
        """Return the task at the gate, or None if the run ends before it."""
        reached = self.folder / "reached.json"
        wait(
            f"{self.folder.name} comes to its gate", lambda: reached.exists() or self.has_ended(), PATIENCE_WITH_A_RUN_S
        )
        return Task(**json.loads(reached.read_text())) if reached.exists() else None

    def resume(self) -> None:
        (self.folder / "go").touch()

    def kill(self) -> None:
        """Kill the controller, and the modules that it runs on other machines at that moment."""
        controller = psutil.Process(self._process.pid)
        controller.suspend()
        for process in [*controller.children(recursive=True), controller]:
            with contextlib.suppress(psutil.NoSuchProcess):
                process.kill()
        self._process.wait()

    def list_tasks(self) -> list[Task]:
        log = self.folder / "tasks.jsonl"
        return [Task(**json.loads(line)) for line in log.read_text().splitlines()] if log.exists() else []
