# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the settings of a Windows service as planned: command line, account, start mode, recovery, task and ACLs.

Command line and account change only while the service is stopped. So the registry always says what runs or ran last,
and a difference from the plan is a reason to restart.
"""

from __future__ import annotations

import ntpath
import typing as t

from ...module_utils.common.errors import ServiceError
from ...module_utils.common.paths import explain_bad_path
from ...module_utils.host.windows import acl, command, nssm, restarts, script, services
from ...module_utils.service import states
from ...module_utils.service.context import TaskContext
from ...module_utils.service.providers import keep_installed
from ...module_utils.service.request import ServiceOptions
from ..common.windows_host import WindowsHost
from . import servers


class Launch(t.NamedTuple):
    """The command line that a service starts, and its account. ``wrapper``: that of NSSM, if NSSM starts ``line``."""

    line: str
    account: str
    wrapper: str = ""


class Registration:
    """The settings of one service. Each method compares first, and notes what it changes in ``result``."""

    def __init__(
        self, host: WindowsHost, server: servers.Server, params: t.Mapping[str, t.Any], result: states.ServiceOutcome
    ) -> None:
        self._host, self._server, self._params, self._result = host, server, params, result
        self._name: str = params["name"]
        self._account = services.ACCOUNTS[params["user"] or "LocalService"]
        self._wrapper: str = params.get("wrapper") or ""
        self._mode = services.MANUAL if params["enabled"] is False else services.DELAYED

    @property
    def parts(self) -> list[str]:
        """The scripts whose answers will be needed, as far as the arguments tell."""
        task = [script.run(*restarts.query(self._name))] if self._server.is_node else []
        keys = nssm.plan_restarts(self._name, self._params["timeout"]) if self._wrapper else {}
        task += map(script.query_registry, keys)
        return [*task, *map(script.query_permissions, self._list_directories(servers.Files()))]

    # -- command line and account --------------------------------------------------------------------------------------

    @property
    def launch(self) -> Launch:
        """The command line and the account in the registry; the account is empty if it is one with a password."""
        settings = self._server.found.settings
        return Launch(settings.program, services.identify_account(settings), settings.wrapper)

    def planned(self, program: str, *, is_new: bool = False) -> Launch:
        """Return the launch with this program. A foreign wrapper stays, as does an account with a password."""
        line, account, wrapper = self.launch
        if not is_new and self._keeps_launch():
            return self.launch
        if is_new or line.strip('"') == program or (wrapper and not line):  # as sc.exe has created it
            line = command.build_node_command(program, self._params["config"]) if self._server.is_node else line
        elif command.is_server(line, is_node=self._server.is_node):
            line = command.apply_planned_paths(line, program, self._params["config"])
        elif line:
            return Launch(line, self._account if account else "", wrapper)
        wrapper = command.apply_planned_paths(wrapper, self._wrapper, "") if self._wrapper else ""
        return Launch(line, self._account if account else "", wrapper)

    def _keeps_launch(self) -> bool:
        """Tell whether the task leaves the command line and the account of an installed server as they are."""
        line = self.launch.line
        keeps_anything = keep_installed.keeps_anything(ServiceOptions.parse(self._params))
        if not keeps_anything or not command.is_server(line, is_node=self._server.is_node):
            return False
        if self._server.is_node and not command.parse_config(line):  # a run was interrupted after sc.exe create
            return False
        planned = command.parse_program_version(f'"{self._params["executable"]}"')
        is_other_version = command.parse_program_version(line) not in ("", planned, self._params["version"])
        return keep_installed.keeps_command(
            TaskContext.read(self._params).redefine or (), is_other_version=is_other_version
        )

    def differences(self, program: str) -> list[str]:
        """Return the reasons why the running service has to be restarted."""
        now, wanted = self.launch, self.planned(program)
        return [
            f"it was started with {old or 'no wrapper'}, and the plan has {new or 'no wrapper'}"
            for old, new in zip(now, wanted)
            if old != new
        ]

    def warnings(self, program: str) -> list[str]:
        """Return the differences from the plan that are left as they are."""
        settings, found = self._server.found.settings, []
        is_own = command.is_server(settings.program, is_node=self._server.is_node)
        if settings.program and not is_own and program.lower() not in settings.program.lower():
            found.append(
                f"{self._name} runs another program: {settings.program}. To run {program}: es_service with state: "
                "absent, then state: started"
            )
        if settings.account and not self.launch.account:
            found.append(
                f"{self._name} runs as {settings.account}. The account and its permissions are left as they are"
            )
        return found

    def set_launch(self, wanted: Launch) -> None:
        """Change the command line and the account. The service must be stopped."""
        now = self.launch
        if wanted.wrapper and (wanted.line != now.line or not now.wrapper):
            self._result.change(f"program of {self._name}", now.line and f"{now.line}\n", f"{wanted.line}\n")
            self._set_values(nssm.plan_command(self._name, wanted.line))
        before, after = now.wrapper or now.line, wanted.wrapper or wanted.line
        if after != before:
            self._result.change(f"command line of {self._name}", before and f"{before}\n", f"{after}\n")
            shown = f"Win32_Service.Change {self._name} PathName={after}"
            said = self._host.change(script.set_command_line(self._name, after), shown=shown)
            if said and said.value != "0":
                raise self._make_error(f"its command line stayed {before}: Win32_Service.Change returned {said.value}")
        if wanted.account != now.account:
            self._result.change(f"account of {self._name}", f"{now.account}\n", f"{wanted.account}\n")
            self._run([services.set_account(self._name, wanted.account)])
        elif wanted != now and not self._host.is_dry_run:
            self._server.again()

    def _set_values(self, keys: nssm.Keys) -> None:
        names = ", ".join(name or key.rpartition("\\")[2] for key, values in keys.items() for name in values)
        self._host.change(script.set_registry(keys), shown=f"Registry.SetValue {self._name}\\Parameters: {names}")

    def _keep_restarts(self) -> None:
        """Set how NSSM restarts and stops the node. It reads that at the node's next start."""
        keys = nssm.plan_restarts(self._name, self._params["timeout"])
        before, after = "", ""
        for key, values in keys.items():
            found = self._host.read_registry(key)
            for name, value in values.items():
                before += f"{name or 'AppExit'}: {found[name]}\n" if name in found else ""
                after += f"{name or 'AppExit'}: {value}\n"
        if before != after:
            self._result.change(f"NSSM of {self._name}", before, after)
            self._set_values(keys)

    # -- start mode, recovery and task ---------------------------------------------------------------------------------

    def remember_mode(self) -> None:
        """Before a stop disables the service, note an automatic start without delay, for the start that follows."""
        found = self._server.found.settings.start_mode
        if found in services.AUTOMATIC and self._mode == services.DELAYED:
            self._mode = found

    def disable(self) -> None:
        """Keep Windows and every scheduled task from starting a service that is to stay stopped."""
        if self._server.found.settings.start_mode not in ("", services.DISABLED):
            self._set_mode(services.DISABLED)

    def keep(self, *, is_to_run: bool) -> None:
        """Set start mode and recovery. A disabled service stays so, unless it ``is_to_run`` or enabled is set."""
        settings = self._server.found.settings
        mode = settings.start_mode
        is_right = mode in services.AUTOMATIC if self._mode == services.DELAYED else mode == self._mode
        stays = mode == services.DISABLED and not is_to_run and self._params["enabled"] is None
        if mode and not services.recovers(settings):
            self._result.change(f"recovery of {self._name}", "none\n", "restart\n")
            self._run(services.set_recovery(self._name))
        if settings.wrapper:
            self._keep_restarts()
        if mode and not is_right and not stays:
            self._set_mode(self._mode)

    def keep_task(self, *, is_wanted: bool) -> None:
        """Create or remove the task that starts a node again; none with NSSM, or with a manual start."""
        if not self._server.is_node:
            return
        name, found = restarts.name_task(self._name), self._host.run(*restarts.query(self._name))
        is_wrapped = self._server.found.settings.wrapper or (self._host.is_dry_run and self._wrapper)
        if not is_wanted or is_wrapped or self._mode == services.MANUAL:
            if not found.code:
                self._result.change(f"task {name}", "registered\n", "")
                self._run([restarts.delete(self._name)])
        elif not restarts.is_as_planned(self._name, found):
            self._result.change(f"task {name}", "" if found.code else "differs\n", "registered\n")
            part = script.register_task(name, restarts.render_task(self._name))
            self._host.change(part, shown=f"Register-ScheduledTask -TaskName {name}")

    def _set_mode(self, mode: str) -> None:
        before = self._server.found.settings.start_mode
        self._result.change(f"start mode of {self._name}", f"{before}\n", f"{mode}\n")
        self._run([services.set_start_mode(self._name, mode)])

    # -- permissions---------------------------------------------------------------------------------------------------

    def missing_rights(self, files: servers.Files) -> dict[str, bool]:
        """Map each directory on which LOCAL SERVICE lacks permissions to whether the service writes to it."""
        account = self.launch.account if self._keeps_launch() else self._account
        if account != services.LOCAL_SERVICE or (self._server.found.settings.account and not self.launch.account):
            return {}
        missing = {}
        for path, is_written in self._list_directories(files).items():
            said = self._host.say(script.query_permissions(path), where=path)
            is_permitted = acl.may_local_service_write if is_written else acl.is_for_local_service
            if said.kind == "SDDL" and not is_permitted(said.value):  # else it is not there yet
                missing[path] = is_written
        return missing

    def grant(self, missing: t.Mapping[str, bool]) -> None:
        """Add these permissions, and remove none."""
        for path, is_written in missing.items():
            self._result.change(f"permissions of LOCAL SERVICE on {path}", "", "modify\n" if is_written else "read\n")
        self._run([acl.grant(path, writable=is_written) for path, is_written in missing.items()])

    def _list_directories(self, files: servers.Files) -> dict[str, bool]:
        """Map each directory of the service to whether the service writes to it."""
        written, read = list(self._params["writable"]), []
        if self._server.is_node:
            read = [ntpath.dirname(self._params.get(name) or "") for name in ("executable", "config", "wrapper")]
            options = files.effective
            written += [str(options.value(name) or "") for name in ("Db", "Index", "Log") if options]
        found = {**dict.fromkeys(read, False), **dict.fromkeys(written, True)}
        return {path: is_written for path, is_written in found.items() if not explain_bad_path(path, windows=True)}

    def _run(self, commands: t.Sequence[t.Sequence[str]]) -> None:
        if commands:
            self._host.change_in_order(commands, then=self._server.parts)
            if not self._host.is_dry_run:
                self._server.again()

    def _make_error(self, problem: str) -> ServiceError:
        return ServiceError(problem, where=self._name, hint="Connect as an administrator")


class KeptRegistration(Registration):
    """The settings of a service that the task only names. It changes the start mode, and nothing else."""

    def __init__(
        self, host: WindowsHost, server: servers.Server, params: t.Mapping[str, t.Any], result: states.ServiceOutcome
    ) -> None:
        super().__init__(host, server, params, result)
        before, enabled = server.found.settings.start_mode, params["enabled"]
        if (before in services.AUTOMATIC and enabled is not False) or (before == services.MANUAL and not enabled):
            self._mode = before

    def _keeps_launch(self) -> bool:
        return True

    def warnings(self, program: str) -> list[str]:  # noqa: ARG002 -- there is no plan to differ from
        return []

    def keep(self, *, is_to_run: bool) -> None:
        if is_to_run and self._server.found.settings.start_mode not in ("", self._mode):
            self._set_mode(self._mode)
