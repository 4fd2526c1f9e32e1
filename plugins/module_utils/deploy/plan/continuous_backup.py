# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that a cluster can have the continuous backup which its inventory asks for.

Only playbook site refuses these problems, so that they never stand in the way of a restore or a failover.
"""

from __future__ import annotations

import typing as t

from ...common.errors import Problem
from ...common.versions import is_newer
from ...config.settings import Found
from . import licence

if t.TYPE_CHECKING:
    from ...config.plan_types import Plan
    from ...config.settings import Settings
    from .variables import HostVariables

VARIABLE = "eventstore_continuous_backup"
# From here on, a batch stays in one chunk, a scavenge has a point, and all nodes have the same headers.
OLDEST_VERSION = "24.10.0"


def check(plan: Plan, inventory: t.Sequence[HostVariables]) -> t.Iterator[Problem]:
    """Yield why a continuous backup could not be restored exactly, or would pause under some leader."""
    staying = [each for each in inventory if each.host in plan["hosts"] and not plan["hosts"][each.host].get("leaving")]
    if not any(machine["continuous_backup"] for machine in staying):
        return
    for machine in staying:
        nodes = plan["hosts"][machine.host]["nodes"]
        if not machine["continuous_backup"]:
            if any(node["role"] == "voting" for node in nodes):
                text = f"{VARIABLE} is set for other hosts only, so nothing would be uploaded while this one leads"
                yield Problem("wrong-value", text, "Set it for the whole cluster", machine.host)
            continue
        for needed in ("backup_repository", "backup_schedule"):
            if not machine[needed]:
                text = f"{VARIABLE} continues the backups in a repository, but eventstore_{needed} is not set"
                yield Problem("wrong-value", text, f"Set it, or remove {VARIABLE}", machine.host)
        settings = [licence.read_planned_settings(plan["version"], node) for node in nodes]
        for obstacle in sorted({_find_obstacle(plan["version"], each) for each in settings} - {""}):
            yield Problem("wrong-value", f"{VARIABLE} is set, but {obstacle}", f"Remove {VARIABLE}", machine.host)


def _find_obstacle(version: str, node: Settings) -> str:
    """Return why a node with this version and these settings cannot have a continuous backup; empty if it can."""
    if is_newer(OLDEST_VERSION, version):
        return f"it needs version {OLDEST_VERSION} or later, not {version}"
    for switch in ("EncryptionAtRest.Enabled", "Archive.Enabled", "MemDb"):
        if node.is_on(switch) is not False:
            return f"it does not work with {switch}"
    for option, plain in (("DbLogFormat", "v2"), ("Transform", "identity")):
        found = node.find(option)
        if isinstance(found, Found) and found.value.lower() != plain:
            return f"it does not work with {option}: {found.value}"
    return ""
