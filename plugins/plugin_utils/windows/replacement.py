# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves a node of a Windows host from a foreign service to a service of this collection, or back.

The service that gives up the node is disabled before the other one is enabled, so a boot never starts both. The foreign
service is never deleted. ``CONFIG.replaced`` names it, and is written before it is stopped.
"""

from __future__ import annotations

import contextlib
import functools
import ntpath
import re
import typing as t
from dataclasses import replace

from ...module_utils.common import server_traits
from ...module_utils.common.data_files import WRITER
from ...module_utils.common.errors import GossipError, HostError, ServiceError
from ...module_utils.common.wait import wait_until
from ...module_utils.config import addresses
from ...module_utils.host.windows import acl, command, foreign, nssm, script, services
from ...module_utils.service import states
from ...module_utils.service.defining import upgrade
from ...module_utils.service.defining.replacement import Run, find_mismatch
from ...module_utils.service.running import readiness
from ...module_utils.service.states import State
from ...module_utils.service.stopping import permission
from ...module_utils.service.stopping.conditions import Stop
from ..common.windows_host import FILE, WindowsHost
from . import guard, search, servers
from .admission import refuse_foreign_start
from .files import write
from .service import Params, WindowsService

if t.TYPE_CHECKING:
    from ...module_utils.service.stopping.peers import ClusterClient


class ForeignService:
    """A service that this collection did not create. Only its start mode is changed, and whether it runs."""

    def __init__(self, host: WindowsHost, name: str, timeout_s: float, result: states.ServiceOutcome) -> None:
        self._host, self._timeout_s, self._result = host, timeout_s, result
        self.name = script.check_text(name, where="replaces")

    def read_state(self) -> str | None:
        return services.read_state(self._host.run(*services.query(self.name)), name=self.name)

    def read_start_mode(self) -> str:
        return services.read_settings(self._host.run(*services.query_settings(self.name))).start_mode

    def find_program(self) -> str:
        """Return the node's program that its next start would run; empty if only its wrapper knows."""
        own = services.read_settings(self._host.run(*services.query_settings(self.name))).program
        lines = (own, nssm.read_command(self._host.read_registry(nssm.locate_parameters(self.name))))
        return next((command.parse_program(line) for line in lines if command.is_server(line, is_node=True)), "")

    def set_start_mode(self, mode: str) -> None:
        before = self.read_start_mode()
        if before and before != mode:
            self._result.change(f"start mode of {self.name}", f"{before}\n", f"{mode}\n")
            words = services.set_start_mode(self.name, mode)
            for ran in self._host.change_all([words]):
                self._host.require(words, ran)

    def stop(self, permitted: permission.Permission, data: str) -> None:
        """Disable and stop it; raise ServiceError unless it has stopped, and no process has the database open."""
        mode = self.read_start_mode()
        commands = [services.set_start_mode(self.name, services.DISABLED), services.stop(self.name)]
        rans = [permitted.send(commands)] if isinstance(permitted, guard.Claimed) else self._host.change_all(commands)
        state = wait_until(self.read_state, lambda seen: seen == services.STOPPED, timeout_s=self._timeout_s).last
        if state != services.STOPPED:
            if mode:
                self.set_start_mode(mode)
            problem = f"it is {state} and not STOPPED; net.exe exited with {rans[-1].code}: {rans[-1].output}"
            raise ServiceError(problem, where=self.name, hint="No other service was started. Read the event log")
        self.set_start_mode(services.DISABLED)  # the result of the first command is not known
        is_open = functools.partial(search.has_writer, self._host, data)
        if wait_until(is_open, lambda seen: not seen, timeout_s=self._timeout_s).last:
            raise ServiceError(
                f"it has stopped, but its node still has the database in {data} open",
                where=self.name,
                hint="No other service was started. End the node's process on the host, and run it again",
            )

    def start(self, mode: str, contact: readiness.Contact) -> None:
        """Enable and start it, and wait until its node answers."""
        self.set_start_mode(mode)
        (ran,) = self._host.change_all([services.start(self.name)])

        def ask() -> str:
            try:
                readiness.ask(contact)
            except GossipError as error:
                exited = self.explain_exit()
                if exited:
                    problem = f"{exited}; net.exe exited with {ran.code}: {ran.output}"
                    raise ServiceError(problem, where=self.name, hint="Read its log and the event log") from None
                return str(error)
            return ""

        problem = wait_until(ask, lambda seen: not seen, timeout_s=self._timeout_s).last
        if problem:
            hint = f"Read its log. {readiness.SLOW}"
            raise ServiceError(f"no answer within {self._timeout_s:g} s: {problem}", where=self.name, hint=hint)

    def explain_exit(self) -> str:
        state = self.read_state()
        return f"the service is {state or 'gone'}" if state in (None, services.STOPPED) else ""


