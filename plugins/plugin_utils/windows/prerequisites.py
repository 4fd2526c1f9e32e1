# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks what a fresh Windows server may lack: drives, a runtime, the manager, and a user for its installer."""

from __future__ import annotations

import contextlib
import ntpath
import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common import server_traits
from ...module_utils.common.errors import EventStoreError, Problem
from ...module_utils.config.plan_types import MachinePlan, read_home_version
from ...module_utils.host.windows import network, script, services
from ..common.windows_host import FILE, WindowsHost, format_command_line
from ..deploy import server_archive

# The newest of the three files of the Visual C++ runtime that duckdb.dll imports; librdkafka brings the other two.
RUNTIME = "vcruntime140_1.dll"
_OPTIONS = "eventstore_database_options"


def group_paths_by_drive(machine: MachinePlan) -> dict[str, dict[str, str]]:
    """Map the letter of each planned drive to its directories, each by the variable that sets it."""
    paths = []
    for node in machine["nodes"]:
        options = node["options"]
        paths += [("eventstore_data_dir", options["Db"]), ("eventstore_log_dir", options.get("Log"))]
        paths.append((f"Index in {_OPTIONS}", options.get("Index")))
    if machine["manager"]:
        paths.append(("eventstore_manager_log_dir", machine["manager"]["options"].get("Log")))
    paths += [("eventstore_root", machine["software"]["root"]), ("eventstore_config_dir", machine["config_dir"])]
    drives: dict[str, dict[str, str]] = {}
    for variable, path in paths:
        if path and path[1:2] == ":":
            drives.setdefault(path[0].lower(), {}).setdefault(variable, path)
    return drives


def report_missing_drive(drive: str, why: str, paths: t.Mapping[str, str]) -> Problem:
    """Report a drive that cannot be used, with the variables whose value or default is on it."""
    planned = ", ".join(f"{variable} is {path}" for variable, path in paths.items())
    hint = f"Bring the drive online, or set {' and '.join(paths)} to another drive"
    return Problem("no-drive", f"drive {drive}: cannot be used ({why.rstrip('.')}), but {planned}", hint)


def list_parts(machine: MachinePlan) -> list[str]:
    """Return the parts that ``check_runtime`` runs first, for a prefetch."""
    return [script.query_system_file(RUNTIME)] if _get_traits(machine).needs_vc_runtime else []


def check_manager(host: WindowsHost, machine: MachinePlan, *, installed: bool, is_new: bool) -> t.Iterator[Problem]:
    """Report software without the vendor's manager, if the plan has one. Only a new host can do without it."""
    if machine["manager"] and _has_file(host, machine, network.MANAGER_PROGRAM, installed=installed) is False:
        software = machine["software"]
        where = software["home"] if installed else f"eventstore_archive {software['archive']}"
        other_way = (
            "; or set eventstore_cluster_mode: nodes and eventstore_windows_wrapper, with which NSSM runs the nodes"
            if is_new
            else ". Without it, this cluster cannot be upgraded in place: move its data to a new cluster"
        )
        yield Problem(
            "no-manager",
            f"{where} has no {network.MANAGER_PROGRAM}, without which there is no manager on Windows",
            f"Use the vendor's commercial archive, which includes the manager{other_way}",
        )


def check_runtime(host: WindowsHost, machine: MachinePlan, *, installed: bool) -> t.Iterator[Problem]:
    """Report a missing Visual C++ runtime, if the planned version needs it and does not bring it."""
    for part in list_parts(machine):
        if host.answer(part, where=RUNTIME).kind != FILE and not _has_file(host, machine, RUNTIME, installed=installed):
            yield Problem(
                "no-runtime",
                f"version {read_home_version(machine['software'])} needs the Visual C++ runtime, and the "
                f"host has no {RUNTIME}",
                "Install Microsoft's Visual C++ Redistributable for x64 on the host: vc_redist.x64.exe /install "
                "/quiet /norestart. From 26.1 on, the server does not need it",
            )


def warn_of_installer(machine: MachinePlan) -> t.Iterator[str]:
    """Name the command that the operator may have to run for a manager that has no service yet.

    It is no refusal: only the attempt shows whether the installer works, and it needs the unpacked software.
    """
    manager = machine["manager"]
    if manager and _get_traits(machine).installer_needs_logon:
        command = format_command_line(*services.install(manager["program"], manager["service"], manager["config"]))
        yield (
            "Before 5.0.0 the installer of the vendor's manager may do nothing in a remote session. If playbook site "
            f"then stops, log on to each host as an administrator, run {command} and run the playbook again."
        )


def _get_traits(machine: MachinePlan) -> server_traits.Traits:
    return server_traits.traits(read_home_version(machine["software"]))


def _has_file(host: WindowsHost, machine: MachinePlan, name: str, *, installed: bool) -> bool | None:
    """Tell whether a file is next to the node's program, on the host or else in the archive; None if unknown."""
    software = machine["software"]
    if installed:
        return host.kind_of(ntpath.join(software["home"], name)) == FILE
    if not software["archive"] or "://" in software["archive"]:
        return None
    with contextlib.suppress(AnsibleError, EventStoreError):  # preflight reports an archive that does not fit
        wanted = server_archive.Wanted.of(software, host.find_file(software["archive"]), is_for_windows=True)
        return name.lower() in map(str.lower, server_archive.read(wanted).top_level)
    return None
