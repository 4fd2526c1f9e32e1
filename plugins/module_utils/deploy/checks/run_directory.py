# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the unit of a manager finds its run directory, also after a reboot."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

from ...common.errors import Problem
from ...host.files import locations
from ...service.providers import systemd, unit_files

if t.TYPE_CHECKING:
    from ...config.plan_types import InspectedMachine

CODE = "run-directory"
_HIDDEN = ("/tmp", "/var/tmp", "/dev")  # noqa: S108 -- the unit has its own of these
_IN_MEMORY = ("tmpfs", "ramfs")


def check(machine: InspectedMachine) -> t.Iterator[Problem]:
    """Yield a problem if systemd could not start the manager at boot. It makes the directory only below /run."""
    if not machine["manager"] or not systemd.runs(machine["provider"]):
        return
    if unit_files.find_below_run(Path(machine["run_dir"], machine["manager"]["service"])):
        return
    path = Path(os.path.realpath(machine["run_dir"]))
    if any(path.is_relative_to(hidden) for hidden in _HIDDEN):
        reason = "is hidden from the manager by its unit, and may be emptied at boot"
    elif _is_in_memory(path):
        reason = "is in memory, so the manager would not start after a reboot"
    else:
        return
    text = f"eventstore_run_dir {machine['run_dir']} {reason}"
    yield Problem(CODE, text, "Remove the variable, or set it to a directory below /run or on a disk")


def _is_in_memory(path: Path) -> bool:
    """Tell whether a reboot empties the file system of a path, and keeps that of the units."""
    above = [mount for mount in locations.read_mounts() if path.is_relative_to(mount.point)]
    mount = max(reversed(above), key=lambda mount: len(mount.point.parts), default=None)
    return mount is not None and mount.kind in _IN_MEMORY and not systemd.UNITS.is_relative_to(mount.point)
