# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Which version a service was started in last, as its provider left it on the disk. Nothing need run for that."""

from __future__ import annotations

import ntpath
import os
import typing as t
from pathlib import Path, PurePosixPath

from ansible_collections.eventstore.cluster.plugins.module_utils.database import WRITER
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import (
    InspectedMachine,
    MachinePlan,
    servers,
    units,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.daemon import Record
from ansible_collections.eventstore.cluster.plugins.module_utils.versions import OTHER_VERSION, Version, release

NODE_EXECUTABLE = "--node-executable"


def version_of(command: t.Sequence[str]) -> str:
    """The version whose directory the database node's program is in; empty if it is in none."""
    program = dict(zip(command, command[1:])).get(NODE_EXECUTABLE) or (command[0] if command else "")
    return next(filter(release, reversed(PurePosixPath(program).parts[:-1])), "")


def last_versions(machine: InspectedMachine) -> dict[str, str]:
    """Service -> version, of the services of a machine's plan for which it is known."""
    found = {}
    for service in units(machine):
        commands = (_command(machine, name) for name in _names(machine, service["service"]))
        version = next(filter(None, map(version_of, commands)), "") or _stopped_in(machine) or _only_possible(machine)
        if version:
            found[service["service"]] = version
    return found


def problems(found: t.Mapping[str, str], version: str) -> t.Iterator[Problem]:
    """The services that last ran another version than the planned one. ``found``: service -> that version."""
    for service, last in found.items():
        if last != version:
            yield Problem(
                OTHER_VERSION,
                f"{service} last ran {last}, but eventstore_version is {version}",
                f"To upgrade: playbook rolling_upgrade, or full_stop_upgrade, while the cluster runs {last}; each also "
                f"finishes an interrupted upgrade. To keep the version: -e eventstore_version={last}. If you know that "
                f"the data have version {version}: -e preflight_last_version={version}",
            )


def _names(machine: InspectedMachine, service: str) -> list[str]:
    """The service, and the manager that ran its node before there were none."""
    managers = (service.removesuffix(f"-{node['name']}") for node in machine["nodes"] if not machine["manager"])
    return list(dict.fromkeys([service, *managers]))


def _command(machine: InspectedMachine, service: str) -> list[str]:
    if systemd.runs(machine["provider"]):
        return systemd.installed_command(service)
    record = Record.read(Path(machine["run_dir"]) / f"{service}.pid")
    return list(record.argv) if record else []


def waiting(machine: MachinePlan) -> list[Path]:
    """Configuration files of the planned version next to those in use that are not yet what is in use."""
    version = os.path.basename(machine["software"]["home"])
    files = [(Path(f"{service['config']}.{version}"), Path(service["config"])) for service in servers(machine)]
    return [
        path for path, used in files if path.is_file() and used.is_file() and path.read_bytes() != used.read_bytes()
    ]


def full_stop_mark(machine: MachinePlan) -> Path:
    """The file that is there from when a healthy cluster may be stopped for the planned version until that runs."""
    first = machine["nodes"][0]["config"] if machine["nodes"] else f"{machine['config_dir']}/left"
    return Path(f"{first}.{ntpath.basename(machine['software']['home'])}.full-stop")


def _stopped_in(machine: InspectedMachine) -> str:
    """The version from which an interrupted full stop came: the managers of 5.x are removed before a node starts."""
    mark = full_stop_mark(machine)
    version = mark.read_text("utf-8").partition(" ")[0] if mark.is_file() else ""
    return version if release(version) else ""


def _only_possible(machine: MachinePlan) -> str:
    """A plain process leaves no trace after a boot, but data that are there were not written by what is not there.

    Without configuration, playbook remove has run, which keeps the data and removes the version that had them.
    """
    home = Path(machine["software"]["home"])
    nodes = [node for node in machine["nodes"] if os.path.exists(node["config"])]
    has_data = any(os.path.exists(os.path.join(node["options"]["Db"], WRITER)) for node in nodes)
    if not has_data or home.is_dir():
        return ""
    others = [path.name for path in home.parent.glob("*") if path.is_dir()]
    return max(filter(release, others), key=Version.parse, default="")


__all__ = ["full_stop_mark", "last_versions", "problems", "version_of", "waiting"]
