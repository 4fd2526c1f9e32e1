# SPDX-License-Identifier: GPL-3.0-or-later
"""A manager, or a node by itself or below NSSM, as a service of Windows: brought to a state, and verified.

What a stop takes down is read from the processes below the service and from what listens for them, never from the task.

The vendor's program installs and removes a manager, ``sc`` a node; ``net`` starts and stops them, and nothing that any
of these says counts: the service control manager tells the state, and an HTTP answer to the controller verifies it.
"""

from __future__ import annotations

import contextlib
import functools
import typing as t
from dataclasses import replace
from pathlib import PureWindowsPath

from ...module_utils.common import server_traits
from ...module_utils.common.endpoint import Endpoint, is_any
from ...module_utils.common.errors import ConfigError, GossipError, HostError, Playbook, Remedy, ServiceError
from ...module_utils.common.versions import is_release
from ...module_utils.common.wait import wait_until
from ...module_utils.config import addresses
from ...module_utils.database.old_index import Rebuild
from ...module_utils.host.activity import wait_while_working
from ...module_utils.host.windows import answers, command, network, script, services
from ...module_utils.service import states
from ...module_utils.service.controlling import order
from ...module_utils.service.defining import upgrade
from ...module_utils.service.defining.secondary_indexes import SecondaryIndexes
from ...module_utils.service.running import next_start, readiness
from ...module_utils.service.starting.conditions import StartReason
from ...module_utils.service.starting.joining import NodeExited
from ...module_utils.service.starting.place import make_place
from ...module_utils.service.states import Kind, State
from ...module_utils.service.stopping import permission
from ...module_utils.service.stopping.conditions import Stop
from ...module_utils.service.stopping.peers import ClusterClient
from ..common.windows_host import FILE, WindowsHost, format_command_line, refuse_options
from . import guard, servers
from .activity import Activity
from .admission import WindowsNodeFiles, make_admission
from .disk import open_directory
from .files import WindowsUpgradeDisk
from .registration import Launch, Registration
from .secondary_indexes import WindowsDirectory

if t.TYPE_CHECKING:
    from ...module_utils.config.effective import Effective
    from ...module_utils.service.starting.admission import Admission

Params = t.Mapping[str, t.Any]

# The time after which the service control manager must know a service that was installed.
SEEN_TIMEOUT_S = 10.0


def refuse_unsupported(params: Params) -> None:
    """Raise ServiceError for a kind, a version or an option that Windows cannot have; none is ignored."""
    refuse_options(params, "arguments", "environment", "group")
    version, is_node = params["version"], params["kind"] == Kind.DATABASE
    traits = server_traits.traits(version)
    # A service that is to be removed can be that of a later version.
    can_be_service = traits.windows_service or params.get("wrapper") or params["state"] == State.ABSENT
    if params["provider"] not in ("auto", "windows"):
        problem = f"provider is {params['provider']}, but this host is Windows"
    elif params["user"] and params["user"] not in services.ACCOUNTS:
        problem = f"user is {params['user']}, but on Windows it is {' or '.join(services.ACCOUNTS)}"
    elif params["state"] == State.RELOADED and not is_node:
        problem = "state is reloaded, but a manager cannot reload"
    elif params["upgrade"] and params["state"] != State.RESTARTED:
        problem = f"state is {params['state']}, but an upgrade is a restart"
    elif params.get("wrapper") and not is_node:
        problem = "wrapper is set, but a manager is a service itself"
    elif can_be_service if is_node else traits.managers:
        return
    elif not is_node:
        problem = f"kind is manager, but {version} has none: managers exist only up to 5.x"
    elif traits.managers:
        problem = "kind is database, but nodes of 3.x to 5.x run only under the service of a manager, or with wrapper"
    else:
        problem = (
            f"a node of {version} cannot be a service of Windows: it does not answer the service control manager. "
            "24.10.6 and later ones of 24.10, and 25.1.0 and later can; the others need wrapper"
        )
    hint = "Nothing was changed. Correct this option of the task"
    raise ServiceError(problem, where=params["name"], hint=hint)


class _Configurations(t.NamedTuple):
    """The files that a service uses now, and those for its next start. They differ only in an upgrade."""

    in_use: servers.Files
    planned: servers.Files


