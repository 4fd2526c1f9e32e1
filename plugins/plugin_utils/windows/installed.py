# SPDX-License-Identifier: GPL-3.0-or-later
"""The work of es_service on Windows for a task that only names the service of a manager, which stays as it is."""

from __future__ import annotations

import ntpath
import typing as t
from dataclasses import replace

from ...module_utils.common.errors import EventStoreError, ServiceError
from ...module_utils.config.options import VERSIONS
from ...module_utils.host.windows import command, network
from ...module_utils.service import states
from ...module_utils.service.controlling.catching_up import wait_until_caught_up
from ...module_utils.service.request import ServiceOptions
from ...module_utils.service.running import manager_cluster
from ...module_utils.service.starting.conditions import StartReason
from ...module_utils.service.states import Kind, State
from ...module_utils.service.stopping.conditions import Stop
from . import servers
from .registration import KeptRegistration
from .service import Params, WindowsService, refuse_unsupported

if t.TYPE_CHECKING:
    from ...module_utils.service.stopping.permission import Permission
    from ..common.windows_host import WindowsHost


def accepts(host: WindowsHost, params: Params) -> bool:
    """Tell whether the task leaves the definition to an installed service, and that service runs a manager."""
    if params["kind"] == Kind.DATABASE or not states.may_be_installed(params):
        return False
    found = servers.Server(host, params).again()
    if found.state is None and not params["kind"]:
        hint = "Check the name with Get-Service. To install the service, add the options kind, executable and config"
        raise ServiceError("this host has no such service", where=params["name"], hint=hint)
    return command.is_server(found.settings.program, is_node=False) and not found.settings.is_deleted


def run(host: WindowsHost, params: Params) -> dict[str, t.Any]:
    """Return the result of a task that ``accepts`` has accepted."""
    line = servers.Server(host, params).again().settings.program
    named = command.parse_config(line)
    config = params["config"] or (named if ntpath.isabs(named) else None)
    if not config and params["state"] != State.STOPPED:
        problem = "the command line of the service has no absolute path of the manager's configuration file"
        raise ServiceError(problem, where=params["name"], hint="Nothing was changed. Add the option config")
    completed = {
        **params,
        "kind": "manager",
        "executable": command.parse_program(line),
        "config": config,
        "version": params["version"] or VERSIONS[-1],  # which has the options of all versions with managers
        "writable": [],
    }
    refuse_unsupported(completed)
    service = InstalledManager(host, completed)
    if service.request.context.step is states.Step.DISCOVER:
        return service.describe()
    return service.bring_to(params["state"], service.cluster.make_peers(service.request))


class InstalledManager(WindowsService):
    """An installed manager and its ``cluster``. Making it changes nothing."""

    def __init__(self, host: WindowsHost, params: Params) -> None:
        super().__init__(host, params)
        self.request = ServiceOptions.parse(params)
        self._server.prefetch("restarted", self._program)
        self._server.read()
        self._registration = KeptRegistration(host, self._server, params, self._result)
        self._manager = self._read_manager()
        self.cluster = manager_cluster.ManagerCluster(self._manager)

    def _read_manager(self) -> manager_cluster.Manager:
        server, state = self._server, self._params["state"]
        starts = state == State.RESTARTED or (state == State.STARTED and not server.found.runs)
        files = server.files(required=starts)
        try:
            nodes = server.read_nodes(files.effective) if files.effective else []
        except EventStoreError:
            if starts:
                raise
            nodes = []
        manager = manager_cluster.Manager(files.effective, nodes, Stop(self._name, ()), is_remote=True)
        if not server.found.runs:
            return manager
        running = server.running(files)
        # A line of the watchdog file without --config can start a node that ``files`` lack.
        size = running.cluster_size if running.cluster_size == manager.planned.cluster_size else None
        held = network.find_held_endpoints(server.found.pid or 0, servers.find_listeners(self._host))
        return replace(manager, running=Stop(self._name, tuple(running.addresses.values()), size), listening=held)

    def describe(self) -> dict[str, t.Any]:
        return self.cluster.describe(self.request, is_running=self._server.found.runs)

    def find_running_nodes(self) -> Stop:
        return replace(super().find_running_nodes(), cluster_size=self.cluster.manager.running.cluster_size)

    def find_obstacles(self, occasion: StartReason) -> list[str]:
        problems = super().find_obstacles(occasion)
        if occasion is StartReason.RESTART and not (self._peers and self._peers.override):
            problems += self.cluster.find_restart_obstacles()
        return problems

    def begin(self, result: states.ServiceOutcome, permitted: Permission) -> None:
        super().begin(result, permitted)
        if not result.seen:
            self._wait_until_in_sync(was_started=True)

    def _check_running(self, files: servers.Files) -> None:
        super()._check_running(files)
        if not self._find_restart_reasons(files):  # a pending change may be what a node needs to join
            self._wait_until_in_sync(was_started=False)

    def _wait_until_in_sync(self, *, was_started: bool) -> None:
        if not self._host.is_dry_run:
            self._result.warnings += wait_until_caught_up(
                self._manager.planned,
                lambda: self.cluster.find_again().make_peers(self.request),
                self._explain_exit,
                self._watch_work(),
                was_started=was_started,
                wait_s=self.request.cluster.wait,
            )
