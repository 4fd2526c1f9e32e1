# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that a task names the unit that runs its node. A stop of another unit would succeed, and stop nothing."""

from __future__ import annotations

import os

from ...common.errors import Remedy, ServiceError, Shell
from ...host import procfs
from ..providers import systemd
from ..running import process_tree
from . import foreign_services, foreign_unit

SUFFIX = ".service"
LIST_UNITS = Remedy("To list the services", Shell("", "systemctl list-units --all --type=service"))


def strip_suffix(name: str) -> str:
    """Return the name of a service without ``.service``, unless an earlier release has installed it with both."""
    return name if systemd.read_installed_command(name) else name.removesuffix(SUFFIX)


def refuse_wrong(name: str, config: str | None, *, retires: bool = False) -> None:
    """Raise ServiceError if the name is wrong: that unit runs no node, and another unit runs the one that is meant.

    The node that is meant has the file ``config``. Without that file, any node may be meant, but only if the named unit
    cannot start one. ``retires``: the task switches the unit off for good. ``_may_run_beside`` has the exceptions.
    """
    unit = f"{name}{SUFFIX}"
    units = {pid: procfs.unit(pid) for pid in foreign_services.nodes()}
    others = {pid: other for pid, other in units.items() if other not in ("", unit)}
    if not others or unit in units.values():
        return
    if config:
        wanted = os.path.realpath(config)
        others = {pid: other for pid, other in others.items() if process_tree.find_config_file(pid) == wanted}
    elif _can_start(unit):
        return
    for pid, other in others.items():
        if not _may_run_beside(name, other, pid, retires=retires):
            raise ServiceError(
                f"the database node runs in {other}, not in {unit}",
                where="name",
                hint=f"Nothing was changed. Set name: {other.removesuffix(SUFFIX)}",
            )


def _may_run_beside(name: str, other: str, pid: int, *, retires: bool) -> bool:
    """Tell whether the service ``name`` can be the right one, although the unit ``other`` runs the node ``pid``."""
    template, at, _instance = name.partition("@")
    if at and other.startswith(f"{template}@"):
        return True  # each instance of a template is a node of its own, even if they share a file
    if retires and systemd.find_installed_service(pid):
        return True  # a unit of this collection has taken the place of the one that is switched off
    # A node that cron or a login has started has no unit of its own. The task stops it after the usual checks.
    return bool(foreign_unit.explain_sharing(other, pid))


def _can_start(unit: str) -> bool:
    is_barred = (systemd.UNITS / f"{unit}.d" / foreign_services.BARRED).exists()
    return systemd.show(unit, "LoadState")["LoadState"] == "loaded" and not is_barred