class Replacement(WindowsService):
    """The service of this collection, which takes the node of ``replaces`` (started) or gives it back (stopped)."""

    def __init__(self, host: WindowsHost, params: Params) -> None:
        super().__init__(host, params)
        self._other = ForeignService(host, params["replaces"], self._timeout_s, self._result)

    def bring_to(self, state: State, cluster: ClusterClient | None) -> dict[str, t.Any]:
        if not (self._is_node and state in (State.STARTED, State.STOPPED) and self._config and self._program):
            hint = "Use it with kind: database, state: started or stopped, executable and config"
            raise ServiceError(
                "only a service for a database node can replace another one", where="replaces", hint=hint
            )
        other_state, runs = self._other.read_state(), self._server.again().runs
        if other_state is None or self._other.name.lower() == self._name.lower():
            hint = "Set replaces to the other service that runs the node; see Get-Service"
            raise ServiceError(f"there is no other service {self._other.name}", where="replaces", hint=hint)
        other_runs = other_state != services.STOPPED
        if runs and other_runs:
            hint = "Nothing was stopped. Stop and disable the one whose node does not answer"
            raise self._make_error(f"it runs, and so does {self._other.name}", hint)
        if state == State.STARTED and not other_runs:
            return self._finish_take_over(cluster)
        if state == State.STOPPED and other_runs:  # done before, perhaps by a run that was killed then
            self._registration.keep_task(is_wanted=False)
            return super().bring_to(State.STOPPED, cluster)
        files = self._server.files(required=not self._host.is_dry_run)
        self._refuse_unfit(files, cluster, is_stopped=not (runs or other_runs))
        if state == State.STARTED:
            self._take_over(files, cluster)
        else:
            self._give_back(files, cluster)
        return self._make_result(files)

    # -- to this service -----------------------------------------------------------------------------------------------

    def _finish_take_over(self, cluster: ClusterClient | None) -> dict[str, t.Any]:
        """Start this service where the other one is stopped already, but never on a directory without the data."""
        if not self._server.found.runs:
            record, files = self._read_record(), self._server.files(required=True)
            self._refuse_unfit(files, cluster, is_stopped=True)
            coming = self._describe_own(files)
            if record.data and self._host.kind_of(ntpath.join(coming.directory or record.data, WRITER)) != FILE:
                raise self._make_error(
                    f"{self._other.name} had its data in {record.data}, and {coming.directory} has no database",
                    "Nothing was started. Set eventstore_data_dir to the directory of the data",
                )
        self._other.set_start_mode(services.DISABLED)
        return super().bring_to(State.STARTED, cluster)

    def _take_over(self, files: servers.Files, cluster: ClusterClient | None) -> None:
        other, machine = self._other, search.Machine(self._host)
        node = machine.find_node(other.name)
        if node is None:
            hint = "Nothing was stopped. Read its log, and run it again when its node is in sync"
            raise ServiceError("it runs, but no node was found below it", where=other.name, hint=hint)
        record = self._describe_other(node)
        self._refuse_mismatch(
            _make_run(other.name, record.data, record.index_directory, node.version), files, is_back=False
        )
        self._require_program()
        self._require_wrapper()
        known = machine.find_held_endpoints(node) | addresses.list_known_addresses(node.effective.by_name)
        stop = Stop(other.name, (known,), node.effective.value("ClusterSize"))
        with guard.permit(self._host, cluster, stop, hold_s=2 * self._timeout_s) as permitted:
            self._result.change(f"{other.name} runs the node", "True\n", "False\n")
            self._install(self._server.found, then_start=False)
            self._registration.disable()
            self._registration.set_launch(self._registration.planned(self._program, is_new=self._is_new))
            self._registration.grant(self._registration.missing_rights(files))
            if self._host.is_dry_run:
                return
            write(self._host, {foreign.locate_record(self._config): foreign.format_record(record)})
            other.stop(permitted, record.data)
            self._result.warnings += permitted.warnings
            try:
                self._start_own(files, permitted)
            except (ServiceError, HostError) as failure:
                revive = functools.partial(self._start_other, record, self._find_contact(node.effective), permitted)
                steps = upgrade.Rollback(self._name, other.name, self._name, _never_stays, self._retire, revive)
                steps.take(permitted, failure)

    def _describe_other(self, node: search.Node) -> foreign.Replaced:
        """Make the record of the other service; raise ServiceError if its node does not have its Db open."""
        options, mode = node.options, self._other.read_start_mode()
        data = "" if options.get("MemDb") else options["Db"]
        if data and not search.has_writer(self._host, data):
            hint = "Nothing was stopped. Set the absolute path of Db in the options of the node"
            raise ServiceError(f"no process has a database open in {data}", where=self._other.name, hint=hint)
        if mode == services.DISABLED:  # by a run that was killed before the stop
            mode = "auto"
            with contextlib.suppress(ServiceError):
                mode = self._read_record().start_mode
        return foreign.Replaced(self._other.name, mode, node.start.program, data, options.get("Index", ""))

    def _start_own(self, files: servers.Files, permitted: permission.Permission) -> None:
        self._refuse_taken(files)
        self._start(files, self._registration.planned(self._program))
        self._verify_version(files, self._timeout_s, permitted)
        self._result.seen = permitted.wait_until_back(self._explain_exit)

    def _retire(self) -> None:
        self._registration.keep_task(is_wanted=False)
        self._stop_failed()

    # -- back to the other service -------------------------------------------------------------------------------------

    def _give_back(self, files: servers.Files, cluster: ClusterClient | None) -> None:
        record, other = self._read_record(), self._other
        coming = _make_run(
            other.name, record.data, record.index_directory, self._ask_version(other.find_program() or record.program)
        )
        self._refuse_mismatch(coming, files, is_back=True)
        runs = self._server.found.runs
        if not runs and record.data and self._host.kind_of(ntpath.join(record.data, WRITER)) != FILE:
            raise self._make_error(
                f"{other.name} had its data in {record.data}, which has no database now",
                "Nothing was started. If the disk is offline, bring it online. If the data were moved, move them back",
            )
        running = self._server.running(files) if runs else servers.Running({}, None)
        stop = Stop(self._name, tuple(running.addresses.values()), running.cluster_size)
        with guard.permit(self._host, cluster, stop, hold_s=2 * self._timeout_s) as permitted:
            self._result.change(f"{other.name} runs the node", "False\n", "True\n")
            if self._host.is_dry_run or not files.effective:
                return
            if runs:
                self._stop(running, permitted)
            self._registration.disable()
            self._registration.keep_task(is_wanted=False)
            self._result.warnings += permitted.warnings
            self._refuse_taken(files)
            try:
                self._start_other(record, self._find_contact(files.effective), permitted)
            except (ServiceError, HostError) as failure:
                retire = functools.partial(other.stop, permission.Permission(), record.data)
                revive = functools.partial(self._start_own, files, permitted)
                steps = upgrade.Rollback(self._name, self._name, other.name, _never_stays, retire, revive)
                steps.take(permitted, failure)

    def _start_other(
        self, record: foreign.Replaced, contact: readiness.Contact, permitted: permission.Permission
    ) -> None:
        self._other.start(record.start_mode, contact)
        self._result.seen = permitted.wait_until_back(self._other.explain_exit)

    def _ask_version(self, program: str) -> str:
        """Return the version of a program; empty if it is gone, or tells none.

        The program would run as an administrator, so it is asked only if its properties do not have the version.
        """
        if self._host.kind_of(program) != FILE:
            return ""
        stated = re.match(r"\d+\.\d+\.\d+", self._host.say(script.query_version(program), where=program).value)
        if stated and server_traits.is_supported(stated[0]):
            return stated[0]
        for path in (program, ntpath.dirname(program)):
            if acl.may_local_service_change(
                self._host.ask(script.query_permissions(path), expected="SDDL", where=path)
            ):
                raise ServiceError(
                    "the program must be run to find its version, but other accounts than administrators can change it",
                    where=path,
                    hint="Nothing was stopped. Check the program, and remove their permission to write there",
                )
        # From 26.0 on, even this opens the node's log and deletes old log files.
        quiet = ["--disable-log-file"] if ntpath.basename(program).lower() == "kurrentdb.exe" else []
        output = self._host.run(program, "--version", *quiet).output
        found = re.search(r"version (\d+\.\d+\.\d+)", output)
        return found[1] if found else ""

    # -- both ways -----------------------------------------------------------------------------------------------------

    def _refuse_unfit(self, files: servers.Files, cluster: ClusterClient | None, *, is_stopped: bool) -> None:
        refuse_foreign_start(self._host, self._params, cluster, files, is_stopped=is_stopped)

    def _read_record(self) -> foreign.Replaced:
        path = foreign.locate_record(self._config)
        content = self._host.read(path)
        record = foreign.parse_record(content, where=path) if content else None
        if not record or record.service.lower() != self._other.name.lower():
            hint = "Nothing was changed. Start that service by hand if it is the one that has run the node"
            raise ServiceError(f"no take-over from {self._other.name} has begun", where=path, hint=hint)
        return record

    def _describe_own(self, files: servers.Files) -> Run:
        """Describe a run of this service, by its file and by the version that the task names."""
        options = files.effective
        places = [str(options.value(name) or "") if options else "" for name in ("Db", "Index")]
        data, index = ("", "") if options and options.value("MemDb") else places
        return _make_run(self._name, data, index, self._params["version"])

    def _refuse_mismatch(self, others: Run, files: servers.Files, *, is_back: bool) -> None:
        """Raise ServiceError if the node would have other data or another version in the other place."""
        own = self._describe_own(files)
        if is_back:  # the program of the service tells what has last opened the data
            ran = command.parse_program_version(self._server.found.settings.program)
            own = replace(own, version=ran or own.version)
        last, coming = (own, others) if is_back else (others, own)
        refusal = find_mismatch(last, coming, "" if is_back else self._config, is_back=is_back)
        if refusal:
            raise refusal


def _make_run(service: str, data: str, index: str, version: str) -> Run:
    """Describe a run with each path in one spelling."""
    paths = (data, index or (data and ntpath.join(data, "index")))
    data, index = (path and ntpath.normcase(ntpath.normpath(path)) for path in paths)
    return Run(service, data, index, version)


def _never_stays(_permitted: permission.Permission) -> tuple[bool, str]:
    return False, ""
