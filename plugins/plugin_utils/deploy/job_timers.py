# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a Linux host the timers of the inventory's schedules, with the settings from the plan and the variables.

Each function raises ModuleFailed for what goes wrong on the host.
"""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path

from ansible.errors import AnsibleError

from ...module_utils.common.errors import HostError
from ...module_utils.common.secret import redact_secrets
from ...module_utils.deploy.software.archive import compute_checksum
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.backup import commands
from ...module_utils.recovery.jobs import settings, setup, stored_login, units
from ...module_utils.recovery.jobs.setup import Outcome, Request
from ...module_utils.recovery.repository import host_setup
from ...module_utils.recovery.repository import settings as repository
from ..common import host_calls
from ..common.inventory_variables import Reader
from ..common.zipapp import manager
from .host_variables import read_cluster

if t.TYPE_CHECKING:
    from ...module_utils.common.errors import ProblemFacts
    from ..common.action import Action, Result, Variables

_COMMANDS = ("send", "list", "heartbeat")  # the settings with a command of the operator


def set_up(action: Action, *, check: bool, filter_was_used: bool = False) -> Outcome:
    """Write, start and remove timers, so that they are as the inventory says."""
    variables, is_complete = _read_variables(action, needs_all=True)
    wanted, warnings = settings.read_schedules(variables), []
    obstacles = _list_obstacles(action)
    if obstacles and wanted.pop(units.CONTINUOUS, None) is not None:
        warnings.append(f"{action.host} gets no continuous backup: {obstacles[0]['text']}")
    request = _build_request(action, wanted, variables, is_complete=is_complete)
    if filter_was_used:
        request = request._replace(settings={**request.settings, "filter_was_used": True})
    done = _apply(action, request._replace(checksum=compute_checksum(manager())), check=check)
    if request.settings.get("heartbeat") and not any(job in done.jobs for job in units.BACKUP_JOBS):
        warnings.append(f"{action.host} sends no heartbeat, because it has no {settings.SCHEDULES[units.BACKUP]}")
    if commands.runs_in_background(str(request.settings.get("send"))):
        warning = "eventstore_backup_send has an & outside quotes, so a backup can count as sent although it is not"
        warnings.append(f"{warning}. {commands.QUOTE_ADDRESS}")
    return done._replace(warnings=[*done.warnings, *warnings])


def remove(action: Action) -> Outcome:
    """Stop and remove all jobs, and their settings."""
    return _apply(action, _locate(action), check=action.is_dry_run)


def inspect(action: Action) -> list[ProblemFacts]:
    """Return the jobs that will not run as the inventory says. It needs no vault."""
    variables, is_complete = _read_variables(action, needs_all=False)
    request = _build_request(action, settings.read_schedules(variables), variables, is_complete=is_complete)
    with _reach_host(action, request):
        found = host_calls.call(action, setup.inspect, request)
    obstacles: list[ProblemFacts] = [{**each, "code": "job-mismatch"} for each in _list_obstacles(action)]
    return [*found, *obstacles]


def only_reads(action: Action, host: str, reader: Reader) -> bool:
    """Tell whether a host is that of a clone which has no repository of its own, because it cannot write there."""
    machine, location = action.plan["hosts"][host], reader.read_if_defined(repository.LOCATION)
    if not (location and reader.read_if_defined("eventstore_clone_of") and machine["platform"] == "linux"):
        return False
    with contextlib.suppress(ModuleFailed):  # the jobs then stay as the inventory says
        path = Path(repository.locate(machine))
        return host_calls.call_on(action, host, host_setup.lacks_own_repository, action.plan["cluster_name"], path)
    return False


def describe(done: Outcome) -> Result:
    """Return the result of a task."""
    return {"changed": done.is_changed, "diff": done.diffs, "warnings": done.warnings}


def _apply(action: Action, request: Request, *, check: bool) -> Outcome:
    with _reach_host(action, request):
        if done := host_calls.call(action, setup.apply, request, check=check):
            return done
        copied = action.run_step("ansible.builtin.copy", {"src": manager(), "dest": request.program, "mode": "0755"})
        if copied.get("failed") or copied.get("unreachable"):
            raise ModuleFailed(copied)
        if done := host_calls.call(action, setup.apply, request, check=check):
            return done._replace(is_changed=True)
    hint = "Run the playbook again when nothing else changes that file"
    raise HostError("was replaced right after it had been copied", where=request.program, hint=hint)


@contextlib.contextmanager
def _reach_host(action: Action, request: Request) -> t.Iterator[None]:
    """Refuse Windows, and keep the secrets of the settings out of an error."""
    if action.is_on_windows:
        hint = "Nothing was changed. Use Windows Task Scheduler, which this collection does not set up"
        raise HostError("Windows has no timers", where=action.host, hint=hint)
    try:
        yield
    except ModuleFailed as failure:
        secrets = commands.find_secrets("\n".join(str(request.settings.get(name) or "") for name in _COMMANDS))
        secrets.add(str(request.settings.get("password") or ""))
        raise ModuleFailed(redact_secrets(failure.result, secrets)) from None


def _list_obstacles(action: Action) -> list[ProblemFacts]:
    return [each for each in action.plan.get("continuous_backup_problems", ()) if each["where"] == action.host]


def _locate(action: Action) -> Request:
    machine = action.plan["hosts"][action.host]
    config = stored_login.locate(machine)
    return Request(settings.build_unit_prefix(machine), settings.locate_program(machine), config, {}, {})


def _build_request(action: Action, wanted: dict[str, str], variables: Variables, *, is_complete: bool) -> Request:
    plan, host = action.plan, action.host
    request = _locate(action)._replace(schedules=wanted, undefined=settings.list_undefined_jobs(variables))
    if not ((wanted or request.undefined) and is_complete and plan["hosts"][host]["nodes"]):
        return request
    readers = read_cluster(list(plan["hosts"]), action.variables["hostvars"])
    built: Result = {**settings.build_settings(plan, host, variables, _find_peers(action, readers), wanted)}
    if variables.get(settings.SOURCES["drill_dir"]):
        built.update(settings.build_drill_settings(plan, host, _find_drill_hosts(action, readers)))
    return request._replace(settings=built, stated=settings.list_stated_settings(variables))


def _read_variables(action: Action, *, needs_all: bool) -> tuple[Variables, bool]:
    """Return the variables of the jobs, and whether they are all. Only setting up a job needs the vault."""
    reader = Reader.of(action)
    schedules = reader.read_all(settings.SCHEDULES.values())
    restrict = settings.leave_out_repository if only_reads(action, action.host, reader) else dict
    try:
        return restrict(_add_login(action, reader.read_all(settings.VARIABLES))), True
    except AnsibleError:
        if needs_all and settings.read_schedules(schedules):
            raise
    return restrict({**schedules, settings.SOURCES["path"]: reader.read_if_defined(settings.SOURCES["path"])}), False


def _add_login(action: Action, variables: Variables) -> Variables:
    """Give the scavenge job the login of this run. A deployment changes no password that eventstore_users lists."""
    is_needed = settings.SCHEDULES[units.SCAVENGE] in variables
    if not (is_needed and (login := action.login).password):
        return variables
    return {**variables, settings.SOURCES["user"]: login.user, settings.SOURCES["password"]: login.password}


def _find_drill_hosts(action: Action, readers: t.Mapping[str, Reader]) -> list[str]:
    """Return the hosts whose timers can run a drill."""
    names = (settings.SOURCES["drill_dir"], settings.SCHEDULES[units.PROOF])
    own = list(filter(Reader.of(action).read, names))
    with_nodes = [host for host, machine in action.plan["hosts"].items() if machine["nodes"]]
    return [host for host in with_nodes if all(map(readers[host].read_if_defined, own))]


def _find_peers(action: Action, readers: t.Mapping[str, Reader]) -> list[str] | None:
    """Return the hosts whose backup timer runs together with this one; None if no variable says."""
    name = settings.SCHEDULES[units.BACKUP]
    own = readers[action.host].read_if_defined(name)
    if not own:
        return None
    staying = [host for host, machine in action.plan["hosts"].items() if not machine.get("leaving")]
    return [host for host in staying if readers[host].read_if_defined(name) == own]
