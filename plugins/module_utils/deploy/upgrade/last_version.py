# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the version that a service last ran from the files of its provider. Nothing has to run for that."""

from __future__ import annotations

import ntpath
import os
import typing as t
from pathlib import Path

from ...common.data_files import WRITER
from ...common.errors import Again, Playbook, Problem, Remedy, append_remedies
from ...common.versions import OTHER_VERSION, Version, is_newer, parse_release
from ...config.plan_types import InspectedMachine, MachinePlan, list_machine_servers, list_machine_units
from ...database import history_marker
from ...service.providers import systemd
from ...service.providers.installed_command import parse_command_version
from . import note


def read_last_versions(machine: InspectedMachine) -> dict[str, str]:
    """Map each service of a machine's plan to the version that it last ran, where that is known."""
    found = {}
    for service in list_machine_units(machine):
        commands = (_read_command(machine, name) for name in _list_service_names(machine, service["service"]))
        version = (
            next(filter(None, map(parse_command_version, commands)), "")
            or _read_version_before_full_stop(machine)
            or _read_marked_version(machine)
            or _infer_from_software(machine)
        )
        if version:
            found[service["service"]] = version
    return found


def compare_last_versions(found: t.Mapping[str, str], version: str) -> t.Iterator[Problem]:
    """Refuse services that last ran another version than the planned one. ``found``: service -> that version."""
    for service, last in found.items():
        if last == version:
            continue
        hint, remedies = advise_on_other_version(last, version)
        hint = f"{append_remedies(hint, remedies)}. {describe_override(version)}"
        text = f"{service} last ran {last}, but eventstore_version is {version}"
        yield Problem(OTHER_VERSION, text, hint, remedies=remedies, subject=last)


def describe_override(version: str) -> str:
    """Return the sentence on how to turn off the check of the last version. It comes after the safe ways."""
    return f"Only if you know that the data have version {version}, set preflight_last_version to it with -e"


def advise_on_other_version(found: str, planned: str) -> tuple[str, list[Remedy]]:
    """Return the hint and the remedies for nodes that run, or last ran, another version than the planned one."""
    from . import matrix  # rarely used

    keep = Remedy("To keep the version", Again({"eventstore_version": found}))
    if is_newer(found, planned):
        return "The inventory is older than the host", [keep]
    start, end = parse_release(found), parse_release(planned)
    edge = matrix.find_edge(start, end) if start and end else None
    playbook = "full_stop_upgrade" if edge and edge.mode == matrix.STOP_ALL else "rolling_upgrade"
    command = Playbook(playbook) if edge else Playbook("upgrade_plan", {"upgrade_to": planned})
    upgrade = Remedy("To upgrade, or to finish an upgrade", command)
    return "Only the playbooks for upgrades change the version", [upgrade, keep]


def _list_service_names(machine: InspectedMachine, service: str) -> list[str]:
    """Return the name of the service, and that of the manager that ran its node up to 5.x."""
    managers = (service.removesuffix(f"-{node['name']}") for node in machine["nodes"] if not machine["manager"])
    return list(dict.fromkeys([service, *managers]))


def _read_command(machine: InspectedMachine, service: str) -> list[str]:
    if systemd.runs(machine["provider"]):
        return systemd.read_installed_command(service)
    from ...service.providers import daemon  # rarely used

    record = daemon.Record.read(Path(machine["run_dir"]) / f"{service}.pid")
    return list(record.argv) if record else []


def list_staged_files(machine: MachinePlan) -> list[Path]:
    """Return the staged files of the planned version that differ from the files in use."""
    version = os.path.basename(machine["software"]["home"])
    files = [
        (Path(f"{service['config']}.{version}"), Path(service["config"])) for service in list_machine_servers(machine)
    ]
    return [
        path for path, used in files if path.is_file() and used.is_file() and path.read_bytes() != used.read_bytes()
    ]


def locate_full_stop_mark(machine: MachinePlan) -> Path:
    """Return the file that exists from the start of a full stop of a healthy cluster until the new version runs."""
    first = machine["nodes"][0]["config"] if machine["nodes"] else f"{machine['config_dir']}/left"
    return Path(f"{first}.{ntpath.basename(machine['software']['home'])}.full-stop")


def _read_version_before_full_stop(machine: InspectedMachine) -> str:
    """Return the version before an interrupted full stop, which removes the managers of 5.x before a node starts."""
    mark = locate_full_stop_mark(machine)
    version = mark.read_text("utf-8").partition(" ")[0] if mark.is_file() else ""
    return version if parse_release(version) else ""


def _read_marked_version(machine: MachinePlan) -> str:
    """Return the version that has marked the data, if it is newer than planned, or an upgrade is unfinished.

    A reinstall leaves no other trace. Nor does a boot without systemd while both versions are installed.
    """
    is_upgrading = any(os.path.exists(f"{node['config']}{note.SUFFIX}") for node in machine["nodes"])
    planned = os.path.basename(machine["software"]["home"])
    marks = (history_marker.read_mark(node["options"]["Db"]) for node in machine["nodes"] if node["options"].get("Db"))
    return next((mark.version for mark in marks if mark and (is_upgrading or is_newer(mark.version, planned))), "")


def _infer_from_software(machine: MachinePlan) -> str:
    """Infer the last version from the installed ones, if there are data and the planned version is not installed.

    A plain process leaves no other trace after a boot.

    Without configuration, playbook remove has run, which keeps the data and removes the version that had them.
    """
    home = Path(machine["software"]["home"])
    nodes = [node for node in machine["nodes"] if os.path.exists(node["config"])]
    has_data = any(os.path.exists(os.path.join(node["options"]["Db"], WRITER)) for node in nodes)
    if not has_data or home.is_dir():
        return ""
    others = [path.name for path in home.parent.glob("*") if path.is_dir()]
    return max(filter(parse_release, others), key=Version.parse, default="")
