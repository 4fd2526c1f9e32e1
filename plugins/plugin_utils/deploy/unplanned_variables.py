# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Checks, before the first change, the variables that the plan leaves out because they need the vault or the host.

A play lists what it sets up in ``preflight_sets_up``. Nothing else is read, so other plays work without the vault.
Each check calls the code that later does the work, with the variables of the same host and play.
"""

from __future__ import annotations

import os
import typing as t
from dataclasses import replace
from pathlib import Path

from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ...module_utils.cluster.admin import users
from ...module_utils.common.errors import ConfigError, Problem, read_remedy
from ...module_utils.recovery.backup import commands
from ...module_utils.recovery.jobs import settings as jobs
from ...module_utils.recovery.repository import settings as repository
from ..common import passwords
from ..common.action import Action, Arguments, Result, TaskFailure
from ..common.vaulted import decrypt
from . import first_passwords, ignored_variables

_CODE = "wrong-value"
_USERS = "eventstore_users"
_DEFINE = "Define it in group_vars beside the inventory, or pass its file with -e @FILE. A vault needs its password"


def _sets_up(action: Action, part: str) -> bool:
    return part in (action.resolve(action.variables.get("preflight_sets_up")) or ())


def check_host(action: Action) -> t.Iterator[Problem]:
    """Yield why the play could not set up the repository or the timers of a Linux host."""
    for part, check in (("repository", _check_repository), ("timers", _check_timers)):
        if _sets_up(action, part):
            try:
                yield from check(action)
            except ConfigError as error:
                yield _report(error)


def _check_repository(action: Action) -> t.Iterator[Problem]:
    if not _read(action, [repository.LOCATION]).get(repository.LOCATION):
        return
    if unresolved := list(_report_unresolved(action, repository.VARIABLES)):
        yield from unresolved
        return
    repository.read_variables(_read(action, repository.VARIABLES))
    yield from _try_module(action, "es_repository", {"state": "checked"}, Problem("backup-storage", "", ""))


def _check_timers(action: Action) -> t.Iterator[Problem]:
    """Make a dry run of es_timers, because only the host's systemd can judge a schedule."""
    if not jobs.read_schedules(_read(action, jobs.SCHEDULES.values())):
        return
    if unresolved := list(_report_unresolved(action, jobs.VARIABLES)):
        yield from unresolved
        return
    # Not in es_timers, which also runs in the middle of a failover.
    name = jobs.SOURCES["heartbeat"]
    if commands.runs_in_background(str(_read(action, [name]).get(name))):
        problem = "has an & outside quotes, so the shell would run it in the background, where it is killed"
        raise ConfigError(problem, where=name, hint=commands.QUOTE_ADDRESS)
    yield from _try_module(action, "es_timers", {}, Problem(_CODE, "", ""))


def _try_module(action: Action, name: str, arguments: Arguments, kind: Problem) -> t.Iterator[Problem]:
    """Yield the failure of a module's dry run. Its warnings are left to the real run."""
    try:
        trial = action.run_step(name, arguments, check=True)
    except TaskFailure as failure:
        trial = {**failure.result, "failed": True, "msg": failure.text}
    if trial.get("failed"):
        remedies = [read_remedy(facts) for facts in trial.get("remedies", ())]
        text = str(trial["msg"]).removesuffix(f" [{kind.code}]")
        for remedy in remedies:  # the problem appends them again
            text = text.replace(f" {remedy}", "")
        yield replace(kind, text=text.rstrip("."), remedies=remedies)


def check_first_passwords(action: Action) -> t.Iterator[Problem]:
    """Yield why a new cluster would start, and then keep its default password. All hosts have been inspected."""
    if not _sets_up(action, "passwords"):
        return
    try:
        request = first_passwords.read_request(action)
        if request and request.is_new and request.users is not None:
            _validate_users(action, request.password, request.users)
    except AnsibleError:
        yield from _report_unresolved(action, (passwords.VARIABLE, _USERS))
    except ConfigError as error:
        yield _report(error)


def _validate_users(action: Action, password: str, entries: object) -> None:
    """Raise ConfigError for what es_user would refuse."""
    spec = {_USERS: {"type": "list", "elements": "dict", "options": users.SPEC}}
    checked = ArgumentSpecValidator(spec).validate({_USERS: entries})
    if checked.error_messages:  # they can quote a password
        hint = f"The keys are {', '.join(users.SPEC)}, and the states {', '.join(users.SPEC['state']['choices'])}"
        raise ConfigError("expected a list of users, each with a name and only valid keys", where=_USERS, hint=hint)
    passwords.require_typed_passwords({"password": password, "users": entries}, action.variables, action._templar)
    wanted = users.read(checked.validated_parameters[_USERS], first_passwords.ADMIN, _USERS)
    if not any(user.name == first_passwords.ADMIN and user.password for user in wanted):
        users.read([{"name": first_passwords.ADMIN, "password": password}], first_passwords.ADMIN, passwords.VARIABLE)
    users.require_readable([users.Wanted(first_passwords.ADMIN, password), *wanted], [action.plan["version"]])


def warn_of_unread_directory(action: Action) -> t.Iterator[str]:
    """Name the cluster's group_vars in the current directory, which Ansible reads only for a playbook beside them."""
    known, here = action.variables, Path("group_vars").resolve()
    if not known.get("preflight_sets_up"):
        return
    if os.getcwd() in ignored_variables.list_unread_directories(known["playbook_dir"]):  # it names each variable
        return
    sources = [Path(source) for source in (*known.get("ansible_inventory_sources", ()), known["playbook_dir"])]
    if here in [((source if source.is_dir() else source.parent) / "group_vars").resolve() for source in sources]:
        return
    for path in sorted(here.glob("*")):
        if path.stem in ("all", *known["group_names"]):
            yield f"Ansible does not read {path} in this run. To use it, move group_vars beside the inventory"


def _read(action: Action, names: t.Iterable[str]) -> Result:
    return {name: decrypt(action.resolve(action.variables[name])) for name in names if name in action.variables}


def _report_unresolved(action: Action, names: t.Iterable[str]) -> t.Iterator[Problem]:
    for name in names:
        if name in action.variables and (
            reason := passwords.explain_unresolved(action.variables[name], action._templar)
        ):
            yield Problem(_CODE, f"{name} cannot be read: {reason}", _DEFINE)


def _report(error: ConfigError) -> Problem:
    """Put the variable into the text, so that the hosts that have the same problem share one line."""
    return Problem(_CODE, f"{error.where}: {error.problem}", error.hint, remedies=error.remedies)
