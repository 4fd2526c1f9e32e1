# SPDX-License-Identifier: GPL-3.0-or-later
"""A stand-in for systemctl that keeps the states of units. It starts nothing: tests/integration/hosts has systemd."""

from __future__ import annotations

import os
import re
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.host import programs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import calendar, timers
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd

if t.TYPE_CHECKING:
    from pathlib import Path

    import pytest

LONG_AGO = 1000


class Systemd:
    """Has its units and stamps in ``folder``. ``commands``: all that change something. ``refused``: those that fail."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.folder, self.state = folder, "running"
        self.active: set[str] = set()
        self.enabled: set[str] = set()
        self.elapsed: set[str] = set()
        self.refused: set[str] = set()
        self.commands: list[str] = []
        self._run_program = programs.run
        monkeypatch.setattr(programs, "run", self._run)
        monkeypatch.setattr(systemd, "BOOTED", folder)
        monkeypatch.setattr(systemd, "UNITS", folder)
        monkeypatch.setattr(timers, "STAMPS", folder)

    def age_stamps(self) -> None:
        for path in self.folder.glob("stamp-*"):
            os.utime(path, (LONG_AGO, LONG_AGO))

    def has_new_stamp(self, timer: str) -> bool:
        return (self.folder / f"stamp-{timer}").stat().st_mtime > LONG_AGO

    def _run(self, argv: t.Sequence[str], **how: t.Any) -> tuple[int, str, str]:
        if argv[0] != "systemctl":
            return self._run_program(argv, **how)
        verb, *names = (word for word in argv[1:] if not word.startswith("--"))
        if verb in self.refused:
            return 1, "", "Access denied"
        if verb == "show":
            return 0, "\n".join(map(self._show, names)), ""
        if verb == "is-system-running":
            return int(self.state != "running"), f"{self.state}\n", ""
        self.commands.append(" ".join((verb, *names)))
        states = self.active if verb in ("start", "stop") else self.enabled
        (states.update if verb in ("start", "enable") else states.difference_update)(names)
        return 0, "", ""

    def _show(self, name: str) -> str:
        path = self.folder / name
        lines = [
            f"Id={name}",
            f"LoadState={'loaded' if path.exists() else 'not-found'}",
            f"ActiveState={'active' if name in self.active else 'inactive'}",
            f"SubState={'elapsed' if name in self.elapsed else 'waiting' if name in self.active else 'dead'}",
            f"UnitFileState={'enabled' if name in self.enabled else 'disabled'}",
        ]
        for schedule in re.findall("OnCalendar=(.*)", path.read_text() if path.exists() else ""):
            normalized = calendar.read_schedule(schedule).normalized
            lines.append(f"TimersCalendar={{ OnCalendar={normalized} ; next_elapse= }}")
        return "\n".join(lines) + "\n"