class WindowsService:
    """One service on one host; it implements ``order.Service``. ``look`` sets these attributes."""

    admission: Admission
    _steps: states.Steps
    _files: _Configurations
    _node_files: WindowsNodeFiles

    def __init__(self, host: WindowsHost, params: Params) -> None:
        self._host = host
        self._params = params
        self._server = servers.Server(host, params)
        self._name: str = params["name"]
        self._program = script.check_path(params["executable"], where="executable") if params["executable"] else ""
        self._wrapper = script.check_path(params["wrapper"], where="wrapper") if params.get("wrapper") else ""
        self._config: str = params["config"] or ""
        self._timeout_s: float = params["timeout"]
        self._is_node = params["kind"] == Kind.DATABASE
        # A node exits with 0 to truncate its log, and Windows does not restart a service after that exit code.
        self._restarts_left = server_traits.traits(params["version"]).truncations if self._is_node else 0
        self._result = states.ServiceOutcome()
        self._registration = Registration(host, self._server, params, self._result)
        self._is_new = False
        self._peers: ClusterClient | None = None
        self._opened = contextlib.ExitStack()
        self._staged: upgrade.StagedFiles | None = None
        self._running: servers.Running | None = None
        self._missing_rights: dict[str, bool] = {}
        # What net.exe gave, where it was run together with the installer.
        self._started: list[answers.Ran] = []

    def bring_to(self, state: State, cluster: ClusterClient | None) -> dict[str, t.Any]:
        """Bring the service to one of the states of es_service, and return the result of the task."""
        self._peers = cluster
        with self._opened:
            order.bring_to(self, state, self._result)
        return self._make_result(self._server.files(required=False) if self._staged else self._files.planned)

    # -- order.Service; each result is self._result --------------------------------------------------------------------

    @property
    def name(self) -> str:
        return self._name

    def enables(self, state: State) -> bool:
        return state == State.INSTALLED and self._params["enabled"] is not False

    def look(self, state: State) -> states.Steps:
        self._server.prefetch(state, self._program, self._registration.parts if state in states.PRESENT else ())
        found = self._server.read()
        self._steps = states.choose_steps(state, is_up=found.state == services.RUNNING, runs=found.runs)
        self._staged = self._read_staged_files()
        self._files = self._read_files(state, self._staged)
        if state == State.ABSENT and not self._is_node and found.state is not None and not found.settings.is_deleted:
            self._require_program()
        self._result.warnings += self._files.planned.warnings
        self._node_files = WindowsNodeFiles(self._host, self._files.planned, self._peers, self._opened)
        self.admission = make_admission(self._host, self._params, self._peers, self._node_files)
        return self._steps

    def find_running_nodes(self) -> Stop:
        self._running = self._server.running(self._files.in_use)
        self._node_files.in_use = frozenset().union(*self._running.addresses.values())
        self._node_files.serving = self._running.serving
        return Stop(self._name, tuple(self._running.addresses.values()), self._running.cluster_size)

    def find_obstacles(self, occasion: StartReason) -> list[str]:
        files = self._files.planned
        if files.effective:
            readiness.make_contact(files.effective)  # which refuses a port of 0
        if occasion is StartReason.START:  # before a stop, the service itself holds the ports
            return list(filter(None, [self._explain_taken(files)]))
        self._refuse_wrong_files(occasion)
        problems: list[str] = []
        if occasion is StartReason.RESTART:
            self._node_files.next_folder = self._find_next_folder()
            problems += self._find_port_clashes(files)
        # An upgrade has checked its program, and in check mode an earlier task may bring it.
        is_settled = self._staged or not self._program or (self._host.is_dry_run and occasion is StartReason.RESTART)
        if is_settled or self._host.kind_of(self._program) == FILE:
            return problems
        return [*problems, f"the program {self._program} does not exist"]

    def prepare(self, _result: states.ServiceOutcome, *, present: bool | None) -> None:
        if present:
            self._require_wrapper()
            self._missing_rights = self._registration.missing_rights(self._files.planned)
            self._install(self._server.found, then_start=self._steps.starts and self._can_start_with_installer())

    def permit(self, _result: states.ServiceOutcome, stop: Stop) -> t.ContextManager[permission.Permission]:
        self._refuse_dependants()
        self._result.warnings += self._node_files.warnings
        return guard.permit(self._host, self._peers, stop, hold_s=2 * self._timeout_s)

    def take_down(self, _result: states.ServiceOutcome, permitted: permission.Permission) -> None:
        self._grant_rights()
        running, self._running = self._running, None
        if running:
            self._stop(running, permitted)
        elif self._server.found.runs and not self._host.is_dry_run:
            self._stop_failed()

    def begin(self, result: states.ServiceOutcome, permitted: permission.Permission) -> None:
        self._grant_rights()
        if self._steps.stops and not self._host.is_dry_run:
            self._refuse_taken(self._files.planned)
        stall_s = self._peers.stall_s if self._peers else self._timeout_s
        with self.admission.let_in(result):
            self._start_or_roll_back(self._files.planned, permitted, self._staged, stall_s)
        if not self._host.is_dry_run:
            self._node_files.note_running()

    def wait_until_joined(self) -> None:
        if self.admission.may_discard:
            self.admission.wait_until_joined(self._explain_exit, self._watch_work())

    def settle(self, result: states.ServiceOutcome, state: State) -> None:
        self._grant_rights()
        if self._steps.ends and not self._steps.stops:
            self._warn_of_orphans(self._files.planned)
        with self.admission.let_in(result, runs=True) if state == State.STARTED else contextlib.nullcontext():
            self._apply_settings(state, self._files.planned)
        if state == State.ABSENT and result.changed:
            self._node_files.forget()

    # -- its parts -----------------------------------------------------------------------------------------------------

    def _refuse_wrong_files(self, occasion: StartReason) -> None:
        """Raise ServiceError if the running server, or a node of its manager, would refuse its changed file."""
        is_maintenance = occasion is StartReason.HOLD and self._peers and self._peers.operation.traits.reboots
        if self._staged or not self._server.found.runs or not (occasion is StartReason.RESTART or is_maintenance):
            return
        written = self._files.planned.written
        if all(time <= self._server.found.started for time in written.values()):  # it has started with them
            return
        try:
            unknown = self._server.check_files()
        except ConfigError as error:
            problem = next_start.report_config(error, self._config)
            raise ServiceError.of(replace(problem, text=f"not stopped: {problem.text}", where=self._name)) from error
        if unknown and written.get(self._config, "") > self._server.found.started:
            self._result.warnings.append(
                f"{self._config} has changed, and has options that this collection does not know: "
                f"{', '.join(unknown)}. If {self._name} does not start again, correct or remove them"
            )

    def _find_next_folder(self) -> str:
        """Return the directory of the program if the next start changes it; else empty."""
        launches = (self._registration.launch, self._registration.planned(self._program))
        now, wanted = (PureWindowsPath(command.parse_program(launch.line)).parent for launch in launches)
        return "" if now == wanted else str(wanted)

    def _find_port_clashes(self, files: servers.Files) -> t.Iterator[str]:
        """Report two listeners of a server at one address. Windows lets a wildcard share its port with an address."""
        options = {self._config: files.effective, **{path: node.effective for path, node in files.nodes.items()}}
        for path, effective in options.items():
            for clash in addresses.find_clashes(effective.by_name) if effective else ():
                if clash.is_exact:
                    yield clash.describe(path)

    def _refuse_dependants(self) -> None:
        """Raise ServiceError if a running service depends on this one: net stop would ask whether to stop that too."""
        try:
            names = self._server.list_running_dependants()
        except HostError as error:
            self._result.warnings.append(f"It is not known which services depend on {self._name}: {error}")
            return
        if names:
            stops = "; ".join(format_command_line(*services.stop(name)) for name in names)
            raise self._make_error(
                f"Windows does not stop it while these services, which depend on it, run: {', '.join(names)}",
                f"Nothing was changed. Stop them on the host first, and start them again afterwards: {stops}",
            )

    def _grant_rights(self) -> None:
        """Give the account its rights: after a stop is permitted, and before it is sent."""
        missing, self._missing_rights = self._missing_rights, {}
        self._registration.grant(missing)

    def _read_files(self, state: State, staged: upgrade.StagedFiles | None) -> _Configurations:
        """Read the configuration in use, and that for the next start. Refuse an upgrade that has no rollback."""
        required = state in (State.STARTED, State.RESTARTED) and not self._host.is_dry_run
        in_use = self._server.files(required=required and not staged)
        if not staged:
            return _Configurations(in_use, in_use)
        self._require_rollback()
        planned = self._server.files(required=required, current=lambda path: str(staged.current(PureWindowsPath(path))))
        return _Configurations(in_use, planned)

    def _can_start_with_installer(self) -> bool:
        """Tell whether the default settings of the vendor's installer will do, so that its script can also start."""
        has_settings = self._is_node or self._missing_rights or self._params["user"] or self._params["enabled"] is False
        return not (has_settings or self._staged or self._node_files.is_mirrored or self._host.is_dry_run)

    def _apply_settings(self, state: State, files: servers.Files) -> None:
        """Bring the settings of a service to the state, where nothing is to be started."""
        registration, runs = self._registration, self._server.found.runs
        if state == State.STOPPED:
            registration.disable()
        elif state == State.ABSENT:
            registration.keep_task(is_wanted=False)
            self._uninstall(self._server.found)
        else:
            if not runs:
                registration.set_launch(registration.planned(self._program, is_new=self._is_new))
            if not runs and (self._is_new or self._params["enabled"] is not None):
                registration.keep_task(is_wanted=False)  # which would start what is only to be installed
            registration.keep(is_to_run=runs or self._is_new)
            if runs:
                registration.keep_task(is_wanted=True)
            if state == State.STARTED:
                self._check_running(files)

    def _explain_taken(self, files: servers.Files) -> str:
        """Report a node that has outlived its manager: a second one would be started on its data."""
        taken = ", ".join(self._server.taken(files))
        return taken and (
            f"the service does not run, but the ports of its database nodes are in use: {taken}. If a node of an "
            "earlier manager still runs, stop it first: two nodes corrupt the same data"
        )

    def _refuse_taken(self, files: servers.Files) -> None:
        problem = self._explain_taken(files)
        if problem:
            raise self._make_error(problem, "The service was not started")

    def _warn_of_orphans(self, files: servers.Files) -> None:
        taken = self._server.taken(files)
        if taken:
            self._result.warnings.append(
                f"{self._name} does not run, but the ports of its database nodes are in use: {', '.join(taken)}. If a "
                "node of an earlier manager still runs, stop it on the host before you change its files or software"
            )

    # -- installing ----------------------------------------------------------------------------------------------------

    def _change(self, *commands: t.Sequence[str]) -> list[answers.Ran]:
        """Run what changes the service, and ask for its state in the same start; nothing in check mode."""
        return self._host.change_all(commands, then=self._server.parts)

    def _require_program(self) -> None:
        """Raise ServiceError if the vendor's program, which installs and removes a manager, is missing."""
        if self._program and (self._host.is_dry_run or self._host.kind_of(self._program) == FILE):
            return
        raise self._make_error(
            f"the program {self._program} does not exist" if self._program else "executable is missing",
            "Unpack the vendor's software first, and set executable to its program, which installs and removes the "
            f"service. To remove it without that: sc.exe delete {self._name}",
        )

    def _require_wrapper(self) -> None:
        if self._wrapper and not self._host.is_dry_run and self._host.kind_of(self._wrapper) != FILE:
            raise self._make_error(
                f"the wrapper {self._wrapper} does not exist",
                "Nothing was stopped",
                Remedy("To install it", Playbook("site")),
            )

    def _install(self, found: servers.ServiceState, *, then_start: bool) -> None:
        if found.state is not None and not found.settings.is_deleted:
            return
        if found.settings.is_deleted:
            self._wait_until_gone("it is marked for deletion, so it cannot be installed")
        self._require_program()
        installer = services.install(self._program, self._name, self._config)
        first = services.create(self._wrapper or self._program, self._name) if self._is_node else installer
        self._result.change(self._name, "", "installed\n")
        self._is_new = True
        start = [services.start(self._name)] if then_start else []
        rans = self._change(first, *services.set_recovery(self._name), *start)
        self._started = rans[-1:] if then_start else []
        if not rans:  # what the commands would leave
            account = services.LOCAL_SYSTEM if self._is_node else services.LOCAL_SERVICE
            mode = services.DISABLED if self._is_node else services.DELAYED
            settings = services.Settings(account=account, start_mode=mode, recovery=("restart",), on_error=True)
            self._server.found = servers.ServiceState(services.STOPPED, settings)
            return
        waited = wait_until(self._server.again, lambda look: look.state is not None, timeout_s=SEEN_TIMEOUT_S)
        if not waited.ok and self._is_node:
            raise self._make_error(
                f"Windows has no such service: sc.exe exited with {rans[0].code}: {rans[0].output}",
                "Connect as an administrator",
            )
        if not waited.ok:
            raise services.explain_not_installed(self._name, format_command_line(*installer), rans[0])

    def _uninstall(self, found: servers.ServiceState) -> None:
        if found.state is None:
            return
        self._result.change(self._name, "installed\n", "")
        # The task then has the program of another version.
        is_replaced = self._peers and self._peers.operation.traits.may_change_version
        if not found.settings.is_deleted and (self._is_node or is_replaced):
            self._change(services.delete(self._name))
        elif not found.settings.is_deleted:
            self._change(services.uninstall(self._program, self._name))
        self._wait_until_gone("it was uninstalled, but still exists")

    def _wait_until_gone(self, problem: str) -> None:
        if self._host.is_dry_run:
            return
        waited = wait_until(self._server.again, lambda look: look.state is None, timeout_s=self._timeout_s)
        if waited.ok:
            return
        if waited.last.settings.is_deleted:
            raise self._make_error(
                f"{problem}: Windows keeps it, marked for deletion (1072), while a program holds a handle on it",
                "Close the Services window, Event Viewer and Task Manager on the host, or restart the host; then "
                "run the task again",
            )
        raise self._make_error(
            f"{problem}, and not marked for deletion",
            "In a session without a logged-on user, some releases of the vendor's program do nothing. Run it "
            f"once on the host: {format_command_line(*services.uninstall(self._program, self._name))}",
        )

    # -- starting and stopping -----------------------------------------------------------------------------------------

    def _explain_exit(self) -> str:
        """Return why the service does not run, or "". Start it again if it may have exited to truncate its log."""
        state = self._server.again().state
        if state in (services.STOPPED, services.PAUSED) and self._restarts_left:
            self._restarts_left -= 1
            self._change(self._build_start())
            return ""
        if state == services.PAUSED:
            return "NSSM restarts the node again and again"
        return f"the service is {state or 'gone'}" if state in (None, services.STOPPED) else ""

    def _watch_work(self) -> t.Callable[[], float]:
        return Activity(self._host, lambda: self._server.found.pid).count_steps

    def _build_start(self) -> list[str]:
        """Return the command that starts the node; NSSM is PAUSED while it waits to do that itself."""
        is_paused = self._server.found.state == services.PAUSED
        return services.resume(self._name) if is_paused else services.start(self._name)

    def _stop(self, running: servers.Running, permitted: permission.Permission) -> None:
        """Disable the service first: no scheduled task and no recovery of Windows starts it until it is enabled."""
        if isinstance(permitted, permission.Unstopped):
            permitted.confirm()
        mode = self._server.found.settings.start_mode
        self._registration.remember_mode()
        commands = [services.set_start_mode(self._name, services.DISABLED), services.stop(self._name)]
        rans = [permitted.send(commands)] if isinstance(permitted, guard.Claimed) else self._change(*commands)
        if not rans:
            settings = replace(self._server.found.settings, start_mode=services.DISABLED)
            self._server.found = replace(self._server.found, settings=settings)
            return
        self._await_one_of(())
        if self._is_hung_manager():
            self._kill_manager(permitted, mode)
        if self._server.found.runs:
            hint = f"{self._restore_start_mode(mode)}. Read its log and the event log of the host"
            self._require_state(rans[-1], (services.STOPPED, None), hint)
        if not running.addresses:
            return

        def find_remaining() -> list[network.Listener]:
            nodes = frozenset().union(*running.addresses.values())
            return [
                listener
                for listener in servers.find_listeners(self._host)
                if listener.pid in running.addresses or listener.endpoint in nodes
            ]

        still = wait_until(find_remaining, lambda listeners: not listeners, timeout_s=self._timeout_s)
        if not still.ok:
            ports = ", ".join(f"{listener.endpoint} ({servers.describe_holder(listener)})" for listener in still.last)
            self._result.warnings.append(
                f"{self._name} has stopped, but its database nodes still listen on {ports}. Stop them on the host "
                "before you change their files or software"
            )

    def _is_hung_manager(self) -> bool:
        """Tell whether the service is a manager that still has a process, and does not answer."""
        if self._is_node:
            return False
        effective = self._files.in_use.effective
        if not (self._server.found.runs and self._server.found.pid and effective):
            return False
        try:
            readiness.ask(self._find_contact(effective))
        except GossipError:
            return True
        return False

    def _kill_manager(self, permitted: permission.Permission, mode: str) -> None:
        """End a manager and its nodes, as systemd does after a timeout. Windows itself would wait for ever."""
        found = self._server.found
        kill = services.end_process_tree(t.cast(int, found.pid))
        if isinstance(permitted, guard.Claimed) and found.state == services.RUNNING:
            try:
                permitted.send([kill])  # its nodes still serve, and the cluster may have come to need them
            except ServiceError:
                self._restore_start_mode(mode)
                raise
        else:
            self._change(kill)
        self._await_one_of(())

    def _restore_start_mode(self, mode: str) -> str:
        """Undo the disabling after a failed stop, unless the service is on its way down for good; say what it is."""
        stays_down = self._server.found.state == services.STOP_PENDING and self._params["state"] != State.RESTARTED
        if mode and not stays_down and not self._change(services.set_start_mode(self._name, mode))[0].code:
            return "Its start type is as it was"
        return "It is disabled until it is started again"

    def _start(self, files: servers.Files, launch: Launch) -> None:
        self._registration.set_launch(launch)
        self._registration.keep(is_to_run=True)
        rans = self._started or self._change(self._build_start())
        if rans:
            reserved = "" if self._is_node else ", and that the URLs are reserved (es_urlacl)"
            hint = (
                f"Read {_name_log(files.effective)} and the event log. Check that its account can read "
                f"{self._config}{reserved}"
            )
            paused = (services.PAUSED,) if launch.wrapper else ()  # the wait for an answer tells a crash loop
            self._await_one_of((services.RUNNING, *paused))
            # net.exe waits some seconds, in which a node can truncate its log and exit.
            while self._server.found.state == services.STOPPED and self._restarts_left:
                self._restarts_left -= 1
                rans = self._change(self._build_start())
                self._await_one_of((services.RUNNING, *paused))
            self._require_state(rans[0], (services.RUNNING, *paused), hint)
            self._wait_for_answer(files)
        self._registration.keep_task(is_wanted=True)

    def _await_one_of(self, wanted: tuple[str, ...]) -> None:
        """Wait until the service has one of these states, has stopped, or is gone."""
        over = (services.STOPPED, None, *wanted)
        if not (self._started and self._server.found.state in over):  # else it was looked at after that start
            wait_until(self._server.again, lambda look: look.state in over, timeout_s=self._timeout_s)

    def _require_state(self, ran: answers.Ran, wanted: tuple[str | None, ...], hint: str) -> None:
        """Raise ServiceError unless the service was last seen in one of these states. ``ran``: what net.exe gave."""
        state = self._server.found.state
        if state not in wanted:
            raise self._make_error(
                f"it is {state or 'not installed'} and not {wanted[0]} (timeout: {self._timeout_s:g} s); net.exe "
                f"exited with {ran.code}: {ran.output}",
                hint,
            )

    # -- another version or account, and the rollback ------------------------------------------------------------------

    def _read_staged_files(self) -> upgrade.StagedFiles | None:
        given = self._params["upgrade"]
        if not given:
            return None
        paths = tuple(PureWindowsPath(script.check_path(path, where="upgrade.files")) for path in given["files"])
        return upgrade.StagedFiles(given["from"], self._params["version"], paths, WindowsUpgradeDisk(self._host))

    @property
    def _previous_program(self) -> str:
        return str(self._params["upgrade"]["executable"] or self._program)

    def _require_rollback(self) -> None:
        """Raise ServiceError unless the service can be switched to the new program, and back to the previous one."""
        line, start = self._server.found.settings.program, self._params["upgrade"]["from"]
        if line and not command.is_server(line, is_node=self._is_node):
            raise self._make_error(
                f"it runs another program: {line}", "Nothing was stopped. Upgrade this service by hand"
            )
        self._require_program()
        if self._params["upgrade"]["revive"] and self._host.kind_of(self._previous_program) != FILE:
            raise ServiceError(
                f"the program of {start} is not there, so a rollback would be impossible",
                where=self._previous_program,
                hint="Nothing was stopped. Install it there again",
            )

    def _start_or_roll_back(
        self,
        files: servers.Files,
        permitted: permission.Permission,
        staged: upgrade.StagedFiles | None,
        stall_s: float,
    ) -> None:
        """Start the service as planned. If another version, account or wrapper fails, roll back, and fail."""
        before, wanted = self._registration.launch, self._registration.planned(self._program, is_new=self._is_new)
        if self._host.is_dry_run:
            self._start(files, wanted)
            return
        notes: list[str] = []
        indexes, rebuild = self._find_indexes(files, staged, notes)
        try:
            if staged:
                self._registration.disable()  # one that has exited by itself must not come back half changed
                rebuild.set_aside()
                indexes.forward()
                staged.forward()
            self._start(files, wanted)
            if staged:
                self._verify_version(files, stall_s, permitted)
            self._result.seen = permitted.wait_until_back(self._explain_exit, self._watch_work())
        except (ServiceError, HostError) as failure:
            if not staged and (self._is_new or (before.account, before.wrapper) == (wanted.account, wanted.wrapper)):
                raise
            self._make_rollback(permitted, staged, indexes, rebuild, before).take(permitted, failure, notes)
        self._result.warnings += notes

    def _find_indexes(
        self, files: servers.Files, staged: upgrade.StagedFiles | None, notes: list[str]
    ) -> tuple[SecondaryIndexes, Rebuild]:
        version = self._params["version"]
        start = staged.start if staged else version
        places = [make_place(node.effective, config) for config, node in files.nodes.items()]
        directories = [WindowsDirectory(self._host, place.db) for place in places if not place.in_memory]
        indexes = [place.index for place in places if not place.in_memory]
        rebuild = Rebuild(start, version, indexes, functools.partial(open_directory, self._host))
        return SecondaryIndexes(start, version, directories, notes), rebuild

    def _stop_failed(self) -> None:
        """Stop the service after a failed start, under the permission of the stop before it."""
        running = servers.Running({}, None)
        if self._server.again().runs:
            with contextlib.suppress(ServiceError):  # it has just exited
                running = self._server.running(self._server.files(required=False))
        self._stop(running, permission.Permission())

    def _make_rollback(
        self,
        permitted: permission.Permission,
        staged: upgrade.StagedFiles | None,
        indexes: SecondaryIndexes,
        rebuild: Rebuild,
        old: Launch,
    ) -> upgrade.Rollback:
        def revive() -> None:
            if staged:
                rebuild.discard_new()
                indexes.back()
                staged.back()
            # The new version may refuse the old file, or not know the names of its addresses.
            version = staged.start if staged else self._params["version"]
            files = servers.Server(self._host, {**self._params, "version": version}).files(required=True)
            self._refuse_taken(files)
            line = self._registration.planned(self._previous_program if staged else self._program).line
            self._restarts_left = server_traits.traits(self._params["version"]).truncations if self._is_node else 0
            if staged:
                self._registration.set_launch(old._replace(line=line))
                rebuild.put_back()
                indexes.put_back()
            self._start(files, old._replace(line=line))
            permitted.wait_until_back(self._explain_exit, self._watch_work())

        if staged:
            may_revive = self._params["upgrade"]["revive"]
            stays = functools.partial(
                upgrade.stays_stopped, staged.start, staged.end, revive=may_revive, peers=self._peers
            )
            return upgrade.Rollback(self._name, staged.start, staged.end, stays, self._stop_failed, revive)
        new = self._registration.planned(self._program)
        start, end, advice = old.wrapper or "the plain service", new.wrapper or "the plain service", ""
        if old.account != new.account:
            start, end = old.account, new.account
            advice = ". The new account must be able to read the certificates; to keep the old one, set eventstore_user"
        return upgrade.Rollback(self._name, start, end, lambda _permitted: (False, advice), self._stop_failed, revive)

    def _verify_version(self, files: servers.Files, timeout_s: float, permitted: permission.Permission) -> None:
        """Require the new version from each node: an archive can have another, and a manager answers alone."""
        wanted = self._params["version"]
        for node in files.nodes.values():
            answer = self._await_answer(node.effective, timeout_s, upgrade_permit=permitted)
            if not is_release(answer["version"], wanted):
                raise ServiceError(
                    f"it answers as {answer['version']}, and not as {wanted}",
                    where=answer["url"],
                    hint=f"Install {wanted}, or set version (eventstore_version) to that of the installed software",
                )

    # -- answers -------------------------------------------------------------------------------------------------------

    def _check_running(self, files: servers.Files) -> None:
        reasons = self._find_restart_reasons(files)
        if not reasons:
            self._wait_for_answer(files)
            return
        # It runs with what it was started with, so it may rightly be elsewhere than the files say now.
        try:
            self._wait_for_answer(files, timeout_s=0)
        except ServiceError as error:
            self._result.warnings.append(f"{error.problem}; it must be restarted: {'; '.join(reasons)}")

    def _wait_for_answer(self, files: servers.Files, *, timeout_s: float | None = None) -> None:
        if files.effective:
            self._result.answer = self._await_answer(
                files.effective, self._timeout_s if timeout_s is None else timeout_s
            )

    def _find_contact(self, effective: Effective) -> readiness.Contact:
        """Return where to ask the server: for a wildcard an address of the host, not the controller's loopback."""
        contact = readiness.make_contact(effective)
        if not is_any(contact.endpoint.host):
            return contact
        known = [
            address
            for address in addresses.list_known_addresses(effective.by_name)
            if address.port == contact.endpoint.port
        ]
        return replace(contact, endpoint=min(known) if known else Endpoint(self._host.address, contact.endpoint.port))

    def _await_answer(
        self, effective: Effective, timeout_s: float, *, upgrade_permit: permission.Permission | None = None
    ) -> dict[str, t.Any]:
        """Wait for an answer. In an upgrade, renew its permission until the node has also opened its database."""
        contact = self._find_contact(effective)
        ended = ""

        def ask() -> dict[str, t.Any] | GossipError:
            nonlocal ended
            if upgrade_permit:
                upgrade_permit.renew()
            try:
                answer = readiness.ask(contact)
                opening = readiness.explain_opening(answer) if upgrade_permit else ""
                return GossipError(opening) if opening else answer
            except GossipError as error:
                ended = self._explain_exit() if self._is_node else ""
                return error

        waited = wait_while_working(
            ask,
            lambda seen: bool(ended) or not isinstance(seen, GossipError),
            timeout_s=timeout_s,
            work=self._watch_work(),
        )
        if ended:
            raise NodeExited(
                f"{ended}: it exited after its start", where=self._name, hint=f"Read {_name_log(effective)}"
            )
        if isinstance(waited.last, GossipError):
            reserved = "" if self._is_node else " that the URL is reserved (es_urlacl), and"
            slow = f" {readiness.SLOW}." if self._is_node else ""
            error = self._make_error(
                f"the service control manager reports RUNNING, but within {timeout_s:g} s it did not answer the "
                f"controller as a {contact.kind}: {waited.last}",
                f"It was left running.{slow} Read {_name_log(effective)}. Check{reserved} that the firewall lets the "
                "controller reach it. To open the Windows firewall, set eventstore_firewall_clients",
                Remedy("Then", Playbook("site")),
            )
            silent = f"within {timeout_s:g} s it did not answer the controller as a {contact.kind}: {waited.last}"
            error.if_stopped = self._make_error(silent, f"Read {_name_log(effective)}. {readiness.WAS_SLOW}")
            raise error
        return waited.last

    def _make_error(self, problem: str, hint: str = "", *remedies: Remedy) -> ServiceError:
        return ServiceError(problem, where=self._name, hint=hint, remedies=remedies)

    # -- the result ----------------------------------------------------------------------------------------------------

    def _make_result(self, files: servers.Files) -> dict[str, t.Any]:
        found = self._server.found
        pid = found.pid if found.runs else None
        wanted = self._params["state"] in states.PRESENT
        warnings = list(self._result.warnings)
        if wanted and found.state is not None:
            warnings += self._registration.warnings(self._program)
        return {
            "changed": self._result.changed,
            "status": found.state or "not installed",
            "pid": pid,
            "restart_needed": self._find_restart_reasons(files) if wanted else [],
            "answer": self._result.answer,
            "start_mode": found.settings.start_mode,
            "recovery": list(found.settings.recovery),
            "warnings": warnings,
            "diff": {"before": self._result.before, "after": self._result.after},
            **({"seen": self._result.seen} if self._result.seen else {}),
        }

    def _find_restart_reasons(self, files: servers.Files) -> list[str]:
        pid, started = self._server.found.pid, self._server.found.started
        if pid is None:
            return []
        # All are UTC in ISO 8601, so their order is that of their texts.
        return self._registration.differences(self._program) + [
            f"{path} was written after pid {pid} was started"
            for path, written in files.written.items()
            if written > started
        ]


def _name_log(effective: Effective | None) -> str:
    """Name the log of a server, with its directory if that is set: the defaults that are known are those of Linux."""
    directory = str(effective.value("Log") or "") if effective else ""
    return f"its log in {directory}" if PureWindowsPath(directory).is_absolute() else "its log"
