# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the copy of the login up to date that each host with a scheduled scavenge has."""

from __future__ import annotations

import typing as t

from ansible.utils.display import Display

from ...module_utils.common.errors import Again, Remedy, end_sentence
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.jobs import settings, stored_login, units
from ..common import admin_login, host_calls
from ..common.action import TaskFailure
from .host_variables import read_cluster

if t.TYPE_CHECKING:
    from ..common.action import Action


def update(action: Action, host: str, *, replaces_user: bool = False) -> bool:
    """Give the jobs of a host the login that the database has now, and tell whether they had another.

    Whatever changes the login calls this, also when it only repeats an interrupted run. Raises ModuleFailed.
    ``replaces_user``: a job of another user gets it too, even if the login is not the generated one.
    """
    machine, login = action.plan["hosts"][host], admin_login.find_lasting(action)
    if machine["platform"] != "linux" or not (machine["nodes"] and login.password):
        return False
    config, check, replaces_user = stored_login.locate(machine), action.is_dry_run, replaces_user or login.is_kept
    return host_calls.call_on(
        action, host, stored_login.replace, config, login.user, login.password, replaces_user=replaces_user, check=check
    )


def update_after_users(action: Action, changes: t.Iterable[str], *, replaces_user: bool = False) -> list[str]:
    """Do ``update`` for a playbook that has set the users with these ``changes``. Return a line for each host.

    Such a playbook needs no access to the hosts, unless it has just changed the password that their jobs use.
    """
    readers = read_cluster(list(action.plan["hosts"]), action.variables["hostvars"])
    hosts = [host for host, reader in readers.items() if reader.read_if_defined(settings.SCHEDULES[units.SCAVENGE])]
    if not hosts or action.login.is_kept:  # the users of the inventory cannot change a generated login
        return []
    lines, failures, verb = [], [], "would get" if action.is_dry_run else "has"
    for host in hosts:
        try:
            if update(action, host, replaces_user=replaces_user):
                lines.append(f"The scheduled scavenge on {host} {verb} the new login")
        except ModuleFailed as error:  # noqa: PERF203 -- each turn logs in
            failures.append(f"{host}: {end_sentence(str(error))}")
    is_new = f"{action.login.user}: password" in changes or admin_login.find_lasting(action) != action.login
    if failures and is_new and not action.is_dry_run:
        remedy = Remedy("When these hosts can be reached", Again())
        text = f"The users are set, but the scheduled scavenge still has the old password of {action.login.user}."
        raise TaskFailure("\n".join([text, *failures, str(remedy)]), remedies=[remedy])
    for failure in failures:
        Display().warning(f"The login of the scheduled scavenge was not checked on {failure}")
    return lines
