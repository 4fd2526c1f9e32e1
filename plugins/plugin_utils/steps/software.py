# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives the call of es_distribution from the plan, and creates the account that it needs."""

from __future__ import annotations

import typing as t

from ...module_utils.config.plan_types import read_home_version
from ...module_utils.config.state_types import get_host_state
from ...module_utils.deploy.plan.services import build_service_entries
from ...module_utils.deploy.reports.new_host_diff import Subject
from ...module_utils.recovery.jobs import settings
from ..common import modules
from ..common.inventory_variables import Reader
from ..common.zipapp import manager

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Software
    from ...module_utils.config.state_types import HostState
    from ..common.action import Action
    from ..deploy.work import Work


def install(work: Work, copy_of: str | None = None) -> None:
    """Install the software and the manager, and create their account and directories, unless the host leaves."""
    action = work.action
    if build_service_entries(action.plan["hosts"][action.host]):
        create_account(work, copy_of)
        work.run(Subject.SOFTWARE, modules.DISTRIBUTION(build_arguments(action, copy_of)))
        open_to_own_account(work)


def describe_source(software: Software, look: HostState, copy_of: str | None = None) -> modules.DistributionOptions:
    """Return the arguments that say where the software comes from. ``copy_of`` counts if the plan has no source."""
    archive = str(software["archive"] or "")
    is_url, package = "://" in archive, software["package"] or None
    if software.get("is_package_fallback") and (copy_of or look.get("software_installed")):
        package = None
    return {
        "home": software["home"],
        "src": None if is_url else archive or None,
        "url": archive if is_url else None,
        "package": package,
        "copy_of": None if archive or package else copy_of or None,
        "checksum": software["checksum"] or None,
        "executable": software["executable"],
    }


def build_arguments(action: Action, copy_of: str | None = None) -> modules.DistributionOptions:
    """Return the arguments of es_distribution for the host. Only ``url`` can hold a secret."""
    machine, look = action.plan["hosts"][action.host], get_host_state(action.variables)
    program, wrapper = locate_manager(action), machine.get("wrapper")
    programs: list[t.Mapping[str, object]] = []
    if program:
        programs.append({"src": manager(), "dest": program})
    elif wrapper:
        programs.append(wrapper)
    directories = list(machine["directories"])
    if lost_home := look.get("lost_home"):
        directories.append(lost_home)
    return {
        **describe_source(machine["software"], look, copy_of),
        "keep_versions": machine["software"]["keep_versions"],
        "programs": programs,
        "config_dir": machine["config_dir"],
        "directories": list(dict.fromkeys(directories)),
        "owner": machine["user"] or None,
        "group": machine["group"] or None,
    }


def create_account(work: Work, copy_of: str | None = None) -> None:
    """Create the account of the services, where preflight has found none."""
    machine, look = work.action.plan["hosts"][work.action.host], get_host_state(work.action.variables)
    user, group = look.get("absent_user"), look.get("absent_group")
    source = describe_source(machine["software"], look, copy_of)
    if (user or group) and (source["url"] or source["package"]):
        work.run(Subject.SOFTWARE, modules.DISTRIBUTION(source))  # checks the archive before anything else is created
    if group:
        work.run(Subject.ACCOUNT, modules.GROUP({"name": group, "system": True}))
    if user:
        account: modules.UserOptions = {
            "name": user,
            "group": machine["group"] or user,
            "home": look["absent_home"],
            "system": True,
            "create_home": False,
            "shell": "/usr/sbin/nologin",
        }
        work.run(Subject.ACCOUNT, modules.USER(account))


def open_to_own_account(work: Work) -> None:
    """Let the operator's own account on Windows run a new version, whose directory is closed to other users."""
    action = work.action
    machine, look = action.plan["hosts"][action.host], get_host_state(action.variables)
    versions = look.get("last_versions", {}).values()
    is_new = versions and read_home_version(machine["software"]) not in versions
    if look.get("own_account") and is_new and build_service_entries(machine):
        from ..common.windows_host import WindowsHost
        from ..windows.account import open_software

        host = WindowsHost(action, action.host, work.check)
        changed = open_software(host, look["own_account"], machine["software"]["home"])
        work.add(Subject.SOFTWARE, {"changed": changed, "commands": host.commands})


def locate_manager(action: Action) -> str:
    """Return the path of the built-in manager; empty if unused, as on Windows, which has the vendor's."""
    machine = action.plan["hosts"][action.host]
    is_needed = (
        machine["manager"]
        or machine["exporter"]
        or settings.read_schedules(Reader.of(action).read_all(settings.SCHEDULES.values()))
    )
    return settings.locate_program(machine) if is_needed and machine["platform"] == "linux" else ""
