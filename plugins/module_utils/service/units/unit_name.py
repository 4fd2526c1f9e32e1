# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Checks that a task names the unit that runs its node. A stop of another unit would succeed, and stop nothing."""

from __future__ import annotations

import os

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Remedy, ServiceError, Shell
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import process_tree
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import foreign_services, foreign_unit

SUFFIX = ".service"
LIST_UNITS = Remedy("To list the services", Shell("", "systemctl list-units --all --type=service"))


def strip_suffix(name: str) -> str:
    """Return the name of a service without ``.service``, unless an earlier release has installed it with both."""
    return name if systemd.read_installed_command(name) else name.removesuffix(SUFFIX)


def refuse_wrong(name: str, config: str | None, *, retires: bool = False) -> None:
    """Raise ServiceError if another unit runs the node with the file ``config``.

    If that file is unknown, any node counts, provided that the named unit cannot run one.
    ``retires``: the task switches the unit off for good, so a unit of this collection may have taken its place.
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
    template, at, _instance = name.partition("@")
    for pid, other in others.items():
        if at and other.startswith(f"{template}@"):  # each instance is a node, even if they share a file
            continue
        if retires and systemd.find_installed_service(pid):
            continue
        # What cron or a login has started is an orphan, which the task stops under its guard.
        if not foreign_unit.explain_sharing(other, pid):
            raise ServiceError(
                f"the database node runs in {other}, not in {unit}",
                where="name",
                hint=f"Nothing was changed. Set name: {other.removesuffix(SUFFIX)}",
            )


def _can_start(unit: str) -> bool:
    is_barred = (systemd.UNITS / f"{unit}.d" / foreign_services.BARRED).exists()
    return systemd.show(unit, "LoadState")["LoadState"] == "loaded" and not is_barred
