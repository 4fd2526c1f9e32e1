# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the running servers of a host would start again. Nothing is changed."""

from __future__ import annotations

import contextlib
import typing as t

from ...common import server_traits
from ...common.errors import EventStoreError, Problem
from ...config.options import option_set
from ...config.state_types import DeployedServer, DeployedServers
from ...service.providers import systemd
from ...service.running import next_start
from ...service.running.server_start import Start
from ...service.units import unit_needs, unit_start


def find_start_faults(record: DeployedServers | None) -> list[Problem]:
    """Report why the running servers of this cluster would not come back from a stop or a reboot."""
    if not record:
        return []
    found: list[Problem | None] = []
    data = [node["db"] for node in record["nodes"]]  # other checks report their loss, which site does not cure
    for kind, servers in (("manager", record["managers"]), ("database", record["nodes"])):
        for server in servers:
            version = server["version"]
            if not (server["is_ours"] and server["running"] and version):
                continue
            with contextlib.suppress(EventStoreError, OSError):  # as without become
                found += _check_server(kind, server, version, data)
    return list({problem.text: problem for problem in found if problem}.values())  # a manager's nodes share its unit


def _check_server(
    kind: str, server: DeployedServer, version: str, data: t.Container[str | None]
) -> list[Problem | None]:
    """Read the unit only if something has changed, so that a healthy host costs little."""
    service = server["service"]
    command = systemd.read_installed_command(service) if service else []

    def read_unit() -> Start:
        return unit_start.read_unit(f"{service}.service", own_command=command)

    def read_start() -> Start | None:
        start = read_unit() if server["config"] in command else None
        return start if start and start.is_certain else None

    found = [next_start.check_config(option_set(kind, version), server["config"], read_start)]
    if command:
        paths = [path for path in systemd.read_installed_writable(service) if path not in data]
        gone = list(filter(next_start.is_missing, paths))
        missing = unit_needs.list_missing_directories(read_unit(), gone) if gone else []
        user = systemd.read_installed_account(service)[0]
        found.append(next_start.report_directories(missing) or next_start.check_home(user, version))
    return found


def find_home_to_restore(record: DeployedServers, user: str | None, version: str) -> str:
    """Return the lost home of the services' account, if a unit names it or the version needs it; else ""."""
    home = next_start.find_lost_home(user)
    if not home or not server_traits.traits(version).lock_in_home:
        return ""
    services = [node["service"] for node in record["nodes"] if node["is_ours"] and node["service"]]
    is_named = any(home in systemd.read_installed_writable(service) for service in services)
    return home if is_named or (services and server_traits.traits(version).needs_home) else ""
