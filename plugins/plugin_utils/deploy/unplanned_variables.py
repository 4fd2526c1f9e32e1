# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks, before the first change, the variables that the plan leaves out because they need the vault or the host.

A play lists what it sets up in ``preflight_sets_up``. Nothing else is read, so other plays work without the vault.
Each check calls the code that later does the work, with the variables of the same host and play.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace
from pathlib import Path

from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ...module_utils.cluster.admin import users
from ...module_utils.cluster.gossip.default_password import PASSWORD
from ...module_utils.common.errors import ConfigError, Problem, read_remedy
from ...module_utils.common.secret import require_decrypted
from ...module_utils.recovery.backup import commands
from ...module_utils.recovery.jobs import settings as jobs
from ...module_utils.recovery.repository import settings as repository
from ..common import ansible_internals, installation, kept_users, passwords
from ..common.action import Action, Arguments, Result, TaskFailure
from ..common.admin_login import ADMIN, OPS, USER_VARIABLE
from ..common.inventory_variables import Reader
from ..config.certificate_folder import find_folder
from . import first_passwords, lasting_secrets

_CODE = "wrong-value"
_USERS = "eventstore_users"
_DEFINE = "Define it in group_vars beside the inventory, or pass its file with -e @FILE. A vault needs its password"


def _sets_up(action: Action, part: str) -> bool:
    return part in (action.resolve(action.variables.get("preflight_sets_up")) or ())


def require_lasting_secrets(action: Action) -> None:
    """Raise TaskFailure if the play would hand out a secret that a later run cannot find again."""
    names = list(lasting_secrets.LOGINS) if _sets_up(action, "passwords") else []
    names += [repository.PASSPHRASE] if _sets_up(action, "repository") else []
    if not names:
        return
    try:
        lasting_secrets.require(action, names)
        if any(machine["certificates"] for machine in action.plan["hosts"].values()):
            installation.require_outside(find_folder(action.plan, action._find_needle), "eventstore_certificates")
    except ConfigError as error:
        raise TaskFailure.of([_report(error).facts()]) from None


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
    yield from _try_module(action, "es_step", {"run": "repository.check_first"}, Problem("backup-storage", "", ""))


def _check_timers(action: Action) -> t.Iterator[Problem]:
    """Make a dry run of the timers, because only the host's systemd can judge a schedule."""
    if not jobs.read_schedules(_read(action, jobs.SCHEDULES.values())):
        return
    if unresolved := list(_report_unresolved(action, jobs.VARIABLES)):
        yield from unresolved
        return
    # Not in job_timers, which also runs in the middle of a failover.
    name = jobs.SOURCES["heartbeat"]
    if commands.runs_in_background(str(_read(action, [name]).get(name))):
        problem = "has an & outside quotes, so the shell would run it in the background, where it is killed"
        raise ConfigError(problem, where=name, hint=commands.QUOTE_ADDRESS)
    yield from _try_module(action, "es_step", {"run": "timers.set_up"}, Problem(_CODE, "", ""))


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
        if not (request and request.is_new):
            return
        if request.users is None:
            yield from _report_unresolved(action, [_USERS])
        else:
            _validate_users(action, request)
    except AnsibleError:
        yield from _report_unresolved(action, (passwords.VARIABLE, _USERS))
    except ConfigError as error:
        yield _report(error)


def _validate_users(action: Action, request: first_passwords.PasswordRequest) -> None:
    """Raise ConfigError for what es_user would refuse."""
    password, entries = request.login.password, request.users
    spec = {_USERS: {"type": "list", "elements": "dict", "options": users.SPEC}}
    checked = ArgumentSpecValidator(spec).validate({_USERS: entries})
    if checked.error_messages:  # they can quote a password
        hint = f"The keys are {', '.join(users.SPEC)}, and the states {', '.join(users.SPEC['state']['choices'])}"
        raise ConfigError("expected a list of users, each with a name and only valid keys", where=_USERS, hint=hint)
    passwords.require_typed_passwords({"password": password, "users": entries}, action.variables, action._templar)
    wanted = users.read(checked.validated_parameters[_USERS], ADMIN, _USERS)
    if not any(user.name == ADMIN and user.password for user in wanted):
        users.read([{"name": ADMIN, "password": password}], ADMIN, passwords.VARIABLE)
    users.require_readable([users.Wanted(ADMIN, password), *wanted], [action.plan["version"]])
    _require_administrator(request, wanted)
    for name, first in request.first.items():
        require_decrypted(first, f"eventstore_environment, the first password of {name}")
    for user in wanted:
        require_decrypted(user.password, f"{_USERS}, the password of {user.name}")
    require_decrypted(password, passwords.VARIABLE)
    kept_users.require_keeper(action, wanted)
    for user in wanted:
        has_password = user.password or user.generate_password
        if not (has_password or user.state == users.ABSENT or user.name in (*request.first, request.login.user)):
            raise ConfigError(
                "a new cluster has no such user, and cannot create it without a password",
                where=f"{_USERS}, {user.name}",
                hint="Give it one. If a restore will bring the user back, leave it out until then",
            )


def _require_administrator(request: first_passwords.PasswordRequest, wanted: t.Sequence[users.Wanted]) -> None:
    """Raise ConfigError if admin would get a password that nobody knows, and no other administrator a known one."""
    if request.login.user != OPS or request.login.password == PASSWORD:
        return
    for user in wanted:
        is_admin = user.name == ADMIN or users.ADMINS in (user.groups or ())
        if is_admin and (user.password or user.name == OPS):
            return
    raise ConfigError(
        f"{OPS} is no administrator, so nobody could manage the users of the new cluster",
        where=USER_VARIABLE,
        hint=f"Remove the variable, and list {OPS} with its password in {_USERS}",
    )


def warn_of_unread_directory(action: Action) -> t.Iterator[str]:
    """Name the cluster's group_vars in the current directory, which Ansible reads only for a playbook beside them."""
    known, here = action.variables, Path("group_vars").resolve()
    if not known.get("preflight_sets_up"):
        return
    sources = [Path(source) for source in (*known.get("ansible_inventory_sources", ()), known["playbook_dir"])]
    sources += ansible_internals.list_started_playbooks()
    if here in [((source if source.is_dir() else source.parent) / "group_vars").resolve() for source in sources]:
        return
    for path in sorted(here.glob("*")):
        if path.stem in ("all", *known["group_names"]):
            yield f"Ansible does not read {path} in this run. To use it, move group_vars beside the inventory"


def _read(action: Action, names: t.Iterable[str]) -> Result:
    return Reader.of(action).read_all(names)


def _report_unresolved(action: Action, names: t.Iterable[str]) -> t.Iterator[Problem]:
    for name in names:
        if name in action.variables and (
            reason := passwords.explain_unresolved(action.variables[name], action._templar)
        ):
            yield Problem(_CODE, f"{name} cannot be read: {reason}", _DEFINE)


def _report(error: ConfigError) -> Problem:
    """Put the variable into the text, so that the hosts that have the same problem share one line."""
    return Problem(_CODE, f"{error.where}: {error.problem}", error.hint, remedies=error.remedies)
