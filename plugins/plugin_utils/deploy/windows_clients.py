# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the TCP clients of a node on Windows, in the host's sockets and at the end of the server's logs."""

from __future__ import annotations

import fnmatch
import ntpath
import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.endpoint import Endpoint
from ...module_utils.common.errors import EventStoreError
from ...module_utils.deploy.upgrade.obstacles import clients
from ...module_utils.deploy.upgrade.obstacles.clients import Client
from ...module_utils.host.windows import answers, data_script, script
from ..common.remote.logins import visit_host
from ..common.windows_host import WindowsHost

if t.TYPE_CHECKING:
    from ..common.action import Action

TAIL_BYTES = 1024 * 1024  # of each file. They pass through PowerShell, which is slow


def find_clients(
    action: Action, host: str, tcp_port: int, log: str | None, tls_port: int = 0
) -> tuple[list[Client], list[str]]:
    """Return the clients of a node, and what could not be checked. ``log``: the directory of its logs, if known."""
    found: list[Client] = []
    places = "the sockets and the log"
    try:
        with visit_host(action, host) as visitor:
            windows = WindowsHost(visitor, host, is_dry_run=False)
            found += clients.select_connected(_list_connections(windows), tcp_port, tls_port)
            places = "the log"
            for path, size in _list_logs(windows, log) if log else ():
                # The size in a directory lags behind while a process writes to the file, so more is asked for.
                call = script.read_part(path, max(0, size - TAIL_BYTES), 4 * TAIL_BYTES)
                if said := windows.ask(call, expected="PART", where=path):
                    found += clients.parse_log(answers.decode_content(said).splitlines())
    except (AnsibleError, EventStoreError, ValueError) as error:
        return found, [f"The TCP clients in {places} of {host}: {' '.join(str(error).split())}"]
    return found, [] if log else ["The TCP clients in the server's log, whose directory the inventory does not name"]


def _list_connections(host: WindowsHost) -> t.Iterator[tuple[Endpoint, Endpoint]]:
    for row in filter(None, host.ask(data_script.list_connections(), expected="CONNECTIONS", where="ports").split("|")):
        _state, local, remote = row.split(" ")
        yield _split_address(local), _split_address(remote)


def _split_address(text: str) -> Endpoint:
    address, _colon, port = text.rpartition(":")
    return Endpoint(address.strip("[]"), int(port))


def _list_logs(host: WindowsHost, directory: str) -> t.Iterator[tuple[str, int]]:
    """Yield the path and the size of each log of the last days."""
    names = sorted(entry.name for entry in _list_entries(host, directory) if entry.is_directory)
    for folders, patterns in clients.LOG_FILES.items():
        for folder in fnmatch.filter(names, folders)[-clients.LOG_DAYS :]:
            sizes = {entry.name: entry.size for entry in _list_entries(host, ntpath.join(directory, folder))}
            for pattern in patterns:
                for name in fnmatch.filter(sorted(sizes), pattern)[-clients.LOG_DAYS :]:
                    yield ntpath.join(directory, folder, name), sizes[name]


def _list_entries(host: WindowsHost, directory: str) -> list[data_script.Entry]:
    return data_script.parse_entries(host.ask(data_script.list_entries(directory), expected="ENTRIES", where=directory))
